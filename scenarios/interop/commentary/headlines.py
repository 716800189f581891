"""The status line of the interop scenario."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.views.stopped import running
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.queries import counters
from scenarios.interop.queries.cluster import client_of
from scenarios.interop.queries.run import InteropRun

REPEATED_RANK, WAITING_RANK, RETRY_RANK, SUMMARY_RANK = 50, 40, 20, 10


def headlines(sim: InteropRun) -> Iterator[Headline]:
    """Yield the status lines for repeated executions, for tasks that cannot be delegated, and for the usual state."""
    calls, executions = counters.TOOL_CALLS.value(sim), counters.EXECUTIONS.value(sim)
    tools = f"{plural(calls, 'tool call')}, {plural(executions, 'execution')}"
    if repeated := counters.REPEATS.value(sim):
        brief = plural(repeated, "repeated execution")
        yield Headline((f"{tools} · {brief}", brief), "bad", REPEATED_RANK)
    if waiting := client_of(sim).workload.waiting:
        brief = f"{plural(sum(waiting.values()), 'task')} waiting"
        yield Headline(
            (f"{brief} for an available agent with {abbreviate_list(list(waiting))}", brief), "warn", WAITING_RANK
        )
    tasks = [task for agent in running(sim, RemoteAgent) for task in agent.store.active.values()]
    if retried := sum([task.attempts > 1 for task in tasks]):
        brief = f"retrying {plural(retried, 'tool call')}"
        yield Headline((f"{brief} without a result · {tools}", brief), "warn", RETRY_RANK)
    if recognized := counters.DEDUPLICATED.value(sim):
        tools += f" · {recognized:,} deduplicated"
    progress = f"{counters.COMPLETED.value(sim):,} of {plural(counters.TASKS.value(sim), 'task')} completed"
    yield Headline((f"{progress} · {tools}", progress), "dim", SUMMARY_RANK)
