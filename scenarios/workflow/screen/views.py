"""The main view, the agents' rows and the status line of the workflow scenario."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from engine.base.plural import abbreviate_list, noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Countdown, StageView, StateGraph, Wait, at_least
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.views.parts.countdowns import soonest, status_texts, timer_countdown
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.common.silence import is_silent
from scenarios.workflow.commentary.stories import LostStep
from scenarios.workflow.protocol.messages import ORCHESTRATOR, SERVICE
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun
from scenarios.workflow.screen import details
from scenarios.workflow.screen.graph import state_graph

MAIN_VIEW_HEIGHT = at_least(13)  # three rows of states
OUTAGE_RANK = 45
OLDER_DEFINITION_RANK = 40
WAITING_RANK = 25


def main_view(sim: WorkflowRun) -> StageView:
    """Return the state graph, with the executions and one history below it."""
    return StageView(
        "State machine",
        (_with_subject(sim, state_graph(sim)), details.execution_list(sim), details.history_list(sim)),
        height=MAIN_VIEW_HEIGHT,
    )


def _with_subject(sim: WorkflowRun, graph: StateGraph) -> StateGraph:
    """Return `graph` with the step that a story follows in its title, in a colour of its own, and in view."""
    story = sim.fault_log.stories.current
    if not isinstance(story, LostStep):
        return graph
    orchestrator = orchestrator_of(sim)
    if summary := orchestrator.ended.get(story.execution):
        return replace(graph, title=f"{graph.title}: {summary.name} {details.status_text(summary)}")
    if (task := orchestrator.find_task(story.token)) is None:
        return replace(graph, title=f"{graph.title}: following e-{story.execution}")
    execution = orchestrator.running[story.execution]
    thread = execution.threads[task.thread]
    title = f"{graph.title}: {story.step} {details.activity(sim, execution, thread)}"
    if orchestrator.holders.get(story.token) == story.worker:
        title += ", which is down"
    focus = next((index for index, node in enumerate(graph.nodes) if node.label == story.state), graph.focus)
    nodes = [replace(node, tone="warn") if node.label == story.state else node for node in graph.nodes]
    return replace(graph, title=title, nodes=tuple(nodes), focus=focus)


def agent_row(sim: WorkflowRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    orchestrator = orchestrator_of(sim)
    done = sim.meters.value(f"completed by {agent.id}")
    if agent.id == ORCHESTRATOR:
        return row_of(sim, agent, f"{len(orchestrator.running):,} running", tone="accent", category="running")
    if not isinstance(agent, Worker):
        effects = sim.meters.value("effect-applied")
        return row_of(sim, agent, f"ran {plural(effects, 'task')}", tone="accent", category=noun_for(effects, "effect"))
    if orchestrator.is_declared_dead(agent.id) and sim.events:
        return row_of(sim, agent, "declared dead", {"done": done}, tone="warn")
    if agent.assignment is None:
        is_voting = bool(agent.ctx.works)
        cells = {"done": done}
        return row_of(sim, agent, "voting" if is_voting else "idle", cells, tone="plain" if is_voting else "dim")
    task = agent.assignment.task
    return row_of(sim, agent, task.state, {"execution": f"e-{task.execution}", "done": done})


def node_style(sim: WorkflowRun, agent: Agent) -> tuple[Tone, str]:
    """Return the agent's tone in the network diagram."""
    if not isinstance(agent, Worker):
        return "accent", ""
    return "dim" if agent.assignment is None else "good", ""


def _lease_headline(sim: WorkflowRun, worker: int) -> Iterator[Headline]:
    """Yield the time until the orchestrator takes back the task of the silent `worker`."""
    orchestrator = orchestrator_of(sim)
    lease = orchestrator.leases[worker]
    check = timer_countdown(orchestrator, "check workers")
    if check is None or not sim.lifecycle.is_up(ORCHESTRATOR):
        return
    remaining = orchestrator.time_until_dead(worker, check.remaining)
    timers = (
        Countdown(remaining, remaining + orchestrator.ctx.steady - lease.heard_at),
        timer_countdown(orchestrator, ("miss heartbeat", lease.task.token)),
    )
    wait = soonest([Wait((f"{lease.task.state} times out in",), timer) for timer in timers if timer])
    yield Headline(status_texts(f"{sim.names[worker]} is silent", wait), "warn", OUTAGE_RANK)


def headlines(sim: WorkflowRun) -> Iterator[Headline]:
    """Yield what keeps the executions from advancing, if anything does."""
    orchestrator = orchestrator_of(sim)
    running, queued = len(orchestrator.running), len(orchestrator.queue.tasks)
    text = orchestrator.definition.text
    if older := [execution.name for execution in orchestrator.running.values() if execution.definition.text != text]:
        yield Headline((f"Still on an earlier definition: {abbreviate_list(older)}",), "warn", OLDER_DEFINITION_RANK)
    if not sim.lifecycle.is_alive(ORCHESTRATOR):
        brief = "The orchestrator is down"
        yield Headline(
            (f"{brief}; a restart replays the history of {plural(running, 'execution')}", brief), "warn", OUTAGE_RANK
        )
    elif sim.lifecycle.is_frozen(ORCHESTRATOR):
        brief = "The orchestrator is frozen"
        yield Headline((f"{brief}; no execution advances", brief), "warn", OUTAGE_RANK)
    elif stopped := stopped_label(sim, SERVICE):
        brief = f"The service is {stopped.text}"
        yield Headline((f"{brief}; workers repeat their calls", brief), "warn", OUTAGE_RANK)
    elif silent := [worker for worker in orchestrator.leases if is_silent(sim, worker, ORCHESTRATOR)]:
        yield from _lease_headline(sim, min(silent, key=lambda worker: orchestrator.leases[worker].heard_at))
    elif queued and not orchestrator.leases:
        brief = f"{plural(queued, 'task')} queued"
        yield Headline((f"{brief}; no available worker can run them", brief), "warn", OUTAGE_RANK)
    elif running and not orchestrator.leases and not orchestrator.polls:
        execution = next(iter(orchestrator.running.values()))
        thread = next(reversed(execution.threads.values()))
        text = f"{execution.name}: {thread.state} {details.activity(sim, execution, thread)}"
        yield Headline((text,), "accent", WAITING_RANK)
