"""Queries over all agents, which the metrics, the invariants and the end condition share."""

from engine.declarations.agent import Agent
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import Accept, Accepted
from scenarios.paxos.protocol.proposer import LEADING, Proposer
from scenarios.paxos.queries.run import PaxosRun


def is_leader(sim: PaxosRun, agent: Agent) -> bool:
    """Return whether `agent` is a proposer that has completed phase 1 for all future slots."""
    return isinstance(agent, Proposer) and agent.phase == LEADING


def owning_proposer(sim: PaxosRun, agent: int) -> Proposer | None:
    """Return the proposer with the id `agent`, or None for the owner of a no-op or of a forged value."""
    owner = sim.agents[agent] if 0 <= agent < len(sim.agents) else None
    return owner if isinstance(owner, Proposer) else None


def open_arrivals(sim: PaxosRun) -> list[int]:
    """Return when (µs) the running proposers got the values that they still wait for."""
    return [time for proposer in sim.alive(Proposer) for time in proposer.submitted_at.values()]


def remaining_work(sim: PaxosRun) -> str:
    """Name a running agent that still has values to propose or to learn, or return an empty string."""
    is_alive = sim.lifecycle.is_alive
    for agent in sim.agents:  # This runs after every event, and usually returns at the first agent.
        if isinstance(agent, Proposer) and is_alive(agent.id) and agent.has_work:
            return f"{agent.name} still has values to propose"
    last_slot = _last_slot_to_learn(sim)
    for learner in sim.alive(Learner):
        if not isinstance(learner, Proposer) and learner.first_unchosen <= last_slot:
            return f"{learner.name} has not learned every value yet"
    return ""


def _last_slot_to_learn(sim: PaxosRun) -> int:
    """Return the highest slot that is known to be chosen, or else in use while that can still be decided.

    A value that only a minority has accepted is never chosen unless a running proposer hears of its slot.
    """
    learners = sim.alive(Learner)
    chosen = max([max(one.chosen, default=one.first_unchosen - 1) for one in learners], default=0)
    in_use = max([one.highest_slot for one in learners], default=0)
    if in_use <= chosen or any(one.highest_slot > chosen for one in sim.alive(Proposer)):
        return max(in_use, chosen)
    in_flight = (event[MESSAGE] for event in sim.calendar if event[KIND] in IN_FLIGHT)
    return in_use if any(isinstance(one, Accept | Accepted) for one in in_flight) else chosen
