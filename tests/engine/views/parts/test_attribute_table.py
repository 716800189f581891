"""The table of attributes in the default main view."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.scenario import Scenario
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.launch import launch


class Lamp(Agent):
    def __init__(self):
        self.watts, self.is_on, self.switched = 60, False, 0

    def on_start(self):
        self.ctx.set_timer("switch", SECOND)

    def on_timer(self, name):
        self.is_on, self.switched = not self.is_on, self.switched + 1
        self.ctx.set_timer("switch", SECOND)


class Lamps(Scenario):
    """Three lamps."""

    name, title = "lamps", "Lamps"
    created = 0

    def population(self):
        return [("a", "lamp"), ("b", "lamp"), ("c", "spare")]

    def create(self, name, role):
        self.created += 1
        return Lamp()


def table_at(framer, time, width=0):
    framer.sim.run(until=time)
    table = framer.main_view(inputs=FrameInputs(main_view_size=(width, 20 if width else 0))).parts[1]
    lines = ["  ".join([cell.key or "".join(text for text, _ in cell.pieces) for cell in row]) for row in table.rows]
    return [re.split(" {2,}", line.strip()) for line in lines]


def test_an_attribute_has_a_column_from_its_first_change_on():
    framer = Framer(launch(Lamps, {}, 1, record=True))
    assert table_at(framer, 0.5) == [["No attribute of an agent has changed yet."]]
    assert table_at(framer, 1.5) == [
        ["lamp", "is_on", "switched"],
        ["a", "yes", "1"],
        ["b", "yes", "1"],
        ["c", "is_on yes", "switched 1"],
    ]
    assert table_at(framer, 2.5)[:2] == [["lamp", "is_on", "switched"], ["a", "no", "2"]]


def test_the_first_frame_of_a_late_moment_finds_the_changes_without_touching_the_scenario():
    sim = launch(Lamps, {}, 1, record=True)
    created = sim.scenario.created
    assert table_at(Framer(sim), 3.5)[0] == ["lamp", "is_on", "switched"]
    assert sim.scenario.created == created


@pytest.mark.parametrize("width", [41, 120])
def test_a_collection_shows_its_contents_in_the_free_width(width):
    framer = Framer(launch(Lamps, {}, 1, record=True))
    for agent in framer.sim.agents:
        agent.jobs = {number: "failed" if number == 5 else "done" for number in range(8)}
        agent.log = list(range(50))
    rows = table_at(framer, 0.5, width)
    assert "jobs 1 × failed (5), 7 × done" in rows[3]
    assert rows[1][2].startswith("50 entries") and rows[1][2].endswith(", 48, 49") == (width == 120)
    assert all(len("  ".join(row)) <= width for row in rows)


def test_an_empty_column_gives_its_width_to_the_full_ones():
    framer = Framer(launch(Lamps, {}, 1, record=True))
    lamp = framer.sim.agents[0]
    lamp.copying, lamp.status = ["first", "second", "third", "fourth"], {"A": "owned", "B": "sealed", "C": "erasing"}
    assert table_at(framer, 0.1, 50)[1][2] != "A: owned, B: sealed, C: erasing"
    lamp.copying, lamp.status = [], {"A": "owned", "B": "sealed", "C": "copy"}
    assert table_at(framer, 0.2, 50)[1] == ["a", "none", "A: owned, B: sealed, C: copy"]


def test_a_narrow_column_of_statuses_shows_them_without_their_keys():
    framer = Framer(launch(Lamps, {}, 1, record=True))
    framer.sim.agents[0].status = {"A": "owned", "B": "sealed"}
    assert table_at(framer, 0.1, 26)[1] == ["a", "owned, sealed"]
