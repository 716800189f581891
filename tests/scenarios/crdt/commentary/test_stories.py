"""The stories of an isolated replica, checked against the run."""

import re

import pytest

from engine.views.framing import Framer
from scenarios.crdt.protocol import notes
from scenarios.crdt.screen import main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_opposite_updates_diverge_and_then_merge_to_one_value(seed, start_s):
    driver = start_demo("crdt", seed)
    sim, stops = driver.sim, press_through(driver, "Isolate a replica", start_s)
    start = next(stops).told.time

    text = next(stops).told.stop.text
    adder, element, remover = re.match(r"(\w+) added (\w+) and (\w+) removed it", text).groups()
    updates = [one for one in sim.trace.notes if isinstance(one.data, notes.Updated) and one.time >= start]
    verbs = {sim.names[one.agent]: one.data.request.verb for one in updates if one.data.request.text == element}
    assert (verbs[adder], verbs[remover]) == ("add", "remove") and "r1" in (adder, remover)
    values = {row.name: row.value for row in main_view(sim).parts[0].rows}
    assert values[adder].endswith(f"◀ has {element}") and values[remover].endswith(f"◀ no {element}")

    assert f"{adder}'s add and {remover}'s remove of {element}" in next(stops).told.stop.text

    text = next(stops).told.stop.text
    merger = sim.agents[sim.ids[text.split()[0]]]
    assert f"{'kept' if element in merger.payload else 'dropped'} {element}." in text
    (merge,) = [merge for merge in main_view(sim).parts[0].merges if merge.outcome.endswith("◀")]
    assert {(name, action) for name, _, action in merge.updates} == {
        (adder, f"add {element}"),
        (remover, f"remove {element}"),
    }

    last = next(stops).told
    (value,) = {replica.value for replica in sim.agents}
    assert last.is_last and last.stop.tone == "good" and f"the same set, {value}." in last.stop.text
    assert main_view(sim).parts[0].merges[0].key == merge.key
    assert not list(stops)


@pytest.mark.integration
def test_a_selected_merge_overrides_the_subject_of_the_story():
    driver = start_demo("crdt", 1)
    list(press_through(driver, "Isolate a replica", 30))
    other = next(one for one in main_view(driver.sim).parts[0].merges if one.is_conflict and "◀" not in one.outcome)
    view = Framer(driver.sim).main_view(other.key)
    assert view.title.endswith("following the selected merge")
    assert [merge.key for merge in view.parts[0].merges if merge.outcome.endswith("◀")] == [other.key]
    assert all(row.value.endswith(other.updates[0][2].split()[1]) for row in view.parts[0].rows)


@pytest.mark.integration
@pytest.mark.parametrize(("script", "params"), [("at 0.5s crash r2,r3", {}), ("", {"type": "lww-register"})])
def test_no_conflict_is_awaited_with_one_running_replica_or_another_data_type(script, params):
    assert not list(responses_to("crdt", f"{script}; at 1s partition r1 | *", 5, **params)[1])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [("partition r1 > *", "heal"), ("loss 100%", "loss 0%"), ("crash r2; at 2s loss 100% r1 - r3", "loss 0% r1 - r3")],
)
def test_any_fault_that_splits_the_replicas_leads_to_a_merge(fault, repair):
    sim, stops = responses_to("crdt", f"at 1s {fault}; at 40s {repair}", 70)
    adder, element, remover = re.match(r"(\w+) added (\w+) and (\w+)", stop_with(stops, "diverged").text).groups()
    assert element in sim.agents[sim.ids[adder]].payload and element not in sim.agents[sim.ids[remover]].payload
    text = stop_with(stops, "had the same updates").text
    (value,) = {replica.value for replica in sim.agents if sim.lifecycle.is_up(replica.id)}
    assert f"the same set, {value}." in text


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("crdt", 1, ["partition r1 | *", "heal", "partition r2 | *", "heal", "crash r3"])
