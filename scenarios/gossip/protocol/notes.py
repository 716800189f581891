"""The notes with which gossip agents record their own steps."""

from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note, Quiet

UPDATE_NAME = "update {key} v{version}"
MAX_QUOTED_LENGTH = 32  # characters


def quote(text: str) -> str:
    """Return the start of an update's `text` in quotation marks. It tells two writes of one version apart."""
    return f"“{text}”" if len(text) <= MAX_QUOTED_LENGTH else f"“{text[: MAX_QUOTED_LENGTH - 1]}…”"


class Rumour(Note, CreatesItem):
    """An agent published a new update, or a new version of one."""

    key: str
    version: int
    text: str
    tone = "accent"

    display = NoteDisplay(label="published", about=UPDATE_NAME)

    def get_event_text(self) -> str:
        action = "publishes update {key}" if self.version == 1 else "publishes version {version} of update {key}"
        return f"{{who}} {action}: “{{text}}”."

    def get_key_event(self) -> str:
        return "♪ {who} publishes {key}" + ("" if self.version == 1 else " v{version}")


class Heard(Note):
    """An agent received an update that is new to it, and is about to store it."""

    key: str
    version: int
    origin: AgentId
    text: str

    display = NoteDisplay(
        Field("origin", "the agent that published the update", format="agent"),
        label="received",
        about=UPDATE_NAME,
        history="{quotation} is stored by {who}.",
    )

    @property
    def quotation(self) -> str:
        return quote(self.text)


class Replaced(Note):
    """An agent replaced an update with a newer version."""

    key: str


class Deleted(Note):
    """An agent is about to delete `version` of an update, on command."""

    key: str
    version: int
    has_certificate: bool
    key_event = "✕ {who} deletes {key}"
    tone = "accent"

    display = NoteDisplay(
        Field("deathCertificate", "a death certificate replaces the update", "has_certificate"), about=UPDATE_NAME
    )

    def get_event_text(self) -> str:
        if self.has_certificate:
            return "{who} deletes update {key} and spreads a death certificate."
        return "{who} deletes its copy of update {key}, without a death certificate."


class HeardCertificate(Note):
    """An agent created or received a death certificate that is new to it, and is about to store it."""

    key: str
    version: int
    origin: int

    display = NoteDisplay(
        Field("origin", "the agent that published the update", format="agent"), label="certificate-received"
    )


class Discarded(Note):
    """An agent removed its copy of an update, or an expired death certificate."""

    key: str
    was_hot: bool

    display = NoteDisplay(Field("wasSpreading", "the agent was still spreading it", "was_hot"))


class LostInterest(Note):
    """An agent stopped spreading a rumour after too many unnecessary contacts."""

    key: str


class CallsItself(Quiet):
    """An agent selected itself as its peer; `facts` is the number of updates in that exchange."""

    facts: int


class Stale(Note):
    """An agent received a rumour that it already has and does not spread."""

    key: str

    display = NoteDisplay(label="redundant")


class Discovered(Note):
    """An agent learned of a neighbour that started later, and made it a peer."""

    other: AgentId
    capability: str

    display = NoteDisplay(Field("peer", "the new neighbour", "other", "agent"))


class Distrusts(Note):
    """An agent started to avoid a peer that was `silent` or sent a conflicting update."""

    other: AgentId
    silent: bool

    display = NoteDisplay(
        Field("peer", "the peer with a bad reputation", "other", "agent"),
        Field("unresponsive", "it did not reply", "silent"),
    )


class Warned(Note):
    """An agent sent a warning about a silent peer."""

    peer: AgentId
    receivers: int
    tone = "warn"

    def get_event_text(self) -> str:
        return f"{{who}} warns {plural(self.receivers, 'neighbour')} that {{peer}} does not reply."


class WarningsBelieved(Note):
    """An agent started to avoid a peer because two others warned about it."""

    peer: AgentId
    first: AgentId
    second: AgentId
    event_text = "{who} avoids {peer} after warnings from {first} and {second}."
    tone = "warn"


class Trusts(Note):
    """An agent stopped avoiding a peer."""

    other: AgentId

    display = NoteDisplay(Field("peer", "the peer whose reputation has recovered", "other", "agent"))
