"""The contents of a board, as they follow from the records of its topic."""

from msgspec import Struct

from scenarios.blackboard.protocol.entries import Entry
from scenarios.blackboard.protocol.messages import BoardRecord, Change, Outcome, Problem


class Contents(Struct):
    """The current problem and its entries. The board has the original, and each subscriber a replica."""

    problem: Problem | None = None
    entries: dict[int, Entry] = {}
    outcome: Outcome | None = None

    @property
    def is_open(self) -> bool:
        """Whether there is a problem to work on."""
        return self.problem is not None and self.outcome is None

    def apply(self, record: BoardRecord) -> None:
        """Apply the next record of the topic."""
        if isinstance(record, Change):
            self.outcome = None
            for entry in record.retracted:
                del self.entries[entry.number]
            for entry in record.posted:
                self.entries[entry.number] = entry
        elif isinstance(record, Problem):
            self.problem = record
            self.entries = {clue.number: clue for clue in record.clues}
            self.outcome = None
        else:
            self.outcome = record
