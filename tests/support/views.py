"""Deterministic synthetic views of any size, for tests and benchmarks of the panes."""

import math
import random
from collections.abc import Sequence
from typing import Any

from engine.base.tone import Health, Tone
from engine.base.viewdata.flow import FlowArrow, FlowEnd
from engine.base.viewdata.main_view import Curve, Matrix, MatrixCell, Plot, StageView, Words
from engine.base.viewdata.panes import (
    AgentRow,
    AgentsView,
    Column,
    Inspection,
    Item,
    Layout,
    LogLine,
    LogView,
    MetricView,
    MovingMessage,
    NarrationLine,
    NetworkNode,
    NetworkView,
    StatusView,
)
from engine.base.viewdata.passages import Lane, Passage
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.placement.partition_layout import partitioned_layout
from engine.views.summaries import Summary

SECOND = 1_000_000
KINDS = ("push", "pull", "reply")


def name_of(agent: int, agents: int = 40) -> str:
    """Return an agent name such as a-01."""
    return f"a-{agent + 1:0{max(2, len(str(agents)))}d}"


def health_of(agent: int) -> Health:
    """Return a health value, which is up for most agents."""
    return {7: Health.CRASHED, 11: Health.SLOW, 23: Health.BYZANTINE, 31: Health.FAILED}.get(agent % 40, Health.UP)


def agents_view(agents: int = 40, tick: int = 0, columns: int = 3) -> AgentsView:
    """Return rows whose cells and loads change with `tick`."""
    specs = (
        Column("known", "known", "right", 5, "facts it knows"),
        Column("sent", "sent", "right", 6, "messages sent"),
        Column("rep", "reputation", "right", 10, "what others think of it"),
        Column("last", "last heard", "left", 12, "whom it heard last"),
    )[:columns]
    rows = []
    for agent in range(agents):
        informed = informed_at(agent, agents, tick)
        health = health_of(agent)
        cells = (
            str(3 if informed else 1),
            str(tick * 3 + agent),
            f"{(agent * 37) % 100} %",
            name_of((agent * 7) % agents),
        )
        rows.append(
            AgentRow(
                id=agent,
                name=name_of(agent, agents),
                role="seed" if agent % 10 == 0 else "peer",
                health=health,
                state=health.value if health != Health.UP else "informed" if informed else "waiting",
                cells=cells[:columns],
                load=((agent * 13 + tick) % 101) / 100,
                tone="good" if informed else "dim",
            )
        )
    return AgentsView(columns=specs, rows=tuple(rows))


def informed_at(agent: int, agents: int, tick: int) -> bool:
    """Model a rumour that reaches half of the agents within 30 ticks."""
    return (agent * 7919) % agents < agents / (1 + math.exp(-(tick - 30) / 6))


