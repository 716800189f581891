"""The stories of a proposer that misses a choice while it is down, and then must adopt the chosen value (P2c)."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.messages import Accept, Accepted
from scenarios.paxos.protocol.proposer import PREPARING, Proposer
from scenarios.paxos.queries.run import PaxosRun


def choose(sim: PaxosRun, trigger: Change) -> Story | None:
    """Return a story if the only fault is the crash of a proposer that has a value, or if that has just ended."""
    active, previous = sim.fault_log.spans.active(), trigger.previous
    if isinstance(previous, MissedChoice) and not active and not trigger.started:
        is_back = sim.lifecycle.is_up(previous.proposer)
        return Adoption(sim, previous) if is_back and previous.chosen else None
    if len(active) != 1 or trigger.started_of(FaultKind.CRASH) != active or sim.params.variant != "basic":
        return None
    proposer, rivals = sim.agents[active[0].target], sim.alive(Proposer)
    if not isinstance(proposer, Proposer) or not proposer.waiting or not any(rival.has_work for rival in rivals):
        return None
    return MissedChoice(sim, proposer) if _is_slot_empty(sim, proposer.first_unchosen) else None


def is_first_proposer_preparing(sim: PaxosRun) -> bool:
    """Return whether the first proposer has a value and a promise, for a slot in which nothing is proposed yet."""
    proposer = next(iter(sim.alive(Proposer)), None)
    if proposer is None or proposer.phase != PREPARING or not proposer.waiting:
        return False
    is_promised = any(one.highest_promise(proposer.slot) == proposer.ballot for one in sim.alive(Acceptor))
    return is_promised and _is_slot_empty(sim, proposer.first_unchosen)


def _is_slot_empty(sim: PaxosRun, slot: int) -> bool:
    """Return whether no acceptor has accepted a value in `slot`, and no proposer has proposed one."""
    proposers = [agent for agent in sim.agents if isinstance(agent, Proposer)]
    is_accepted = any(slot in acceptor.accepted for acceptor in sim.alive(Acceptor))
    return not is_accepted and all(proposer.highest_slot < slot for proposer in proposers)


def _is_vote_in_flight(sim: PaxosRun, slot: int) -> bool:
    """Return whether a message of phase 2 is in flight, from which a restarted proposer would learn `slot`."""
    messages = (event[MESSAGE] for event in sim.calendar if event[KIND] in IN_FLIGHT)
    return any(isinstance(message, Accept | Accepted) and message.slot == slot for message in messages)


class MissedChoice(Story):
    """Follows the slot that a crashed proposer wanted for its own value, until another value is chosen there."""

    hears = (notes.Decided,)

    def __init__(self, sim: PaxosRun, proposer: Proposer) -> None:
        super().__init__(sim)
        self.proposer, self.name, self.slot = proposer.id, proposer.name, proposer.first_unchosen
        self.own = next(iter(proposer.waiting.values())).text
        self.chosen = ""

    def open(self, sim: PaxosRun) -> StoryStop:
        return StoryStop(
            f"{self.name} crashed before it could propose its value “{self.own}” for slot {self.slot}. "
            "The slot is still open to other proposers.",
            fitting_brief(
                f"{self.name} crashed; it wanted slot {self.slot} for “{self.own}”.", f"{self.name} crashed."
            ),
        )

    @stage("Wait for the choice", "No value was chosen in slot {slot}")
    def choice(self, sim: PaxosRun) -> StoryStop | None:
        decided = self.first(notes.Decided, lambda note: note.data.slot == self.slot)
        if decided is None or _is_vote_in_flight(sim, self.slot):
            return None
        self.chosen = decided.data.value
        unaware = f"{self.name} does not know."
        return StoryStop(
            f"A quorum ({sim.params.phase2_quorum:,} of {plural(sim.params.acceptors, 'acceptor')}) accepted "
            f"“{self.chosen}”, so it is chosen in slot {self.slot}. {self.name} is down, and does not know.",
            fitting_brief(f"“{self.chosen}” is chosen in slot {self.slot}; {unaware}", f"A value is chosen; {unaware}"),
            decided,
        )


class Adoption(Story):
    """Follows the same slot after the restart, until the proposer's higher ballot has chosen the same value."""

    hears = (notes.Proposes, notes.Learnt)

    def __init__(self, sim: PaxosRun, missed: MissedChoice) -> None:
        super().__init__(sim)
        self.proposer, self.name, self.slot = missed.proposer, missed.name, missed.slot
        self.own, self.chosen = missed.own, missed.chosen
        self.round = 0
        """The round of the ballot that adopts the chosen value, or 0."""

    def open(self, sim: PaxosRun) -> StoryStop:
        wish = f"{self.name} restarted, and still wants slot {self.slot}"
        return StoryStop(
            fitting_text(
                f"{wish} for “{self.own}”, although “{self.chosen}” is chosen there. "
                f"It first needs promises from {plural(sim.params.phase1_quorum, 'acceptor')}.",
                f"{wish} for its own value.",
            ),
            fitting_brief(f"{wish} for “{self.own}”.", f"{wish}."),
        )

    @stage("Wait for the promises", "{name} got no quorum of promises for slot {slot}")
    def adoption(self, sim: PaxosRun) -> StoryStop | None:
        proposed = self.first(notes.Proposes, lambda note: (note.agent, note.data.slot) == (self.proposer, self.slot))
        if proposed is None:
            text = f"{self.name} caught up on slot {self.slot} before it could propose a value."
            return StoryStop(text, is_ending=True) if self._has_learned(sim) else None
        if proposed.data.value != self.chosen:
            text = f"The promises missed the chosen value of slot {self.slot}."
            return StoryStop(text, note=proposed, tone="bad", is_ending=True)
        self.round = proposed.data.ballot
        rule = f"so {self.name} must propose it"
        return StoryStop(
            f"The promises for the higher ballot {self.round}:{self.name} report that “{self.chosen}” was accepted "
            f"in slot {self.slot}, {rule} instead of its own value.",
            fitting_brief(f"Promises report “{self.chosen}”, {rule}.", f"Promises report a value, {rule}."),
            proposed,
        )

    @stage("Wait for the outcome", "{name} did not learn the value of slot {slot}")
    def guarantee(self, sim: PaxosRun) -> StoryStop | None:
        learned = self.first(notes.Learnt, lambda note: (note.agent, note.data.slot) == (self.proposer, self.slot))
        if learned is None:
            return None
        delay, held = format_span(learned.time - self.start), f"Slot {self.slot} still has one value"
        cost = f"{self.name} took {delay} to learn that, and its own value needs a later slot."
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{held}, “{self.chosen}”, so agreement holds. {cost}", f"{held}. {cost}"),
            fitting_brief(f"{held}; {self.name} learned it in {delay}.", f"{held}."),
            tone="good",
        )

    def _has_learned(self, sim: PaxosRun) -> bool:
        return one_of(Proposer, sim, self.proposer).has_learned(self.slot)
