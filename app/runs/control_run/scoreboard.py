"""Builds the summary in Metrics: the verdict on a fault, the rows of the run and its control, and the chart."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from app.runs.control_run.chart import FORK_LENGTH, level_chart
from app.runs.control_run.faults import name_faults
from app.runs.control_run.frames import DELAY_UNITS
from app.runs.control_run.harm import MIN_BACKLOG
from app.runs.control_run.leading_row import leading_clause
from app.runs.control_run.recovery import MIN_OUTAGE_STEPS, NOTICEABLE, HarmSign
from app.runs.control_run.sentences import Clause, describe_recovery, format_span, reported_harms
from app.runs.control_run.snapshot import MIN_TOLD_DELAY_RATIO, RecoverySnapshot
from engine.base.duration import NEVER, SECOND, format_moment
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import NO_FAULT, NO_VALUE, NOT_READY, WHOLE_RUN, WITHOUT, format_metric
from engine.base.viewdata.panes import MetricView
from engine.base.viewdata.recovery import RecoveryView
from engine.base.viewdata.scoreboard import LevelChart, ScoreboardView, ScoreRow
from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from engine.declarations.work import Work, work_of
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.work_trail import HarmKind, RequestedWork, WorkPoint, point_of
from engine.simulation import Simulation
from engine.tools.explanation.reasons.harms import Measure
from engine.views.headline import end_reason, format_pause, format_stall_duration

MIN_STEPS_AFTER_RECOVERY = 3  # before the rows leave out the time of the harm
MAX_METRICS = 6
BY_LUCK = "varies"  # in place of a count that luck decides
MINUTE = 60 * SECOND
MIN_SHOWN_WAIT = SECOND // 10  # a shorter one would be rounded to zero

_BEFORE_RUN = WorkPoint({}, *[0] * (len(WorkPoint._fields) - 1))


class _Tally(NamedTuple):
    """The readings of one run at the start and at the end of a period."""

    first: WorkPoint
    last: WorkPoint

    @property
    def done(self) -> int:
        return max(0, self.last.done - self.first.done)  # a reorg can shorten a chain

    @property
    def mean_delay(self) -> float | None:
        """The mean delay in seconds; None if none was measured."""
        count = self.last.wait_count - self.first.wait_count
        return (self.last.wait_total - self.first.wait_total) / count / SECOND if count > 0 else None

    def harms(self, kind: HarmKind) -> int:
        return self.last.harms.get(kind, 0) - self.first.harms.get(kind, 0)


class _Period(NamedTuple):
    """The time that the rows cover, from `start` to `end` (µs), and what the runs did in it."""

    labels: tuple[str, ...]
    start: int
    end: int
    own: _Tally
    normal: _Tally | None = None
    has_past_harm: bool = False
    """Whether it includes a harm from which the run has recovered."""

    @property
    def has_far_longer_mean(self) -> bool:
        """Whether the mean delay of several units is far longer than the control's."""
        own, normal = self.own.mean_delay, self.normal and self.normal.mean_delay
        count = self.own.last.wait_count - self.own.first.wait_count
        return bool(own and normal and count >= NOTICEABLE and own > MIN_TOLD_DELAY_RATIO * normal)


def recovery_view(snapshot: RecoverySnapshot, lead: Clause | None = None) -> RecoveryView:
    """Return the verdict of `snapshot`, which starts with the `lead`, if there is one."""
    return RecoveryView(snapshot.recovery.base.time, describe_recovery(snapshot, lead), snapshot.tone, snapshot.state)


