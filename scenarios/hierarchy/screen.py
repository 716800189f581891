"""The views of the hierarchy scenario: the status line, the agent rows, the tree and the labels of the panes."""

from collections.abc import Iterator
from itertools import islice

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import MatrixCell, MessageKind, OrgChart, OrgMessage, OrgNode, StageView, Wait
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from engine.views.messages.traffic import in_flight, spacetime
from engine.views.parts.countdowns import status_texts
from engine.views.rows import row_of
from engine.views.stopped import running, stopped_label
from scenarios.common.silence import is_silent, silence_countdown
from scenarios.hierarchy.commentary.stories import LeadReplaced
from scenarios.hierarchy.protocol.delegator import Delegator
from scenarios.hierarchy.protocol.jobs import value_of
from scenarios.hierarchy.protocol.layout import ROOT, Layout
from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.messages import Order, Result
from scenarios.hierarchy.protocol.root import SERIAL_PART, Root
from scenarios.hierarchy.protocol.worker import RUN, Worker
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.hierarchy.queries.run import HierarchyRun

MAIN_VIEW_HEIGHT = (11, 14, 16, 22)  # each adds a row to every level, and the last adds the sequence diagram
MAX_NODES = 400
MAX_MESSAGES = 400
MAX_AGENTS_FOR_REPORTS = 40  # in a larger tree, progress reports would hide the orders
AFTERGLOW_US = 2 * SECOND // 5  # how long a delivered order or result stays on its link
SILENT_RANK = 40
ACTING_RANK = 25

LEGEND = (
    MatrixCell("▼", "order", "blue"),
    MatrixCell("▲", "result", "good"),
    MatrixCell("•", "report", "dim"),
    MatrixCell("█", "done", "blue"),
)
ACTING_LEAD = MatrixCell("♛", "acting lead", "warn")
WRONG_VALUE = MatrixCell("✗", "wrong", "bad")
LEGEND_INDEX = {"order": 0, "result": 1, "progress": 2}

COLUMNS = (
    Column(
        "tasks",
        "tasks",
        align="right",
        width=6,
        help="finished tasks, and all tasks of its order",
        is_pinned=True,
        is_activity=True,
    ),
    Column("lead", "lead", width=7, help="the agent that it reports to"),
    Column("team", "team", align="right", width=4, help="members that report to it", is_activity=True),
)
MESSAGE_KINDS = (
    MessageKind("order", "▼", "blue", arrow="root > lead"),
    MessageKind("progress", "•", "dim", quiet=True, arrow="root < lead", priority=3),
    MessageKind("result", "▲", "good", arrow="root < lead", priority=2),
    MessageKind("order", arrow="lead > worker"),
    MessageKind("progress", arrow="lead < worker", priority=3),
    MessageKind("result", arrow="lead < worker", priority=1),
    MessageKind("heartbeat", "·", "dim", quiet=True, arrow=False),
    MessageKind("probe", "?", "dim", quiet=True, arrow=False),
)


def headlines(sim: HierarchyRun) -> Iterator[Headline]:
    """Yield a status line if a silent member has tasks, or a team has an acting lead."""
    yield from _reassignment(sim)
    if acting := next((member for member in running(sim, Member) if member.is_acting_lead), None):
        yield Headline((f"{acting.name} leads the team of {sim.names[acting.home]}",), "accent", ACTING_RANK)


def _reassignment(sim: HierarchyRun) -> Iterator[Headline]:
    """Yield the time until a lead takes the tasks from a silent worker, or until a team replaces its silent lead."""
    members = sim.agents if sim.disturbed else ()
    timeouts = [timeout for member in members if isinstance(member, Member) and (timeout := _timeout(sim, member))]
    if timeouts:
        silent, wait = min(timeouts, key=lambda timeout: timeout[1].timer.remaining)
        yield Headline(status_texts(f"{silent} is silent", wait), "warn", SILENT_RANK)


