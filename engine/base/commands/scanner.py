"""Splits a line of the command language into tokens: words, quoted text, JSON values and marks."""

import json
import math
import re
from collections.abc import Iterable
from typing import Any, NamedTuple

from engine.base.errors import CommandError, abbreviate

MAX_DEPTH = 64  # nesting depth of a JSON value

_WORD = re.compile(r'[,|>]|[^\s,|>"]+')
# Up to a comment; a '#' does not start one inside quotes that are closed.
_TEXT = re.compile(r'(?:"(?:[^"\\]|\\.)*"|(?<!\s)#|[^#])*', re.DOTALL)
_SURROGATE = re.compile("[\ud800-\udfff]")


def _parse_json_integer(text: str) -> int:
    if len(text) > 20 or not -(2**63) <= int(text) < 2**64:
        raise OverflowError
    return int(text)


def _parse_finite_float(text: str) -> float:
    value = float(text)
    if math.isinf(value):
        raise OverflowError
    return value


def _reject_constant(text: str) -> Any:
    raise ValueError(f"{text} is not valid JSON")


# Accept only what every JSON reader can hold: no NaN, nothing beyond 64 bits. Tabs are allowed in quoted text.
STRICT_JSON = json.JSONDecoder(
    parse_int=_parse_json_integer, parse_float=_parse_finite_float, parse_constant=_reject_constant, strict=False
)


def _is_nested_too_deeply(value: Any) -> bool:
    """Return whether a JSON value is nested more than MAX_DEPTH levels, which could overflow recursive code."""
    level = [value]
    for _ in range(MAX_DEPTH):
        level = [inner for one in level if isinstance(one, (list, dict)) for inner in _json_children(one)]
        if not level:
            return False
    return True


def _json_children(value: list[Any] | dict[str, Any]) -> Iterable[Any]:
    return value.values() if isinstance(value, dict) else value


def without_comment(line: str) -> str:
    """Return `line` up to its comment."""
    match = _TEXT.match(f" {line}")  # A comment starts after a space.
    assert match is not None  # the pattern matches even nothing
    return match.group()[1:]


class Token(NamedTuple):
    kind: str  # word, quoted, mark, end
    text: str
    start: int
    end: int


class Scanner:
    """Reads the tokens of `text` in order. `hints` collects the tokens that could follow at its end, for completion."""

    def __init__(self, text: str, hints: list[str]) -> None:
        self.text = text
        self.pos = 0
        self.hints = hints
        if bad := _SURROGATE.search(text):
            raise self.error("expected text, found an unpaired surrogate", bad.start())

    def error(self, message: str, position: int) -> CommandError:
        return CommandError(message, column=position + 1)

    def unexpected_token_error(self, expected: str, token: Token) -> CommandError:
        raw = self.text[token.start : token.end]
        found = repr(abbreviate(raw)) if raw else "the end of the line"
        if raw == ">" and self.text[: token.start].endswith("-"):
            return self.error("write `>` instead of `->`", token.start - 1)
        return self.error(f"expected {expected}, found {found}", token.start)

    def peek(self, *hints: str) -> Token:
        """Return the next token without consuming it. `hints` are the completions at this position."""
        text, start = self.text, self.pos
        while start < len(text) and text[start].isspace():
            start += 1
        if start == len(text):
            self.hints += hints
            return Token("end", "", start, start)
        if text[start] == "#" and (start == 0 or text[start - 1].isspace()):
            return Token("end", "", start, start)
        if text[start] == '"':
            value, end = self.parse_json(start)
            return Token("quoted", value, start, end)
        match = _WORD.match(text, start)
        assert match is not None  # every other character begins a word or is a mark
        kind = "mark" if match.group() in {",", "|", ">", "-"} else "word"
        return Token(kind, match.group(), start, match.end())

    def is_at_end(self, *hints: str) -> bool:
        return self.peek(*hints).kind == "end"

    def take_word(self, expected: str, *hints: str) -> Token:
        """Consume and return the next word, bare or quoted."""
        token = self.peek(*hints)
        if token.kind not in {"word", "quoted"}:
            raise self.unexpected_token_error(expected, token)
        self.pos = token.end
        return token

    def normalize_keyword(self, token: Token, *keywords: str) -> Token:
        """Return `token` in lower case if that makes it one of `keywords`, and unchanged otherwise."""
        if token.text not in keywords and token.text.lower() in keywords:
            return token._replace(text=token.text.lower())
        return token

    def take_mark(self, *marks: str) -> str:
        """Consume and return the next token if it is one of `marks`; otherwise return an empty string."""
        token = self.peek(*(mark for mark in marks if mark != ","))
        if token.kind != "mark" or token.text not in marks:
            return ""
        self.pos = token.end
        return token.text

    def parse_json(self, start: int) -> tuple[Any, int]:
        """Parse the JSON value at `start`. Return it and its end position."""
        try:
            value, end = STRICT_JSON.raw_decode(self.text, start)
            if _is_nested_too_deeply(value):
                raise RecursionError
            json.dumps(value, ensure_ascii=False).encode()
        except json.JSONDecodeError as error:
            if error.msg.startswith("Unterminated"):
                raise self.error("expected a closing quote for the one here", error.pos) from None
            raise self.error(f"invalid JSON: {error.msg}", error.pos) from None
        except OverflowError:
            raise self.error("expected numbers within 64 bits, found a larger one", start) from None
        except RecursionError:
            raise self.error("expected a value with less nesting, found one nested too deeply", start) from None
        except ValueError:
            raise self.error("expected valid JSON, found NaN, Infinity or an unpaired surrogate", start) from None
        return value, end

    def take_rest_of_line(self, expected: str, *, has_quoted_words: bool = False) -> str:
        """Consume and return the rest of the line, or one quoted text."""
        token = self.peek()
        if token.kind == "end":
            raise self.unexpected_token_error(expected, token)
        if token.kind == "quoted":
            self.pos = token.end
            if not has_quoted_words or self.is_at_end():
                return token.text
        match = _TEXT.match(self.text, token.start)
        assert match is not None  # the pattern matches even nothing
        self.pos = match.end()
        return match.group().strip()
