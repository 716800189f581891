"""Mixins for the built-in scenarios, which tell the history of an item what an `about` template cannot."""

from typing import Any

from engine.declarations.notes import Note, Repeated


class CreatesItem:
    """A note that is recorded before any message about its item is sent. If it is `Repeated`, only the first is."""

    __slots__ = ()


def creates_item(payload: Any) -> bool:
    """Return whether `payload` is the note with which its item begins."""
    return isinstance(payload, CreatesItem) and not (isinstance(payload, Repeated) and payload.times > 1)


class ImpliesNote:
    """A message whose item depends on its receiver, or on the event in which it was sent, as that of a reply does."""

    __slots__ = ()

    def implied_note(self, cause: Any, receiver: int) -> Note | None:
        """Return a note that names the message's items, or None if only the message's own `about` applies.

        A history reads the note as if the sender had recorded it. The run does not, so it costs nothing until then.
        `cause` is the message or the timer's name that the sender was handling, or None if the trace no longer has it.
        """
        raise NotImplementedError
