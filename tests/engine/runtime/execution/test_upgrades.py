"""Rolling upgrades, and how mixed versions appear on the screen."""

import pytest

from engine.base.commands.completion import complete
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.launch import launch
from swarmscope import CommandError, Scenario, Simulation, arg, command, simulate
from tests.engine.declarations.compliance.support import Store, Undeclared


def versions(sim: Simulation) -> list[int]:
    return [agent.ctx.protocol_version for agent in sim.agents]


def test_agents_are_upgraded_one_per_second_even_while_down() -> None:
    sim = simulate(Store, script="crash c2\nfreeze s1\nat 1s upgrade * 2", until=0)
    seen = []
    for time in (0.9, 1.5, 2.5, 3.5):
        sim.run(time)
        seen.append(versions(sim))
    assert seen == [[1, 1, 1], [2, 1, 1], [2, 2, 1], [2, 2, 2]]
    sim.apply("restart c2")
    assert versions(sim) == [2, 2, 2]
    assert sim.messages["sent"] == sim.messages["delivered"] == 0


def test_a_large_group_takes_ten_seconds_and_the_run_waits_for_it() -> None:
    sim = simulate("gossip", params={"agents": 30, "interval": 0.5}, script="upgrade * 2")
    assert set(versions(sim)) == {2}
    assert 9 < sim.seconds < 11


def test_a_later_command_rolls_back_an_upgrade_in_progress() -> None:
    assert versions(simulate(Store, script="upgrade * 2\nat 0.5s upgrade * 1", until=5)) == [1, 1, 1]


def test_an_agent_that_joins_runs_the_lowest_version() -> None:
    sim = simulate(Store, script="upgrade c1 2\nat 1s join client\nat 2s upgrade * 2\nat 9s join client", until=1.5)
    assert versions(sim) == [2, 1, 1, 1]
    sim.run(10)
    assert versions(sim) == [2] * 5


def test_rewinding_and_replaying_repeat_an_upgrade() -> None:
    params = {"agents": 4}
    sim = simulate("messaging", params=params, until=1)
    before = sim.checkpoint()
    sim.apply("upgrade * 2")
    sim.run(2.5)
    during = sim.checkpoint()
    sim.run(8)
    digest, commands = sim.digest, "\n".join(sim.commands)
    sim.restore(before)
    assert set(versions(sim)) == {1}
    sim.restore(during)
    assert versions(sim) == [2, 2, 1, 1, 1]
    sim.run(8)
    assert sim.digest == digest == simulate("messaging", params=params, script=commands, until=8).digest


def test_mixed_versions_are_shown() -> None:
    sim = simulate(Store, until=1)
    assert Framer(sim).agents().columns == ()
    sim.apply("upgrade c2 v2")
    sim.run(10)
    view = Framer(sim).agents()
    assert (view.columns[0].title, [row.cells[0] for row in view.rows]) == ("version", ["v1", "v2", "v1"])
    assert Framer(sim).headline(FrameInputs(has_tutorial=True)).texts[0] == "Mixed versions: 2 on v1, 1 on v2"


@pytest.mark.parametrize(
    ("scenario", "text", "error"),
    [
        (Undeclared, "upgrade * 2", "has only one version"),
        (Store, "upgrade * 3", "no version 3; choose one from 1 to 2"),
        (Store, "upgrade * 1", "already run version 1"),
        (Store, "upgrade * new", "expected a protocol version such as 2"),
        (Store, "upgrade c9 2", "c9"),
    ],
)
def test_an_invalid_upgrade_is_refused(scenario: type[Scenario], text: str, error: str) -> None:
    with pytest.raises(CommandError, match=error):
        simulate(scenario, until=0).apply(text)


def test_a_scenarios_own_commands_win() -> None:
    class Own(Store):
        @command("upgrade c1", agent=arg("agent", "the agent"))
        def upgrade(self, sim: Simulation, agent: int) -> None:
            """count an upgrade"""
            sim.meters.count("own")

        @command("switch")
        def switch(self, sim: Simulation) -> None:
            """count a switch"""
            sim.meters.count("own")

    sim = simulate(Own, script="upgrade c1\nswitch", until=1)
    assert (sim.meters.value("own"), versions(sim)) == (2, [1, 1, 1])


def test_versions_and_switchable_parameters_are_completed() -> None:
    known = {"versions": (1, 2), "switches": {"mode": ("push", "pull")}}
    assert complete("upgrade * ", **known) == ["1", "2"]
    assert complete("switch ", **known) == ["mode"]
    assert complete("switch mode pus", **known) == ["push"]
    assert complete("switch speed ", **known) == []


def test_the_version_at_the_time_of_a_change_is_the_higher_one() -> None:
    sim = launch("gossip", {"agents": 2}, 1)
    sim.upgrades.history[0] = [(10, 2), (20, 1), (30, 2)]
    sim.agents[0].ctx.protocol_version = 2
    assert [sim.upgrades.version_of(0, time) for time in (9, 10, 20, 21)] == [1, 2, 2, 1]
    assert [sim.upgrades.lowest_version_since(0, time) for time in (15, 30, 31)] == [1, 1, 2]


def test_a_rollout_skips_an_agent_that_has_left_and_only_its_end_is_a_key_event() -> None:
    sim = simulate(Store, script="upgrade * 2\nat 0.5s leave c2", until=5)
    assert versions(sim) == [2, 1, 2]
    notes = [noted.data for noted in sim.trace.notes if noted.kind == "version-changed"]
    assert [bool(note.get_key_event()) for note in notes] == [False, True]


def test_an_upgrade_to_the_current_version_cancels_the_pending_step() -> None:
    assert versions(simulate(Store, script="upgrade * 2\nat 0.5s upgrade c2 1", until=5)) == [2, 1, 2]


def test_a_rewind_discards_an_upgraded_agent_that_joined_later() -> None:
    sim = simulate(Store, script="at 1s join client\nat 2s upgrade * 2", until=0)
    checkpoint = sim.checkpoint()
    sim.run(10)
    sim.restore(checkpoint)
    sim.run(1.5)
    assert versions(sim) == [1] * 4
