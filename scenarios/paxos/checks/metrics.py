"""The metrics of Paxos, and the observers that feed them."""

from __future__ import annotations

from typing import Any

from engine.base.duration import seconds
from engine.declarations.decorators import (
    hears,
    live_metric,
    metric,
    percentile,
    sees,
)
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import Chosen, Missing, Truncated
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.proposer import Proposer
from scenarios.paxos.queries.cluster import open_arrivals, owning_proposer
from scenarios.paxos.queries.run import PaxosRun


class PaxosMetrics(Scenario):
    """The values that are chosen, and what each one costs."""

    params: PaxosParams

    # Observers

    @hears(notes.Begins, notes.Proposes, notes.Preempted)
    def count_note(self, sim: PaxosRun, noted: Noted[notes.Begins | notes.Proposes | notes.Preempted]) -> None:
        sim.meters.count(noted.kind)

    @sees(Missing, Chosen, Truncated)
    def count_catch_up_message(self, sim: PaxosRun, sender: int, message: Any) -> None:
        sim.meters.count("catch-up messages")

    @hears(notes.Split)
    def count_collision(self, sim: PaxosRun, noted: Noted[notes.Split]) -> None:
        collided = sim.meters.tables.setdefault("collided", {})
        if noted.data.slot not in collided:
            collided[noted.data.slot] = ()
            sim.note(noted.agent, notes.Collision(noted.data.slot))

    @hears(notes.Learnt)
    def count_decision(self, sim: PaxosRun, noted: Noted[notes.Learnt]) -> None:
        """Count a value when the first agent learns it. A value that is chosen in two slots counts once."""
        learnt = noted.data
        sim.meters.gauge(f"last learned {noted.agent}", noted.time)
        learners = [agent for agent in sim.agents if isinstance(agent, Learner)]
        if any(learner.id != noted.agent and learner.has_learned(learnt.slot) for learner in learners):
            return
        key = learnt.owner, learnt.number
        slots = {learner.slot_of_value[key] for learner in learners if key in learner.slot_of_value}
        if owning_proposer(sim, learnt.owner) is not None and slots == {learnt.slot}:
            sim.meters.count("decided")
            sim.meters.tick("decided", noted.time)
        sim.note(noted.agent, notes.Decided(learnt.slot, learnt.value))

    @hears(notes.Learnt)
    def record_decision_time(self, sim: PaxosRun, noted: Noted[notes.Learnt]) -> None:
        """Measure the message delays until the first learner that is not a proposer learns a value."""
        owner = owning_proposer(sim, noted.data.owner)
        if owner is not None and not isinstance(sim.agents[noted.agent], Proposer):
            proposed_at = owner.first_proposed_at.pop(noted.data.number, None)
            if proposed_at is not None and self.params.latency:
                sim.meters.observe("delays", seconds(noted.time - proposed_at) / self.params.latency)

    @hears(notes.Done)
    def record_commit_time(self, sim: PaxosRun, noted: Noted[notes.Done]) -> None:
        sim.meters.observe("latency", seconds(noted.data.waited))

    # Metrics

    @metric(unit="values", cumulative=True, counts_operations=True)
    def decided(self, sim: PaxosRun) -> int:
        """values that some agent has learned are chosen"""
        return sim.meters.value("decided")

    @metric(theory="1 without contention", cumulative=True)
    def rounds_per_decision(self, sim: PaxosRun) -> float | None:
        """ballots per chosen value; with a stable leader, each run of phase 2 counts as one"""
        rounds = sim.meters.value("proposes" if self.params.has_stable_leader else "begins")
        if self.params.variant == "fast":
            rounds += sim.meters.value("decided")
        return _per_decision(sim, rounds)

    @metric(cumulative=True)
    def messages_per_decision(self, sim: PaxosRun) -> float | None:
        """messages per chosen value, excluding catch-up messages"""
        return _per_decision(sim, sim.messages["sent"] - sim.meters.value("catch-up messages"))

    @metric(
        theory="4 in basic Paxos; 2 in Multi-Paxos, or 3 if forwarded to the leader; 2 in Fast Paxos",
        of="delays",
        recent=Ratio.mean_of("delays"),
    )
    def delays_per_decision(self, sim: PaxosRun) -> float | None:
        """mean one-way message delays from the first attempt to propose a value until a learner learns it"""
        delays = sim.meters.distributions.get("delays")
        return None if delays is None else delays.mean

    @metric(cumulative=True)
    def collisions(self, sim: PaxosRun) -> int:
        """slots whose fast ballot failed because acceptors accepted different values"""
        return len(sim.meters.tables.get("collided", ()))

    @metric(cumulative=True)
    def preempted(self, sim: PaxosRun) -> int:
        """ballots abandoned because another proposer had a higher one"""
        return sim.meters.value("preempted")

    commit_latency_p50 = percentile(
        "latency",
        0.5,
        "median time from when a proposer gets a value until it learns that the value is chosen",
        open_arrivals=open_arrivals,
    )

    commit_latency_p95 = percentile(
        "latency",
        0.95,
        "95th percentile of the time from when a proposer gets a value until it learns that the value is chosen",
        open_arrivals=open_arrivals,
    )

    @live_metric(unit="/s")
    def decision_rate(self, sim: PaxosRun) -> float:
        """values chosen per second"""
        return sim.meters.rate("decided", sim.now)


def _per_decision(sim: PaxosRun, count: int) -> float | None:
    decided = sim.meters.value("decided")
    return count / decided if decided else None
