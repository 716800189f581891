"""Builds the chart of a recovery for the Metrics pane, from the same readings as its sentence."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from app.runs.control_run.recovery import MIN_BACKLOG, PairedReading, Phase
from app.runs.control_run.sentences import RecoverySnapshot, describe_recovery, format_moment, format_span
from app.runs.control_run.verdicts import MIN_DELAY_RATIO, is_beyond_chance, mean_delay
from engine.base.duration import NEVER
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import NO_FAULT, WITHOUT, format_metric
from engine.base.viewdata.recovery import ComparedValue, RecoveryView
from engine.runtime.observers.totals import RunTotals, totals_of
from engine.simulation import Simulation
from engine.views.headline import format_stall_duration

SAMPLES = 120


def recovery_view(sim: Simulation, snapshot: RecoverySnapshot, control: Simulation | None) -> RecoveryView:
    """Return the chart of `snapshot`, which is about the latest fault of `sim`.

    `control` stands at the same moment as `sim`. It is None once the comparison is over.
    """
    period, work, recovery = snapshot.period, snapshot.work, snapshot.recovery
    start, span = period.start.time, snapshot.time - period.start.time
    readings = [*[state.reading for state in snapshot.earlier], recovery.reading]
    if is_backlog := recovery.phase in (Phase.BACKLOG, Phase.DRAINED):
        subject = f"unfinished {plural_noun(work.noun)}"
        own, normal = _sample(readings, lambda one: one.own.waiting), _sample(readings, lambda one: one.normal.waiting)
    else:
        subject, base = f"{plural_noun(work.noun)} {work.verb}", readings[0].own.done
        own = _sample(readings, lambda one: one.own.done - base)
        normal = _sample(readings, lambda one: one.normal.done - base)
    is_brief = period.has_brief_end or (period.repair is None and sim.fault_log.has_only_brief_fault)
    if recovery.is_final:
        spans = (
            f"from {format_moment(start)} to {format_moment(snapshot.time)}",
            f"until {format_moment(snapshot.time)}",
        )
    else:
        spans = (f"since {snapshot.fault} at {format_moment(start)}", f"since {snapshot.fault}")
    values: tuple[ComparedValue, ...] | None = None
    if control is not None and not snapshot.luck:
        totals = totals_of(sim, start), totals_of(control, start)
        values = tuple(_compare(period.before, *totals, has_waiting=not is_backlog))
    return RecoveryView(
        start=start,
        sentences=describe_recovery(snapshot),
        tone=snapshot.tone,
        titles=(*[f"{subject} {span}" for span in spans], subject),
        own=own,
        normal=() if snapshot.luck else normal,
        normal_label=NO_FAULT if len(sim.fault_log.periods) == 1 else f"{WITHOUT} it",
        is_backlog=is_backlog,
        fault_share=0.0 if is_brief else min(1.0, (period.repaired - start) / max(1, span)),
        fault_labels=_fault_labels(snapshot, is_brief=is_brief),
        end_label=format_moment(snapshot.time) if recovery.is_final else "now",
        values=values,
    )


def _fault_labels(snapshot: RecoverySnapshot, *, is_brief: bool) -> tuple[str, ...]:
    """Return the fault and its duration, in words that cannot be read as a time."""
    name, period = snapshot.fault.removeprefix("the "), snapshot.period
    if is_brief:
        return (name,)
    if period.repaired == NEVER:
        return f"{name} for {format_stall_duration(snapshot.time - period.start.time)} so far", f"{name} ongoing", name
    return f"{name} lasted {format_span(period.repaired - period.start.time)}", name


def _sample(readings: Sequence[PairedReading], value_of: Callable[[PairedReading], int]) -> tuple[float, ...]:
    """Return whole values at equal intervals from the first to the last of `readings`, interpolated between them."""
    start, span = readings[0].time, readings[-1].time - readings[0].time
    samples: list[float] = []
    index = 1
    for time in [start + span * number // SAMPLES for number in range(SAMPLES)]:
        while readings[index].time < time:
            index += 1
        before, after = readings[index - 1], readings[index]
        share = (time - before.time) / max(1, after.time - before.time)
        samples.append(int(value_of(before) + share * (value_of(after) - value_of(before))))
    return (*samples, value_of(readings[-1]))


def _compare(before: RunTotals, run: RunTotals, control: RunTotals, *, has_waiting: bool) -> Iterator[ComparedValue]:
    """Yield the harms since the totals `before` the fault, the waiting work, and any mean delay that both runs have."""
    if run.work is None or control.work is None:
        return
    own_harms, normal_harms = (side.count_harms() - before.count_harms() for side in (run, control))
    for noun, verb in own_harms | normal_harms:
        own, normal = own_harms[noun, verb], normal_harms[noun, verb]
        is_much_worse = is_beyond_chance(own, normal) or not normal
        yield ComparedValue(f"{plural_noun(noun)} {verb}", f"{own:,}", f"{normal:,}", is_much_worse)
    own, normal = run.work.waiting or 0, control.work.waiting or 0
    if has_waiting and own > normal:  # a fault that stops the arrivals would seem to help
        yield ComparedValue("unfinished now", f"{own:,}", f"{normal:,}", own >= max(2 * normal, normal + MIN_BACKLOG))
    own_delay, normal_delay = mean_delay(before, run), mean_delay(before, control)
    if own_delay is not None and normal_delay is not None:
        own_text, normal_text = (f"{format_metric(delay)}s" for delay in (own_delay, normal_delay))
        yield ComparedValue(f"mean {run.work.delay}", own_text, normal_text, own_delay > MIN_DELAY_RATIO * normal_delay)
