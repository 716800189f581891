"""The views of processes and owners: the wait-for graph, the allocations, the agent rows and the status line."""

from collections.abc import Iterator
from itertools import islice

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    Allocation,
    AllocationRow,
    Allocations,
    BarRow,
    Bars,
    CycleStatus,
    StageView,
    Wait,
    WaitEdge,
    WaitGraph,
    WaitNode,
    Words,
)
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.views.parts.countdowns import deadline_countdown
from engine.views.rows import row_of
from engine.views.stopped import running, stopped_label
from scenarios.common.silence import is_silent
from scenarios.negotiation.commentary.obstacles import describe_deadlock
from scenarios.negotiation.commentary.stories import ExpiringLease
from scenarios.negotiation.protocol.amounts import format_amount, format_amounts, format_vector, total
from scenarios.negotiation.protocol.banker import Banker, completion_order, need
from scenarios.negotiation.protocol.bargaining import Bargainer
from scenarios.negotiation.protocol.configuration import Configuration
from scenarios.negotiation.protocol.notes import CounterOffered
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.process import Process
from scenarios.negotiation.protocol.table import Session
from scenarios.negotiation.queries import counters
from scenarios.negotiation.queries.run import NegotiationRun
from scenarios.negotiation.queries.wait_for import awaited, blocked_by, current_deadlocks, deadlocked, strong_components
from scenarios.negotiation.screen.bargaining_views import bargainer_row

MAIN_VIEW_HEIGHT = range(12, 17)
MAX_NODES = 48
MAX_ROWS = 64
MAX_QUEUE_NAMES = 8
DEADLOCK_RANK = 55
DEAD_HOLDER_RANK = 50
SUMMARY_RANK = 10

_STATE_TONES: dict[str, Tone] = {"working": "good", "eating": "good", "holding": "good", "waiting": "warn"}


def _is_queued(sim: NegotiationRun, process: int) -> bool:
    """Return whether `process` is running, and waits for an owner that is running."""
    request = one_of(Process, sim, process).pending
    return request is not None and sim.is_up(process) and sim.is_up(request.owner)


def state_of(sim: NegotiationRun, process: Process) -> tuple[str, Tone]:
    """Return the state of `process` in a word or two, and its tone."""
    dines = process.role == "philosopher"
    if process.pending is not None:
        if process.id in deadlocked(sim):
            return "deadlocked", "bad"
        state = "waiting"
    elif process.job is None:
        state = "done" if not process.has_work else "thinking" if dines else "idle"
    elif process.speed:
        state = "holding" if process.job.duration is None else "eating" if dines else "working"
    elif process.holdings:
        return "acquiring", "plain"
    else:
        state = "retrying"
    return state, _STATE_TONES.get(state, "dim")


def _shown_state(sim: NegotiationRun, process: Process) -> tuple[str, Tone]:
    return stopped_label(sim, process.id) or state_of(sim, process)


def agent_row(sim: NegotiationRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    if isinstance(agent, Bargainer):
        return bargainer_row(sim, agent)
    if isinstance(agent, Owner):
        return owner_row(sim, agent)
    assert isinstance(agent, Process)
    return process_row(sim, agent)


def node_style(sim: NegotiationRun, agent: Agent) -> tuple[Tone, str]:
    """Return the tone of `agent` in the network view, and no badge."""
    if isinstance(agent, Process):
        return state_of(sim, agent)[1], ""
    return "blue" if isinstance(agent, Owner) else "plain", ""


def process_row(sim: NegotiationRun, process: Process) -> AgentRow:
    state, tone = state_of(sim, process)
    held = format_amounts(process.held) if process.held else ""
    wanted = format_amounts(process.pending.amounts) if process.pending else ""
    return row_of(sim, process, state, {"held": held, "pending": wanted}, tone=tone)


def owner_row(sim: NegotiationRun, owner: Owner) -> AgentRow:
    table, capacity = owner.table, sum(owner.capacity.values())
    free = sum(table.free.values())
    state = f"{len(table.queue)} queued" if table.queue else "free" if free == capacity else "in use"
    category = "queued" if table.queue else state
    tone: Tone = "dim" if free == capacity else "plain"
    return row_of(sim, owner, state, tone=tone, load=1 - free / capacity, category=category)


def main_view(sim: NegotiationRun, configuration: Configuration) -> StageView:
    """Build the main view: the wait-for graph, and beside it who holds what."""
    params = configuration.params
    if params.has_demands and params.policy == "banker":
        return StageView(
            "Deadlock avoidance", (wait_graph(sim), _banker_table(sim, configuration)), height=MAIN_VIEW_HEIGHT
        )
    if params.has_demands and params.policy == "fair-share":  # No process waits for long, so the graph has no edges.
        return StageView("Max-min shares", (_share_bars(sim), allocations(sim, configuration)), height=MAIN_VIEW_HEIGHT)
    return StageView("Resource allocation", (wait_graph(sim), allocations(sim, configuration)), height=MAIN_VIEW_HEIGHT)


def _processes(sim: NegotiationRun) -> list[Process]:
    return [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Process)]


