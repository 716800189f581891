"""Finds the values of secret names in text, at one level of escaping.

Each search starts at a name and not at the start of a document, so it also works in prose and in fragments.
"""

import re
from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import islice

from app.runs.real_programs.watch.redaction.form_fields import (
    FIELD_LABELS,
    SELECTORS,
    TYPED_MEMBERS,
    mentions_password,
    typed_members,
)
from app.runs.real_programs.watch.redaction.names import (
    LABEL_WORDS,
    MAX_NAME_CHARS,
    NAME_LISTS,
    SecretNames,
    is_password_name,
)
from app.runs.real_programs.watch.redaction.prose import is_prose
from app.runs.real_programs.watch.redaction.schemas import SCHEMA_MAPS, holds_value, is_schema
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import (
    MAX_READINGS,
    Value,
    line_after,
    line_before,
    read_block,
    read_items,
    read_setting,
    read_value,
)
from app.runs.real_programs.watch.redaction.words import looks_generated

MAX_PAIR_MEMBERS = 12  # from the name of a pair to its value
MAX_LIST_CHARS = 2_000  # that are searched for the start of a list

_QUOTED_NAME = re.compile(r"[\"'](?=([^\"'\\\n]{3,100}+)[\"']\s*+(=>|[:=,])\s*+())")
_SEPARATOR = re.compile(r"(?:[:=]|[?+](?==))(?<=[\w\]*` \t-].)(?:(?<=[:?+])=|(?<==)>)?(?:\*\*(?= ))?[ \t]*+")
_REVERSED_NAME = re.compile(r"[ \t]*+[\]*`]{0,2}+((?i:s?yek) \w++|[\w.-]{3,}+)")  # or two words, as in `API key`
_COMPARISON = re.compile(r"(?<= )===? |===?(?=[\"'])")
_CONCATENATION = re.compile(r".* [+%] ")  # code between two strings, and not a name
_OPERAND = r"[A-Za-z_$.]{0,100}+(?:-?\d{1,3}|0x\w\w)?(?![^\s:;,()\[\]])|b?([\"'])(?:\\?.|\W{0,3})\1"
_COMPARED_TO_PASSWORD = re.compile(_OPERAND)
_COMPARED_TO_TOKEN = re.compile(rf"{_OPERAND}|b?[\"'](?:\W{{1,6}}|\W?[A-Za-z_]{{1,20}}+)[\"']")
_SCOPE = re.compile(r"::(?:[{*<]|[A-Za-z_]\w{0,100}+(?![^\s(:;,<>)]))")
_LITERAL = re.compile(r"[\"'`]([^\s\"'`%]{1,200})|([\w+/=:.@!#$%^&*~-]{1,200}+)(?![(\[])")
_SCHEMA_MAP = re.compile(rf"\"(?:{'|'.join(map(re.escape, SCHEMA_MAPS))})\"\s*+:\s*+\{{")
_JSON_MEMBER = re.compile(r"[\s,]*+\"((?:[^\"\\]|\\.)*)\"\s*+:\s*+")
_OPTION = re.compile(r"-(?<![\w-]-)[\w-]{3,64}+ ++(?!-)")
_ELEMENT = re.compile(r"<([\w:.-]{3,64}+)(?: [^<>]{0,200}+)?(?<!/)>")
_BEFORE_ITEM = re.compile(r"[\[(,]\s*+b?\Z")
_NAME_LIST = re.compile(rf"(?:{'|'.join(NAME_LISTS)})[\"']?\s*+[:=]\s*+\Z")
_BEFORE_SETTING = re.compile(  # a file name, a line number, a sign of a diff or comment, or the start of a string
    r"(?:\A|(?<!\w)[\"'])(?:[\w./-]++:(?! ))?[\s\d:|→#>+-]*+(?:export )?\Z"
)
_LABELS = [  # `re` searches for several literals much faster than for one pattern that ignores case
    re.compile(rf"{spelling}[\"']?\s*+[:=]\s*+b?[\"']?([\w. -]{{3,100}}+)[\"']?")
    for word in LABEL_WORDS
    for spelling in (word, word.title(), word.upper())
]
_VALUE_MEMBER = re.compile(r"(values?|Values?|VALUE)([\"']?)\s*+[:=]\s*+")
_DESCRIPTION = r"\"(?:[^\"\\\n]|\\.){1,200}\"|'(?:[^'\\\n]|\\.){1,200}'"
_FIELD_MEMBER = re.compile(rf"\b({'|'.join(SELECTORS + FIELD_LABELS)})([\"']?)\s*+[:=]\s*+({_DESCRIPTION})")
_TYPED_MEMBER = re.compile(rf"\b({'|'.join(TYPED_MEMBERS)})([\"']?)\s*+[:=]\s*+")
_NEXT_MEMBER = re.compile(r"[\s,]*+[\"']?([\w.]++)([\"']?)\s*+[:=]\s*+")


