"""Fault periods, and which commands a control run shares."""

import pytest

from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.runtime.events import NUMBER
from engine.runtime.execution.matching import pending_messages
from engine.runtime.observers.fault_log import SharedMoment
from engine.views.badges import active_faults
from engine.views.faults import agent_marks
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import Agent, FaultToTry, Guide, Role, Scenario, command
from tests.support.crash_points import Payments

SMALL = {"agents": 6}


def log_after(script, seconds, name="gossip", params=SMALL):
    sim = launch(name, params, 1, script.replace("; ", "\n"), record=True)
    sim.run(until=seconds)
    return sim.fault_log


def spans(log):
    """Return the start and the end of each period in seconds. Gossip's window is 10 s."""
    return [(one.start.time / SECOND, one.end and one.end / SECOND) for one in log.periods]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("crash a-01", "restart a-01"),
        ("freeze a-01", "thaw a-01"),
        ("partition a-01 > *", "heal"),
        ("loss 5% a-01 > a-02", "loss 0%"),
        ("latency 1s", "latency default"),
        ("slow a-01 2x", "slow a-01 1x"),
        ("skew a-01 +1s", "skew a-01 +0s"),
        ("byzantine a-01 liar", "byzantine a-01 honest"),
    ],
)
def test_a_period_ends_one_window_after_its_repair(fault, repair):
    log = log_after(f"at 21s {fault}; at 22.5s {repair}", 40)
    assert (spans(log), log.periods[0].faults, log.commands) == ([(21, 32.5)], (fault,), [])


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("at 21s crash a-01", [(21, None)]),
        ("at 21s crash a-01; at 22s loss 5%; at 23s restart a-01; at 24s loss 0%", [(21, 34)]),
        ("at 21s crash a-01; at 22s restart a-01; at 23s crash a-02", [(21, 23), (23, None)]),
        ("at 21s leave a-01", [(21, 41)]),
        ("at 21s leave a-01; at 25s leave a-02", [(21, 45)]),
        ("at 21s loss 5%; at 21s loss 0%", [(21, 41)]),
        ("at 1s rumour a-01 hello; at 2s join; at 3s heal; at 4s loss 0%; at 5s slow a-01 1x", []),
    ],
)
def test_only_a_fault_while_no_other_is_active_starts_a_period(script, expected):
    assert spans(log_after(script, 50)) == expected


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("faults", "repairs"),
    [
        (("duplicate 1%", "loss 100%"), ("loss 0%", "duplicate 0%")),
        (("loss 10%", "loss 20%", "loss 5% a-01 > a-02"), ("loss 0% a-01 > a-02", "loss 0%")),
        (("skew a-01 +1s", "skew a-01 +2s", "skew a-01 +5%"), ("skew a-01 +0%", "skew a-01 +0s")),
    ],
)
def test_each_fault_is_charged_and_no_repair(faults, repairs):
    script = "; ".join(f"at {time}s {command}" for time, command in enumerate((*faults, *repairs), 1))
    (period,) = log_after(script, 8).periods
    assert (period.faults, period.repaired) == (faults, len(faults + repairs) * SECOND)


@pytest.mark.integration(everywhere=True)
def test_a_partial_repair_does_not_repair_the_period():
    (period,) = log_after("at 1s crash a-01,a-02; at 2s loss 5%; at 4s restart a-01; at 15s loss 0%", 40).periods
    assert (period.fault_times, period.repair) == ((SECOND, 2 * SECOND), None)


@pytest.mark.integration(everywhere=True)
def test_a_period_lasts_for_as_long_as_the_run_is_stalled():
    (period,) = log_after("at 2s leave r1,r2", 100, "pbft", {"requests": 0}).periods
    assert (period.repaired, period.end) == (5 * SECOND, None)


@pytest.mark.integration(everywhere=True)
def test_the_log_does_not_depend_on_where_the_run_was_paused():
    script = "at 2s crash r1,r2\nat 6s restart *\nat 12s leave r3"
    whole, paused = (launch("pbft", {"requests": 0}, 1, script, record=True) for _ in range(2))
    whole.run(until=20)
    for step in range(1, 201):
        paused.run(until=step / 10)
    assert paused.fault_log.periods == whole.fault_log.periods


