"""The notes of the knowledge scenario, and their text in the Events pane."""

from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note


class Loaded(Note):
    facts: int

    def get_event_text(self) -> str:
        return f"{{who}} starts with {plural(self.facts, 'fact')}."


class Asserted(Note):
    fact: str
    confidence: float

    def get_event_text(self) -> str:
        return "{who} asserts {fact}" + ("." if self.confidence == 1 else " (confidence {confidence:g}).")


class Retracted(Note):
    fact: str
    event_text = "{who} retracts {fact}."
    tone = "warn"


class Revised(Note):
    """An agent has updated its graph after new statements."""

    rounds: int
    has_removed: bool

    display = NoteDisplay(Field("removedFacts", "facts were removed from the graph", "has_removed"))


class _InferenceChange(Note):
    """A change in what an agent infers. The shared base tells Events that one subclass reverses the other."""

    fact: str
    others: int
    stated_at: int  # tells a new inference of the same fact from the same inference by another agent

    display = NoteDisplay(
        Field("moreFacts", "the facts that changed with it", "others"),
        Field("statedAt", "when the statement behind it was made", "stated_at", "time"),
    )


class Inferred(_InferenceChange):
    tone = "accent"

    def get_event_text(self) -> str:
        return f"{{who}} infers {{fact}}{_and_others(self.others)}."


class Withdrawn(_InferenceChange):
    def get_event_text(self) -> str:
        return f"{{who}} no longer infers {{fact}}{_and_others(self.others)}."


class Overruled(Note):
    fact: str
    source: AgentId
    winner: str
    winning_source: AgentId
    stated_at: int
    event_text = "Contradiction: “{winner}” ({winning_source}) beats the less trusted or older “{fact}” ({source})."
    key_event = "≠ {winning_source} overrules {source}"
    tone = "warn"

    display = NoteDisplay(
        Field("winningSource", "the source of the fact that stands", "winning_source", "agent"),
        Field("statedAt", "when the statement behind it was made", "stated_at", "time"),
    )


class Answered(Note):
    question: str
    count: int
    answers: str
    event_text = "{who} answers {question}: {answers}."
    tone = "good"

    def get_key_event(self) -> str:
        return f"? {{who}} finds {plural(self.count, 'answer')}"


def _and_others(count: int) -> str:
    return f" and {plural(count, 'other fact')}" if count else ""
