"""The active faults of a run, and how they are fitted into a line."""

import pytest

from engine.base.viewdata.panes import Headline
from engine.views.badges import active_faults
from engine.views.faults import agent_marks, side_labels
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.demos import recorded_demo
from widgets.kit.text import line_cells
from widgets.status.faults import fault_badges
from widgets.status.line import compose_status


def run_with(*commands, **params):
    sim = launch(find("gossip"), {"agents": 6, **params}, 7, "")
    sim.run(events=10)
    for command in commands:
        sim.apply(command)
    return sim


def text_of(line):
    return "".join(text for text, _ in line)


@pytest.mark.parametrize(
    ("commands", "texts"),
    [
        ([], []),
        (["partition a-05,a-06 | *"], ["PARTITIONED 4|2"]),
        (["partition a-01 | a-02"], ["PARTITIONED 1|1"]),
        (["partition a-01 | *", "partition a-01,a-02,a-03 | *"], ["PARTITIONED 1|2|3"]),
        (["partition a-01 | a-02 | a-03 | a-04 | a-05 | a-06"], ["PARTITIONED 6 ways"]),
        (["partition a-01,a-02 > *"], ["PARTITIONED 2|4 one-way"]),
        (["partition a-01,a-02 | *", "crash a-01"], ["PARTITIONED 2|4", "✕ 1 crashed"]),
        (["partition a-01,a-02 | *", "leave a-01"], ["PARTITIONED 1|4"]),
        (["partition a-01,a-02 | *", "join 2"], ["PARTITIONED 2|6"]),
        (["partition a-01 | *", "heal"], []),
        (["slow a-01 2x", "freeze a-01"], ["◐ 1 frozen", "◐ 1 slow"]),
        (["slow a-01 2x", "crash a-01"], ["✕ 1 crashed"]),
        (["loss 10%", "loss 50% a-01 - a-02"], ["≈ loss 10%, loss 50% on 2 links"]),
        (["loss 10% a-01 > a-02", "loss 50% a-02 > a-01"], ["≈ custom loss on 2 links"]),
    ],
)
def test_faults_are_counted_by_kind(commands, texts):
    assert [fault.text for fault in active_faults(run_with(*commands))] == texts


@pytest.mark.parametrize(
    ("command", "marked"),
    [("loss 20%", []), ("loss 20% a-01 > a-02", [0, 1]), ("loss 20% * > a-02", [1]), ("loss 20% a-02 - *", [1])],
)
def test_a_link_fault_marks_both_ends_unless_one_has_such_links_to_most_agents(command, marked):
    assert sorted(agent_marks(run_with(command))) == marked


@pytest.mark.parametrize(
    ("commands", "marked"),
    [
        (["latency 2s a-02 - *", "join 10"], [1]),
        (["latency 2s a-02 - *", "join 10", "leave a-02"], []),
        (["latency 2s a-02 - *", "leave a-03,a-04,a-05"], [1]),
        (["loss 20% a-01 > a-02", "leave a-01"], []),
    ],
)
def test_the_mark_of_a_bad_link_does_not_move_when_agents_join_or_leave(commands, marked):
    assert sorted(agent_marks(run_with(*commands))) == marked


@pytest.mark.parametrize(
    ("commands", "is_bad"),
    [
        (["latency 20ms a-01 - a-02"], False),
        (["latency 60ms a-01 - a-02"], True),
        (["latency 1ms..90ms a-01 - a-02"], True),
        (["latency 2s", "latency 1s a-01 - a-02"], False),
        (["latency 2s", "latency default a-01 - a-02"], False),
        (["loss 1% a-01 - a-02"], False),
        (["loss 50%", "loss 20% a-01 - a-02"], False),
        (["loss 0%", "loss 1% a-01 - a-02"], True),
        (["duplicate 50%", "duplicate 0% a-01 - a-02"], False),
        (["bandwidth 1kB/s a-01 - a-02"], True),
        (["bandwidth 1kB/s", "bandwidth 9kB/s a-01 - a-02"], False),
        (["latency 20ms a-01 - a-02", "loss 20% a-01 > a-02"], True),
    ],
)
def test_a_link_is_bad_only_if_it_is_worse_than_the_others(commands, is_bad):
    sim = run_with(*commands, latency="50ms", latency_model="uniform", loss=0.1)
    assert sorted(agent_marks(sim)) == ([0, 1] if is_bad else [])


