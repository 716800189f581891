"""The notes of the membership scenario, and their text in the Events pane."""

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring
from scenarios.membership.protocol.messages import Update


class ViewCreated(Quiet):
    """A member has started or restarted, with the initial member list as its view."""


class ViewChanged(Quiet):
    """A member has replaced its record of another member."""

    before: Update | None
    after: Update


class Suspected(Recurring):
    member: AgentId
    missing: str
    event_text = "{who} suspects {member}: no {missing}."
    key_event = "? {member} is suspected"
    tone = "warn"

    display = NoteDisplay(Field("awaited", "the message that did not arrive", "missing"))


class DeclaredDead(Recurring):
    """A member's own probe or timer has expired. Members that only receive the update do not record this note."""

    member: AgentId
    incarnation: int
    event_text = "{who} declares {member} dead."
    key_event = "† {member} is declared dead"
    tone = "bad"


class Refuted(Note):
    status: str
    accuser: AgentId
    tone = "good"

    def get_event_text(self) -> str:
        if self.status == "dead":
            return "{who} rejoins after {accuser} declared it dead."
        return "{who} proves that it is alive after {accuser} suspected it."


class Announced(Note):
    """A member has raised its incarnation number."""

    incarnation: int


class BackedOff(Note):
    multiplier: int
    event_text = "{who} doubts its own health, and stretches its probes {multiplier}×."


class Drained(Recurring):
    slowdown: float
    event_text = "{who} drains: its replies take {factor}× the usual time."
    key_event = "▽ {who} drains"
    tone = "warn"

    @property
    def factor(self) -> str:
        return format_decimal(self.slowdown)


class Recovered(Note):
    event_text = "{who} replies quickly again, and stops draining."
    tone = "good"


class MajorityLost(Recurring):
    """A member stops serving, because only `live` of the `initial` members are not dead in its view."""

    live: int
    initial: int
    tie_breaker: AgentId
    key_event = "⊘ {who} stops serving"
    tone = "bad"

    display = NoteDisplay(Field("tieBreaker", "the member whose side continues in a tie", "tie_breaker", "agent"))

    def get_event_text(self) -> str:
        tie = ", and not the tie-breaker {tie_breaker}" if 2 * self.live == self.initial else ""
        return f"{{who}} stops serving: it sees only {{live}} of the {{initial}} initial members{tie}."


class MajorityRegained(Recurring):
    event_text = "{who} resumes serving: it sees a majority again."
    key_event = "✓ {who} resumes serving"
    tone = "good"


class Advertised(Note):
    services: tuple[str, ...]

    def get_event_text(self) -> str:
        return f"{{who}} now advertises {', '.join(self.services) or 'no service'}."


class Listed(Quiet):
    """A member has answered a client's lookup."""

    client: AgentId
    service: str
    members: tuple[AgentId, ...]


class Discovered(Recurring):
    """A client that had no instance of its service has found some."""

    service: str
    count: int
    key_event = "◇ {who} discovers {service}"

    def get_event_text(self) -> str:
        return f"{{who}} discovers {plural(self.count, 'healthy instance')} of {{service}}."


class Routed(Quiet):
    """A client has sent a request to `member`."""

    member: AgentId


class Served(Quiet):
    """A client has received the result of a request."""


class RequestFailed(Quiet):
    """A request has timed out, or its client knew no healthy instance."""
