"""The screen's copy of a real-time run pauses and rewinds, with a source that waits and with one that does not."""

import pytest

from app.runs.live.follower import FollowingDriver
from app.runs.real_programs.realtime.run import RealTimeRun, Source
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScenarioCommand, ScheduledCommand
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from scenarios.launch import launch, read_script
from scenarios.registry import find

PING = ScenarioCommand("says", ("n1", '{"src":"n1","dest":"n2","body":{"type":"ping"}}'))


class World(Source):
    """A source with a manual clock, its run, and the screen's driver."""

    def __init__(self, *, can_pause, script=None):
        self.can_pause = can_pause
        self.time = 0.0
        self.run = RealTimeRun(launch("node", {"nodes": 2}, 0, script, record=True), self, lambda: self.time)
        self.driver = FollowingDriver(self.run, lambda: self.time)

    def pass_time(self, seconds):
        """Submit a message and draw a frame every half second."""
        for _ in range(2 * seconds):
            self.time += 0.5
            self.run.submit([PING])
            if not self.driver.paused:
                self.driver._run_slice(1.0)

    @property
    def is_in_step(self):
        return (self.driver.sim.now, self.driver.sim.digest) == (self.run.sim.now, self.run.sim.digest)


def test_the_screen_follows_commands_of_the_source_the_script_and_the_user():
    world = World(can_pause=True, script="at 1s freeze n2")  # the same microsecond as a message
    world.pass_time(2)
    world.driver.apply(parse("thaw n2"))
    world.driver.apply(parse("at 2.2s crash n2"))
    world.pass_time(1)
    assert world.is_in_step and world.run.error is None
    assert [text.split()[2] for text in world.driver.sim.user_commands] == ["freeze", "thaw", "crash"]
    assert len(world.driver.history.view().branches[0].commands) == 2


def test_a_source_that_can_pause_waits_until_the_screen_is_back_at_the_present():
    world = World(can_pause=True)
    world.pass_time(3)
    world.driver.go_to_time(SECOND)
    world.pass_time(10)
    assert (world.driver.sim.now, world.run.sim.now) == (SECOND, 3 * SECOND)
    world.driver.paused = False
    world.pass_time(1)
    assert world.run.is_paused
    world.pass_time(2)
    assert not world.run.is_paused and world.is_in_step
    assert world.run.sim.now < 5 * SECOND
    assert len(world.run.sim.commands) == 32


def test_other_sources_continue_while_the_screen_is_in_the_past():
    world = World(can_pause=False)
    world.pass_time(3)
    world.driver.go_to_time(SECOND)
    world.pass_time(10)
    assert (world.driver.sim.now, world.run.sim.now) == (SECOND, 13 * SECOND)
    world.driver.go_to_end()
    world.pass_time(1)
    assert world.is_in_step


def test_the_screen_cannot_pass_the_present():
    world = World(can_pause=True)
    world.pass_time(1)
    world.driver.go_to_time(9 * SECOND)
    assert world.is_in_step


def test_the_past_can_be_changed_only_after_the_run_has_ended():
    world = World(can_pause=True)
    world.pass_time(2)
    world.driver.paused = True
    world.driver.apply(parse("freeze n2"))
    world.driver.go_to_time(SECOND)
    with pytest.raises(CommandError, match="cannot be rewound"):
        world.driver.apply(parse("crash n1"))
    with pytest.raises(CommandError, match="cannot branch"):
        world.driver.branch_off()
    world.run.end()
    assert [str(timed.command) for timed in world.driver.future_commands()] == ["freeze n2"]
    world.driver.apply(parse("crash n1"))
    assert world.driver.history.branch.number == 2


def test_the_user_cannot_speak_for_a_program():
    with pytest.raises(CommandError, match="cannot give it yourself"):
        World(can_pause=True).driver.apply(ScheduledCommand(PING))


def test_a_breakpoint_pauses_the_source():
    world = World(can_pause=True, script="at 1.2s crash n2\nstop when n2 crashed")
    world.pass_time(3)
    assert world.driver.paused and world.run.is_paused
    assert world.driver.sim.now == 1_200_000


def test_another_run_can_mirror_the_commands():
    original, mirror = World(can_pause=False, script="loss 9%\nat 1s freeze n2"), World(can_pause=False)
    original.pass_time(2)
    mirror.run.replay(read_script("\n".join(original.run.sim.commands), find("node")), original.run.sim.now)
    assert mirror.run.sim.digest == original.run.sim.digest
