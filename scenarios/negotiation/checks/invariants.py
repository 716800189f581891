"""The invariants of the negotiation scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.formatting import format_percent
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.negotiation.checks.metrics import open_arrivals
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import format_amount
from scenarios.negotiation.protocol.banker import Banker, completion_order
from scenarios.negotiation.protocol.bargaining import SECOND_PROPOSER, Bargainer
from scenarios.negotiation.protocol.configuration import Configuration
from scenarios.negotiation.protocol.params import NegotiationParams
from scenarios.negotiation.protocol.process import Process
from scenarios.negotiation.queries import counters
from scenarios.negotiation.queries.run import NegotiationRun
from scenarios.negotiation.queries.wait_for import current_deadlocks

OVERDUE_FACTOR = 10  # an endless run reports a job that takes this many times as long as it should
SHARE_TOLERANCE = 1e-9


def measure_work(sim: NegotiationRun) -> Work | None:
    """Count the jobs, meals or deals. Processes with fixed demands complete nothing."""
    params, done = sim.params, counters.FINISHED.value(sim)
    if params.has_demands:
        return None
    if params.mode == "bargaining":
        return Work("deal", "concluded", done, int(any(one.has_work for one in sim.alive(Bargainer))))
    waiting = sum([process.job is not None for process in sim.alive(Process)])
    noun = "job" if params.mode == "resources" else "meal"
    harms = (
        Harm(noun, "aborted", counters.VICTIMS.value(sim)),
        Harm("lease", "expired", counters.EXPIRED_LEASES.value(sim)),
    )
    return Work(
        noun,
        "finished",
        done,
        waiting,
        10 * params.hold,
        harms,
        delay=counters.WAITING.name,
        open_arrivals=open_arrivals,
        delay_labels=("wait for a grant", "wait"),
    )


class NegotiationInvariants(Scenario):
    """The part of the scenario that checks a run."""

    params: NegotiationParams
    configuration: Configuration

    @safety(notes.Acquired, notes.Resized)
    def no_over_allocation(
        self, sim: NegotiationRun, noted: Noted[notes.Acquired | notes.Resized], memory: dict[Any, Any]
    ) -> str:
        """running processes with valid leases never hold more of a resource than there is"""
        for resource in noted.data.amounts:
            # A process that has stopped using a resource can start again only with one of these notes.
            candidates = {*memory.get(resource, ()), noted.agent}
            in_use = {one: amount for one in sorted(candidates) if (amount := self._held_by(sim, one, resource))}
            memory[resource] = list(in_use)
            capacity = self.configuration.capacity[resource]
            if sum(in_use.values()) > capacity and (violation := self._over_allocation(sim, resource, in_use)):
                return violation + sim.holds.clock_hint
        return ""

    def _held_by(self, sim: NegotiationRun, agent: int, resource: str) -> int:
        process = sim.agents[agent]
        assert isinstance(process, Process)
        holding = process.holdings.get(self.configuration.directory.owners[resource])
        return 0 if holding is None else holding.amounts.get(resource, 0)

    def _over_allocation(self, sim: NegotiationRun, resource: str, held: dict[int, int]) -> str:
        """Describe the violation, if the amounts `held` are too much without those of dead or expired holders."""
        owner, capacity = self.configuration.directory.owners[resource], self.configuration.capacity[resource]
        users = [one for one in sim.alive(Process) if one.id in held and one.may_use(one.holdings[owner])]
        in_use = sum([held[user.id] for user in users])
        if in_use <= capacity:
            return ""
        names = abbreviate_list([user.name for user in users])
        return f"{names} hold {format_amount(in_use)} of {resource}, whose capacity is {format_amount(capacity)}"

    @safety(notes.Acquired)
    def safe_state(self, sim: NegotiationRun, noted: Noted[notes.Acquired], memory: dict[Any, Any]) -> str:
        """with the banker, the processes can always finish in some order, even if each needs its whole claim"""
        if self.params.policy != "banker":
            return NOT_CHECKED
        banker = sim.agents[self.configuration.processes]
        assert isinstance(banker, Banker)
        holders = [session for session in banker.table.sessions.values() if session.held]
        can_finish = {session.process for session in completion_order(banker.table.free, holders)}
        stuck = [sim.names[session.process] for session in holders if session.process not in can_finish]
        return f"the state is unsafe: {abbreviate_list(stuck)} may never be able to finish" if stuck else ""

    @safety(notes.Agreed, notes.Confirmed)
    def same_division(
        self, sim: NegotiationRun, noted: Noted[notes.Agreed | notes.Confirmed], memory: dict[Any, Any]
    ) -> str:
        """both bargainers conclude a deal in the same round, and their shares add up to 1"""
        first, second = [agent.agreement for agent in sim.agents[: SECOND_PROPOSER + 1] if isinstance(agent, Bargainer)]
        if first is None or second is None or first.deal != second.deal:
            return NOT_CHECKED
        if first.round == second.round and abs(first.share + second.share - 1) < SHARE_TOLERANCE:
            return ""
        return (
            f"in deal {first.deal}, a takes {format_percent(first.share)} from round {first.round} "
            f"and b takes {format_percent(second.share)} from round {second.round}"
        )

    @safety(notes.JobStarted, notes.Finished)
    def each_job_once(
        self, sim: NegotiationRun, noted: Noted[notes.JobStarted | notes.Finished], memory: dict[Any, Any]
    ) -> str:
        """a process finishes each job once, and starts no other job until then"""
        had_job = memory.get(noted.agent, False)
        has_job = memory[noted.agent] = isinstance(noted.data, notes.JobStarted)
        if has_job != had_job:
            return ""
        return f"{sim.names[noted.agent]} {'drops an unfinished job' if has_job else 'finishes a job twice'}"

    @safety(notes.Agreed, notes.Confirmed)
    def each_deal_once(
        self, sim: NegotiationRun, noted: Noted[notes.Agreed | notes.Confirmed], memory: dict[Any, Any]
    ) -> str:
        """a bargainer concludes each deal once, in order"""
        bargainer = one_of(Bargainer, sim, noted.agent)
        assert bargainer.agreement is not None
        deal = bargainer.agreement.deal
        due = memory[bargainer.id] = memory.get(bargainer.id, 0) + 1
        return "" if deal == due else f"{bargainer.name} concludes deal {deal} instead of deal {due}"

    @durability
    def state_is_durable(self, sim: NegotiationRun, agent: Agent) -> Iterator[str]:
        """a process keeps its job and the job's rank in a crash, and a bargainer its offer and its last agreement"""
        if isinstance(agent, Process) and agent.job is not None:
            yield f"its job number {agent.jobs_started}"
            yield f"the rank of its job, {agent.rank}"
        elif isinstance(agent, Bargainer):
            if agent.offer is not None:
                yield f"its offer in round {agent.round} of deal {agent.deal}"
            if agent.agreement is not None:
                yield f"its agreement on deal {agent.agreement.deal}"

    @liveness
    def deadlocks_end(self, sim: NegotiationRun) -> str:
        """every deadlock is eventually broken"""
        members = [sim.names[process] for knot in current_deadlocks(sim) for process in sorted(knot)]
        return f"{abbreviate_list(members)} are deadlocked" if members else ""

    @liveness(work=measure_work)
    def jobs_finish(self, sim: NegotiationRun) -> str:
        """every running process eventually finishes its jobs; in an endless run, none is overdue"""
        if self.params.has_demands:
            return ""
        if self.is_endless:
            params = self.params
            limit = OVERDUE_FACTOR * (params.agents * params.hold + params.lease) * SECOND
            started_at = sim.meters.tables.get("job started at", {})
            overdue = [one.name for one in sim.alive(Process) if one.job and sim.now - started_at[one.id][0] > limit]
            return f"overdue jobs at {abbreviate_list(overdue)}" if overdue else ""
        unfinished = [process.name for process in sim.alive(Process) if process.has_work]
        done = plural(counters.FINISHED.value(sim), "job")
        return f"unfinished jobs at {abbreviate_list(unfinished)}, with {done} done" if unfinished else ""

    @liveness
    def bargainers_agree(self, sim: NegotiationRun) -> str:
        """the bargainers eventually conclude every deal; in an endless run, neither is left with a rejected offer"""
        for bargainer in sim.alive(Bargainer):
            if bargainer.round > 1 if self.is_endless else bargainer.has_work:
                return f"{bargainer.name} has not concluded deal {bargainer.deal}"
        return ""
