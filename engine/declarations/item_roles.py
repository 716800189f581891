"""Mixins for messages and notes, which tell the history of an item what an `about` template cannot."""

from typing import Any

from engine.declarations.notes import Note, Repeated


class CreatesItem:
    """A mixin for the note that begins the history of an item, such as a request: `class Asked(Note, CreatesItem)`.

    Record the note before any message about the item is sent. If it is `Repeated`, only the first begins the history.
    """

    __slots__ = ()


def creates_item(payload: Any) -> bool:
    """Return whether `payload` is the note with which its item begins."""
    return isinstance(payload, CreatesItem) and not (isinstance(payload, Repeated) and payload.times > 1)


class ImpliesNote:
    """A mixin for a message whose fields do not name its item, such as the request to which a reply belongs.

    Declare it as `class Answer(Message, ImpliesNote)`, and define `implied_note`.
    """

    __slots__ = ()

    def implied_note(self, cause: Any, receiver: int) -> Note | None:
        """Return a note that names the message's items, or None if only the message's own `about` applies.

        A history reads the note as if the sender had recorded it. The run does not, so it costs nothing until then.
        `cause` is the message or the timer's name that the sender was handling, or None if the trace no longer has it.
        """
        raise NotImplementedError
