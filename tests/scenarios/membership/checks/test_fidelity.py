"""The published results of SWIM, Lifeguard and the φ accrual failure detector."""

import math

import pytest
from msgspec.structs import replace
from scipy import stats

from engine.protocols.detectors import PhiAccrualDetector
from scenarios.launch import launch
from scenarios.membership.checks import theory
from tests.scenarios.membership.support import DETECTION_ONLY, notes_of, run_group
from tests.support.fidelity import Row, agree, mean

pytestmark = pytest.mark.fidelity
SOURCE = "Das et al. 2002"


def theory_line(sim, metric):
    return sim.scenario.theories(sim, {})[metric].value


@pytest.mark.parametrize(("targets", "expected"), [("random", 1.567), ("round-robin", 1.552)])
def test_periods_until_the_first_detection(request, targets, expected):
    samples = []
    for seed in range(600):
        sim = launch("membership", {"agents": 32, "targets": targets, **DETECTION_ONLY}, seed, "at 1s crash m1")
        while sim.metrics()["detection_periods"] is None:
            sim.run(until=sim.seconds + 1)
        samples.append(sim.metrics()["detection_periods"])
    rows = [
        mean("periods until detection", samples, str(expected)),
        # The exact mean for round robin is 1.5508.
        Row("theory line", expected, theory_line(sim, "detection_periods"), 0.002, 1),
        Row("limit", math.e / (math.e - 1), theory.detection_periods(10**6, round_robin=targets != "random"), 1e-4, 1),
    ]
    agree(request, f"SWIM, 32 members, {targets} targets", rows)


@pytest.mark.parametrize("agents", [8, 500])
def test_the_message_load_does_not_depend_on_the_size(request, agents):
    measured = run_group(until=10, agents=agents).metrics()["messages_per_member_per_period"]
    agree(request, f"SWIM, {agents} members, no loss", [Row("messages per member per period", 2, measured, 0, 1)])


@pytest.mark.parametrize(("loss", "indirect", "expected"), [(0.1, 1, 0.0653), (0.2, 3, 0.0741)])
def test_false_positives_without_suspicion(request, loss, indirect, expected):
    params = {"agents": 32, "loss": loss, "indirect": indirect, "suspicion": 0, **DETECTION_ONLY}
    runs = [run_group(until=40, seed=seed, **params) for seed in range(15)]
    rows = [
        mean("false positives per member per period", [sim.metrics()["false_positive_rate"] for sim in runs], expected),
        Row("theory line", expected, theory_line(runs[0], "false_positive_rate"), 0.00005, 1),
    ]
    agree(request, f"SWIM, loss {loss}, {indirect} indirect probes, no suspicion", rows)


@pytest.mark.parametrize(("agents", "expected"), [(6, 6), (32, 12), (100, 15)])
def test_the_length_of_a_suspicion(request, agents, expected):
    metrics = run_group("at 1s crash m1", 25, agents=agents, **DETECTION_ONLY).metrics()
    measured = metrics["removal_periods"] - metrics["detection_periods"]
    agree(request, f"SWIM, {agents} members", [Row("periods of suspicion", expected, measured, 0, 1)])


@pytest.mark.parametrize(("confirmations", "expected"), [(0, 48), (1, 28), (2, 16.30), (3, 8), (4, 8)])
def test_confirmations_shorten_a_lifeguard_suspicion(request, confirmations, expected):
    sim = launch("membership", {"detector": "lifeguard", "agents": 6, "suspicion": 4, **DETECTION_ONLY}, 1)
    sim.apply("loss 100%")
    observer = sim.agents[0]
    for accuser in [*range(confirmations + 1), 0]:  # a repeated accuser does not count
        observer.apply(replace(observer.view[5], status="suspect", accuser=accuser))
    sim.run(until=50)
    [time] = [note.time for note in notes_of(sim, "declared-dead") if (note.agent, note.data.member) == (0, 5)]
    row = Row("seconds of suspicion", expected, time / 1e6, 0.005, 1)
    agree(request, f"Lifeguard, Min 8 s, Max 48 s, {confirmations} confirmations", [row], source="Dadgar et al. 2018")


@pytest.mark.parametrize(("sigmas", "expected"), [(0, 0.301), (2, 1.643), (3, 2.870), (5.612, 8)])
def test_phi_of_normal_intervals(request, sigmas, expected):
    detector = PhiAccrualDetector(1_000_000, 0)
    phi = detector.phi(round(detector.mean + sigmas * detector.deviation))
    rows = [Row("φ", expected, phi, 0.0005, 1), Row("φ by SciPy", -math.log10(stats.norm.sf(sigmas)), phi, 1e-6, 1)]
    agree(request, f"φ at {sigmas} standard deviations", rows, source="Hayashibara et al. 2004")
