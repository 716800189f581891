"""Filters a list of calls by tool, outcome or text."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.bounded import Recent
from engine.base.viewdata.attachments import Attachments
from engine.base.viewdata.short_forms import compact_json

if TYPE_CHECKING:
    from engine.base.viewdata.main_view.calls import CallRow

CHUNK_ROWS = 32  # whose matches are remembered together
MAX_SEARCHES = 16

_STATES: dict[str, Callable[[CallRow], Any]] = {
    "ok": lambda row: row.status == "ok",
    "error": lambda row: row.status == "error",
    "failed": lambda row: row.status in ("error", "no reply"),
    "pending": lambda row: row.end is None,
    "cancelled": lambda row: row.status == "cancelled",
    "fault": lambda row: row.fault,
    "retry": lambda row: row.attempt > 1,
    "progress": lambda row: row.progress,
    "stderr": lambda row: row.standard_error,
    "internal": lambda row: row.is_internal,
}
"""The words that choose calls by their state. As texts, `ok` and `error` would occur in almost every body."""
_COLUMNS: dict[str, Callable[[CallRow], str]] = {
    "tool": lambda row: row.name,
    "method": lambda row: row.method or row.name,
    "caller": lambda row: row.caller,
    "outcome": lambda row: f"{row.status} {row.outcome}",
}
_TERM = re.compile(rf"(?P<minus>-(?=[^\s\d]))?(?:(?P<column>{'|'.join(_COLUMNS)}|text)[:=])?(?P<word>\S*)")


class _Term(NamedTuple):
    """A word of a filter. Without a `column`, it names a state or a text anywhere in the call."""

    word: str
    column: str
    is_negated: bool

    @property
    def is_state(self) -> bool:
        return not self.column and self.word in _STATES

    def implies(self, other: _Term) -> bool:
        """Return whether every row that matches this term also matches `other`."""
        if self.is_negated or other.is_negated or self.is_state or other.is_state:
            return self == other
        return self.column == other.column and other.word in self.word


class _Chunk(NamedTuple):
    rows: Sequence[CallRow]
    matches: list[CallRow]


class CallFilter:
    """Finds the rows that match all words of a text. Each key changes the text, so it keeps its latest searches."""

    def __init__(self) -> None:
        self._searches: Recent[tuple[_Term, ...], _Search] = Recent(MAX_SEARCHES)
        self._no_attachments = Attachments()

    def __eq__(self, other: object) -> bool:
        """Return True for any filter. It only caches results, so it must not make equal lists unequal."""
        return isinstance(other, CallFilter)

    def __hash__(self) -> int:
        return 0

    def matches(self, rows: Sequence[CallRow], text: str, attachments: Attachments | None) -> tuple[CallRow, ...]:
        """Return the `rows` that match `text`, which must be case-folded."""
        found = [match for match in _TERM.finditer(text) if match["word"]]
        terms = tuple([_Term(match["word"], match["column"] or "", bool(match["minus"])) for match in found])
        search = self._searches.use(terms)
        if search is None:
            search = _Search(terms, attachments or self._no_attachments)
            if wider := next((one for one in reversed(self._searches.values()) if search.is_within(one)), None):
                search.start_from(wider)
            self._searches.put(terms, search)
        return search.matches(rows)


class _Search:
    """The matches of some terms. It tests again only the chunks of rows that have changed."""

    def __init__(self, terms: Sequence[_Term], attachments: Attachments) -> None:
        self._terms = terms
        self._attachments = attachments
        self._seen_attachments = attachments.added
        self._chunks: dict[int, _Chunk] = {}  # by the position of their first row
        self._awaited: dict[str, int] = {}  # an attachment that was missing → its chunk

    def is_within(self, other: _Search) -> bool:
        """Return whether all matches of this search are matches of `other`."""
        return all(any(term.implies(wider) for term in self._terms) for wider in other._terms)

    def start_from(self, wider: _Search) -> None:
        """Test the matches of a `wider` search, so that the other rows need no test."""
        self._seen_attachments, self._awaited = wider._seen_attachments, dict(wider._awaited)
        for start, (rows, matches) in wider._chunks.items():
            self._chunks[start] = _Chunk(rows, self._test(matches, start))

    def matches(self, rows: Sequence[CallRow]) -> tuple[CallRow, ...]:
        for _, key, _ in self._attachments.since(self._seen_attachments):
            self._chunks.pop(self._awaited.pop(key, -1), None)
        self._seen_attachments = self._attachments.added
        matches: list[CallRow] = []
        for start in range(0, len(rows), CHUNK_ROWS):
            current, chunk = rows[start : start + CHUNK_ROWS], self._chunks.get(start)
            if chunk is None or chunk.rows != current:
                chunk = self._chunks[start] = _Chunk(current, self._test(current, start))
            matches += chunk.matches
        return tuple(matches)

    def _test(self, rows: Sequence[CallRow], chunk: int) -> list[CallRow]:
        for term in self._terms:
            rows = [row for row in rows if self._has(row, term, chunk) != term.is_negated]
        return list(rows)

    def _has(self, row: CallRow, term: _Term, chunk: int) -> bool:
        if term.column in _COLUMNS:
            return term.word in _COLUMNS[term.column](row).casefold()
        if term.is_state:
            return bool(_STATES[term.word](row))
        shown = (row.caller, row.method, row.name, row.arguments, row.outcome or row.status, row.result, row.fault)
        return term.word in "\n".join(shown).casefold() or term.word in self._messages_of(row, chunk).casefold()

    def _messages_of(self, row: CallRow, chunk: int) -> str:
        """Return the bodies and the header values of `row` as one text."""
        texts: list[str] = []
        for message in row.messages:
            if whole := message.attachment and self._attachments.get(message.attachment):
                texts += (whole.text, *whole.headers.values())
            else:
                if message.attachment:
                    self._awaited[message.attachment] = chunk
                texts.append(message.body if isinstance(message.body, str) else compact_json(message.body))
            texts += message.headers.values()
        return "\n".join(texts)
