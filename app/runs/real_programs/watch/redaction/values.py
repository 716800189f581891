"""Finds where a value ends in JSON, in the repr of a Python object, in YAML and in similar text.

The text may be cut or malformed. A value whose end cannot be found extends to the end of the text.
"""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from app.runs.real_programs.watch.redaction.spans import Span

MAX_LINE_START_CHARS = 200  # that are searched for the start of a name's line
MAX_READINGS = 8  # of each character, on average; nested values are read once for each secret name around them

_OPENING = re.compile(r"[bBrRuUf]{0,2}(?P<quote>\"\"\"|'''|[\"'`])|(?P<bracket>(?:new )?[\w.]{0,80}+[(\[{]|<)")
_STRING_BODY = {quote: re.compile(rf"(?:[^{quote}\\]++|\\.?)*+", re.DOTALL) for quote in "\"'`"}
_DELIMITER = r"(?=[ \t]*+(?:[,:)\]}\r\n]|\Z))"
_AT_DELIMITER = re.compile(_DELIMITER)
_LATER_QUOTE = {quote: re.compile(rf"[^\n]{{0,500}}?(?<!\\){quote}{_DELIMITER}") for quote in "\"'`"}
_ESCAPED_QUOTE = re.compile(r"\\(?:[\"']|u002[27])")
_QUOTE = rf"\"|'(?:(?<!\w')|(?<=\Wb'))|{_ESCAPED_QUOTE.pattern}"  # not an apostrophe
_IN_BRACKETS = re.compile(rf"[(\[{{}}\])]|{_QUOTE}")
_IN_ANGLE_BRACKETS = re.compile(rf"[<>]|{_QUOTE}")  # as in <Login user=ada key=…>
_CLOSING = {"(": ")", "[": "]", "{": "}", "<": ">"}
_DOUBLED_BACKSLASHES = r"(?:\\\\)++"
_AFTER_DOUBLED_BACKSLASHES = {
    quote: re.compile(rf"(?:(?<!\\){_DOUBLED_BACKSLASHES}|u005[cC]){quote}") for quote in "\"'"
}

_BACKSLASHES = r"\\++(?![\"']|u002[27])"  # those before a quote belong to an enclosing string
_WORD = re.compile("(?:(?i:bearer|basic|token) +)?" + rf"(?:[^\s\"'&,;\\]++|{_BACKSLASHES}|(?<=\w)'(?=\w))*+")
_SCALAR = re.compile(rf"(?:[^,)\]}}\r\n\"\\]++|{_BACKSLASHES})*+")
_LINE_START = re.compile(r"(?:\A|\n|(?P<quote>[\"']))(?P<indent>[ \t]*+(?:[-<>] +)?)\Z")
_SPACE = re.compile(r"\s*+")
_REST_OF_LINE = re.compile(r"[^\r\n]*+")
_REST_OF_QUOTED_LINE = {quote: re.compile(rf"(?:[^{quote}\\\r\n]++|\\[^rn])*+") for quote in "\"'"}
_AFTER_SETTING = (  # a comment, another setting or command, or the end of the line or of an enclosing string
    r"[ \t]++(?:#|&&|\||\\\s)|[ \t&;,]++[\w.-]{1,100}+=|[ \t]*+(?:[\r\n]|\Z)|\\++[rn\"']|[\"'](?!\w)"
)
_SETTING = re.compile(rf"(?:(?!{_AFTER_SETTING})(?:[ \t&;,]++|\\++|.))*+")
_NEXT_LINE = re.compile(r"(?:[ \t]*+\r?\n)++" + r"(?P<indent>[ \t]*+)(?P<text>[^\r\n]++)")


class Value(NamedTuple):
    """A value's `span`, which leaves out a string's quotes, and the position `after` the whole value."""

    span: Span
    after: int


def read_value(text: str, start: int, name_quote: int | None = None) -> Value:
    """Read the value at `start`. `name_quote` is the position of its name's closing quote, if it has one, as in JSON.

    A value with escaped quotes belongs to a deeper level of escaping, so only its start is read.
    """
    is_json = name_quote is not None
    quote = (0, 0) if name_quote is None else (name_quote, name_quote + 1)
    opening = _OPENING.match(text, start)
    if opening is None:
        end = start + len(_match(_SCALAR if is_json else _WORD, text, start).rstrip())
        is_null = text[start:end] in ("null", "None")
        return Value(Span(start, start if is_null else end, quote=quote), end)
    if opening["quote"]:
        end = _string_end(text, opening.end(), opening["quote"], is_json)
        after = min(len(text), end + len(opening["quote"]))
        span = Span(opening.end(), end)
    else:
        after = _brackets_end(text, opening.end())
        if _ESCAPED_QUOTE.match(text, after):
            return Value(Span(start, after), after)
        span = Span(start, after, quote=quote)
    if not is_json and (rest := _match(_WORD, text, after))[:1].isalnum():  # as in password=(a)b
        return Value(Span(start, after + len(rest)), after + len(rest))
    return Value(span._replace(is_exact=not _is_ambiguous(text, start, after), value=_parse(text[start:after])), after)


