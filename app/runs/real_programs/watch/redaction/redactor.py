"""Redacts texts, JSON values, URLs, headers and command lines."""

import math
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from secrets import token_bytes
from typing import Any
from urllib.parse import unquote

from app.base.config.watch_limits import MAX_EXCERPT_CHARS
from app.runs.real_programs.watch.redaction.assignments import find_assignments
from app.runs.real_programs.watch.redaction.contexts import (
    MAX_CONTINUED_ARTIFACTS,
    MAX_FOLLOWED_CHARS,
    context_after,
    load_context,
    store_context,
)
from app.runs.real_programs.watch.redaction.encoded import find_encoded
from app.runs.real_programs.watch.redaction.escapes import search_all_levels
from app.runs.real_programs.watch.redaction.form_fields import find_typed_passwords
from app.runs.real_programs.watch.redaction.formats import QUERY_VALUE, USER_INFO, find_formats
from app.runs.real_programs.watch.redaction.generated import find_generated_words
from app.runs.real_programs.watch.redaction.headers import (
    CHALLENGE,
    IDENTIFYING_HEADERS,
    SHOWN_HEADERS,
    challenge_parts,
)
from app.runs.real_programs.watch.redaction.json_copy import Bounds, JsonCopy, SearchedParts
from app.runs.real_programs.watch.redaction.known import MAX_SECRET_CHARS, KnownSecrets
from app.runs.real_programs.watch.redaction.long_words import LongWords
from app.runs.real_programs.watch.redaction.named import find_named_values, find_unfinished_pair
from app.runs.real_programs.watch.redaction.names import SecretNames, match_login
from app.runs.real_programs.watch.redaction.parts import (
    SearchedPart,
    TextPart,
    divide_spans,
    find_in_quoted_parts,
    find_sequences,
    starts_of,
)
from app.runs.real_programs.watch.redaction.programs import find_command_passwords, hide_command_passwords
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import REDACTED, Span, replace_spans
from app.runs.real_programs.watch.redaction.sql import find_sql_passwords
from app.runs.real_programs.watch.redaction.tables import find_columns
from engine.base.partial_json import CUT

