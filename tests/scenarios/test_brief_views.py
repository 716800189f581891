"""The main views that leave their details to the zoom: their drawn cells and their countdowns agree with the run."""

import random
import re
from collections import Counter
from itertools import pairwise

import pytest

from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from scenarios.streams.queries import cluster
from scenarios.voting.queries import current_tally
from tests.support.app import open_live_screen, play_to, press, resize, screen_text
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")

SIZES = (79, 12), (119, 12)  # of these main views at 80×24 and at 120×40
SIDE_SIZES = (79, 5), (119, 9)  # of each of two sides


def demo_sides(name, seed):
    kind = find(name)
    return launch_sides(kind, kind.presets["demo"], seed)


def random_moments(sim, seed):
    """Run `sim` with random crashes, partitions, repairs and rewinds, and yield after each."""
    rng = random.Random(seed)
    checkpoint = None
    for _ in range(10):
        name = sim.names[rng.choice(sim.present())]
        action = rng.choice(["crash", "crash", "partition", "repair", "rewind", "wait"])
        if action == "crash" and sim.lifecycle.is_up(sim.ids[name]):
            sim.apply(f"crash {name}")
        elif action == "partition":
            sim.apply(f"partition {name} | *")
        elif action == "repair":
            if sim.network.cuts:
                sim.apply("heal")
            if len(sim.alive()) < len(sim.present()):
                sim.apply("restart *")
        elif action == "rewind" and checkpoint is not None:
            sim.restore(checkpoint)
        sim.run(until=sim.seconds + rng.uniform(0.1, 3))
        checkpoint = checkpoint or sim.checkpoint()
        yield


def check_voting(sim, lines):
    tally = current_tally(sim)
    header = next(y for y, line in enumerate(lines) if "▸ plurality" in line)
    panels = list(zip(*[line.split("│") for line in lines[header:] if "│" in line], strict=True))
    assert [panel[0].replace("▸", "").split()[0] for panel in panels] == ["plurality", "borda", "irv"]
    for name, panel in zip(("plurality", "borda", "irv"), panels, strict=True):
        result = tally.results_by_rule[name]
        bars = [match for line in panel if (match := re.fullmatch(r"([A-D]) (▆*) ?([\d.]+)( wins)?", line.strip()))]
        assert [(bar[1], float(bar[3])) for bar in bars] == list(zip(tally.candidates, result.scores, strict=True))
        assert [bar[1] for bar in bars if bar[4]] == ([result.winner] if sim.agents[0].poll.winner else [])
        lengths = [len(bar[2]) for bar in sorted(bars, key=lambda bar: float(bar[3]))]
        assert lengths == sorted(lengths)


def check_delegation(sim, lines):
    text = "\n".join(lines)
    workers = re.findall(r"([ ✕]) (w-\d) (●○*|●○ \d+|idle|down|\d+ stuck)(?: leads)?(?=  |$| ✕)", text, re.MULTILINE)
    assert len(workers) == 9
    for mark, name, tasks in workers:
        worker = sim.agents[sim.ids[name]]
        assert (mark == "✕") == sim.lifecycle.is_down(worker.id) == tasks.endswith(("down", "stuck"))
        if mark != "✕":
            held = int(worker.task is not None) if "scheduler" in text else len(worker.team[worker.id].tasks)
            assert held == (0 if tasks == "idle" else int(tasks[3:]) if " " in tasks else len(tasks))
    batch, done = map(int, re.search(r"batch (\d+) .* (\d+) of 54 done", text).groups())
    unreported = 54 * (batch - 1) + done - sim.metrics()["done"]
    assert unreported >= 0 and done <= 54
    if "not received" in text:
        assert f" {unreported} result" in text


def check_streams(sim, lines):
    owners, leaders = cluster.owners(sim), cluster.controller(sim).metadata.partitions
    rows = [match for line in lines if (match := re.match(r" (t0-\d) (.*?) +─*(■*) +(\d+) (.*)", line))]
    assert len(rows) == 6
    scale = re.search(r"(\d+) records per cell", lines[1])
    for partition, owner, blocks, lag, replicas in [row.groups() for row in rows]:
        assert owner.endswith(owners[partition].name if partition in owners else "none")
        assert int(lag) == cluster.lag_of(sim, partition)
        assert abs(len(blocks) - int(lag) / int(scale[1])) < 2 if scale else len(blocks) == int(lag)
        leader = leaders[partition].leader
        assert replicas.startswith("none" if leader < 0 else sim.names[leader])
        assert ("down" in replicas) == (leader >= 0 and sim.lifecycle.is_down(leader))
    assert sum(int(row[4]) for row in rows) == sim.metrics()["lag"]


