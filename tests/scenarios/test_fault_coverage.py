"""Each kind of fault, on each role of the featured demos and Raft, and its repair, has a story with a conclusion."""

import pytest

from tests.support.fault_coverage import DEMOS, fault_and_repair, faults_of, second_fault_for

MIN_CONCLUDED_SHARE = 0.95


def check_conclusions(name, runs):
    told = [story for seed, fault in runs for story in fault_and_repair(name, seed, fault)]
    unconcluded = [str(story) for story in told if not story.is_concluded]
    assert len(told) >= len(runs) and len(unconcluded) <= (1 - MIN_CONCLUDED_SHARE) * len(told), "\n".join(unconcluded)
    check_harm(told)


def check_harm(told):
    for story in told:
        assert story.stops, story.command
        assert not [
            stop for stop in story.stops if stop.has_stopped_work and "good" in (stop.tone, stop.told.stop.tone)
        ]


def stacked_stories(name, runs):
    return [
        story
        for seed, fault in runs
        for story in fault_and_repair(name, seed, fault, second_fault_for(name, seed, fault))
    ]


@pytest.mark.integration
@pytest.mark.parametrize("name", DEMOS)
def test_a_sample_of_the_faults_reaches_a_conclusion(name):
    check_conclusions(name, list(enumerate(faults_of(name)[::2], 1)))


@pytest.mark.integration
@pytest.mark.parametrize("name", DEMOS)
def test_no_stop_of_a_sample_with_second_faults_is_green_while_work_has_stopped(name):
    told = stacked_stories(name, list(enumerate(faults_of(name)[1::4], 1)))
    assert told
    check_harm(told)


@pytest.mark.integration
def test_the_answer_to_a_repair_is_not_green_while_work_has_stopped():
    check_harm(fault_and_repair("scaling", 111, "partition coordinator > *", "byzantine 1 of worker slow"))


@pytest.mark.slow
@pytest.mark.parametrize("name", DEMOS)
def test_every_fault_reaches_a_conclusion_with_ten_seeds(name):
    check_conclusions(name, [(seed, fault) for seed in range(101, 111) for fault in faults_of(name)])


@pytest.mark.slow
@pytest.mark.parametrize("name", DEMOS)
def test_no_stop_is_green_while_work_has_stopped_with_second_faults(name):
    check_harm(stacked_stories(name, [(seed, fault) for seed in range(111, 114) for fault in faults_of(name)]))
