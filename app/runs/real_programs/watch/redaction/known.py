"""Remembers the credentials that have appeared, so that they are also removed where no name precedes them."""

import re
from collections.abc import Iterator
from itertools import chain, islice
from typing import Any

from app.runs.real_programs.watch.redaction.names import SecretNames
from app.runs.real_programs.watch.redaction.spans import REDACTED, Span

MIN_SECRET_CHARS = 6  # a shorter value would also match ordinary text
MAX_SECRET_CHARS = 4_000
MAX_SECRETS = 256
MAX_PARTS = 50  # of one object or array under a secret name

_ORDINARY_WORD = re.compile(r"[A-Z]?[a-z]{1,14}")
_SECRET_PARTS = ("key", "value", "stringValue")


class KnownSecrets:
    """The credentials from the environment and the command line, and the latest ones from the traffic."""

    def __init__(self, names: SecretNames) -> None:
        self._names = names
        self.additions = 0
        """Grows with each new credential. A text that was redacted before may hold that credential."""
        self._permanent: set[str] = set()
        self._recent: dict[str, None] = {}  # oldest first

    @property
    def values(self) -> frozenset[str]:
        return frozenset(chain(self._permanent, self._recent))

    def add(self, secret: str, *, permanently: bool = False) -> None:
        """Remember `secret`, unless it is too short or too long to be searched for."""
        if not MIN_SECRET_CHARS <= len(secret) <= MAX_SECRET_CHARS or secret in REDACTED or secret.isspace():
            return
        self.additions += secret not in self._recent and secret not in self._permanent
        if permanently:
            self._permanent.add(secret)
        else:
            self._recent[secret] = None
            if len(self._recent) > MAX_SECRETS:
                del self._recent[next(iter(self._recent))]

    def add_credential(self, value: str, *, permanently: bool = False) -> None:
        """Remember `value`, and its parts after a scheme such as `Bearer` or after the names of cookies."""
        if value in self._recent and not permanently:
            return
        last_word = value.rpartition(" ")[2].strip("\"'")
        for secret in (value, last_word, *re.findall(r"=([^;=\s]+)", value[:MAX_SECRET_CHARS])):
            self.add(secret, permanently=permanently)

    def add_parts(self, value: Any) -> None:
        """Remember the credentials in a JSON `value` under a secret name, but not ordinary words such as `string`."""
        for part in islice(_secret_parts(value, self._names), MAX_PARTS):
            if not _ORDINARY_WORD.fullmatch(part.rpartition(" ")[2]):
                self.add_credential(part)

    def find(self, text: str) -> Iterator[Span]:
        """Yield each occurrence of a known credential in `text`."""
        for secret in [secret for secret in chain(self._permanent, self._recent) if secret in text]:
            start = text.find(secret)
            while start >= 0:
                yield Span(start, start + len(secret))
                start = text.find(secret, start + len(secret))


def _secret_parts(value: Any, names: SecretNames) -> Iterator[str]:
    """Yield the texts in `value`, except members such as `user` or `expires`, which also appear in ordinary places."""
    stack = [(value, True)]
    while stack:
        item, is_secret = stack.pop()
        if isinstance(item, dict):
            stack += [(one, name in _SECRET_PARTS or names.is_secret(name, one)) for name, one in item.items()]
        elif isinstance(item, list):
            stack += [(one, is_secret) for one in item]
        elif is_secret and isinstance(item, str):
            yield item
