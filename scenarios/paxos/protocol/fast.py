"""Fast Paxos (L. Lamport, Fast Paxos, 2006).

Proposers skip phase 1 and send their values straight to the acceptors, in a ballot that they all share. If values
collide in a slot, the leader recovers with a classic ballot.
"""

from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.messages import FAST_BALLOT, NO_OP, Accepted, Value
from scenarios.paxos.protocol.proposer import IDLE, Proposer


class FastProposer(Proposer):
    """A proposer that starts each slot with the fast ballot. A value stays in its slot until that slot is chosen."""

    durable = (*Proposer.durable, "proposed")

    def propose_new_values(self) -> None:
        for value in self.new_values():
            self.propose(self.highest_slot + 1, FAST_BALLOT, value)

    def on_accepted(self, acceptor: int, accepted: Accepted) -> None:
        """Count the acceptance, and start recovery if it reveals a collision."""
        slot = accepted.slot
        is_fast = accepted.ballot == FAST_BALLOT
        if not is_fast:
            self.track_leader(accepted.ballot)
        super().on_accepted(acceptor, accepted)
        if is_fast and slot in self.votes and slot not in self.collided_slots and self.has_collision(slot):
            self.ctx.note(notes.Split(slot))
            self.collided_slots.append(slot)
            self.recover_from_collision()

    def has_collision(self, slot: int) -> bool:
        """Return whether no value can reach a fast quorum in `slot`, even with all the remaining acceptors."""
        counts = [len(acceptors) for (ballot, _), acceptors in self.votes[slot].items() if ballot == FAST_BALLOT]
        remaining = self.params.acceptors - sum(counts)
        return max(counts) + remaining < self.params.fast_quorum

    def recover_from_collision(self) -> None:
        """On the leader, start a classic ballot for the first slot whose fast ballot failed (Fast Paxos §3.2)."""
        self.collided_slots = [slot for slot in self.collided_slots if not self.has_learned(slot)]
        if self.collided_slots and self.leader == self.id and self.phase == IDLE:
            self.prepare(min(self.collided_slots))

    def own_value(self) -> Value:
        return self.proposed.get(self.slot, NO_OP)

    def finish_slot(self, slot: int, value: Value) -> None:
        super().finish_slot(slot, value)
        self.recover_from_collision()

    def handle_timeout(self) -> None:
        self.collided_slots = sorted({*self.collided_slots, *self.proposed})
        super().handle_timeout()

    def abandon_ballot(self) -> None:
        self.phase = IDLE
