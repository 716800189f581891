"""The notes that observers record about conflicts, because a merged state does not show its single updates."""

from engine.declarations.notes import AgentId, Note


class Resolved(Note):
    """A replica is the first to have both updates of a conflict."""

    first: str
    second: str
    outcome: str
    event_text = "{who} resolves a conflict ({first}, {second}): {outcome}."
    key_event = "Ψ {who} resolves a conflict"
    tone = "accent"


class Lost(Note):
    update: str
    origin: AgentId
    event_text = "An update by {origin} is lost: {update}."
    tone = "bad"
