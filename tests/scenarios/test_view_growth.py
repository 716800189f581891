"""The views of a run take time in proportion to its agents. The tests count executed lines, and not time."""

import sys

import pytest

from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find

pytestmark = pytest.mark.integration


def lines_per_agent(name, parameter, value):
    """Return the lines of the scenarios' code that building the agents' rows and nodes executes, for each agent."""
    sim = launch(name, with_preset(find(name), DEMO, {parameter: value}), 1)
    sim.run(events=200)
    lines = 0

    def count(frame, event, argument):
        nonlocal lines
        lines += 1
        return count

    previous = sys.gettrace()
    sys.settrace(lambda frame, *_: count if frame.f_globals["__name__"].startswith("scenarios.") else None)
    try:
        Framer(sim).frame({"agents", "network"})
    finally:
        sys.settrace(previous)
    return lines / len(sim.agents)


@pytest.mark.parametrize(
    ("name", "parameter", "value"),
    [("pow", "miners", 20), ("hybrid", "miners", 20), ("auction", "contractors", 20), ("pbft", "f", 6)],
)
def test_the_work_for_one_agent_does_not_grow_with_their_number(name, parameter, value):
    assert lines_per_agent(name, parameter, 4 * value) <= 1.2 * lines_per_agent(name, parameter, value)
