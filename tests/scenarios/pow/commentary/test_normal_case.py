"""The story "How it works" of proof of work."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.declarations.normal_case import MAX_STOP_CELLS, normal_case_of, wordings_of
from scenarios.pow.queries import cluster
from scenarios.pow.screen.views import main_view
from tests.support.normal_case import run_to_next_stop, tell
from tests.support.stop_facts import assert_gives
from tests.support.stop_rules import check_stop
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def demo_at(seconds, seed, **params):
    sim = start_demo("pow", seed, mining="sampled", **params).sim
    sim.run_to(seconds * SECOND, NEVER)
    return sim


@pytest.mark.parametrize(
    ("seed", "start", "params", "has_rival", "is_stale"),
    [
        (1, 3, {}, True, True),
        (5, 15, {}, True, False),
        (2, 6, {}, False, False),
        (3, 10, {"confirmations": 1}, False, False),
    ],
)
def test_the_story_marks_its_block_until_the_winner_is_confirmed(seed, start, params, has_rival, is_stale):
    sim = demo_at(start, seed, **params)
    log, marked = sim.fault_log.normal_case, []
    log.begin()
    while told := run_to_next_stop(sim):
        check_stop(told.stop)
        assert len(told.stop.text) <= MAX_STOP_CELLS
        marked.append(bytes.fromhex(main_view(sim).parts[0].followed))
    story, chain = log.current, cluster.canonical_chain(sim)
    height = story.block.height
    assert story.has_rival == has_rival == (sum([one.height == height for one in cluster.found_blocks(sim)]) > 1)
    assert marked[:3] == [marked[0]] * 3
    assert (log.stops[3].stop.tone == "warn") == is_stale != chain.holds(marked[0], height)
    assert chain.holds(marked[-1], height)
    assert chain.tip.height - height + 1 >= sim.params.confirmations


def test_the_story_ends_at_the_block_limit():
    sim = demo_at(10, 3, blocks=3)
    last = tell(sim)[-1]
    assert last.is_last and not last.is_missed and last.stop.tone != "good"
    assert not wordings_of(normal_case_of(sim).status, sim)


def test_the_status_has_the_height_of_the_best_chain():
    sim = demo_at(30, 1)
    assert_gives(wordings_of(normal_case_of(sim).status, sim)[0], sim.metrics()["height"])