def _timeout(sim: HierarchyRun, member: Member) -> tuple[str, Wait] | None:
    """Return the name of `member` or of its lead if that one is silent, with the other's timeout."""
    lead = one_of(Delegator, sim, member.lead)
    share = lead.team.get(member.id)
    observer: Agent
    if lead.id != ROOT and sim.is_up(member.id) and is_silent(sim, lead.id, member.id):
        observer, silent, missed, remedy = member, lead.name, member.missed, f"{member.name} looks for another lead"
    elif (
        isinstance(member, Worker)
        and share
        and share.tasks
        and share.capacity == 1
        and is_silent(sim, member.id, lead.id)
    ):
        observer, silent, missed = lead, member.name, share.missed
        remedy = f"{lead.name} reassigns {plural(len(share.tasks), 'task')}"
    else:
        return None
    limit, period = sim.params.max_missed, sim.params.heartbeat_us
    timer = silence_countdown(sim, observer, "tick", missed=missed, limit=limit, period=period)
    return None if timer is None else (silent, Wait((f"{remedy} in",), timer))


def _status(sim: HierarchyRun, agent: Delegator) -> tuple[float | None, str, Tone]:
    """Return an agent's progress from 0 to 1, a short text, and a tone. A lead knows only what was reported to it."""
    total, done = len(agent.tasks), len(agent.values)
    if isinstance(agent, Root):
        if agent.job is not None and not agent.job.is_decomposed:
            return 1 - agent.ctx.remaining_work(SERIAL_PART) / max(1, agent.job.serial_work), "preparing", "violet"
        total = len(agent.job.tasks) if agent.job else done
    if not total or (done == total and _has_only_earlier_tasks(sim, agent)):
        return None, "idle", "dim"
    progress = float(done)
    if isinstance(agent, Worker) and agent.running:
        progress += 1 - agent.ctx.remaining_work(RUN) / max(1, agent.tasks[agent.running].size)
    if sim.lifecycle.misbehaved and any(value != value_of(task_id) for task_id, value in agent.values.items()):
        return progress / total, f"{WRONG_VALUE.glyph} {done}/{total}", "bad"
    return progress / total, f"{done}/{total}", "good" if done == total else "blue"


def _has_only_earlier_tasks(sim: HierarchyRun, agent: Delegator) -> bool:
    """Return whether a member's tasks belong to a job that is over. It keeps them until its next order."""
    job = root_of(sim).job
    return agent.id != ROOT and job is not None and job.tasks.keys().isdisjoint(agent.tasks)


