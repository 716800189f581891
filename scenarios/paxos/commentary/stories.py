"""The stories of a proposer that misses a choice, and then must adopt the chosen value (P2c)."""

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import is_silent
from scenarios.common.stops import fitting_stop
from scenarios.paxos.commentary.headlines import obstacles, reaches_quorum
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import NO_BALLOT, Accept, Accepted, Ballot
from scenarios.paxos.protocol.proposer import PREPARING, Proposer
from scenarios.paxos.queries.run import PaxosRun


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


def _chosen_in(sim: PaxosRun, slot: int) -> str:
    """Return the value that any agent has learned in `slot`, or ""."""
    return next((one.chosen[slot].text for one in sim.alive(Learner) if slot in one.chosen), "")


class ProposerStory(Story):
    """Follows the first `slot` whose value a proposer does not know. `own` is its next value, if it has one."""

    def __init__(self, sim: PaxosRun, proposer: Proposer) -> None:
        super().__init__(sim)
        self.proposer, self.name, self.slot = proposer.id, proposer.name, proposer.first_unchosen
        self.own = next((value.text for value in proposer.waiting.values()), "")
        self.chosen = _chosen_in(sim, self.slot)


class MissedChoice(ProposerStory):
    """The proposer hears too few acceptors, and a value is chosen without it."""

    hears = (notes.Decided,)

    @classmethod
    def at_change(cls, sim: PaxosRun, change: FaultOrRepair) -> Story | None:
        rivals = [one for one in sim.alive(Proposer) if one.has_work and reaches_quorum(sim, one)]
        acceptors = [acceptor.id for acceptor in sim.alive(Acceptor)]
        for one in sim.agents if rivals and sim.params.variant == "basic" else ():
            if isinstance(one, Proposer) and any(change.separates(one.id, acceptor) for acceptor in acceptors):
                heard = sum([not is_silent(sim, acceptor, one.id) for acceptor in acceptors])
                if heard < sim.params.phase2_quorum or not sim.is_up(one.id):
                    return cls(sim, one)
        return None

    def open(self, sim: PaxosRun) -> StoryStop:
        cause, rule = self.change.cause, "Any proposer can start a ballot"
        if not (self.own and _is_slot_empty(sim, self.slot)):
            brief = f"{rule}, so none waits for {self.name}."
            return fitting_stop(f"{cause}. {brief}", brief)
        who = "it" if self.change.has_subject(self.proposer) else self.name
        wish = f"{cause} before {who} could propose its value “{self.own}” for slot {self.slot}."
        return fitting_stop(
            f"{wish} That left the slot open to other proposers.",
            wish,
            f"{cause} before proposing, which left slot {self.slot} open.",
            f"{self.name} could not propose, which left slot {self.slot} open.",
        )

    @stage("Wait for the choice", "No value was chosen in slot {slot}")
    def choice(self, sim: PaxosRun) -> StoryStop | None:
        self.slot = one_of(Proposer, sim, self.proposer).first_unchosen
        self.chosen = _chosen_in(sim, self.slot)
        if not self.chosen or _is_vote_in_flight(sim, self.slot):
            return None
        quorum = f"{sim.params.phase2_quorum:,} of {plural(sim.params.acceptors, 'acceptor')}"
        return fitting_stop(
            f"At least {quorum} accepted “{self.chosen}”, so it was chosen in slot {self.slot}. {self.name} did not "
            "hear their votes.",
            f"A quorum chose “{self.chosen}” in slot {self.slot}, without {self.name}.",
            f"A quorum chose a value in slot {self.slot}, without {self.name}.",
            note=self.first(notes.Decided, lambda note: note.data.slot == self.slot),
        )


