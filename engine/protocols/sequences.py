"""Containers for sequence numbers that arrive roughly in order."""

from msgspec import Struct, field


class Resequencer[M](Struct):
    """A reorder buffer for messages numbered from 1 (Hohpe and Woolf, Enterprise Integration Patterns, chapter 7)."""

    last: int = 0  # the highest number handed out
    early: dict[int, M] = field(default_factory=dict)  # messages that arrived ahead of their turn

    def add_and_release(self, number: int, message: M) -> list[M]:
        """Add a message, and return all messages that are now in order.

        A duplicate is returned again, so the caller must deduplicate.
        """
        if number > self.last + 1:
            self.early[number] = message
            return []
        self.last = max(self.last, number)
        ready = [message]
        while self.last + 1 in self.early:
            self.last += 1
            ready.append(self.early.pop(self.last))
        return ready

    def release_buffered(self) -> list[M]:
        """Stop waiting for missing messages, and return all buffered ones in order."""
        ready = [self.early[number] for number in sorted(self.early)]
        self.last = max([self.last, *self.early])
        self.early.clear()
        return ready


class Numbers(Struct):
    """A set of positive integers that stays small while they are added roughly in order."""

    below: int = 1  # all smaller ones are in it
    above: set[int] = field(default_factory=set)

    def add(self, number: int) -> bool:
        """Add `number`. Return False if it is already present or below 1."""
        if number < self.below or number in self.above:
            return False
        self.above.add(number)
        while self.below in self.above:
            self.above.remove(self.below)
            self.below += 1
        return True

    def __contains__(self, number: int) -> bool:
        return 0 < number < self.below or number in self.above

    def __len__(self) -> int:
        return self.below - 1 + len(self.above)
