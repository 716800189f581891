"""A fault with a duration ends by itself, whatever the user does in the meantime."""

import random
from collections import Counter

import pytest

from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.runtime.execution.cuts import command_of
from engine.runtime.observers.active_faults import built_in_faults
from engine.runtime.observers.fault_kinds import FaultKind
from tests.app.ui.screens.live.support import Screenless
from tests.support.app import open_live_screen


def gossip_after(*steps):
    """Return a small run after `steps`: a command, a command with its duration in seconds, or a time to play to."""
    demo = Screenless("gossip", agents=4)
    demo.play_to(1)
    for step in steps:
        if isinstance(step, int):
            demo.play_to(step)
        elif isinstance(step, str):
            demo.commands.run(step)
        else:
            demo.commands.run(step[0], step[1] * SECOND)
    return demo


def pending(demo):
    return [str(timed) for timed in demo.sim.pending]


def refusals(demo):
    return [note for note in demo.sim.trace.notes if note.kind == "refused"]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("steps", "repairs"),
    [
        (["crash a-01", ("crash a-01,a-02", 5)], ["at 6s restart a-02"]),
        (["slow a-01 2x", ("slow a-01,a-02 9x", 5)], ["at 6s slow a-01 2x", "at 6s slow a-02 1x"]),
        ([("skew a-01 +5%", 5)], ["at 6s skew a-01 +0%", "at 6s skew a-01 +0s"]),
        ([("byzantine a-01 liar", 5)], ["at 6s byzantine a-01 honest"]),
        ([("latency 1s a-01 - *", 5)], ["at 6s latency default a-01 - *"]),
        (["loss 5% a-01 > a-02", ("loss 50%", 5)], ["at 6s loss 0%", "at 6s loss 5% a-01 > a-02"]),
        ([("crash a-01", 5), ("crash a-02", 5)], ["at 6s restart a-01", "at 6s restart a-02"]),
        (["partition a-01 | *", ("partition a-02 > a-03", 2)], ["at 3s heal a-02 > a-03"]),
        (
            [("partition a-01 | *", 5), ("partition a-0[23] | *", 2)],
            ["at 3s heal a-02,a-03 | *", "at 6s heal a-01 | *"],
        ),
        ([("partition a-01 | *", 5), ("partition a-02 | *", 5), "heal * | a-01"], ["at 6s heal a-02 | *"]),
        ([("partition a-01 | *", 5), ("crash a-02", 5), "restart a-02"], ["at 6s heal a-01 | *"]),
        (["partition a-01 | *", ("partition a-01 | *", 5), "heal a-01 | *"], []),
        # A repair by hand, or a later fault, takes its agents and links out of the repair.
        ([("crash a-01,a-02", 5), "restart a-01", "crash a-01"], ["at 6s restart a-02"]),
        ([("freeze a-01", 5), "crash a-01"], []),
        ([("slow a-01,a-02 3x", 5), "leave a-02"], ["at 6s slow a-01 1x"]),
        ([("partition a-01 | *", 5), "heal", "partition a-02 | *"], []),
        ([("loss 30%", 5), "loss 30%"], []),
        ([("loss 30%", 5), "loss 80% a-01 > a-02"], ["at 6s loss 0%", "at 6s loss 80% a-01 > a-02"]),
        ([("loss 30%", 5), ("loss 50%", 9)], ["at 10s loss 0%"]),
        ([("loss 30%", 5), ("loss 50%", 2)], ["at 3s loss 30%", "at 6s loss 0%"]),
        (["at 9s crash a-03", ("crash a-01", 5), "restart a-01"], ["at 9s crash a-03"]),
        (["crash a-01", "at 9s restart a-01", "restart a-01"], ["at 9s restart a-01"]),
    ],
)
def test_the_repair_restores_only_what_the_fault_changed(steps, repairs):
    assert pending(gossip_after(*steps)) == repairs


def test_the_repair_names_the_agents_that_were_drawn_and_is_undone_with_the_fault():
    demo = gossip_after(("crash 2", 5))
    down = [name for name in demo.sim.names if demo.sim.lifecycle.is_down(demo.sim.ids[name])]
    assert pending(demo) == [f"at 6s restart {','.join(down)}"]
    demo.commands.run("restart *")
    demo.driver.undo()
    assert len(pending(demo)) == 1
    demo.driver.undo()
    assert not pending(demo) and not demo.sim.commands and not demo.driver.undo_log


def test_the_user_is_told_what_happens_to_a_repair():
    demo = gossip_after(("partition a-01 | *", 5), "partition a-02 | *", "heal")
    assert [text for _, text in demo.calls] == ["The heal at 6s is cancelled."]


