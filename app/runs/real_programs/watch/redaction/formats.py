"""Finds credentials by their format, at one level of escaping."""

import re
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.expressions import is_template
from app.runs.real_programs.watch.redaction.names import GRANT_PARAMETERS, LOGIN, USER_OPTIONS
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.words import looks_generated

USER_INFO = re.compile(r"://([^\s/\"]*)@")
QUERY_VALUE = re.compile(r"(?<==)[^&#]+|(?<=[?&])[^&#=]+(?![^&#])")

_QUERY = re.compile(r"://(?!\(\?)[^\s?#\"\\]*+([?#][^\s\"\\]*)?")
_EXAMPLE = re.compile(  # a login in a comment, or the type or variable after `code:`
    r"\[*user(?:name|info)?\]?(?::\[?pass(?:word|wd)?\]*)?|(?:[A-Za-z_.]{0,40}[cC]ode|str|string|[a-z.]{1,40}\(\))[,;)}]*"
)
_END_OF_STRING = re.compile(r"['`][,;)\]}]{0,4}$")
_TOKEN_PREFIXES = (
    *("sk-", "sk_live_", "rk_live_", "sk_test_", "rk_test_", "glpat-", "hf_", "npm_", "AIza", "ya29."),
    *("ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_"),
)


def _word_starting_with(prefix: str, rest: str) -> re.Pattern[str]:
    """Compile a pattern that begins with a literal, which `re` searches for much faster than for alternatives."""
    return re.compile(rf"({re.escape(prefix)}(?<![\w-]{re.escape(prefix)}){rest})")


_AFTER_SCHEME = r" +(?!(?:[a-z]{1,15}|Auth[a-z]+|Tokens)\b(?![.~+/=-]\w))([\w.~+/=-]{6,})"
_LOGIN_CALL = re.compile(  # with a user and a password
    r"(?:login|(?:Basic|Digest)Auth|(?:Network|Password)Credentials?)\([^,()\n]{1,100}+, ?"
    r"([\"'])((?:(?!\1).){1,200})\1\)"
)
_FORMATS = (  # a text that must occur, and a pattern whose last group is the credential
    ("PRIVATE KEY", re.compile(r"(-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]{0,30}-----|$))")),
    ("eyJ", _word_starting_with("eyJ", r"[\w-]{8,}\.[\w.-]{8,}")),  # JSON Web Token
    ("xox", _word_starting_with("xox", r"[a-z]-[\w.-]{12,}")),
    *((prefix, _word_starting_with(prefix, r"[\w.-]{12,}")) for prefix in _TOKEN_PREFIXES),
    *((prefix, _word_starting_with(prefix, r"[A-Z0-9]{16}")) for prefix in ("AKIA", "ASIA")),
    *((f"{scheme} ", re.compile(scheme + _AFTER_SCHEME)) for scheme in ("Bearer", "bearer", "BEARER", "Basic")),
    ("grant_type", re.compile(rf"(?<!\w)(?:{'|'.join(GRANT_PARAMETERS)})[\"']?(?:=|: ?)[\"']?([^\s&\"'\\]+)")),
    ("@", USER_INFO),
    ("jdbc:oracle", re.compile(r"jdbc:oracle:\w++:\w++/([^\s@]{1,200}+)@")),
    ("@tcp(", re.compile(r"(?<![\w.-])[\w.-]{1,100}+:([^\s\"']{1,200}?)@tcp\(")),  # Go's driver for MySQL
    ("machine ", re.compile(r"\bmachine \S{1,200}+\s++(?:login \S{1,200}+\s++)?password ([^\s\\]++)")),  # .netrc
    *((word, re.compile(rf"{word} ++[\"']?([^\s\"'\\]++)")) for word in ("requirepass", "masterauth")),  # Redis
    ("(", _LOGIN_CALL),
    *((option, _word_starting_with(option, rf"(?:[ =]+|[\"'],\s*)[\"']?{LOGIN}")) for option in USER_OPTIONS),
)


def find_formats(text: str, code: SourceCode) -> Iterator[Span]:
    """Yield the tokens, private keys and logins in `text`, and the user information and query values of its URLs."""
    for sign, pattern in _FORMATS:
        if sign in text:
            for found in pattern.finditer(text):
                if not (_is_placeholder(found[pattern.groups]) and code.is_present):
                    yield Span(*found.span(pattern.groups))
    if "://" in text:
        for url in _QUERY.finditer(text):
            for value in QUERY_VALUE.finditer(text, *url.span(1)) if url[1] else ():
                if not _is_reference(url, value, code):
                    length = len(_END_OF_STRING.sub("", value[0]))
                    yield Span(value.start(), value.start() + length)


def _is_placeholder(value: str) -> bool:
    return is_template(value) or _EXAMPLE.fullmatch(value) is not None


def _is_reference(url: re.Match[str], value: re.Match[str], code: SourceCode) -> bool:
    """Return whether a query value is a placeholder in code, or part of a comment's link, such as to a bug report."""
    if looks_generated(value[0]) or not code.is_present:
        return False
    is_key = url.string.endswith(("key=", "code="), 0, value.start())
    return is_template(value[0].rstrip("'`),;")) or (not is_key and code.is_comment_at(url.start()))
