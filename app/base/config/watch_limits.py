"""The limits of `watch` on message size and on history. Its options and docs/reference/proxies.md state them."""

MAX_MESSAGE_BYTES = 16_000_000
"""The largest message that is decoded."""
MAX_EXCERPT_CHARS = 2_000
"""How much of a body a command holds."""
DEFAULT_BODY_CHARS = 128_000
"""How much of a body is shown and recorded, unless `--body-limit` says otherwise."""
MAX_BODIES_CHARS = 100_000_000
"""The size of the bodies that are kept beside the commands."""
MAX_UNREDACTED_BYTES = 100_000_000
"""The size of the bodies that may wait for their redaction."""
MAX_DELAYED_BYTES = 256_000_000
"""How much traffic a proxy holds back for delays."""
MIN_HISTORY_ENTRIES, DEFAULT_HISTORY_ENTRIES, MAX_HISTORY_ENTRIES = 100, 100_000, 150_000
"""The range of `--history-limit`. With the rows of a snapshot, the most must fit in a `CallLog`."""
MAX_HISTORY_CHARS = 100_000_000
RESERVED_SHARE = 0.7
"""The share of `MAX_HISTORY_CHARS` for commands without excerpts, so that long bodies do not end the history early."""
KEPT_SHARE = 0.2  # of both limits, for the rows of a snapshot


class HistoryBudget:
    """Counts what a source has submitted since the history was last dropped."""

    def __init__(self, entries: int = DEFAULT_HISTORY_ENTRIES, chars: int = MAX_HISTORY_CHARS) -> None:
        self.kept_rows = round(entries * KEPT_SHARE)
        self.kept_chars = round(chars * KEPT_SHARE)
        self._limits = self._free_entries, self._free_chars = entries, chars
        self._reserve = chars * RESERVED_SHARE

    @property
    def is_tight(self) -> bool:
        """Whether further commands should hold no part of a body, so that there is room for many more."""
        return self._free_chars < self._reserve

    @property
    def is_spent(self) -> bool:
        return self._free_entries < 0 or self._free_chars < 0

    def count(self, chars: int) -> None:
        """Count an entry of this length."""
        self._free_entries -= 1
        self._free_chars -= chars

    def renew(self) -> None:
        self._free_entries, self._free_chars = self._limits
