"""Every command is answered in Events and in the status line: that it starts, what it waits for, and how it ends."""

import re

import pytest
from msgspec.structs import replace

from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from engine.views.headline import COMMANDED
from scenarios.catalog import CATALOG
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.commentary import set_stories
from tests.support.fault_answers import Demo
from widgets.status.line import compose_status

DEMOS = [item.name for item in CATALOG]


def status_at_80_columns(demo):
    return "".join(
        part[0] for part in compose_status(demo.framer.status(demo.inputs).faults, demo.headline(), "", "", 80)
    )


@pytest.mark.integration
@pytest.mark.parametrize("name", DEMOS)
def test_every_listed_command_and_behaviour_is_acknowledged_and_ends_the_earlier_verdict(name):
    demo = Demo(name, 11)
    first, last = demo.sim.names[0], demo.sim.names[demo.sim.present()[-1]]
    demo.play_with_checkpoint(1)
    demo.give(f"slow {last} 2x")
    demo.play(0.5)
    demo.give(f"slow {last} 1x")
    demo.play_with_checkpoint(0.5)
    assert demo.verdict() or demo.controls is None
    with_badge = [f"crash {first}", f"partition {first} | *", "loss 30%"]
    behaviours = demo.behaviour_commands()
    commands = [*demo.listed_commands(), *behaviours]
    assert len(commands) > 4

    for command in dict.fromkeys((*with_badge, *commands)):
        before, periods = demo.events(), list(demo.sim.fault_log.periods)
        given_at = demo.sim.now
        demo.give(command)
        assert demo.events() != before, f"{command} has no line in Events"
        demo.play(0.2)
        text = demo.status_text()
        headline = text.live
        is_told = text.stop is not None and demo.sim.fault_log.stories.stops[-1].time >= given_at
        if command in with_badge or command.startswith(f"partition {first} | *"):
            assert demo.framer.status(demo.inputs).faults, command
        else:
            assert is_told or headline.rank >= COMMANDED, f"{command}: {headline.texts}"
            assert "normal speed" not in headline.texts[0], command
        if command in behaviours and headline.rank == COMMANDED and len(demo.sims) == 1 and "curious" not in command:
            assert headline.texts[0].startswith(f"{command.split()[1]} will ")
            assert headline.texts[0] in status_at_80_columns(demo)
        if len(demo.sim.fault_log.periods) > len(periods):
            assert "since the slowdown" not in headline.texts[0] or command.startswith("slow"), command
        demo.undo()


@pytest.mark.parametrize("name", DEMOS)
def test_no_demo_warns_before_its_agents_have_started(name):
    assert Demo(name, 1).headline().tone not in ("warn", "bad")


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("name", "role"), [("auction", "manager"), ("pow", "miner")])
def test_an_agent_that_has_not_started_raises_no_alarm(name, role):
    demo = Demo(name, 1)
    demo.play(5)
    before = demo.status()
    demo.sim.lifecycle.join(role)  # not a command, whose line would hide an alarm
    assert demo.headline().tone not in ("warn", "bad"), before


def test_a_command_stays_for_three_seconds_at_the_speed_of_the_run():
    demo = Demo("raft", 11)
    demo.play(6)
    demo.give("put c-1 tea 5")
    assert demo.events()[-1] == "c-1 is busy and queues request 2: write 5 to tea."
    demo.play(2.9)
    assert demo.status().startswith("c-1 is busy")
    demo.play(0.2)
    assert "leads term" in demo.status()
    demo.inputs = FrameInputs(is_playing=True, speed=4 * demo.driver.speed)
    assert demo.status().startswith("c-1 is busy")


def test_a_step_away_from_a_command_ends_its_headline_while_paused():
    sim = launch("raft", {}, 1, "", record=True)
    sim.run(until=0.5)
    framer = Framer(sim)
    sim.apply("put c-1 tea 5")
    assert framer.headline().rank == COMMANDED
    sim.advance(1)
    assert framer.headline().rank < COMMANDED


