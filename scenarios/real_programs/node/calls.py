"""The history that checkers read: each client request with its outcome."""

from collections.abc import Iterable
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import NEVER, seconds
from scenarios.real_programs.node.protocol import Body, describe_body

Outcome = Literal["pending", "ok", "failed", "unknown"]
"""A `failed` request had no effect. A `pending` or `unknown` one may take effect at any time after its start."""


class Call(Struct, frozen=True):
    """A client's request to a node. Times are µs. `is_final` marks the requests after the load."""

    client: str
    number: int  # its `msg_id`
    node: str
    request: Body
    start: int
    end: int = NEVER
    outcome: Outcome = "pending"
    reply: Body = {}
    is_final: bool = False

    @property
    def id(self) -> tuple[str, int]:
        return self.client, self.number

    @property
    def type(self) -> str:
        return str(self.request["type"])

    def __str__(self) -> str:
        """Return the request and its outcome, as in `c1 on n1: read key=3 → read_ok value=4`."""
        outcome = describe_body(self.reply) if self.reply else "no reply"
        if self.type == "txn" and self.outcome == "ok":  # the reply repeats the request
            return f"{self.client} on {self.node}: {outcome}"
        return f"{self.client} on {self.node}: {describe_body(self.request)} → {outcome}"

    def as_record(self) -> dict[str, Any]:
        """Return the call as `--json` prints it."""
        return {
            "client": self.client,
            "node": self.node,
            "start": seconds(self.start),
            "end": None if self.end == NEVER else seconds(self.end),
            "outcome": self.outcome,
            "request": self.request,
            "reply": self.reply or None,
        }


class Violation(Struct, frozen=True):
    """A checker's finding: the anomaly's name, an explanation, and the few calls that prove it."""

    anomaly: str
    explanation: str
    evidence: tuple[Call, ...] = ()
    has_deadline: bool = False
    """Whether a correct program could cause it by being too slow, as with a value that a final read lacks."""

    def __str__(self) -> str:
        return f"{self.anomaly}: {self.explanation}"


def violation(anomaly: str, explanation: str, calls: Iterable[Call], *, has_deadline: bool = False) -> Violation:
    """Return a violation whose evidence is `calls`, without repeats and oldest first."""
    distinct = {call.id: call for call in calls}
    evidence = sorted(distinct.values(), key=lambda call: (call.start, call.id))
    return Violation(anomaly, explanation, tuple(evidence), has_deadline)