FAULTS = [
    *("crash {}", "freeze {}", "slow {} 3x", "slow {} 5x", "skew {} +1s", "skew {} +5%", "byzantine {} silent"),
    *("loss 40%", "loss 60% {} > *", "loss 20% {} - a-04", "latency 1s", "latency 2s {} - *", "partition {} | *"),
]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", range(12))
def test_overlapping_faults_with_durations_all_end_without_a_refusal(seed):
    choose, demo = random.Random(seed), gossip_after()
    for time in range(2, 10):
        agent = choose.choice(["a-01", "a-02", "a-03"])
        if not demo.sim.lifecycle.is_up(demo.sim.ids[agent]):
            demo.commands.run(f"{'restart' if demo.sim.lifecycle.is_down(demo.sim.ids[agent]) else 'thaw'} {agent}")
        demo.commands.run(choose.choice(FAULTS).format(agent), choose.randint(1, 8) * SECOND)
        demo.play_to(time)
    demo.play_to(20)
    assert (list(built_in_faults(demo.sim)), pending(demo), refusals(demo)) == ([], [], [])


@pytest.mark.integration
async def test_a_time_with_a_plus_sign_is_refused_with_the_time_that_it_means():
    async with open_live_screen() as (screen, _):
        screen.driver.history.go_to_time(1_000_000)
        with pytest.raises(CommandError, match="For 5s from now, write “at 6s”"):
            screen.commands.run("at +5s heal")
        assert not screen.sim.pending


def notices_of(demo, command):
    demo.calls.clear()
    demo.commands.run(command)
    return [call[1] for call in demo.calls if call[0] == "inform"]


@pytest.mark.integration(everywhere=True)
def test_a_command_after_a_rewind_names_the_later_commands_that_its_branch_lacks():
    demo = gossip_after("at 9s loss 5%", 2, "crash a-01", 3, "crash a-02", 4)
    demo.driver.history.go_to_time(SECOND + 1)
    assert notices_of(demo, "crash a-03") == [
        "Branch 2 starts here, without the later “crash a-01” and 1 other command. Branch 1 is unchanged."
    ]
    assert pending(demo) == ["at 9s loss 5%"]


@pytest.mark.integration(everywhere=True)
def test_a_command_that_leaves_no_later_command_behind_gets_no_notice():
    demo = gossip_after("at 9s loss 5%", 2)
    assert notices_of(demo, "cancel") == []
    demo.play_to(4)
    demo.driver.history.go_to_time(3 * SECOND)
    assert notices_of(demo, "crash a-03") == []
    assert demo.driver.history.branch.number == 2


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", range(6))
def test_each_timed_partition_lasts_for_its_own_time_while_agents_join_and_leave(seed):
    choose, demo, ends = random.Random(seed), gossip_after(), {}
    spans = demo.sim.fault_log.spans
    for time in range(1, 12):
        duration = choose.choice([None, 2 * SECOND, 5 * SECOND])
        demo.commands.run(f"partition {choose.choice(['1 | 1', '50% | *', '1 > *', '1 | 1 | *'])}", duration)
        ends[spans.active()[-1].number] = demo.sim.now + (duration or NEVER)
        demo.commands.run("join 1" if time % 2 else "leave 1")
        demo.play_to(time + 1.1 + time / 100)
        cuts = {span.number: command_of(demo.sim, span.target) for span in spans.between(0, NEVER, FaultKind.PARTITION)}
        expected = [cuts[number] for number, end in ends.items() if end > demo.sim.now]
        assert Counter([command_of(demo.sim, cut) for cut in demo.sim.network.cuts]) == Counter(expected)
    assert not refusals(demo)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("steps", "time", "commands", "repairs"),
    [
        ([("crash a-01,a-02", 5)], 1.5, ["loss 1%"], ["at 6s restart a-01,a-02"]),
        ([("crash a-01,a-02", 5)], 1.5, ["restart a-01"], ["at 6s restart a-02"]),
        ([("crash a-01", 5)], 0.5, ["crash a-01"], []),
        ([("crash a-01", 5)], 1.5, ["cancel"], []),
        ([("crash a-01", 5)], 3, ["restart a-01", "crash a-01"], []),
        ([("crash a-01", 5)], 4, ["restart a-01", "crash a-01"], []),
        ([("partition a-01 | *", 5)], 1.5, ["loss 1%"], ["at 6s heal a-01 | *"]),
        ([("partition a-01 | *", 5)], 4, ["heal", "partition a-01 | *"], []),
        ([("loss 30%", 5)], 4, ["loss 50%"], []),
        (["crash a-01", "at 9s restart *"], 4, ["restart a-01"], ["at 9s restart *"]),
    ],
)
def test_a_repair_that_was_still_due_behaves_the_same_in_a_replay(steps, time, commands, repairs):
    demo = gossip_after(*steps, 3)
    demo.reopen()
    demo.play_to(time)
    for command in commands:
        demo.commands.run(command)
    assert pending(demo) == repairs


@pytest.mark.parametrize(
    ("earlier", "reports"), [("crash a-01", ["“crash 4” changed only 3 of 4 agents"]), ("heal", [])]
)
def test_a_count_that_draws_an_agent_that_is_down_is_reported(earlier, reports):
    demo = gossip_after(earlier, ("crash 4", 5))
    assert [call[1].partition(".")[0] for call in demo.calls if call[0] == "inform"] == reports
