"""The record of log entries with which the Log Matching property is checked (Figure 3)."""

from msgspec import Struct, field

from engine.protocols.log import Entry, Log

CHECKED_ENTRIES = 512  # The invariants compare at least this many of the newest entries.


class SeenEntries(Struct):
    """The first entry that any log had for each index and term, with the term of the entry before it.

    By induction, logs that agree with this record satisfy Log Matching. Usually every log is a prefix of the longest
    one, and one comparison of two lists proves it. Only other logs are looked up entry by entry.
    """

    longest: Log = field(default_factory=Log)  # the end of the longest log; no recorded entry has a higher index
    by_index_and_term: dict[tuple[int, int], tuple[int, Entry]] = field(default_factory=dict)
    copied_up_to: int = 0  # the last index of `longest` that is also in `by_index_and_term`

    def add(self, log: Log, after: int) -> int | None:
        """Record the entries of `log` after the index `after`. Return the first index that contradicts the record."""
        longest = self.longest
        previous_term = log.term_at(after)
        entries = log.entries[after - log.start :]
        last = after + len(entries)
        overlap = longest.entries[after - longest.start : last - longest.start]
        if (
            longest.start <= after <= longest.last
            and longest.term_at(after) == previous_term
            and overlap == entries[: len(overlap)]
        ):
            if last > longest.last:
                longest.append(*entries[len(overlap) :])
        elif conflict := self._add_other_log(Log(after, previous_term, entries, last)):
            return conflict
        if last // CHECKED_ENTRIES > after // CHECKED_ENTRIES:
            self._forget_up_to(last - last % CHECKED_ENTRIES - CHECKED_ENTRIES)
        return None

    def _add_other_log(self, log: Log) -> int | None:
        """Do the same as `add` for the entries of a log that is not known to agree with `longest`."""
        self._add_each(self.longest, max(self.copied_up_to, self.longest.start))
        conflict = self._add_each(log, log.start)
        if log.last > self.longest.last:
            self.longest = log
        self.copied_up_to = self.longest.last
        return conflict

    def _add_each(self, log: Log, after: int) -> int | None:
        previous_term = log.term_at(after)
        for index, entry in enumerate(log.entries[after - log.start :], after + 1):
            record = previous_term, entry
            if self.by_index_and_term.setdefault((index, entry.term), record) != record:
                return index
            previous_term = entry.term
        return None

    def _forget_up_to(self, index: int) -> None:
        self.longest.compact(index)
        self.by_index_and_term = {key: record for key, record in self.by_index_and_term.items() if key[0] > index}
