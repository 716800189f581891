"""The messages between processes and owners.

An `attempt` is one try at a job. A process numbers its attempts, so that both sides can discard late messages. A
`stamp` is the time on the process's clock at which it sent a request or renewal. The owner echoes it, and the process
counts its lease from then.
"""

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from scenarios.negotiation.protocol.amounts import Amounts, format_amounts

Rank = tuple[int, int, int]
"""Orders jobs from most to least important: the negated priority, the start time and the process id."""


def show_amounts(amounts: Amounts, _: Formatter) -> str:
    """Format `amounts` for a field of a display."""
    return format_amounts(amounts)


ATTEMPT = Field("jobAttempt", "numbers the process's tries at its jobs", "attempt")
STAMP = Field(
    "sentAt", "the process's clock at its request, from which it counts the lease", "stamp", "time", summary=False
)
SERIAL = Field("request", "numbers the process's requests", "serial", summary=False)
VERSION = Field("grantVersion", "numbers the owner's grants and offers; the highest applies", "version")


class Acquire(Message):
    """Requests `amounts` in addition to what the process holds. Repeating it renews the lease."""

    attempt: int
    stamp: int
    serial: int  # grows with each new request
    amounts: Amounts
    claim: Amounts
    is_first: bool  # the process holds nothing yet

    display = MessageDisplay(
        "Acquire",
        Field("amount", "the resources wanted, in addition to those held", "amounts", show_amounts),
        Field("maxClaim", "the most that the job will hold, for the banker's algorithm", "claim", show_amounts),
        ATTEMPT,
        Field("firstRequest", "the process holds nothing yet", "is_first", summary=False),
        SERIAL,
        STAMP,
        rule="Renew the lease. Deny a new request that can never be met or finds the queue full. Otherwise queue "
        "it, and let the policy grant it, counter-offer or make it wait. For a repeated request, repeat "
        "the answer.",
        name="request",
    )


class Renew(Message):
    """Renews the lease. `version` tells the owner which terms the process has seen."""

    attempt: int
    stamp: int
    version: int

    display = MessageDisplay(
        "RenewLease",
        ATTEMPT,
        Field("grantVersion", "the latest grant or offer that the process has seen", "version"),
        STAMP,
        rule="Extend the lease and confirm it, or resend a grant or offer that the process has missed. If the "
        "lease has ended, reply LeaseExpired.",
        name=("renewal request", "renew"),
    )


class Release(Message):
    """Ends an attempt, and returns all that it holds."""

    attempt: int

    display = MessageDisplay(
        "Release",
        ATTEMPT,
        rule="Free everything that this attempt holds, and serve the waiting requests.",
        name="release",
    )


class Renewed(Message):
    """Confirms the lease. In reply to a request, it means that the request is waiting."""

    attempt: int
    stamp: int

    display = MessageDisplay(
        "LeaseRenewed",
        ATTEMPT,
        STAMP,
        short_label="Renewed",
        rule="Extend the lease, counting from when the process sent its request.",
        name=("lease renewal", "renewal"),
    )


class Terms(Message):
    """The total `amounts` that the process may hold from this owner. A higher `version` replaces a lower one."""

    attempt: int
    stamp: int
    serial: int
    version: int
    amounts: Amounts

    display = MessageDisplay(
        "Terms",
        Field("amount", "the total that the process may hold from this owner", "amounts", show_amounts),
        ATTEMPT,
        VERSION,
        SERIAL,
        STAMP,
    )


class Grant(Terms):
    """Terms that meet the request in full."""

    display = MessageDisplay(
        "Grant",
        *Terms.display.fields,
        rule="Extend the lease. If the grant is new, hold the resources, and go on to the next request or start "
        "the work.",
        name="grant",
    )


class CounterOffer(Terms):
    """Terms that need an answer. The owner reserves the amounts until it has one."""

    is_binding: bool  # the process must accept

    display = MessageDisplay(
        "CounterOffer",
        *Terms.display.fields,
        Field("binding", "the process must accept, as under fair share", "is_binding", optional=True),
        short_label="Counter",
        rule="Accept the offer if it is binding or meets at least min_share of the request. Otherwise decline it "
        "and keep waiting.",
        name="counter-offer",
    )


class Accept(Message):
    attempt: int
    version: int

    display = MessageDisplay(
        "AcceptCounterOffer",
        ATTEMPT,
        VERSION,
        short_label="TakeCounter",
        rule="If the counter-offer is still open, settle the request on its terms, and serve the waiting requests.",
        name="acceptance",
    )


class Decline(Message):
    """Turns down a counter-offer. The request keeps its place in the queue."""

    attempt: int
    version: int

    display = MessageDisplay(
        "DeclineOffer",
        ATTEMPT,
        VERSION,
        short_label="Decline",
        rule="Free the amount that was reserved for the offer. The request keeps its place in the queue.",
        name="refusal",
    )


class Deny(Message):
    attempt: int
    serial: int
    reason: str
    is_final: bool  # asking again later will not help

    display = MessageDisplay(
        "Deny",
        Field("reason", "why the request is denied"),
        Field("final", "asking again later will not help", "is_final"),
        ATTEMPT,
        SERIAL,
        rule="If the denial is final, continue the job without these resources. Otherwise release everything, "
        "and retry after a backoff.",
        name="denial",
    )


class Expired(Message):
    """Tells a process that the owner has ended its attempt."""

    attempt: int

    display = MessageDisplay(
        "LeaseExpired",
        ATTEMPT,
        short_label="Expired",
        rule="Abort the attempt: release everything, and retry the job after a backoff.",
        name=("expiry notice", "expired"),
    )


class Probe(Message):
    """Follows the wait-for edges from `initiator`, to find out whether it is deadlocked."""

    attempt: int  # of the process that sends or receives this hop
    initiator: int
    serial: int  # of the request for which the initiator waits
    rank: Rank  # of the initiator's job
    seen: tuple[int, ...] = ()  # the holders that it has found so far
    remaining: tuple[tuple[int, int], ...] = ()  # the (process, attempt) pairs that it has yet to visit

    display = MessageDisplay(
        "DeadlockProbe",
        Field("initiator", "the waiting process that started the probe", format="agent"),
        Field("holdersFound", "the processes that it waits for, directly or not", "seen", "agent", optional=True),
        Field(
            "toVisit",
            "the processes that the probe has yet to visit",
            "remaining",
            lambda value, formatter: formatter.text([process for process, _ in value], "agent"),
            summary=False,
        ),
        Field(
            "jobPriority",
            "the priority and start of the initiator's job; the least important job is the victim",
            "rank",
            lambda value, formatter: f"{-value[0]}, started at {formatter.text(value[1], 'time')}",
            summary=False,
        ),
        Field("jobAttempt", "that of the process that sends or receives this hop", "attempt", summary=False),
        SERIAL,
        short_label="Probe",
        rule="An owner forwards the probe to a holder that blocks the sender. A waiting process forwards it to "
        "the owner that it waits for, unless the initiator's job is more important. If it returns to the "
        "initiator, that is a deadlock: abort and retry.",
        name=("deadlock probe", "probe"),
    )
