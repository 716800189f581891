"""A command skips the agents that have left, with a warning."""

import pytest

from engine.base.errors import CommandError
from engine.runtime.execution.paired_runs import PairedRuns
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.engine import PuppetParams, PuppetScenario, puppet_run, received_messages


def run_without(names: str, *earlier: str, **params: int) -> Simulation:
    """Return a run of four puppets, in which `names` have left after the `earlier` commands."""
    sim = puppet_run(4, **params)
    for command in (*earlier, f"leave {names}"):
        sim.apply(command)
    return sim


def faults(sim: Simulation) -> list[tuple]:
    return [(span.kind, span.target, span.value) for span in sim.fault_log.spans.active()]


@pytest.mark.parametrize(
    "command",
    [
        *[f"{verb} p-1" for verb in ("crash", "restart", "freeze", "thaw", "leave", "hold timers")],
        "slow p-1 1x",
        "skew p-1 +1s",
        "byzantine p-1 liar",
        "upgrade p-1 2",
        "latency default p-1 - *",
        "loss 10% * > p-1",
        "duplicate 10% p-1,p-2 - p-1,p-2",
        "reorder 10% p-1 - p-2",
        "bandwidth off p-1 - p-2",
        "partition p-1 | *",
        "partition * > p-1",
        "heal p-1 | *",
        "hold * p-1 > *",
        "crash p-1*",
    ],
)
def test_a_command_for_an_agent_that_has_left_only_warns(command: str) -> None:
    sim = run_without("p-1")
    sim.apply(command)
    assert sim.warnings == (f"at 0s: p-1 has left the run; “{command}” has no effect",)
    assert (faults(sim), sim.holds.rules, sim.present()) == ([], [], [1, 2, 3])


@pytest.mark.parametrize(
    ("command", "rest"),
    [
        ("crash p-1,p-2", "crash p-2"),
        ("slow p-3,p-1 2x", "slow p-3 2x"),
        ("loss 10% p-1,p-2 > *", "loss 10% p-2 > *"),
        ("partition p-1,p-2 > p-3", "partition p-2 > p-3"),
        ("partition p-1 | p-2 | *", "partition p-2 | *"),
    ],
)
def test_a_command_applies_to_the_agents_that_remain(command: str, rest: str) -> None:
    sim, expected = run_without("p-1"), run_without("p-1")
    sim.apply(command)
    expected.apply(rest)
    assert faults(sim) == faults(expected) != []
    assert sim.warnings == (f"at 0s: p-1 has left the run; “{command}” applies only to the other agents",)


def test_a_role_is_skipped_only_if_all_its_agents_have_left() -> None:
    sim = run_without("x-1", extras=2)
    sim.apply("leave extra")
    assert sim.warnings == ()
    sim.apply("crash extra")
    assert sim.warnings == ("at 0s: x-1, x-2 have left the run; “crash extra” has no effect",)


@pytest.mark.parametrize(
    ("command", "error"),
    [("crash p-9", "no agent"), ("crash p-1,p-9", "no agent"), ("restart p-1,p-2", "p-2: already running")],
)
def test_a_command_that_is_wrong_for_another_reason_is_refused_without_a_warning(command: str, error: str) -> None:
    sim = run_without("p-1")
    with pytest.raises(CommandError, match=error):
        sim.apply(command)
    assert sim.warnings == ()


def test_a_partition_from_before_the_departure_is_healed_without_a_warning() -> None:
    sim = run_without("p-1", "partition p-1 | *")
    sim.apply("heal p-1 | *")
    assert not sim.network.cuts and not sim.warnings


@pytest.mark.parametrize("sides", ["p-1,p-2 | *", "* | p-2,p-1"])
def test_a_partition_that_has_skipped_an_agent_is_healed_by_its_sides(sides: str) -> None:
    sim = run_without("p-1")
    sim.apply("partition p-1,p-2 | *")
    sim.apply(f"heal {sides}")
    assert not sim.network.cuts


def test_unhold_releases_the_messages_of_an_agent_that_has_left() -> None:
    sim = puppet_run()
    sim.apply("hold * p-1 > p-2")
    sim.agent(0).ctx.send(1, "farewell")
    sim.run(until=1)
    sim.apply("leave p-1")
    sim.apply("unhold * p-1 > p-2")
    sim.run(until=2)
    assert (received_messages(sim, 1), sim.holds.rules, sim.warnings) == (["farewell"], [], ())


@pytest.mark.parametrize(
    ("scenario", "agent", "command"),
    [("gossip", "a-03", "rumour a-03 hello"), ("pow", "miner-2", "eclipse miner-1 miner-2")],
)
def test_a_scenarios_command_skips_an_agent_that_has_left(scenario: str, agent: str, command: str) -> None:
    sim = launch(scenario, {}, 1)
    sim.apply(f"leave {agent}")
    sim.apply(command)
    assert sim.warnings == (f"at 0s: {agent} has left the run; “{command}” has no effect",)


def test_a_skipped_command_is_not_a_fault() -> None:
    sim = launch("gossip", {"agents": 4}, 1, record=True)
    sim.apply("leave a-01")
    sim.apply("crash a-01")
    assert [period.faults for period in sim.fault_log.periods] == [("leave a-01",)]
    assert "crash" not in sim.disturbed


def test_a_side_by_side_run_skips_an_agent_that_has_left_together_with_one_of_the_other_run() -> None:
    plain, with_extra = PuppetScenario(PuppetParams(agents=3)), PuppetScenario(PuppetParams(agents=3, extras=1))
    sim = Simulation(plain, 1)
    sim.twins = PairedRuns(plain, [with_extra])
    sim.apply("leave p-1")
    sim.apply("crash p-1,x-1")
    assert sim.warnings == ("at 0s: p-1 has left the run; “crash p-1,x-1” has no effect",)
