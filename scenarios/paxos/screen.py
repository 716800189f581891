"""The views of Paxos: each ballot's progress with the acceptors, the agent rows, and the labels of the panes."""

from collections import Counter
from collections.abc import Sequence
from statistics import mode

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    FALSE_MESSAGE,
    MatrixCell,
    MessageKind,
    Poll,
    Polls,
    SpaceTime,
    StageView,
    Words,
    at_least,
)
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.runtime.events import NOBODY
from engine.views.messages.traffic import message_of, spacetime
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.common.fault_bound import bound_warning, byzantine_agents
from scenarios.paxos.commentary.stories import Adoption
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.messages import NO_BALLOT, Accepted, Ballot, Promise
from scenarios.paxos.protocol.proposer import IDLE, LEADING, PREPARING, PROPOSING, Proposer
from scenarios.paxos.queries.lies import false_replies
from scenarios.paxos.queries.run import PaxosRun

MAIN_VIEW_HEIGHT = at_least(12)  # ten ballots
MAX_SHOWN_BALLOTS = 48  # enough to fill a tall pane
MAX_LANES = 12  # agents in the sequence diagram

COLUMNS = (
    Column(
        "ballot",
        "ballot",
        align="right",
        help="a proposer's ballot, or an acceptor's promise in its newest slot",
        is_pinned=True,
    ),
    Column("knows", "known", align="right", width=5, help="slots whose chosen value it has learned"),
    Column("votes", "votes", align="right", width=5, help="slots in which it has accepted a value"),
    Column("waits", "queue", align="right", width=5, help="its values that are not chosen yet"),
)
KEY_EVENTS = {
    "leads": "new leader",
    "decided": "value chosen",
}
MESSAGE_KINDS = (
    MessageKind("prepare", "△", "warn", arrow="proposer > acceptor"),
    MessageKind("promise", "▲", "warn"),
    MessageKind("accept", "□"),
    MessageKind("accepted", "■", "good"),
    MessageKind("refuse", "▽", "rose", recovery=True),
    MessageKind("accepted", arrow="learner < acceptor", priority=3),
    MessageKind("ask", "◇", "dim", arrow=False),
    MessageKind("missing", "·", "dim", quiet=True, arrow=False),
    MessageKind("chosen", "·", "dim", quiet=True, arrow=False),
    MessageKind("truncated", "·", "dim", quiet=True, arrow=False),
)
LEGEND = (
    MatrixCell("·", "no reply", "dim"),
    MatrixCell("▲", "promised", "warn"),
    MatrixCell("▽", "rejected", "bad"),
    MatrixCell("■", "accepted", "accent"),
    MatrixCell("★", "chosen", "good"),
    MatrixCell("○", "other value", "warn"),
    MatrixCell(FALSE_MESSAGE, "false reply", "bad"),
)
NO_REPLY, PROMISED, REJECTED, ACCEPTED, CHOSEN, OTHER_VALUE, FALSE_REPLY = range(len(LEGEND))
_CELL_OF_NOTE = {notes.Promised: PROMISED, notes.Votes: ACCEPTED, notes.Refuses: REJECTED}
_PHASE_LABELS = {PREPARING: "preparing", PROPOSING: "proposing", LEADING: "leading"}

BallotKey = tuple[int, int, int]  # slot, round, owner


def main_view(sim: PaxosRun, selected: str = "") -> StageView:
    """Build the main view: the latest ballots and the sequence diagram. A `selected` slot stays in view."""
    params = sim.params
    fast = f", {params.fast_quorum} if fast" if params.variant == "fast" else ""
    title = f"Ballots (quorums: {params.phase1_quorum} to promise, {params.phase2_quorum} to accept{fast})"
    participants = [agent for agent in sim.agents if isinstance(agent, Acceptor | Proposer)]
    warning = bound_warning(len(byzantine_agents(sim, participants)), "agent", 0, "agreement")
    table = ballot_table(sim, selected)
    view = StageView(title, (table, sequence_diagram(sim)), height=MAIN_VIEW_HEIGHT, warning=warning)
    is_missing = all(row.group != selected for row in table.polls)
    return view.following(selected, is_missing=is_missing) if selected.startswith("slot ") else view


