"""The views of the blackboard scenario: the board, the agenda and the agent rows."""

from msgspec.structs import replace

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_percent
from engine.base.viewdata.main_view import (
    BarRow,
    Bars,
    Blackboard,
    BlackboardEntry,
    EntryStatus,
    MessageKind,
    StageView,
    Words,
)
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.views.memoize import memoize
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.blackboard.commentary.stories import WrongEntry
from scenarios.blackboard.protocol.controller import Controller
from scenarios.blackboard.protocol.entries import FILLS_CELL, Entry, Kind, hypothesis_name, with_dependents
from scenarios.blackboard.protocol.identification import latest_posterior
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER, Change
from scenarios.blackboard.protocol.source import MAX_RATING, Source
from scenarios.blackboard.queries import counters
from scenarios.blackboard.queries.cluster import board_of, conflicting_entries, controller_of
from scenarios.blackboard.queries.run import BlackboardRun

MAX_LANES = 12  # agents in the sequence diagram
MAX_REMARKS = 60  # older ones are not shown
RETRACTION_RECORDS = 2  # retracted entries stay visible for this many records

_STATUS_BY_KIND: dict[Kind, EntryStatus] = {"clue": "given", "guess": "assumed"}

COLUMNS = (
    Column("posted", "posted", align="right", width=6, help="entries that the source has posted"),
    Column("strikes", "strikes", align="right", width=7, help="refuted or useless contributions to this problem"),
)

MESSAGE_KINDS = (
    MessageKind("change", "■", "good", arrow="board > source"),
    MessageKind("offer", "○", "blue", arrow="controller < source", priority=2),
    MessageKind("activation", "▶", "warn"),
    MessageKind("contribution", "◆"),
    MessageKind("fetch", "·", "dim", quiet=True, arrow=False),
)


def main_view(sim: BlackboardRun, selected: str = "") -> StageView:
    """Return the board with its agenda, and the sequence diagram. A `selected` entry replaces a story's."""
    is_sudoku = sim.params.problem == "sudoku"
    title, problem = "Sudoku" if is_sudoku else "Identification", board_of(sim).topic.epoch
    board = Blackboard(
        f"{title} {problem:,}" if problem > 1 else title,
        _entry_views(sim),
        _agenda(sim),
        beliefs=None if is_sudoku else _beliefs(sim),
        host=BOARD,
    )
    story, chosen = sim.fault_log.stories.current, None
    if isinstance(story, WrongEntry) and story.entry and board.find(f"entry {story.entry.number}"):
        board = replace(board, subject=story.entry.number, dependents=story.dependents)
        if chosen := board.find(selected):
            known = board_of(sim).contents.entries | _recently_retracted(sim)
            dependents = tuple(with_dependents(dict(sorted(known.items())), chosen.number))[1:]
            board = replace(board, subject=chosen.number, dependents=dependents)
    view = StageView("Blackboard", (board, spacetime(sim, sim.present()[:MAX_LANES])))
    return view.following(selected) if chosen else view


def _recently_retracted(sim: BlackboardRun) -> dict[int, Entry]:
    changes = [record for record in board_of(sim).topic.records[-RETRACTION_RECORDS:] if isinstance(record, Change)]
    return {entry.number: entry for change in changes for entry in change.retracted}


@memoize(lambda sim: (sim.restores, board_of(sim).topic.end))
def _entry_views(sim: BlackboardRun) -> tuple[BlackboardEntry, ...]:
    """Return the entries on the board and those that were just retracted, oldest first."""
    entries = board_of(sim).contents.entries
    retracted = _recently_retracted(sim)
    statuses: dict[int, EntryStatus] = dict.fromkeys(retracted, "retracted")
    statuses |= dict.fromkeys(conflicting_entries(sim), "conflicting")
    hidden = set([number for number, entry in entries.items() if entry.kind == "remark"][:-MAX_REMARKS])
    return tuple(
        BlackboardEntry(
            number,
            entry.text,
            sim.names[entry.author],
            entry.author,
            statuses.get(number) or _STATUS_BY_KIND.get(entry.kind, "derived"),
            entry.support,
            cell=entry.cell if entry.kind in FILLS_CELL else None,
            digit=entry.value,
        )
        for number, entry in sorted((entries | retracted).items())
        if number not in hidden
    )


