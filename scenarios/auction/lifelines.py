"""The task timeline: what each agent worked on, and the bids for the latest task.

It is built from the notes in the trace, so it is also correct after a rewind.
"""

from __future__ import annotations

from collections import defaultdict

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.history.trace import Noted
from engine.simulation import Simulation
from engine.views.lifelines import with_faults
from engine.views.main_view import Lifeline, Lifelines, LifeState, StateSpan
from engine.views.tone import Tone
from scenarios.auction import cluster, waiting
from scenarios.auction.manager import Manager
from scenarios.auction.participant import Worker
from scenarios.auction.records import TaskRecord

WINDOW_US = 20 * SECOND
MAX_CONTRACTORS = 40
WORKING, DOWN, ANNOUNCED, IDLE, MANAGING, REANNOUNCED, LEASE_EXPIRED, RETURNED = range(8)
STATES = (
    LifeState("▅", "working", "accent"),
    LifeState("✕", "down", "bad", once=True),
    LifeState("◇", "announced", "accent"),
    LifeState("▁", "idle", "dim"),
    LifeState("─", "managing", "dim"),
    LifeState("↻", "re-announced", "accent"),
    LifeState("↯", "lease expired", "bad"),
    LifeState("↶", "returned", "warn"),
)
MARKS = {"announced": ANNOUNCED, "lease-lost": LEASE_EXPIRED, "given-back": RETURNED}
OUTCOME_TONES: dict[str, Tone] = {"✓": "good", "✕": "bad", "↶": "warn"}
RULE_LABELS = {
    "first-price": "first price",
    "second-price": "second price",
    "english": "English auction",
}
GOES_DOWN = frozenset({"crash", "failed", "leave"})
LONG_LIVED_KINDS = GOES_DOWN | {"began", "delivered", "gave-up", "restart", "took-over", "stepped-down"}
"""The kinds of notes that still affect the timeline after they have left the window."""
Strips = dict[int, list[StateSpan]]


def task_timeline(sim: Simulation) -> Lifelines:
    """Return a row for each recently acting manager, and one or more for each contractor (one per concurrent task)."""
    spans = SpanBuilder(sim)
    record = _latest_task(sim)
    notes = {} if record is None else _bid_labels(sim, record)
    lines = [
        Lifeline(one.id, one.name, tuple(strip), weight=4)
        for one in cluster.managers(sim)
        if (strip := spans.leads[one.id] + spans.down[one.id] + spans.marks[one.id])
    ]
    present = [one for one in cluster.workers(sim) if one.id not in sim.lifecycle.left or spans.works[one.id]]
    shown = sorted(present, key=lambda one: (not spans.works[one.id], one.id))[:MAX_CONTRACTORS]
    for one in sorted(shown, key=lambda one: one.id):
        idle = [StateSpan(start, end, IDLE) for start, end in spans.uptime_intervals(one)]
        is_busy = any(work.end >= sim.now for work in spans.works[one.id])  # in any of its rows
        is_notable = bool(spans.down[one.id]) or (record is not None and record.winner == one.id)
        for number, strip in enumerate(_pack_rows(spans.works[one.id])):
            strip = sorted(idle + spans.down[one.id], key=lambda one: one.start) + strip if number == 0 else strip
            is_open = any(one.end >= sim.now and one.state == WORKING for one in strip[-1:])
            note = notes.get(one.id, ("", "dim")) if number == 0 else ("", "dim")
            first_row_weight = 4 if is_notable else 2 + is_busy
            weight = int(is_open) if number else first_row_weight
            lines.append(Lifeline(one.id, "" if number else one.name, tuple(strip), *note, weight))
    others = tuple([(len(present) - len(shown)) * (state == IDLE) for state in range(len(STATES))])
    head = "" if record is None else f"Bids for {record.task.id}"
    title = _timeline_title(sim, record)
    part = Lifelines(
        title, STATES, tuple(lines), sim.now, WINDOW_US, others=others, head=head, waits=waiting.waits(sim)
    )
    return with_faults(sim, part)


