"""The notes that the generals record, and their text in the Events pane."""

from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note
from scenarios.common.note_fields import REASON
from scenarios.generals.protocol.messages import Order


class Orders(Note):
    order: Order
    event_text = "Commander {who} sends its order: {order}."
    key_event = "♛ {who} sends its order"


class Relays(Note):
    round: int
    event_text = "{who} relays the orders of round {round}."


class Rejects(Note):
    sender: AgentId
    order: Order
    why: str
    event_text = "{who} rejects a {why} “{order}” from {sender}."
    tone = "warn"

    display = NoteDisplay(REASON)


class Decides(Note):
    order: Order
    event_text = "{who} decides to {order}."


class Verdict(Note):
    """The outcome of a campaign."""

    outcome: str
    is_good: bool
    event_text = "Outcome: {outcome}."

    display = NoteDisplay(Field("succeeded", "the campaign met its conditions", "is_good"))

    def get_key_event(self) -> str:
        return "✓ loyal generals agree" if self.is_good else "! no consensus"

    def get_tone(self) -> Tone:
        return "good" if self.is_good else "bad"
