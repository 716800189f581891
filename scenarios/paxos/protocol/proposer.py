"""The proposer of basic Paxos, which runs both phases for each slot (§2.2).

A ballot is preempted once its proposer receives a Nack. Accepts in flight can still choose its value.
"""

from collections import Counter
from collections.abc import Hashable
from typing import ClassVar

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.workload import part_of
from scenarios.paxos.protocol import former_names, notes
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import (
    NO_BALLOT,
    NO_OP,
    Accept,
    Ballot,
    Prepare,
    Promise,
    Refuse,
    Truncated,
    Value,
)
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.participant import entries_from_slot
from scenarios.paxos.protocol.timeouts import AdaptiveTimeout

FIRST_VALUE_TIMEOUT_PERCENT = 80  # The first value arrives within this share of the quorum timeout.
MAX_BACKOFF_DOUBLINGS = 6

# The values of `Proposer.phase`. Users' selectors and conditions depend on these strings.
IDLE = ""
PREPARING = "asks"
PROPOSING = "proposes"
LEADING = "leads"

Proposals = list[tuple[Ballot, Value]]


_PHASE_LABELS = {IDLE: "idle", PREPARING: "phase 1 (prepare)", PROPOSING: "phase 2 (accept)", LEADING: "leading"}


class Proposer(Learner):
    """A proposer. It generates values and tries to get each one chosen in some slot. It is also a learner."""

    durable: ClassVar[tuple[str, ...]] = (
        *Learner.durable,
        "round",
        "values_created",
        "waiting",
        "submitted_at",
        "first_proposed_at",
    )
    display = AgentDisplay(
        Field("phase", "the phase of its current ballot", format=lambda value, _: _PHASE_LABELS[value]),
        Field("ballot", "its latest ballot, as round:proposer"),
        Field("slot", "the log slot that it is proposing for"),
        Field("promises", "acceptors that promised its ballot", lambda agent: list(agent.promises), "agent"),
        Field("proposed", "values in phase 2, by slot"),
        Field(
            "waiting",
            "its own values that are not chosen yet",
            format=lambda value, formatter: formatter.text(list(value.values())),
        ),
        Field("maxRound", "the highest round that it has seen", "round"),
        Field("leader", "the proposer that it believes leads", when=lambda agent: agent.params.has_stable_leader),
        Field("firstUnchosen", "the first slot not known to be chosen", "first_unchosen"),
        timers={"new value": "next client value", "timeout": "quorum timeout", "retry": "backoff"},
    )

    def __init__(self, params: PaxosParams) -> None:
        super().__init__(params)
        # Its own values. The dicts are keyed by the value's number. The times are `true_time`.
        self.values_created = 0
        self.waiting: dict[int, Value] = {}  # not chosen yet
        self.submitted_at: dict[int, int] = {}
        self.first_proposed_at: dict[int, int] = {}

        # The current ballot
        self.round = 0  # the highest round that it has seen
        self.ballot = NO_BALLOT
        self.slot = 0
        self.phase = IDLE
        self.prepares_all_slots = params.has_stable_leader
        self.promises: dict[int, tuple[tuple[int, Ballot, Value], ...]] = {}  # by acceptor: what it has accepted
        self.proposed: dict[int, Value] = {}  # by slot: proposed and not chosen yet
        self.failed_ballots = 0  # since the last success
        self.timeout = AdaptiveTimeout(params.quorum_timeout, params.quorum_timeout)
        self.stalled_slot = 0  # the first unchosen slot at the previous catch-up

        # Used only by the variants in multi.py and fast.py
        self.leader = 0  # the owner of the highest ballot that it has seen
        self.forwarded: list[Value] = []  # sent to the leader and not chosen yet
        self.values_of_others: dict[tuple[int, int], Value] = {}  # forwarded to this leader, by owner and number
        self.collided_slots: list[int] = []  # slots whose fast ballot failed

    @property
    def quorum_timeout(self) -> int:
        return self.timeout.duration

    @property
    def max_backoff(self) -> float:
        """The upper bound in µs of the first backoff. It grows with the timeout, to end duels on a slow network."""
        return self.params.backoff * SECOND * (self.timeout.duration / self.timeout.minimum)

    def on_start(self) -> None:
        super().on_start()
        self.schedule_next_value()
        self.propose_new_values()

    def on_timer(self, name: Hashable) -> None:
        if name == "new value":
            self.generate_value()
        elif name == "timeout":
            self.handle_timeout()
        elif name == "retry":
            if self.waiting or self.values_of_others or self.first_unchosen <= self.highest_slot:
                self.prepare(self.first_unchosen)
        else:
            super().on_timer(name)

    # Phase 1

    def prepare(self, slot: int) -> None:
        """Phase 1a: choose a ballot higher than any seen so far, and ask the acceptors for promises in `slot`."""
        self.ctx.cancel_timer("retry")
        self.round += 1
        self.ballot = Ballot(self.round, self.id)
        self.slot = slot
        self.phase = PREPARING
        self.promises = {}
        if self.params.variant == "basic" and self.waiting:
            self.record_first_attempt(self.waiting[min(self.waiting)])
        self.ctx.note(notes.Begins(slot, self.round, self.prepares_all_slots))
        self.multicast(self.acceptors, Prepare(slot, self.ballot, self.prepares_all_slots))
        self.timeout.record_prepare(self.round, self.ctx.steady)
        self.ctx.set_timer("timeout", self.quorum_timeout)

    def on_promise(self, acceptor: int, promise: Promise) -> None:
        """Collect promises, and start phase 2 once a quorum has responded."""
        self.timeout.record_promise(promise.ballot.round, acceptor, self.params.phase1_quorum, self.ctx.steady)
        if self.phase != PREPARING or promise.ballot != self.ballot:
            return
        self.promises[acceptor] = promise.accepted
        if len(self.promises) < self.params.phase1_quorum:
            return
        self.ctx.cancel_timer("timeout")
        accepted: dict[int, Proposals] = {}
        for proposals in self.promises.values():
            for slot, ballot, value in proposals:
                accepted.setdefault(slot, []).append((ballot, value))
        self.start_phase2(accepted)

    # Phase 2

    def start_phase2(self, accepted: dict[int, Proposals]) -> None:
        """Propose the value of the highest proposal that the promises report, or else a value of its own (P2c)."""
        self.phase = PROPOSING
        value = highest_value(accepted[self.slot]) if self.slot in accepted else self.own_value()
        self.propose(self.slot, self.ballot, value)

    def own_value(self) -> Value:
        """Return the value to propose when the promises leave the choice open."""
        return self.proposed.get(self.slot) or next(iter(self.waiting.values()), NO_OP)

    def propose(self, slot: int, ballot: Ballot, value: Value) -> None:
        """Phase 2a: ask the acceptors to accept `value` in `slot`."""
        self.proposed[slot] = value
        self.highest_slot = max(self.highest_slot, slot)
        if value.owner == self.id:
            self.record_first_attempt(value)
        value = self.ctx.choose("value", value)
        self.ctx.note(notes.Proposes(slot, ballot.round, value.text))
        self.multicast(self.acceptors, Accept(slot, ballot, value))
        self.start_timeout()

    def after_learning(self, slot: int, value: Value) -> None:
        self.finish_slot(slot, value)
        self.propose_new_values()  # including a value that lost this slot to another

    def finish_slot(self, slot: int, value: Value) -> None:
        """Stop working on `slot`, in which `value` is chosen."""
        if self.phase != PREPARING and slot == min(self.proposed, default=0):
            self.ctx.cancel_timer("timeout")  # The next proposal gets a full timeout.
        self.proposed.pop(slot, None)
        if value.owner == self.id and value.number in self.waiting:
            del self.waiting[value.number]
            self.timeout.record_choice(value.number, self.ctx.steady)
            self.ctx.note(notes.Done(value.text, self.ctx.true_time - self.submitted_at.pop(value.number)))
        self.finish_ballot(slot)
        if self.proposed or self.forwarded or self.phase == PREPARING:
            self.start_timeout()
        else:
            self.ctx.cancel_timer("timeout")

    def finish_ballot(self, chosen_slot: int) -> None:
        """End the ballot, and the backoff before the next one, if they were for `chosen_slot`."""
        if chosen_slot == self.slot:
            self.phase = IDLE
        if self.phase == IDLE and chosen_slot < self.first_unchosen:
            self.reset_backoff()

    # Progress after preemption and timeouts (§2.4)

    def on_refuse(self, acceptor: int, refuse: Refuse) -> None:
        """Abandon the current ballot if the acceptor has promised a higher one."""
        self.round = max(self.round, refuse.promised.round)
        if self.phase != IDLE and refuse.ballot == self.ballot:
            self.ctx.note(notes.Preempted(refuse.slot, self.ballot.round, refuse.promised.owner))
            self.yield_to_rival(refuse.promised.owner)

    def yield_to_rival(self, rival: int) -> None:
        """React to being preempted by the proposer `rival`."""
        self.back_off()

    def start_timeout(self) -> None:
        """Start the timeout unless it is running, so that later proposals do not extend it for the oldest one."""
        if "timeout" not in self.ctx.timers:
            self.ctx.set_timer("timeout", self.quorum_timeout)

    def handle_timeout(self) -> None:
        """React to a ballot or proposal that got no quorum in time."""
        self.back_off()

    def back_off(self) -> None:
        """Abandon the current ballot, and schedule another after a random, exponentially growing delay."""
        self.abandon_ballot()
        self.ctx.cancel_timer("timeout")
        if "retry" in self.ctx.timers:
            return
        self.failed_ballots += 1
        max_delay = self.max_backoff * 2 ** min(self.failed_ballots - 1, MAX_BACKOFF_DOUBLINGS)
        self.ctx.set_timer("retry", self.rng.below(max(1, round(max_delay))))

    def abandon_ballot(self) -> None:
        self.phase = IDLE
        self.proposed = {}

    def reset_backoff(self) -> None:
        self.failed_ballots = 0
        self.ctx.cancel_timer("retry")

    def catch_up(self) -> None:
        """Start a ballot for a slot that another proposer has left unfinished, and ask for missed values.

        In basic Paxos, phase 1 reveals missed values anyway, so the proposer asks only if it is several slots behind.
        """
        if self.stalled_slot == self.first_unchosen <= self.highest_slot:
            self.back_off()
        self.stalled_slot = self.first_unchosen
        if self.params.variant != "basic" or self.first_unchosen < self.highest_slot:
            super().catch_up()

    def track_leader(self, ballot: Ballot) -> None:
        """Treat the owner of `ballot` as the leader, unless a higher round is known."""
        if ballot.round >= self.round:
            self.round, self.leader = ballot

    # The proposer's own values

    @property
    def will_create_more(self) -> bool:
        """Whether it has values left to generate."""
        return not self.params.is_silent and (not self.params.requests or self.values_created < self.quota)

    @property
    def quota(self) -> int:
        """This proposer's share of the parameter `requests`."""
        return part_of(self.params.requests, self.id, self.params.proposers)

    @property
    def has_work(self) -> bool:
        """Whether it has values that are not chosen yet, or not generated yet."""
        return bool(self.waiting) or self.will_create_more

    def schedule_next_value(self) -> None:
        if not self.will_create_more:
            return
        delay = self.rng.below(max(1, self.params.quorum_timeout * FIRST_VALUE_TIMEOUT_PERCENT // 100))
        if self.values_created:
            delay = round(self.rng.exponential(SECOND / self.params.rate))
        self.ctx.set_timer("new value", delay)

    def generate_value(self) -> None:
        """Submit the next value, unless the backlog is full."""
        if not 0 < self.params.backlog <= len(self.waiting):
            self.submit(f"{self.name}.{self.values_created + 1}")
        self.schedule_next_value()

    def submit(self, text: str) -> None:
        """Add a value that this proposer must get chosen."""
        self.values_created += 1
        number = self.values_created
        self.waiting[number] = Value(self.id, number, text)
        self.submitted_at[number] = self.ctx.true_time
        self.timeout.record_submission(number, self.ctx.steady)
        self.propose_new_values()

    def record_first_attempt(self, value: Value) -> None:
        self.first_proposed_at.setdefault(value.number, self.ctx.true_time)

    def new_values(self) -> list[Value]:
        """Return the values that wait to be chosen and are neither proposed nor forwarded."""
        in_flight = {(value.owner, value.number) for value in (*self.proposed.values(), *self.forwarded)}
        values = (*self.waiting.values(), *self.values_of_others.values())
        return [value for value in values if (value.owner, value.number) not in in_flight]

    def propose_new_values(self) -> None:
        """Start a ballot for the next value, unless a ballot or a backoff is in progress."""
        if self.phase == IDLE and "retry" not in self.ctx.timers and self.new_values():
            self.prepare(self.first_unchosen)

    # Log truncation

    def on_truncated(self, sender: int, truncated: Truncated) -> None:
        """After skipping ahead, retry the waiting values in later slots, without the backoff of the old ones."""
        if truncated.slot > self.first_unchosen:
            self.truncate_log(truncated.slot)
            self.reset_backoff()
            self.back_off()

    def truncate_log(self, first_slot: int) -> None:
        super().truncate_log(first_slot)
        self.proposed = entries_from_slot(self.proposed, first_slot)
        retained = {*self.waiting, *[number for owner, number in self.slot_of_value if owner == self.id]}
        self.first_proposed_at = {number: time for number, time in self.first_proposed_at.items() if number in retained}

    renamed_attributes = former_names.PROPOSER


def highest_value(proposals: Proposals) -> Value:
    """Return the only value among `proposals` that may already be chosen: the one with the highest ballot.

    A fast ballot can have several values. Only the most frequent one can have reached a fast quorum.
    """
    highest = max([ballot for ballot, _ in proposals])
    return Counter([value for ballot, value in proposals if ballot == highest]).most_common(1)[0][0]
