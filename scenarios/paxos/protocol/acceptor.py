"""The acceptor (§2.2)."""

from typing import Any

from engine.declarations.display import AgentDisplay, Field, Formatter
from engine.runtime.events import NOBODY
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.messages import (
    FAST_BALLOT,
    NO_BALLOT,
    Accept,
    Accepted,
    Ballot,
    Prepare,
    Promise,
    Refuse,
    Truncated,
    Value,
)
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.participant import Participant, entries_from_slot


def _format_newest(by_slot: dict[int, Any], formatter: Formatter) -> str:
    """Format the entry of the highest slot, which is the one in progress."""
    if not by_slot:
        return "none"
    slot = max(by_slot)
    return f"slot {slot}: {formatter.text(by_slot[slot])}"


class Acceptor(Participant):
    """An acceptor. It keeps its highest promise and its highest accepted proposal for each slot on stable storage."""

    durable = ("promised", "promised_all_slots", "accepted", "first_slot")
    display = AgentDisplay(
        Field("promised", "the highest ballot promised (latest slot)", format=_format_newest),
        Field(
            "acceptedBallot",
            "the ballot last accepted (latest slot)",
            lambda agent: {slot: ballot for slot, (ballot, _) in agent.accepted.items()},
            _format_newest,
        ),
        Field(
            "acceptedValue",
            "the value last accepted (latest slot)",
            lambda agent: {slot: value for slot, (_, value) in agent.accepted.items()},
            _format_newest,
        ),
        Field("acceptedSlots", "slots in which it has accepted a value", "accepted", count=True),
        Field("leaderPromise", "the ballot promised for all future slots", "promised_all_slots"),
        Field("firstSlot", "the first slot that is not truncated", "first_slot"),
    )

    def __init__(self, params: PaxosParams) -> None:
        super().__init__(params)
        self.promised: dict[int, Ballot] = {}  # by slot
        self.promised_all_slots = NO_BALLOT  # to the leader in Multi-Paxos
        self.accepted: dict[int, tuple[Ballot, Value]] = {}  # by slot
        self.cached_learners: tuple[int, list[int]] = (-1, [])  # valid while `ctx.changes` equals the first item

    def highest_promise(self, slot: int) -> Ballot:
        """Return the lowest ballot that this acceptor may still accept in `slot`."""
        return max(self.promised_all_slots, self.promised.get(slot, NO_BALLOT))

    def on_prepare(self, proposer: int, prepare: Prepare) -> None:
        """Phase 1b: promise to accept no lower ballot, and report the highest proposal accepted so far."""
        slot = prepare.slot
        ballot = prepare.ballot
        if self.reject_if_truncated(proposer, slot):
            return
        previous = self.highest_promise(slot)
        if ballot < previous:
            self.reject_ballot(proposer, slot, ballot)
            return
        if prepare.onwards:
            self.promised_all_slots = ballot
            slots = sorted(later for later in self.accepted if later >= slot)
        else:
            self.promised[slot] = ballot
            slots = [slot] if slot in self.accepted else []
        if previous.owner not in (NOBODY, ballot.owner):  # Spare the preempted proposer its timeout.
            self.reject_ballot(previous.owner, slot, previous)
        self.ctx.note(notes.Promised(slot, ballot.round, ballot.owner))
        proposals = tuple([(covered, *self.accepted[covered]) for covered in slots])
        self.ctx.send(proposer, Promise(slot, ballot, proposals))

    def on_accept(self, proposer: int, accept: Accept) -> None:
        """Phase 2b: accept the proposal, unless a higher ballot has been promised (P1a), and tell the learners."""
        slot = accept.slot
        ballot = accept.ballot
        if self.reject_if_truncated(proposer, slot):
            return
        if not self.ctx.choose("may accept", ballot >= self.highest_promise(slot)):
            self.reject_ballot(proposer, slot, ballot)
            return
        proposal = ballot, accept.value
        if ballot == FAST_BALLOT and self.accepted.get(slot, proposal) != proposal:
            return  # In a fast ballot, only the first value is accepted.
        self.promised[slot] = max(ballot, self.highest_promise(slot))
        self.accepted[slot] = proposal
        self.ctx.note(notes.Votes(slot, ballot.round, ballot.owner, accept.value.text))
        self.multicast(self.learners(), Accepted(slot, ballot, accept.value))

    def reject_ballot(self, proposer: int, slot: int, ballot: Ballot) -> None:
        """Tell `proposer` that `ballot` is lower than the promise for `slot`."""
        self.ctx.note(notes.Refuses(slot, ballot.round, ballot.owner))
        self.ctx.send(proposer, Refuse(slot, ballot, self.highest_promise(slot)))

    def learners(self) -> list[int]:
        """Return the ids of all learners, which include the proposers."""
        if self.cached_learners[0] != self.ctx.changes:
            self.cached_learners = self.ctx.changes, [*self.ctx.peers("proposer"), *self.ctx.peers("learner")]
        return self.cached_learners[1]

    def on_truncated(self, sender: int, truncated: Truncated) -> None:
        """Discard chosen slots. This is safe because the acceptor never promises or accepts in them again."""
        self.first_slot = max(self.first_slot, truncated.slot)
        self.promised = entries_from_slot(self.promised, self.first_slot)
        self.accepted = entries_from_slot(self.accepted, self.first_slot)
