"""Copies a parsed JSON value without its credentials, up to a size limit."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping
from itertools import chain, pairwise
from typing import TYPE_CHECKING, Any, NamedTuple

from app.runs.real_programs.watch.redaction.binary import binary_members, describe_data_url
from app.runs.real_programs.watch.redaction.error_texts import error_members
from app.runs.real_programs.watch.redaction.identifiers import is_identifier
from app.runs.real_programs.watch.redaction.known import KnownSecrets
from app.runs.real_programs.watch.redaction.long_words import MIN_LONG_WORD_CHARS
from app.runs.real_programs.watch.redaction.names import NAME_LISTS, match_login
from app.runs.real_programs.watch.redaction.parts import SearchedPart
from app.runs.real_programs.watch.redaction.programs import hide_command_passwords
from app.runs.real_programs.watch.redaction.schemas import SCHEMA_MAPS, holds_value, is_schema
from app.runs.real_programs.watch.redaction.spans import REDACTED
from app.runs.real_programs.watch.redaction.tables import (
    HEADER_MEMBERS,
    ROW_MEMBERS,
    columns_of_first_row,
    secret_columns,
)
from engine.base.partial_json import CUT

if TYPE_CHECKING:
    from app.runs.real_programs.watch.redaction.redactor import Redactor

# After a long text has used up the characters, short members such as `id` and `isError` should still follow.
SPARE_CHARS = 1_000
MIN_TEXT_CHARS = 100

SearchedParts = Mapping[int, dict[str, SearchedPart]]
"""The parts of a message, by the `id` of the object that holds them, and by the name of their member."""


class Bounds(NamedTuple):
    """How much of a value is copied."""

    text_chars: int  # of each text
    values: float
    depth: int
    chars: float = math.inf  # of all values together


class JsonCopy:
    """Copies one JSON value, whose `parts` have been searched together.

    `message` is that value if a protocol defines ids and names in it, and otherwise None.
    """

    def __init__(
        self, redactor: Redactor, known: KnownSecrets, bounds: Bounds, parts: SearchedParts, message: Any
    ) -> None:
        self.is_cut = False
        self._redactor = redactor
        self._names = redactor.names
        self._known = known
        self._bounds = bounds
        self._parts = parts
        self._message = message
        self._path: list[str] = []  # the names of the members that lead to the item being copied
        self._values_left = bounds.values
        self._chars_left = bounds.chars
        self._is_in_error = False  # whether the item being copied is part of an error, which may quote a traceback
        self._is_exempt = False  # whether it lies under an exempt name

    def of(self, item: Any, name: str = "", depth: int = 0, *, is_secret_schema: bool = False) -> Any:
        """Return the copy of `item`, which is the member `name` of its parent, and may be part of a secret's schema."""
        self._values_left -= 1
        self._chars_left -= 2
        if isinstance(item, str):
            return self._of_text(item)
        if isinstance(item, SearchedPart):
            return self._of_text(item.text, item)
        if not isinstance(item, dict | list):
            self._chars_left -= len(str(item)) - 1
            return item
        if depth > self._bounds.depth:
            return self._cut()
        if isinstance(item, list):
            return self._of_array(item, name, depth + 1, is_secret_schema)
        return self._of_object(item, name, depth + 1, is_secret_schema)

    def _of_part(self, item: Any, name: str, depth: int, is_secret_schema: bool, *, is_exempt: bool) -> Any:
        was_exempt = self._is_exempt
        self._is_exempt |= is_exempt
        copy = self.of(item, name, depth, is_secret_schema=is_secret_schema)
        self._is_exempt = was_exempt
        return copy

    @property
    def _is_full(self) -> bool:
        return self._values_left <= 0 or self._chars_left < -SPARE_CHARS

    @property
    def _is_identifier(self) -> bool:
        """Whether the text being copied is an id or a name of its protocol, or lies under an exempt name."""
        if self._is_exempt:
            return True
        return self._message is not None and is_identifier(".".join(self._path), self._message)

    def _cut(self) -> str:
        self.is_cut = True
        return CUT

    def _of_text(self, text: str, part: SearchedPart | None = None) -> str:
        if text.startswith("data:") and (description := describe_data_url(text)):
            text, part = description, None
        limit = int(min(self._bounds.text_chars, max(self._chars_left, MIN_TEXT_CHARS)))
        keep = (text,) if len(text) >= MIN_LONG_WORD_CHARS and self._is_identifier else ()
        redactor, is_log = self._redactor, self._is_in_error
        if part is None:
            shown = redactor.log_text(text, limit) if is_log else redactor.text(text, limit, keep=keep)
        else:
            shown = redactor.part(part, limit, is_log=is_log, is_exempt=self._is_exempt and not is_log)
            self.is_cut |= part.end < len(text)
        self.is_cut |= shown.endswith(CUT) and max(len(text), len(shown)) >= limit
        self._chars_left -= len(shown)
        return shown

    def _of_array(self, items: list[Any], name: str, depth: int, is_secret_schema: bool) -> list[Any]:
        if len(items) > 1 and (columns := columns_of_first_row(items[0], self._names)):
            items = [items[0], *self._without_columns(items[1:], columns)]
        if len(items) > 1 and isinstance(items[0], str):
            items = self._without_passwords(items)
        copy: list[Any] = []
        for previous, item in pairwise(chain([None], items)):
            if self._is_full:
                return [*copy, self._cut()]
            if name not in NAME_LISTS and self._names.is_secret_item(previous):
                copy.append(self._redacted(item))
            elif login := match_login(item, previous):
                copy.append(login[1] + self._redacted(login[2]))
            else:
                is_exempt = isinstance(previous, str) and self._names.is_exempt(previous)  # as after an option
                copy.append(self._of_part(item, "", depth, is_secret_schema, is_exempt=is_exempt))
        return copy

    def _of_object(self, members: dict[str, Any], parent: str, depth: int, is_secret_schema: bool) -> dict[str, Any]:
        if is_secret_schema:
            secret_names = {name for name in members if parent not in SCHEMA_MAPS and holds_value(name, members[name])}
            schemas = members.keys() - secret_names
        else:
            secret_names = self._names.secret_members(members)
            schemas = {name for name in secret_names if parent in SCHEMA_MAPS and is_schema(members[name])}
            secret_names -= schemas
            for name in secret_names:
                self._remember(members[name])
        replacements = binary_members(members) | self._table_members(members) | self._parts.get(id(members), {})
        if isinstance(members.get("command"), str) and isinstance(members.get("args"), list):
            replacements["args"] = self._without_passwords([members["command"], *members["args"]])[1:]
        errors = error_members(members, parent, is_top=depth == 1)
        was_in_error = self._is_in_error
        copy: dict[str, Any] = {}
        for name, item in members.items():
            if self._is_full:
                return {**copy, CUT: self._cut()}
            if name in secret_names:
                shown = self._redacted(item)
            else:
                keyword = "" if name in schemas and parent in SCHEMA_MAPS else name  # a parameter may have any name
                self._is_in_error = was_in_error or name in errors
                self._path.append(name)
                is_exempt = self._names.is_exempt_member(name, members)
                shown = self._of_part(
                    replacements.get(name, item), keyword, depth, name in schemas, is_exempt=is_exempt
                )
                self._path.pop()
                self._is_in_error = was_in_error
            shown_name = self._redactor.identifier(name)
            self._chars_left -= len(shown_name) + 3
            copy[shown_name] = shown
        return copy

    def _without_passwords(self, command: list[Any]) -> list[Any]:
        shown, passwords = hide_command_passwords(command)
        self._known.add_parts(passwords)
        return shown

    def _table_members(self, members: dict[str, Any]) -> dict[str, Any]:
        """Return the rows of an object such as `{"columns": …, "rows": …}` without the secret columns, by name."""
        columns = [
            one for name in members.keys() & HEADER_MEMBERS for one in secret_columns(members[name], self._names)
        ]
        if not columns:
            return {}
        tables = [name for name in ROW_MEMBERS if isinstance(members.get(name), list)]
        return {name: self._without_columns(members[name], columns) for name in tables}

    def _without_columns(self, rows: list[Any], columns: Collection[int]) -> list[Any]:
        """Return as many of the `rows` as can still be copied, with the `columns` replaced."""
        hidden = set(columns)
        return [
            [REDACTED if index in hidden and cell is not None else cell for index, cell in enumerate(row)]
            if isinstance(row, list)
            else row
            for row in rows[: int(min(len(rows), max(self._values_left, 0) + 1))]
        ]

    def _remember(self, credential: Any) -> None:
        if isinstance(credential, str):
            self._known.add_credential(credential)
        else:
            self._known.add_parts(credential)

    def _redacted(self, item: Any) -> Any:
        """Return the replacement of a credential. A null is kept, because it shows that the credential is missing."""
        self._values_left -= 1
        self._chars_left -= 1
        return None if item is None else REDACTED