def check_membership(sim, lines):
    running = [agent for agent in sim.alive() if agent.role == "member"]
    rows = [match for line in lines if (match := re.match(r" . (m\d) +(\w+) +([▆▽?░-]*) +(.*)", line))]
    assert len(rows) == 8
    for name, truth, bar, words in [row.groups() for row in rows]:
        member = sim.ids[name]
        assert truth == ("down" if sim.lifecycle.is_down(member) else "up")
        statuses = Counter(observer.view[member].status for observer in running)
        for status, glyph in (("suspect", "?"), ("dead", "░")):
            assert (glyph in bar) == (f"{status} in {statuses[status]} " in words) == (statuses[status] > 0)
            assert abs(bar.count(glyph) * len(running) - statuses[status] * len(bar)) <= 2 * len(running)


def check_interop(sim, lines):
    client = sim.agents[sim.ids["client"]]
    assert not any("attempt" in line and "…" in line for line in lines)
    pattern = r" . client +(.)+A2A.+?([▶✗]) +(✕?) ([\w-]+) +([─━])+(MCP|ACP)[─━]+([▶✗]) +✕? (\w+) +(.*)"
    rows = [match for line in lines if (match := re.match(pattern, line))]
    assert [(row[4], row[6], row[8]) for row in rows] == [
        *[(f"agent-{number}", "MCP", "tools") for number in (1, 2, 3)],
        ("adapter", "ACP", "legacy"),
    ]
    for task_stroke, task_head, mark, name, call_stroke, _, call_head, backend, work in [row.groups() for row in rows]:
        server = sim.agents[sim.ids[name]]
        orders = [one.order.number for one in client.workload.open.values() if one.agent == server.id]
        orders = orders if sim.lifecycle.is_up(client.id) else []
        tasks = [] if mark else [task.order.number for task in server.store.active.values()]
        assert bool(mark) == sim.lifecycle.is_down(server.id)
        assert (task_stroke == "━", call_stroke == "━") == (bool(orders), bool(tasks))
        assert (task_head == "✗") == sim.network.blocks(client.id, server.id)
        assert (call_head == "✗") == sim.network.blocks(server.id, sim.ids[backend])
        idle = next((f"{one} is down" for one in (name, backend) if sim.lifecycle.is_down(sim.ids[one])), "idle")
        assert work.startswith(f"order {(tasks or orders)[0]}:" if tasks or orders else idle)


def check_knowledge(sim, lines):
    peers = sim.alive()
    inferred = {fact for peer in peers for fact, proof in peer.graph.proofs.items() if proof}
    known = {fact for peer in peers for fact in peer.graph.proofs}
    drawn = 0
    for upper, lower in pairwise(lines):
        for edge in re.finditer(r"╰┄+([\w-]+)┄+▲", lower):
            end = lower.index("▲", edge.start())
            path = (upper[edge.start() : end] + upper[end:].split()[0]).split()
            fact = path[0], edge[1], path[-1]
            assert fact in inferred
            holders = sum(fact in peer.graph.proofs for peer in peers)
            mark = "✕ " if fact[0] in sim.ids and not sim.lifecycle.is_alive(sim.ids[fact[0]]) else ""
            claim = f"{mark}{' '.join(fact)}, known to {holders} of {len(peers)} agents"
            is_retracted = holders < len(peers) and f" Inference being retracted: {claim}" in lines
            is_followed = getattr(sim.fault_log.stories.current, "skill", None) == fact
            assert (
                is_retracted
                or f" Newest inference: {claim}" in lines
                or (is_followed and f" Inference: {claim}" in lines)
            )
            for left, arrow, right in zip(path[::2], path[1::2], path[2::2], strict=False):
                relation = arrow.strip("◀▶─┄")
                premise = (left, relation, right) if arrow.endswith("▶") else (right, relation, left)
                assert premise in known and ("┄" not in arrow or premise in inferred)
            drawn += 1
    assert drawn == bool(inferred)


CHECKS = {
    "voting": check_voting,
    "delegation": check_delegation,
    "streams": check_streams,
    "membership": check_membership,
    "interop": check_interop,
    "knowledge": check_knowledge,
}


def check_random_frames(name, seed):
    _, *sides = demo_sides(name, seed)
    for sim in sides:
        for _ in random_moments(sim, seed):
            for size in SIZES if len(sides) == 1 else SIDE_SIZES:
                CHECKS[name](sim, text_lines(compose(Framer(sim).main_view().parts, *size)))


