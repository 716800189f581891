"""Multi-Paxos: a leader runs phase 1 once for all future slots, so each value needs only phase 2 (§3).

Flexible Paxos (Howard, Malkhi & Spiegelman 2016) uses the same proposer, with a smaller quorum for phase 2.
"""

from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.messages import NO_OP, Accepted, Ask, Value
from scenarios.paxos.protocol.proposer import IDLE, LEADING, PREPARING, Proposals, Proposer, highest_value


class MultiProposer(Proposer):
    """A proposer that leads, or forwards its values to the leader. It takes over if they are not chosen in time."""

    def on_start(self) -> None:
        super().on_start()
        if self.id == self.leader and self.phase == IDLE:
            self.prepare(self.first_unchosen)

    def start_phase2(self, accepted: dict[int, Proposals]) -> None:
        """Become the leader. Propose again each value that may be chosen, and fill the gaps with no-ops."""
        self.phase = LEADING
        self.leader = self.id
        self.failed_ballots = 0
        self.proposed = {}
        self.forwarded = []
        self.ctx.note(notes.Leads(self.ballot.round))
        # No value can be chosen beyond the slots that the promises report.
        self.highest_slot = max([self.first_unchosen - 1, *accepted])
        for slot in range(self.slot, self.highest_slot + 1):
            if not self.has_learned(slot):
                self.propose(slot, self.ballot, highest_value(accepted[slot]) if slot in accepted else NO_OP)
        self.propose_new_values()

    def propose_new_values(self) -> None:
        """Propose each new value in the next free slot, or forward it to the leader."""
        if self.phase == LEADING:
            for value in self.new_values():
                self.propose(self.highest_slot + 1, self.ballot, value)
        elif self.phase == IDLE and self.leader != self.id:
            self.forward_to_leader(self.new_values())
        else:
            super().propose_new_values()

    def forward_to_leader(self, values: list[Value]) -> None:
        """Send `values` to the leader, and wait for them to be chosen."""
        for value in values:
            self.record_first_attempt(value)
            self.ctx.send(self.leader, Ask(value))
            self.forwarded.append(value)
        if values:
            self.start_timeout()

    def on_ask(self, sender: int, ask: Ask) -> None:
        """Take on a forwarded value. A proposer that is not leading drops it, and the sender times out."""
        key = ask.value.owner, ask.value.number
        if self.phase != IDLE and key not in self.slot_of_value:
            self.values_of_others[key] = ask.value
            self.propose_new_values()

    def on_accepted(self, acceptor: int, accepted: Accepted) -> None:
        self.track_leader(accepted.ballot)
        super().on_accepted(acceptor, accepted)

    def finish_slot(self, slot: int, value: Value) -> None:
        if self.phase != PREPARING and self.forwarded[:1] == [value]:
            self.ctx.cancel_timer("timeout")  # The next forwarded value gets a full timeout.
        self.forwarded = [other for other in self.forwarded if other != value]
        self.values_of_others.pop((value.owner, value.number), None)
        super().finish_slot(slot, value)

    def finish_ballot(self, chosen_slot: int) -> None:
        """Keep the ballot, which covers all slots. Cancel a planned takeover, because the leader is making progress."""
        if self.phase == IDLE:
            self.reset_backoff()

    def catch_up(self) -> None:
        """Count a slot as stalled only if it was already open at the previous catch-up."""
        super().catch_up()
        if self.first_unchosen > self.highest_slot:
            self.stalled_slot = 0

    def yield_to_rival(self, rival: int) -> None:
        """Accept `rival` as the leader, and forward the waiting values to it."""
        self.phase = IDLE
        self.leader = rival
        self.proposed = {}
        self.values_of_others = {}
        self.ctx.cancel_timer("timeout")
        self.propose_new_values()
        if self.forwarded:  # Values that were forwarded before the ballot may have been lost.
            self.start_timeout()

    def abandon_ballot(self) -> None:
        super().abandon_ballot()
        self.forwarded = []