@pytest.mark.integration(everywhere=True)
def test_a_command_without_an_effect_says_so_also_after_a_rewind():
    demo = Demo("gossip", 1)
    demo.play(1)
    demo.give("heal")
    demo.play(2)
    demo.events()
    demo.go_to(1.5)
    assert demo.events().count("Command “heal” changed nothing.") == 1


def test_a_cancel_that_may_only_replace_a_repair_does_not_claim_to_cancel_everything():
    demo = Demo("gossip", 1)
    demo.play(1)
    for command in ("at 9s heal", "loss 30%", "cancel", "at 9s heal"):
        demo.give(command)
    assert demo.events()[-1] == "The scheduled commands have been updated."
    demo.play(1)
    demo.give("cancel")
    assert demo.events()[-1].startswith("Command “cancel”: cancel all scheduled commands")


@pytest.mark.integration(everywhere=True)
def test_a_command_is_answered_after_an_old_violation_but_not_instead_of_a_new_one():
    demo = Demo("gossip", 11)
    demo.play(2)
    demo.give("byzantine a-01 fabricator")
    assert "violated" in demo.status()
    demo.play(5)
    demo.give("freeze a-02")
    assert demo.status().startswith("1/… a-02 froze")


def test_work_that_comes_with_a_fault_does_not_hide_it(monkeypatch):
    set_stories(monkeypatch, find("pbft"), None)
    demo = Demo("pbft", 11)
    demo.play(2)
    demo.give("byzantine r0 equivocator")
    demo.give("pay c-1 c-2 5")
    assert demo.framer.headline().texts[0] == "c-1 asks to pay 5 to c-2"  # while paused
    assert demo.status().startswith("r0 will send conflicting messages")
    demo.play(0.2)
    assert demo.status().startswith("r0 will send conflicting messages")


@pytest.mark.integration(everywhere=True)
def test_a_behaviour_names_its_condition_until_it_first_acts(monkeypatch):
    set_stories(monkeypatch, find("raft"), None)
    demo = Demo("raft", 11)
    demo.play(6)
    demo.give("byzantine s1 forgets-log")
    assert demo.events()[-1] == "s1 is now Byzantine (forgets-log) and will forget its log when it restarts."
    demo.play(8)
    assert demo.status() == "No effect yet: s1 will forget its log when it restarts"
    for _ in range(2):
        demo.give("crash s1")
        demo.give("restart s1")
    assert demo.events().count("s1 starts to forget its log.") == 1
    demo.go_to(0.6)
    assert demo.status().startswith("No effect yet")


@pytest.mark.integration(everywhere=True)
def test_a_search_sees_no_note_of_a_first_action():
    notes = {}
    for record in (True, False):
        sim = launch("gossip", {}, 1, "byzantine a-01 liar", record=record)
        sim.run(until=5)
        notes[record] = [note.kind for note in sim.trace.notes].count("byzantine-first-action")
    assert notes == {True: 1, False: 0}


def statuses(name, seed, script, seconds, step=1):
    """Return the status line at every `step` real seconds, for `seconds` after the last (time, command) of `script`."""
    demo = Demo(name, seed)
    demo.inputs = replace(demo.inputs, has_tutorial=True)  # which tells no story
    for time, command in script:
        demo.go_to(time)
        demo.give(command)
    lines = []
    for _ in range(round(seconds / step)):
        demo.play(step)
        lines.append(demo.status())
    return lines


@pytest.mark.integration
@pytest.mark.parametrize(("seed", "outcome"), [(658908, "failed, and the payment stands"), (11, "succeeded")])
def test_a_double_spend_ends_with_its_outcome(seed, outcome):
    lines = statuses("pow", seed, [(31.5, "double-spend miner-1 miner-2 2")], 35)
    about_the_attack = [line for line in lines if re.match("Double spend", line)]
    assert outcome in about_the_attack[-1]
    assert not [line for line in lines if "Working normally" in line or "repair" in line]


