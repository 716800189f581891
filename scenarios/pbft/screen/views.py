"""The views of a PBFT run: agent rows, and the parts of the main view."""

from itertools import islice

from msgspec.structs import replace

from engine.base.duration import SECOND, brief_duration
from engine.base.tone import Tone
from engine.base.viewdata.main_view import BarRow, Bars, MessageKind, PhaseGrid, SpaceTime, StageView
from engine.base.viewdata.main_view.phase_diagram import GridWithDiagram
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.protocols.replicated import short_digest
from engine.views.memoize import memoize
from engine.views.messages.traffic import spacetime
from engine.views.parts.replicated import LABEL_DIGITS, chain_view
from engine.views.rows import row_of
from engine.views.stopped import running, stopped_label
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.protocol.notes import Answered
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen import votes
from scenarios.pbft.screen.diagram.following import selected_request
from scenarios.pbft.screen.diagram.view import titled_diagram
from scenarios.pbft.screen.versions import Versions

SHOWN_PENDING_REQUESTS = 4  # in the latency chart
SHOWN_COMPLETED_REQUESTS = 8
MAX_DIAGRAM_REPLICAS = 10  # in the phase diagram
MIN_DIAGRAM_HEIGHT = 12  # a terminal that has fewer rows to spare is usually too narrow for the diagram

COLUMNS = (
    Column("view", "view", align="right", width=4, help="current view; → while a view change to it is pending"),
    Column("executed", "executed", align="right", width=4, help="last executed sequence number", is_pinned=True),
    Column("stable", "checkpoint", align="right", width=6, help="last stable checkpoint", is_secondary=True),
    Column("log", "log", align="right", width=4, help="sequence numbers in the log", is_secondary=True),
    Column("waits", "queue", align="right", width=5, help="pending requests", is_secondary=True, is_activity=True),
    Column("head", "head", width=4, help="last executed block", is_secondary=True),
    Column("answer", "result", width=7, help="result of the client's last request", is_secondary=True),
    Column("completed", "completed", align="right", width=4, help="the client's completed requests", is_secondary=True),
)
_BACKGROUND_KINDS = ("checkpoint", "status", "committed", "fetch", "state")
MESSAGE_KINDS = (
    MessageKind("request", "◇", "plain", arrow="client > replicas", priority=2),
    MessageKind("pre-prepare", "▲", "violet", arrow="a replica > its peers", one_sender=True),
    MessageKind("prepare", "○", "blue"),
    MessageKind("commit", "●", "good"),
    MessageKind("view-change", "△", "warn", priority=1, recovery=True, one_sender=True),
    MessageKind("new-view", "■", "accent", priority=4, recovery=True, one_sender=True),
    MessageKind("reply", "◆", "plain"),
    *[MessageKind(kind, "·", "dim", quiet=True, arrow=False) for kind in _BACKGROUND_KINDS],
)
KEY_EVENTS = {
    "catches-up": "state transfer",
    "rejected": "message rejected",
    "final": "executed",
    "equivocates": "equivocation",
    "unfair": "censorship",
    "two-faced": "client equivocation",
}
NOTE_GLYPHS: dict[str, tuple[str, Tone]] = {
    "executed": ("✓", "good"),
    "answered": ("✓", "good"),
    "asks-all": ("!", "warn"),
    "wants-view": ("△", "warn"),
    "new-view": ("♛", "accent"),
    "catches-up": ("↥", "accent"),
    "equivocates": ("≠", "bad"),
}
NOTE_LEGEND = {
    "answered": "executed",
    "asks-all": "retransmit",
    "wants-view": "timeout",
    "new-view": "new primary",
    "catches-up": "state transfer",
}
"""The sequence diagram's legend text for each note kind that is not shown by its own name."""


# --- agents ---------------------------------------------------------------------------------------


