"""The data of a list of calls, as in the network panel of a browser."""

from __future__ import annotations

from collections.abc import Sequence
from operator import attrgetter, indexOf
from typing import TYPE_CHECKING, Any, ClassVar, Literal, NamedTuple, Self

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import brief_duration
from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.attachments import Attachments
from engine.base.viewdata.filtering import Filtered
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.call_filter import CallFilter
from engine.base.viewdata.main_view.charts import Words
from engine.base.viewdata.main_view.part import Explanation, MainViewPart

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder

CallStatus = Literal["pending", "ok", "error", "no reply", "cancelled", "sent", "open"]
"""`sent` is for a message that needs no reply, and `open` for a subscription, which may last for any time."""
STANDARD_ERROR = "Standard error"
"""The title of the message that holds what a server logged during a call."""


class CallMessage(Struct, frozen=True, omit_defaults=True):
    """A message of a call, such as its request, its reply or an event of its stream.

    Attributes:
        title: Its heading.
        time: The virtual time, in µs.
        body: A JSON value, or a text that may hold JSON.
        headers: Its headers, by name.
        note: A remark, such as `dropped by a fault`.
        tone: The tone of the note.
        is_cut: Whether the body is incomplete.
        full_size: The bytes of the original of a body that is cut, if they are known.
        summary: Shown while the message is folded; by default the start of the body.
        attachment: The key in `CallList.attachments` of a longer body, which replaces `body` while it is kept.
    """

    title: str
    time: int
    body: Any = ""
    headers: dict[str, str] = {}
    note: str = ""
    tone: Tone = "plain"
    is_cut: bool = False
    full_size: int = 0
    summary: str = ""
    attachment: str = ""


class CallRow(Struct, frozen=True, omit_defaults=True):
    """A call. `end` is None while it waits for its reply.

    Attributes:
        key: The unique selection key.
        start: Its start, in µs.
        end: The time of its reply in µs, or None.
        caller: The caller's name.
        name: The tool, or else the method.
        arguments: The arguments in a short form.
        status: Whether it is pending, or how it ended.
        outcome: Replaces the status in the row, as in `HTTP 429`.
        result: The reply in a short form.
        messages: Its messages, oldest first.
        method: The method, if `name` is a tool.
        fault: What an injected fault did, as in `reply dropped`.
        progress: The latest report, as in `3/5`.
        attempt: Its number among the attempts of one call.
        first_attempt: The key of the call that this one repeats.
        parent: The key of the call during which this one was made.
        depth: The number of its ancestors in the list.
        agent: The owner, which is the target of fault keys.
        event: The index of its latest event, for the causal trace.
        is_internal: Whether the list folds it, and shows its children in its place.
    """

    key: str
    start: int
    end: int | None
    caller: str
    name: str
    arguments: str = ""
    status: CallStatus = "ok"
    outcome: str = ""
    result: str = ""
    messages: tuple[CallMessage, ...] = ()
    method: str = ""
    fault: str = ""
    progress: str = ""
    attempt: int = 1
    first_attempt: str = ""
    parent: str = ""
    depth: int = 0
    agent: int = -1
    event: int = 0
    is_internal: bool = False

    @property
    def title(self) -> str:
        return f"{self.method} {self.name}".strip()

    @property
    def standard_error(self) -> CallMessage | None:
        return next((message for message in self.messages if message.title == STANDARD_ERROR), None)

    @property
    def remarks(self) -> list[str]:
        """Say in a few words each what is special about the call."""
        remarks = {
            f"fault: {self.fault}": self.fault,
            f"retry: attempt {self.attempt}": self.attempt > 1,
            f"progress: {self.progress}": self.progress,
            "parent not received": self.parent and not self.depth,
        }
        return [text for text, applies in remarks.items() if applies]


class OpenedCall(NamedTuple):
    """A call with its whole messages, and the first attempt if it is a retry."""

    row: CallRow
    first_attempt: CallRow | None


class CallList(MainViewPart, frozen=True):
    """Calls on a shared time axis, oldest first. The calls that are made during another one follow it.

    Only the visible rows are drawn, so there may be very many.

    List a nested call after its parent, with a greater `depth`. `enter` opens a row's `messages` as foldable JSON.

    Attributes:
        rows: The calls.
        now: The current virtual time, in µs.
        notes: Shown below the rows.
        placeholder: The lines to show while there are no rows.
        noun: The word for a row, in the singular.
        attachments: The longer bodies of messages.
        unfiltered: All rows, while a filter applies. The engine sets it.
        filter: The filter, which remembers its matches from frame to frame. The engine sets it.
        has_internal: Whether any row may be internal.
    """

    rows: tuple[CallRow, ...]
    now: int
    notes: tuple[tuple[str, Tone], ...] = ()
    placeholder: tuple[str, ...] = ("No calls yet.",)
    noun: str = "call"
    attachments: Attachments | None = None
    unfiltered: tuple[CallRow, ...] = ()
    filter: CallFilter | None = None
    has_internal: bool = False

    guide: ClassVar[ChartGuide] = chart_guides.CALL_LIST

    @staticmethod
    def position(rows: Sequence[CallRow], key: str) -> int | None:
        """Return the position of the row `key` in `rows`, or None. The newest rows are found soonest."""
        try:
            return len(rows) - 1 - indexOf(map(attrgetter("key"), reversed(rows)), key)
        except ValueError:
            return None

    def find(self, key: str) -> CallRow | None:
        """Return the row `key`, even if a filter hides it, or None."""
        rows = self.unfiltered or self.rows
        index = self.position(rows, key)
        return None if index is None else rows[index]

    def open(self, key: str) -> OpenedCall | None:
        """Return the call `key` with the bodies of its attachments, or None."""
        row = self.find(key)
        if row is None:
            return None
        first = self.find(row.first_attempt) if row.first_attempt else None
        return OpenedCall(self._with_attachments(row), first and self._with_attachments(first))

    def has_item(self, key: str) -> bool:
        return self.find(key) is not None

    def describe_item(self, key: str) -> Words | None:
        row = self.find(key)
        if row is None:
            return None
        took = "" if row.end is None or row.status == "sent" else f" after {brief_duration(row.end - row.start)}"
        return Words(row.title, ((" · ".join([f"{row.outcome or row.status}{took}", *row.remarks]), "plain"),))

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        row = self.find(key)
        return Explanation(row.event if row and row.event else event)

    def filter_rows(self, text: str) -> Filtered[Self]:
        matches = (self.filter or CallFilter()).matches(self.rows, text, self.attachments)
        return Filtered(
            replace(self, rows=matches, unfiltered=self.rows), len(self.rows) - len(matches), len(self.rows)
        )

    def _with_attachments(self, row: CallRow) -> CallRow:
        return replace(row, messages=tuple(map(self._with_attachment, row.messages)))

    def _with_attachment(self, message: CallMessage) -> CallMessage:
        whole = self.attachments.get(message.attachment) if self.attachments else None
        if whole is None:
            return message
        return replace(
            message,
            body=whole.text,
            headers=message.headers | whole.headers,
            is_cut=bool(whole.full_size),
            full_size=whole.full_size,
            attachment="",
        )
