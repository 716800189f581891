"""The results of the analysis, and the records with which a scenario recommends a parameter change."""

import math
from collections.abc import Mapping
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import SECOND

FindingKind = Literal["bottleneck", "anomaly", "pattern", "recommendation", "violation"]


class Finding(Struct, frozen=True):
    """A conclusion about a run.

    In Python, a finding has these keys as attributes.

    Keys:
        kind: `bottleneck`, `anomaly`, `pattern`, `recommendation` or `violation`.
        agents: The names of the agents concerned; empty if the finding is about the whole run.
        time: The virtual time of the earliest evidence, in seconds. For a recommendation, it is when that was made.
        event: The index of the event at that time.
        message: One sentence.
        evidence: The measurements, with durations in seconds. `type` names the [type of
            finding](detectors.md#types-of-finding).
    """

    kind: FindingKind
    agents: tuple[str, ...]
    time: float
    message: str
    evidence: Mapping[str, Any]
    event: int


class Recommendation(Struct, frozen=True):
    """A parameter change that `Scenario.recommend` proposes.

    Attributes:
        parameter: The name of the parameter.
        value: Its new value.
        metric: The metric that should improve.
        reason: The problem, in one sentence without a full stop.
        evidence: The numbers behind it.
    """

    parameter: str
    value: str | float | bool
    metric: str
    reason: str
    evidence: Mapping[str, str | float] = {}


class Observations(Struct, frozen=True):
    """Recent measurements of a run, for `Scenario.recommend`.

    Attributes:
        latency_p50, latency_p95: The median and the 95th percentile of one-way message delays, in µs.
        loss: The share of messages that links lost.
        saturated_roles: The roles whose agents cannot keep up with their work.
    """

    latency_p50: int
    latency_p95: int
    loss: float
    saturated_roles: frozenset[str]


def round_up(micros: float) -> float:
    """Convert a positive duration from µs to seconds, rounded up to two significant digits."""
    step = 10 ** max(0, len(str(int(micros))) - 2)
    return float(math.ceil(micros / step) * step / SECOND)
