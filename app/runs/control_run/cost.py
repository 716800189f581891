"""Sentences about the cost of a fault after the recovery, and about the harm that remains without one."""

from __future__ import annotations

from collections.abc import Iterator

from app.runs.control_run.recovery import NOTICEABLE, HarmSign
from app.runs.control_run.sentences import Texts, format_span
from app.runs.control_run.snapshot import RecoverySnapshot
from engine.base.duration import SECOND
from engine.base.plural import plural, plural_noun
from engine.base.viewdata.formatting import format_metric
from engine.declarations.work import Harm

MAX_COSTS = 2  # more do not fit in a sentence that is read aloud


def describe_cost(snapshot: RecoverySnapshot) -> Texts:
    """Return a sentence in the past tense about the worst effects, at several lengths and without a full stop."""
    costs = list(_costs(snapshot))[:MAX_COSTS]
    if not costs:
        return _without_cost(snapshot)
    longest = " and ".join([texts[0] for texts in costs])
    return tuple(dict.fromkeys([f"The cost was {text}" for text in (longest, *costs[0], costs[-1][-1])]))


def describe_remainder(snapshot: RecoverySnapshot) -> str:
    """Return a clause in the present tense about the harm that lasts."""
    recovery, work, reading = snapshot.recovery, snapshot.work, snapshot.recovery.reading
    nouns = plural_noun(work.noun)
    if recovery.sign is HarmSign.STOPPED:
        return f"no {nouns} are being {work.verb}"
    if recovery.sign is HarmSign.FORKED:
        return f"the chain has a fork of {plural(reading.own.fork, 'block')}"
    if reading.backlog >= NOTICEABLE:
        return f"{reading.own.waiting:,} {nouns} are {work.waiting_label} instead of {max(0, reading.normal.waiting):,}"
    if recovery.sign is HarmSign.FAILING and (harms := snapshot.harms):
        return f"{describe_harm(snapshot, harms[0])} so far"
    return f"the run is {plural(recovery.gap, work.noun)} behind" if recovery.gap > 0 else f"{nouns} are still waiting"


def describe_harm(snapshot: RecoverySnapshot, harm: Harm) -> str:
    return f"{plural(harm.count, harm.noun)} {harm.verb}"


def _without_cost(snapshot: RecoverySnapshot) -> Texts:
    worst, work = snapshot.recovery.worst, snapshot.work
    if worst <= 0 or snapshot.luck or work.is_broadcast:
        return ("No cost was measured",)
    return f"The run was at most {plural(worst, work.noun)} behind", f"It was at most {worst:,} behind"


def _costs(snapshot: RecoverySnapshot) -> Iterator[Texts]:
    """Yield a noun phrase at several lengths for each effect that luck does not explain, the worst first."""
    recovery, work, outages = snapshot.recovery, snapshot.work, snapshot.recovery.outages
    if outages.count:
        span = format_span(outages.longest)
        if outages.count == 1:
            yield f"an outage of {span}", f"{span} of outage"
        else:
            yield f"{outages.count:,} outages of up to {span}", f"{outages.count:,} outages"
    yield from [(describe_harm(snapshot, harm),) for harm in snapshot.harms]
    if (fork := snapshot.resolved_fork) is not None:
        yield f"a reorg of {plural(fork.reverted, 'block')}", plural(fork.reverted, "stale block")
    elif snapshot.has_had_unusual_fork:
        yield f"a fork of {plural(recovery.longest_fork, 'block')}", "a long fork"
    if recovery.has_extra_load:
        yield (f"a backlog of {plural(recovery.most_waiting, work.noun)}",)
    delays = snapshot.longer_delays
    if snapshot.has_fallen_behind and not recovery.has_extra_load and not (work.is_broadcast and delays):
        yield _lag(snapshot)
    if delays:
        own, normal = map(format_metric, delays)
        brief = f"a {'spread time' if work.spread_time else 'mean delay'} of {format_span(round(delays[0] * SECOND))}"
        shortest = "a slower spread" if work.spread_time else "a longer delay"
        yield f"a {snapshot.delay_name} of {own}s instead of {normal}s", brief, shortest


def _lag(snapshot: RecoverySnapshot) -> Texts:
    """Return the work that the run has not made up for, or else the most that it was behind."""
    recovery, work = snapshot.recovery, snapshot.work
    if recovery.gap >= NOTICEABLE and not work.is_broadcast:
        fewer = plural(recovery.gap, f"fewer {work.noun}")
        return f"{fewer} {work.verb}", fewer
    return f"a lag of up to {plural(recovery.worst, work.noun)}", f"up to {plural(recovery.worst, f'late {work.noun}')}"
