"""The metrics of Paxos, and the observers that feed them."""

from typing import Any

from engine.base.duration import seconds
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, percentile, sees
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import Chosen, Missing, Truncated
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.proposer import Proposer
from scenarios.paxos.queries import counters
from scenarios.paxos.queries.cluster import open_arrivals, owning_proposer
from scenarios.paxos.queries.run import PaxosRun


class PaxosMetrics(Scenario):
    """The values that are chosen, and what each one costs."""

    params: PaxosParams

    # Observers

    @hears(notes.Begins, notes.Proposes)
    def count_round(self, sim: PaxosRun, noted: Noted[notes.Begins | notes.Proposes]) -> None:
        (counters.BALLOTS if isinstance(noted.data, notes.Begins) else counters.PROPOSALS).add(sim)

    @sees(Missing, Chosen, Truncated)
    def count_catch_up_message(self, sim: PaxosRun, sender: int, message: Any) -> None:
        counters.CATCH_UP_MESSAGES.add(sim)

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
        counters.LAST_LEARNED.per(noted.agent).set(sim, noted.time)
        learners = [agent for agent in sim.agents if isinstance(agent, Learner)]
        if any(learner.id != noted.agent and learner.has_learned(learnt.slot) for learner in learners):
            return
        key = learnt.owner, learnt.number
        slots = {learner.slot_of_value[key] for learner in learners if key in learner.slot_of_value}
        if owning_proposer(sim, learnt.owner) is not None and slots == {learnt.slot}:
            counters.DECIDED.add(sim)
            counters.DECISION_RATE.tick(sim)
        sim.note(noted.agent, notes.Decided(learnt.slot, learnt.value))

    @hears(notes.Learnt)
    def record_decision_time(self, sim: PaxosRun, noted: Noted[notes.Learnt]) -> None:
        """Measure the message delays until the first learner that is not a proposer learns a value."""
        owner = owning_proposer(sim, noted.data.owner)
        if owner is not None and not isinstance(sim.agents[noted.agent], Proposer):
            proposed_at = owner.first_proposed_at.pop(noted.data.number, None)
            if proposed_at is not None and self.params.latency:
                counters.DELAYS.add(sim, seconds(noted.time - proposed_at) / self.params.latency)

    @hears(notes.Done)
    def record_commit_time(self, sim: PaxosRun, noted: Noted[notes.Done]) -> None:
        counters.LATENCY.add(sim, seconds(noted.data.waited))

    # Metrics

    decided = counter(
        counters.DECIDED,
        "values that some agent has learned are chosen",
        unit="values",
        counts_operations=True,
        row=Row("values chosen", place=2),
    )

    @metric(theory="1 without contention", cumulative=True, row=Row("ballots/value", place=4))
    def rounds_per_decision(self, sim: PaxosRun) -> float | None:
        """ballots per chosen value; with a stable leader, each run of phase 2 counts as one"""
        rounds = (counters.PROPOSALS if self.params.has_stable_leader else counters.BALLOTS).value(sim)
        if self.params.variant == "fast":
            rounds += counters.DECIDED.value(sim)
        return _per_decision(sim, rounds)

    @metric(cumulative=True, row=Row("msgs/value", place=6))
    def messages_per_decision(self, sim: PaxosRun) -> float | None:
        """messages per chosen value, excluding catch-up messages"""
        return _per_decision(sim, sim.messages["sent"] - counters.CATCH_UP_MESSAGES.value(sim))

    @metric(
        theory="4 in basic Paxos; 2 in Multi-Paxos, or 3 if forwarded to the leader; 2 in Fast Paxos",
        of=counters.DELAYS.name,
        recent=Ratio.mean_of(counters.DELAYS.name),
        row=Row("delays/value", place=7),
    )
    def delays_per_decision(self, sim: PaxosRun) -> float | None:
        """mean one-way message delays from the first attempt to propose a value until a learner learns it"""
        return counters.DELAYS.mean(sim)

    @metric(cumulative=True, row=Row("collisions"))
    def collisions(self, sim: PaxosRun) -> int:
        """slots whose fast ballot failed because acceptors accepted different values"""
        return len(sim.meters.tables.get("collided", ()))

    preempted = counter(
        notes.Preempted, "ballots abandoned because another proposer had a higher one", row=Row("preempted", place=3)
    )

    commit_latency_p50 = percentile(
        counters.LATENCY.name,
        0.5,
        "median time from when a proposer gets a value until it learns that the value is chosen",
        open_arrivals=open_arrivals,
        row=Row("latency p50", place=5),
    )

    commit_latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from when a proposer gets a value until it learns that the value is chosen",
        open_arrivals=open_arrivals,
        row=Row("latency p95", place=8),
    )

    @live_metric(unit="/s", row=Row("throughput", place=1))
    def decision_rate(self, sim: PaxosRun) -> float:
        """values chosen per second"""
        return counters.DECISION_RATE.value(sim)


def _per_decision(sim: PaxosRun, count: int) -> float | None:
    decided = counters.DECIDED.value(sim)
    return count / decided if decided else None
