"""The notes of the security scenario, and their text in the Events pane."""

from typing import Literal

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet, Repeated
from scenarios.security.protocol.decisions import Decision
from scenarios.security.protocol.messages import Body, Packet
from scenarios.security.protocol.params import SecurityParams

Interference = Literal["overheard", "replayed", "altered", "forged", "intercepted"]


class Connected(Repeated):
    peer: AgentId
    event_text = "{who} completes a handshake with {peer}."

    def get_key_event(self) -> str:
        return "◇ first encrypted session" if self.times == 1 else ""


class Sent(Quiet):
    """An agent has signed a request. This is the ground truth against which forgeries are recognized."""

    peer: AgentId
    body: Body


class Decided(Quiet):
    """An agent has decided about `packet`. `body` is its content, if the agent could read it."""

    decision: Decision
    packet: Packet | None
    body: Body | None


class Allowed(Note):
    subject: AgentId
    action: str
    event_text = "{who} accepts {action} from {subject}."


class Denied(Repeated):
    subject: AgentId
    action: str
    reason: str
    per = "reason"
    event_text = "{who} denies {action} from {subject}: {reason}."
    tone = "warn"

    def get_key_event(self) -> str:
        return "✗ denied: {reason}" if self.times == 1 else ""


class Answered(Note):
    """A client's task is over."""

    denial: str
    tone = "good"


class Disposed(Note):
    """A worker has deleted or replaced data that it had kept for `age` µs of true time."""

    record: int
    age: int
    event_text = "{who} deletes r{record}: its retention period is over."

    display = NoteDisplay(Field("age", "how long the worker kept the data", format="duration"))

    def is_shown(self, params: SecurityParams) -> bool:
        """Return whether the data has expired. The request that replaces or deletes it earlier has its own line."""
        return self.age >= params.retention_us


# Certificates and the audit


class Revoked(Note):
    subject: AgentId
    event_text = "{who} revokes the certificate of {subject}."
    key_event = "⊘ {subject} is revoked"
    tone = "accent"


class Reenrolled(Note):
    event_text = "{who} has new keys and a new certificate."


class Audited(Note):
    """The auditor has verified the new entries of a log."""

    owner: AgentId
    size: int

    display = NoteDisplay(Field("treeSize", "the verified entries of the log", "size"))


class Tampered(Note):
    entry: int
    event_text = "{who} rewrites entry {entry} of its audit log."
    tone = "bad"


class Alarm(Note):
    owner: AgentId
    problem: str
    event_text = "{who} finds that the log of {owner} {problem}."
    key_event = "! {owner} fails its audit"
    tone = "warn"


# The adversary


class Attacked(Note):
    how: Interference
    victim: AgentId
    tone = "violet"

    display = NoteDisplay(Field("attack", "what the adversary did to the message", "how"))

    def get_event_text(self) -> str:
        return {
            "overheard": "",
            "replayed": "The adversary replays a request from {victim}.",
            "altered": "The adversary alters a request from {victim}.",
            "forged": "The adversary forges a task from {victim}.",
            "intercepted": "The adversary answers a handshake from {victim} itself.",
        }[self.how]


class Injected(Quiet):
    """The adversary has sent a packet of its own."""

    how: Interference
    packet: Packet


class Overheard(Note):
    """The adversary has decoded `body` from `packet`."""

    source: AgentId
    packet: Packet
    body: Body
    event_text = "The adversary decodes {text} from {source}."
    tone = "bad"

    display = NoteDisplay(hidden=("packet",))

    @property
    def text(self) -> str:
        return self.body.text


class KeyStolen(Note):
    victim: AgentId
    serial: int
    event_text = "The adversary steals the keys and the token of {victim}."
    key_event = "! keys of {victim} are stolen"
    tone = "warn"


# The secret computation


class Computed(Note):
    total: int
    yes: int
    event_text = "{who} computes the sum {total}, and {yes} votes for yes."
    key_event = "✓ {who} has the result"
    tone = "good"

    display = NoteDisplay(Field("sum", "the sum of the inputs", "total"), Field("yesVotes", "the votes for yes", "yes"))


class Inconsistent(Note):
    event_text = "{who} has received false shares, and too few true ones to correct them."
    key_event = "○ {who} has no result"
    tone = "warn"
