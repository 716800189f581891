"""The notes of a hybrid run. Every node detects these events, but only the first reports each."""

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note
from scenarios.common.key_events import is_notable
from scenarios.common.note_fields import REASON


class Justified(Note):
    """A checkpoint has a supermajority link from a justified one."""

    block: str
    height: int
    event_text = "Checkpoint {block} at height {height} is justified: two thirds of the stake voted for it."
    tone = "accent"


class Finalised(Note):
    """A node finalized a checkpoint."""

    block: str
    height: int
    epoch: int
    why: str
    event_text = "Checkpoint {block} at height {height} is finalized: {why}."
    tone = "good"

    display = NoteDisplay(REASON)

    def get_key_event(self) -> str:
        """Return the key-event text for the first epochs and for round numbers."""
        return "◆ finalized height {height}" if is_notable(self.epoch) else ""


class Spurned(Note):
    """A node ignored a branch that outweighs its own, but lacks its justified checkpoint."""

    height: int
    advantage: str  # of that branch, in the words of the fork choice
    event_text = "{who} ignores a branch with {advantage}: it lacks the justified checkpoint at height {height}."
    key_event = "⊘ {advantage} cannot revert height {height}"
    tone = "good"

    display = NoteDisplay(label="branch-ignored", hidden=("advantage",))


class Caught(Note):
    """A node has two signed statements that together prove an offence."""

    culprit: AgentId
    offence: str
    event_text = "Slashable: {culprit} {offence}. {who} has both signatures."
    key_event = "≠ {culprit} is slashable"
    tone = "bad"

    display = NoteDisplay(label="offence-proved")


class Logged(Note):
    """A node appended a committee's next batch to its log. `paid` counts the payments in it."""

    committee: int
    seq: int
    digest: str
    paid: int

    display = NoteDisplay(Field("payments", "the payments in the batch", "paid"))

    def get_event_text(self) -> str:
        """Report only batches that contain payments."""
        return "Committee {committee} signed batch {seq}: its transactions are final." if self.paid else ""