def layout(agents: int, clusters: int | None = None, seed: int = 7) -> Layout:
    """Return a ring with chords, or clusters for more than 200 agents."""
    draw = random.Random(seed)
    if clusters is None:
        clusters = 0 if agents <= 200 else max(4, agents // 50)
    positions: dict[int, tuple[float, float]] = {}
    edges: set[tuple[int, int]] = set()
    if clusters:
        across = math.ceil(math.sqrt(clusters * 1.6))
        down = math.ceil(clusters / across)
        members: list[list[int]] = [[] for _ in range(clusters)]
        for agent in range(agents):
            at = agent * clusters // agents
            members[at].append(agent)
            row, column = divmod(at, across)
            angle, radius = draw.random() * math.tau, math.sqrt(draw.random()) * 0.3
            positions[agent] = (
                (column + 0.5 + radius * math.cos(angle)) / across,
                (row + 0.5 + radius * math.sin(angle)) / down,
            )
        heads = [group[0] for group in members]
        edges = {(a, b) for a, b in zip(heads, heads[1:] + heads[:1], strict=True) if a < b}
        named = tuple((f"c{at + 1}", tuple(group)) for at, group in enumerate(members))
        return Layout(1, positions, tuple(sorted(edges)), clusters=named)
    for agent in range(agents):
        angle = math.tau * agent / agents
        wobble = 0.82 + 0.18 * draw.random() if agents > 12 else 1.0
        inner = 1.0 if agents <= 20 else (0.45 + 0.55 * (agent % 3) / 2)
        reach = 0.5 * wobble * inner
        positions[agent] = (0.5 + reach * math.cos(angle), 0.5 + reach * math.sin(angle))
    for agent in range(agents):
        for step in (1, 2, 3 + draw.randrange(max(1, agents // 2))):
            a, b = sorted((agent, (agent + step) % agents))
            if a != b:
                edges.add((a, b))
    return Layout(1, positions, tuple(sorted(edges)))


def network_view(
    agents: int = 40, moving: int = 60, tick: int = 0, *, split: bool = False, seed: int = 7, lay: Layout | None = None
) -> NetworkView:
    """Return messages that are each in flight for about a second. `split` partitions the agents in half."""
    lay = lay or layout(agents, seed=seed)
    if split and agents > 1:
        lay = partitioned_layout(lay, [range(agents // 2), range(agents // 2, agents)], lay.version + 1)
    draw = random.Random(seed + 1)
    now = 10 * SECOND + tick * 33_000
    nodes = []
    for agent in range(agents):
        tone: Tone = "good" if informed_at(agent, agents, tick) else "dim"
        label = "L" if agent == 0 and agents <= 40 else ""
        nodes.append(NetworkNode(agent, name_of(agent, agents), health_of(agent), tone, label))
    pairs = lay.edges if not lay.clusters else ()
    messages = []
    for number in range(moving):
        if pairs:
            a, b = pairs[draw.randrange(len(pairs))]
        else:
            a, b = draw.randrange(agents), draw.randrange(agents)
        if draw.random() < 0.5:
            a, b = b, a
        span = 700_000 + draw.randrange(900_000)
        phase = draw.randrange(span)
        trips, since = divmod(now + phase, span)
        kind = KINDS[(number + trips) % len(KINDS)]
        fate = "moving" if (number + trips) % 17 else "lost"
        messages.append(Passage(now - since, now - since + span, a, b, kind, fate, number=number + trips * moving))
    names = [node.name for node in nodes]
    return NetworkView(lay, tuple(nodes), names, now, tuple(messages), founders=agents, **traffic_of(messages, agents))


def lanes_of(messages: Sequence[Passage]) -> tuple[Lane, ...]:
    """Return a lane between miners for each kind of these messages, in the order of the kinds' names."""
    lanes = []
    for kind in sorted({message.kind for message in messages}):
        ordered = sorted([message for message in messages if message.kind == kind], key=lambda message: message.due)
        ended, moving = [one for one in ordered if one.index], [one for one in ordered if not one.index]
        lanes.append(Lane(kind, kind, kind, kind, "miners", "miners", ended=tuple(ended), moving=tuple(moving)))
    return tuple(lanes)


def traffic_of(messages: Sequence[Passage], agents: int) -> dict[str, Any]:
    """Return the lanes, arrows and roles of a network view in which miners send these messages."""
    lanes = lanes_of(messages)
    ends = [FlowEnd(name, frozenset(["miners"]), frozenset(range(agents))) for name in ("a miner", "its peers")]
    arrows = [FlowArrow(frozenset([lane.label]), lane.words, lane.short_words, *ends) for lane in lanes]
    return {"lanes": lanes, "arrows": tuple(arrows), "roles": ("miners",) * agents}


def summary(label: str, *fields: str) -> Summary:
    """Return the summary of a message with this label and these formatted fields."""
    return Summary((label,), ValueFormatter(()), fields)


def log_line(index: int) -> LogLine:
    """Return a log line that depends only on its index."""
    kinds = ("deliver", "deliver", "timer", "deliver", "lost", "note", "deliver", "crash", "command", "partition")
    kind = kinds[index % len(kinds)]
    peer = name_of((index * 5) % 40) if kind in ("deliver", "lost") else ""
    words = {
        "deliver": f"push fact {index % 7} v{index % 3}",
        "timer": "timer round",
        "lost": f"push fact {index % 7}: lost on the link",
        "note": f"learnt fact {index % 7} from {peer or 'itself'}",
        "crash": "loses what is not durable",
        "command": "crash 30% of peer",
        "partition": "a-01…a-20 | a-21…a-40",
    }
    return LogLine(index, index * 12_345, kind, name_of((index * 3) % 40), peer, words[kind], max(0, index - 3) or None)


class CountingLines(list[int]):
    """Log lines that are built on access, with a count of the accesses."""

    made = 0

    def __getitem__(self, at):  # type: ignore[no-untyped-def]
        found = super().__getitem__(at)
        if isinstance(found, list):
            self.made += len(found)
            return [log_line(index) for index in found]
        self.made += 1
        return log_line(found)


def log_view(total: int = 500, kept: int = 4096) -> LogView:
    """Return a log with the last `kept` of `total` events."""
    lines = CountingLines(range(max(1, total - kept + 1), total + 1))
    return LogView(lines=lines, total=total)  # type: ignore[arg-type]


def matrix(agents: int = 40, facts: int = 4, tick: int = 40) -> Matrix:
    """Return a matrix of agents by updates. Later updates have reached fewer agents."""
    rows = []
    for agent in range(agents):
        rows.append(bytes(int(informed_at(agent + 3 * fact, agents, tick - 6 * fact)) for fact in range(facts)))
    notes = []
    for fact in range(facts):
        known = sum(row[fact] for row in rows)
        notes.append(f"{100 * known / agents:.0f} %")
    return Matrix(
        title="who knows what",
        rows=tuple(name_of(agent, agents) for agent in range(agents)),
        columns=tuple(f"f{fact + 1}" for fact in range(facts)),
        cells=tuple(rows),
        legend=(MatrixCell("·", "does not know", "dim"), MatrixCell("■", "knows", "good")),
        column_notes=tuple(notes),
        row_ids=tuple(range(agents)),
    )


def plot(tick: int = 40, points: int = 200) -> Plot:
    """Return an S-curve measured up to `tick`, with its theory curve."""
    xs = tuple(60 * at / points for at in range(points + 1))
    theory = tuple(1 / (1 + math.exp(-(x - 30) / 6)) for x in xs)
    draw = random.Random(3)
    seen = [
        (x, min(1.0, max(0.0, y + draw.uniform(-0.03, 0.03)))) for x, y in zip(xs, theory, strict=True) if x <= tick
    ]
    return Plot(
        title="informed",
        x_label="seconds",
        y_label="share",
        curves=(
            Curve("measured", tuple(x for x, _ in seen), tuple(y for _, y in seen)),
            Curve("theory", xs, theory, theory=True),
        ),
        x_range=(0.0, 60.0),
        y_range=(0.0, 1.0),
        percent=True,
    )


def main_view(agents: int = 40, tick: int = 40, facts: int = 4) -> StageView:
    """Return a main view with a matrix, a plot and a text."""
    words = Words(
        "rounds",
        (
            ("round 14 of push-pull, fanout 1", "plain"),
            ("6 agents have not heard f3", "warn"),
            ("f1 is everywhere since 8.2s", "good"),
        ),
    )
    return StageView("Who knows what", (matrix(agents, facts, tick), plot(tick), words))


def metrics_view(tick: int = 40) -> tuple[MetricView, ...]:
    """Return metrics of several kinds."""
    course = tuple(1 / (1 + math.exp(-(x - 30) / 6)) for x in range(tick))
    late = tuple(1 / (1 + math.exp(-(x - 33) / 6)) for x in range(tick))
    saw = tuple(float((x * 7) % 13) for x in range(tick))
    return (
        MetricView(
            "coverage", "coverage", f"{100 * course[-1]:.1f}", "97.3", "%", "share of agents that know", course, late
        ),
        MetricView("rounds_to_all", "rounds to all", "—", "9.2", "rounds", "rounds until everybody knows"),
        MetricView("residue", "residue", "0.06", "0.06", "", "share that never hears of it", saw),
        MetricView("messages_per_agent", "messages per agent", "12.4", "", "", "messages each agent sent", saw[::-1]),
        MetricView("redundant_share", "redundant", "61.0", "", "%", "messages that told nothing new", course[::-1]),
        MetricView("time_to_all", "time to all", "14.2", "", "s", "until everybody knows", (2.0,) * 20),
    )


def event_lines(lines: int = 12) -> tuple[NarrationLine, ...]:
    """Return event lines, oldest first."""
    texts: tuple[tuple[str, Tone], ...] = (
        ("a-01 starts a rumour: “the bridge is closed”.", "accent"),
        ("a-07 hears it from a-01 and has nothing to add.", "plain"),
        ("a-12 crashes and forgets what it had not written down.", "bad"),
        ("Half of all agents know by now; from here on most messages tell nothing new.", "plain"),
        ("Network partitioned: a-01…a-20 cannot reach a-21…a-40 until it heals.", "warn"),
        ("Everybody knows.", "good"),
    )
    return tuple(
        NarrationLine(at * 1_700_000, texts[at % len(texts)][0], texts[at % len(texts)][1]) for at in range(lines)
    )


def status(broken: int = 0, over: str = "", now: int = 184_200_000) -> StatusView:
    """Return the status of a gossip run."""
    return StatusView(
        scenario="gossip",
        title="Gossip",
        about="40 agents · small world",
        seed=7,
        now=now,
        events=41_208,
        holding=4 - broken,
        broken=("agreement", "no-loss")[:broken],
        waiting=("all informed",) if not over else (),
        over=over,
    )


FACT = Item(
    "f1", "entry", (Item("version", "3"), Item("origin", "a-01", agent=1), Item("text", "“the bridge is closed”"))
)


def inspection(agent: int = 3) -> Inspection:
    """Return the inspection of an agent with nested state."""
    row = agents_view().rows[agent]
    return Inspection(
        row=row,
        now=183_600_000,
        state=(
            Item(
                "facts",
                "2 entries",
                (FACT, Item("f2", "entry", (Item("version", "1"),))),
                is_many=True,
                attribute="facts",
            ),
            Item("reputation", "40 agents", tuple([Item(name_of(at), f"{at / 40}") for at in range(40)]), is_many=True),
            Item("round", "14", attribute="round"),
            Item("interested", "yes"),
            Item("peers", "2 agents", (Item("", "a-02", agent=2), Item("", "a-09", agent=9)), is_many=True),
            Item("last", "none", tone="dim"),
        ),
        durable=("facts", "round"),
        timers=(("round", 185_000_000), ("retry m41", 186_500_000)),
        mail=(
            MovingMessage(41, 2, agent, summary("push", "fact=2"), 184_000_000, 184_400_000),
            MovingMessage(44, 9, agent, summary("push", "fact=1"), 184_000_000, 184_600_000, lost=True),
        ),
        senders={2: "a-02", 9: "a-09"},
        events=tuple(log_line(index) for index in range(40, 52)),
        reach="cut from a-21…a-40",
    )
