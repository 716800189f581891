"""The decisions that agents record in their audit logs."""

from typing import Literal

from msgspec import Struct, msgpack

from engine.declarations.notes import AgentId

Check = Literal["encryption", "signatures", "replay_protection", "access_control"]


class DeniedError(Exception):
    """A packet has failed a `check`."""

    def __init__(self, check: Check, reason: str) -> None:
        super().__init__(reason)
        self.check = check
        self.reason = reason


class Decision(Struct, frozen=True, array_like=True):
    """An entry of an audit log: `subject` asked for `action`, which was allowed unless a check `failed`.

    `reason` is the right by which it was allowed, or else the cause of the denial.
    """

    time: int
    subject: AgentId
    action: str
    reason: str
    failed: Check | None = None

    def encode(self) -> bytes:
        """Return the entry as a leaf of the log."""
        return msgpack.encode(self)