def scoreboard_view(
    sim: Simulation,
    declared: ScoreboardSpec,
    metrics: Sequence[MetricView],
    snapshot: RecoverySnapshot | None = None,
    control: Simulation | None = None,
) -> ScoreboardView | None:
    """Return the summary of `sim`, or None if its scenario measures no work.

    `snapshot` is that of a recent fault, and `control` its control run, if that stands at the same moment.
    """
    work = work_of(sim)
    if work is None:
        return None
    period = _period(sim, work, snapshot)
    compared = snapshot if period.normal else None
    latency = _latency_row(sim, work, declared, period, compared, control)
    rows = [_work_row(sim, work, declared, period, compared), *filter(None, [latency])]
    if declared.margin:
        rows.append(_margin_row(declared.margin(sim)))
    gauges = list(_gauge_rows(sim, declared, compared, control))
    harms = list(_harm_rows(work, declared, period, compared))
    rows += [*harms, *gauges] if any(row.is_worse for row in harms) else [*gauges, *harms]
    counted = {row.labels[-1] for row in harms}
    others = [metric for metric in metrics[_repeats_work(metrics, work) :] if metric.label not in counted]
    rows += _metric_rows(others, declared, compared)
    chart = level_chart(sim, work, declared.level, snapshot)
    has_normal_delay = period.normal is not None and period.normal.mean_delay is not None
    lead = leading_clause(compared, latency if has_normal_delay else None, chart) if compared else None
    return ScoreboardView(
        period.labels,
        tuple(rows),
        normal_label="" if compared is None else NO_FAULT if compared.faults.is_first else f"{WITHOUT} it",
        chart=chart,
        recovery=recovery_view(snapshot, lead) if snapshot else None,
        problem=metrics[0].control_heading.problem if metrics and not snapshot else (),
        level=_level_row(chart, work, period, compared) if chart else None,
    )


# The period


