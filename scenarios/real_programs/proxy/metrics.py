"""The metrics of proxied traffic."""

from typing import Any

from engine.base.duration import seconds
from engine.declarations.counters import Count
from engine.declarations.decorators import Row, counter, hears, percentile
from engine.declarations.scenario import Scenario
from scenarios.real_programs.proxy import counters
from scenarios.real_programs.proxy.endpoint import Endpoint
from scenarios.real_programs.proxy.notes import (
    Answered,
    Called,
    FaultApplied,
    NotExecuted,
    RepeatedExecution,
    RepetitionRedirected,
    SlowReply,
    TaskFailed,
)
from scenarios.real_programs.proxy.run import ProxyRun


def _open_arrivals(sim: ProxyRun) -> list[int]:
    """Return when each call that awaits its reply started (µs), except those that may stay open for any time."""
    calls = [call for agent in sim.agents if isinstance(agent, Endpoint) for call in agent.calls.values()]
    return [call.started - call.earlier_rounds for call in calls if call.deadline is not None]


class ProxyMetrics(Scenario):
    calls = counter(counters.CALLS, "requests that expect a reply", row=Row("calls", place=1))
    failed_calls = counter(
        counters.FAILED_CALLS, "calls that ended with an error, or whose task failed", row=Row("errors", place=6)
    )
    tool_calls = counter(counters.TOOL_CALLS, "tool calls that the client sent", row=Row("tool calls", place=8))
    tool_executions = counter(
        counters.EXECUTIONS,
        "tool calls that reached the server, and that it did not redirect",
        row=Row("executions", place=9),
    )
    unanswered_calls = counter(counters.UNANSWERED_CALLS, "calls that got no reply", row=Row("no reply", place=3))
    slow_calls = counter(SlowReply, "calls that got their reply after the reply timeout", row=Row("slow"))
    repeated_executions = counter(
        counters.REPEATED_EXECUTIONS,
        "duplicates and retries of work that the server had received",
        row=Row("repeated", place=4),
    )
    incomplete_streams = counter(
        counters.INCOMPLETE_STREAMS, "streams that ended before their last message", row=Row("ended early", place=5)
    )
    stray_lines = counter(
        counters.STRAY_LINES, "lines on a stdio server's standard output that were not MCP messages", row=Row("not MCP")
    )
    invalid_replies = counter(
        counters.INVALID_REPLIES,
        "replies that were not valid JSON, lacked the id of their request, or came after its reply",
        row=Row("invalid"),
    )
    faults = counter(FaultApplied, "messages to which a fault applied", row=Row("faults", place=7))
    latency_p50 = percentile(
        counters.LATENCY.name,
        0.5,
        "median time from a request to its last reply",
        open_arrivals=_open_arrivals,
        row=Row("latency p50", place=2),
    )
    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of that time",
        open_arrivals=_open_arrivals,
        row=Row("latency p95", place=10),
    )

    @hears(Called)
    def count_call(self, sim: ProxyRun, noted: Any) -> None:
        if noted.data.message.tool:
            counters.TOOL_CALLS.add(sim)

    @hears(Answered)
    def count_reply(self, sim: ProxyRun, noted: Any) -> None:
        counters.LATENCY.add(sim, seconds(noted.data.micros))
        if noted.data.is_failure:
            counters.FAILED_CALLS.add(sim)

    @hears(NotExecuted)
    def discount_execution(self, sim: ProxyRun, noted: Any) -> None:
        counters.EXECUTIONS.add(sim, -noted.data.count)

    @hears(TaskFailed)
    def count_failed_task(self, sim: ProxyRun, noted: Any) -> None:
        counters.FAILED_TASKS.add(sim)
        counters.FAILED_CALLS.add(sim)

    @hears(SlowReply, RepeatedExecution, RepetitionRedirected)
    def discount_corrected_finding(self, sim: ProxyRun, noted: Any) -> None:
        if corrected := noted.data.corrects():
            Count(corrected["type"]).add(sim, -1)
