"""The notes with which observers and commands summarize a run. No agent knows what they say."""

from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Repeated
from scenarios.gossip.protocol.membership import ADVERT_FORWARDS, INITIAL_GREETINGS
from scenarios.gossip.protocol.notes import UPDATE_NAME, Distrusts

DISCOVERY_RULE = (
    f"A new agent greets up to {INITIAL_GREETINGS} neighbours at once, and then another in each cycle. Each agent "
    f"that hears of it forwards its record {ADVERT_FORWARDS} times before any older record."
)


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

    display = NoteDisplay(Field("peer", "the new agent", "other", "agent"), rule=DISCOVERY_RULE)


class WellKnown(Note):
    """Half of the agents have discovered a new agent."""

    other: AgentId
    event_text = "Half of the agents have discovered {other} through gossip."
    tone = "good"

    display = NoteDisplay(Field("peer", "the new agent", "other", "agent"), rule=DISCOVERY_RULE)


class FirstDistrust(Note):
    """The first case of distrust in the run."""

    other: AgentId
    silent: bool
    key_event = "⊘ {who} stops trusting {other}"
    tone = "warn"
    shown_if = "trust"

    display = Distrusts.display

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
