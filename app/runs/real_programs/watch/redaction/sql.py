"""Finds the passwords in SQL statements, where a keyword or the title of a column marks them."""

import re
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.names import SecretNames
from app.runs.real_programs.watch.redaction.spans import Span, password_span

MAX_STATEMENT_CHARS = 300  # that are searched for the start of a statement

# A string without its closing quote ends with its line.
_STRINGS = [quote + "(" + rf"(?:[^{quote}\\\n]++|\\.|{quote}{quote})*+" + f"){quote}?" for quote in "'\""]
_STRING = re.compile(rf"[NnEe]?(?:{'|'.join(_STRINGS)})|\$\w*\$(.{{0,200}}?)\$\w*\$")
_WORD = re.compile(r"(?!(?i:random|values)\b|[$%:?{<@])([^\s;,\"'\\]++)")
_AFTER_KEYWORD = re.compile(
    r"\bpassword(?:\s++for\s++[^\s=]{1,200}+\s*+=\s*+|\s++(?=[NE]?'[^\s,)]|\$\w*\$)|\((?='))|\bcrypt\((?=')",
    re.IGNORECASE,
)
_IN_ACCOUNT = re.compile(
    r"\bidentified\s++(?:(?:with|via)\s++\S{1,60}+\s++)?(?:by|as|using)\s++(?:password\b[\s(]*+|values\s++)?"
    r"|\b(?:password|replace)\s++(?=[\"'])",
    re.IGNORECASE,
)
_ACCOUNT_STATEMENT = re.compile(
    r"\b(?:(?:create|alter)\s++(?:\w++\s++){0,2}?(?:user|role|login|link)|grant\s[^;]*\sto)\s[^;]*+\Z", re.IGNORECASE
)
_INSERT = re.compile(r"\binto\s++[^\s(]{1,200}+\s*+\(([^()]{1,2000}+)\)\s*+values\s*+(?=\()", re.IGNORECASE)
_ROW_TOKEN = re.compile(rf"(?P<string>{'|'.join(_STRINGS)})|[(),;]|(?P<word>[^\s(),;\"'\\]++)")


def find_sql_passwords(text: str, names: SecretNames) -> Iterator[Span]:
    """Yield the values in `PASSWORD '…'` and `IDENTIFIED BY …`, and those that `INSERT` gives to secret columns."""
    lower = text.lower()
    if "password" in lower or "crypt(" in lower:
        for keyword in _AFTER_KEYWORD.finditer(text):
            yield from _content(_STRING.match(text, keyword.end()))
    if "password" in lower or "identified" in lower:
        for keyword in _IN_ACCOUNT.finditer(text):
            if _ACCOUNT_STATEMENT.search(text, max(0, keyword.start() - MAX_STATEMENT_CHARS), keyword.start()):
                yield from _content(_STRING.match(text, keyword.end()) or _WORD.match(text, keyword.end()))
    if "values" in lower:
        yield from _find_inserted(text, names)


def _content(value: re.Match[str] | None) -> Iterator[Span]:
    if value is not None:
        yield password_span(value.string, *value.span(value.lastindex or 0))


def _find_inserted(text: str, names: SecretNames) -> Iterator[Span]:
    position = 0
    while insert := _INSERT.search(text, position):
        position = insert.end()
        is_secret = [names.is_secret(title.strip().strip('`"[]')) for title in insert[1].split(",")]
        if not any(is_secret):
            continue
        for column, token in _cells(text, position):
            position = token.end()
            if column < len(is_secret) and is_secret[column]:
                if token["string"]:
                    yield from _content(_STRING.match(text, token.start()))
                elif token[0].isdecimal():
                    yield Span(*token.span())


def _cells(text: str, position: int) -> Iterator[tuple[int, re.Match[str]]]:
    """Yield each string and word in the rows of a `VALUES` clause, after the index of its column."""
    column = depth = 0
    for token in _ROW_TOKEN.finditer(text, position):
        if token[0] == "(":
            column = column if depth else 0
            depth += 1
        elif token[0] == ",":
            column += depth == 1
        elif token[0] == ";" or not depth:
            return
        elif token[0] == ")":
            depth -= 1
        else:
            yield column, token
