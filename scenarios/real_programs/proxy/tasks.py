"""Follows a task of MCP or A2A from the call that started it to its end."""

from msgspec import Struct

from engine.protocols.wire.a2a import INTERRUPTED_STATES, TERMINAL_STATES

FAILED_STATES = ("failed", "rejected")
RUNNING_STATES = ("submitted", "working", "created", "in-progress")  # the last two are those of ACP


class Task(Struct):
    """A task as its client knows it."""

    call: int  # the number of the request that started it, or else of the first one about it
    subject: str  # of that request
    attempt: str  # its fingerprint in `RetryableCalls`
    state: str = ""
    is_failure_counted: bool = False  # whether its call has already ended with an error

    @property
    def has_ended(self) -> bool:
        return self.state in TERMINAL_STATES

    def accepts(self, state: str) -> bool:
        """Return whether `state` can follow. The result of a completed MCP task can still be a tool error."""
        return not self.has_ended or (self.state, state) == ("completed", "failed")

    @property
    def is_running(self) -> bool:
        """Whether the server is still working on it, as far as the client knows."""
        return not (self.has_ended or self.is_failure_counted or self.state in INTERRUPTED_STATES)