@pytest.mark.integration
def test_an_eclipse_is_reported_with_the_blocks_that_its_victim_lacks():
    demo = Demo("pow", 11)
    demo.go_to(31.5)
    demo.give("eclipse miner-1 miner-2")
    demo.go_to(132)
    behind = max(agent.tree.tip.height for agent in demo.sim.agents) - demo.sim.agents[0].tree.tip.height
    assert demo.status() == f"miner-1 gets no blocks, and is {behind} blocks behind the chain"
    demo.give("release miner-1")
    demo.play(3.5)
    assert demo.status().startswith(f"{behind} blocks missed")
    demo.play(10)
    assert demo.verdict().has_recovered and [one.count for one in demo.verdict().failures] == [behind]


@pytest.mark.integration(everywhere=True)
def test_a_shill_is_reported_with_what_the_contractors_have_lost():
    lines = statuses("auction", 12, [(6.3, "byzantine m-1 shill")], 16)
    losses = list(map(float, re.findall(r"Fake bids have cost the contractors ([\d.]+)", "\n".join(lines))))
    assert 0 < losses[0] < losses[-1]
    assert not [line for line in lines if "Working normally" in line]


@pytest.mark.integration
def test_no_gap_is_claimed_in_mining():
    lines = statuses("pow", 201, [(22, "skew miner-1 +2s")], 25, step=0.5)
    assert not [line for line in lines if re.search(r"fewer|\d blocks? behind$", line)]


@pytest.mark.integration(everywhere=True)
def test_the_obstacle_precedes_the_outage():
    (line,) = statuses("pbft", 5, [(3, "crash r0")], 6, step=6)
    assert re.match(r"No working primary · no request answered for [\d.]+ s", line)


@pytest.mark.integration
def test_a_finished_view_change_raises_no_alarm():
    lines = statuses("pbft", 1, [(2, "partition r0 | *")], 40, step=2)
    assert any("View change to 1" in line for line in lines[:6])
    assert not [line for line in lines[7:] if "View change" in line]


@pytest.mark.integration(everywhere=True)
def test_a_frozen_leader_is_not_blamed_once_it_has_been_replaced():
    (line,) = statuses("raft", 1, [(1, "freeze leader"), (2, "crash leader"), (2, "loss 100%")], 30, step=30)
    assert "no request answered" in line and "frozen" not in line


def test_the_line_of_a_partition_stays_true_when_other_faults_end():
    demo = Demo("pbft", 1)
    for command in ("crash r0", "partition r1 | *", "partition r2 | *"):
        demo.give(command)
    assert demo.events()[-1] == "Network partitioned: {r2} | {r0, r1, r3, c-1, c-2}."


@pytest.mark.integration(everywhere=True)
def test_a_worker_that_has_just_registered_is_not_called_silent():
    demo = Demo("scaling", 1)
    demo.give("skew w-1 +1ms")  # without a fault, the status line gives no details of a periodic spike
    demo.go_to(11.1)
    assert re.search(r"new w-\d.* as idle", demo.status())


def test_a_replica_that_joins_pbft_is_said_to_be_no_member():
    demo = Demo("pbft", 11)
    demo.play(1)
    demo.give("join 1 replica")
    assert demo.status().startswith("r4 is not a member and ignores all messages")
    demo.give("join 1 client")
    assert re.fullmatch(r"c-\d joined", demo.status())


@pytest.mark.integration
def test_the_status_line_names_an_agent_that_a_command_has_skipped():
    demo = Demo("gossip", 1)
    demo.give("leave a-01")
    demo.play_with_checkpoint(1)
    for command in ("crash a-01", "crash a-01,a-02", "slow a-01,a-03 2x", "loss 30% a-01 - *", "partition a-01 | *"):
        demo.give(command)
        demo.play(0.2)
        assert "Warning: a-01 has left the run" in status_at_80_columns(demo), command
        demo.undo()
