"""The metrics of proxied traffic."""

from __future__ import annotations

from typing import Any

from engine.base.duration import seconds
from engine.declarations.decorators import counter, hears, percentile
from engine.declarations.scenario import Scenario
from scenarios.real_programs.proxy.endpoint import Endpoint
from scenarios.real_programs.proxy.notes import (
    Answered,
    Called,
    Executed,
    FaultApplied,
    NoReply,
    NotExecuted,
    RepeatedExecution,
    RepetitionRedirected,
    SlowReply,
    StreamEndedEarly,
    TaskFailed,
)
from scenarios.real_programs.proxy.run import ProxyRun

LABELS = {
    "calls": "calls",
    "latency_p50": "latency p50",
    "unanswered_calls": "no reply",
    "repeated_executions": "repeated",
    "incomplete_streams": "ended early",
    "failed_calls": "errors",
    "faults": "faults",
    "tool_calls": "tool calls",
    "tool_executions": "executions",
    "latency_p95": "latency p95",
    "slow_calls": "slow",
    "stray_lines": "not MCP",
    "invalid_replies": "invalid",
}


def _open_arrivals(sim: ProxyRun) -> list[int]:
    """Return when each call that awaits its reply started (µs), except those that may stay open for any time."""
    calls = [call for agent in sim.agents if isinstance(agent, Endpoint) for call in agent.calls.values()]
    return [call.started - call.earlier_rounds for call in calls if call.deadline is not None]


class ProxyMetrics(Scenario):
    calls = counter(Called, "requests that expect a reply")
    failed_calls = counter("failed calls", "calls that ended with an error, or whose task failed")
    tool_calls = counter("tool calls", "tool calls that the client sent")
    tool_executions = counter(Executed, "tool calls that reached the server, and that it did not redirect")
    unanswered_calls = counter(NoReply, "calls that got no reply")
    slow_calls = counter(SlowReply, "calls that got their reply after the reply timeout")
    repeated_executions = counter(RepeatedExecution, "duplicates and retries of work that the server had received")
    incomplete_streams = counter(StreamEndedEarly, "streams that ended before their last message")
    stray_lines = counter("stray lines", "lines on a stdio server's standard output that were not MCP messages")
    invalid_replies = counter(
        "invalid replies", "replies that were not valid JSON, lacked the id of their request, or came after its reply"
    )
    faults = counter(FaultApplied, "messages to which a fault applied")
    latency_p50 = percentile(
        "latency", 0.5, "median time from a request to its last reply", open_arrivals=_open_arrivals
    )
    latency_p95 = percentile("latency", 0.95, "95th percentile of that time", open_arrivals=_open_arrivals)

    @hears(Called)
    def count_call(self, sim: ProxyRun, noted: Any) -> None:
        if noted.data.message.tool:
            sim.meters.count("tool calls")

    @hears(Answered)
    def count_reply(self, sim: ProxyRun, noted: Any) -> None:
        sim.meters.observe("latency", seconds(noted.data.micros))
        if noted.data.is_failure:
            sim.meters.count("failed calls")

    @hears(NotExecuted)
    def discount_execution(self, sim: ProxyRun, noted: Any) -> None:
        sim.meters.count("executed", -noted.data.count)

    @hears(TaskFailed)
    def count_failed_task(self, sim: ProxyRun, noted: Any) -> None:
        sim.meters.count("failed calls")

    @hears(SlowReply, RepeatedExecution, RepetitionRedirected)
    def discount_corrected_finding(self, sim: ProxyRun, noted: Any) -> None:
        if corrected := noted.data.corrects():
            sim.meters.count(corrected["type"], -1)