def _rating(sim: BlackboardRun, source: int) -> int:
    """Return the rating of `source` on the agenda, or 0 if the source or the controller has stopped."""
    is_current = sim.is_up(source) and sim.is_up(CONTROLLER)
    return controller_of(sim).agenda.get(source, 0) if is_current else 0


def _agenda(sim: BlackboardRun) -> Bars:
    """Return a bar for each source's latest rating."""
    controller = controller_of(sim)
    rows = []
    for agent in sim.present():
        if isinstance(sim.agents[agent], Source):
            rating = _rating(sim, agent)
            text, tone = _agenda_label(sim, controller, agent)
            rows.append(BarRow(sim.names[agent], rating, text, agent=agent, tone=tone))
    return Bars("Agenda", tuple(rows), "ratings", full=MAX_RATING)


def _agenda_label(sim: BlackboardRun, controller: Controller, source: int) -> tuple[str, Tone]:
    """Return the text after a source's bar, and its tone. Short texts are padded, so the bars keep their scale."""
    if stopped := stopped_label(sim, source):
        return stopped
    if not sim.is_up(CONTROLLER):
        return "    ", "dim"
    rating = _rating(sim, source)
    if controller.activation is not None and controller.activation.assignee == source:
        return "runs", "plain"
    if controller.is_demoted(source):
        return "last", "warn"
    return (f"{rating:<4}", "plain") if rating else ("    ", "dim")


def _beliefs(sim: BlackboardRun) -> Bars:
    """Return a bar for the probability of each hypothesis."""
    latest = latest_posterior(board_of(sim).contents.entries)
    count = sim.params.hypotheses
    probabilities = latest.probabilities if latest else (1 / count,) * count
    rows = [
        BarRow(hypothesis_name(index), value, format_percent(value), tone="good" if value > 0.5 else "plain")
        for index, value in enumerate(probabilities)
    ]
    return Bars("Hypotheses", tuple(rows), full=1.0)


def detail(sim: BlackboardRun, key: str) -> Words | None:
    """Return the details of the selected entry: its author, its dependents and its support."""
    entries = board_of(sim).contents.entries
    known = entries | _recently_retracted(sim)
    entry = next((entry for number, entry in known.items() if key == f"entry {number}"), None)
    if entry is None:
        return None
    lines: list[tuple[str, Tone]] = [(_origin(sim, entry), "plain")]
    if entry.number in entries:
        dependents = len(with_dependents(entries, entry.number)) - 1
        lines.append((f"supports {plural(dependents, 'entry')}, directly or not", "plain"))
    else:
        lines.append(("retracted", "bad"))
    if entry.support:
        lines.append(("rests on", "dim"))
        support = [known[number] for number in entry.support if number in known]
        lines += [(f"{other.number}: {other.text}, {_origin(sim, other)}", "plain") for other in support]
    return Words(f"{key}: {entry.text}", tuple(lines))


def _origin(sim: BlackboardRun, entry: Entry) -> str:
    if entry.kind == "clue":
        return "a clue"
    return f"{'assumed' if entry.kind == 'guess' else 'posted'} by {sim.names[entry.author]}"


def agent_row(sim: BlackboardRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    controller = controller_of(sim)
    if isinstance(agent, Controller):
        assignee = agent.activation.assignee if agent.activation else None
        return row_of(sim, agent, "waiting" if assignee is None else f"→ {sim.names[assignee]}", tone="accent")
    if not isinstance(agent, Source):
        return row_of(sim, agent, "open" if board_of(sim).contents.is_open else "closed", tone="accent")
    state = "working" if agent.is_working else "ready" if controller.agenda.get(agent.id) else "idle"
    posted, strikes = counters.ENTRIES_BY.per(agent.id).value(sim), controller.strikes.get(agent.id, "")
    cells = {"posted": posted, "strikes": strikes}
    return row_of(sim, agent, state, cells, tone="good" if agent.is_working else "plain")
