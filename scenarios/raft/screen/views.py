"""The views of Raft: the servers' logs and the agent rows."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.main_view import LogRow, Logs, MessageKind, StageView, Words
from engine.base.viewdata.panes import AgentRow, Column
from engine.base.viewdata.passages import Passage
from engine.declarations.agent import Agent
from engine.declarations.normal_case import TITLE
from engine.protocols.store import Command
from engine.runtime.observers.fault_kinds import FaultKind
from engine.views.faults import side_labels
from engine.views.messages.traffic import message_of, spacetime
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.common.fault_bound import bound_warning, byzantine_agents
from scenarios.raft.commentary.stories.normal_case import OneEntry
from scenarios.raft.commentary.stories.subject import RaftStory
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import current_leader, election_timer, servers, vote_counts
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.requests import describe_request, entry_of_request
from scenarios.raft.queries.run import RaftRun

MAX_SHOWN_SERVERS = 24
MAX_SHOWN_ENTRIES = 96
MAX_SPACED_SERVERS = 5  # This many fit into a small terminal with two rows each.

COLUMNS = (
    Column("term", "term", align="right", width=4, help="current term"),
    Column("log", "log", align="right", width=3, help="index of the last log entry"),
    Column("commit", "commit", align="right", width=6, help="commit index", is_pinned=True),
    Column("vote", "vote", width=4, help="the candidate it voted for in this term"),
    Column("asked", "requests", align="right", width=6, help="requests that the client has issued"),
)
KEY_EVENTS = {
    "elected": "leader elected",
    "steps-down": "leader stepped down",
    "overwrites": "entries deleted",
    "installed": "snapshot installed",
    "changes": "membership change",
}
MESSAGE_KINDS = (
    MessageKind(
        "request-vote",
        "△",
        "warn",
        arrow="candidate > other servers",
        recovery=True,
        one_sender=lambda server: server.raft_state in ("pre-candidate", "candidate"),
    ),
    MessageKind("vote", "▼", "warn", priority=2, recovery=True),
    MessageKind("ask", "▸", "plain", priority=3),
    MessageKind(
        "append-entries",
        "■",
        "accent",
        arrow="leader > followers",
        one_sender=lambda server: server.raft_state == "leader",
    ),
    MessageKind("appended", "□", "good"),
    MessageKind("heartbeat", "·", "dim", quiet=True, priority=1),
    MessageKind("heard", "·", "dim", quiet=True, priority=4),
    MessageKind("answer", "◂", "plain", priority=3),
    MessageKind("install-snapshot", "▣", "violet", arrow=False),
    MessageKind("timeout-now", "♛", "violet", arrow=False),
    MessageKind("removed", "▽", "rose", arrow=False),
)


def agent_row(sim: RaftRun, agent: Agent) -> AgentRow:
    """Build the row of a server or client in the Agents pane."""
    if isinstance(agent, Client):
        return row_of(sim, agent, "waiting" if agent.command else "idle", {"asked": agent.serial})
    assert isinstance(agent, Server)
    vote = sim.name_of(agent.voted_for) if agent.voted_for != NOBODY else ""
    tone, _ = node_style(sim, agent)
    is_non_voter = agent.raft_state == "follower" and (agent.is_removed or not agent.members.has_vote(agent.id))
    state = "non-voter" if is_non_voter else agent.raft_state
    cells = {"term": agent.term, "log": agent.log.last, "commit": agent.commit_index, "vote": vote}
    return row_of(sim, agent, state, cells, tone=tone)


def node_style(sim: RaftRun, agent: Agent) -> tuple[Tone, str]:
    """Return the tone and label of an agent in the network view."""
    if isinstance(agent, Client):
        return "accent" if agent.command else "dim", "c"
    assert isinstance(agent, Server)
    if agent.raft_state == "follower" or not sim.is_up(agent.id):
        return "plain", ""
    if agent.raft_state == "leader":
        return "accent", "♛" if agent is current_leader(sim) else ""
    return "warn", "?"


def main_view(sim: RaftRun, selected: str = "") -> StageView:
    """Build the main view: the logs, and a sequence diagram of the servers without the clients."""
    log_view = logs_view(sim)
    followed = _with_selection(sim, log_view, selected)
    lane_notes = {row.id: ("", row.tone, row.leads) for row in log_view.rows}
    diagram = spacetime(sim, list(lane_notes), notes=lane_notes)
    if sim.fault_log.spans.active(FaultKind.LOSS, FaultKind.DUPLICATE):
        diagram = replace(diagram, passages=tuple(_label_repeats(sim, diagram.passages)))
    view = StageView(
        f"{TITLE if sim.fault_log.normal_case.current else 'Log replication'}: each entry shows its term",
        (followed or log_view, replace(diagram, agents=len(lane_notes) + log_view.others)),
        height=_heights(len(log_view.rows)),
        warning=bound_warning(len(byzantine_agents(sim, servers(sim))), "server", 0, "safety"),
    )
    if not selected.startswith(("entry ", "request ")):
        return view
    subject = selected if followed else f"{selected}, which is in none of these logs"
    return replace(view, title="Logs").following(subject)


def _with_selection(sim: RaftRun, logs: Logs, selected: str) -> Logs | None:
    """Return `logs` with brackets at the `selected` entry or request, or None if no row has it."""
    word, _, number = selected.partition(" ")
    index = int(number) if word == "entry" and number.isdecimal() else entry_of_request(sim, selected)
    holders = [row for row in logs.rows if row.first <= index < row.first + len(row.terms)]
    label = "committed" if any(index <= row.committed for row in holders) else "not committed"
    return replace(logs, server=NOBODY, entry=index, label=label, keeps_entry=True) if holders else None


def _label_repeats(sim: RaftRun, passages: Iterable[Passage]) -> Iterator[Passage]:
    """Yield the `passages`, and label each request whose first entry was already sent to the same follower."""
    causes: dict[tuple[int, int, int], list[int]] = {}
    for passage in passages:
        if passage.kind == "append-entries" and (request := message_of(sim, passage)):
            earlier = causes.setdefault((passage.target, request.term, request.prev_index), [])
            label = f"entry {request.prev_index + 1:,} {'duplicated' if passage.cause in earlier else 'resent'}"
            passage = replace(passage, label=label) if earlier else passage
            earlier.append(passage.cause)
        yield passage


def _heights(servers: int) -> tuple[int, int]:
    """Return the rows for the logs alone, and for the logs above a lane for each server."""
    rows_per_server = 2 if servers <= MAX_SPACED_SERVERS else 1
    return 2 + rows_per_server * servers, 7 + 2 * servers


def _shown_servers(sim: RaftRun) -> list[Server]:
    """Select the servers that get a row. In a large cluster, leaders and candidates have priority."""
    ranked = sorted(servers(sim), key=lambda server: server.raft_state == "follower")
    return sorted(ranked[:MAX_SHOWN_SERVERS], key=lambda server: server.id)


def logs_view(sim: RaftRun) -> Logs:
    """Build the view of the newest entries in each server's log."""
    shown = _shown_servers(sim)
    leader = current_leader(sim)
    if leader is not None and not sim.is_up(leader.id):
        leader = None
    last_hidden = max(0, max([server.log.last for server in shown], default=0) - MAX_SHOWN_ENTRIES)
    sides = side_labels(sim)
    rows = tuple([_log_row(sim, server, leader, last_hidden, sides.get(server.id, "")) for server in shown])
    elected = leaders_by_term(sim)
    terms = sorted({term for row in rows for term in row.terms if term in elected})
    leaders = tuple([(term, elected[term][0]) for term in terms])
    others = len(servers(sim)) - len(shown)
    max_timeout = max([server.max_election_timeout for server in shown], default=0)
    logs = Logs("Logs", rows, leaders, _membership_change(sim, leader), others, max_timeout)
    if isinstance(told := sim.fault_log.normal_case.current, OneEntry):
        label = told.entry_label(sim) if told.entry else ""
        return replace(logs, entry=told.entry, label=label, keeps_entry=bool(told.entry))
    story = sim.fault_log.stories.current
    if isinstance(story, RaftStory):
        return replace(logs, server=story.server, entry=story.entry, label=story.entry_label)
    if story is not None:
        faulty = [agent for agent in story.change.agents if isinstance(sim.agents[agent], Server)]
        if len(faulty) == 1 or (leader and story.is_over):
            return replace(logs, server=leader.id if leader and len(faulty) != 1 else faulty[0])
    return _with_selected_client(sim, logs)


