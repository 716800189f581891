"""Detection, recovery, service discovery, draining and the views of the `membership` scenario."""

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.runtime.events import MESSAGE, SENT, TARGET
from scenarios.launch import launch
from scenarios.membership.checks.invariants import measure_work
from scenarios.membership.protocol.messages import Call
from scenarios.membership.queries import cluster
from tests.scenarios.membership.support import DETECTION_ONLY, DETECTORS, notes_of, pending, run_group
from widgets.main_view.layout import compose

each_detector = pytest.mark.parametrize("detector", DETECTORS)


def routed_to(sim, name, since=0):
    calls = [event for event in sim.trace.ring if isinstance(event[MESSAGE], Call)]
    return [event for event in calls if event[TARGET] == sim.ids[name] and event[SENT] >= since * 1_000_000]


# Detection and recovery


def test_the_cost_of_a_partition_names_false_positives_as_the_metric_does():
    sim = run_group("at 1s partition m1,m2 | *", 20, agents=4)
    counts = {harm.noun: harm.count for harm in measure_work(sim).harms}
    assert counts["false positive"] == sim.metrics()["false_positives"] > 4  # several for each member


@each_detector
def test_a_crashed_member_is_removed_and_rejoins(detector):
    sim = run_group("at 3s crash m3\nat 25s restart m3", 24, detector=detector, agents=5)
    assert all(member.view.dead == [2] for member in sim.alive() if member.role == "member")
    assert not routed_to(sim, "m3", since=12)
    sim.run(until=40)
    assert not pending(sim)
    assert routed_to(sim, "m3", since=25)
    assert sim.metrics()["false_positives"] == 0


@pytest.mark.integration
@each_detector
@pytest.mark.parametrize("suspicion", [0, 3])
def test_the_sides_of_a_partition_merge(detector, suspicion):
    sim = run_group("at 1s partition m1,m2,m3,m4 | *", 90, detector=detector, suspicion=suspicion, **DETECTION_ONLY)
    assert (sim.agents[0].view.dead, sim.agents[7].view.dead) == ([4, 5, 6, 7], [0, 1, 2, 3])
    sim.apply("heal")
    sim.run(until=130)
    assert not pending(sim)


def deaths_within_sides(sim, side):
    """Return the records in which a member calls another on its own side of the partition dead."""
    members = [agent for agent in sim.alive() if agent.role == "member"]
    return [(one.id, dead) for one in members for dead in one.view.dead if (one.id in side) == (dead in side)]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("detector", "suspicion", "side", "healed_at"),
    [
        *((detector, 3, {7}, 100) for detector in DETECTORS),
        ("swim", 3, {7}, 12),  # the suspicions of m8 expire just after the heal
        ("swim", 3, {0, 1, 2, 3}, 16),
        ("lifeguard", 3, {0, 1, 2, 3}, 25),
        ("swim", 0, {7}, 16),
    ],
)
def test_a_heal_removes_no_member_that_was_always_reachable(detector, suspicion, side, healed_at):
    names = ",".join(f"m{member + 1}" for member in sorted(side))
    script = f"at 5s partition {names} | *\nat {healed_at}s heal"
    sim = launch("membership", {"detector": detector, "suspicion": suspicion, "periods": 0}, 2, script)
    for step in range(160):
        sim.run(until=healed_at + step / 4)
        assert deaths_within_sides(sim, side) == []
    assert not pending(sim)


@pytest.mark.parametrize("suspicion", [0, 3])
def test_a_real_death_is_learned_from_the_other_side_of_a_partition(suspicion):
    """With one monitor for each member, m1 and m2 never monitor m5."""
    script = "at 1s partition m1,m2 | *\nat 1s crash m5\nat 2s heal"
    sim = run_group(script, 40, detector="heartbeat", monitors=1, suspicion=suspicion, **DETECTION_ONLY)
    assert {tuple(member.view.dead) for member in sim.alive()} == {(4,)}


