"""The sentence about a recovery, for Metrics, the status line, Events and `analyze`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from app.runs.control_run.recovery import Phase, Recovery, is_forked
from app.runs.control_run.wording import name_faults
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.work import ChainFork, Work
from engine.runtime.observers.fault_log import FaultPeriod
from engine.views.headline import format_stall_duration

MIN_REVERTED = 2  # healthy runs often revert one block

Texts = tuple[str, ...]
"""A sentence without a full stop at several lengths, the longest first."""


class RecoverySnapshot(NamedTuple):
    """A `recovery` from the faults of `period`, with what is needed to put it into words.

    `earlier` has the states that precede it, from the fault on. `work` is the run's at the present. `luck` names a
    random process that exceeds any gap, or is empty.
    """

    period: FaultPeriod
    earlier: Sequence[Recovery]
    recovery: Recovery
    work: Work
    luck: str = ""

    @property
    def time(self) -> int:
        """The virtual time in µs."""
        return self.recovery.reading.time

    @property
    def fault(self) -> str:
        """The faults up to that time in words, such as `the crash`."""
        pairs = zip(self.period.faults, self.period.fault_times, strict=True)
        return name_faults([fault for fault, time in pairs if time <= self.time])

    @property
    def is_harmed(self) -> bool:
        """Whether the harm lasts."""
        phase = self.recovery.phase
        if self.luck:
            return phase is Phase.STOPPED or (self.time >= self.period.repaired and self.is_forked)
        return phase in (Phase.STOPPED, Phase.BEHIND, Phase.BACKLOG)

    @property
    def has_had_effect(self) -> bool:
        """Whether the fault has made a difference that luck does not explain."""
        return self.recovery.phase is not Phase.UNHARMED or bool(self.ended_forks)

    @property
    def is_forked(self) -> bool:
        """Whether a fork from before the repair lasts."""
        return is_forked(self.work.forks, self.period, self.time)

    @property
    def ended_forks(self) -> list[ChainFork]:
        """The forks that the fault can have caused, and that are over. A brief one during the fault may be luck."""
        start, repaired = self.period.start.time, self.period.repaired
        return [
            fork
            for fork in self.work.forks
            if fork.start <= repaired and fork.end is not None and start <= fork.end <= self.time
            if fork.reverted >= MIN_REVERTED or fork.end >= repaired
        ]

    @property
    def tone(self) -> Tone:
        """`bad` while work has stopped, and `warn` while any is missing or waits."""
        if self.recovery.phase is Phase.STOPPED:
            return "bad"
        return "warn" if self.is_harmed or self.recovery.phase in (Phase.MISSED, Phase.STEADY) else "plain"


def describe_recovery(snapshot: RecoverySnapshot) -> Texts:
    """Return the sentence about `snapshot`."""
    phase = snapshot.recovery.phase
    if phase is Phase.STOPPED:
        texts = _stopped(snapshot)
    elif snapshot.luck:
        texts = _with_luck(snapshot)
    else:
        texts = _SENTENCES[phase](snapshot)
    return tuple(dict.fromkeys([text[0].upper() + text[1:] for text in texts]))


def summarize(snapshot: RecoverySnapshot) -> str:
    """Return the whole sentence with the name of the fault, for Events and `analyze`."""
    whole = describe_recovery(snapshot)[0]
    start = "After" if snapshot.time >= snapshot.period.repaired else "During"
    return whole if snapshot.fault in whole else f"{start} {snapshot.fault}: {whole[0].lower()}{whole[1:]}"


def format_span(duration: int) -> str:
    """Format a duration (µs) in seconds, without trailing zeros. A short one has up to two decimals."""
    return f"{duration / SECOND:,.{2 if duration < 2 * SECOND else 1}f}".rstrip("0").rstrip(".") + " s"


def format_moment(time: int) -> str:
    """Format a virtual `time` (µs) so that it cannot be read as a duration."""
    return "t=" + format_span(time).replace(" ", "")


def _unharmed(snapshot: RecoverySnapshot) -> Texts:
    """Give the gap. An outage is ruled out only after a window, because it takes time to recognize one."""
    recovery = snapshot.recovery
    now, brief = _gap(snapshot), _gap(snapshot, with_noun=False)
    worst = f" (was at most {recovery.worst:,} behind)" if recovery.worst > max(0, recovery.reading.gap) else ""
    if not recovery.keeps_working:
        return f"{now} since {snapshot.fault}{worst}", f"{now} so far", f"{brief} so far"
    return (
        f"no outage since {snapshot.fault}; {now}{worst}",
        f"no outage; {now}{worst}",
        f"no outage; {now}",
        f"no outage; {brief}",
        brief,
    )


def _stopped(snapshot: RecoverySnapshot) -> Texts:
    work, pause = snapshot.work, format_stall_duration(snapshot.time - snapshot.recovery.done_at)
    whole = f"no {work.noun} {work.verb} for {pause}"
    if snapshot.luck:
        return whole, f"stopped for {pause}"
    now, brief = _gap(snapshot), _gap(snapshot, with_noun=False)
    return f"{whole}; {now}", f"{whole}; {brief}", f"stopped for {pause}; {brief}", f"stopped {pause}; {brief}"


def _behind(snapshot: RecoverySnapshot) -> Texts:
    recovery = snapshot.recovery
    now, brief = _gap(snapshot), _gap(snapshot, with_noun=False)
    worst = f" (at worst {recovery.worst:,})" if 0 < recovery.reading.gap < recovery.worst else ""
    if not recovery.outage:
        lag = format_stall_duration(snapshot.time - recovery.began)
        start = f"lagging {'at times ' * bool(recovery.relapsed)}for {lag}"
        whole = f"{start}{_late_start(snapshot)}; {now}"
        return f"{whole}{worst}", whole, f"{start}; {now}", f"{start}; {brief}", f"lagging {lag}; {brief}"
    start, state = _outage(snapshot), "still lagging" if recovery.reading.gap > 0 else "working again"
    return (
        f"{start}; {state}; {now}{worst}",
        f"{start}; {state}; {now}",
        f"{start}; {state}; {brief}",
        f"{start}; now {brief}",
        f"{_outage(snapshot, is_brief=True)}; {brief}",
    )


def _caught_up(snapshot: RecoverySnapshot) -> Texts:
    recovery, (harm, short, brief) = snapshot.recovery, _past_harms(snapshot)
    end = f"caught up at {format_moment(recovery.ended)}"
    worst = f"was at most {plural(recovery.worst, snapshot.work.noun)} behind"
    if recovery.reading.gap <= 0:
        now = "nothing missing"
        return f"{harm}; {worst}; {end}; {now}", f"{harm}; {end}; {now}", f"{short}; {end}", f"{brief}; caught up"
    gap = _gap(snapshot, with_noun=False)
    return f"{harm}; {end}; now {_gap(snapshot)}", f"{short}; {end}; now {gap}", f"{brief}; {gap}"


def _missed(snapshot: RecoverySnapshot) -> Texts:
    recovery, work, (harm, short, brief) = snapshot.recovery, snapshot.work, _past_harms(snapshot)
    gap, end = recovery.reading.gap, f"back to normal at {format_moment(recovery.ended)}"
    missing = f"{plural(gap, work.noun)} missing for good"
    return (
        f"{harm}; {end}; {missing}" + (work.why_missed and f": {work.why_missed}"),
        f"{harm}; {end}; {missing}",
        f"{short}; {end}; {missing}",
        f"{short}; back to normal; {gap:,} missing",
        f"{brief}; normal again; {gap:,} missing",
        f"{brief}; {gap:,} missing",
    )


def _steady(snapshot: RecoverySnapshot) -> Texts:
    recovery, gap, (harm, short, brief) = snapshot.recovery, _gap(snapshot, with_noun=False), _past_harms(snapshot)
    pace, then = f"normal pace from {format_moment(recovery.ended)}", f"at {format_moment(snapshot.time)}"
    return (
        f"{harm}; {pace}; still {_gap(snapshot)} {then}",
        f"{short}; {pace}; still {gap} {then}",
        f"{short}; normal pace; {gap}",
        f"{brief}; normal pace; {gap}",
        f"{brief}; {gap}",
    )


def _backlog(snapshot: RecoverySnapshot) -> Texts:
    recovery, waiting = snapshot.recovery, snapshot.recovery.reading.own.waiting
    span = format_stall_duration(snapshot.time - recovery.began)
    now = f"{plural(waiting, snapshot.work.noun)} unfinished"
    outage = f"{_outage(snapshot)}; " if recovery.outage else ""
    return (
        f"{outage}backlog for {span}; {now} instead of {recovery.reading.normal.waiting:,}",
        f"backlog for {span}; {now}",
        f"backlog {span}; {waiting:,} unfinished",
    )


def _drained(snapshot: RecoverySnapshot) -> Texts:
    recovery = snapshot.recovery
    span, end = format_span(recovery.ended - recovery.began), f"back to normal at {format_moment(recovery.ended)}"
    most = f"up to {plural(recovery.most_waiting, snapshot.work.noun)} unfinished"
    outage = f"{_outage(snapshot)}; " if recovery.outage else ""
    return f"{outage}backlog for {span}, with {most}; {end}", f"backlog for {span}; {end}", f"backlog {span}; now over"


def _with_luck(snapshot: RecoverySnapshot) -> Texts:
    """Describe the forks of the chain, or else the work since the fault. Neither is compared with the control."""
    period, now = snapshot.period, snapshot.time
    outage = f"{_outage(snapshot)}; " if snapshot.recovery.outage else ""
    unknown = f"{snapshot.luck} is too random to tell what is missing"
    if snapshot.is_forked:
        start = min([fork.start for fork in snapshot.work.forks if fork.end is None or fork.end > now])
        forked = f"chain forked for {format_stall_duration(now - start)}"
        return f"{outage}{forked} so far; {unknown}", f"{outage}{forked} so far", forked
    if forks := snapshot.ended_forks:
        deepest, end = max(forks, key=lambda fork: fork.reverted), max([fork.end or 0 for fork in forks])
        reverted = f"{plural(deepest.reverted, 'block')} reverted"
        forked = f"forked for {format_span((deepest.end or 0) - deepest.start)}"
        after = f", {format_span(end - period.repaired)} after the repair" if end >= period.repaired else ""
        joined = f"one chain again at {format_moment(end)}"
        return (
            f"{outage}{forked}; {reverted}; {joined}{after}",
            f"{forked}; {reverted}; {joined}",
            f"{reverted}; {joined}",
            f"one chain; {deepest.reverted:,} reverted",
        )
    done = snapshot.recovery.reading.own.done - (period.before.work.done if period.before.work else 0)
    span = format_stall_duration(now - period.start.time)
    progress, brief = f"{snapshot.work.describe(done)} in {span}", f"{plural(done, snapshot.work.noun)} in {span}"
    return f"{outage}{progress}; {unknown}", f"{outage}{brief}; {unknown}", f"{outage}{progress}", brief


_SENTENCES = {
    Phase.UNHARMED: _unharmed,
    Phase.BEHIND: _behind,
    Phase.CAUGHT_UP: _caught_up,
    Phase.MISSED: _missed,
    Phase.STEADY: _steady,
    Phase.BACKLOG: _backlog,
    Phase.DRAINED: _drained,
}


def _gap(snapshot: RecoverySnapshot, *, with_noun: bool = True) -> str:
    """Return a clause such as `3 requests behind`."""
    gap = snapshot.recovery.reading.gap
    if not gap:
        return "nothing missing"
    count = plural(abs(gap), snapshot.work.noun) if with_noun else f"{abs(gap):,}"
    return f"{count} {'behind' if gap > 0 else 'ahead'}"


def _outage(snapshot: RecoverySnapshot, *, is_brief: bool = False) -> str:
    recovery = snapshot.recovery
    span = format_span(recovery.outage)
    if is_brief:
        return f"stopped {span}"
    return f"stopped for {span}" if recovery.outages == 1 else f"stopped {recovery.outages:,} times, for up to {span}"


def _past_harms(snapshot: RecoverySnapshot) -> tuple[str, str, str]:
    """Return for how long work stopped, or else for how long it lagged, at three lengths."""
    recovery = snapshot.recovery
    if recovery.outage:
        return _outage(snapshot), _outage(snapshot), _outage(snapshot, is_brief=True)
    span = format_span(recovery.ended - recovery.began)
    lag = f"lagged {'at times ' * bool(recovery.relapsed)}for {span}"
    return lag + _late_start(snapshot), lag, f"lagged {span}"


def _late_start(snapshot: RecoverySnapshot) -> str:
    """Return the time at which the run began to lag, as a suffix, if that was later than the fault."""
    began = snapshot.recovery.began
    return f" from {format_moment(began)}" if began > snapshot.period.start.time else ""
