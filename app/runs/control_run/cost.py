"""What a fault has cost once the run is back to normal, and what remains if it is not."""

from __future__ import annotations

from collections.abc import Iterator

from app.runs.control_run.sentences import Texts, describe_harm, format_span
from app.runs.control_run.snapshot import RecoverySnapshot
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_metric

MAX_COSTS = 2  # more do not fit in a sentence that is read aloud


def describe_cost(snapshot: RecoverySnapshot) -> Texts:
    """Return a sentence in the past tense about the worst effects, at several lengths and without a full stop."""
    costs = list(_costs(snapshot))[:MAX_COSTS]
    if not costs:
        return ("Metrics measured no cost",)
    return tuple([f"The cost was {' and '.join(costs[:count])}" for count in range(len(costs), 0, -1)])


def _costs(snapshot: RecoverySnapshot) -> Iterator[str]:
    """Yield a noun phrase for each effect that luck does not explain, the worst first."""
    recovery, work, outages = snapshot.recovery, snapshot.work, snapshot.recovery.outages
    if outages.count:
        span = format_span(outages.longest)
        yield f"a {span} outage" if outages.count == 1 else f"outages of up to {span}"
    yield from [describe_harm(snapshot, harm) for harm in snapshot.harms]
    if (fork := snapshot.resolved_fork) is not None:
        yield f"a reorg of {plural(fork.reverted, 'block')}"
    elif snapshot.has_had_unusual_fork:
        yield f"a fork of {plural(recovery.longest_fork, 'block')}"
    if recovery.has_extra_load:
        yield f"a backlog of {plural(recovery.most_waiting, work.noun)}"
    elif snapshot.has_fallen_behind and not work.is_broadcast:
        if snapshot.has_caught_up or recovery.gap < recovery.worst:
            yield f"a lag of up to {plural(recovery.worst, work.noun)}"
        else:
            yield f"{plural(recovery.gap, f'fewer {work.noun}')} {work.verb}"
    if delays := snapshot.longer_delays:
        own, normal = map(format_metric, delays)
        yield f"a {snapshot.delay_name} of {own}s instead of {normal}s"
    elif snapshot.has_fallen_behind and work.is_broadcast:
        yield f"a lag of up to {plural(recovery.worst, 'delivery')}"
