"""Limits how often a recurring note becomes a key event on the timeline."""

from engine.declarations.notes import Repeated

MAX_CONSECUTIVE = 20  # later occurrences are key events only at milestones


def is_milestone(number: int) -> bool:
    """Return whether `number` is in the sequence 1, 10, 20, 50, 100, 200, 500 and so on."""
    if number < 10:
        return number == 1
    while number % 10 == 0:
        number //= 10
    return number in (1, 2, 5)


def is_notable(count: int) -> bool:
    """Return whether occurrence number `count` (from 1) of an event is a key event. 0 means that it did not occur.

    The first occurrences qualify, and then only milestones, so that frequent events do not hide rare ones.
    """
    return 0 < count <= MAX_CONSECUTIVE or is_milestone(count)


class Recurring(Repeated):
    """A recurring note that is a key event only for the occurrences that `is_notable` selects."""

    def get_key_event(self) -> str:
        return self.key_event if is_notable(self.times) else ""
