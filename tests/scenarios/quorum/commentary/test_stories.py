"""The stories of a replica that misses a write, checked against the run."""

import re

import pytest

from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from engine.views.framing import Framer
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.messages import ReadReply
from scenarios.quorum.protocol.versions import format_versions, is_stale
from scenarios.quorum.queries.cluster import known_keys, latest_versions
from scenarios.quorum.screen.views import main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

MARK = (("◀", "accent"),)
RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


def describe(versions):
    return format_versions(versions, "a deletion") or "nothing"


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_get_meets_a_stale_replica_returns_the_new_value_and_repairs_it(seed, start_s):
    driver = start_demo("quorum", seed)
    sim, stops = driver.sim, press_through(driver, "Crash a node", start_s)
    name = re.fullmatch(r"(n\d) crashed; its keys kept 2 of 3 replicas, a quorum\.", next(stops).told.stop.brief)[1]
    node = sim.ids[name]

    stop = next(stops).told.stop
    key = stop.note.data.key
    old = sim.agents[node].data[key]  # the lead-in has waited for a value
    value = stop.note.data.value
    assert f"put {key} = {value}," in stop.text and f"kept the older {describe(old)}." in stop.text
    assert [row[0].pieces[0][0] for row in main_view(sim).parts[0].rows if row and row[1].pieces[:1] == MARK] == [key]

    restart = next(stops).told
    reader, new = sim.ids[re.search(r"(c\d) was reading", restart.stop.text)[1]], latest_versions(sim, key)
    assert is_stale(sim.agents[node].data.get(key, ()), new)

    text = next(stops).told.stop.text
    events = [event for _, event in sim.trace.ring.newest(100) if event[TIME] >= restart.time]
    answers = [one for one in events if (one[KIND], one[SOURCE], one[TARGET]) == (Kind.DELIVER, node, reader)]
    assert [one[MESSAGE].versions for one in answers if isinstance(one[MESSAGE], ReadReply)][-1] == old
    assert sim.agents[node].data[key] == new
    gets = [one for one in sim.trace.notes if isinstance(one.data, notes.Got) and one.time >= restart.time]
    assert [one.data.versions for one in gets if one.agent == reader][:1] == [new]
    assert f"get of {key} with {describe(old)}," in text and f"the newer {format_versions(new, 'deletion')}." in text

    last = next(stops).told
    assert last.is_last and last.stop.tone == "good" and not sim.meters.value("stale-read")
    assert not list(stops)


@pytest.mark.integration
def test_the_story_says_so_if_no_get_repairs_the_replica():
    driver = start_demo("quorum", 1, "at 1s crash n3; at 5s restart n3", write_share=1.0, anti_entropy=0.0)
    texts = [arrival.told.stop.text for arrival in play_through(driver, 15)]
    assert re.fullmatch(r"A write updated k\d on n3 before any read repair\.", texts[3])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("freeze n3", "at 9s thaw n3"),
        ("partition n3 | *", "at 9s heal"),
        ("partition * > n3", "at 9s heal"),
        ("loss 15%", ""),
    ],
)
def test_any_fault_that_keeps_a_put_from_a_replica_is_told(fault, repair):
    sim, stops = responses_to("quorum", f"at 2s {fault}; {repair}", 30)
    stop = stop_with(stops, "which succeeded with")
    node, put = sim.agents[sim.ids[re.search(r"(n\d) (?:missed|did not handle) it", stop.text)[1]]], stop.note.data
    held = node.data.get(put.key, ())
    assert put.version not in held and f"kept the older {describe(held)}." in stop.text
    stop_with(stops, "No get missed")
    assert node.data[put.key] != held


@pytest.mark.integration
def test_a_get_can_find_a_newer_deletion():
    _, stops = responses_to("quorum", "at 5s crash n3; at 5.6s restart n3", 7, seed=16)
    stop = stop_with(stops, "another replica had")
    assert "had the newer deletion." in stop.text


@pytest.mark.integration
def test_a_client_without_a_quorum_is_an_obstacle():
    sim, stops = responses_to("quorum", "at 1s partition n1,c1 | *", 1.1)
    assert not list(stops) and "of a key's 3 replicas, and a quorum needs 2" in obstacle_of(sim).texts()[0]


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("quorum", 1, ["crash n3", "restart n3", "crash n3", "restart n3", "crash n1"])


@pytest.mark.integration
def test_a_selected_key_overrides_the_subject_of_the_story():
    driver = start_demo("quorum", 1)
    stops = press_through(driver, "Crash a node")
    told = [next(stops), next(stops)][-1].told.stop.note.data.key
    other = next(key for key in known_keys(driver.sim) if key != told)
    view = Framer(driver.sim).main_view(f"key {other}")
    assert view.title.endswith(f"following the selected key {other}")
    assert [row[0].pieces[0][0] for row in view.parts[0].rows if row and row[1].pieces[:1] == MARK] == [other]