def _with_selected_client(sim: RaftRun, logs: Logs) -> Logs:
    """Return `logs` with brackets at the selected client's latest request that has an entry."""
    agent = sim.fault_log.normal_case.agent
    if agent is None or not isinstance(client := sim.agents[agent], Client):
        return logs
    for request in [f"request {serial} of {client.name}" for serial in (client.serial, client.serial - 1)]:
        if followed := _with_selection(sim, logs, request):
            return replace(followed, label=f"{request}, {followed.label}", keeps_entry=False)
    return logs


def _log_row(sim: RaftRun, server: Server, leader: Server | None, last_hidden: int, side: str) -> LogRow:
    first = max(last_hidden, server.log.start) + 1
    entries = server.log.entries_from(first, MAX_SHOWN_ENTRIES)
    markers = [(index, "⇄") for index, entry in enumerate(entries, first) if isinstance(entry.what, Membership)]
    status, tone = _server_status(sim, server)
    return LogRow(
        id=server.id,
        name=server.name,
        health=sim.health(server.id),
        first=first,
        terms=tuple([entry.term for entry in entries]),
        committed=server.commit_index,
        matched=-1 if leader is None or server is leader else leader.match_index.get(server.id, -1),
        leads=server is leader,
        note=status,
        tone=tone,
        votes=vote_counts(sim, server),
        signs=tuple(markers),
        side=side,
        timer=election_timer(sim, server),
    )