def agent_row(sim: PbftRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    if isinstance(agent, Client):
        return _client_row(sim, agent)
    assert isinstance(agent, Replica)
    category, tone = _replica_state(agent)
    state = f"{category} {agent.view}" if category == "to view" else category
    cells = {
        "view": f"→{agent.view}" if agent.view_pending else agent.view,
        "executed": agent.last_executed,
        "stable": agent.last_stable,
        "log": len(agent.log),
        "waits": len(agent.pending_requests) or "",
        "head": short_digest(agent.head)[:LABEL_DIGITS] if agent.last_executed else "",
    }
    return row_of(sim, agent, state, cells, tone=tone, category=category)


def _client_row(sim: PbftRun, client: Client) -> AgentRow:
    state = category = "idle"
    tone: Tone = "dim"
    if client.pending:
        waited = sim.now - client.sent_at
        state, category = f"waited {brief_duration(waited)}", "waited"
        tone = "warn" if waited > client.params.max_latency_us else "accent"
    result = client.last_result.partition(":")[0]
    cells = {"waits": len(client.backlog) or "", "answer": result, "completed": client.completed}
    return row_of(sim, client, state, cells, tone=tone, category=category)


def _replica_state(replica: Replica) -> tuple[str, Tone]:
    if not replica.is_member:
        return "non-member", "dim"
    if replica.view_pending:
        return "to view", "warn"
    return ("primary", "accent") if replica.is_primary else ("backup", "plain")


def node_style(sim: PbftRun, agent: Agent) -> tuple[Tone, str]:
    """Return the agent's tone and label in the network drawing: ♛ for the primary, → during a view change."""
    if isinstance(agent, Client):
        return "accent" if agent.pending and sim.is_up(agent.id) else "dim", "c"
    assert isinstance(agent, Replica)
    _, tone = _replica_state(agent)
    if cluster.is_primary(sim, agent):
        return tone, "♛"
    return tone, "→" if agent.view_pending and sim.is_up(agent.id) else ""


# --- main view ------------------------------------------------------------------------------------


def main_view(sim: PbftRun, selected: str = "") -> StageView:
    """Return the diagram of one request, where that can show the run.

    The vote matrix, the committed chain and the sequence diagram replace it elsewhere. With the latencies, they are
    also the other view of the zoomed pane.
    """
    grid, chain, messages = vote_matrix(sim), chain_view(sim, cluster.replica_group(sim)), sequence_diagram(sim)
    view = StageView(
        "Votes",
        (grid, chain, messages),
        height=_useful_heights(len(cluster.replicas(sim)), len(cluster.clients(sim))),
        zoomed_parts=(grid, chain, messages, latency_bars(sim)),
        zoomed_title="Votes",
        warning=cluster.byzantine_warning(sim),
    )
    is_manual, may_have_forked = sim.holds.holds_everything, bool(sim.invariant_checker.broken)
    if is_manual or may_have_forked or sim.params.replicas > MAX_DIAGRAM_REPLICAS:
        return view
    names_request = selected.startswith(("request ", "seq ", "batch "))
    request = selected_request(sim, selected) if names_request else None
    title, diagram = titled_diagram(sim, versions(sim), request)
    parts = (GridWithDiagram.of(grid, diagram), chain, messages)
    view = replace(view, title=title, parts=parts, large_parts=parts)
    if request:
        return view.following(request.id.describe(sim))
    return view.following(selected, is_missing=True) if names_request else view


def _useful_heights(replicas: int, clients: int) -> tuple[int, ...]:
    """Return the rows that each arrangement of the votes and the sequence diagram fills."""
    votes_alone, spaced_votes = replicas + 5, 2 * replicas + 4
    diagram = replicas + clients + 4  # with a row for a partition
    stacked = replicas + 4 + diagram
    return tuple(sorted({votes_alone, spaced_votes, max(diagram, MIN_DIAGRAM_HEIGHT), stacked - 1, stacked}))


def vote_matrix(sim: PbftRun) -> PhaseGrid:
    """Return each replica's votes in each phase."""
    return votes.vote_matrix(sim, versions(sim))


def sequence_diagram(sim: PbftRun) -> SpaceTime:
    """Return the latest messages, with a tag on each one that is false or has a conflicting version."""
    return replace(_untagged_diagram(sim), tags=tuple(versions(sim).message_tags()))


@memoize()
def versions(sim: PbftRun) -> Versions:
    """Return the versions of each sequence number, whose letters all parts of the main view share."""
    can_conflict = sim.disturbed or cluster.current_view(sim)  # one correct primary proposes one version
    return Versions(sim, _untagged_diagram(sim).passages if can_conflict else ())


@memoize()
def _untagged_diagram(sim: PbftRun) -> SpaceTime:
    """Return a live version of the paper's Figure 1, with the clients above the replicas."""
    clients = cluster.clients(sim)
    replicas = cluster.replicas(sim)
    view = cluster.current_view(sim)
    primary = cluster.primary_of(sim, view)
    lane_labels: dict[int, tuple[str, Tone, bool]] = {}
    for client in clients:
        if stopped := stopped_label(sim, client.id):
            lane_labels[client.id] = stopped.text, stopped.tone, False
        elif client.pending and sim.now - client.sent_at > request_timeout(client.params):
            lane_labels[client.id] = "waiting", "warn", False
    for replica in replicas:
        is_primary = replica.id == primary
        if stopped := stopped_label(sim, replica.id):
            lane_labels[replica.id] = stopped.text, stopped.tone, is_primary
        elif replica.view_pending:
            lane_labels[replica.id] = f"→ view {replica.view}", "warn", is_primary
        else:
            lane_labels[replica.id] = "" if replica.view == view else f"view {replica.view}", "dim", is_primary
    lanes = [agent.id for agent in (*clients, *replicas)]
    diagram = spacetime(sim, lanes, MESSAGE_KINDS, NOTE_GLYPHS, lane_labels)
    marks = [replace(mark, meaning=NOTE_LEGEND.get(mark.meaning, mark.meaning)) for mark in diagram.marks]
    return replace(diagram, marks=tuple(marks), leader_title="primary")


def latency_bars(sim: PbftRun) -> Bars:
    """Return one bar per request: the oldest that running clients wait for, then the latest completed ones."""
    clients = cluster.clients(sim)
    rows: list[BarRow] = []
    waiting = sorted([client for client in running(sim, Client) if client.pending], key=lambda client: client.sent_at)
    for client in waiting[:SHOWN_PENDING_REQUESTS]:
        waited = sim.now - client.sent_at
        tone: Tone = "warn" if waited > request_timeout(client.params) else "accent"
        label = f"{client.name} request {client.timestamp}"
        rows.append(BarRow(label, waited, f"{waited / SECOND:.2f} s …", tone=tone, grows=True))
    completed = (note for note in reversed(sim.trace.notes) if isinstance(note.data, Answered))
    for note in islice(completed, SHOWN_COMPLETED_REQUESTS):
        label = f"{sim.names[note.agent]} request {note.data.timestamp}"
        latency = note.data.waited
        rows.append(BarRow(label, latency, f"{latency / SECOND:.2f} s", tone="warn" if note.data.late else "plain"))
    total = len(waiting) + sum([client.completed for client in clients])
    return Bars("Request latency", tuple(rows), others=max(0, total - len(rows)))
