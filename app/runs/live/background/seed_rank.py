"""Describes how a run's metric compares with the same metric in runs with other seeds."""

from collections.abc import Sequence

from engine.base.duration import brief_duration
from engine.base.plural import plural


def describe_rank(
    label: str,
    own: Sequence[float],
    others: Sequence[Sequence[float]],
    interval: int,
    *,
    is_share: bool,
    has_faults: bool = False,
) -> tuple[str, ...]:
    """Return a long and a short sentence that compare the series `own` with `others`. `label` is the metric with its
    value.

    All series are sampled every `interval` µs, and the others may be longer. For a share that has reached 0 or 1, the
    time of reaching it is compared; otherwise the current value is. If the run `has_faults`, the sentences say that the
    others have them too.
    """
    faults, short_faults = (" and the same faults", " (same faults)") if has_faults else ("", "")
    value, at = own[-1], len(own) - 1
    if is_share and value in (0.0, 1.0) and own[0] != value:
        since = _settling_index(own)
        when = [_settling_index(series) if series[-1] == value else len(series) for series in others]
        later, sooner = sum(one > since for one in when), sum(one < since for one in when)
        label = f"{label} after {brief_duration(since * interval)}"
        relation, count = ("took longer", later) if later >= sooner else ("were faster", sooner)
    else:
        current_values = [series[min(at, len(series) - 1)] for series in others]
        lower, higher = sum(one < value for one in current_values), sum(one > value for one in current_values)
        relation, count = ("are lower", lower) if lower >= higher else ("are higher", higher)
    if not count:
        return (
            f"{label}: the same in all {len(others)} runs with other seeds{faults}",
            f"{label}: the same for {plural(len(others), 'other seed')}{short_faults}",
        )
    some = f"all {count}" if count == len(others) else f"{count} of {len(others)}"
    return (
        f"{label}: {some} runs with other seeds{faults} {relation}",
        f"{label}: {some} other seeds{short_faults} {relation}",
    )


def _settling_index(series: Sequence[float]) -> int:
    """Return the index from which `series` keeps its final value."""
    at = len(series) - 1
    while at and series[at - 1] == series[-1]:
        at -= 1
    return at