MAX_SEARCHED_CHARS = 1_000_000  # for the name of a pair, beyond what is shown of a whole body
MAX_CACHED_CHARS = 80  # names of fields, methods and tools recur in every message
MAX_EXCERPT_DEPTH = 20
MAX_DEPTH = 100
CHARS_PER_VALUE = 10  # the limit of an excerpt in characters also limits its number of JSON values
MAX_HEADER_CHARS = 500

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

    def part(self, part: SearchedPart, limit: int, *, is_log: bool, is_exempt: bool) -> str:
        """Redact a `part` of a message. It loses what it would lose alone, and what was found in the joined parts."""
        if part.text and not part.end:
            return CUT
        searched, end = self._start_of(part.text[: part.end + MAX_SECRET_CHARS], 0, limit)
        joined_words = [*part.long_words, *(part.log_words if is_log else ())]
        words = [] if is_exempt else _with_untagged(self._find_words(searched, is_log=is_log), joined_words)
        return _excerpt(part.text, [*self._find(searched), *part.credentials, *words], 0, min(end, part.end), limit)

    def log_chunk(self, context: str, text: str, limit: int = MAX_EXCERPT_CHARS) -> tuple[str, str]:
        """Redact whole lines of a program's log, in which a value may continue from the lines before.

        Short generated words count as credentials too. Return the result, and the `context` for the next lines. The
        context of the first lines is empty.
        """
        whole, start = context + text, len(context)
        searched, end = self._start_of(whole, start, limit)
        credentials = self._find(searched)
        shown = _excerpt(whole, [*credentials, *self._find_words(searched, start, is_log=True)], start, end, limit)
        return shown, self._context_at(len(whole), whole, searched, credentials)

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
        arguments, passwords = hide_command_passwords(arguments)
        for password in passwords:
            self.remember(password, permanently=True)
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
        copier = JsonCopy(self, self._known, bounds, self._search_parts(value, bounds, contexts), message)
        copy = copier.of(value)
        if self._known.additions != additions:  # a new credential may also occur before its name
            parts = self._search_parts(value, bounds, earlier_contexts)
            copier = JsonCopy(self, self._known, bounds, parts, message)
            copy = copier.of(value)
        return copy, copier.is_cut

    def _search_parts(self, message: Any, bounds: Bounds, contexts: dict[str, str] | None) -> SearchedParts:
        """Search the parts in `message` that a copy within `bounds` can reach, and update the `contexts`."""
        searched: dict[int, dict[str, SearchedPart]] = {}
        sequences = find_sequences(message, is_streamed=contexts is not None)
        contexts = {} if contexts is None else contexts
        for source, parts in sequences:
            results = self._search_sequence(source, parts, bounds.text_chars, contexts)
            for part, found in zip(parts[: int(min(len(parts), bounds.values))], results, strict=False):
                searched.setdefault(id(part.holder), {})[part.name] = found
        return searched

    def _search_sequence(
        self, source: str, parts: list[TextPart], limit: int, contexts: dict[str, str]
    ) -> Iterator[SearchedPart]:
        """Search `parts` as one text, which continues the one in `contexts`."""
        context = load_context(contexts, source, parts[0].artifact)
        texts = [part.text for part in parts]
        whole, starts = context + "".join(texts), starts_of(texts, len(context))
        searched, end = self._start_of(whole, len(context), limit)
        credentials = self._find(searched)
        ends = {part.artifact: after for part, after in zip(parts, starts[1:], strict=True)}
        for artifact, after in sorted(ends.items(), key=lambda item: item[1])[-MAX_CONTINUED_ARTIFACTS:]:
            store_context(contexts, source, artifact, self._context_at(after, whole, searched, credentials))
        searches = credentials, self._long_words.find(searched), find_generated_words(searched)
        divided = [divide_spans(spans, starts) for spans in searches]
        return (
            SearchedPart(text, max(0, end - starts[index]), *[spans.get(index, ()) for spans in divided])
            for index, text in enumerate(texts)
        )

    def _context_at(self, end: int, text: str, searched: str, credentials: list[Span]) -> str:
        """Return the context for what follows `text[:end]`. The `credentials` are those of its `searched` start."""
        if end > len(searched):
            text = text[max(0, end - MAX_FOLLOWED_CHARS) : end]
            return context_after(text, self._find(text))
        return context_after(text[:end], [span for span in credentials if span.start < end])

    def _redact_text(self, text: str, limit: int, keep: Collection[str] = (), *, is_log: bool = False) -> str:
        searched, end = self._start_of(text, 0, limit)
        return _excerpt(
            text, [*self._find(searched), *self._find_words(searched, 0, keep, is_log=is_log)], 0, end, limit
        )

    def _start_of(self, text: str, start: int, limit: int) -> tuple[str, int]:
        """Return what must be searched to show `limit` characters from `start`, and the end of what may be shown.

        The name of a pair may follow its value at any distance. An excerpt is made while traffic waits, so it ends
        before such a value instead of searching for the name.
        """
        end = start + limit
        searched = text[: end + MAX_SECRET_CHARS]  # a secret must not be cut before it is recognized
        if len(searched) == len(text):
            return text, len(text)
        pairs = search_all_levels(searched, lambda level: find_unfinished_pair(level, self.names))
        value_start = min([pair.start for pair in pairs], default=end)
        if value_start < end and limit > MAX_EXCERPT_CHARS:
            return text[: end + MAX_SEARCHED_CHARS], end
        return searched, min(end, value_start)

    def _find_words(self, text: str, start: int = 0, keep: Collection[str] = (), *, is_log: bool) -> list[Span]:
        """Return the generated words to remove from `text[start:]`. Every text passes through here."""
        words = self._long_words.find(text, keep)
        if "parts" in text and not any(text in kept for kept in keep):
            words = _with_untagged(words, search_all_levels(text, self._search_quoted_parts))
        if is_log:
            words = _with_untagged(words, find_generated_words(text, text.rfind("\n", 0, start + 1) + 1))
        return words

    def _search_quoted_parts(self, text: str) -> Iterator[Span]:
        return find_in_quoted_parts(text, lambda joined: [*self._find(joined), *self._long_words.find(joined)])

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
        yield from find_sql_passwords(text, self.names)
        yield from find_command_passwords(text)
        yield from find_typed_passwords(text)
        yield from find_formats(text, code)
        yield from self._known.find(text)


def _excerpt(text: str, spans: Iterable[Span], start: int, end: int, limit: int) -> str:
    """Return at most `limit` characters of `text[start:end]` without the `spans`, and mark a cut."""
    result = replace_spans(text, spans, start, end)
    result = result.encode(errors="replace").decode()  # JSON allows lone surrogates, but commands do not
    return result if len(result) <= limit and end >= len(text) else result[: limit - 1] + CUT


def _with_untagged(words: list[Span], others: Iterable[Span]) -> list[Span]:
    """Add the `others` to the `words`, except those that would only take the tag from one of them."""
    places = {(word.start, word.end) for word in words}
    return words + [other for other in others if (other.start, other.end) not in places]


def _excerpt_bounds(limit: int) -> Bounds:
    return Bounds(limit, limit // CHARS_PER_VALUE, MAX_EXCERPT_DEPTH)
