"""The metrics of the interop scenario, and the observers behind them."""

from __future__ import annotations

from engine.base.duration import SECOND
from engine.declarations.decorators import counter, hears, metric, one_of, percentile
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import RETAINED
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.params import MAX_CALLS, InteropParams
from scenarios.interop.queries.run import InteropRun

TRACKED_PER_AGENT = 2 * RETAINED  # orders whose executions are counted; more than the servers remember
MAX_FIRST_RESULTS = 8  # agents whose first result is a key event


def _count_recent(sim: InteropRun, table: str, key: int, limit: int) -> int:
    """Count `key` in a table that keeps the newest `limit` keys, and return its new count."""
    counts = sim.meters.tables.setdefault(table, {})
    count = counts[key][0] + 1 if key in counts else 1
    counts[key] = (count,)
    if len(counts) > limit:
        del counts[next(iter(counts))]
    return count


def client_of(sim: InteropRun) -> Client:
    """Return the client, which is the first agent."""
    client = sim.agents[0]
    assert isinstance(client, Client)
    return client


def open_arrivals(sim: InteropRun) -> list[int]:
    """Return when each task arrived (µs) that the client has delegated or queued."""
    workload = client_of(sim).workload
    return [*workload.arrived_at.values(), *[time for times in workload.queued_at.values() for time in times]]


class InteropMetrics(Scenario):
    """The part of the scenario that measures a run."""

    params: InteropParams

    @hears(notes.Submitted)
    def count_tasks(self, sim: InteropRun, noted: Noted[notes.Submitted]) -> None:
        sim.meters.count("tasks", noted.data.count)

    @hears(notes.Completed)
    def count_completion(self, sim: InteropRun, noted: Noted[notes.Completed]) -> None:
        meters, agent = sim.meters, noted.data.agent
        meters.count("completed")
        arrived = one_of(Client, sim, noted.agent).workload.arrived_at[noted.data.order]
        meters.observe("latency", (noted.time - arrived) / SECOND)
        first_results = meters.tables.setdefault("first results", {})
        if agent not in first_results and len(first_results) < MAX_FIRST_RESULTS:
            first_results[agent] = ()
            sim.note(noted.agent, notes.FirstResult(agent))

    @hears(notes.Executed)
    def count_execution(self, sim: InteropRun, noted: Noted[notes.Executed]) -> None:
        """Count the executions of each step of an order, whichever task or attempt has caused them."""
        executed = noted.data
        sim.meters.count("executions")
        key = executed.order * MAX_CALLS + executed.step
        executions = _count_recent(sim, f"executions for {executed.caller}", key, TRACKED_PER_AGENT * self.params.calls)
        if executions > 1:
            sim.note(noted.agent, notes.ExecutedAgain(executed.tool, executed.order, executed.step, executions))

    @hears(notes.RunFinished)
    def count_run(self, sim: InteropRun, noted: Noted[notes.RunFinished]) -> None:
        """Count the ACP runs of each order, which the run's input names."""
        text = noted.data.text
        runs = _count_recent(sim, "runs", int.from_bytes(text.encode()), TRACKED_PER_AGENT)
        if runs > 1:
            sim.note(noted.agent, notes.RanAgain(text, runs))

    @hears(notes.ExecutedAgain, notes.RanAgain)
    def count_repeat(self, sim: InteropRun, noted: Noted[notes.ExecutedAgain | notes.RanAgain]) -> None:
        sim.meters.count("repeats")

    @hears(notes.Resent, notes.CallRetried, notes.RunRetried)
    def count_retry(self, sim: InteropRun, noted: Noted[notes.Resent | notes.CallRetried | notes.RunRetried]) -> None:
        sim.meters.count("retries")

    @hears(notes.MessageDeduplicated, notes.CallDeduplicated)
    def count_deduplication(
        self, sim: InteropRun, noted: Noted[notes.MessageDeduplicated | notes.CallDeduplicated]
    ) -> None:
        sim.meters.count("deduplicated")

    tasks = counter("tasks", "tasks that have arrived at the client")
    completed = counter("completed", "tasks whose result the client has received", counts_operations=True)
    tool_calls = counter(notes.Called, "MCP tool calls that agents have made, not counting their retries")
    tool_executions = counter("executions", "times that a tool has run")

    @metric(theory="1 / (1 − loss), or 1 with deduplication", cumulative=True)
    def executions_per_call(self, sim: InteropRun) -> float | None:
        """tool_executions divided by tool_calls"""
        executions = self.tool_executions(sim)
        return executions / self.tool_calls(sim) if executions else None

    repeated_executions = counter("repeats", "tool executions and ACP runs for a step or order that had already run")
    retries = counter("retries", "A2A messages, tool calls and ACP runs that were sent again after a timeout")
    deduplicated = counter("deduplicated", "repeated A2A messages and tool calls that a server recognized")
    a2a_tasks = counter(notes.TaskCreated, "tasks that A2A servers have created, including duplicate and rejected ones")
    acp_runs = counter(notes.RunFinished, "runs that the legacy agent has finished, including repeated ones")
    invalid_signatures = counter(notes.BadSignature, "ANP descriptions that the client has rejected")
    latency_p95 = percentile(
        "latency",
        0.95,
        "95th percentile of the time from a task's arrival at the client to its result",
        open_arrivals=open_arrivals,
    )
