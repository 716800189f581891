"""Redacts texts, JSON values, URLs, headers and command lines."""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from secrets import token_bytes
from typing import Any
from urllib.parse import unquote

from app.base.config.watch_limits import MAX_EXCERPT_CHARS
from app.runs.real_programs.watch.redaction.assignments import find_assignments
from app.runs.real_programs.watch.redaction.encoded import find_encoded
from app.runs.real_programs.watch.redaction.escapes import search_all_levels
from app.runs.real_programs.watch.redaction.formats import QUERY_VALUE, USER_INFO, find_formats
from app.runs.real_programs.watch.redaction.generated import find_generated_words
from app.runs.real_programs.watch.redaction.headers import (
    CHALLENGE,
    IDENTIFYING_HEADERS,
    SHOWN_HEADERS,
    challenge_parts,
)
from app.runs.real_programs.watch.redaction.json_copy import Bounds, JsonCopy
from app.runs.real_programs.watch.redaction.known import MAX_SECRET_CHARS, KnownSecrets
from app.runs.real_programs.watch.redaction.long_words import LongWords
from app.runs.real_programs.watch.redaction.named import find_named_values
from app.runs.real_programs.watch.redaction.names import SecretNames, match_login
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import REDACTED, Span, replace_spans
from app.runs.real_programs.watch.redaction.tables import find_columns
from app.runs.real_programs.watch.redaction.values import line_before
from engine.base.partial_json import CUT

MAX_SEARCHED_CHARS = 1_000_000  # beyond the part of a text that is shown
MAX_CACHED_CHARS = 80  # names of fields, methods and tools recur in every message
CONTEXT_CHARS = 200  # of a stream's earlier chunks; enough for a name
ESCAPED_CONTEXT_CHARS = 2_000  # the same where escapes lengthen the text
MAX_CONTEXT_CHARS = 16_000  # while a secret value continues
MAX_EXCERPT_DEPTH = 20
MAX_DEPTH = 100
CHARS_PER_VALUE = 10  # the limit of an excerpt in characters also limits its number of JSON values
MAX_HEADER_CHARS = 500

_VALUE_MEMBER = re.compile(r"(?:value|Value)s?[\\\"']")
_PATH_TOKEN = re.compile(r"(?<=/)[\w=-]{24,}(?![^/?#])")


