"""The autoscaler matches a pod-by-pod reference implementation of the Kubernetes documentation
(Horizontal Pod Autoscaling: algorithm details, configurable scaling behaviour)."""

import itertools
import math
from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.duration import SECOND
from scenarios.scaling.protocol.autoscaler.formula import SizeFormula
from scenarios.scaling.protocol.autoscaler.policies import (
    Autoscaler,
    RatePolicy,
    ScalingBehaviour,
    Select,
)

TARGETS = (Fraction(1, 2), Fraction(7, 10), Fraction(1), Fraction(3, 2))
LOADS = tuple([Fraction(tenth, 20) for tenth in range(0, 41, 2)])


def reference_desired(ready: int, starting: int, missing: int, load: Fraction, target: Fraction, current: int) -> int:
    """desiredReplicas for so many pods with a metric of `load` each, pods that are not ready yet, and pods without a
    metric, where `current` replicas are asked for."""
    pods: dict[str, Fraction] = {f"ready-{number}": load for number in range(ready)}
    if not pods:  # "no metrics returned": nothing is changed
        return max(current, 1)
    usage = sum(pods.values(), Fraction(0)) / len(pods) / target
    with_unready = starting > 0 and usage > 1
    if not with_unready and not missing:
        if Fraction(9, 10) <= usage <= Fraction(11, 10):
            return current
        return math.ceil(usage * ready)
    for number in range(missing):
        if usage < 1:  # on a scale-down, as if they consumed all that they asked for
            pods[f"missing-{number}"] = max(Fraction(1), target)
        elif usage > 1:  # on a scale-up, nothing
            pods[f"missing-{number}"] = Fraction(0)
    if with_unready:
        for number in range(starting):
            pods[f"unready-{number}"] = Fraction(0)
    again = sum(pods.values(), Fraction(0)) / len(pods) / target
    if Fraction(9, 10) <= again <= Fraction(11, 10) or (usage < 1 < again) or (again < 1 < usage):
        return current
    replicas = math.ceil(again * len(pods))
    if (again < 1 and replicas > current) or (again > 1 and replicas < current):
        return current
    return replicas


@pytest.mark.integration
def test_the_rule_pod_by_pod() -> None:
    compared = 0
    for ready, starting, missing in itertools.product(range(7), range(5), range(4)):
        for load, target in itertools.product(LOADS, TARGETS):
            for current in {ready + starting + missing, ready + missing, ready + starting + missing + 3}:
                actual = SizeFormula(target).desired_size(ready, starting, load, missing=missing, current=current)
                expected = reference_desired(ready, starting, missing, load, target, current)
                assert actual == expected, (ready, starting, missing, load, target, current)
                compared += 1
    assert compared > 20_000


@pytest.mark.parametrize(
    ("ready", "starting", "load", "wanted"),
    [
        (4, 2, Fraction(60, 100), 4),  # 60 % of 70: four ready ones ask for ⌈3.4⌉, which is what is ready
        (1, 3, Fraction(10, 100), 1),
        (4, 2, Fraction(65, 100), 6),  # within the tolerance nothing changes
        (4, 2, Fraction(1), 6),
        (10, 1, Fraction(1), 15),
    ],
)
def test_the_ratio_applies_to_the_ready_workers(ready: int, starting: int, load: Fraction, wanted: int) -> None:
    assert SizeFormula(Fraction(7, 10)).desired_size(ready, starting, load) == wanted


def test_missing_metrics_damp_a_change() -> None:
    target = Fraction(1, 2)
    assert SizeFormula(target).desired_size(4, 0, Fraction(1)) == 8
    assert SizeFormula(target).desired_size(4, 0, Fraction(1), missing=2) == 8, "idle, in a pool of six"
    assert SizeFormula(target).desired_size(4, 0, Fraction(1), missing=4) == 8, "now the load is just right"
    assert SizeFormula(target).desired_size(6, 0, Fraction(1, 10)) == 2
    assert SizeFormula(target).desired_size(4, 0, Fraction(1, 10), missing=2) == 5, "busy all the time"


