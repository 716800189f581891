"""The notes of the blackboard scenario, and their text in the Events pane."""

from engine.base.plural import plural
from engine.declarations.display import Field, Formatter, NoteDisplay
from engine.declarations.notes import AgentId, Note


def _format_text(text: str, _: Formatter) -> str:
    """Keep a row of digits from being shortened like a hash."""
    return text


class Posed(Note):
    problem: int
    event_text = "Problem {problem} is on the board."
    key_event = "◇ problem {problem}"

    display = NoteDisplay(label="problem-posted")


class Given(Note):
    """A clue of the problem is on the board."""

    entry: int

    display = NoteDisplay(label="clue-posted")


class Activated(Note):
    source: AgentId
    rating: int


class Contributed(Note):
    """A source has sent its proposal to the board."""


class Posted(Note):
    entry: int
    author: AgentId
    text: str
    event_text = "{author} posts {text}."


class Guessed(Note):
    entry: int
    author: AgentId
    text: str
    event_text = "{author} assumes {text}."
    tone = "accent"


class Retracted(Note):
    entry: int
    by: AgentId
    author: AgentId
    text: str
    dependents: int
    key_event = "↶ {text} is retracted"
    tone = "warn"

    def get_event_text(self) -> str:
        cascade = f", and {plural(self.dependents, 'dependent entry')}" if self.dependents else ""
        return f"{{by}} retracts {{text}} by {{author}}{cascade}."


class Demoted(Note):
    problem: int
    source: AgentId
    strikes: int
    event_text = "{source} is now picked last (strikes: {strikes})."
    key_event = "! {source} is demoted"
    tone = "warn"


class Solved(Note):
    problem: int
    solution: str
    key_event = "✓ problem {problem} is solved"
    tone = "good"

    display = NoteDisplay(Field("solution", "the solution", format=_format_text))

    def get_event_text(self) -> str:
        return "Problem {problem} is solved" + (": it is {solution}." if self.solution.isalpha() else ".")


class Abandoned(Note):
    problem: int
    obstacle: str
    event_text = "Problem {problem} is not solved: {obstacle}."
    key_event = "○ problem {problem} is not solved"
    tone = "warn"
