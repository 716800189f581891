"""The main view of each side: the same table of who holds the unfinished tasks. Each side also has its own chart."""

from collections.abc import Sequence
from math import isqrt

from msgspec.structs import replace

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import StageView, TableCell, TextTable
from engine.simulation import Simulation
from engine.views.stopped import stopped_label
from scenarios.delegation.queries.progress import central_unreported, central_waiting, hierarchy_unreported
from scenarios.hierarchy.protocol.delegator import Delegator
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.worker import Worker as TeamWorker
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.worker import Worker as CentralWorker
from scenarios.scheduling.queries import counters
from scenarios.scheduling.queries.cluster import scheduler_of

RUNNING, WAITING, DONE, NOT_DONE = "●", "○", "█", "░"
TITLE = f"who holds the tasks ({RUNNING} running, {WAITING} waiting)"
PROGRESS_WIDTH = 27
MAX_MARKS_AT_TOP = 27  # waiting tasks that are drawn one by one
MAX_MARKS_AT_WORKER = 8
MAX_WORKERS_PER_ROW = 4
MAX_WORKERS = 200
NAME_WIDTH, WORKER_WIDTH = 11, 15

Row = tuple[TableCell, ...]
Pieces = tuple[tuple[str, Tone], ...]


def central_main_view(sim: Simulation, batch_size: int, chart: StageView) -> StageView:
    """Return the tasks of the scheduler and of its workers. `chart` is shown when the pane is zoomed."""
    scheduler = scheduler_of(sim)
    workers = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, CentralWorker)]
    cells = []
    for worker in workers[:MAX_WORKERS]:
        record = scheduler.workers.get(worker.id)
        assigned = int(record is not None and bool(record.task))
        cells.append(_worker_cell(sim, worker.id, int(worker.task is not None), assigned))
    total = max(batch_size, len(scheduler.tasks))
    done = min(total - len(scheduler.tasks), counters.DONE.value(sim))  # no task has arrived before the first event
    unreported = central_unreported(sim)
    rows = [
        _progress_row(scheduler.workload.generated, done, unreported, total),
        _top_row(sim, SCHEDULER, central_waiting(sim), unreported),
    ]
    rows += _team_rows(TableCell(), cells, isqrt(sim.params.workers))
    return _table_view(rows, len(workers), chart)


def hierarchy_main_view(sim: Simulation, batch_size: int, chart: StageView) -> StageView:
    """Return the tasks of the root and of each team's workers. `chart` is shown when the pane is zoomed."""
    root = root_of(sim)
    members = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Delegator)]
    assigned = {
        member: len(share.tasks) for lead in members for member, share in lead.team.items() if member != lead.id
    }
    workers = [member for member in members if isinstance(member, TeamWorker)]
    teams: dict[int, list[TableCell]] = {}
    for worker in workers[:MAX_WORKERS]:
        held = len(worker.team[worker.id].tasks) if worker.id in worker.team else 0
        badge = " leads" if worker.is_acting_lead else ""
        teams.setdefault(worker.home, []).append(_worker_cell(sim, worker.id, held, assigned.get(worker.id, 0), badge))
    waiting = sum([task.status == "pending" for task in root.tasks.values()]) + (len(root.job.ready) if root.job else 0)
    total = len(root.job.tasks) if root.job else batch_size
    unreported = hierarchy_unreported(sim)
    rows = [
        _progress_row(root.jobs.started, len(root.values), unreported, total),
        _top_row(sim, ROOT, waiting, unreported),
    ]
    for lead, cells in teams.items():
        rows += _team_rows(_agent_cell(sim, lead), cells, sim.params.span)
    return _table_view(rows, len(workers), chart)


def _table_view(rows: Sequence[Row], workers: int, chart: StageView) -> StageView:
    widths = (NAME_WIDTH, *[WORKER_WIDTH] * (MAX_WORKERS_PER_ROW - 1))
    others = max(0, workers - MAX_WORKERS + MAX_WORKERS_PER_ROW - 1) // MAX_WORKERS_PER_ROW
    table = TextTable("", tuple(rows), min_widths=widths, others=others, fills_pane=True)
    large = replace(table, fills_pane=False), chart.parts[0]
    return StageView(TITLE, (table,), zoomed_parts=chart.parts, zoomed_title=chart.title, large_parts=large)


def _progress_row(batch: int, reported: int, unreported: int, total: int) -> Row:
    """Return the bar of finished tasks, and the number whose results have reached the top."""
    done = reported + unreported
    remark = f"; batch {batch - 1:,} is done" if batch > 1 and not done else f", {reported:,} reported"
    length = PROGRESS_WIDTH * done // max(1, total)
    bar: Pieces = (DONE * length, "good"), (NOT_DONE * (PROGRESS_WIDTH - length), "dim")
    label = TableCell(((f"batch {max(1, batch):,}", "dim"),))
    return label, TableCell((*bar, (f" {done:,} of {total:,} done{remark}", "plain")))


def _top_row(sim: Simulation, agent: int, waiting: int, unreported: int) -> Row:
    """Return the scheduler or the root, with the tasks that it has not handed out, and the results that it misses."""
    marks = WAITING * min(waiting, MAX_MARKS_AT_TOP)
    text: Pieces = ((f"{marks} {waiting:,} waiting", "warn"),) if waiting else (("no task waiting", "dim"),)
    if unreported and not sim.is_up(agent):
        text += ((f", {plural(unreported, 'result')} not received", "bad"),)
    return _agent_cell(sim, agent), TableCell(text)


def _team_rows(lead: TableCell, workers: Sequence[TableCell], span: int) -> list[Row]:
    size = min(span, MAX_WORKERS_PER_ROW)
    return [(TableCell() if first else lead, *workers[first : first + size]) for first in range(0, len(workers), size)]


def _worker_cell(sim: Simulation, worker: int, held: int, assigned: int, badge: str = "") -> TableCell:
    """Return a worker with the tasks that it holds or, if it has stopped, those that are still `assigned` to it."""
    text: Pieces
    if stopped := stopped_label(sim, worker):
        return _agent_cell(sim, worker, ((f" {assigned:,} stuck" if assigned else f" {stopped.text}", stopped.tone),))
    if not held:
        text = ((" idle", "dim"),)
    else:
        queue = WAITING * (held - 1) if held <= MAX_MARKS_AT_WORKER else f"{WAITING} {held:,}"
        text = (f" {RUNNING}", "good"), (queue, "warn")
    return _agent_cell(sim, worker, (*text, (badge, "warn")))


def _agent_cell(sim: Simulation, agent: int, text: Pieces = ()) -> TableCell:
    return TableCell(text, sim.names[agent], agent, sim.health(agent))
