"""The metrics of the interop scenario, and the observers behind them."""

from engine.base.duration import SECOND
from engine.declarations.decorators import Row, counter, hears, metric, one_of, percentile
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import RETAINED
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.params import MAX_CALLS, InteropParams
from scenarios.interop.queries import counters
from scenarios.interop.queries.cluster import open_arrivals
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


class InteropMetrics(Scenario):
    """The part of the scenario that measures a run."""

    params: InteropParams

    @hears(notes.Submitted)
    def count_tasks(self, sim: InteropRun, noted: Noted[notes.Submitted]) -> None:
        counters.TASKS.add(sim, noted.data.count)

    @hears(notes.Completed)
    def count_completion(self, sim: InteropRun, noted: Noted[notes.Completed]) -> None:
        agent = noted.data.agent
        counters.COMPLETED.add(sim)
        arrived = one_of(Client, sim, noted.agent).workload.arrived_at[noted.data.order]
        counters.LATENCY.add(sim, (noted.time - arrived) / SECOND)
        first_results = sim.meters.tables.setdefault("first results", {})
        if agent not in first_results and len(first_results) < MAX_FIRST_RESULTS:
            first_results[agent] = ()
            sim.note(noted.agent, notes.FirstResult(agent))

    @hears(notes.Executed)
    def count_execution(self, sim: InteropRun, noted: Noted[notes.Executed]) -> None:
        """Count the executions of each step of an order, whichever task or attempt has caused them."""
        executed = noted.data
        counters.EXECUTIONS.add(sim)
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
        counters.REPEATS.add(sim)

    @hears(notes.Resent, notes.CallRetried, notes.RunRetried)
    def count_retry(self, sim: InteropRun, noted: Noted[notes.Resent | notes.CallRetried | notes.RunRetried]) -> None:
        counters.RETRIES.add(sim)

    @hears(notes.MessageDeduplicated, notes.CallDeduplicated)
    def count_deduplication(
        self, sim: InteropRun, noted: Noted[notes.MessageDeduplicated | notes.CallDeduplicated]
    ) -> None:
        counters.DEDUPLICATED.add(sim)

    tasks = counter(counters.TASKS, "tasks that have arrived at the client", row=Row("tasks", place=6))
    completed = counter(
        counters.COMPLETED,
        "tasks whose result the client has received",
        counts_operations=True,
        row=Row("tasks done", place=1, in_summary=False),
    )
    tool_calls = counter(
        counters.TOOL_CALLS,
        "MCP tool calls that agents have made, not counting their retries",
        row=Row("tool calls", place=4),
    )
    tool_executions = counter(counters.EXECUTIONS, "times that a tool has run", row=Row("executions", place=3))

    @metric(theory="1 / (1 − loss), or 1 with deduplication", cumulative=True, row=Row("runs per call", place=5))
    def executions_per_call(self, sim: InteropRun) -> float | None:
        """tool_executions divided by tool_calls"""
        executions = self.tool_executions(sim)
        return executions / self.tool_calls(sim) if executions else None

    repeated_executions = counter(
        counters.REPEATS,
        "tool executions and ACP runs for a step or order that had already run",
        row=Row("repeated", place=7),
    )
    retries = counter(
        counters.RETRIES,
        "A2A messages, tool calls and ACP runs that were sent again after a timeout",
        row=Row("retries", place=2),
    )
    deduplicated = counter(
        counters.DEDUPLICATED,
        "repeated A2A messages and tool calls that a server recognized",
        row=Row("deduplicated", place=8),
    )
    a2a_tasks = counter(
        notes.TaskCreated,
        "tasks that A2A servers have created, including duplicate and rejected ones",
        row=Row("A2A tasks"),
    )
    acp_runs = counter(
        notes.RunFinished, "runs that the legacy agent has finished, including repeated ones", row=Row("ACP runs")
    )
    invalid_signatures = counter(
        notes.BadSignature, "ANP descriptions that the client has rejected", row=Row("bad signature")
    )
    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from a task's arrival at the client to its result",
        open_arrivals=open_arrivals,
        row=Row("latency p95", place=9),
    )
