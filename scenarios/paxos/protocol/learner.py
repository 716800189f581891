"""The learner (§2.3)."""

from collections.abc import Hashable
from typing import ClassVar

from engine.declarations.display import AgentDisplay, Field
from scenarios.paxos.protocol import former_names, notes
from scenarios.paxos.protocol.messages import Accepted, Ballot, Chosen, Missing, Truncated, Value
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.participant import Participant, entries_from_slot

CATCH_UP_BATCH_SLOTS = 32
CATCH_UP_INTERVAL_TIMEOUTS = 2


class Learner(Participant):
    """A learner. It counts Accepted messages, and periodically asks another learner for the values it has missed."""

    durable: ClassVar[tuple[str, ...]] = ("chosen", "slot_of_value", "first_unchosen", "highest_slot", "first_slot")
    display = AgentDisplay(
        Field("chosen", "slots whose chosen value it stores", count=True),
        Field("firstUnchosen", "the first slot not known to be chosen", "first_unchosen"),
        Field("highestSlot", "the highest slot that it has seen in use", "highest_slot"),
        Field("openSlots", "slots with acceptances, but no quorum yet", lambda agent: sorted(agent.votes)),
        Field("firstSlot", "the first slot that is not truncated", "first_slot"),
        timers={"catch up": "catch-up interval"},
    )

    def __init__(self, params: PaxosParams) -> None:
        super().__init__(params)
        self.chosen: dict[int, Value] = {}  # by slot
        self.slot_of_value: dict[tuple[int, int], int] = {}  # by the value's owner and number
        self.first_unchosen = 1  # the first slot that it does not know to be chosen
        self.highest_slot = 0  # the highest slot that it has seen in use
        self.votes: dict[int, dict[tuple[Ballot, Value], list[int]]] = {}  # by slot and proposal: the acceptors

    @property
    def quorum_timeout(self) -> int:
        """The time in µs within which a quorum is expected to respond."""
        return self.params.quorum_timeout

    def on_start(self) -> None:
        self.schedule_catch_up()

    def on_timer(self, name: Hashable) -> None:
        if name == "catch up":
            if not self.ctx.is_enough:
                self.catch_up()
            self.schedule_catch_up()  # Even an idle run may resume when a proposer restarts.

    # Learning a chosen value

    def on_accepted(self, acceptor: int, accepted: Accepted) -> None:
        """Count the acceptance. A value is chosen once a quorum has accepted it in the same ballot."""
        slot = accepted.slot
        self.highest_slot = max(self.highest_slot, slot)
        if self.has_learned(slot):
            return
        acceptors = self.votes.setdefault(slot, {}).setdefault((accepted.ballot, accepted.value), [])
        if acceptor not in acceptors:
            acceptors.append(acceptor)
        if len(acceptors) >= self.params.quorum_to_choose(accepted.ballot):
            self.learn(slot, accepted.value)

    def has_learned(self, slot: int) -> bool:
        """Return whether this learner knows that a value is chosen in `slot`."""
        return slot in self.chosen or 0 < slot < self.first_slot

    def learn(self, slot: int, value: Value) -> None:
        """Record that `value` is chosen in `slot`, and truncate the log once it has twice `retain` slots."""
        if self.has_learned(slot):
            return
        self.chosen[slot] = value
        self.highest_slot = max(self.highest_slot, slot)
        self.slot_of_value.setdefault((value.owner, value.number), slot)
        self.votes.pop(slot, None)
        self.advance_first_unchosen()
        self.ctx.note(notes.Learnt(slot, value.text, value.owner, value.number))
        self.after_learning(slot, value)
        if 0 < 2 * self.params.retain <= self.first_unchosen - self.first_slot:
            self.truncate_log(self.first_unchosen - self.params.retain)
            self.multicast(self.acceptors, Truncated(self.first_slot))

    def advance_first_unchosen(self) -> None:
        while self.first_unchosen in self.chosen:
            self.first_unchosen += 1

    def after_learning(self, slot: int, value: Value) -> None:
        """React to a newly learned value. Proposers override this."""

    # Catching up after message loss

    def schedule_catch_up(self) -> None:
        self.ctx.set_timer("catch up", CATCH_UP_INTERVAL_TIMEOUTS * self.quorum_timeout)

    def catch_up(self) -> None:
        """Ask a random learner or proposer for the chosen values that this learner lacks."""
        peers = self.ctx.peers("proposer") + self.ctx.peers("learner")
        if peers:
            self.ctx.send(self.rng.choice(peers), Missing(self.first_unchosen))

    def on_missing(self, sender: int, missing: Missing) -> None:
        """Send one batch of chosen values."""
        if self.reject_if_truncated(sender, missing.slot):
            return
        batch_end = missing.slot + CATCH_UP_BATCH_SLOTS - 1
        for slot in range(missing.slot, min(batch_end, self.highest_slot) + 1):
            if slot in self.chosen:
                self.ctx.send(sender, Chosen(slot, self.chosen[slot], more=slot == batch_end))

    def on_chosen(self, sender: int, chosen: Chosen) -> None:
        if chosen.more and not self.has_learned(chosen.slot):
            self.ctx.send(sender, Missing(chosen.slot + 1))
        self.learn(chosen.slot, chosen.value)

    # Log truncation

    def on_truncated(self, sender: int, truncated: Truncated) -> None:
        """Skip slots that the others have discarded. A real system would install a snapshot here."""
        if truncated.slot > self.first_unchosen:
            self.truncate_log(truncated.slot)

    def truncate_log(self, first_slot: int) -> None:
        """Discard the slots before `first_slot`, all of which are chosen."""
        self.first_slot = first_slot
        self.chosen = entries_from_slot(self.chosen, first_slot)
        self.votes = entries_from_slot(self.votes, first_slot)
        self.slot_of_value = {value: slot for value, slot in self.slot_of_value.items() if slot >= first_slot}
        self.highest_slot = max(self.highest_slot, first_slot - 1)
        self.first_unchosen = max(self.first_unchosen, first_slot)
        self.advance_first_unchosen()

    renamed_attributes = former_names.LEARNER