def read_items(text: str, position: int, quote: int) -> Iterator[Value]:
    """Yield the items of the array whose content begins at `position`. `quote` is the position of any of its quotes."""
    while True:
        item = read_value(text, position + len(_match(_SPACE, text, position)), quote)
        yield item
        if not text.startswith(",", item.after):
            return
        position = item.after + 1


def line_before(text: str, position: int) -> str:
    """Return the part of a line before `position`, up to `MAX_LINE_START_CHARS`."""
    return text[max(0, position - MAX_LINE_START_CHARS) : position].rpartition("\n")[2]


def line_after(text: str, position: int) -> str:
    """Return the part of a line from `position`, up to `MAX_LINE_START_CHARS`."""
    return text[position : position + MAX_LINE_START_CHARS].partition("\n")[0].rstrip()


def read_setting(text: str, start: int) -> Span:
    """Read the unquoted value at `start` as in a `.env` file, where it may contain spaces and punctuation."""
    return Span(start, start + len(_match(_SETTING, text, start)))


def read_block(text: str, name_start: int, start: int) -> Span:
    """Read the value at `start` as YAML or as an HTTP header: the rest of its line, and the lines indented below it.

    The span is empty if the name is in the middle of a line of prose.
    """
    line = _LINE_START.search(text, max(0, name_start - MAX_LINE_START_CHARS), name_start)
    if line and line["quote"]:  # as in curl -H "Cookie: a=1; b=2"
        end = start + len(_match(_REST_OF_QUOTED_LINE[line["quote"]], text, start))
    elif line or text[start : start + 1] in ("\r", "\n"):
        end = start + len(_match(_REST_OF_LINE, text, start))
    else:
        return Span(start, start)
    indent = len(line["indent"] if line else _match(_SPACE, line_before(text, name_start), 0))
    has_inline_value = end > start
    while below := _NEXT_LINE.match(text, end):
        is_list_item = not has_inline_value and len(below["indent"]) == indent and below["text"].startswith("- ")
        if len(below["indent"]) <= indent and not is_list_item:
            break
        end = below.end()
    return Span(start, end)


def _string_end(text: str, start: int, quote: str, is_json: bool) -> int:
    """Return the position of the quote that closes the string whose content begins at `start`."""
    if len(quote) > 1:
        end = text.find(quote, start)
        return len(text) if end < 0 else end
    end = start + len(_match(_STRING_BODY[quote], text, start))
    if is_json and end < len(text) and not _AT_DELIMITER.match(text, end + 1):  # the quote lacks its escape
        later = _LATER_QUOTE[quote].match(text, end + 1)
        return later.end() - 1 if later else end
    return end


def _brackets_end(text: str, position: int) -> int:
    """Return the position after the bracket that closes the one before `position`, or that of an escaped quote."""
    tokens = _IN_ANGLE_BRACKETS if text[position - 1] == "<" else _IN_BRACKETS
    expected = [_CLOSING[text[position - 1]]]
    while expected and (found := tokens.search(text, position)):
        token, position = found[0], found.end()
        if token in _CLOSING:
            expected.append(_CLOSING[token])
        elif token in _STRING_BODY:
            position = _string_end(text, position, token, is_json=True) + 1
        elif token.startswith("\\"):
            return found.start()
        elif token != expected.pop():
            return len(text)
    return len(text) if expected else position


def _is_ambiguous(text: str, start: int, end: int) -> bool:
    r"""Return whether the value from `start` to `end` may end later at the next level of escaping.

    In JSON, `\\"` ends a string. Between single quotes, as in the repr of that JSON, it stands for `\"` and does not.
    """
    if text.find("\\", start, end) < 0:
        return False
    if _AFTER_DOUBLED_BACKSLASHES["'"].search(text, start, end):
        return True
    return bool(_AFTER_DOUBLED_BACKSLASHES['"'].search(text, start, end)) and text.rfind("'", 0, start) >= 0


def _match(pattern: re.Pattern[str], text: str, start: int) -> str:
    """Return the text at `start` that matches `pattern`."""
    found = pattern.match(text, start)
    return found[0] if found else ""


def _parse(source: str) -> Any:
    try:
        return json.loads(source)
    except ValueError, RecursionError:
        return None
