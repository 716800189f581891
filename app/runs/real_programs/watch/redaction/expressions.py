"""Reads an expression of source code, in the syntax that Python and the languages of the C family share."""

import re
from collections.abc import Container
from typing import NamedTuple

from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import read_value
from app.runs.real_programs.watch.redaction.words import is_plain_identifier, looks_generated

MAX_UNCLOSED_CHARS = 150  # a traceback shows only the first line of a statement

KEYWORD = re.compile(
    r"and|or|not|in|is|if|elif|else|for|while|with|except|case|match|class|def|as|lambda|return|yield|await|async|new"
    r"|typeof|instanceof|try|mut|dyn|impl|function|struct|const|unless|do|range"
)
PLACEHOLDER = re.compile(
    r"%(?:\(\w{1,40}\))?[#+]?[srdvwq](?![a-zA-Z0-9])"
    r"|[$#]?\{\{? ?(?:\d|[A-Za-z_.]{0,60}+(?:\([A-Za-z_.]{0,40}\))?)(?:!r|:\?)? ?\}\}?"
    r"|\$[A-Z_]{2,60}\b|<[a-z_ -]{2,40}>"
)

_TOKEN = re.compile(
    r"(?P<stop>\r?\n[ |]{0,40}(?:File \"|[~^]{2}|[\w.]{0,80}(?:Error|Exception)(?::|\r?\n))"  # a traceback continues
    r"|(?<=[\w)\]]{2}|[\"'(][)\]])[\"'](?=[,}\]]|\Z)"  # the string that holds the code ends
    r"|(?<=[)>]) \{)"  # a block begins
    r"|(?P<invalid>(?<!\[)(?<!\[string)[)\]}][A-Za-z0-9]|(?<=[a-z]{2})-[a-z]{2})"  # but not Go's []byte
    r"|(?P<comment>(?<=\s)(?:#|//))"
    r"|(?P<space>[ \t\r]++|\\\r?\n|(?<=[&<])'(?:[a-z_]|static)(?=[ ,>]))"  # or a lifetime in Rust
    r"|(?P<string>[bBrRuUf]{0,2}[\"'`])|(?P<number>\d\w*+)|(?P<word>[\w$]++)"
    r"|(?P<opening>[(\[{])|(?P<closing>[)\]}])|(?P<delimiter>[,;\n])|(?P<operator>[-+*/%&|<>=!?:.~]|(?<!\w)[@^])"
)
_SMALL_NUMBER = re.compile(r"\d{1,3}|0x[0-9a-fA-F]{1,2}")
_FIRST_LINE = re.compile(r".*(?:[(\[{,]| .*)\s*")
_CALL_OR_MEMBER = ("(", ".", "[")
_FILLER = re.compile(r"\\(?:[nrt0]|x00)|(?i:\b(?:bearer|basic|digest|token) |\A(?:ascii|utf-?8|latin-?1|base64|hex)\Z)")
_BEFORE_LOOKUP = re.compile(
    r"(?:[\w)\]]\[|(?i:get\w{0,30}|env|var|pop|fetch|header|require|import|lookup\w{0,9}|open|with)\(\s*+"
    r"|attr\([\w.]{1,40}, |[=!]= )\Z"
)
_BEFORE_TEXT = re.compile(
    r"(?:(?i:compile|input|getpass|prompt|expect|split|sub|error|errorf|errors\.new|cast|describe)\(\s*+"
    r"|(?:description|help|title|label|alias) ?[=:] ?)\Z"
)
_TEXT_FUNCTION = re.compile(r"(?:re\.compile|regexp\.MustCompile|(?:getpass\.)?getpass|input)\(")
_REGULAR_EXPRESSION = re.compile(r"\(\?[:P=!<]|\[\^?(?:a-z|A-Z|0-9)|\\[sdw][*+]")
_CONTEXT_CHARS = 60


class Expression(NamedTuple):
    """The text up to `end` has been read. `literals` are its strings that may be credentials."""

    end: int
    is_valid: bool
    literals: tuple[Span, ...] = ()