class SpanBuilder:
    """The spans of each agent in the timeline's window, reconstructed from the run's notes."""

    def __init__(self, sim: Simulation) -> None:
        self.works: Strips = defaultdict(list)
        self.marks: Strips = defaultdict(list)
        self.leads: Strips = defaultdict(list)
        self.down: Strips = defaultdict(list)
        self._sim = sim
        self._since = max(0, sim.now - WINDOW_US)
        self._started_at: dict[tuple[int, str], int] = {}
        self._restarted: set[tuple[int, str]] = set()  # (agent, task) where the task had been started before
        self._seen_tasks: set[str] = set()
        self._managing_since = {one.id: 0 for one in cluster.managers(sim) if one.name.startswith("m")}
        self._down_since: dict[int, int] = {}
        for note in sim.trace.notes:
            if note.time >= self._since or note.kind in LONG_LIVED_KINDS:
                self._add_note(note)
        self._add_lost_history()
        self._add_open_spans()

    def uptime_intervals(self, worker: Worker) -> list[tuple[int, int]]:
        """Return the (start, end) intervals in which `worker` was present and running."""
        lifecycle = self._sim.lifecycle
        start = lifecycle.joined.get(worker.id, 0)
        intervals = []
        for gap in self.down[worker.id]:
            intervals.append((start, gap.start))
            start = gap.end
        intervals.append((start, lifecycle.departures.get(worker.id, self._sim.now)))
        return [(start, end) for start, end in intervals if start < end]

    def _add_note(self, note: Noted) -> None:
        agent = note.agent
        time = note.time
        kind = note.kind
        if kind == "began":
            name = note.data.task
            self._started_at[agent, name] = time
            if name in self._seen_tasks:
                self._restarted.add((agent, name))
            self._seen_tasks.add(name)
        elif kind in ("delivered", "gave-up"):
            self._end_span(agent, note.data.task, time, "✓" if kind == "delivered" else "↶")
        elif kind == "paid":
            self._mark_payment(note.data.to, note.data.task, note.data.amount)
        elif kind in MARKS:
            mark = REANNOUNCED if kind == "announced" and note.data.times > 1 else MARKS[kind]
            label = f"{STATES[mark].glyph} {note.data.task}"
            self.marks[agent].append(StateSpan(time, time, mark, outcome=label, tone=STATES[mark].tone))
        elif kind in GOES_DOWN:
            self._down_since.setdefault(agent, time)
            for contractor, task in [one for one in self._started_at if one[0] == agent]:
                self._end_span(contractor, task, time, "✕")
            self._end_leadership_span(agent, time)
        elif kind == "restart" and agent in self._down_since:
            self.down[agent].append(StateSpan(self._down_since.pop(agent), time, DOWN))
        elif kind == "took-over":
            self._end_leadership_span(
                vars(self._sim.agents[agent])["partner"], time
            )  # even if the predecessor is unaware of it
            self._managing_since[agent] = time
        elif kind == "stepped-down":
            self._end_leadership_span(agent, time)

    def _end_span(self, agent: int, task: str, time: int, glyph: str) -> None:
        start = self._started_at.pop((agent, task), time)
        if time >= self._since:
            tone = OUTCOME_TONES[glyph]
            self.works[agent].append(StateSpan(start, time, WORKING, task, self._task_label(agent, task), glyph, tone))

    def _mark_payment(self, agent: int, task: str, amount: float) -> None:
        spans = self.works[agent]
        for index in range(len(spans) - 1, -1, -1):
            if spans[index].name == task:
                spans[index] = replace(spans[index], outcome=f"✓ {amount:.2f}")
                break

    def _end_leadership_span(self, agent: int, time: int) -> None:
        if agent in self._managing_since:
            self.leads[agent].append(StateSpan(self._managing_since.pop(agent), time, MANAGING))

    def _task_label(self, agent: int, name: str) -> str:
        """Return a short label such as `weld-3`, prefixed with `again` if the task had been started before."""
        task = next((one.tasks[name].task for one in cluster.markets(self._sim) if name in one.tasks), None)
        label = f"{task.needs}-{task.size}" if task is not None and task.needs else ""
        return f"again {label}" if (agent, name) in self._restarted else label

    def _add_lost_history(self) -> None:
        """Take from the agents' state the crashes and takeovers whose notes the trace no longer has."""
        sim = self._sim
        for agent in sim.agents:
            is_down = sim.lifecycle.is_down(agent.id)
            if is_down:
                self._down_since.setdefault(agent.id, 0)
            if not isinstance(agent, Manager):
                continue
            if is_down or not agent.acting:
                self._managing_since.pop(agent.id, None)
            elif not self.leads[agent.id]:
                self._managing_since.setdefault(agent.id, 0)

    def _add_open_spans(self) -> None:
        """Add the spans that are still open, ending at the current time."""
        sim = self._sim
        for (agent, task), start in self._started_at.items():
            self.works[agent].append(StateSpan(start, sim.now, WORKING, task, self._task_label(agent, task)))
        for one in cluster.managers(sim):
            self._end_leadership_span(
                one.id, sim.now - max(0, one.ctx.steady - one.lease_expiry)
            )  # or when its lease expired
        for agent, start in self._down_since.items():
            self.down[agent].append(StateSpan(start, sim.now, DOWN))


