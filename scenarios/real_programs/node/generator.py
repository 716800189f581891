"""The state from which the requests of all clients are generated, like the generator of a Jepsen test."""

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.run import NodeRun

MAX_BACKLOG = SECOND // 10  # how far delayed clients catch up with the schedule


class Generator:
    """A view of the shared state. It is stored in the run's meters, so it outlasts the crash of any client."""

    def __init__(self, sim: NodeRun) -> None:
        self._params: NodeParams = sim.params
        self._sim = sim
        self._now = sim.now

    def claim_request_time(self, rng: Stream) -> int:
        """Return the time in µs of the next request that no client has claimed.

        Any idle client may claim it, so the others keep up the rate while one waits for a reply.
        """
        due = max(round(counters.NEXT_REQUEST.value(self._sim, self._now)), self._now - MAX_BACKLOG)
        counters.NEXT_REQUEST.set(self._sim, due + round(2 * rng.uniform() * SECOND / self._params.rate))
        return due

    # Keys of transactions and logs

    def key_to_read(self, rng: Stream) -> int:
        """Return one of the `key_count` active keys."""
        slot = self._draw_slot(rng)
        return self._active_keys.get(slot, (slot, 0))[0]

    def next_write(self, rng: Stream) -> tuple[int, int]:
        """Return an active key and its next value, from 1. A new key replaces one that has had all its writes."""
        slot = self._draw_slot(rng)
        key, writes = self._active_keys.get(slot, (slot, 0))
        if writes == self._params.max_writes_per_key:
            key, writes = self._params.key_count + counters.RETIRED_KEYS.add(self._sim) - 1, 0
        self._active_keys[slot] = key, writes + 1
        return key, writes + 1

    @property
    def _active_keys(self) -> dict[int, tuple[int, ...]]:
        """The key and its number of writes, by slot. A slot that is missing has the key of its own number."""
        return self._sim.meters.tables.setdefault("active keys", {})

    def _draw_slot(self, rng: Stream) -> int:
        """Return a slot. Each is twice as likely as the one before, so a few keys are heavily contended."""
        rank = 0
        while rng.chance(0.5):
            rank += 1
        return self._params.key_count - 1 - rank % self._params.key_count

    # Offsets of logs

    def record_offsets(self, key: int, *, sent: int = -1, polled: int = -1) -> None:
        """Record an offset of the log `key` that a send or a poll returned."""
        highest_sent, highest_polled = self._offsets.get(key, (-1, -1))
        self._offsets[key] = max(highest_sent, sent), max(highest_polled, polled)

    def last_offsets(self) -> dict[int, int]:
        """Return the highest known offset of each log."""
        return {key: max(offsets) for key, offsets in self._offsets.items()}

    def keys_with_unseen_messages(self) -> list[int]:
        """Return the logs whose last acknowledged message no poll has returned."""
        return [key for key, (sent, polled) in self._offsets.items() if polled < sent]

    @property
    def _offsets(self) -> dict[int, tuple[int, ...]]:
        return self._sim.meters.tables.setdefault("offsets", {})
