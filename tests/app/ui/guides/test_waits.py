"""`N` stops at the crash of a crash point, and reaches the effect of a suggested fault before it repairs that."""

import pytest

from app.ui.guides.narration import StepNarrator
from app.ui.guides.walkthrough import SKIP_TO_NORMAL, Walkthrough
from engine.base.duration import NEVER, SECOND
from engine.judge.faults import name_faults
from engine.views.commands import command_headline
from scenarios.launch import read_script
from scenarios.registry import find
from swarmscope import FaultToTry
from tests.support.commentary import set_stories
from tests.support.examples import BULLY, COMMIT
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

CRASH = "crash coordinator at after-votes"


def before_crash(seed, command=CRASH):
    driver = start_demo(str(COMMIT), seed)
    driver.go_to_time(SECOND)
    if command:
        driver.apply(read_script(command, type(driver.sim.scenario))[0])
    return driver


def offer_after_outcome(walkthrough):
    """Skip to the outcome, unless the run has reached it, and return the next offer."""
    if walkthrough.offer == SKIP_TO_NORMAL:
        walkthrough.advance()
    return walkthrough.offer


@pytest.mark.parametrize("is_typed", [False, True])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_each_press_reaches_the_next_stop_and_the_repair_follows_the_last(seed, is_typed):
    driver = before_crash(seed, CRASH if is_typed else "")
    walkthrough, log = Walkthrough(driver), driver.sim.fault_log.stories
    if not is_typed:
        walkthrough.advance()
    assert walkthrough.offer == "Wait for the crash"
    for number in (1, 2, 3):
        walkthrough.advance()
        assert (log.count, log.stops[-1].number) == (number, number)
    if not is_typed:  # the story ends when one database is blocked, and the guide promises that all are
        assert walkthrough.offer == "Skip to the effect"
        walkthrough.advance()
    assert offer_after_outcome(walkthrough) == "Restart coordinator"
    crash = next(note for note in driver.sim.trace.notes if note.kind == "crash")
    assert 0 <= log.stops[0].time - crash.time <= log.interval


def test_the_wait_for_a_crash_point_that_is_never_reached_ends():
    walkthrough = Walkthrough(before_crash(1, "crash db-1 at after-votes"))
    walkthrough.advance()
    assert walkthrough.offer != "Wait for the crash"


def test_it_is_one_crash_and_is_no_longer_announced_once_it_has_happened():
    driver = before_crash(1)
    sim = driver.sim
    assert "will crash" in command_headline(sim, 1).texts[0]
    driver.go_to_time(2 * SECOND)
    assert command_headline(sim, 1) is None
    assert name_faults(sim.fault_log.spans.between(0, NEVER)) == "the crash"


@pytest.mark.parametrize(
    ("condition", "offer"), [({"stops": "heard"}, "Check the effect"), ({"causes": "heard"}, "Skip to the effect")]
)
def test_an_effect_that_may_be_on_the_screen_already_is_checked_and_not_skipped_to(condition, offer, monkeypatch):
    set_stories(monkeypatch, find("gossip"), None)
    walkthrough = Walkthrough(start_demo("gossip", 1))
    walkthrough.start(FaultToTry("Lose everything", "loss 100%", "Nothing spreads.", **condition))
    assert walkthrough.offer == offer


def after_the_story(fault, seed=7):
    """Return the Bully election and its walkthrough, at the last stop of the story of `fault`."""
    driver = start_demo(str(BULLY), seed)
    driver.go_to_time(8 * SECOND)
    walkthrough = Walkthrough(driver)
    walkthrough.start(fault)
    while driver.sim.fault_log.stories.offer:
        walkthrough.advance()
    walkthrough.follow()
    return driver.sim, walkthrough


def sentence_on_effect(sim, walkthrough):
    headline = StepNarrator(walkthrough, sim, str, lambda verdict: "").headline()
    return headline and headline.texts[0]


@pytest.mark.parametrize("seed", [1, 2, 7])
def test_a_promised_violation_comes_before_the_repair_even_if_the_story_ends_earlier(seed):
    sim, walkthrough = after_the_story(find(str(BULLY)).guide.faults[-1], seed)
    while walkthrough.offer != "Heal":
        walkthrough.advance()
    assert list(sim.invariant_checker.broken) == ["one-leader"]


@pytest.mark.parametrize(
    ("condition", "sentence"),
    [
        ({"causes": "n4 served 9 times"}, "✓ n4 serves."),
        ({"stops": "n5 served"}, "✓ n4 serves."),
        ({"causes": "n1 served"}, "✗ Not seen: Expected: n4 serves."),
    ],
)
def test_an_effect_that_follows_the_story_gets_a_stop_of_its_own(condition, sentence):
    sim, walkthrough = after_the_story(FaultToTry("Crash", "crash leader", "n4 serves.", **condition))
    assert walkthrough.offer.endswith("the effect")
    walkthrough.advance()
    assert (sentence_on_effect(sim, walkthrough), offer_after_outcome(walkthrough)) == (sentence, "Restart n5")


@pytest.mark.parametrize("causes", ["", "n4 won", "switched"])
@pytest.mark.parametrize("seed", [1, 2, 7])
def test_an_effect_that_the_story_has_reached_gets_no_further_stop(causes, seed):
    sim, walkthrough = after_the_story(FaultToTry("Crash", "crash leader", "n4 serves.", causes=causes), seed)
    assert (sentence_on_effect(sim, walkthrough), offer_after_outcome(walkthrough)) == (None, "Restart n5")