def sequence_diagram(sim: PaxosRun) -> SpaceTime:
    """Build the diagram of the latest messages, with a tag on each false reply."""
    diagram = spacetime(sim, sim.present()[:MAX_LANES])
    false = false_replies(sim)
    tags = []
    for passage in diagram.passages if false else ():
        reply = message_of(sim, passage)
        if isinstance(reply, (Promise, Accepted)) and false.get((passage.source, reply.slot, *reply.ballot)) is type(
            reply
        ):
            tags.append((passage.number, FALSE_MESSAGE))
    return replace(diagram, tags=tuple(tags))


def ballot_table(sim: PaxosRun, selected: str = "") -> Polls:
    """Build a table with a row for each recent ballot and a column for each acceptor."""
    cells, accepted_values, preempted = _recent_replies(sim, selected)
    acceptors = [agent for agent in sim.agents if isinstance(agent, Acceptor)]
    latest_round = {(slot, owner): round for slot, round, owner in sorted(cells)}
    chosen: dict[int, str] = {}
    rows: list[Poll] = []
    for key in sorted(cells):
        slot, round, owner = key
        values = accepted_values.get(key, {})
        value = mode(reversed(values.values())) if values else ""
        dissenters = {acceptor: OTHER_VALUE for acceptor, other in values.items() if other != value}
        row = _ballot_row(sim, key, cells[key] | dissenters, value, acceptors, Ballot(round, owner) in preempted)
        if row.tone == "good" and chosen.setdefault(slot, value) != value:  # Agreement is violated.
            row = replace(row, words=f"! “{value}” too", tone="bad")
        elif row.tone in ("plain", "dim") and round < latest_round[slot, owner]:
            row = replace(row, words="abandoned", tone="dim")
        rows.append(row)
    last_cell = max([OTHER_VALUE if sim.params.variant == "fast" else CHOSEN, *[max(row.votes) for row in rows]])
    legend = LEGEND[: last_cell + 1]
    names = tuple([acceptor.name + _down_mark(sim, acceptor.id) for acceptor in acceptors])
    return Polls("", names, tuple(_with_subject(sim, rows, selected)), legend, ("", "ballot"))


def _down_mark(sim: PaxosRun, agent: int) -> str:
    return "✕" if sim.lifecycle.is_down(agent) else ""


def _with_subject(sim: PaxosRun, rows: list[Poll], selected: str) -> list[Poll]:
    """Return `rows` with the `selected` slot, or else those of a story's adoption, at the end, which stays in view."""
    story, slots = sim.fault_log.stories.current, []
    if isinstance(story, Adoption):
        slots = [_slot_key(story.slot), _slot_key(story.own_slot)]
        ballot = _ballot_name(sim, Ballot(story.round, story.proposer))
        rows = [_as_adoption(row, story.chosen) if (row.group, row.name) == (slots[0], ballot) else row for row in rows]
    return sorted(rows, key=lambda row: (row.group == selected, row.group in slots))


def _as_adoption(row: Poll, value: str) -> Poll:
    if row.tone == "good":
        return replace(row, words=f"adopted “{value}”")
    return replace(row, words=f"adopts “{value}”", tone="accent") if row.tone == "plain" else row


def _slot_key(slot: int) -> str:
    return f"slot {slot}"


def _recent_replies(
    sim: PaxosRun, selected: str
) -> tuple[dict[BallotKey, dict[int, int]], dict[BallotKey, dict[int, str]], set[Ballot]]:
    """Return, by ballot and acceptor, the cell to draw and the accepted value, which can differ in a fast ballot.

    Also return the ballots that their proposers have abandoned for a higher one.
    """
    preempted: set[Ballot] = set()
    cells: dict[BallotKey, dict[int, int]] = {}
    values: dict[BallotKey, dict[int, str]] = {}
    for noted in reversed(sim.trace.notes):
        note = noted.data
        if isinstance(note, notes.Preempted):
            preempted.add(Ballot(note.ballot, noted.agent))
        if not isinstance(note, (notes.Promised, notes.Votes, notes.Refuses)):
            continue
        key = note.slot, note.ballot, note.owner
        if key not in cells and len(cells) >= MAX_SHOWN_BALLOTS and _slot_key(note.slot) != selected:
            if selected.startswith("slot "):  # its ballots may be older
                continue
            break
        row = cells.setdefault(key, {})
        row[noted.agent] = max(row.get(noted.agent, NO_REPLY), _CELL_OF_NOTE[type(note)])
        if isinstance(note, notes.Votes):
            values.setdefault(key, {})[noted.agent] = note.value
    return cells, values, preempted