def test_a_scenario_command_is_shared_unless_it_is_a_fault():
    script = (
        "at 1s kill 1; at 1.1s spike x2 for 1s; at 1.2s policy fixed; at 1.3s reseed 4; at 1.4s heal; at 1.5s cancel"
    )
    log = log_after(script, 2, "scaling", {})
    assert [period.faults for period in log.periods] == [("kill 1", "spike x2 for 1s")]
    assert [str(shared.command) for shared in log.commands] == ["policy fixed", "reseed 4", "heal", "cancel"]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("name", "script", "repaired"),
    [
        ("scaling", "at 1s spike x2 for 1.5s", 2.5),
        ("pow", "at 1s hashpower miner-1 0.5; at 2s hashpower miner-1 0.125", 2),
        ("pow", "at 1s eclipse miner-1 miner-2; at 2s release miner-1", 2),
        ("auction", "at 1s deviate c-01 0.5; at 2s deviate c-01 1", 2),
        ("security", "at 1s attack replay; at 2s attack none", 2),
        ("streams", "at 1s poison", 6),
    ],
)
def test_a_scenario_command_that_disturbs_the_run_is_a_fault_with_a_repair(name, script, repaired):
    log = log_after(script, 7, name, {})
    assert ([period.repaired for period in log.periods], log.commands) == ([repaired * SECOND], [])


def test_a_users_command_is_a_fault_if_the_guide_suggests_it_alone():
    class Plant(Scenario):
        name, title, roles = "plant", "Plant", (Role("m{}", Agent, 2),)
        guide = Guide(faults=(FaultToTry("Jam", "jam", "It jams."), FaultToTry("Crash", "feed\ncrash m1", "It stops.")))

        @command("jam")
        def jam(self, sim):
            """jam a machine"""

        @command("feed")
        def feed(self, sim):
            """add work"""

    log = log_after("at 1s jam; at 2s feed", 3, Plant, {})
    assert ([period.faults for period in log.periods], len(log.commands)) == ([("jam",)], 1)


@pytest.mark.integration(everywhere=True)
def test_a_fault_that_a_parameter_asks_for_needs_no_repair():
    log = log_after("at 1s crash miner-1; at 2s restart miner-1", 3, "pow", {"attacker": "selfish"})
    assert [period.repaired for period in log.periods] == [2 * SECOND]


def test_the_next_sample_notices_a_fault_that_has_ended_without_a_command():
    sim = launch("gossip", SMALL, 1, "at 1s slow a-01 2x", record=True)
    sim.run(until=2)
    assert sim.fault_log.periods[0].repaired == NEVER
    sim.lifecycle.leave(sim.ids["a-01"])  # as a scenario does when it scales down
    sim.run(until=3)
    assert 0 < sim.fault_log.periods[0].repaired - 2 * SECOND <= sim.series.interval


def test_a_refused_command_is_not_logged_and_a_checkpoint_restores_the_log():
    sim = launch("gossip", SMALL, 1, "at 1s crash a-01", record=True)
    sim.run(until=2)
    checkpoint = sim.checkpoint()
    with pytest.raises(CommandError):
        sim.apply("rumour a-01 hello")
    assert sim.fault_log.present() == SharedMoment(2 * SECOND, NEVER, 0)
    for line in ("rumour a-02 hello", "restart a-01", "crash a-03"):
        sim.apply(line)
    assert (len(sim.fault_log.periods), len(sim.fault_log.commands)) == (2, 1)
    sim.restore(checkpoint)
    assert (spans(sim.fault_log), sim.fault_log.commands) == ([(1, None)], [])


@pytest.mark.integration(everywhere=True)
def test_a_clock_drift_is_a_fault_that_lasts_without_an_offset():
    log = log_after("at 0s skew a-01 +5%", 11, params={"agents": 2})
    assert (log.periods[0].faults, log.periods[0].repair) == (("skew a-01 +5%",), None)