def _pack_rows(works: list[StateSpan]) -> list[list[StateSpan]]:
    """Distribute `works` over as few rows as possible without overlaps."""
    rows: list[list[StateSpan]] = [[]]
    for one in sorted(works, key=lambda one: one.start):
        row = next((row for row in rows if not row or row[-1].end <= one.start), None)
        if row is None:
            rows.append([one])
        else:
            row.append(one)
    return rows


# --- the latest announcement ----------------------------------------------------------------------


def _latest_task(sim: Simulation) -> TaskRecord | None:
    """Return the record of the latest announced task that has a reply, or else of the latest announced task."""
    latest = None
    for note in reversed(sim.trace.notes):
        manager = sim.agents[note.agent] if note.kind == "announced" else None
        record = manager.tasks.get(note.data.task) if isinstance(manager, Manager) else None
        if record is not None and (record.bids or record.refusals):
            return record
        latest = latest or record
    return latest


def _bid_labels(sim: Simulation, record: TaskRecord) -> dict[int, tuple[str, Tone]]:
    """Return each contractor's reply to the announcement, as a text and tone."""
    replies: dict[int, tuple[str, Tone]] = dict.fromkeys(record.awaiting, ("no bid", "dim"))
    replies |= {contractor: ("down", "bad") for contractor in record.awaiting if sim.lifecycle.is_down(contractor)}
    replies |= {
        contractor: (f"refused, {refusal.why.removeprefix('is ')}", "dim")
        for contractor, refusal in record.refusals.items()
    }
    replies |= {contractor: (f"{bid.amount:.2f}", "plain") for contractor, bid in record.bids.items()}
    if record.state in ("awarded", "done") and record.winner in record.bids:
        verb = "pays" if sim.params.is_sale else "gets"
        replies[record.winner] = f"{record.bids[record.winner].amount:.2f} wins, {verb} {record.price:.2f}", "good"
    return replies


def _timeline_title(sim: Simulation, record: TaskRecord | None) -> str:
    """Return the timeline's title: the pricing rule, or the latest trade."""
    if sim.params.is_peer_trading:
        trade = next((note for note in reversed(sim.trace.notes) if note.kind == "traded"), None)
        if trade is None:
            return "No trades yet"
        giver = sim.name_of(trade.data.by)
        taker = sim.name_of(trade.data.to)
        return f"Last trade: {trade.data.task} from {giver} to {taker}"
    if record is None:
        return "No task yet"
    rule = record.rule or sim.current_params.rule
    return f"{'Highest' if sim.params.is_sale else 'Lowest'} bid wins; {RULE_LABELS[rule]}"