def _server_status(sim: RaftRun, server: Server) -> tuple[str, Tone]:
    """Return the label beside a server's log, and its tone."""
    if stopped := stopped_label(sim, server.id):
        return stopped
    if server.raft_state == "leader":
        return f"term {server.term} leader", "accent"
    if server.is_removed:
        return "removed", "warn"
    if not server.members.has_vote(server.id):
        return "learner" if server.id in server.members.learners else "not a member", "warn"
    if server.raft_state == "follower":
        return f"term {server.term}", "dim"
    election_term = server.term + 1 if server.raft_state == "pre-candidate" else server.term
    return f"candidate {election_term}", "warn"


def _membership_change(sim: RaftRun, leader: Server | None) -> str:
    """Describe the membership change in progress, or return an empty string."""
    if leader is None or leader.members.is_final(leader.target_voters):
        return ""
    phase = "joint consensus" if leader.members.old else "reconfiguring"
    return f"⇄ {phase}: {leader.members.describe(sim.name_of)}"


def detail(sim: RaftRun, key: str) -> Words | None:
    """Describe a selected entry, such as `entry 17`, in each log that has it, or else a client's request."""
    kind, _, number = key.partition(" ")
    if kind != "entry" or not number.isdigit():
        return describe_request(sim, key)
    index = int(number)
    lines: list[tuple[str, Tone]] = []
    for server in _shown_servers(sim):
        if server.log.start < index <= server.log.last:
            entry = server.log[index]
            text = f"{server.name}: term {entry.term}, {_describe_payload(sim, entry.what)}"
            if index <= server.commit_index:
                lines.append((f"{text}; committed", "good"))
            else:
                lines.append((f"{text}; not known to be committed", "warn"))
    return Words(key, tuple(lines)) if lines else None


def _describe_payload(sim: RaftRun, payload: object) -> str:
    if isinstance(payload, Membership):
        return f"configuration {payload.describe(sim.name_of)}"
    if not isinstance(payload, Command):
        return "no-op from a new leader"
    text = f"{payload.call} {payload.key}"
    if isinstance(payload.argument, str):
        text += f" {payload.argument}"
    elif payload.argument is not None:
        old, new = payload.argument
        text += f" {old or 'nothing'} → {new}"
    return f"{text} for {sim.name_of(payload.client)}"