class Adoption(ProposerStory):
    """The proposer is back, and its higher ballot chooses the same value."""

    cues = (notes.Proposes,)
    hears = (notes.Proposes, notes.Learnt)

    def __init__(self, sim: PaxosRun, proposer: Proposer) -> None:
        super().__init__(sim, proposer)
        accepted = [one.accepted[self.slot][0] for one in sim.alive(Acceptor) if self.slot in one.accepted]
        self.accepted = max(accepted, default=NO_BALLOT)
        self.round = 0
        """The round of the ballot that adopts the chosen value, or 0."""
        self.own_slot = 0
        """The later slot in which its own value is chosen, or 0."""
        if self.own in ("", self.chosen):
            self.omit("retry")

    @classmethod
    def at_change(cls, sim: PaxosRun, change: FaultOrRepair) -> Story | None:
        for one in sim.alive(Proposer) if sim.params.variant == "basic" else ():
            is_back = any(change.reconnects(one.id, acceptor.id) for acceptor in sim.alive(Acceptor))
            if is_back and _chosen_in(sim, one.first_unchosen) and reaches_quorum(sim, one):
                story = cls(sim, one)
                if not _is_vote_in_flight(sim, story.slot):
                    return story
                story.omit("guarantee", "retry")  # it will learn the value from those votes
                return story if one.id in change.agents else None
        return None

    @classmethod
    def at_cue(cls, sim: PaxosRun, change: FaultOrRepair, cue: Noted[notes.Proposes]) -> Story | None:
        """Begin at a proposal in a slot that is already chosen, if lost or late votes have kept that from its owner."""
        if change.effect not in (Effect.LOSS, Effect.DELAY) or sim.params.variant != "basic":
            return None
        story = cls(sim, one_of(Proposer, sim, cue.agent))
        return story if story.chosen and story._is_new_proposal(cue) else None

    def open(self, sim: PaxosRun) -> StoryStop:
        cause = self.change.cause
        lead = f"{cause}, and" if self.change.has_subject(self.proposer) else f"{cause}, and {self.name}"
        brief = f"{self.name} came back, unaware that slot {self.slot} had a value."
        if "retry" not in self.plan:
            return fitting_stop(f"{lead} did not know that “{self.chosen}” was chosen in slot {self.slot}.", brief)
        wish = f"{lead} wanted slot {self.slot} for “{self.own}”, unaware of “{self.chosen}”."
        rule = f"A proposer first needs promises from {plural(sim.params.phase1_quorum, 'acceptor')}."
        return fitting_stop(f"{wish} {rule}", wish, brief)

    @stage("Wait for the promises", "{name} got no quorum of promises for slot {slot}")
    def adoption(self, sim: PaxosRun) -> StoryStop | None:
        proposed = self.first(notes.Proposes, self._is_new_proposal)
        if proposed is None:
            text = f"{self.name} learned the value of slot {self.slot} before a new ballot could propose one."
            brief = f"{self.name} learned slot {self.slot} without a new proposal."
            has_learned = one_of(Proposer, sim, self.proposer).has_learned(self.slot)
            return fitting_stop(text, brief, is_ending=True) if has_learned else None
        if proposed.data.value != self.chosen:
            text = f"The promises missed the chosen value of slot {self.slot}."
            return StoryStop(text, note=proposed, tone="bad", is_ending=True)
        self.round = proposed.data.ballot
        rule = f"so {self.name} had to propose it"
        return fitting_stop(
            f"The promises for ballot {self.round}:{self.name} reported “{self.chosen}” as accepted in slot "
            f"{self.slot}, {rule}{' instead of its own value' if 'retry' in self.plan else ''}.",
            f"Promises reported “{self.chosen}”, {rule}.",
            f"Promises reported a value, {rule}.",
            note=proposed,
        )

    @stage("Wait for the outcome", "{name} did not learn the value of slot {slot}")
    def guarantee(self, sim: PaxosRun) -> StoryStop | None:
        learned = self.first(notes.Learnt, lambda note: (note.agent, note.data.slot) == (self.proposer, self.slot))
        if learned is None:
            return None
        held = f"Slot {self.slot} kept one value"
        return violation_stop(sim) or fitting_stop(
            f"{held}, “{self.chosen}”. Agreement held, because any two quorums share an acceptor, "
            "which reports its vote.",
            f"{held}, because any two quorums overlap.",
            tone="good",
        )

    @stage("Wait for its own value", "The value of {name} was not chosen")
    def retry(self, sim: PaxosRun) -> StoryStop | None:
        if (learned := self.first(notes.Learnt, lambda note: note.data.value == self.own)) is None:
            return None
        self.own_slot = learned.data.slot
        return violation_stop(sim) or fitting_stop(
            f"“{self.own}” was chosen in slot {self.own_slot}. The fault did not lose it, because {self.name} retries "
            "its own value in a later slot.",
            f"{self.name} retried, so its value was chosen in slot {self.own_slot}.",
            tone="good",
        )

    def _is_new_proposal(self, note: Noted[notes.Proposes]) -> bool:
        """Return whether `note` is the proposer's, and of a higher ballot. After a thaw, it may finish an old one."""
        is_own = (note.agent, note.data.slot) == (self.proposer, self.slot)
        return is_own and Ballot(note.data.ballot, self.proposer) > self.accepted


STORIES = Stories(responses=(MissedChoice, Adoption), obstacles=obstacles)
