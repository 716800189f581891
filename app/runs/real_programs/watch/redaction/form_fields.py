"""Recognizes the password fields of web forms, and finds what a browser's tool or a script types into them."""

import re
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.spans import Span, password_span
from app.runs.real_programs.watch.redaction.words import split_words

MAX_DESCRIPTION_CHARS = 200

SELECTORS = ("selector", "locator", "element", "xpath", "css", "target")
"""The members that describe a field in any words, as in `{"selector": "#login .password", "value": …}`."""
FIELD_LABELS = ("name", "id", "type", "label", "field", "placeholder", "autocomplete")
"""The members that also name other things, so that their value must end in a word for a password."""
TYPED_MEMBERS = ("value", "text", "keys")

_PASSWORD = r"(?:pass ?word|passwd|passphrase|passcode|pwd|pass|pw|pin|otp|secret|api ?key)"
_IN_SELECTOR = re.compile(rf"\b{_PASSWORD}\b")
_ENDS_LABEL = re.compile(rf"\b{_PASSWORD}(?: (?:field|input|box|textbox|confirm|confirmation|again|\d))*$")
_STRING = "(?:" + "|".join(quote + "(" + rf"(?:[^{quote}\\\n]++|\\.)*+" + f"){quote}?" for quote in "\"'`") + ")"
_TYPING = re.compile(
    r"\.(?:(?:fill|type|[sS]end_?[kK]eys|press_?[sS]equentially|set_?[vV]alue)\(\s*+|value = )"
    rf"(?:(?P<selector>\"[^\"\n]{{1,200}}+\"|'[^'\n]{{1,200}}+'),\s*+(?=[\"'`]))?{_STRING}"
)
_START_OF_STATEMENT = re.compile(r";|\\n|\n(?![ \t]*+(?:\.|\Z))")
_INPUT = re.compile(r"<input\b(?>(?:[^<>\"']|\"[^\"]{0,500}+\"|'[^']{0,500}+'){0,1000})", re.IGNORECASE)
_ATTRIBUTE = re.compile(r"(?<![\w-])([\w-]++)=(?:\"([^\"]*+)\"|'([^']*+)'|([^\s\"'\\]++))")
_TEXTBOX = re.compile(  # in a snapshot of the accessibility tree
    r"textbox \"([^\"\n]{1,200}+)\"(?:(?: \[[^\]\n]{1,40}+\]){0,9}: ([^\r\n]++)|[\w ]{0,60} value=\"([^\"\n]*+))"
)


def mentions_password(text: str) -> bool:
    """Return whether `text` may describe a password field. This is much faster than a search for one."""
    lower = text.lower()
    return any(sign in lower for sign in ("pass", "pw", "pin", "otp", "secret", "key"))


def is_password_field(member: str, description: str) -> bool:
    """Return whether an object whose `member` has this `description` stands for a password field."""
    pattern = _IN_SELECTOR if member in SELECTORS else _ENDS_LABEL if member in FIELD_LABELS else None
    return pattern is not None and bool(pattern.search(" ".join(split_words(description[-MAX_DESCRIPTION_CHARS:]))))


def typed_members(member: str) -> tuple[str, ...]:
    """Return the members that hold the content of a field that `member` describes. A named `text` may be a document."""
    return ("value",) if member in ("name", "id") else TYPED_MEMBERS


def find_typed_passwords(text: str) -> Iterator[Span]:
    """Yield the content of password fields in scripts, in HTML, and in the snapshots of a browser's tools."""
    if "(" in text or ".value" in text:
        for typing in _TYPING.finditer(text):
            before = text[max(0, typing.start() - MAX_DESCRIPTION_CHARS) : typing.start()]
            if is_password_field("selector", typing["selector"] or _START_OF_STATEMENT.split(before)[-1]):
                yield password_span(text, *typing.span(typing.lastindex or 0))
    if "<" in text:
        for tag in _INPUT.finditer(text):
            attributes = {
                one[1].lower(): one.span(one.lastindex or 0) for one in _ATTRIBUTE.finditer(text, *tag.span())
            }
            is_password = any(is_password_field(name, text[start:end]) for name, (start, end) in attributes.items())
            if is_password and "value" in attributes:
                yield password_span(text, *attributes["value"])
    if "textbox" in text:
        for box in _TEXTBOX.finditer(text):
            if is_password_field("element", box[1]):
                yield Span(*box.span(box.lastindex or 0))
