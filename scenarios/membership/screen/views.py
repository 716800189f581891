"""The views of the membership scenario: the opinions of each member, the services, agent rows and the status line.

The matrix of a large group samples at most 120 views and 64 members. Its rows share a line, and then a shaded cell.
Selecting a shaded cell selects its first view.
"""

from collections.abc import Iterator, Sequence
from itertools import islice
from math import ceil

from engine.base.plural import plural
from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import Matrix, MatrixCell, StageView, TableCell, TextTable, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.views.rows import row_of
from engine.views.stopped import running
from scenarios.membership.commentary.stories import Detection, probers_of
from scenarios.membership.protocol.client import Client
from scenarios.membership.protocol.member import MAX_INSTANCES, Member
from scenarios.membership.protocol.params import SERVICES
from scenarios.membership.protocol.view import View
from scenarios.membership.queries.cluster import (
    ALIVE,
    DEAD,
    DRAINING,
    NO_RECORD,
    SUSPECT,
    Census,
    census_without_frozen,
    opinion,
)
from scenarios.membership.queries.history import last_change
from scenarios.membership.queries.run import MembershipRun
from scenarios.membership.screen.opinions import LEGEND, Opinions

TRUTH = {Health.CRASHED: "down", Health.FAILED: "down", Health.FROZEN: "stop", Health.UP: "up"}  # otherwise slow
MATRIX_WIDTH = 51  # shows eight columns
MAX_FULL_MATRIX = 10  # members; in a larger group, the columns of disputed members are preferred
MAX_COLUMNS = 64
MAX_LISTED = 24  # members in the table of beliefs
MIN_ROWS = 9  # of the main view
BAR_WIDTH = 16
BAR_CELLS = (
    MatrixCell("▆", "alive", "good"),
    LEGEND[DRAINING],
    LEGEND[SUSPECT],
    MatrixCell("░", "dead", "bad"),
    LEGEND[NO_RECORD],
)
MAX_ROWS = 120
MAX_CLIENTS = 16
MAX_COMPARED_VIEWS = 8
FAILURE_RANK, DISPUTE_RANK, STEADY_RANK = 50, 45, 20


def main_view(sim: MembershipRun) -> StageView:
    """Return what the group believes about each member. The other view has each view and the healthy instances."""
    group = census_without_frozen(sim)
    table, views = _beliefs(sim, group), (_matrix(sim, group), _routing(sim, group))
    return StageView(
        "What the group believes about each member",
        (table,),
        height=range(MIN_ROWS, max(MIN_ROWS, 1 + len(table.rows)) + 1),
        zoomed_parts=views,
        zoomed_title="Each member's view (row) of the others (columns)",
        large_parts=(table, *views),
    )


def _beliefs(sim: MembershipRun, group: Census) -> TextTable:
    """Return a row for each member: the truth, and the opinions of the running members as a bar and in words."""
    members = [member.id for member in group.members[: MAX_FULL_MATRIX + 1]]
    if len(members) > MAX_FULL_MATRIX:
        members = list(dict.fromkeys([*group.down[:MAX_LISTED], *_notable_members(group, MAX_LISTED)]))[:MAX_LISTED]
    rows = []
    for member in members:
        health, opinions = sim.health(member), Opinions(sim, group, member)
        worst = next((state for state in (DEAD, SUSPECT, DRAINING) if opinions.counts[state]), ALIVE)
        truth = "frozen" if health == Health.FROZEN else TRUTH.get(health, "slow")
        rows.append(
            (
                TableCell((), sim.names[member], member, health),
                TableCell(((truth, "plain" if health == Health.UP else "bad"),)),
                TableCell(_bar(opinions.counts)),
                TableCell(((opinions.describe(), LEGEND[worst].tone), *_probe_remark(sim, member, worst))),
            )
        )
    drawn = "".join([text for row in rows for text, _ in row[2].pieces])
    legend = "  ".join([f"{cell.glyph} {cell.meaning}" for cell in BAR_CELLS if cell.glyph in drawn])
    headings = "member", "truth", f"views:  {legend}"
    widths = 0, len("frozen"), BAR_WIDTH
    return TextTable("", tuple(rows), headings, widths, len(group.members) - len(rows), fills_pane=True)


