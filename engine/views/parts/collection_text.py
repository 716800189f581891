"""Describes the contents of a collection in a line of limited width."""

from collections import Counter
from collections.abc import Iterable, Mapping
from enum import Enum
from itertools import islice
from typing import Any

from msgspec.structs import replace

from engine.base.errors import abbreviate
from engine.runtime.trace.value_text import SCALARS, ValueFormatter, is_ordered_set, mapping_formats, ordered_items

MAX_COUNTED = 10_000  # entries; the values of a larger collection are not counted in each frame
MAX_DISTINCT = 6  # values that get a count each
MAX_NAMED_KEYS = 8  # of one value


class CollectionText:
    """The texts for a mapping, a sequence or a set that is not empty. `format` is as in `AgentDisplay`."""

    def __init__(self, formatter: ValueFormatter, value: Any, format: str = "") -> None:
        self._formatter = replace(formatter, is_compact=True)
        self._keys: list[Any] | None = None
        self._key_format, self._value_format = "", format
        if not isinstance(value, Mapping):
            self._values = list(ordered_items(value))
            return
        value, self._key_format, self._value_format = mapping_formats(value, format)
        if is_ordered_set(value):
            self._values, self._value_format = list(value), self._key_format
        else:
            self._keys, self._values = list(value), list(value.values())

    def fit(self, width: int) -> str:
        """Return the most informative text of at most `width` characters.

        That is all entries, or else a count of each value with the rarest first, or else the newest entries.
        If not even one of those fits, a dict of words, such as statuses, shows only its values.
        """
        size = len(self._values)
        newest = _fitting(map(self._entry, reversed(range(size))), width)
        counts = self._counts()
        if len(newest) == size and (size <= MAX_DISTINCT or not counts):
            return ", ".join(reversed(newest))
        if counts and (text := self._counts_text(counts, width)):
            return text
        total = f"{size:,} {'entry' if size == 1 else 'entries'}"
        if newest := _fitting(newest, width - len(f"{total}: …, ")):
            return f"{total}: …, {', '.join(reversed(newest))}"
        if self._keys and 1 < size <= MAX_DISTINCT and all(isinstance(one, str | Enum) for one in self._values):
            words = ", ".join([self._formatter.text(one, self._value_format) for one in self._values])
            if len(words) <= width:
                return words
        start = "" if size == 1 else f"{total}: …, "
        has_room_for_entry = width > 2 * len(total) + len(start)
        return abbreviate(f"{start}{self._entry(size - 1)}" if has_room_for_entry else total, width)

    def _entry(self, position: int) -> str:
        value = self._formatter.text(self._values[position], self._value_format)
        return value if self._keys is None else f"{self._key_text(self._keys[position])}: {value}"

    def _key_text(self, key: Any) -> str:
        return self._formatter.text(key, self._key_format)

    def _counts(self) -> list[tuple[Any, int]]:
        """Return each value with its count, the rarest first, if there are a few simple values that recur."""
        values = self._values
        if len(values) > MAX_COUNTED or not all(issubclass(kind, SCALARS) for kind in set(map(type, values))):
            return []
        counts = Counter(reversed(values))
        if len(counts) > MAX_DISTINCT or len(counts) == len(values):
            return []
        return sorted(counts.items(), key=lambda item: item[1])

    def _counts_text(self, counts: list[tuple[Any, int]], width: int) -> str:
        """Return the `counts` that fit, with the keys of the rare values if there is room; empty if none fits."""
        texts = [f"{count:,} × {self._formatter.text(value, self._value_format)}" for value, count in counts]
        if len(", ".join(texts)) > width:
            shown = _fitting(texts, width - len(f", +{len(self._values):,} more"))
            rest = sum([count for _, count in counts[len(shown) :]])
            return f"{', '.join(shown)}, +{rest:,} more" if shown else ""
        for position, (value, count) in enumerate(counts[:-1] if self._keys else ()):
            if count > MAX_NAMED_KEYS:
                break
            keys = (key for key, one in zip(self._keys or (), self._values, strict=True) if one == value)
            suffix = f" ({', '.join(map(self._key_text, islice(keys, count)))})"
            if len(", ".join(texts)) + len(suffix) > width:
                break
            texts[position] += suffix
        return ", ".join(texts)


def _fitting(texts: Iterable[str], width: int) -> list[str]:
    """Return as many of the first `texts` as fit into `width` characters with commas between them."""
    fitting = []
    for text in texts:
        width -= len(text) + 2
        if width < -2:
            break
        fitting.append(text)
    return fitting
