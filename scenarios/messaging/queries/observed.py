"""The note that an observer records, because no agent knows what it says."""

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId
from scenarios.common.key_events import Recurring


class RanAgain(Recurring):
    """A worker has run a task that some worker had already run."""

    producer: AgentId
    number: int
    event_text = "{who} runs {producer}'s task {number} again: it had already been run."
    key_event = "▣ {who} runs a task again"
    tone = "warn"

    display = NoteDisplay(Field("task", "the task's number at its producer", "number"))
