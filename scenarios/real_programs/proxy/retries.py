"""Distinguishes a retry from an equal call that runs at the same time."""

from msgspec import Struct

from engine.base.duration import MILLISECOND

MAX_RETRYABLE = 1_000
MIN_CLIENT_TIMEOUT = 200 * MILLISECOND  # a client may give up on a delayed call without cancelling it


class RetryableCalls(Struct):
    """The calls that have failed, timed out, been cancelled or met a fault.

    A first attempt has the fingerprint of its request, followed by `:` and its number. Its retries inherit that.
    """

    times: dict[str, dict[str, int]] = {}  # by request fingerprint, then by call: when a retry is possible (µs)

    def add(self, call: str, time: int) -> None:
        """Record that an equal request from `time` (µs) on is a retry of `call`."""
        if fingerprint := call.rpartition(":")[0]:
            calls = self.times.setdefault(fingerprint, {})
            calls[call] = min(time, calls.get(call, time))
            for table in (calls, self.times):
                if len(table) > MAX_RETRYABLE:
                    del table[next(iter(table))]

    def remove(self, call: str) -> None:
        fingerprint = call.rpartition(":")[0]
        calls = self.times.get(fingerprint, {})
        if calls.pop(call, None) is not None and not calls:
            del self.times[fingerprint]

    def identify(self, fingerprint: str, number: int, now: int) -> str:
        """Return the fingerprint of the call that the request `number` retries, or else a new one."""
        retryable = (call for call, time in self.times.get(fingerprint, {}).items() if time <= now)
        call = next(retryable, f"{fingerprint}:{number}")
        self.remove(call)
        return call
