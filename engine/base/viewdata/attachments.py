"""The large bodies of real messages, which are kept beside a run.

A run keeps every command, because it can be rewound to its start. Nothing in a run depends on an attachment, so it can
arrive late or be dropped, and it is part of neither the digest nor a checkpoint.
"""

from collections.abc import Container, Iterator

from msgspec import Struct


class Attachment(Struct, frozen=True, omit_defaults=True):
    """The body of a message, as JSON or plain text, and its headers."""

    text: str
    headers: dict[str, str] = {}
    full_size: int = 0  # the bytes of the original body, if `text` is cut

    @property
    def chars(self) -> int:
        return len(self.text) + sum([len(name) + len(value) for name, value in self.headers.items()])


class Attachments:
    """The attachments of a run, by key. All simulations of the run share them."""

    def __init__(self) -> None:
        self.chars = 0
        """The size of those that are kept."""
        self.dropped = 0
        """The number of those that `trim` has removed."""
        self._kept: dict[str, Attachment] = {}
        self._keys: list[str] = []  # in the order of their arrival
        self._oldest = 0  # the position in `_keys` of the first one that is kept

    @property
    def added(self) -> int:
        """The number of attachments so far, including the dropped ones."""
        return len(self._keys)

    def add(self, key: str, attachment: Attachment) -> None:
        """Keep `attachment`, unless `key` has one already."""
        if key not in self._kept:
            self._kept[key] = attachment
            self._keys.append(key)
            self.chars += attachment.chars

    def get(self, key: str) -> Attachment | None:
        return self._kept.get(key)

    def trim(self, chars: int) -> None:
        """Drop the oldest attachments until at most `chars` characters are kept."""
        while self.chars > chars:
            self.chars -= self._kept.pop(self._keys[self._oldest]).chars
            self._oldest += 1
            self.dropped += 1

    def subset(self, keys: Container[str]) -> Attachments:
        """Return new attachments that hold only those with `keys`."""
        subset = Attachments()
        subset.dropped = self.dropped
        for key, attachment in self._kept.items():
            if key in keys:
                subset.add(key, attachment)
        return subset

    def since(self, added: int) -> Iterator[tuple[int, str, Attachment]]:
        """Yield the kept attachments after the first `added`, each with its number from 1 and its key."""
        for position in range(max(added, self._oldest), len(self._keys)):
            key = self._keys[position]
            yield position + 1, key, self._kept[key]
