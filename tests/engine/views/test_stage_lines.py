"""The stages in Events, compared with the trace."""

from contextlib import suppress
from random import Random

import pytest

from app.ui.guides.effects import virtual_duration
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.viewdata.story_lines import brief_text, folded_text, stage_of
from engine.views.framing import Framer
from scenarios.guides import stages_of
from scenarios.registry import find
from tests.support.demos import recorded_demo
from tests.support.stage_checks import STAGED_DEMOS, check_stages
from widgets.event_folding import fold

WIDTH = 105  # of a sentence in a terminal of 120 columns


def framer_of(name, script="", seed=5):
    return Framer(recorded_demo(name, seed, script)[0], stages_of(find(name)).responses)


def lines_at(framer, seconds):
    framer.sim.run(until=seconds)
    return framer.frame(["events"]).events


def stages(lines):
    return [stage_of(line) for line in lines if stage_of(line)]


def kept(lines, rows=3):
    folded = fold(lines, rows, WIDTH)
    return [lines[position] for first, (_, later) in folded.items() for position in (first, *later)]


@pytest.mark.integration
def test_a_stage_without_a_line_of_its_own_gets_one_in_its_place():
    framer = framer_of("raft", "at 1s crash leader")
    lines = lines_at(framer, 2)
    assert stages(lines) == ["change", "detection", "response", "work"]
    assert [line.time for line in lines] == sorted([line.time for line in lines])
    [work] = [line for line in lines if stage_of(line) == "work"]
    assert work.note not in [line.note for line in framer.event_lines()]


@pytest.mark.integration
def test_the_stages_do_not_depend_on_the_frames():
    framer = framer_of("auction", "at 6s crash c-05\nat 11s restart c-05", 17221)
    for seconds in range(20):
        lines_at(framer, seconds)
    lines = lines_at(framer, 20)
    assert stages(lines) == ["change", "detection", "response", "change", "work"]
    assert lines == lines_at(Framer(framer.sim, stages_of(find("auction")).responses), 20)


@pytest.mark.integration
def test_each_fault_has_its_own_response_and_a_later_story_has_none_of_them():
    framer = framer_of("raft", "at 1s crash leader\nat 2s crash leader\nat 3s restart *\nat 5s loss 1%")
    assert stages(lines_at(framer, 2.9)) == ["change", "detection", "response", "work"] * 2
    assert stages(lines_at(framer, 5)) == ["change"]


@pytest.mark.integration
def test_a_lasting_fault_keeps_its_first_response_and_the_latest():
    lines = lines_at(framer_of("gossip", "at 4s crash a-01", 3), 35.9)
    published = [line for line in lines if "publishes version" in line.text]
    assert len(published) == 5
    assert [line for line in published if stage_of(line)] == [published[0], published[-1]]


@pytest.mark.integration
def test_no_stage_follows_notes_that_the_trace_has_lost():
    framer = framer_of("pbft", "at 3s crash r0", 17223)
    assert stages(lines_at(framer, 5.4)) == ["change", "detection", "response"]
    sim = framer.sim
    sim.run(until=6)
    while sim.trace.notes[0].time < sim.now:
        sim.note(None, "filler", {})
    assert stages(lines_at(framer, 7)) == ["change", "detection", "response"]


@pytest.mark.integration
def test_the_reorg_of_a_partition_is_the_one_that_reverts_its_fork():
    lines = lines_at(framer_of("pow", "at 20s partition miner-[1-4] | *\nat 80s heal", 17222), 130)
    assert stages(lines) == ["change", "detection", "change", "response", "work"]
    assert "depth 6" in next(line.text for line in lines if stage_of(line) == "response")


def told(name, seed, script, seconds, rows=3):
    """Return the brief sentences that `rows` keep, by their time in seconds."""
    lines = lines_at(framer_of(name, script, seed), seconds)
    return {round(line.time / SECOND, 3): brief_text(line) for line in kept(lines, rows)}


@pytest.mark.integration
def test_the_story_of_a_partition_goes_from_the_fork_between_its_sides_to_one_chain():
    story = told("pow", 5574, "at 20s partition miner-[1-3] | *\nat 80s heal", 100)
    assert story[34.902] == "Two blocks compete at height 4."
    assert story[87.319] == "A reorg of depth 3 reverted the losing branch."
    assert story[max(story)].startswith("All running miners follow one chain again") and max(story) > 89.177


@pytest.mark.integration
@pytest.mark.parametrize("start", [0, 30])
def test_the_convergence_after_a_restart_is_a_stage(start):
    script = f"at {start + 9}s crash a-03,a-07,a-11\nat {start + 15}s restart *"
    story = told("gossip", 7216, script, start + 23.9, rows=5)
    assert story[max(story)].startswith("All live agents converged on f1") and max(story) > start + 15
    assert len(story) == 5


@pytest.mark.integration
def test_a_stage_says_that_an_update_has_reached_one_side_of_a_partition():
    lines = lines_at(framer_of("gossip", "at 10s partition a-0[1-5] | *", 3968), 16)
    assert lines[-1].text == "Update f1 v3 reached all of a-12's side of the partition."
    sim = framer_of("gossip", "at 10s partition a-0[1-5] | *", 3968).sim
    sim.run(until=lines[-1].time / SECOND)
    assert [agent.facts["f1"].version for agent in sim.agents] == [2] * 5 + [3] * 11


