"""Finds the strings that source code assigns to a secret name without a separator directly after that name."""

import re
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.names import SecretNames
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import line_before, read_setting, read_value

_NAME = r"(\w{3,100}+)"
_BEFORE_VALUE = r"[ \t]*+(?:\\?\r?\n[ \t]++)?(?:(?:[@L]|u8)(?=\"))?"
_ASSIGNS = rf"[ \t]*+(?:(?:\|\||\?\?|[+:!])?={{1,3}}+|<-){_BEFORE_VALUE}"
_STRING_TYPE = r"(?i:(?:as )?string|\[\]byte|n?varchar2?\(\w{1,5}\))"
_BUILDER = r"(?=(?i:(?:api|access|auth|bearer|client|secret)?_?(?:password|secret|token|key))\()"
_FORMS = (  # a text that must occur, and a pattern that captures the name and ends at the value
    ("]", re.compile(rf"\[ ?[b@]?[\"'`:]([\w.:-]{{3,100}}+)[\"'`]? ?\]{{1,2}}{_ASSIGNS}")),  # env["TOKEN"] = …
    ("]", re.compile(rf"\b{_NAME} ?\[[A-Z\d_ +]{{0,40}}+\](?: [A-Z]{{1,20}}+)?{_ASSIGNS}")),  # char token[] = …
    ("=", re.compile(rf"(?:var|const) {_NAME} ++[\w.*\[\]]{{1,60}}+{_ASSIGNS}")),  # var token Token = …
    ("=", re.compile(rf"\b{_NAME} ++{_STRING_TYPE}{_ASSIGNS}")),  # token string = …
    ("define", re.compile(rf"# *+define[ \t]++{_NAME}[ \t]{_BEFORE_VALUE}")),
    ("(", re.compile(rf"\b(?:[sS]et|[wW]ith)(?:_|(?=[A-Z])){_NAME}(?=\()")),  # setToken(…)
    ("(", re.compile(rf"\.{_BUILDER}{_NAME}")),  # builder.token(…)
)
_VARIABLE = re.compile(r"(?:ENV|[sS]et[eE]nv|setx|set -[gU]?x)[ \t]++(\w{3,100}+)[ \t]++(?![=\s]|\"?\$[A-Z{(])")
_UNPACKING = re.compile(r", ?[\w.$@]{1,100}+(?P<closing>[)\]]?) ?:?= ?[(\[]?\s*+")
_TARGETS = re.compile(r"(?<![\w.$@])(?:[\w.$@]++, ?)*[\w.$@]++\Z")
_TARGET = re.compile(r"[\w.]+")
_NEXT_ITEM = re.compile(r",\s*+")
_FIRST_WORD = re.compile(r"\(?[\"'`]?([^\s\"'`]{0,200})")


def find_assignments(text: str, names: SecretNames, code: SourceCode) -> Iterator[Span]:
    """Yield the credentials in subscripts, declarations, setters, multiple assignments and `ENV` instructions."""
    for sign, pattern in _FORMS:
        for found in pattern.finditer(text) if sign in text else ():
            if _is_secret(found, names) and not code.is_escaped_at(found.end()):
                yield from code.read_assigned(Span(*found.span(1)), found.end()).literals
    yield from _find_variables(text, names)
    for found in _UNPACKING.finditer(text):
        yield from _find_unpacked(found, names, code)


def _is_secret(form: re.Match[str], names: SecretNames) -> bool:
    word = _FIRST_WORD.match(form.string, form.end())
    return names.is_secret(form[1], word and word[1])


def _find_variables(text: str, names: SecretNames) -> Iterator[Span]:
    """Find the value in `ENV TOKEN …`."""
    position = 0
    while found := _VARIABLE.search(text, position):
        position = found.end()
        if _is_secret(found, names):
            value = read_value(text, position).span
            if not value.is_exact:
                value = value._replace(end=read_setting(text, value.end).end)
            position = value.end
            yield value


def _find_unpacked(assignment: re.Match[str], names: SecretNames, code: SourceCode) -> Iterator[Span]:
    """Pair the names in `user, password = …, …` with their values."""
    text, end, position = assignment.string, assignment.start("closing"), assignment.end()
    targets = _TARGETS.search(line_before(text, end))
    if not targets or code.is_escaped_at(position):
        return
    if targets.string.endswith("=", 0, targets.start()):  # keyword arguments, as in `user=None, token=None`
        return
    words = list(_TARGET.finditer(text, end - len(targets[0]), end))
    if not any(names.is_secret(word[0]) or names.is_suspect(word[0]) for word in words):
        return
    for word in words:
        value = code.read_assigned(Span(*word.span()), position)
        comma = _NEXT_ITEM.match(text, value.end)
        if word is words[0] and not comma and value.end < len(text):  # one call returns all the values
            return
        yield from (one for one in value.literals if names.is_secret(word[0], text[one.start : one.end]))
        if not comma:
            return
        position = comma.end()