def wait_graph(sim: NegotiationRun) -> WaitGraph:
    """Build the wait-for graph. In a large run, it has the processes that are deadlocked or hold something."""
    processes = _processes(sim)
    in_deadlock = deadlocked(sim)
    shown = sorted(processes, key=lambda one: (one.id not in in_deadlock, not one.holdings))[:MAX_NODES]
    shown.sort(key=lambda process: process.id)
    queued = [process for process in shown if process.id in in_deadlock or _is_queued(sim, process.id)]
    components = strong_components({process.id: blocked_by(sim, process.id) for process in queued})
    cycle_of = {process: members[0] for members in components if len(members) > 1 for process in members}

    def status(*ends: int) -> CycleStatus:
        if in_deadlock.issuperset(ends):
            return "deadlock"
        return "cycle" if ends[0] in cycle_of and cycle_of[ends[0]] == cycle_of.get(ends[-1]) else "none"

    nodes = [WaitNode(one.id, one.name, sim.health(one.id), *_shown_state(sim, one), status(one.id)) for one in shown]
    ids = {process.id for process in shown}
    labels: dict[tuple[int, int], list[str]] = {}
    for process in queued:
        for resource, holder in awaited(sim, process):
            if holder.process in ids:
                labels.setdefault((process.id, holder.process), []).append(resource)
    edges = [WaitEdge(*ends, ",".join(resources), status(*ends)) for ends, resources in labels.items()]
    story = sim.fault_log.stories.current
    title = f"Wait-for graph: following {story.waiter_name}" if isinstance(story, ExpiringLease) else "Wait-for graph"
    return WaitGraph(title, tuple(nodes), tuple(edges), len(processes) - len(shown))


def allocations(sim: NegotiationRun, configuration: Configuration) -> Allocations:
    """Build the view of each resource's holders and queue, as its owner has recorded them."""
    resources = configuration.resources[:MAX_ROWS]
    rows = [_allocation_row(sim, resource, configuration.directory.owners[resource]) for resource in resources]
    return Allocations("Holders and queues", tuple(rows), len(configuration.resources) - len(rows))


def _allocation_row(sim: NegotiationRun, resource: str, owner_id: int) -> AllocationRow:
    owner = one_of(Owner, sim, owner_id)
    table, capacity = owner.table, owner.capacity[resource]
    sessions = sorted(table.holders(resource), key=lambda session: session.process)
    queue = [sim.names[process] for process in table.queue if resource in table.sessions[process].wanted]
    used, expired = capacity - table.free[resource], []
    if not sim.is_up(owner_id):  # its table is out of date
        expired = [sim.names[session.process] for session in sessions if not _lease_left(owner, session)]
        sessions = [session for session in sessions if _still_holds(sim, owner, session)]
        queue = [one.name for one in running(sim, Process) if one.pending and resource in one.pending.amounts]
        used = sum([session.held[resource] for session in sessions])
    holders = [
        Allocation(
            agent=session.process,
            name=sim.names[session.process],
            share=session.held[resource] / capacity,
            text=format_amount(session.held[resource]) if session.held[resource] < capacity else "",
            is_down=sim.lifecycle.is_down(session.process),
            is_frozen=sim.lifecycle.is_frozen(session.process),
        )
        for session in sessions[:MAX_NODES]
    ]
    return AllocationRow(
        name=resource,
        key="" if isinstance(owner, Banker) else owner.name,
        health=sim.health(owner_id),
        holders=tuple(holders),
        used=used / capacity,
        text=f"{format_amount(used)}/{format_amount(capacity)}",
        queue=abbreviate_list(queue, MAX_QUEUE_NAMES),
        expired=abbreviate_list(expired),
        waits=tuple([_lease_wait(sim, owner, one.agent) for one in holders if is_silent(sim, one.agent, owner_id)]),
    )