def agent_row(sim: HierarchyRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    assert isinstance(agent, Delegator)
    progress, text, tone = _status(sim, agent)
    state = text if progress is None or tone == "violet" else "done" if progress == 1 else "busy"
    lead = ""
    if isinstance(agent, Member):
        lead = sim.names[agent.lead]
        state = "acting lead" if agent.is_acting_lead else state
    members = len(agent.team) - (agent.id in agent.team)
    cells = {"tasks": text if "/" in text else "", "lead": lead, "team": members or ""}
    return row_of(sim, agent, state, cells, tone=tone)


def node_style(sim: HierarchyRun, agent: Agent) -> tuple[Tone, str]:
    """Return the agent's tone and label in the network diagram."""
    if not isinstance(agent, Worker) or agent.is_acting_lead:
        return "accent", ""
    return ("good", "") if agent.running else ("dim", "")


def main_view(sim: HierarchyRun) -> StageView:
    """Return the tree as it is now, above a sequence diagram."""
    return StageView("Delegation tree", (org_chart(sim), spacetime(sim)), height=MAIN_VIEW_HEIGHT)


def org_chart(sim: HierarchyRun) -> OrgChart:
    """Return each agent below the lead that it currently reports to. A large tree has only its upper levels."""
    layout = Layout(sim.params.span, sim.params.depth)
    shown = len(sim.agents)
    if shown > MAX_NODES:
        levels = [count for level in range(2, layout.depth + 2) if (count := layout.agents_above(level)) <= MAX_NODES]
        shown = max(levels, default=MAX_NODES)
    left = sim.lifecycle.left - {ROOT}
    agents = sorted(sim.agents[:shown], key=lambda agent: layout.path(agent.id))  # an acting lead stays near its team
    nodes = [_node(sim, agent, layout) for agent in agents if agent.id not in left]
    legend = LEGEND + (ACTING_LEAD,) * any(node.badge for node in nodes)
    legend += (WRONG_VALUE,) * any(node.text.startswith(WRONG_VALUE.glyph) for node in nodes)
    return OrgChart(_title(sim), tuple(nodes), _messages(sim), legend, len(sim.agents) - len(left) - len(nodes))


def _title(sim: HierarchyRun) -> str:
    """Return the number of the job, and that of a story's job once the next one has replaced it."""
    job, story = root_of(sim).jobs.started, sim.fault_log.stories.current
    if _size_of_finished_job(sim):
        return f"job {job - 1} is done; root prepares job {job}"
    if isinstance(story, LeadReplaced) and story.job != job:
        return f"job {job} (job {story.job} is done)"
    return f"job {job}"


def _size_of_finished_job(sim: HierarchyRun) -> int:
    """Return the number of tasks in a story's job if the tree still shows that, as the root prepares the next, or 0."""
    job, story = root_of(sim).job, sim.fault_log.stories.current
    if not isinstance(story, LeadReplaced) or job is None or job.is_decomposed:
        return 0
    return story.job_size if job.number == story.job + 1 else 0


def _node(sim: HierarchyRun, agent: Agent, layout: Layout) -> OrgNode:
    assert isinstance(agent, Delegator)
    stopped = stopped_label(sim, agent.id)
    progress, text, tone = (None, *stopped) if stopped else _status(sim, agent)
    if progress is None or agent.id == ROOT:
        size = _size_of_finished_job(sim)
        if not stopped and size and (done := size if agent.id == ROOT else len(agent.values)):
            progress, text, tone = 1.0, f"{done}/{done}", "good"
    health = sim.health(agent.id)
    if not isinstance(agent, Member):
        return OrgNode(agent.id, agent.name, -1, health, progress, text, tone)
    parent = agent.lead
    while parent != ROOT and parent in sim.lifecycle.left:
        parent = layout.home(parent)
    lead = sim.agents[agent.lead]
    is_up = sim.is_up
    is_known = isinstance(lead, Delegator) and agent.id in lead.team
    # A new lead does not know a member until its first report arrives.
    is_joining = not is_known and agent.serial == 0 and not is_silent(sim, agent.id, lead.id)
    is_linked = is_up(agent.id) and is_up(lead.id) and (is_known or is_joining)
    badge = ACTING_LEAD.glyph if agent.is_acting_lead and is_up(agent.id) else ""
    return OrgNode(agent.id, agent.name, parent, health, progress, text, tone, badge, is_linked)


def _messages(sim: HierarchyRun) -> tuple[OrgMessage, ...]:
    """Return the messages in flight, and the orders and results that have just arrived. Reports come first."""
    messages = []
    for passage in in_flight(sim, MAX_MESSAGES):
        if passage.kind in LEGEND_INDEX and (passage.kind != "progress" or len(sim.agents) <= MAX_AGENTS_FOR_REPORTS):
            position = (sim.now - passage.sent) / max(1, passage.due - passage.sent)
            messages.append(OrgMessage(passage.source, passage.target, LEGEND_INDEX[passage.kind], min(1.0, position)))
    for _, event in islice(sim.trace.ring.newest(), 4 * MAX_MESSAGES):
        if event[TIME] < sim.now - AFTERGLOW_US:
            break
        if event[KIND] == Kind.DELIVER and isinstance(event[MESSAGE], Order | Result):
            kind = "order" if isinstance(event[MESSAGE], Order) else "result"
            messages.append(OrgMessage(event[SOURCE], event[TARGET], LEGEND_INDEX[kind], 1.0))
    return tuple(sorted(messages, key=lambda message: -message.kind))
