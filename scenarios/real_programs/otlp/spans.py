"""Spans, and the receiver that counts their calls and problems."""

from collections import Counter
from collections.abc import Mapping
from typing import Any, ClassVar

from msgspec import Struct

from engine.base.bounded import Recent
from engine.declarations.decorators import one_of
from scenarios.real_programs.blind_spots import BlindSpot, Watcher
from scenarios.real_programs.observed import Participant
from scenarios.real_programs.otlp.run import OtlpRun

RECEIVER = "receiver"
EXTERNAL = "external"  # the caller of a span whose parent is absent or unknown
ROLES = ("agent", "tool", "model")
MAX_CALLS = 5_000
MAX_PROBLEMS = 100
MAX_VALUE_CHARS = 400  # of one attribute or error in a command


class SpanEvent(Struct, frozen=True, omit_defaults=True):
    """Something that happened during a span, such as an exception."""

    name: str
    time: int
    attributes: dict[str, str] = {}
    full_size: int = 0
    has_attachment: bool = False


class Span(Struct, frozen=True, omit_defaults=True):
    """A finished span, without credentials. Ids are hexadecimal, and times are µs on the clock of its program."""

    trace: str
    id: str
    name: str
    service: str
    start: int
    duration: int
    parent: str = ""
    agent: str = ""
    tool: str = ""
    model: str = ""  # set only if the span is a request to that model
    is_internal: bool = False  # whether it shows only the framework's own work, unless it becomes a call
    error: str = ""
    cause: str = ""  # the id of the descendant in which its failure began
    replaces: str = ""  # the id of an ancestor that arrived first, and was taken for the start of the same failure
    tokens: int = 0  # only older recordings have these three in the command `span`; see `usage` and `repeats`
    is_repeat: bool = False  # whether its trace has already made this call of a tool
    repeats: str = ""  # the id of the latest such span
    attributes: dict[str, str] = {}  # the first few, each cut
    full_size: int = 0  # the bytes of all attributes, if `attributes` does not hold them
    has_attachment: bool = False  # whether the run gets an attachment with all attributes, under `key`
    arguments: str = ""  # the short form of the input, if all attributes are in the attachment
    events: tuple[SpanEvent, ...] = ()

    def event_key(self, position: int) -> str:
        """Return the key of the attachment of one of `events`."""
        return f"{self.key}/{position}"

    @property
    def key(self) -> str:
        return span_key(self.trace, self.id)

    @property
    def title(self) -> str:
        """Its name, or its tool if the name does not say that, like that of a class which wraps all tools."""
        return self.name if self.tool in self.name else self.tool

    @property
    def is_first_failure(self) -> bool:
        """Whether a failure began in this span."""
        return bool(self.error) and not self.cause

    @property
    def parent_key(self) -> str:
        return span_key(self.trace, self.parent)


def span_key(trace: str, span: str) -> str:
    """Return an id that is unique across traces."""
    return f"{trace}/{span}"


class CallRecord(Struct):
    caller: int
    callee: int
    name: str
    event: int = 0  # the event at which the callee got the call


class Problem(Struct, frozen=True):
    kind: str
    text: str
    trace: str
    span: str


class Receiver(Watcher, Participant):
    snapshot_types: ClassVar[Mapping[str, Any]] = {
        "endpoint": str,
        "problems": list[Problem],
        "blind_spots": list[BlindSpot],
        "call_counts": dict[tuple[int, int], int],
        "error_counts": dict[tuple[int, int], int],
        "origin": int | None,
        "_calls": dict[str, CallRecord],
    }
    durable = tuple(snapshot_types)

    def __init__(self) -> None:
        super().__init__()
        self.endpoint = ""
        self.problems: list[Problem] = []  # the first few
        self.call_counts: Counter[tuple[int, int]] = Counter()  # by caller and callee
        self.error_counts: Counter[tuple[int, int]] = Counter()
        self.origin: int | None = None  # the start of the run on the programs' clocks, in µs
        self._calls: Recent[str, CallRecord] = Recent(MAX_CALLS)

    @property
    def calls(self) -> Recent[str, CallRecord]:
        """The latest calls, by the key of their span."""
        return self._calls

    def forget_events(self) -> None:
        for call in self._calls.values():
            call.event = 0

    def add_problem(self, kind: str, text: str, key: str) -> None:
        """Remember a problem of the span with this `key`."""
        trace, _, span = key.partition("/")
        if len(self.problems) < MAX_PROBLEMS:
            self.problems.append(Problem(kind, text, trace, span))

    def remove_error(self, key: str) -> None:
        """Forget the error of the span with this `key`."""
        self.problems = [one for one in self.problems if (one.kind, span_key(one.trace, one.span)) != ("error", key)]


def receiver_of(sim: OtlpRun) -> Receiver:
    return one_of(Receiver, sim, sim.ids[RECEIVER])