def _lease_wait(sim: NegotiationRun, owner: Owner, process: int) -> Wait:
    leases = owner.table.leases
    end = leases.held[process].expires
    texts = f"lease of {sim.names[process]} ends in", "lease"
    return Wait(texts, deadline_countdown(owner, end - leases.length, end))


def _lease_left(owner: Owner, session: Session) -> int:
    """Return the µs until the lease of `session` expires, or 0 if it has expired."""
    return max(0, owner.table.leases.held[session.process].expires - owner.ctx.steady)


def _still_holds(sim: NegotiationRun, owner: Owner, session: Session) -> bool:
    """Return whether the process of `session` is running, and may still use what `owner` granted."""
    process = one_of(Process, sim, session.process)
    holding = process.holdings.get(owner.id)
    return bool(sim.is_up(process.id) and holding and holding.amounts and process.may_use(holding))


def _share_bars(sim: NegotiationRun) -> Bars:
    """Build a bar for the amount that each process holds, on the scale of the largest demand."""
    processes = _processes(sim)
    rows, demands = [], []
    for process in processes[:MAX_ROWS]:
        stopped = stopped_label(sim, process.id)
        held = 0 if stopped else sum(process.held.values())
        demands.append(sum(total(process.job.requests).values()) if process.job else 0)
        about = stopped.text if stopped else f"of {format_amount(demands[-1])}"
        rows.append(BarRow(process.name, held, format_amount(held), about, process.id))
    return Bars("Share of each demand", tuple(rows), "", max(demands, default=0), len(processes) - len(rows))


def _banker_table(sim: NegotiationRun, configuration: Configuration) -> Words:
    """Build the banker's table, as textbooks show it, with a safe order of completion."""
    banker = one_of(Banker, sim, configuration.processes)
    table, resources = banker.table, configuration.resources
    sessions = sorted(table.sessions.values(), key=lambda session: session.process)
    rows: list[tuple[tuple[str, ...], Tone]] = [(("/".join(resources), "holds", "needs", "requests"), "dim")]
    for session in sessions[:MAX_ROWS]:
        wanted = format_vector(session.wanted, resources) + " unsafe" * session.is_deferred if session.wanted else ""
        vectors = [format_vector(amounts, resources) for amounts in (session.held, need(session))]
        rows.append(((sim.names[session.process], *vectors, wanted), "warn" if wanted else "plain"))
    rows.append((("free", format_vector(table.free, resources), "", ""), "accent"))
    widths = [max(map(len, column)) for column in zip(*[cells for cells, _ in rows], strict=True)]
    lines = [("  ".join(map(str.ljust, cells, widths, strict=False)).rstrip(), tone) for cells, tone in rows]
    if order := [sim.names[session.process] for session in completion_order(table.free, sessions)]:
        lines.append((f"safe order: {abbreviate_list(order, MAX_QUEUE_NAMES)}", "good"))
    title = "The banker's state" if sim.is_up(banker.id) else "The banker's state when it stopped"
    return Words(title, tuple(lines))


def detail(sim: NegotiationRun, key: str) -> Words | None:
    """Describe the running owner or process that is named `key`. Return None if there is none."""
    agent = sim.agents[sim.ids[key]] if key in sim.ids and sim.is_up(sim.ids[key]) else None
    if isinstance(agent, Owner):
        return owner_detail(sim, agent)
    return process_detail(sim, agent) if isinstance(agent, Process) else None


