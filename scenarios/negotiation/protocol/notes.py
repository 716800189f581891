"""The notes of processes, owners and bargainers, and their text in the Events pane."""

from engine.base.viewdata.formatting import format_percent
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring
from scenarios.negotiation.protocol.amounts import Amounts, format_amounts
from scenarios.negotiation.protocol.messages import show_amounts


class AboutAmounts(Note):
    """A note whose text can use `{what}`."""

    amounts: Amounts

    display = NoteDisplay(Field("amounts", "the amount of each resource", format=show_amounts))

    @property
    def what(self) -> str:
        return format_amounts(self.amounts)


# Processes


class JobStarted(Quiet):
    """A process has taken on a job."""


class Requested(Quiet):
    """A process has sent a new request."""


class Acquired(AboutAmounts):
    event_text = "{who} acquires {what}."


class Resized(AboutAmounts):
    event_text = "{who} now holds {what}."


class Declined(AboutAmounts):
    event_text = "{who} declines the counter-offer of {what} and keeps waiting."


class Denied(AboutAmounts):
    reason: str
    event_text = "{who} is denied {what}: {reason}."
    tone = "warn"


class Finished(Note):
    job: str
    event_text = "{who} finishes {job} and releases its resources."
    tone = "good"


class LeaseLost(Note):
    owner: AgentId
    job: str
    event_text = "{who} has no valid lease from {owner}, so it releases everything and will retry {job}."
    tone = "warn"


class Victim(Recurring):
    job: str
    event_text = "{who} gets its own probe back, so it aborts {job} to break the deadlock."
    key_event = "↯ {who} aborts"
    tone = "warn"


# Owners


class Queued(AboutAmounts):
    process: AgentId
    event_text = "{process} waits for {what}."


class Deferred(AboutAmounts):
    process: AgentId
    event_text = "{who} defers the request of {process} for {what}: it is available, but the state would be unsafe."
    tone = "accent"


class CounterOffered(AboutAmounts):
    process: AgentId
    event_text = "{who} makes {process} a counter-offer of {what}."
    tone = "accent"


class QueueBlocked(Quiet):
    """An owner has served all the requests that it can, and others still wait."""


class LeaseExpired(Recurring):
    process: AgentId
    freed: str
    event_text = "The lease of {process} expires, which frees {freed}."
    key_event = "◷ the lease of {process} expires"
    tone = "warn"


# The observer


class Deadlock(Recurring):
    size: int
    members: str
    event_text = "Deadlock: {members} wait for each other."
    key_event = "↻ deadlock of {size} processes"
    tone = "bad"

    display = NoteDisplay(hidden=("size",))


# Bargainers


class _WithShare:
    """Gives the texts of a note its `share` as a percentage."""

    __slots__ = ()
    share: float

    @property
    def percent(self) -> str:
        return format_percent(self.share)


class Proposed(_WithShare, Note):
    deal: int
    round: int
    share: float  # for the opponent
    event_text = "{who} offers its opponent {percent} in round {round}."

    display = NoteDisplay(Field("share", "the opponent's share", format="percent"))


class Rejected(_WithShare, Note):
    share: float
    least: float
    event_text = "{who} rejects {percent}, because waiting a round is worth {least_percent}."
    tone = "warn"

    display = NoteDisplay(
        Field("share", "the offered share", format="percent"),
        Field("minimum", "the value of waiting a round", "least", "percent"),
    )

    @property
    def least_percent(self) -> str:
        return format_percent(self.least)


class Agreed(_WithShare, Recurring):
    deal: int
    round: int
    share: float  # its own
    event_text = "{who} accepts {percent} in round {round}."
    key_event = "✓ {who} accepts {percent}"
    tone = "good"

    display = NoteDisplay(Field("share", "its own share", format="percent"))


class Confirmed(_WithShare, Note):
    share: float  # its own
    event_text = "{who} learns that its offer was accepted, and keeps {percent}."

    display = NoteDisplay(Field("share", "its own share", format="percent"))
