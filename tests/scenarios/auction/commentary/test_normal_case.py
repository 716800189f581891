"""The story "How it works" of an auction, in every mode."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.declarations.normal_case import MAX_STOP_CELLS, normal_case_of, wordings_of
from engine.declarations.responses import MAX_STOPS
from scenarios.auction.protocol import notes
from scenarios.auction.queries import cluster
from scenarios.auction.screen.lifelines import task_timeline
from tests.support.normal_case import run_to_next_stop, tell
from tests.support.stop_facts import assert_gives
from tests.support.stop_rules import check_stop
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def demo_at_5s(seed, **params):
    sim = start_demo("auction", seed, **params).sim
    sim.run_to(5 * SECOND, NEVER)
    return sim


@pytest.mark.parametrize(
    ("params", "ending"),
    [
        ({"rule": "first-price"}, notes.Paid),
        ({"rule": "english"}, notes.Paid),
        ({"mode": "single-item"}, notes.Paid),
        ({"mode": "single-item", "rule": "english"}, notes.Paid),
        ({"mode": "single-item", "reserve": 0.99}, notes.Untaken),
        ({"mode": "neighbours"}, notes.Paid),
        ({"contractors": 1}, notes.Paid),
        ({"window": 0.02, "deadline": 3}, notes.Expired),
        ({"latency": 0.5, "lease": 0.1, "window": 1.5}, notes.LeaseLost),
    ],
)
def test_the_story_follows_one_task_to_its_real_end(params, ending):
    sim = demo_at_5s(2, **params)
    stops = tell(sim)
    assert sim.sample_error is None
    assert stops[-1].is_last and len(stops) <= MAX_STOPS
    assert isinstance(stops[-1].stop.note.data, ending)
    assert len({told.stop.note.data.task for told in stops if told.stop.note}) == 1
    for told in stops:
        check_stop(told.stop)
        assert len(told.stop.text) <= MAX_STOP_CELLS


def test_the_bars_and_the_stops_have_the_bids_of_the_round():
    sim = demo_at_5s(1)
    sim.fault_log.normal_case.begin()
    run_to_next_stop(sim)
    award = run_to_next_stop(sim).stop.note.data
    bids = {bidder: bid.amount for bidder, bid in sim.agent(sim.ids["m-1"]).tasks[award.task].bids.items()}
    timeline = task_timeline(sim)
    bars = {line.id: 2 * line.note.count("━") + line.note.count("╸") for line in timeline.lines}
    lengths = [bars[bidder] for bidder in sorted(bids, key=bids.get)]
    assert timeline.task == award.task
    assert lengths == sorted(lengths) and 0 < lengths[0] < lengths[-1]
    assert f"{sorted(bids.values())[1]:.2f}" in run_to_next_stop(sim).stop.text


def test_the_story_ends_at_once_if_no_task_is_left():
    sim = demo_at_5s(1, continuous=False, tasks=2)
    assert [told.is_last and not told.is_missed for told in tell(sim)] == [False, True]


@pytest.mark.parametrize("mode", ["contract-net", "neighbours"])
def test_the_status_counts_the_agents_at_work(mode):
    sim = demo_at_5s(1, mode=mode)
    busy = [worker for worker in cluster.workers(sim) if worker.running_tasks()]
    assert busy
    for text in wordings_of(normal_case_of(sim).status, sim):
        assert_gives(text, len(busy), 6)