@each_detector
def test_a_member_that_joins_is_discovered(detector):
    sim = run_group("at 2s join 1 member", 20, detector=detector, agents=3, services=1, clients=1)
    assert not pending(sim)
    assert routed_to(sim, "m4")
    assert sim.metrics()["suspicions"] == 0


def test_a_member_whose_announcements_were_all_lost_is_discovered():
    script = "at 1s loss 100%\nat 1s join 1 member\nat 30s loss 0%"
    sim = run_group(script, 80, detector="heartbeat", agents=2, suspicion=1, **DETECTION_ONLY)
    assert not pending(sim)


@pytest.mark.parametrize(("indirect", "is_suspected"), [(0, True), (1, False)])
def test_an_indirect_probe_avoids_a_broken_link(indirect, is_suspected):
    sim = run_group("loss 100% m1 - m2", 10, agents=4, indirect=indirect, **DETECTION_ONLY)
    assert bool(sim.metrics()["suspicions"]) == is_suspected


def test_a_member_is_detected_although_all_its_monitors_are_dead():
    sim = run_group("at 1s crash m2,m3,m4", 50, detector="heartbeat", monitors=1, suspicion=1, **DETECTION_ONLY)
    assert sim.agents[0].view.dead == [1, 2, 3]
    assert not pending(sim)


def test_phi_adapts_to_slow_heartbeats_and_a_timeout_does_not():
    def late_suspicions(detector):
        sim = run_group("slow m1 5x", 80, detector=detector, agents=3, **DETECTION_ONLY)
        return [note for note in notes_of(sim, "suspected") if note.time > 40_000_000]

    assert late_suspicions("heartbeat") and not late_suspicions("phi")


@pytest.mark.integration
def test_lifeguard_protects_healthy_members_from_an_overloaded_one():
    swim, lifeguard = (run_group("byzantine m1 overloaded", 50, detector=one) for one in ("swim", "lifeguard"))
    assert {note.data.member for note in notes_of(swim, "suspected") if note.agent == 0} == set(range(1, 8))
    assert swim.metrics()["false_positives"] >= 7
    assert lifeguard.metrics()["false_positives"] == 0
    assert lifeguard.agents[0].local_health == 8


def test_nacks_keep_a_healthy_member_from_backing_off():
    sim = run_group("at 1s crash m3", 15, detector="lifeguard", **DETECTION_ONLY)
    assert notes_of(sim, "suspected") and not notes_of(sim, "backed-off")


@pytest.mark.slow
@pytest.mark.parametrize("detector", ["swim", "heartbeat"])
def test_5000_members_store_only_the_one_that_crashed(detector):
    sim = run_group("at 1s crash m7", 18, detector=detector, agents=5000, suspicion=1, **DETECTION_ONLY)
    assert {tuple(member.view.changes) for member in sim.alive()} == {(6,)}
    matrix = sim.scenario.stage(sim).zoomed_parts[0]
    assert (matrix.title, matrix.columns[-1]) == ("120 of 4,999 views", "m7")


# Metrics and the end of a run


@pytest.mark.parametrize(("detector", "expected"), [("swim", 2), ("lifeguard", 2), ("heartbeat", 4), ("phi", 4)])
def test_the_message_load_is_exact_at_any_time(detector, expected):
    sim = launch("membership", {"detector": detector, "agents": 5, "period": 2}, 1)
    for until in (2, 4.01, 7):
        sim.run(until=until)
        assert sim.metrics()["messages_per_member_per_period"] == expected


def test_crashed_members_do_not_lower_the_message_load():
    sim = run_group("at 2s crash m1,m2", 4, detector="heartbeat", agents=5)
    assert sim.metrics()["messages_per_member_per_period"] == 4


def test_detection_is_measured_in_periods():
    metrics = run_group("at 4s crash m2", 30, agents=2, period=2).metrics()
    assert (metrics["detection_periods"], metrics["removal_periods"]) == (1, 7)