def _period(sim: Simulation, work: Work, snapshot: RecoverySnapshot | None) -> _Period:
    """Return the time since the fault while the runs are compared, and otherwise the recent window.

    Soon after a recovery, the period starts there, so that no row shows the harm as if it lasted.
    """
    recent = sim.meters.window_start(sim.now)
    if snapshot is None:
        return _recent_period(sim, work, recent)
    recovery = snapshot.recovery
    if snapshot.state == "recovered":
        end = min(recovery.ended, snapshot.time if recovery.is_final else NEVER)
        start = (end // snapshot.step + 1) * snapshot.step  # that of the next step
        if start < recent:
            return _recent_period(sim, work, recent)
        if sim.now - start >= MIN_STEPS_AFTER_RECOVERY * snapshot.step:
            period = _recent_period(sim, work, start)
            if period.own.done:
                return period._replace(labels=(f"{period.labels[0]}, after the recovery", *period.labels))
        return _compared_period(snapshot)._replace(has_past_harm=True)
    return _recent_period(sim, work, recent) if recovery.is_final else _compared_period(snapshot)


def _recent_period(sim: Simulation, work: Work, start: int) -> _Period:
    """Return the period of the run alone from `start` (µs), at which a step starts."""
    first = (sim.fault_log.trail.at(start - 1) if start else None) or _BEFORE_RUN
    label = f"last {format_span(sim.now - start)}" if start else "since the start"
    return _Period((label,), start, sim.now, _Tally(first, point_of(sim, work)))


def _compared_period(snapshot: RecoverySnapshot) -> _Period:
    recovery = snapshot.recovery
    base, reading = recovery.base, recovery.reading
    start, end = format_moment(base.time), format_moment(reading.time)
    labels: tuple[str, ...] = (f"since {start}", f"since {start.removeprefix('t=')}")
    if not snapshot.is_present:
        labels = f"from {start} to {end}", f"{start} to {end}", f"until {end}"
    elif not recovery.base_index and len(snapshot.faults.commands) == 1:
        fault, bare = name_faults(snapshot.spans), name_faults(snapshot.spans, article="")
        labels = f"since {fault} at {start}", f"since {bare} at {start}", f"since {fault}", *labels
    return _Period(labels, base.time, reading.time, _Tally(base.own, reading.own), _Tally(base.normal, reading.normal))


# The rows. `compared` is None unless the period has the control's values.


def _work_row(
    sim: Simulation, work: Work, declared: ScoreboardSpec, period: _Period, compared: RecoverySnapshot | None
) -> ScoreRow:
    nouns = plural_noun(work.noun)
    labels = declared.work or (f"{nouns} {work.verb}", work.verb, "done")
    own = (f"{period.own.done:,}",)
    if compared is None or period.normal is None:
        rate = [f"{own[0]} ({_format_rate(sim, period)})"] if period.own.done and period.end > period.start else []
        return ScoreRow(labels, (*rate, *own))
    if compared.luck and not compared.has_explained_gap:
        return ScoreRow(labels, own, BY_LUCK)
    if compared.recovery.has_extra_load and (shares := _shares(work, declared, period.own, period.normal)):
        return ScoreRow(labels, shares[:1], shares[1])  # the count alone would suggest that the load has helped
    is_worse = compared.is_harmed and period.normal.done - period.own.done >= NOTICEABLE
    return ScoreRow(labels, own, f"{period.normal.done:,}", is_worse)


def _shares(work: Work, declared: ScoreboardSpec, *tallies: _Tally) -> tuple[str, ...]:
    """Return the completed units out of all that each run has had, if the declared harms account for the rest."""
    losses = [kind for kind in declared.harms if kind[0] == work.noun]
    has_other_harm = any(tally.harms(kind) for tally in tallies for kind in tally.last.harms if kind not in losses)
    if not losses or has_other_harm:
        return ()
    totals = [tally.done + tally.last.waiting + sum(map(tally.harms, losses)) for tally in tallies]
    return tuple([f"{tally.done:,}/{total:,}" for tally, total in zip(tallies, totals, strict=True)])


def _format_rate(sim: Simulation, period: _Period) -> str:
    unit, length = ("min", MINUTE) if sim.meters.window >= MINUTE else ("s", SECOND)
    rate = period.own.done * length / (period.end - period.start)
    return f"{rate:,.{0 if rate >= 10 else 1 if rate >= 1 else 2}f}/{unit}"


def _latency_row(
    sim: Simulation,
    work: Work,
    declared: ScoreboardSpec,
    period: _Period,
    compared: RecoverySnapshot | None,
    control: Simulation | None,
) -> ScoreRow | None:
    """Return the mean delay if it is measured. While work is stuck, return its wait instead, which the mean omits."""
    labels = declared.latency or (("mean time to spread", "delay") if work.spread_time else ("mean delay", "delay"))
    own, normal = _format_delays(period, compared)
    outage = _outage(sim, compared)
    if outage is not None and not (isinstance(work, RequestedWork) and work.waiting):
        lengths = format_pause(work, outage), _format_wait(outage)  # the second is shorter than `over 9 s`
        return ScoreRow(("outage",), lengths, _control_outage(sim, period), is_worse=True)
    if (wait := outage or _unusual_wait(sim, work, declared, period)) is not None:
        usual = _control_wait(control, declared, period)
        is_longer = wait > max(MIN_TOLD_DELAY_RATIO * usual, _shortest_unusual_wait(sim))
        is_worse = bool(outage) or (compared is not None and is_longer)
        wait_labels = tuple([label.removeprefix("mean ") for label in labels])
        return ScoreRow(wait_labels, (_format_wait(wait),), _format_wait(usual) if usual else normal, is_worse)
    if not (work.spread_time or work.delay):
        return None
    if period.has_past_harm:
        return ScoreRow((*[f"{label} was" for label in labels], labels[-1]), (own,), normal)
    is_worse = compared is not None and (compared.longer_delays is not None or period.has_far_longer_mean)
    return ScoreRow(labels, (own,), normal, is_worse)


def _outage(sim: Simulation, compared: RecoverySnapshot | None) -> int | None:
    """Return the length (µs) of the present outage, as the verdict or the status line gives it; None without one."""
    if compared is not None and compared.recovery.sign is HarmSign.STOPPED:
        return compared.pause
    stall = stall_of(sim)
    return stall.duration if stall and not end_reason(sim) else None


def _control_outage(sim: Simulation, period: _Period) -> str:
    """Return the length of the control's outage, or `none`. It is empty without a comparison."""
    if period.normal is None:
        return ""
    pause = period.end - period.normal.last.paused_since
    has_outage = period.normal.last.waiting and not period.normal.done and pause > sim.meters.window
    return format_stall_duration(pause) if has_outage else "none"


def _unusual_wait(sim: Simulation, work: Work, declared: ScoreboardSpec, period: _Period) -> int | None:
    """Return a lower bound (µs) on the delay of the work in progress, if the mean would hide it, and otherwise None."""
    if period.has_past_harm or not (work.spread_time or work.delay):
        return None
    wait = 0
    if sim.network.cuts and (starts := [fork.start for fork in work.forks if fork.end is None]):
        wait = sim.now - min(starts)  # a block has yet to cross the partition
    elif isinstance(work, RequestedWork) and work.waiting:
        wait = period.end - (work.oldest_arrival if period.end == sim.now else period.own.last.paused_since)
    elif work.spread_time and work.waiting:
        wait = period.end - _waiting_since(sim, period)
    if declared.longest_wait and work.waiting != 0 and period.end == sim.now:
        wait = max(wait, declared.longest_wait(sim))
    return wait if _replaces_mean(sim, wait, period.own, period.normal or period.own) else None


def _control_wait(control: Simulation | None, declared: ScoreboardSpec, period: _Period) -> int:
    """Return the longest wait (µs) in the `control`, if its mean would hide it, and otherwise 0."""
    if control is None or period.normal is None or declared.longest_wait is None or not period.normal.last.waiting:
        return 0
    wait = declared.longest_wait(control)
    return wait if _replaces_mean(control, wait, period.normal, period.normal) else 0


def _replaces_mean(sim: Simulation, wait: int, own: _Tally, normal: _Tally) -> bool:
    """Return whether a `wait` (µs) is far longer than the `normal` mean and exceeds the `own`, or there is no mean."""
    if own.mean_delay is None:
        return wait >= MIN_SHOWN_WAIT
    usual = MIN_TOLD_DELAY_RATIO * (normal.mean_delay or 0)
    return wait > max(usual * SECOND, own.mean_delay * SECOND, _shortest_unusual_wait(sim))


def _shortest_unusual_wait(sim: Simulation) -> int:
    return MIN_OUTAGE_STEPS * sim.meters.step


def _waiting_since(sim: Simulation, period: _Period) -> int:
    """Return the time (µs) in `period` since which every reading has found waiting work, and no new delay."""
    trail, since = sim.fault_log.trail, period.end
    readings = zip(trail.column("waiting", period.start), trail.column("delay_count", period.start), strict=True)
    for (time, waiting), (_, count) in reversed([reading for reading in readings if reading[0][0] <= period.end]):
        if waiting <= 0 or count != period.own.last.delay_count:
            break
        since = max(time, period.start)
    return since


def _format_wait(wait: int) -> str:
    return f">{format_stall_duration(wait)}"


def _format_delays(period: _Period, compared: RecoverySnapshot | None) -> tuple[str, str]:
    """Return the mean delays of the run and the control. If the verdict quotes them, they are those of the verdict."""
    delays = compared.longer_delays if compared else None
    if compared and delays and any(harm.measure is Measure.DELAY for harm in reported_harms(compared)):
        return f"{format_metric(delays[0])}s", f"{format_metric(delays[1])}s"
    return _format_delay(period.own), "" if period.normal is None else _format_delay(period.normal)


def _format_delay(tally: _Tally) -> str:
    if tally.mean_delay is None:
        return "pending" if tally.last.waiting > 0 else "no data"
    return f"{format_metric(tally.mean_delay)}s"


def _margin_row(margin: AgentMargin) -> ScoreRow:
    labels, count, total, needed = margin
    share = f"{count:,} of {total:,}"
    if not needed:
        return ScoreRow(labels, (share, f"{count:,}/{total:,}"), normal=None)
    texts = f"{share}; needs {needed:,}", f"{count:,}/{total:,}; needs {needed:,}", f"{count:,}; needs {needed:,}"
    return ScoreRow(labels, texts, normal=None, is_worse=count < needed)


def _level_row(chart: LevelChart, work: Work, period: _Period, compared: RecoverySnapshot | None) -> ScoreRow:
    """Return the present value of the `chart`. The short labels omit the noun."""
    short = FORK_LENGTH if work.fork_length is not None else chart.name.partition(" ")[2] or chart.name
    labels, own = (f"{chart.name} now", f"{short} now", short), chart.own[-1][1]
    if compared is None or period.normal is None or not compared.is_present:
        return ScoreRow(labels, (f"{own:,}",))
    normal = max(0, period.normal.last.waiting if work.fork_length is None else period.normal.last.fork)
    return ScoreRow(labels, (f"{own:,}",), f"{normal:,}", is_worse=compared.is_harmed and own - normal >= MIN_BACKLOG)


def _gauge_rows(
    sim: Simulation, declared: ScoreboardSpec, compared: RecoverySnapshot | None, control: Simulation | None
) -> Iterator[ScoreRow]:
    for labels, read in declared.gauges:
        normal = "" if compared is None or compared.recovery.is_final else NOT_READY
        if compared is not None and normal and control is not None:
            normal = f"{read(control):,}"
        yield ScoreRow(labels, (f"{read(sim):,}",), normal)


def _harm_rows(
    work: Work, declared: ScoreboardSpec, period: _Period, compared: RecoverySnapshot | None
) -> Iterator[ScoreRow]:
    """Yield the declared harms, and those that a run has had in the period. Those in the verdict come first."""
    told = [(harm.noun, harm.verb) for harm in compared.harms] if compared else []
    kinds = [(harm.noun, harm.verb) for harm in work.harms if harm.origins is None]
    for kind in sorted(kinds, key=lambda kind: kind not in told):
        own, normal = period.own.harms(kind), period.normal.harms(kind) if period.normal else None
        if own or normal or kind in declared.harms:
            noun, verb = kind
            labels = f"{plural_noun(noun)} {verb}", plural_noun(noun) if verb == work.verb else verb
            is_worse = kind in told and not period.has_past_harm
            yield ScoreRow(labels, (f"{own:,}",), "" if normal is None else f"{normal:,}", is_worse)


def _repeats_work(metrics: Sequence[MetricView], work: Work) -> bool:
    """Return whether the first of the `metrics` counts the completed work."""
    return bool(metrics) and not metrics[0].window and metrics[0].value == f"{work.done:,}"


def _metric_rows(
    metrics: Sequence[MetricView], declared: ScoreboardSpec, compared: RecoverySnapshot | None
) -> Iterator[ScoreRow]:
    """Yield the declared or else the first metrics, with their own periods. A time would omit work that is stuck."""
    chosen = [metric for metric in metrics if metric.name in declared.metrics]
    for metric in chosen if declared.metrics else metrics[:MAX_METRICS]:
        if metric.secondary or metric.unit in DELAY_UNITS or metric.value == NO_VALUE:
            continue
        period = f", {metric.window_name}" if metric.window else f" {WHOLE_RUN}" if metric.cumulative else " now"
        unit = metric.unit if metric.unit.startswith("/") else ""
        normal = ""
        if compared is not None and not compared.recovery.is_final and metric.control:
            normal = BY_LUCK if metric.luck else metric.control + (unit if metric.control[-1].isdigit() else "")
        labels = [metric.label + period, metric.label.replace("messages", "msgs") + period]
        if metric.cumulative and not metric.window:
            labels.insert(0, f"{metric.label}, whole run")
        yield ScoreRow(tuple(dict.fromkeys(labels)), (metric.value + unit,), normal, has_own_period=True)
