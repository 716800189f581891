"""The stories of a replica that misses a write, checked against the run."""

import re

import pytest

from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.messages import ReadReply
from scenarios.quorum.protocol.versions import format_versions, is_stale
from scenarios.quorum.queries.cluster import latest_versions
from scenarios.quorum.screen.views import main_view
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
    name = re.fullmatch(r"(n\d) crashed; its keys still have 2 of 3 replicas\.", next(stops).told.stop.brief)[1]
    node = sim.ids[name]

    stop = next(stops).told.stop
    key = stop.note.data.key
    old = sim.agents[node].data.get(key, ())
    assert f"put {key} = {stop.note.data.value}." in stop.text and stop.text.endswith(f"still has {describe(old)}.")
    assert [row[0].pieces[0][0] for row in main_view(sim).parts[0].rows if row and row[1].pieces[:1] == MARK] == [key]

    restart = next(stops).told
    reader, new = sim.ids[re.search(r"(c\d) is reading", restart.stop.text)[1]], latest_versions(sim, key)
    assert is_stale(sim.agents[node].data.get(key, ()), new)

    text = next(stops).told.stop.text
    events = [event for _, event in sim.trace.ring.newest(100) if event[TIME] >= restart.time]
    answers = [one for one in events if (one[KIND], one[SOURCE], one[TARGET]) == (Kind.DELIVER, node, reader)]
    assert [one[MESSAGE].versions for one in answers if isinstance(one[MESSAGE], ReadReply)][-1] == old
    gets = [one for one in sim.trace.notes if isinstance(one.data, notes.Got) and one.time >= restart.time]
    assert next(one for one in gets if one.agent == reader).data.versions == new == sim.agents[node].data[key]
    assert f"get of {key} with {describe(old)}," in text and f"The get returned {describe(new)}," in text

    last = next(stops).told
    assert last.is_last and last.stop.tone == "good" and not sim.meters.value("stale-read")
    assert not list(stops)


@pytest.mark.integration
def test_the_story_says_so_if_no_get_repairs_the_replica():
    driver = start_demo("quorum", 1, "at 1s crash n3; at 5s restart n3", write_share=1.0, anti_entropy=0.0)
    texts = [arrival.told.stop.text for arrival in play_through(driver, 15)]
    assert re.fullmatch(r"A new write updated k\d on n3 before any read repair\.", texts[3])


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("quorum", 1, ["crash n3", "restart n3", "crash n3", "restart n3", "crash n1"])