def test_a_frozen_member_that_is_declared_dead_is_a_false_positive():
    metrics = run_group("at 1s freeze m2", 5, agents=2, suspicion=0).metrics()
    assert (metrics["false_positives"], metrics["detection_periods"]) == (1, None)


def test_a_run_waits_for_a_late_fault_and_its_effects():
    assert run_group(agents=3, periods=5).seconds == 5
    sim = run_group("at 150s crash m1", agents=3, periods=5, **DETECTION_ONLY)
    assert sim.over and not pending(sim)
    assert sim.metrics()["removal_periods"]


# Services and draining


def test_clients_follow_advertisements():
    sim = run_group("at 1s advertise m2 web\nat 1s withdraw m1 web", 15, agents=2, clients=1)
    assert routed_to(sim, "m2") and not routed_to(sim, "m1", since=4)


@pytest.mark.parametrize(("drain", "predictions"), [(2, 1), (0, 0)])
def test_draining_saves_the_requests_of_a_degrading_member(drain, predictions):
    metrics = run_group("byzantine m1 degrading", 22, agents=3, services=1, rate=5, drain=drain).metrics()
    assert metrics["predictions"] == metrics["predictions_correct"] == predictions
    assert bool(metrics["failed_requests"]) != bool(predictions)


def test_a_member_that_recovers_was_a_wrong_prediction():
    sim = run_group("at 1s slow m1 3x\nat 8s slow m1 1x\nat 20s crash m1", 21, agents=3)
    assert (sim.metrics()["predictions"], sim.metrics()["predictions_correct"]) == (1, 0)
    assert routed_to(sim, "m1", since=12)


@pytest.mark.parametrize(
    ("command", "error"),
    [
        ("advertise m1 web", "m1 already advertises web"),
        ("withdraw m1 db", "cannot withdraw db: m1 advertises web"),
        ("advertise client-1 db", "does not have the role member"),
        ("advertise m2 web", "m2 is down"),
    ],
)
def test_an_impossible_command_is_refused(command, error):
    with pytest.raises(CommandError, match=error):
        run_group("crash m2", 1).apply(command)


@pytest.mark.parametrize(
    ("params", "error"),
    [({"drain": 0.5}, "above 1"), ({"detector": "phi", "agents": 5000, "monitors": 21}, "use monitors=20 or less")],
)
def test_impossible_parameters_are_refused(params, error):
    with pytest.raises(ParameterError, match=error):
        launch("membership", params, 1)


def test_a_period_that_is_too_short_gives_a_warning():
    [warning] = launch("membership", {"latency": 1}, 1).warnings
    assert warning.endswith("try period=9")
    assert run_group(until=60, latency=1, period=9).metrics()["suspicions"] == 0


# Views


def test_the_matrix_shows_each_view_beside_the_truth():
    sim = run_group("at 1s crash m2\nat 1s slow m3 3x", 7, agents=3)
    matrix = sim.scenario.stage(sim).zoomed_parts[0]
    assert matrix.column_notes == ("up", "down", "slow")
    assert matrix.cells[:2] == (
        bytes([cluster.ALIVE, cluster.SUSPECT, cluster.DRAINING]),
        bytes([cluster.NO_RECORD] * 3),
    )


@pytest.mark.parametrize("size", [(78, 12), (118, 18)])
def test_the_whole_default_matrix_fits(size):
    sim = run_group(until=2)
    lines = ["".join(text for text, _ in line) for line in compose(sim.scenario.stage(sim).zoomed_parts, *size).lines]
    rows = [line.replace("│", " ").split() for line in lines]
    assert [row[0] for row in rows if row[1:9] == ["·"] * 8] == sim.names[:8]


def test_the_matrix_fills_the_main_view_at_120_by_40():
    sim = run_group(until=2)
    lines = ["".join(text for text, _ in line) for line in compose(sim.scenario.stage(sim).zoomed_parts, 120, 19).lines]
    assert lines[-1].split()[0] == "m8"
    assert lines[-1].rindex("·") > 75
