"""The ground truth of a run. Unlike the agents, this record knows which requests were forged or repeated."""

from collections import deque

from msgspec import Struct

from engine.base.bounded import Recent
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.crypto import shamir
from scenarios.security.protocol.decisions import Decision
from scenarios.security.protocol.notes import Interference
from scenarios.security.protocol.party import x_of
from scenarios.security.queries.cluster import CURIOUS, parties_of
from scenarios.security.queries.run import SecurityRun

MAX_REPORTED = 1_000  # the newest accesses, and the newest breaches, that the compliance report lists
MAX_SHOWN = 24  # decisions for the main view
MAX_REQUESTS = 256  # of each agent, for recognizing forgeries and repeats
MAX_PACKETS = 256


class Case(Struct, frozen=True):
    """A decision by `agent`, which is `entry` of its audit log, and the truth about the request."""

    time: int
    agent: int
    entry: int
    decision: Decision
    interference: Interference | None
    is_forged: bool  # it was accepted, but the claimed sender never sent it
    is_repeat: bool  # it was accepted before
    exceeds_role: bool  # it was accepted, but the client's role does not permit it
    event: int = 0  # the index of the event in which it was made


class Breach(Struct, frozen=True):
    """A breach of one of the rules in `checks/compliance.py`."""

    time: int
    rule: str
    agent: int
    detail: str


class Score(Struct):
    """The attempts and successes of the adversary since it began its current attack."""

    attempts: int = 0
    accepted: int = 0  # forged or repeated requests
    read: int = 0
    start_event: int = -1  # the index of the command that began the attack, if one did


class Evidence:
    """The recent requests, decisions and breaches, and the adversary's knowledge."""

    def __init__(self) -> None:
        self.requests: dict[int, Recent[tuple[int, m.Body], bool]] = {}  # sender → (receiver, body) → is accepted
        self.interference: Recent[m.Packet, Interference] = Recent(MAX_PACKETS)
        self.cases: deque[Case] = deque(maxlen=MAX_SHOWN)
        self.accesses: deque[Case] = deque(maxlen=MAX_REPORTED)
        self.breaches: deque[Breach] = deque(maxlen=MAX_REPORTED)
        self.overheard: deque[str] = deque(maxlen=3)
        self.overheard_shares: dict[int, dict[int, int]] = {}  # dealer → x → share of its number
        self.score = Score()


def evidence_of(sim: SecurityRun) -> Evidence:
    """Return the evidence of a run. It is kept in the memory of an invariant, so that checkpoints include it."""
    memory = sim.invariant_checker.memory["authentic"]
    if "evidence" not in memory:
        memory["evidence"] = Evidence()
    evidence: Evidence = memory["evidence"]
    return evidence


def known_shares(sim: SecurityRun) -> dict[int, dict[int, int]]:
    """Return the shares that the adversary has overheard or got from curious parties, for each other party's number."""
    parties = parties_of(sim)
    curious = [party for party in parties if party.mode == CURIOUS]
    overheard = evidence_of(sim).overheard_shares
    return {
        dealer.id: overheard.get(dealer.id, {})
        | {x_of(holder.id): holder.shares[dealer.id][0] for holder in curious if dealer.id in holder.shares}
        for dealer in parties
        if dealer.mode != CURIOUS
    }


def learned_inputs(sim: SecurityRun) -> dict[int, int]:
    """Return each secret number that the adversary gets right by interpolating the shares that it knows, by party."""
    secrets = {party.id: party.secret[0] for party in parties_of(sim) if party.secret is not None}
    return {
        dealer: secrets[dealer]
        for dealer, points in known_shares(sim).items()
        if points and shamir.interpolate(points) == secrets.get(dealer)
    }