@pytest.mark.integration
def test_a_view_change_without_a_quorum_is_only_requested():
    assert "requests a view change" in told("pbft", 7703, "at 2s partition r0,r1 | *", 7)[2.95]


@pytest.mark.integration
def test_three_rows_keep_the_replacement_of_a_worker():
    story = told("scaling", 8342, "at 34s crash 1 of state:busy", 44)
    assert list(story) == [34, 39.5, 40, 43.034, 43.636]


@pytest.mark.integration
def test_a_routine_line_that_names_a_faulty_agent_takes_no_row_from_the_stages():
    story = told("auction", 4831, "at 8s crash 1 of state:working\nat 14s restart *", 18)
    assert list(story) == [8, 10.352, 14, 16.9]


def test_a_scenario_without_responses_has_no_stages():
    lines = lines_at(framer_of("membership", "at 0.1s crash m5"), 0.2)
    assert "fault" in [line.role for line in lines]
    assert not stages(lines)


@pytest.mark.integration
def test_three_rows_keep_a_fraud():
    script = "at 30s hashpower miner-1 51%\nat 30s double-spend miner-1 miner-2 2"
    assert any("Double spend succeeded" in line.text for line in kept(lines_at(framer_of("pow", script, 31), 120)))


@pytest.mark.parametrize(
    ("command", "sentence", "brief"),
    [
        ("crash s1,s2", "s1 and s2 crashed and lost their volatile state.", "s1 and s2 crashed."),
        ("freeze *", "5 servers and 2 clients are frozen and do not respond.", "5 servers and 2 clients froze."),
        ("slow s1,s2,s3 4x", "s1, s2 and s3 now run 4× slower.", "s1, s2 and s3 now run 4× slower."),
    ],
)
def test_the_line_of_a_group_names_its_agents_or_counts_them_by_role(command, sentence, brief):
    framer = framer_of("raft", f"at 0.01s {command}")
    faults = [line for line in lines_at(framer, 0.01) if line.role == "fault"]
    assert {(folded_text(line), brief_text(line)) for line in faults} == {(sentence, brief)}


def test_a_repaired_group_of_any_size_keeps_its_fault_and_its_repair():
    lines = lines_at(framer_of("gossip", "join 234\nat 0.01s crash *\nat 0.02s restart *"), 0.02)
    assert [brief_text(line) for line in kept(lines)][:2] == ["250 gossipers crashed.", "250 gossipers restarted."]


@pytest.mark.parametrize(
    ("name", "commands", "answer"),
    [
        ("raft", ["crash s1,s2", "restart s1,s2"], "s1 and s2 restarted from their durable state"),
        ("auction", ["byzantine c-01,c-02 defaulter"], "c-01 and c-02 are now Byzantine (defaulter): each will "),
        ("auction", ["byzantine c-0[1-5] defaulter", "byzantine c-0[1-5] honest"], "5 contractors are honest again"),
        ("raft", ["skew s1,s2 +50ms"], "The clocks of s1 and s2 are now 50ms ahead"),
    ],
)
def test_the_status_line_names_the_agents_of_a_command(name, commands, answer):
    framer = framer_of(name)
    for command in commands:
        framer.sim.apply(command)
    assert framer.command_headline().texts[0].startswith(answer)


def two_faults(sim, random):
    """Return two faults of different agents, each with its repair."""
    names = [sim.names[agent] for agent in sim.present()]
    first, second = random.sample(names[:4], 2)
    if sim.scenario.name == "raft":
        first, second = "leader", "leader"
    pairs = [
        [(f"crash {who}", "restart *"), (f"freeze {who}", "thaw *"), (f"partition {who} | *", "heal")]
        for who in (first, second)
    ]
    kinds = random.sample(range(3), 2)
    return [pairs[0][kinds[0]], random.choice([pairs[1][kinds[1]], ("loss 10%", "loss 0%")])]


@pytest.mark.parametrize("name", STAGED_DEMOS)
@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(1, marks=pytest.mark.integration),
        *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 21)],
    ],
)
def test_the_stages_of_two_faults_agree_with_the_trace(name, seed):
    framer, random = framer_of(name, seed=seed), Random(seed)
    sim, step = framer.sim, virtual_duration(find(name), 4) / SECOND
    lines_at(framer, 2 * step)
    (first, first_repair), (second, second_repair) = two_faults(sim, random)
    print(first, second, sep="\n")
    for command, steps in ((first, random.choice([0, 1, 3])), (second, 4), (first_repair, 1), (second_repair, 4)):
        with suppress(CommandError):  # Raft may have no leader for the second fault, which then needs no repair
            sim.apply(command)
        for _ in range(steps):
            lines = lines_at(framer, sim.now / SECOND + step)
            check_stages(sim, lines)
            if shown := kept(lines):
                assert {line.index for line in lines if line.role == "fault"} <= {line.index for line in shown}
                assert all(line in shown for line in [line for line in lines if stage_of(line) == "response"][-1:])
