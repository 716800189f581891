"""The status line of the interop scenario: its tasks and tool calls, or a missing client or server."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import is_unreachable, missing_coordinator, suggested_repair
from scenarios.interop.protocol.legacy_agent import LegacyAgent
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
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


def obstacles(sim: InteropRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the client can delegate no task, and one if a server answers no caller."""
    if not sim.disturbed:
        return
    client, agents = client_of(sim).id, [agent.id for agent in sim.alive(RemoteAgent)]
    effect = "agents finish their tasks and get no new ones"
    yield from missing_coordinator(sim, client, "client", effect, peers=agents, peer_noun="agent", reach=Reach.SOME)
    silent = [one.name for one in sim.agents if isinstance(one, ToolServer) and is_unreachable(sim, one.id, agents)]
    silent += [one.name for one in sim.agents if isinstance(one, LegacyAgent) and not sim.is_up(one.id)]
    if silent:
        yield Obstacle(Reach.SOME, lambda: _describe_silence(silent), answer=suggested_repair(sim))


def _describe_silence(servers: list[str]) -> tuple[str, ...]:
    brief = f"No answer from {abbreviate_list(servers)}"
    return f"{brief}: callers retry after every timeout", brief
