"""Events reports each turning point in the coordinator's state, with its time and with numbers that give the result."""

import re
from collections.abc import Iterator
from fractions import Fraction
from math import ceil
from typing import NamedTuple

import pytest

from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.scaling.protocol import notes
from tests.support.moments import notes_of
from tests.support.narration import narrated_notes
from tests.support.stop_facts import assert_gives_in_order, values_in

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

DEMO = {"continuous": True, "arrival_rate": 2, "spike_factor": 3, "max_workers": 8}
TURNING_POINTS = (notes.Scaled, notes.Dead, notes.Suspected, notes.Degraded, notes.Relieved)
END_S = 45


class State(NamedTuple):
    desired: int
    is_shedding: bool
    workers: dict[str, str]  # name → state
    reports: list[int]  # thousandths
    open_tasks: int


def state_of(sim: Simulation) -> State:
    manager = sim.agents[0]
    records = manager.records.values()
    workers = {one.name: "suspected" if one.is_removed_suspect else one.state for one in records}
    reports = [one.busy for one in records if one.state == "ready" and one.busy is not None]
    return State(manager.sizer.desired, manager.sizing.degraded, workers, reports, len(manager.open))


def changes(before: State, after: State) -> Iterator[tuple[type, list[object]]]:
    """Yield the class of the note for each change, and the names and numbers that its sentence must give."""
    for name, state in before.workers.items():
        if state != "suspected" and after.workers.get(name) == "suspected":
            yield notes.Suspected, [name]
        elif state == "suspected" and name not in after.workers:
            yield notes.Dead, [name]
    if before.desired != after.desired:
        yield notes.Grows if after.desired > before.desired else notes.Shrinks, [before.desired, after.desired]
    if before.is_shedding != after.is_shedding:
        yield notes.Degraded if after.is_shedding else notes.Relieved, []


def numbers(pattern: str, text: str) -> list[Fraction]:
    """Return the numbers at the places of `#` in `pattern`, or an empty list if it does not match."""
    match = re.search(pattern.replace("#", r"(\d+(?:\.\d+)?)"), text)
    return [Fraction(group or 0) for group in match.groups()] if match else []


def recommended_size(text: str, state: State) -> int:
    """Repeat the calculation in `text`, and compare its inputs with `state`."""
    if found := numbers(r"utilization #% × # workers?(?: \+ #% × #\))? ÷ target #%", text):
        mean, count, assumed, silent, target = found
        assert count == len(state.reports) and abs(10 * mean - sum(state.reports) / count) <= 5
        return ceil((mean * count + assumed * silent) / target)
    if found := numbers("# tasks? in the system ÷ target #", text):
        assert found[0] == state.open_tasks
        return ceil(found[0] / found[1])
    if found := numbers("# tasks/s × #s each ÷ target #%", text):
        rate, service, target = found
        backlog, period = numbers("backlog of # tasks? in #s", text) or (0, 1)
        return ceil(100 * rate * service / target) + ceil(backlog * service / period)
    if "needs 1 worker" in text:
        return 1
    assert re.search("requires no change|within the tolerance|no utilization", text)
    return state.desired


def limited_size(text: str, size: int) -> Fraction | int:
    """Apply the limits that `text` names to the recommended `size`."""
    size = max([size, *numbers("# was recommended", text), *numbers("the minimum is #", text)])
    limits = [*numbers("the limit is #", text), *numbers("the minimum of # applies", text)]
    limits += [max(2 * earlier, earlier + 4) for earlier in numbers("the # workers? of 5s ago", text)]
    if found := numbers(r"minimum # \+ # spare worker-seconds ÷ #s", text):
        limits.append(found[0] + found[1] // found[2])
    return min([size, *limits])


@pytest.mark.parametrize(
    ("params", "script", "rule"),
    [
        ({}, "at 25s partition w-1,w-2,w-3 | *", "count as busy"),
        ({"target": 0.5}, "at 4s crash w-1\nat 5s spike x3 for 15s", "as idle"),
        ({"policy": "queue-length", "max_workers": 20}, "at 8s freeze w-2", "the rate limit is"),
        ({"policy": "predictive", "target": 0.65}, "at 8s crash w-1", "to clear a backlog"),
        ({"policy": "budget", "budget": 140, "horizon": 40}, "", "spare worker-seconds"),
        ({"policy": "budget", "horizon": 15}, "", "the budget expired"),
        ({"min_workers": 0, "arrival_rate": 0}, "at 20s submit 3", "needs 1 worker"),
    ],
)
def test_events_agree_with_the_state_of_the_coordinator(params: dict, script: str, rule: str) -> None:
    sim = launch("scaling", DEMO | params, 2, script, record=True)
    before, texts = state_of(sim), []
    for lines in narrated_notes(sim, until=END_S):
        after = state_of(sim)
        told = [(note, text) for note, text in lines if isinstance(note, TURNING_POINTS)]
        for (note, text), (kind, values) in zip(told, changes(before, after), strict=True):
            assert type(note) is kind, text
            if values:
                assert_gives_in_order(text, *values)
            if isinstance(note, notes.Scaled):
                assert limited_size(text, recommended_size(text, before)) == after.desired, text
            texts.append(text)
        before = after
    assert any(rule in text for text in texts)


@pytest.mark.parametrize(
    ("params", "script", "expected"),
    [
        ({}, "at 8s crash w-1\nat 9s spike x4 for 10s", ["3 without w-1; 2 more make 5"]),
        ({"policy": "fixed"}, "at 1s crash w-1,w-2", ["1 without w-1, w-2; 2 more make 3"]),
        ({}, "at 0s join worker", ["4 with w-4; 1 fewer makes 3"]),
        ({}, "", []),
    ],
)
def test_events_explain_a_size_that_the_policy_did_not_choose(params: dict, script: str, expected: list[str]) -> None:
    sim = launch("scaling", DEMO | params, 1, script, record=True)
    sim.run(until=17)
    serials = [note.serial for note in notes_of(sim, notes.Reconciled)]
    lines = [line for line in Framer(sim).event_lines() if line.note in serials]
    assert [values_in(line.text) for line in lines] == [values_in(text) for text in expected]