def find_named_values(text: str, names: SecretNames, code: SourceCode) -> Iterator[Span]:
    """Yield the values of the secret names in `text`. The time is linear in its length."""
    search = _Search(text, names, code)
    if '"' in text or "'" in text:
        yield from search.quoted_names()
    if ":" in text or "=" in text:
        yield from search.bare_names()
        if "alue" in text or "ALUE" in text:
            yield from search.pairs()
        if mentions_password(text):
            yield from search.form_fields()
    if "-" in text:
        yield from search.options()
    if "<" in text:
        yield from search.elements()


def find_unfinished_pair(text: str, names: SecretNames) -> Iterator[Span]:
    """Yield the first `"value": …` whose object may have a secret name beyond the end of `text`."""
    if "alue" in text:
        yield from islice(_Search(text, names, SourceCode(text)).unfinished_pairs(), 1)


def _in_code(name: Span, literals: Sequence[Span]) -> Sequence[Span]:
    """Return `literals`, and the harmless `name` unless the next level of escaping must read one of them again."""
    return [name, *literals] if all(literal.is_exact for literal in literals) else literals


class _Search:
    """Searches one text. If that takes too long, the next value extends to the end of the text."""

    def __init__(self, text: str, names: SecretNames, code: SourceCode) -> None:
        self._text = text
        self._names = names
        self._code = code
        self._budget = MAX_READINGS * len(text)

    def quoted_names(self) -> Iterator[Span]:
        """Find `"token": …`, and the item after the name in `["user", "ada", "token", …]`."""
        for found in _QUOTED_NAME.finditer(self._text):
            start, is_item = found.start(3), found[2] == ","
            if not (self._is_secret_item(found) if is_item else self._is_secret(found[1], start)):
                continue
            name = Span(*found.span(1), is_harmless_name=True)
            if self._code.is_escaped_at(start) or _CONCATENATION.fullmatch(found[1]):
                continue
            yield from self._quoted_value(name, start, is_item)

    def bare_names(self) -> Iterator[Span]:
        """Find `token=…`, `API key: …`, and the lines below `credentials:`."""
        text = self._text
        for separator in _SEPARATOR.finditer(text):
            end, start = separator.span()
            found = _REVERSED_NAME.match(text[max(0, end - MAX_NAME_CHARS) : end][::-1])
            if found and self._is_secret(found[1][::-1], start) and not self._code.is_escaped_at(start):
                yield from self._bare_value(
                    Span(end - found.end(), end - found.start(1), is_harmless_name=True), separator
                )

    def pairs(self) -> Iterator[Span]:
        """Find the value in `{"key": "token", "value": …}`, whatever the order of its members."""
        labels = [
            label for pattern in _LABELS for label in pattern.finditer(self._text) if self._names.is_secret(label[1])
        ]
        if not labels:
            return
        for label in labels:
            for member, value in self._members_after(label.end()):
                if "value" in member[1].lower():
                    yield from self._member_value(member, value)
        label_ends = {label.end() for label in labels}
        for member in _VALUE_MEMBER.finditer(self._text):
            value = self._read(member.end(), member.start(2) if member[2] else None)
            if any(later.after in label_ends for _, later in self._members_after(value.after)):
                yield from self._member_value(member, value)

    def form_fields(self) -> Iterator[Span]:
        """Find the value in `{"selector": "#password", "value": …}`, whatever the order of its members."""
        fields: dict[int, tuple[str, ...]] = {}  # the end of a description → the members that hold the content
        for member in _FIELD_MEMBER.finditer(self._text):
            if self._names.is_password_field(member[1], member[3][1:-1]):
                fields[member.end()] = typed_members(member[1])
        for end, typed in fields.items():
            for member, value in self._members_after(end):
                if member[1] in typed:
                    yield from self._member_value(member, value)
        for member in _TYPED_MEMBER.finditer(self._text) if fields else ():
            value = self._read(member.end(), member.start(2) if member[2] else None)
            if any(member[1] in fields.get(later.after, ()) for _, later in self._members_after(value.after)):
                yield from self._member_value(member, value)

    def unfinished_pairs(self) -> Iterator[Span]:
        """Find the values of pairs whose members reach the end of the text."""
        for member in _VALUE_MEMBER.finditer(self._text):
            if member[2]:
                value = self._read(member.end(), member.start(2))
                end = max([later.after for _, later in self._members_after(value.after)], default=value.after)
                if len(self._text) - end < MAX_NAME_CHARS:  # the name of the next member may be cut
                    yield Span(member.end(), len(self._text))

    def options(self) -> Iterator[Span]:
        """Find `--token …`."""
        for option in _OPTION.finditer(self._text):
            if self._names.is_secret_option(option[0].rstrip()) and not self._code.is_placeholder_at(option.end()):
                yield self._read(option.end()).span

    def elements(self) -> Iterator[Span]:
        """Find the content of `<password>…</password>`, with any elements inside it."""
        text, end = self._text, 0
        last_closing: dict[str, int] = {}
        for element in _ELEMENT.finditer(text):
            if element.start() < end or not self._names.is_secret(element[1]):
                continue
            closing = f"</{element[1]}"
            if closing not in last_closing:
                last_closing[closing] = text.rfind(closing)
            if last_closing[closing] >= element.end():
                end = text.find(closing, element.end())
            elif re.match(r"\w|\s*<", text[element.end() : element.end() + 100]):  # cut, and not a placeholder
                end = len(text)
            yield Span(element.end(), max(end, element.end()))

    def _is_secret(self, name: str, start: int) -> bool:
        """Return whether `name` is secret, given the value at `start`."""
        literal = _LITERAL.match(self._text, start) if self._names.is_suspect(name) else None
        return self._names.is_secret(name, literal and (literal[1] or literal[2]))

    def _quoted_value(self, name: Span, start: int, is_item: bool) -> Sequence[Span]:
        value = self._read(start, name.end).span
        if is_schema(value.value) and start > self._first_schema_map:
            return [name, *self._schema_values(value)]
        if is_item and self._code.lists_names(name, value):
            return [name]
        literals = self._code.literals_after(name, start)
        if literals is None or (literals and value.value is not None):  # JSON is removed as a whole, also beside code
            return [value]
        return _in_code(name, literals)

    def _bare_value(self, name: Span, separator: re.Match[str]) -> Iterator[Span]:
        text, start = self._text, separator.end()
        word = text[name.start : name.end]
        if comparison := _COMPARISON.match(text, separator.start()):
            yield from self._compared_value(word, comparison.end())
        elif _SCOPE.match(text, separator.start()) and not looks_generated(line_after(text, start).partition("::")[0]):
            yield name
        elif (literals := self._code.literals_after(name, start)) is not None:
            yield from _in_code(name, literals)
        elif separator[0].startswith(": ") and is_prose(
            line_before(text, name.start), word, line_after(text, start), is_in_code=self._code.is_present
        ):
            yield name
        else:
            yield from self._plain_value(name, start)

    def _plain_value(self, name: Span, start: int) -> Iterator[Span]:
        """Find a value that is not code. After `=`, it ends at a space as in a shell, unless its line is a setting."""
        text, span = self._text, self._read(start).span
        yield span
        if span.is_exact:
            return
        word = text[name.start : name.end]
        if text[name.end : start] != "=":
            yield self._read_block(name.start, start)
        elif (word.isupper() or is_password_name(word)) and self._is_setting(name, span):
            rest = read_setting(text, span.end)
            self._budget -= rest.end - rest.start
            yield Span(start, rest.end)

    def _is_setting(self, name: Span, value: Span) -> bool:
        """Return whether `name` starts a line of settings, and has an unquoted `value`."""
        if value.start != name.end + 1 or self._text.startswith(("None", "null"), value.end):
            return False
        is_option = self._text.startswith("--", name.start)
        return not is_option and _BEFORE_SETTING.search(line_before(self._text, name.start)) is not None

    def _compared_value(self, name: str, start: int) -> Iterator[Span]:
        """Find the value in `password == "…"`. Parsers compare tokens with words, which are not credentials."""
        if self._code.is_present and not self._is_secret(name.rpartition(".")[2], start):  # as in `token.type`
            return
        harmless = _COMPARED_TO_PASSWORD if is_password_name(name) or "key" in name.lower() else _COMPARED_TO_TOKEN
        found = harmless.match(self._text, start)
        if not (found and self._code.is_present) or looks_generated(re.sub(r"(?:32|64)\b", "", found[0])):
            yield self._read(start).span

    @cached_property
    def _first_schema_map(self) -> int:
        found = _SCHEMA_MAP.search(self._text)
        return found.start() if found else len(self._text)

    def _schema_values(self, schema: Span) -> Iterator[Span]:
        """Find the values, such as `default`, in a `schema` that is valid JSON."""
        stack = [(schema, False)]
        while stack:
            span, is_map = stack.pop()
            if isinstance(span.value, list):
                stack += [
                    (item.span, False)
                    for item in read_items(self._text, span.start + 1, schema.quote[0])
                    if isinstance(item.span.value, dict)
                ]
            position = span.start + 1
            while isinstance(span.value, dict) and (member := _JSON_MEMBER.match(self._text, position)):
                value, position = self._read(member.end(), member.end(1))
                is_boolean = self._text.startswith(("true", "false"), member.end())
                if self._budget <= 0 or (not is_map and holds_value(member[1], is_boolean or value.value)):
                    yield value
                else:
                    stack.append((value, not is_map and member[1] in SCHEMA_MAPS))

    def _is_secret_item(self, name: re.Match[str]) -> bool:
        text, start = self._text, name.start()
        if not (self._names.is_secret_item(name[1]) and _BEFORE_ITEM.search(text, max(0, start - 100), start)):
            return False
        bracket = text.rfind("[", max(0, start - MAX_LIST_CHARS), start)
        is_in_list = bracket >= 0 and "]" not in text[bracket:start]
        return not (is_in_list and _NAME_LIST.search(text, max(0, bracket - 40), bracket))

    def _members_after(self, position: int) -> Iterator[tuple[re.Match[str], Value]]:
        """Yield the next members of the object in which a member ends at `position`."""
        for _ in range(MAX_PAIR_MEMBERS):
            if not (member := _NEXT_MEMBER.match(self._text, position)):
                return
            value = self._read(member.end(), member.start(2) if member[2] else None)
            yield member, value
            position = value.after

    def _member_value(self, member: re.Match[str], value: Value) -> Iterator[Span]:
        if not value.span.is_exact and self._code.literals_after(Span(*member.span(1)), member.end()) == []:
            return
        yield value.span
        if not (member[2] or value.span.is_exact):
            separator_end = member.start() + len(member[0].rstrip())
            yield self._read_block(member.start(1), min(separator_end + 1, member.end()))

    def _read(self, start: int, name_quote: int | None = None) -> Value:
        if self._budget <= 0:
            return Value(Span(start, len(self._text)), len(self._text))
        value = read_value(self._text, start, name_quote)
        self._budget -= value.after - start
        return value

    def _read_block(self, name_start: int, start: int) -> Span:
        block = read_block(self._text, name_start, start) if self._budget > 0 else Span(start, len(self._text))
        self._budget -= block.end - start
        return block