def test_loss_from_the_parameters_is_not_a_fault():
    assert active_faults(run_with(loss=0.2)) == ()
    assert agent_marks(run_with(loss=0.2)) == {}


def test_the_side_of_the_first_agent_is_labelled_first():
    assert side_labels(run_with("partition a-03 | a-01,a-02")) == {0: "A", 1: "A", 2: "B"}


def test_labels_continue_after_z():
    sides = " | ".join(f"a-{number:02}" for number in range(1, 29))
    labels = side_labels(run_with(f"partition {sides}", agents=28))
    assert [labels[agent] for agent in (0, 25, 26, 27)] == ["A", "Z", "AA", "AB"]


def test_badges_are_shortened_and_then_counted():
    faults = active_faults(run_with("partition a-01 | *", "crash a-02", "loss 10%", "latency 10ms..80ms"))
    assert text_of(fault_badges(faults, 80)) == " PARTITIONED 1|5   ✕ 1 crashed   ≈ loss 10%   ≈ latency 10ms..80ms "
    assert text_of(fault_badges(faults, 50)) == " PARTITIONED 1|5   1 crashed   loss   latency "
    assert text_of(fault_badges(faults, 34)) == " PARTITIONED 1|5   1 crashed  +2"
    assert all(line_cells(fault_badges(faults, width)) <= width for width in range(80))


@pytest.mark.parametrize(
    ("agents", "sentence_width", "badge"),
    [
        ("a-02", 61, " ✕ a-02 crashed "),
        ("a-02", 62, " ✕ 1 crashed "),
        ("a-02,a-05", 20, " ✕ a-02, a-05 crashed "),
        ("a-01,a-02,a-05", 20, " ✕ 3 crashed "),
    ],
)
def test_a_badge_names_one_or_two_agents_unless_that_cuts_the_sentence(agents, sentence_width, badge):
    sentence = "x" * sentence_width
    line = compose_status(active_faults(run_with(f"crash {agents}")), Headline((sentence,), "warn"), "", "", 80)
    assert text_of(line) == f"{badge}  {sentence}"


def test_the_status_line_marks_a_failure_once_and_is_never_green():
    def inks(tone, *commands):
        line = compose_status(active_faults(run_with(*commands)), Headline(("a sentence",), tone), "", "", 80)
        return [ink for _, ink in line]

    assert inks("bad") == ["bad!"]
    assert inks("bad", "crash a-01") == ["bad!/reverse", "title"]
    assert inks("good", "partition a-01 | *") == ["warn!/reverse", "title"]


@pytest.mark.parametrize(
    ("other", "badges", "labels"),
    [
        ("a-01 | a-02", ["PARTITIONED 3|3", "1 link cut"], "AAABBB"),
        ("a-01,a-04 > a-02,a-05", ["PARTITIONED 3|3", "2 links cut"], "AAABBB"),
        ("a-01 | a-04", ["PARTITIONED 3|3"], "AAABBB"),
        ("a-01 | a-02,a-03", ["PARTITIONED 1|2|3"], "ABBCCC"),
    ],
)
def test_a_further_partition_adds_a_side_only_if_it_splits_one(other, badges, labels):
    sim = run_with("partition a-0[123] | *", f"partition {other}", agents=6)
    assert [fault.brief for fault in active_faults(sim)] == badges
    assert "".join([label for _, label in sorted(side_labels(sim).items())]) == labels


def test_a_short_badge_says_in_words_that_a_partition_is_one_way():
    (sim,) = recorded_demo("pbft", 7, "at 0s partition r0 > *")
    sim.run(until=0.01)
    (badge,) = active_faults(sim)
    assert (badge.text, badge.brief) == ("PARTITIONED 1|3 replicas one-way", "PARTITIONED one-way")