def read_expression(text: str, start: int, variables: Container[str]) -> Expression:
    """Read the expression at `start`. It is invalid if it is prose, or if a credential may be outside its strings.

    If `start` is at the arguments of a call, the expression ends with them.
    """
    literals: list[Span] = []
    position, depth, has_operand, is_after_operand = start, 0, False, False
    is_in_text_function = _TEXT_FUNCTION.match(text, start) is not None
    is_arguments = text.startswith("(", start) and text[start - 1 : start].isalnum()
    while token := _TOKEN.match(text, position):
        kind = token.lastgroup
        if kind == "invalid" or (kind == "stop" and depth and token[0] in "\"'"):
            break
        is_complete = kind in ("closing", "delimiter", "comment") or (is_arguments and has_operand)
        if kind == "stop" or (not depth and is_complete):
            return Expression(position, has_operand, tuple(literals))
        position = _token_end(token)
        is_operand = kind in ("word", "number") and not KEYWORD.fullmatch(token[0])
        if is_operand and ((is_after_operand and not depth) or not _is_harmless_operand(token, depth, variables)):
            return Expression(position, is_valid=False, literals=tuple(literals))
        if kind == "string":
            span, position = read_value(text, token.start())
            if span.end == position:  # it has no closing quote
                return Expression(position, is_valid=False, literals=tuple(literals))
            if not (is_in_text_function or _is_harmless_string(text, token.start(), span, depth)):
                content = text[span.start : span.end]  # a word that is remembered would vanish from the whole file
                is_remembered = looks_generated(content) or (token.start() == start and content not in variables)
                literals.append(span if is_remembered else span._replace(value=None))
        depth += (kind == "opening") - (kind == "closing")
        is_in_text_function &= depth > 0 or kind != "closing"
        has_operand |= is_operand or kind in ("string", "opening")
        is_after_operand = is_operand or (is_after_operand and kind == "space")
    is_first_line = position - start <= MAX_UNCLOSED_CHARS and _FIRST_LINE.fullmatch(text, start, position) is not None
    return Expression(position, has_operand and position == len(text) and (not depth or is_first_line), tuple(literals))


def is_template(text: str) -> bool:
    """Return whether `text` has only placeholders, a scheme and punctuation, as `Bearer {token}` and `%s:%s` do."""
    rest = _FILLER.sub("", PLACEHOLDER.sub("", text)).strip()
    return len(rest) <= 1 or not rest.strip("*") or (len(rest) <= 3 and not any(map(str.isalnum, rest)))


def _token_end(token: re.Match[str]) -> int:
    """Return the end of `token`. `_TOKEN` matches only the start of a comment, because most comments are not read."""
    end = token.string.find("\n", token.end()) if token.lastgroup == "comment" else token.end()
    return len(token.string) if end < 0 else end


def _is_harmless_operand(token: re.Match[str], depth: int, variables: Container[str]) -> bool:
    if token.lastgroup == "number":
        return bool(_SMALL_NUMBER.fullmatch(token[0])) or (depth > 0 and token[0] in ("1000", "1024", "2048", "4096"))
    if token[0] in variables or is_plain_identifier(token[0]):
        return True
    return token.string.startswith(_CALL_OR_MEMBER, token.end()) and not looks_generated(token[0])


def _is_harmless_string(text: str, start: int, span: Span, depth: int) -> bool:
    """Return whether the string at `start` is a template, a pattern, a prompt, or a key as in `config["password"]`."""
    content, before = text[span.start : span.end], text[max(0, start - _CONTEXT_CHARS) : start]
    if looks_generated(content):
        return False
    if is_template(content) or _BEFORE_TEXT.search(before) or _REGULAR_EXPRESSION.search(content):
        return True
    is_key = depth > 0 and text.startswith(":", span.end + 1)
    return bool(_BEFORE_LOOKUP.search(before)) or (is_key and is_plain_identifier(content))