@pytest.mark.integration
@pytest.mark.parametrize("name", CHECKS)
def test_the_drawn_cells_agree_with_the_run(name):
    for seed in range(2):
        check_random_frames(name, seed)


@pytest.mark.slow
@pytest.mark.parametrize("name", CHECKS)
def test_the_drawn_cells_agree_with_the_run_for_many_seeds(name):
    for seed in range(2, 30):
        check_random_frames(name, seed)


def test_zooming_gives_each_side_its_own_chart():
    framer, inputs = SidesFramer(*demo_sides("delegation", 1)), FrameInputs(is_zoomed=True, shows_zoomed_parts=True)
    assert [view.title for view in framer.main_views(["", ""], inputs)] == [
        "Central: Gantt chart",
        "Hierarchy: Delegation tree",
    ]


@pytest.mark.integration
async def test_the_title_bar_names_the_keys_that_show_more():
    async with open_live_screen({}, scenario="voting") as (screen, pilot):
        assert "copeland" not in screen_text(screen.app).split("Press 1, then z, to see more")[1]
        await press(pilot, "1", "z")
        assert "Show more" not in screen_text(screen.app) and "v Next view" in screen_text(screen.app)
        await press(pilot, "v")
        assert "pairwise votes" in screen_text(screen.app)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "kept", "added"),
    [
        ("interop", "─MCP─▶", "Latest messages"),
        ("membership", "views:  ▆ alive", "Healthy instances"),
        ("delegation", "of 54 done", "• report"),
        ("voting", "first choices", "pairwise votes"),
    ],
)
async def test_a_large_pane_shows_what_a_smaller_one_leaves_to_the_zoom(name, kept, added):
    async with open_live_screen(dict(find(name).presets["demo"]), scenario=name, size=(200, 55)) as (screen, pilot):
        regions = [pane.region for pane in screen.panes.by_number.values()]
        await play_to(screen, pilot, 10, everything=True)
        assert (
            kept in screen_text(screen.app)
            and added in screen_text(screen.app)
            and "then z" not in screen_text(screen.app)
        )
        assert [pane.region for pane in screen.panes.by_number.values()] == regions
        await resize(pilot, 120, 40)
        assert (
            kept in screen_text(screen.app)
            and added not in screen_text(screen.app)
            and "then z" in screen_text(screen.app)
        )


@pytest.mark.parametrize(
    ("name", "height", "added"),
    [
        ("crdt", 17, "Sequence diagram"),
        ("generals", 11, "● sent"),
        ("knowledge", 17, "known by"),
        ("streams", 10, "Consumers"),
    ],
)
def test_a_wide_pane_shows_more_and_does_not_ask_to_be_zoomed(name, height, added):
    _, sim = demo_sides(name, 1)
    sim.run(until=1)
    for width, is_wide in ((80, False), (118, True)):
        view = sim.scenario.stage(sim).for_pane(width, height)
        assert (added in "".join(text_lines(compose(view.parts, width, height)))) == is_wide
        assert bool(view.zoomed_parts) != is_wide


def test_a_table_that_fills_a_large_pane_keeps_its_hint():
    framer = Framer(launch(find("membership"), {"agents": 20}, 1))
    view = framer.main_view(inputs=FrameInputs(main_view_size=(200, 23)))
    assert len(view.parts) == 1 and view.zoomed_parts


def test_each_security_check_is_named_above_its_column():
    sim = launch(find("security"), {**find("security").presets["demo"], "signatures": False}, 1)
    sim.run(until=20)
    lines = text_lines(compose(Framer(sim).main_view().parts, 79, 12))
    names = ("encryption", "signature", "replay", "access")
    columns = [line.index(name) for line, name in zip(lines, names, strict=False)]
    marks = {"✓ accepted": "✓○✓✓", "✗ nonce already used": "✓○✗ "}
    rows = [(line, expected) for line in lines for outcome, expected in marks.items() if outcome in line]
    assert {expected for _, expected in rows} == set(marks.values())
    for line, expected in rows:
        assert "".join(line[column] for column in columns) == expected


@pytest.mark.integration
def test_the_order_book_keeps_the_orders_of_the_last_trades_when_a_period_opens():
    _, sim = demo_sides("market", 7)
    sim.run(until=19.85)
    book = [line.split("│")[0].split() for line in text_lines(compose(Framer(sim).main_view().parts, 79, 12))]
    trades = [note.data for note in sim.trace.notes if note.kind == "traded"][::-1]
    assert ["no", "open", "orders"] in book and len(trades) == 3
    assert book[-3:] == [
        [sim.names[one.buyer], str(one.bid.price), str(one.ask.price), sim.names[one.seller]] for one in trades
    ]