def _ballot_name(sim: PaxosRun, ballot: Ballot) -> str:
    """Return a ballot as its messages show it, such as `1:p-2`, or "" if no proposer owns it."""
    return "" if ballot.owner == NOBODY else f"{ballot.round}:{sim.name_of(ballot.owner)}"


def _ballot_row(
    sim: PaxosRun,
    key: BallotKey,
    cells: dict[int, int],
    value: str,
    acceptors: Sequence[Acceptor],
    is_preempted: bool,
) -> Poll:
    slot, round, owner = key
    params = sim.params
    counts = Counter(cells.values())
    quorum = params.quorum_to_choose(Ballot(round, owner))
    proposers = sim.agents[: params.proposers] if owner == NOBODY else [sim.agents[owner]]
    tone: Tone = "plain"
    if counts[ACCEPTED] >= quorum:
        outcome, tone = f"“{value}” chosen", "good"
        cells = {acceptor: CHOSEN if cell == ACCEPTED else cell for acceptor, cell in cells.items()}
    elif counts[OTHER_VALUE]:
        outcome, tone = "values collide", "warn"
    elif is_preempted:
        outcome, tone = "preempted", "bad"
    elif any(proposer.has_learned(slot) for proposer in proposers if isinstance(proposer, Learner)):
        outcome, tone = "not needed", "dim"
    elif counts[ACCEPTED]:
        outcome = f"{counts[ACCEPTED]} of {quorum} for “{value}”"
    elif owner != NOBODY and (stopped := stopped_label(sim, owner)):
        outcome, tone = f"{sim.names[owner]} is {stopped.text}", "dim"
    elif counts[PROMISED] > params.phase1_quorum:
        outcome = f"{counts[PROMISED]} promises"
    else:
        outcome = f"{counts[PROMISED]} of {params.phase1_quorum} promises"
    name = "fast" if owner == NOBODY else _ballot_name(sim, Ballot(round, owner)) + _down_mark(sim, owner)
    false = false_replies(sim)
    votes = bytes([FALSE_REPLY if (one.id, *key) in false else cells.get(one.id, NO_REPLY) for one in acceptors])
    return Poll(_slot_key(slot), name, votes, outcome, tone, -1 if owner == NOBODY else owner)


def detail(sim: PaxosRun, key: str) -> Words | None:
    """Describe a selected slot, such as `slot 3`: its value, who has learned it, and how many ballots it took."""
    kind, _, number = key.partition(" ")
    if kind != "slot" or not number.isdigit():
        return None
    slot = int(number)
    prepares = sum([isinstance(noted.data, notes.Begins) and noted.data.slot == slot for noted in sim.trace.notes])
    learners = [agent for agent in sim.agents if isinstance(agent, Learner)]
    informed = [learner for learner in learners if slot in learner.chosen]
    if informed:
        lines = [f"“{informed[0].chosen[slot]}” is chosen", f"learned by {len(informed)} of {len(learners)}"]
    else:
        lines = ["no value learned yet"]
    lines.append(f"ballots prepared for this slot: {prepares}")
    return Words(key, tuple([(line, "plain") for line in lines]))


def agent_row(sim: PaxosRun, agent: Agent) -> AgentRow:
    """Build the row of an agent in the Agents pane."""
    if isinstance(agent, Acceptor):
        return _acceptor_row(sim, agent)
    assert isinstance(agent, Learner)
    learned = agent.first_slot - 1 + len(agent.chosen)
    if not isinstance(agent, Proposer):
        return row_of(sim, agent, "listening", {"knows": learned})
    waiting = len(agent.waiting) or ""
    if agent.phase == IDLE:
        cells = {"knows": learned, "waits": waiting}
        return row_of(sim, agent, "waiting" if agent.waiting else "idle", cells, tone="plain")
    ballot = _ballot_name(sim, agent.ballot) if sim.is_up(agent.id) else ""
    cells = {"ballot": ballot, "knows": learned, "waits": waiting}
    return row_of(sim, agent, _PHASE_LABELS[agent.phase], cells, tone="accent")


def _acceptor_row(sim: PaxosRun, acceptor: Acceptor) -> AgentRow:
    slot = next(reversed(acceptor.promised), 0)
    promise = acceptor.highest_promise(slot)
    if slot in acceptor.accepted and acceptor.accepted[slot][0] == promise:
        state = "accepted"
    else:
        state = "idle" if promise == NO_BALLOT else "promised"
    return row_of(sim, acceptor, state, {"ballot": _ballot_name(sim, promise), "votes": len(acceptor.accepted)})