class ReferenceAutoscaler:
    """Stabilisation and rate limits of `behavior`, over plain lists of samples and events that are never pruned."""

    def __init__(self, rules: ScalingBehaviour, current: int) -> None:
        self.rules = rules
        self.recommendations = [(0, current)]
        self.events: list[tuple[int, int]] = []

    def decide_size(self, now: int, current: int, recommendation: int, low: int, high: int) -> int:
        rules = self.rules
        ups = [many for at, many in self.recommendations if at > now - rules.up_window]
        downs = [many for at, many in self.recommendations if at > now - rules.down_window]
        stable = max(current, min([recommendation, *ups]))
        stable = min(stable, max([recommendation, *downs]))
        self.recommendations.append((now, recommendation))
        wanted = min(high, max(low, stable))
        if wanted > current:
            limit = self._limit(now, current, rules.up, rules.up_select, +1)
            wanted = min(wanted, max(limit, current), high)
        elif wanted < current:
            limit = self._limit(now, current, rules.down, rules.down_select, -1)
            wanted = max(wanted, min(limit, current), low)
        self.events.append((now, wanted - current))
        return wanted

    def _limit(self, now: int, current: int, policies: tuple[RatePolicy, ...], select: str, sign: int) -> int:
        if select == "disabled":
            return current
        proposals = []
        for policy in policies:
            changed = sum(change for at, change in self.events if at > now - policy.period)
            start = current - changed
            if policy.kind == "pods":
                proposals.append(start + sign * policy.value)
            elif sign > 0:
                proposals.append(math.ceil(Fraction(start * (100 + policy.value), 100)))
            else:
                proposals.append(math.floor(Fraction(start * (100 - policy.value), 100)))
        largest = (select == "max") == (sign > 0)
        return max(proposals) if largest else min(proposals)


RATES = st.lists(
    st.builds(
        RatePolicy,
        st.sampled_from(["pods", "percent"]),
        st.integers(1, 100),
        st.sampled_from([5 * SECOND, 15 * SECOND, 60 * SECOND]),
    ),
    min_size=1,
    max_size=3,
).map(tuple)
WINDOWS = st.sampled_from([0, 10 * SECOND, 30 * SECOND, 300 * SECOND])
SELECTS: st.SearchStrategy[Select] = st.sampled_from(["max", "min", "disabled"])
BEHAVIOURS = st.builds(ScalingBehaviour, RATES, RATES, WINDOWS, WINDOWS, SELECTS, SELECTS)
STEPS = st.lists(st.tuples(st.sampled_from([1, 5, 10, 15]), st.integers(0, 120)), min_size=1, max_size=40)


@pytest.mark.integration
@given(BEHAVIOURS, STEPS, st.integers(1, 60))
def test_windows_and_rates_sample_by_sample(rules: ScalingBehaviour, steps: list[tuple[int, int]], first: int) -> None:
    scaler, book, size, now = Autoscaler(rules), ReferenceAutoscaler(rules, first), first, 0
    scaler.record_initial_size(0, first)
    for wait, recommendation in steps:
        now += wait * SECOND
        actual = scaler.decide_size(now, size, recommendation, 1, 100)
        assert actual == book.decide_size(now, size, recommendation, 1, 100)
        size = actual


@pytest.mark.integration
@given(BEHAVIOURS, STEPS, st.integers(1, 60))
def test_the_stabilized_size_was_recommended_within_the_window(
    rules: ScalingBehaviour, steps: list[tuple[int, int]], first: int
) -> None:
    scaler, size, now = Autoscaler(rules), first, 0
    scaler.record_initial_size(0, first)
    made = {0: first}
    for wait, recommendation in steps:
        now += wait * SECOND
        made[now] = recommendation
        before, size = size, scaler.decide_size(now, size, recommendation, 1, 100)
        counted = scaler.stabilised
        assert counted is not None and counted.made_at in made
        if counted.made_at < now:
            assert counted.made_at > now - max(rules.up_window, rules.down_window)
            assert counted.is_held
        if counted.size != before:
            assert counted.size == made[counted.made_at]


@pytest.mark.parametrize(("window", "sizes"), [(300, [10, 10, 4]), (0, [4, 4, 4])])
def test_a_recommendation_just_as_old_as_the_window_no_longer_counts(window: int, sizes: list[int]) -> None:
    actual = []
    for last in (15, 299, 300):
        scaler = Autoscaler(ScalingBehaviour(down_window=window * SECOND, down=()))
        scaler.record_initial_size(0, 10)
        actual.append(scaler.decide_size(last * SECOND, 10, 4, 1, 100))
    assert actual == sizes


def test_a_disabled_direction_never_scales() -> None:
    scaler = Autoscaler(ScalingBehaviour(down_select="disabled", down_window=0))
    assert scaler.decide_size(0, 5, 1, 1, 100) == 5
    assert scaler.decide_size(SECOND, 5, 8, 1, 100) == 8
