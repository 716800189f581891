"""The invariants of Paxos."""

from collections.abc import Iterator
from typing import Any

from engine.base.bounded import Recent
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Work
from engine.runtime.trace.trace import Noted
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import NO_OP, Value
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.proposer import MAX_BACKOFF_DOUBLINGS, Proposer
from scenarios.paxos.queries import counters
from scenarios.paxos.queries.cluster import open_arrivals, owning_proposer, remaining_work
from scenarios.paxos.queries.quorums import CHECKED_SLOTS, proves_value_chosen, value_of
from scenarios.paxos.queries.run import PaxosRun

OVERDUE_TIMEOUTS = 10  # A value is overdue after the longest backoff and this many quorum timeouts.


def measure_work(sim: PaxosRun) -> Work:
    """Count the chosen values that a learner knows, and those that running proposers hold or no learner knows yet."""
    proposers, chosen = sim.alive(Proposer), counters.DECIDED.value(sim)
    learners = [agent for agent in sim.agents if isinstance(agent, Learner)]
    known = max([one.first_unchosen for one in learners if not isinstance(one, Proposer)])
    unknown = min(chosen, max([one.first_unchosen for one in learners]) - known)
    waiting = unknown + sum([len(proposer.waiting) for proposer in proposers])
    return Work("value", "learned", chosen - unknown, waiting, delay=counters.LATENCY.name, open_arrivals=open_arrivals)


class PaxosInvariants(Scenario):
    """The requirements of consensus (§2.1), and the rules that they depend on."""

    params: PaxosParams

    @safety(notes.Votes, notes.Learnt)
    def agreement(self, sim: PaxosRun, noted: Noted[notes.Votes | notes.Learnt], memory: dict[Any, Any]) -> str:
        """only one value is ever chosen in a slot"""
        slot = noted.data.slot
        value = value_of(sim, noted)
        if memory.get(slot) == value or not proves_value_chosen(sim, noted, memory):
            return ""
        first = memory.setdefault(slot, value)
        memory.pop(slot - CHECKED_SLOTS, None)
        if first == value:
            return ""
        event = f"{sim.names[noted.agent]} learned" if isinstance(noted.data, notes.Learnt) else "a quorum accepted"
        return f"slot {slot}: {event} “{value}”, but “{first}” was already chosen"

    @safety(notes.Votes, notes.Learnt)
    def validity(self, sim: PaxosRun, noted: Noted[notes.Votes | notes.Learnt], memory: dict[Any, Any]) -> str:
        """only a value that has been proposed may be chosen"""
        value = value_of(sim, noted)
        if _was_submitted(sim, value) or not proves_value_chosen(sim, noted, memory):
            return ""
        return f"“{value}” was chosen but never proposed"

    @safety(notes.Promised, notes.Votes, of_correct=True)
    def promises_kept(self, sim: PaxosRun, noted: Noted[notes.Promised | notes.Votes], memory: dict[Any, Any]) -> str:
        """a correct acceptor never promises or accepts a ballot lower than one it has promised or accepted (P1a)"""
        slot = noted.data.slot
        ballot = noted.data.ballot, noted.data.owner
        if noted.agent not in memory:
            memory[noted.agent] = Recent(CHECKED_SLOTS)
        highest = max(ballot, memory[noted.agent].get(slot, ballot))
        memory[noted.agent].put(slot, highest)
        if ballot == highest:
            return ""
        return (
            f"slot {slot}: {sim.names[noted.agent]} broke its promise for ballot {highest[0]}:{sim.name_of(highest[1])}"
        )

    @safety(notes.Begins, notes.Done, of_correct=True)
    def no_value_dropped(self, sim: PaxosRun, noted: Noted[notes.Begins | notes.Done], memory: dict[Any, Any]) -> str:
        """a proposer keeps each of its values until it learns that the value is chosen"""
        proposer = one_of(Proposer, sim, noted.agent)
        done = memory[proposer.id] = memory.get(proposer.id, 0) + isinstance(noted.data, notes.Done)
        dropped = proposer.values_created - done - len(proposer.waiting)
        return f"{proposer.name} has dropped {dropped} of its {proposer.values_created} values" if dropped > 0 else ""

    @durability
    def state_is_durable(self, sim: PaxosRun, agent: Agent) -> Iterator[str]:
        """an acceptor keeps its promises and accepted proposals in a crash, and a proposer its values (§2.5)"""
        if isinstance(agent, Acceptor):
            yield f"its promise for ballot {agent.promised_all_slots.round} in all slots"
            yield from [f"its promise for ballot {one.round} in slot {slot}" for slot, one in agent.promised.items()]
            for slot, (ballot, value) in agent.accepted.items():
                yield f"its vote for “{value}” in ballot {ballot.round} of slot {slot}"
        elif isinstance(agent, Proposer):
            yield from [f"its value “{value}”" for value in agent.waiting.values()]

    @liveness(work=measure_work)
    def all_chosen(self, sim: PaxosRun) -> str:
        """every value is eventually chosen and learned"""
        if not sim.alive(Proposer) and any(agent.has_work for agent in sim.agents if isinstance(agent, Proposer)):
            return "all proposers are down"
        return remaining_work(sim) if self.params.request_limit else self._describe_overdue(sim)

    def _describe_overdue(self, sim: PaxosRun) -> str:
        """Name a proposer that has waited, without learning of any chosen value, for longer than backoff and timeouts
        explain. Losing slot after slot to other proposers does not count: Paxos does not promise fairness."""
        for proposer in sim.alive(Proposer):
            max_backoff = round(proposer.max_backoff * 2**MAX_BACKOFF_DOUBLINGS)
            waited = sim.now - min(proposer.submitted_at.values(), default=sim.now)
            since_progress = sim.now - counters.LAST_LEARNED.per(proposer.id).value(sim, 0)
            if min(waited, since_progress) > max_backoff + OVERDUE_TIMEOUTS * proposer.quorum_timeout:
                return f"a value of {proposer.name} is overdue"
        return ""


def _was_submitted(sim: PaxosRun, value: Value) -> bool:
    """Return whether `value` is a no-op or one of its owner's values."""
    owner = owning_proposer(sim, value.owner)
    if owner is None or not 0 < value.number <= owner.values_created:
        return value == NO_OP
    slot = owner.slot_of_value.get((owner.id, value.number), 0)
    original = owner.waiting.get(value.number) or owner.chosen.get(slot)
    is_truncated = original is None and owner.first_slot > 1  # so it cannot be compared
    return is_truncated or original == value