def _probe_remark(sim: MembershipRun, member: int, worst: int) -> tuple[tuple[str, Tone], ...]:
    """Name a member that waits for an ack from the subject of the story, while no view suspects that yet."""
    story = sim.fault_log.stories.current
    if not isinstance(story, Detection) or story.member != member or worst != ALIVE:
        return ()
    return tuple([(f"; {prober.name} probes it", "warn") for prober in probers_of(sim, member)[:1]])


def _bar(counts: Sequence[int]) -> tuple[tuple[str, Tone], ...]:
    """Return a segment for each opinion in proportion to its count. A single dissenting view has at least one cell."""
    total = sum(counts)
    sizes = [max(1, round(BAR_WIDTH * count / total)) if count else 0 for count in counts]
    sizes[sizes.index(max(sizes))] += BAR_WIDTH - sum(sizes) if total else 0
    return tuple([(cell.glyph * size, cell.tone) for cell, size in zip(BAR_CELLS, sizes, strict=True)])


def _notable_members(group: Census, limit: int) -> list[int]:
    """Return up to `limit` members: first those that are down or not healthy in some view, then others."""
    notable = dict.fromkeys(group.down[:limit])
    holders = group.holders
    for observer, *_ in holders[:: max(1, len(holders) // MAX_COMPARED_VIEWS)]:
        view = observer.view
        notable.update(dict.fromkeys(islice((one for one in view.changes if opinion(view, one) != ALIVE), limit)))
    return list(dict.fromkeys([*sorted(notable), *[member.id for member in group.members[:limit]]]))[:limit]


def _matrix(sim: MembershipRun, group: Census) -> Matrix:
    title = "Views"
    observers: Sequence[Member] = group.members
    columns = [member.id for member in group.members[: MAX_FULL_MATRIX + 1]]
    if len(columns) > MAX_FULL_MATRIX:
        columns = _notable_members(group, MAX_COLUMNS)[::-1]  # the pane shows the last columns that fit
        observers = group.running[:: max(1, ceil(len(group.running) / MAX_ROWS))]
        if len(observers) < len(group.running):
            title = f"{len(observers)} of {len(group.running):,} views"
    rows_by_checksum: dict[int, bytes] = {}

    def row(observer: Member) -> bytes:
        view = observer.view
        if sim.lifecycle.is_down(observer.id):
            return bytes([NO_RECORD]) * len(columns)
        if view.checksum not in rows_by_checksum:
            rows_by_checksum[view.checksum] = bytes([opinion(view, member) for member in columns])
        return rows_by_checksum[view.checksum]

    return Matrix(
        title,
        tuple([observer.name for observer in observers]),
        tuple([sim.names[member] for member in columns]),
        tuple(map(row, observers)),
        LEGEND,
        column_notes=tuple([TRUTH.get(sim.health(member), "slow") for member in columns]),
        row_ids=tuple([observer.id for observer in observers]),
        min_width=MATRIX_WIDTH,
        fills_pane=True,
        is_selectable=True,
    )


def _routing(sim: MembershipRun, group: Census) -> Words:
    """List the healthy instances of each service in the commonest view, and those that each client uses."""
    lines: list[tuple[str, Tone]] = []
    if group.running and all(member.is_in_minority for member in group.running):
        lines.append(("none: no member sees a majority", "bad"))
    elif (view := group.commonest_view) is not None:
        for index, service in enumerate(SERVICES):
            if _is_offered(view, index):
                lines.append(_instances_line(sim, service, view.instances(service, MAX_INSTANCES + 1, 0)))
    if clients := running(sim, Client)[:MAX_CLIENTS]:
        lines += [("", "plain"), ("Clients route to", "accent")]
        lines += [_instances_line(sim, client.name, sorted(client.usable_instances())) for client in clients]
    return Words("Healthy instances", tuple(lines))


def _is_offered(view: View, index: int) -> bool:
    """Return whether the service `SERVICES[index]` is an initial one, or a member has advertised it since."""
    return index < view.services or any(SERVICES[index] in record.services for record in view.changes.values())


def _instances_line(sim: MembershipRun, label: str, members: Sequence[int]) -> tuple[str, Tone]:
    if not members:
        return f"{label}: none", "bad"
    names = " ".join([sim.names[member] for member in members[:MAX_INSTANCES]])
    return f"{label}: {names}{' …' if len(members) > MAX_INSTANCES else ''}", "plain"


def _selected_cell(sim: MembershipRun, key: str) -> tuple[Member, int] | None:
    """Return the observer of the matrix cell `key`, and the id of the member that it describes; None if unknown."""
    names = Matrix.cell_names(key)
    if names is None or any(name not in sim.ids for name in names):  # a rewind can undo a join
        return None
    return one_of(Member, sim, sim.ids[names[0]]), sim.ids[names[1]]


def detail(sim: MembershipRun, key: str) -> Words | None:
    """Return the record in the selected cell of the matrix."""
    cell = _selected_cell(sim, key)
    if cell is None:
        return None
    observer, member = cell
    record = observer.view.get(member)
    lines: list[tuple[str, Tone]]
    if sim.lifecycle.is_down(observer.id):
        lines = [(f"{observer.name} is down", "dim")]
    elif record is None:
        lines = [("no record", "dim")]
    else:
        state = LEGEND[opinion(observer.view, member)]
        lines = [(f"{state.meaning}, incarnation {record.incarnation}", "plain" if state.tone == "dim" else state.tone)]
        if record.status != "alive":
            lines.append((f"accused by {sim.name_of(record.accuser)}", "plain"))
        lines.append((f"offers {', '.join(record.services) or 'no service'}", "plain"))
    return Words(f"{observer.name}'s view of {sim.names[member]}", tuple(lines))


def item_event(sim: MembershipRun, key: str) -> int:
    """Return the index of the event that last changed the matrix cell `key`, or 0."""
    cell = _selected_cell(sim, key)
    return 0 if cell is None else last_change(sim, cell[0].id, cell[1])


def agent_row(sim: MembershipRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    if isinstance(agent, Member):
        state = "draining" if agent.is_draining else "serving"
        tone: Tone = "warn" if agent.is_draining else "plain"
        if agent.is_in_minority:
            state, tone = "not serving", "bad"
        members = agent.view.size - len(agent.view.dead)  # which includes the suspects
        cells = {"service": ",".join(agent.advertised), "incarnation": agent.incarnation, "live": members}
        return row_of(sim, agent, state, cells, tone=tone)
    assert isinstance(agent, Client)
    state = "routing" if agent.usable_instances() else "searching"
    return row_of(sim, agent, state, {"service": agent.service}, tone="accent")


def headlines(sim: MembershipRun) -> Iterator[Headline]:
    """Yield the status line: how far the group is from the truth about one member."""
    group = census_without_frozen(sim)
    if not group.running:
        return
    for member in _notable_members(group, MAX_COMPARED_VIEWS):
        opinions = Opinions(sim, group, member)
        name, counts = sim.names[member], opinions.counts
        is_accused = counts[SUSPECT] or counts[DEAD]
        if sim.lifecycle.is_down(member):
            rank = FAILURE_RANK if counts[DEAD] + counts[NO_RECORD] < len(group.running) else STEADY_RANK + 1
            belief = opinions.describe() if is_accused else "no member has noticed yet"
            yield Headline((f"{name} is down: {belief}", f"{name} is down"), "warn", rank)
        elif is_accused:
            state = "frozen, and" if sim.lifecycle.is_frozen(member) else "running, but"
            yield Headline((f"{name} is {state} {opinions.describe()}", f"{name} is accused"), "warn", DISPUTE_RANK)
        elif sim.lifecycle.is_frozen(member):
            yield Headline((f"{name} is frozen: no member has noticed yet", f"{name} is frozen"), "warn", DISPUTE_RANK)
        elif counts[DRAINING]:
            yield Headline((f"{name} is draining: clients avoid it", f"{name} is draining"), "accent", DISPUTE_RANK)
    if len(group.holders) == 1:
        yield Headline((f"The views of {plural(len(group.running), 'running member')} agree",), "good", STEADY_RANK)