class Redactor:
    """Redacts the traffic of one run. It remembers the credentials that it finds, and removes them wherever they recur.

    The values of the variables in `environment` that have secret names count as found. The `exempt` names are not
    secret and keep their long generated words, but their values are still searched for credentials. Two redactors with
    the same `tag_key` give a word the same placeholder.
    """

    def __init__(self, environment: Mapping[str, str] = {}, exempt: Iterable[str] = (), tag_key: bytes = b"") -> None:
        self.exempt = tuple(exempt)
        self.tag_key = tag_key or token_bytes(16)
        self.names = SecretNames(self.exempt)
        self._known = KnownSecrets(self.names)
        self._long_words = LongWords(self.names, self.tag_key)
        # The last argument only makes the entries expire when a credential is added.
        self._short_text = lru_cache(maxsize=1024)(lambda text, limit, keep, _: self._redact_text(text, limit, keep))
        for name, value in environment.items():
            if name not in ("PWD", "OLDPWD") and self.names.is_secret(name, value):
                self.remember(value, permanently=True)

    @property
    def secrets(self) -> frozenset[str]:
        """The credentials that it remembers."""
        return self._known.values

    def remember(self, secret: str, *, permanently: bool = False) -> None:
        """Remove `secret` from all later texts."""
        self._known.add(secret, permanently=permanently)

    def text(self, text: str, limit: int = MAX_EXCERPT_CHARS, *, keep: tuple[str, ...] = ()) -> str:
        """Return at most `limit` characters of free `text`, without credentials. A cut text ends in `…`.

        Long generated words count as credentials, except inside the ids and names in `keep`.
        """
        if len(text) > MAX_CACHED_CHARS:
            return self._redact_text(text, limit, keep)
        return self._short_text(text, limit, keep, self._known.additions)

    def identifier(self, text: str, limit: int = MAX_EXCERPT_CHARS) -> str:
        """Redact an id or a name, which stays readable even if it looks generated."""
        return self.text(text, limit, keep=(text,))

    def chunk(
        self, context: str, text: str, limit: int = MAX_EXCERPT_CHARS, *, keep: tuple[str, ...] = ()
    ) -> tuple[str, str]:
        """Redact a chunk of a streamed text, in which a value may continue from the chunks before.

        Return the result, and the `context` for the next chunk. The context of the first chunk is empty.
        """
        return self._redact_chunk(context, text, limit, keep, is_log=False)

    def log_chunk(self, context: str, text: str, limit: int = MAX_EXCERPT_CHARS) -> tuple[str, str]:
        """Redact whole lines of a program's log as `chunk` does, and also remove the short generated words."""
        return self._redact_chunk(context, text, limit, is_log=True)

    def log_text(self, text: str, limit: int = MAX_EXCERPT_CHARS) -> str:
        """Redact a `text` that may quote a log or a traceback, as `log_chunk` does."""
        return self._redact_text(text, limit, is_log=True)

    def json(self, value: Any, limit: int = MAX_EXCERPT_CHARS, contexts: dict[str, str] | None = None) -> Any:
        """Return a copy of a parsed JSON `value` without credentials, of which about `limit` characters will be shown.

        A text or a container that is cut ends in `…`. For the events of one stream, pass the same `contexts` each time.
        """
        return self.copy(value, limit, contexts)[0]

    def fields(self, fields: dict[str, Any]) -> Any:
        """Redact the `fields` that a program has chosen itself, as `json` does. None of them is a protocol's id."""
        return self._copy(fields, _excerpt_bounds(MAX_EXCERPT_CHARS), None, is_message=False)[0]

    def copy(
        self, value: Any, limit: int = MAX_EXCERPT_CHARS, contexts: dict[str, str] | None = None
    ) -> tuple[Any, bool]:
        """Return the result of `json`, and whether it is cut."""
        return self._copy(value, _excerpt_bounds(limit), contexts)

    def whole_copy(self, value: Any, limit: int, contexts: dict[str, str] | None = None) -> tuple[Any, bool]:
        """Return a copy that is cut only if all of `value` has more than `limit` characters, and whether it is."""
        return self._copy(value, Bounds(limit, math.inf, MAX_DEPTH, limit), contexts)

    def url(self, url: str, *, permanently: bool = False, keep: tuple[str, ...] = ()) -> str:
        """Return a URL or a request target without user information, query values and long random path segments."""
        if found := USER_INFO.search(url):
            user, _, password = found[1].partition(":")
            self.remember(unquote(password or user), permanently=permanently)
        path, mark, query = USER_INFO.sub(f"://{REDACTED}@", url).partition("?")
        for token in _PATH_TOKEN.findall(path) if permanently else ():
            self.remember(token, permanently=True)
        for name, _, value in (pair.partition("=") for pair in query.split("&")):
            if self.names.is_secret(name) or name == "key":
                self.remember(unquote(value), permanently=permanently)
        return self.text(_PATH_TOKEN.sub(REDACTED, path) + QUERY_VALUE.sub(REDACTED, mark + query), keep=keep)

    def headers(self, headers: Iterable[tuple[str, str]], *, keep: tuple[str, ...] = ()) -> dict[str, str]:
        """Return HTTP `headers` with lower-case names, and with only the values that are known to be harmless."""
        headers = [(name.lower(), value) for name, value in headers]
        for name, value in headers:  # first, because a harmless header may repeat a credential
            if self._is_secret_or_key(name) and name != "idempotency-key":
                self._known.add_credential(value)
        shown: dict[str, str] = {}
        for name, value in headers:
            shown_name, text = self.text(name), self._header_value(name, value, keep)
            shown[shown_name] = text if shown.get(shown_name, text) == text else f"{shown[shown_name]}, {text}"
        return shown

    def arguments(self, arguments: Sequence[str]) -> list[str]:
        """Return a command line without credentials, such as the value of `--api-key`."""
        shown = []
        for previous, argument in zip(["", *arguments], arguments, strict=False):
            name, separator, value = [*re.split(r"(=|: )", argument, maxsplit=1), "", ""][:3]
            if self.names.is_secret_option(previous):
                self._known.add_credential(argument, permanently=True)
                shown.append(REDACTED)
            elif login := match_login(argument, previous):
                self.remember(login[2], permanently=True)
                shown.append(self.text(login[1]) + REDACTED)
            elif "://" not in name and " " not in name and value and self._is_secret_or_key(name):
                self._known.add_credential(value, permanently=True)
                shown.append(self.text(name) + separator + REDACTED)
            elif " " in argument:  # perhaps a command line of its own, as after `sh -c`
                self.arguments([word.strip("\"'") for word in argument.split(" ")])
                shown.append(self.text(argument))
            elif "://" in argument:
                shown.append(self.url(argument, permanently=True))
            else:
                shown.append(self.identifier(argument) if self.names.is_exempt(previous) else self.text(argument))
        return shown

    def _is_secret_or_key(self, name: str) -> bool:
        return self.names.is_secret(name) or (name.lower().endswith("key") and not self.names.is_exempt(name))

    def _header_value(self, name: str, value: str, keep: tuple[str, ...]) -> str:
        if name == CHALLENGE:
            parts = [start + self.text(rest, MAX_HEADER_CHARS) for start, rest in challenge_parts(value)]
            return " ".join(parts)
        if name in IDENTIFYING_HEADERS or self.names.is_exempt(name):
            return self.identifier(value, MAX_HEADER_CHARS)
        return self.text(value, MAX_HEADER_CHARS, keep=keep) if name in SHOWN_HEADERS else REDACTED

    def _copy(
        self, value: Any, bounds: Bounds, contexts: dict[str, str] | None, *, is_message: bool = True
    ) -> tuple[Any, bool]:
        message = value if is_message else None
        additions, earlier_contexts = self._known.additions, None if contexts is None else dict(contexts)
        copier = JsonCopy(self, self._known, bounds, contexts, message)
        copy = copier.of(value)
        if self._known.additions != additions:  # a new credential may also occur before its name
            copier = JsonCopy(self, self._known, bounds, earlier_contexts, message)
            copy = copier.of(value)
        return copy, copier.is_cut

    def _redact_chunk(
        self, context: str, text: str, limit: int, keep: Collection[str] = (), *, is_log: bool
    ) -> tuple[str, str]:
        whole = context + text
        searched = whole[: len(context) + limit + MAX_SEARCHED_CHARS]
        spans = self._find(searched)
        shown = self._excerpt(whole, searched, spans, len(context), limit, keep, is_log=is_log)
        return shown, _context_after(whole, spans)

    def _redact_text(self, text: str, limit: int, keep: Collection[str] = (), *, is_log: bool = False) -> str:
        searched = text[: limit + MAX_SECRET_CHARS]  # a secret must not be cut before it is recognized
        if len(searched) < len(text) and _VALUE_MEMBER.search(searched):  # the name of a pair may follow its value
            searched = text[: limit + MAX_SEARCHED_CHARS]
        return self._excerpt(text, searched, self._find(searched), 0, limit, keep, is_log=is_log)

    def _excerpt(
        self,
        text: str,
        searched: str,
        credentials: list[Span],
        start: int,
        limit: int,
        keep: Collection[str] = (),
        *,
        is_log: bool,
    ) -> str:
        """Return at most `limit` characters from `start`, without the `credentials` and the generated words.

        Every text passes through here. `searched` is the beginning of `text` in which the credentials were found.
        """
        words = self._long_words.find(searched, keep)
        if is_log:
            tagged = {(word.start, word.end) for word in words}
            log_words = find_generated_words(searched, searched.rfind("\n", 0, start + 1) + 1)
            words += [word for word in log_words if (word.start, word.end) not in tagged]
        end = len(text) if len(searched) == len(text) else len(searched) - MAX_SECRET_CHARS
        result = replace_spans(text, [*credentials, *words], start, end)
        result = result.encode(errors="replace").decode()  # JSON allows lone surrogates, but commands do not
        return result if len(result) <= limit and end == len(text) else result[: limit - 1] + CUT

    def _find(self, text: str) -> list[Span]:
        """Return the spans of the credentials in `text`, and remember their values."""
        spans = search_all_levels(text, self._search)
        additions = self._known.additions
        for span in spans:
            if span.value is not None:
                self._known.add_parts(span.value)
        return spans if self._known.additions == additions else spans + search_all_levels(text, self._known.find)

    def _search(self, text: str) -> Iterator[Span]:
        yield from self._search_plain_text(text)
        yield from find_encoded(text, self._search_plain_text)

    def _search_plain_text(self, text: str) -> Iterator[Span]:
        code = SourceCode(text)
        yield from find_named_values(text, self.names, code)
        yield from find_assignments(text, self.names, code)
        yield from find_columns(text, self.names, code)
        yield from find_formats(text, code)
        yield from self._known.find(text)


def _context_after(text: str, spans: Iterable[Span]) -> str:
    """Return the end of a streamed `text`, with the name of any secret value that may continue."""
    length = ESCAPED_CONTEXT_CHARS if "\\" in text[-ESCAPED_CONTEXT_CHARS:] else CONTEXT_CHARS
    continuing = [span.start - span.name_distance for span in spans if span.end >= len(text) - CONTEXT_CHARS]
    start = max(0, min([one for one in continuing if len(text) - one <= MAX_CONTEXT_CHARS], default=len(text)) - length)
    start -= len(line_before(text, start))  # the end of a line of code could be taken for a setting
    quote = "'\n" if "'" in text[:start] else ""  # it may open a repr, which changes the meaning of later escapes
    return quote + text[start:]


def _excerpt_bounds(limit: int) -> Bounds:
    return Bounds(limit, limit // CHARS_PER_VALUE, MAX_EXCERPT_DEPTH)
