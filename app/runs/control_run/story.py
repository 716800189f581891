"""The sentence about a recovery, for Metrics, the status line, Events and `analyze`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from app.runs.control_run.recovery import Phase, Recovery, is_forked
from app.runs.control_run.wording import name_faults
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.work import Fork, Work
from engine.runtime.observers.fault_log import FaultPeriod
from engine.views.headline import format_stall_duration

MIN_REVERTED = 2  # healthy runs often revert one block
MIN_LAG_RATIO = 1.25  # a lag that is hardly longer than its outage is not worth a clause

Texts = tuple[str, ...]
"""One sentence without a full stop at several lengths, the longest first."""


class Story(NamedTuple):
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
        """The time (µs) that the story has reached."""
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
    def ended_forks(self) -> list[Fork]:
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


def tell(story: Story) -> Texts:
    """Return the sentence about `story`."""
    phase = story.recovery.phase
    if phase is Phase.STOPPED:
        texts = _stopped(story)
    elif story.luck:
        texts = _with_luck(story)
    else:
        texts = _SENTENCES[phase](story)
    return tuple(dict.fromkeys([text[0].upper() + text[1:] for text in texts]))


def summarize(story: Story) -> str:
    """Return the whole sentence with the name of the fault, for Events and `analyze`."""
    whole = tell(story)[0]
    return whole if story.fault in whole else f"After {story.fault}: {whole[0].lower()}{whole[1:]}"


def format_span(duration: int) -> str:
    """Format a time or a duration (µs) in seconds, without trailing zeros. A short one has up to two decimals."""
    return f"{duration / SECOND:,.{2 if duration < 2 * SECOND else 1}f}".rstrip("0").rstrip(".") + " s"


def _unharmed(story: Story) -> Texts:
    """Give the gap. An outage is ruled out only after a window, because it takes time to recognize one."""
    recovery = story.recovery
    now, brief = _gap(story), _gap(story, with_noun=False)
    worst = f" (was at most {recovery.worst:,} behind)" if recovery.worst > max(0, recovery.reading.gap) else ""
    if not recovery.keeps_working:
        return f"{now} since {story.fault}{worst}", f"{now} so far", f"{brief} so far"
    return (
        f"no outage since {story.fault}; {now}{worst}",
        f"no outage; {now}{worst}",
        f"no outage; {now}",
        f"no outage; {brief}",
        brief,
    )


def _stopped(story: Story) -> Texts:
    work, pause = story.work, format_stall_duration(story.time - story.recovery.done_at)
    whole = f"no {work.noun} {work.verb} for {pause}"
    if story.luck:
        return whole, f"stopped for {pause}"
    now, brief = _gap(story), _gap(story, with_noun=False)
    return f"{whole}; {now}", f"{whole}; {brief}", f"stopped for {pause}; {brief}", f"stopped {pause}; {brief}"


def _behind(story: Story) -> Texts:
    recovery = story.recovery
    now, brief = _gap(story), _gap(story, with_noun=False)
    worst = f" (was {recovery.worst:,})" if 0 < recovery.reading.gap < recovery.worst else ""
    lag = format_stall_duration(story.time - recovery.began)
    if not recovery.outage:
        start = f"lagging {'at times ' * bool(recovery.relapsed)}for {lag}"
        return f"{start}; {now}{worst}", f"{start}; {now}", f"{start}; {brief}", f"lagging {lag}; {brief}"
    start, still = _outage(story), "still " * (recovery.reading.gap > 0)
    return (
        f"{start}, then resumed; {still}{now}{worst}",
        f"{start}, then resumed; {still}{brief}",
        f"{start}; {still}{brief}",
        f"{_outage(story, is_brief=True)}; {brief}",
    )


def _caught_up(story: Story) -> Texts:
    recovery, (whole, harm, brief) = story.recovery, _past_harms(story)
    end = f"caught up at {format_span(recovery.ended)}"
    worst = f"by up to {plural(recovery.worst, story.work.noun)}"
    longest = f"{whole}, {worst}" if whole != harm or not recovery.outage else whole
    if recovery.reading.gap <= 0:
        now = "nothing missing"
        return f"{longest}; {end}; {now}", f"{whole}; {end}; {now}", f"{harm}; {end}", f"{brief}; caught up"
    now, gap = f"now {_gap(story)}", _gap(story, with_noun=False)
    return f"{longest}; {end}; {now}", f"{whole}; {end}; now {gap}", f"{harm}; {end}; now {gap}", f"{brief}; {gap}"


def _missed(story: Story) -> Texts:
    recovery, work, (whole, harm, brief) = story.recovery, story.work, _past_harms(story)
    gap, end = recovery.reading.gap, f"back to normal at {format_span(recovery.ended)}"
    missed = f"{plural(gap, work.noun)} missed for good"
    return (
        f"{whole}; {end}; {missed}" + (work.why_missed and f": {work.why_missed}"),
        f"{whole}; {end}; {missed}",
        f"{harm}; {end}; {missed}",
        f"{harm}; back to normal; {gap:,} missed",
        f"{brief}; {gap:,} missed",
    )


def _steady(story: Story) -> Texts:
    recovery, now, gap = story.recovery, _gap(story), _gap(story, with_noun=False)
    lag = format_span(recovery.ended - recovery.began)
    harm = _outage(story) if recovery.outage else f"slower for {lag}"
    brief = _outage(story, is_brief=True) if recovery.outage else f"slower {lag}"
    pace = f"normal pace since {format_span(recovery.ended)}"
    return f"{harm}; {pace}; still {now}", f"{harm}; {pace}; {gap}", f"{harm}; normal pace; {gap}", f"{brief}; {gap}"


def _backlog(story: Story) -> Texts:
    recovery, waiting = story.recovery, story.recovery.reading.own.waiting
    span = format_stall_duration(story.time - recovery.began)
    now = f"{plural(waiting, story.work.noun)} unfinished"
    outage = f"{_outage(story)}; " if recovery.outage else ""
    return (
        f"{outage}backlog for {span}; {now} instead of {recovery.reading.normal.waiting:,}",
        f"backlog for {span}; {now}",
        f"backlog {span}; {waiting:,} unfinished",
    )


def _drained(story: Story) -> Texts:
    recovery = story.recovery
    span, end = format_span(recovery.ended - recovery.began), f"back to normal at {format_span(recovery.ended)}"
    most = f"up to {plural(recovery.most_waiting, story.work.noun)} unfinished"
    outage = f"{_outage(story)}; " if recovery.outage else ""
    return f"{outage}backlog for {span}, with {most}; {end}", f"backlog for {span}; {end}", f"backlog {span}; now over"


def _with_luck(story: Story) -> Texts:
    """Describe the forks of the chain, or else the work since the fault. Neither is compared with the control."""
    period, now = story.period, story.time
    outage = f"{_outage(story)}; " if story.recovery.outage else ""
    if story.is_forked:
        start = min([fork.start for fork in story.work.forks if fork.end is None or fork.end > now])
        forked = f"chain forked for {format_stall_duration(now - start)}"
        return f"{outage}{forked} so far", forked
    if forks := story.ended_forks:
        deepest, end = max(forks, key=lambda fork: fork.reverted), max([fork.end or 0 for fork in forks])
        reverted = f"{plural(deepest.reverted, 'block')} reverted"
        forked = f"forked for {format_span((deepest.end or 0) - deepest.start)}"
        after = f", {format_span(end - period.repaired)} after the repair" if end >= period.repaired else ""
        joined = f"one chain again at {format_span(end)}"
        return (
            f"{outage}{forked}; {reverted}; {joined}{after}",
            f"{forked}; {reverted}; {joined}",
            f"{reverted}; {joined}",
            f"one chain; {deepest.reverted:,} reverted",
        )
    done = story.recovery.reading.own.done - (period.before.work.done if period.before.work else 0)
    span = format_stall_duration(now - period.start.time)
    progress, brief = f"{story.work.describe(done)} in {span}", f"{plural(done, story.work.noun)} in {span}"
    unknown = f"{story.luck} is too random to tell what is missing"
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


def _gap(story: Story, *, with_noun: bool = True) -> str:
    """Return a clause such as `3 requests behind`."""
    gap = story.recovery.reading.gap
    if not gap:
        return "nothing missing"
    count = plural(abs(gap), story.work.noun) if with_noun else f"{abs(gap):,}"
    return f"{count} {'behind' if gap > 0 else 'ahead'}"


def _outage(story: Story, *, is_brief: bool = False) -> str:
    recovery = story.recovery
    span = format_span(recovery.outage)
    if is_brief:
        return f"stopped {span}"
    return f"stopped for {span}" if recovery.outages == 1 else f"stopped {recovery.outages:,} times, for up to {span}"


def _past_harms(story: Story) -> Texts:
    """Return for how long work stopped and lagged, at three lengths."""
    recovery = story.recovery
    span = format_span(recovery.ended - recovery.began)
    if not recovery.outage:
        lag = f"lagged {'at times ' * bool(recovery.relapsed)}for {span}"
        return lag, lag, f"lagged {span}"
    outage = _outage(story)
    both = (
        f"{outage}, behind for {span} in all"
        if recovery.ended - recovery.began > MIN_LAG_RATIO * recovery.outage
        else outage
    )
    return both, outage, _outage(story, is_brief=True)
