"""The main view and the agents' rows of the workflow scenario."""

from msgspec.structs import replace

from engine.base.plural import noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import StageView, StateGraph, at_least
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.workflow.commentary.headlines import activity
from scenarios.workflow.commentary.stories import LostStep
from scenarios.workflow.protocol.messages import ORCHESTRATOR
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun
from scenarios.workflow.screen import details
from scenarios.workflow.screen.graph import state_graph

MAIN_VIEW_HEIGHT = at_least(13)  # three rows of states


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
    orchestrator, graph = orchestrator_of(sim), replace(graph, captions=_runs(sim, story))
    if summary := orchestrator.ended.get(story.execution):
        return replace(graph, title=f"{graph.title}: {summary.name} {details.status_text(summary)}")
    if (task := orchestrator.find_task(story.token)) is None:
        return replace(graph, title=f"{graph.title}: following e-{story.execution}")
    execution = orchestrator.running[story.execution]
    thread = execution.threads[task.thread]
    title = f"{graph.title}: {story.step} {activity(sim, execution, thread)}"
    if orchestrator.holders.get(story.token) == story.worker and (stopped := stopped_label(sim, story.worker)):
        title += f", which is {stopped.text}"
    focus = next((index for index, node in enumerate(graph.nodes) if node.label == story.state), graph.focus)
    nodes = [replace(node, tone="warn") if node.label == story.state else node for node in graph.nodes]
    return replace(graph, title=title, nodes=tuple(nodes), focus=focus)


def _runs(sim: WorkflowRun, story: LostStep) -> tuple[tuple[str, Tone], ...]:
    """Return a line for each run of the story's step, if the first one is known to have had the effect."""
    is_open = orchestrator_of(sim).find_task(story.token) is not None
    if not (story.repeater or (is_open and story.start == story.change.time)):
        return ()
    first = f"run 1 on {story.worker_name} ── new key ───▶ service applies effect ──✕ no result arrives"
    second = f"run 2 on {story.repeater} ── same key ──▶ service skips effect ────▶ stored result"
    return (
        (f"Each run of {story.step} calls the service with an idempotency key:", "plain"),
        (first, "warn"),
        (second, "good") if story.repeater else ("", "plain"),
    )


def agent_row(sim: WorkflowRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    orchestrator = orchestrator_of(sim)
    done = counters.COMPLETED_BY.per(agent.id).value(sim)
    if agent.id == ORCHESTRATOR:
        return row_of(sim, agent, f"{len(orchestrator.running):,} running", tone="accent", category="running")
    if not isinstance(agent, Worker):
        effects = counters.EFFECTS.value(sim)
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
