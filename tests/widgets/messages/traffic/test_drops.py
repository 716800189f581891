"""No view draws a drop as current after its fault has ended, under random faults, repairs and rewinds."""

from collections import Counter
from contextlib import suppress

import pytest

from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.base.tone import Health
from engine.base.viewdata.main_view import SpaceTime
from engine.views.framing import Framer
from engine.views.messages.details import is_message
from engine.views.messages.exchanges import exchange_matrix
from engine.views.messages.traffic import to_passage
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo, partition_command, watch
from tests.support.traffic import PANE_SIZES, diagram_lines, drawn_lines, ended_messages
from widgets.kit.viewport import Viewport
from widgets.main_view.registry import draw

STEPS = 14
MAIN_VIEW_SIZES = ((78, 12), (118, 19))


class FaultyRun:
    """A demo with random commands. It records the last event of each repair without reading the trace."""

    def __init__(self, name, seed):
        kind = find(name)
        self.sim = launch_side(kind, kind.presets["demo"], seed, seed % len(kind.side_labels))
        self.rng = Stream(seed, "drops")
        self.repairs = {}  # "cut", "lost" or a receiver → event index
        self.is_lossy = False
        self.saved = []

    def step(self):
        sim = self.sim
        self.saved.append((sim.checkpoint(), dict(self.repairs), self.is_lossy))
        with suppress(CommandError):
            self.rng.choice([self.toggle_partition, self.toggle_crash, self.toggle_loss] * 2 + [self.rewind])()
        watch(sim, self.rng.choice([0, 0.1, 1, 2.5]))

    def toggle_partition(self):
        if self.sim.network.cuts:
            self.repair("heal", "cut")
        else:
            self.sim.apply(partition_command(self.sim))

    def toggle_crash(self):
        sim = self.sim
        if down := [agent for agent in sim.present() if sim.health(agent) == Health.CRASHED]:
            self.repair(f"restart {sim.names[down[0]]}", down[0])
        else:
            sim.apply(f"crash {sim.names[self.rng.choice(sim.present())]}")

    def toggle_loss(self):
        if self.is_lossy:
            self.repair("loss 0%", "lost")
        else:
            self.sim.apply("loss 50%")
        self.is_lossy = not self.is_lossy

    def rewind(self):
        del self.saved[self.rng.below(len(self.saved)) + 1 :]
        checkpoint, self.repairs, self.is_lossy = self.saved.pop()
        self.sim.restore(checkpoint)

    def repair(self, command, fault):
        self.sim.apply(command)
        self.repairs[fault] = self.sim.events

    def is_past(self, message):
        if message.fate == "dropped":
            return message.index < self.repairs.get(message.target, 0)
        if message.fate == "cut" and self.sim.network.cuts:
            return 0 < message.index < self.repairs.get("cut", 0)
        return message.fate in ("cut", "lost") and message.cause < self.repairs.get(message.fate, 0)

    def current_drops(self, messages):
        return [one for one in messages if one.fate in ("cut", "lost", "dropped") and not self.is_past(one)]


def check_network(run, view, seen):
    current = run.current_drops([*ended_messages(view), *view.moving])
    for lines in (*[diagram_lines(view, size) for size in PANE_SIZES.values()], drawn_lines(view, (71, 17))):
        text = "".join(lines)
        seen["lost"] += " lost" in text
        if not current and all(node.health == Health.UP for node in view.nodes):
            assert "✕" not in text and " lost" not in text


def check_exchanges(run, framer):
    matrix = exchange_matrix(run.sim, framer.layout())
    events = run.sim.trace.ring.newest()
    drops = [to_passage(event, index) for index, event in events if is_message(run.sim, event)]
    current = {(drop.source, drop.target) for drop in run.current_drops(drops)}
    assert {(matrix.ids[row], matrix.ids[column]) for row, column, _, dropped in matrix.calls if dropped} <= current


def check_main_view(run, main_view, seen):
    for part in main_view.parts:
        if not isinstance(part, SpaceTime):
            continue
        crashes = sum(mark.glyph == "✕" for mark in part.marks) + sum(lane.down >= 0 for lane in part.lanes)
        for size in MAIN_VIEW_SIZES:
            lines = ["".join(text for text, _ in line) for line in draw(part, *size, Viewport()).lines]
            cells = "".join(lines[1:])  # below the legend
            seen["past"] += cells.count("∅")
            assert cells.count("✕") <= crashes + len(run.current_drops(part.passages)), "\n".join(lines)


def check_run(name, seed):
    run, seen = FaultyRun(name, seed), Counter()
    framer = Framer(run.sim)
    watch(run.sim, 4)
    for _ in range(STEPS):
        run.step()
        check_network(run, framer.network(), seen)
        check_exchanges(run, framer)
        check_main_view(run, framer.main_view(), seen)
    return seen


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "scaling", "pbft", "raft", "messaging"])
def test_no_drop_is_drawn_as_current_after_its_fault_has_ended(name):
    seen = check_run(name, 1) + check_run(name, 2)
    assert seen["lost"]
    assert seen["past"] or name != "pbft"


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_no_past_drop_is_drawn_as_current_with_other_seeds(name):
    for seed in range(3, 6):
        check_run(name, seed)


@pytest.mark.parametrize("seconds", [10.01, 14, 17])
def test_gossip_shows_no_loss_after_a_heal(seconds):
    sim = demo("gossip")
    sim.schedule("at 5s partition a-0[1-8] | *")
    sim.schedule("at 10s heal")
    sim.run(until=9.9)
    assert "% lost" in "".join(diagram_lines(Framer(sim).network(), PANE_SIZES[120, 40]))
    sim.run(until=seconds)
    text = "".join(diagram_lines(Framer(sim).network(), PANE_SIZES[120, 40]))
    assert "✕" not in text and "lost" not in text


@pytest.mark.integration
def test_a_message_to_an_agent_that_has_shut_down_is_not_lost():
    sim = demo("scaling", 0)
    framer = Framer(sim)
    sim.run(until=32.15)
    assert sim.network.dropped
    for _ in range(3):
        text = "".join(drawn_lines(framer.network(), (118, 30), is_paused=True))
        assert "terminate" in text and "✕" not in text and "lost" not in text
        assert not any(dropped for *_, dropped in exchange_matrix(sim, framer.layout()).calls)
        watch(sim, 1)