# Each command follows `crash s1`, and the commands before its last semicolon. The parameters ask for a loss of 10%.
FAULTS = [
    "crash s2", "freeze s2", "leave s2", "partition s2 | *", "partition s2 > *", "latency 1s", "loss 20%",
    "duplicate 5%", "reorder 5%", "bandwidth 1MB/s", "skew s2 +1s", "slow s2 2x", "byzantine s2 forgets-vote",
    "drop MESSAGE", "deliver MESSAGE", "duplicate MESSAGE", "edit MESSAGE term=9", "hold MESSAGE",
    "hold *; unhold MESSAGE", "drop *", "duplicate *", "edit * term=9", 'when "time > 0s" crash s2',
    "slow s2 2x; slow s2 2x", "loss 20%; loss 20% s2 > s3", "partition s2 | *; partition s2 | *",
]  # fmt: skip
REPAIRS = [
    "restart s1", "freeze s2; thaw s2", "partition s2 | *; heal", "latency 1s; latency default", "loss 20%; loss 10%",
    "slow s2 2x; slow s2 1x", "hold MESSAGE; unhold MESSAGE",
]  # fmt: skip
SHARED = [
    "join", "reseed 3", "hold *", "hold timers", "unhold", "fire s2", "deliver *", "add-server", "heal", "cancel",
    "slow s2 1x", "loss 0%", "loss 0% s2 > s3", "latency 50ms", "partition s2 | *; add-server",
    "loss 20%; loss 0%", "latency 1s; latency 50ms",
]  # fmt: skip
UNLOGGED = [c.Stop]  # it is not an event
TESTED_BELOW = [c.CrashAt, c.Upgrade, c.Switch]


def run_for_classifying():
    sim = launch("raft", {"loss": 0.1, "latency": 0.05}, 1, record=True)
    sim.run(until=1)
    sim.apply("crash s1")
    while not pending_messages(sim):
        sim.step()
    return sim


@pytest.mark.integration
@pytest.mark.parametrize(("lines", "expected"), [(FAULTS, "fault"), (REPAIRS, "repair"), (SHARED, "shared")])
def test_every_command_is_a_fault_a_repair_or_shared(lines, expected):
    sim = run_for_classifying()
    log, start, message = sim.fault_log, sim.checkpoint(), f"m{pending_messages(sim)[0][NUMBER]}"
    for line in lines:
        sim.restore(start)
        *earlier, last = line.replace("MESSAGE", message).split("; ")
        for text in earlier:
            sim.apply(text)
        faults, shared, executed = len(log.periods[-1].faults), len(log.commands), len(sim.commands)
        sim.apply(last)
        assert len(sim.commands) == executed + 1, line
        counts = len(log.periods[-1].faults) - faults, len(log.commands) - shared
        assert {(1, 0): "fault", (0, 0): "repair", (0, 1): "shared"}[counts] == expected, line


def test_the_classified_commands_cover_every_kind():
    specs = {spec.name: spec for spec in find("raft").commands}
    lines = [line.replace("MESSAGE", "m1").split("; ")[-1] for line in (*FAULTS, *REPAIRS, *SHARED)]
    assert {*(type(parse(line, specs).command) for line in lines), *UNLOGGED, *TESTED_BELOW} == set(c.KINDS)


@pytest.mark.parametrize("repair", ["cancel", "crash payer at never"])
def test_a_crash_that_waits_for_its_point_is_a_fault_with_a_repair(repair):
    log = log_after(f"at 1ms crash payer at recovering; at 2ms {repair}", 0.003, Payments, {})
    (period,) = log.periods
    assert (period.faults, period.repaired, log.commands) == (("crash payer at recovering",), 2000, [])


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("line", ["upgrade a-02 2", "switch mode pull"])
def test_an_upgrade_and_a_switch_are_shared(line):
    assert [str(one.command) for one in log_after(f"at 1s crash a-01; at 2s {line}", 3).commands] == [line]


@pytest.mark.integration(everywhere=True)
def test_the_repair_of_a_fault_that_a_parameter_asks_for_is_shared():
    script = "at 1s byzantine miner-1 selfish; at 2s byzantine * honest"
    log = log_after(script, 3, "pow", {"attacker": "selfish"})
    assert (log.periods[0].repaired, [str(one.command) for one in log.commands]) == (2 * SECOND, ["byzantine * honest"])


def test_the_median_of_the_parameters_repairs_the_latency():
    sim = launch("gossip", SMALL, 1, "at 1s latency 900ms\nat 2s latency 50ms", record=True)
    sim.run(until=3)
    (period,) = sim.fault_log.periods
    assert (period.faults, period.repaired) == (("latency 900ms",), 2 * SECOND)
    assert (agent_marks(sim), list(active_faults(sim))) == ({}, [])