def process_detail(sim: NegotiationRun, process: Process) -> Words:
    """Describe the job of `process`, its leases and what it waits for."""
    lines: list[tuple[str, Tone]] = [state_of(sim, process)]
    if process.job is not None:
        lines.append((f"{process.job.name} needs {format_amounts(total(process.job.requests))}", "plain"))
    for holding in process.holdings.values():
        if holding.amounts and process.may_use(holding):
            remaining = brief_duration(holding.expires - process.ctx.steady)
            lines.append((f"holds {format_amounts(holding.amounts)}, lease valid for {remaining}", "plain"))
    if process.pending is not None:
        holders = list(dict.fromkeys([sim.names[holder.process] for _, holder in awaited(sim, process)]))
        cause = f", held by {abbreviate_list(holders)}" if holders and _is_queued(sim, process.id) else ""
        lines.append((f"waits for {format_amounts(process.pending.amounts)}{cause}", "warn"))
    if 0 < process.speed < 1:
        lines.append((f"has {process.speed:.0%} of what it asked for", "plain"))
    return Words(process.name, tuple(lines))


def owner_detail(sim: NegotiationRun, owner: Owner) -> Words:
    """Describe the free amounts of `owner`, its holders and its queue."""
    table = owner.table
    lines: list[tuple[str, Tone]] = [(f"free: {format_amounts(table.free)}", "plain")]
    for session in table.sessions.values():
        if session.held and (stopped := stopped_label(sim, session.process)):
            name = sim.names[session.process]
            lines.append((f"{format_amounts(session.held)} reserved for {name}, which is {stopped.text}", stopped.tone))
        elif session.held:
            lines.append((f"{sim.names[session.process]} holds {format_amounts(session.held)}", "good"))
    for process in table.queue:
        lines.append((f"{sim.names[process]} waits for {format_amounts(table.sessions[process].wanted)}", "warn"))
    return Words(owner.name, tuple(lines))


def headlines(sim: NegotiationRun, configuration: Configuration) -> Iterator[Headline]:
    """Yield the status lines for a deadlock that a probe will find, for a dead holder, and for the ordinary state."""
    if configuration.params.policy == "detect" and (knots := current_deadlocks(sim)):
        yield Headline(describe_deadlock(sim, knots[0], "a probe will find it"), "bad", DEADLOCK_RANK)
    for owner, session, state in islice(_stopped_holders(sim), 1):
        remaining = brief_duration(_lease_left(owner, session))
        name = sim.names[session.process]
        texts = (
            f"{name} is {state} · its lease on {format_amounts(session.held)} expires in {remaining}",
            f"{name} is {state} · its lease expires in {remaining}",
            f"{name} is {state}",
        )
        yield Headline(texts, "warn", DEAD_HOLDER_RANK)
    if not configuration.params.has_demands:
        yield _summary(sim, *(("eating", "meal") if configuration.role == "philosopher" else ("working", "job")))


def _summary(sim: NegotiationRun, activity: str, job: str) -> Headline:
    processes = running(sim, Process)
    active, waiting = sum([bool(one.speed) for one in processes]), sum([bool(one.pending) for one in processes])
    counts = f"{active} {activity}, {waiting} waiting"
    progress = f"{counts} · {plural(counters.FINISHED.value(sim), job)} done"
    offer = _latest_counter_offer(sim)
    return Headline((f"{progress} · {offer}", progress, counts) if offer else (progress, counts), "dim", SUMMARY_RANK)


def _latest_counter_offer(sim: NegotiationRun) -> str:
    """Describe the latest counter-offer in the trace, or return an empty string."""
    for note in reversed(sim.trace.notes):
        if isinstance(note.data, CounterOffered):
            return f"latest counter-offer: {note.data.what} to {sim.names[note.data.process]}, which asked for more"
    return ""


def _stopped_holders(sim: NegotiationRun) -> Iterator[tuple[Owner, Session, str]]:
    """Yield each lease that a running owner keeps for a stopped process, with that process's state."""
    for owner in running(sim, Owner):
        for session in owner.table.sessions.values():
            if session.held and (stopped := stopped_label(sim, session.process)):
                yield owner, session, stopped.text
