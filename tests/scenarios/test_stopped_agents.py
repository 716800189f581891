"""No view of any demo shows a crashed or frozen agent at work.

The tests take the scenarios from the catalog, the roles from the run, and the items of a view from its fields.
"""

import re

import pytest
from msgspec import Struct
from msgspec.structs import asdict

from engine.base.viewdata.main_view import Countdown, GanttBar, Lifelines
from engine.runtime.execution.role_selectors import state_of
from engine.views.framing import Framer
from scenarios.registry import CATALOG
from tests.support.demos import recorded_demo, watch

AT_WORK = (
    r"\b(busy|works?|working|runs|running|mining|eating|serving|producing|fetching|acquiring|bidding|voting|"
    r"preparing|proposing|leading|leads|commands|sends|holds|holding|wants|would|in progress|done in|valid for)\b"
)
AT_REST = ("", "up", "idle", "waiting", "free", "done", "follower")
WORK_FIELDS = ("progress", "fill", "load")
WARM_UP = 6  # real seconds at the default speed, like the next two
SEARCH_STEP = 0.25
DELAYS = (0.1, 2, 9)  # before the others notice the stop, and afterwards


def structs_in(value):
    if isinstance(value, Struct):
        yield value
        value = tuple(asdict(value).values())
    for child in value if isinstance(value, tuple) else ():
        yield from structs_in(child)


def texts_in(value):
    """Yield the strings of `value`, without those of nested structs."""
    if isinstance(value, str):
        yield value.replace("not running", "stopped")
    for child in value if isinstance(value, tuple) else ():
        yield from texts_in(child)


def activity_in_item(sim, item, agent, stopped_at):
    """Yield what shows `agent` at work in one struct of a view."""
    fields = asdict(item)
    fields.pop("selector_state", None)  # no pane draws it
    is_own = agent.id in (fields.get("id"), fields.get("agent"))
    pattern = AT_WORK if is_own else rf"(?<![\w-]){re.escape(agent.name)}:? (is )?(\w+ and )?{AT_WORK}"
    yield from (text for text in texts_in(tuple(fields.values())) if re.search(pattern, text))
    for name, value in fields.items() if is_own else ():
        is_dead_timer = isinstance(value, Countdown) and sim.lifecycle.is_down(agent.id)  # a freeze stops no timer
        if is_dead_timer or (value and name in WORK_FIELDS):
            yield name
    if isinstance(item, GanttBar) and is_own and item.end > stopped_at:
        yield f"a bar for {item.key}"
    for line in item.lines if isinstance(item, Lifelines) else ():
        meanings = [item.legend[span.state].meaning for span in line.stretches if span.start < item.now <= span.end]
        yield from (text for text in meanings[-1:] if line.id == agent.id and re.search(AT_WORK, text))


def shown_activity(sim, agent, stopped_at):
    """Yield what shows `agent` at work in its row, its details, the main view or the status line."""
    framer = Framer(sim)
    row = framer.row(agent.id)
    if row.state != sim.health(agent.id):
        yield f"state: {row.state}"
    for column, cell in zip(sim.scenario.columns, row.cells, strict=False):
        if cell and re.search(AT_WORK, column.title):
            yield f"column {column.title}"
    details = framer.main_view(agent.name).parts[-1]
    helps = {column.help for column in sim.scenario.columns}
    for text in texts_in(details.lines):
        fact, _, explanation = text.partition(": ")
        if re.search(AT_WORK, fact if explanation in helps else text):
            yield f"details: {text}"
    for item in structs_in((row, sim.scenario.stage(sim), *sim.scenario.headlines(sim))):
        yield from (f"{type(item).__name__}: {text}" for text in activity_in_item(sim, item, agent, stopped_at))


def run_until_busy(sim, role):
    """Return an agent of `role` at a moment when it is at work, or the first one if none becomes busy."""
    framer = Framer(sim)
    for _ in range(40):
        agents = [agent for agent in sim.alive() if agent.role == role]
        if busy := [agent for agent in agents if framer.row(agent.id).state not in AT_REST]:
            return next((one for one in busy if re.search(AT_WORK, framer.row(one.id).state)), busy[0])
        watch(sim, SEARCH_STEP)
    return agents[0]


def activity_after_stops(sim):
    """Crash and freeze one agent of each role in turn, and yield what shows it at work."""
    watch(sim, WARM_UP)
    for role in dict.fromkeys([agent.role for agent in sim.alive()]):
        agent = run_until_busy(sim, role)
        checkpoint, stopped_at, state = sim.checkpoint(), sim.now, state_of(sim, agent.id)
        for command in (f"crash {agent.name}", f"freeze {agent.name}"):
            sim.apply(command)
            assert state_of(sim, agent.id) in (state, "crashed"), "a freeze must keep the state that scripts select by"
            for delay in DELAYS:
                watch(sim, delay)
                if agent.id in sim.present():
                    yield from (f"{command}: {text}" for text in shown_activity(sim, agent, stopped_at))
            sim.restore(checkpoint)


@pytest.mark.parametrize(
    "seed",
    [pytest.param(seed, marks=pytest.mark.slow if seed > 1 else pytest.mark.integration) for seed in range(1, 5)],
)
@pytest.mark.parametrize("name", [item.name for item in CATALOG])
def test_no_role_is_shown_at_work_after_a_crash_or_a_freeze(name, seed):
    found = {text for sim in recorded_demo(name, seed) for text in activity_after_stops(sim)}
    found = {text for text in found if not re.search(r"AgentRow: holds (the lease on )?t-", text)}  # until it expires
    assert not found, "\n".join(sorted(found))
