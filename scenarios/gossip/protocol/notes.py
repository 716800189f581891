"""The notes of a gossip run. Agents record their own steps; `observers.py` adds summaries."""

from __future__ import annotations

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note, Quiet, Repeated

UPDATE_NAME = "update {key} v{version}"
MAX_QUOTED_LENGTH = 32  # characters


def quote(text: str) -> str:
    """Return the start of an update's `text` in quotation marks. It tells two writes of one version apart."""
    return f"“{text}”" if len(text) <= MAX_QUOTED_LENGTH else f"“{text[: MAX_QUOTED_LENGTH - 1]}…”"


# --- recorded by agents ---------------------------------------------------------------------------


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
        Field("origin", "the agent that deleted the update", format="agent"), label="certificate-received"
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


# --- summaries ------------------------------------------------------------------------------------


class Known(Note):
    """An update reached a milestone `share` of the agents, in any version. It is shown only if all have the same."""

    key: str
    share: str
    count: int
    of: int
    versions_differ: bool = False
    version: int = 1  # the one that the agent has received

    display = NoteDisplay(
        Field("informed", "the agents that have the update", "count"),
        Field("agents", "the live agents", "of"),
        label="coverage",
        hidden=("share", "versions_differ", "version"),
        about=UPDATE_NAME,
    )

    def get_event_text(self) -> str:
        return "" if self.versions_differ else "{share} of the agents ({count}/{of}) have update {key}."


class HalfKnow(Known):
    """An update reached half of the agents. This is a key event."""

    display = NoteDisplay(label="half-informed")

    def get_key_event(self) -> str:
        return "" if self.versions_differ else "◑ half have {key}"


class AllKnow(Note):
    """An update reached the last live agent, in any version. It is shown only if all have the same."""

    key: str
    after: str
    versions_differ: bool = False
    version: int = 1  # the one that the agent has received
    tone = "good"

    display = NoteDisplay(label="all-informed", hidden=("versions_differ", "version"), about=UPDATE_NAME)

    def get_event_text(self) -> str:
        if self.versions_differ:
            return ""
        return "{who} is the last to receive update {key}: all agents have it after {after}."

    def get_key_event(self) -> str:
        return "" if self.versions_differ else "◉ all have {key}"


class AllKnowAgain(Note):
    """An update reached the last of the agents that joined or restarted after it had spread."""

    key: str
    versions_differ: bool = False
    version: int = 1  # the one that the agent has received
    tone = "good"

    display = NoteDisplay(label="all-informed-again", hidden=("versions_differ", "version"), about=UPDATE_NAME)

    def get_event_text(self) -> str:
        return "" if self.versions_differ else "{who} catches up on update {key}: all agents have it again."


class AllHaveVersion(Note):
    """Every live agent has a version that was superseded while it spread, or a later one."""

    key: str
    version: int
    after: str
    event_text = "All live agents have version {version} or later of update {key} after {after}."
    key_event = "◉ all have {key} v{version} or later"
    tone = "good"

    display = NoteDisplay(about=UPDATE_NAME)


class Interrupted(Note):
    """A periodic version is about to replace a hot rumour that `informed` of the live `agents` have."""

    key: str
    version: int
    informed: int
    agents: int
    event_text = "Version {version} of rumour {key} reached {informed} of {agents} agents within update_interval."

    display = NoteDisplay(about=UPDATE_NAME)


class Agreed(Note):
    """All live agents converged on one version of a changed update."""

    key: str
    version: int
    text: str
    event_text = "All live agents have converged on version {version} of update {key}: “{text}”."
    key_event = "◉ converged on {key} v{version}"
    tone = "good"

    display = NoteDisplay(about=UPDATE_NAME)


class ConcurrentVersion(Note):
    """The `update` command gave a version the number of one that `publisher` has published."""

    key: str
    version: int
    publisher: AgentId
    winner: AgentId
    event_text = "{publisher} has also published a version {version} of {key}; agents will keep the text of {winner}."
    tone = "warn"

    display = NoteDisplay(about=UPDATE_NAME)


class Cold(Note):
    """A rumour died out; `left` of `of` live agents never received its newest `version`."""

    key: str
    left: int
    of: int
    version: int = 1

    display = NoteDisplay(
        Field("residue", "the live agents that never received it", "left"),
        Field("agents", "the live agents", "of"),
        label="rumour-died",
        about=UPDATE_NAME,
    )

    def get_event_text(self) -> str:
        rumour = "Rumour {key}" if self.version == 1 else "Version {version} of rumour {key}"
        outcome = "{left} of {of} agents never received it" if self.left else "all agents received it"
        return f"{rumour} has died out; {outcome}."

    def get_key_event(self) -> str:
        return "∅ {key} died out" + (", {left} missed it" if self.left else "")

    def get_tone(self) -> Tone:
        return "warn" if self.left else "good"


class DeletedEverywhere(Note):
    """Every live agent holds the same death certificate."""

    key: str
    event_text = "All live agents hold the death certificate for update {key}."
    key_event = "✓ {key} deleted everywhere"
    tone = "good"


class CertificateExpired(Note):
    """The last live agent that held a death certificate discarded it."""

    key: str
    event_text = "The death certificate for update {key} has expired on all live agents."
    key_event = "∅ certificate for {key} expired"
    tone = "warn"


class Resurrected(Repeated):
    """An agent received a version that it had deleted. Only the first case of each key is shown."""

    key: str
    version: int
    per = "key"
    tone = "bad"

    display = NoteDisplay(about=UPDATE_NAME)

    def get_event_text(self) -> str:
        return "Update {key} is resurrected: {who} had deleted it, and receives it again." if self.times == 1 else ""

    def get_key_event(self) -> str:
        return "! {key} resurrected" if self.times == 1 else ""


class Newcomer(Note):
    """A new agent was discovered for the first time."""

    other: AgentId
    capability: str
    event_text = "{who} discovers the new agent {other} (capability: {capability})."

    display = NoteDisplay(Field("peer", "the new agent", "other", "agent"))


class WellKnown(Note):
    """Half of the agents have discovered a new agent."""

    other: AgentId
    event_text = "Half of the agents have discovered {other} through gossip."
    tone = "good"

    display = NoteDisplay(Field("peer", "the new agent", "other", "agent"))


class FirstDistrust(Note):
    """The first case of distrust in the run."""

    other: AgentId
    silent: bool
    key_event = "⊘ {who} stops trusting {other}"
    tone = "warn"
    shown_if = "trust"

    display = NoteDisplay(
        Field("peer", "the peer with a bad reputation", "other", "agent"),
        Field("unresponsive", "it did not reply", "silent"),
    )

    def get_event_text(self) -> str:
        reason = "did not reply" if self.silent else "sent a conflicting update"
        return f"{{who}} stops trusting {{other}}, which {reason}."


class Shunned(Note):
    """Half of the agents distrust the same agent."""

    other: AgentId
    event_text = "Half of the agents distrust and avoid {other}."
    tone = "warn"
    is_outcome = True
    shown_if = "trust"

    display = NoteDisplay(Field("peer", "the peer with a bad reputation", "other", "agent"))
