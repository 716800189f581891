"""Puts a verdict into words, for the status line, Events, `--narrate` and `analyze`. Each harm has one measure."""

from collections.abc import Sequence
from enum import Enum, auto
from math import floor
from typing import NamedTuple

from engine.base.duration import MILLISECOND, SECOND, format_moment, format_span
from engine.base.plural import abbreviate_list, join_with_and, plural
from engine.base.viewdata.formatting import NO_VALUE
from engine.declarations.obstacles import Repetition
from engine.declarations.work import Harm, Work, delay_names, waiting_name
from engine.judge.faults import ABSENT_KINDS, INTERMITTENT_KINDS, count_faults, name_faults
from engine.judge.harms import Measure, ReportedHarm
from engine.judge.judgement import RunCondition
from engine.judge.readings import NOTICEABLE
from engine.judge.verdict import Verdict
from engine.runtime.observers.work_trail import Latency

WHOLE_SECONDS_FROM = 10  # a shorter stall is given in tenths of a second
LONG_WAIT_RATIO = 2  # of the worst latency to the outage, from which the outage alone understates the cost
SEPARATOR = " · "  # between the parts of a line

Texts = tuple[str, ...]
"""A sentence without a full stop at several lengths, the longest first."""


class VerdictKind(Enum):
    """The kinds of sentence that the judge gives, the most urgent first."""

    STOPPED = auto()
    """No work is completed, or an obstacle holds up all of it."""
    HINDERED = auto()
    """An obstacle holds up some work, or a response keeps repeating."""
    HARMED = auto()
    """The work shows a symptom, such as a backlog or a fork."""
    COST = auto()
    """The harm has paused or ended, but the run is not known to have recovered. The sentence gives the cost so far."""
    RECOVERED = auto()
    UNHARMED = auto()

    @property
    def is_good(self) -> bool:
        return self in (VerdictKind.RECOVERED, VerdictKind.UNHARMED)


class Sentence(NamedTuple):
    """The `texts` of a verdict, what they say, and the `harm` that they measure."""

    texts: Texts
    kind: VerdictKind
    harm: ReportedHarm | None = None


def describe_run(verdict: Verdict) -> Sentence | None:
    """Return the sentence about the work at the latest state of `verdict`, or None if it has no fact to give."""
    if verdict.violations:
        name, time = next(iter(verdict.violations.items()))
        texts = f"{name} violated at {format_moment(time)}", f"{name} violated"
        return Sentence(texts, VerdictKind.HARMED, ReportedHarm(Measure.VIOLATION, invariant=name))
    if sentence := _describe_symptom(verdict):
        return sentence
    if verdict.has_recovered:
        return _describe_recovery(verdict)
    return describe_normal_work(verdict) if verdict.is_well else _describe_cost(verdict)


def summarize(verdict: Verdict) -> str:
    """Return the sentence in full. Without one, count the completed work."""
    if sentence := describe_run(verdict):
        return sentence.texts[0]
    own, _ = verdict.latest.reading.done_since(verdict.chart.base)
    return f"{verdict.work.describe(max(0, own))} since {format_moment(verdict.chart.base.time)}"


# Present harm


def _describe_symptom(verdict: Verdict) -> Sentence | None:
    work, reading, base = verdict.work, verdict.latest.reading, verdict.chart.base
    match verdict.condition:
        case RunCondition.STOPPED:
            return describe_outage(work, verdict.latest.present_outage)
        case RunCondition.FORKED:
            return _harmed(Measure.FORK, f"Fork: a branch of {plural(reading.own.fork, 'block')}", "Fork")
        case RunCondition.DELAYED:
            age = format_stall_duration(reading.own.longest_open)
            return _harmed(Measure.BACKLOG, f"Delayed: the oldest {work.noun} has waited for {age}", "Delayed")
        case RunCondition.CATCHING_UP | RunCondition.BACKLOG:
            label = "Backlog" if verdict.condition is RunCondition.BACKLOG else "Catching up"
            measure = Measure.WORK if work.is_broadcast else Measure.BACKLOG
            return _harmed(measure, f"{label}: {reading.own.waiting:,} {waiting_name(work)}", label)
        case RunCondition.SLOWER:
            own, normal = map(format_latency, reading.latencies_since(base))
            return _slower(Measure.DELAY, f"mean {delay_names(work)[0]} is {own}", normal)
        case RunCondition.FAILING if failures := verdict.failures:
            return Sentence((f"Failing: {_count(failures[0])}", "Failing"), VerdictKind.HARMED, _reported(failures[0]))
        case RunCondition.LESS_WORK:
            done, usual = reading.done_since(base)
            return _slower(Measure.WORK, work.describe(max(0, done)), f"{usual:,}")
    return None


def _harmed(measure: Measure, *texts: str) -> Sentence:
    return Sentence(texts, VerdictKind.HARMED, ReportedHarm(measure))


def _slower(measure: Measure, own: str, normal: str) -> Sentence:
    return _harmed(measure, f"Slower: {own} instead of {normal}", f"Slower: {own}", "Slower")


def describe_outage(work: Work, duration: int) -> Sentence:
    """Return the sentence about an outage that has lasted for `duration` (µs) so far."""
    length = format_pause(work, duration)
    texts = f"No {work.noun} {work.verb} for {length}", f"Stalled for {length}"
    return Sentence(texts, VerdictKind.STOPPED, ReportedHarm(Measure.OUTAGE))


def describe_pattern(verdict: Verdict, patterns: Sequence[Repetition]) -> Texts:
    """Return the texts about the response that the faults keep repeating, which is one of the `patterns`, if any."""
    pattern = next((one for one in patterns if one.noun == verdict.latest.pattern), None)
    if pattern is None:
        return ()
    own, normal = verdict.latest.reading.repeats_since(verdict.chart.base, pattern.noun)
    faults = "the faults" if count_faults(verdict.spans) > 1 else "the fault"  # a badge names it
    count, usual = plural(own, pattern.noun), f"{normal:,}" if normal else "none"
    compared, brief = f"{count}, against {usual} without {faults}", f"{pattern.label}: {count}"
    return f"{pattern.label}: {compared}", f"{brief}, normally {usual}", brief, compared, count


def describe_cause(verdict: Verdict) -> str:
    """Return what the scenario's `Work` says about the missing work, or an empty string."""
    chart, work = verdict.chart, verdict.work
    if (share := chart.reading.relative_hash_power) < 1:
        return f"hash power down {round(100 * (1 - share), 1):g}%"
    return work.why_missed if chart.gap >= NOTICEABLE and not (verdict.luck or work.is_broadcast) else ""


# The cost of past harm


def _describe_cost(verdict: Verdict) -> Sentence | None:
    """Return the worst cost so far, for a run that may yet have more."""
    chart, failures = verdict.chart, verdict.failures
    if chart.outages.count and not any(failure.is_fraud for failure in failures):
        outages = _name_outages(verdict)
        if chart.outages.count > 1:
            return _cost(ReportedHarm(Measure.OUTAGE), *_with_failures(f"{outages} so far", failures), "Outages")
        texts = _with_failures(f"Work resumed after {outages}", failures)
        return _cost(ReportedHarm(Measure.OUTAGE), *texts, "Work resumed")
    if failures:
        count = _count(failures[0])
        return _cost(_reported(failures[0]), f"{count} since {format_moment(chart.base.time)}", count)
    if fork := verdict.resolved_fork:
        text = f"The fork ended with a reorg of {plural(fork.reverted, 'block')}"
        return _cost(ReportedHarm(Measure.FORK), text, "The fork ended")
    return None


def _cost(harm: ReportedHarm, *texts: str) -> Sentence:
    return Sentence(texts, VerdictKind.COST, harm._replace(is_past=True))


def _describe_recovery(verdict: Verdict) -> Sentence:
    """Return the worst harm that has ended, and the failed work."""
    text, harm = _past_harm(verdict)
    is_about_lasting_fault = verdict.faults.active_at(verdict.time) and harm.measure in (Measure.FAILURES, Measure.WORK)
    full = f"Recovered {'despite' if is_about_lasting_fault else 'after'} {text}"
    failures = verdict.failures
    texts = _with_failures(full, failures)[: -1 if failures else None] + _with_failures("Recovered", failures[:1])
    chart = verdict.chart
    if chart.outages.count and chart.longest_delay > LONG_WAIT_RATIO * max(chart.outages.longest, chart.normal_delay):
        texts = f"{texts[0]}; {_describe_worst_delay(verdict)}", *texts
    return Sentence(texts, VerdictKind.RECOVERED, harm._replace(is_past=True))


def _with_failures(text: str, failures: Sequence[Harm]) -> Texts:
    """Return `text` with all `failures`, with the worst one, and alone."""
    counts = [_count(failure) for failure in failures]
    forms = [f"{text}, with {join_with_and(some)}" for some in (counts, counts[:1]) if some]
    return tuple(dict.fromkeys([*forms, text]))


def _past_harm(verdict: Verdict) -> tuple[str, ReportedHarm]:
    chart, work, faults = verdict.chart, verdict.work, name_faults(verdict.spans)
    fork = verdict.resolved_fork
    reorg = f", with a reorg of {plural(fork.reverted, 'block')}" if fork else ""
    if chart.outages.count:
        return _name_outages(verdict) + ("" if verdict.failures else reorg), ReportedHarm(Measure.OUTAGE)
    if failures := verdict.failures:
        return faults, _reported(failures[0])
    if fork:
        return f"a fork{reorg}", ReportedHarm(Measure.FORK)
    if verdict.has_had_unusual_fork:
        return f"a fork of {plural(chart.longest_fork, 'block')}", ReportedHarm(Measure.FORK)
    if chart.has_longer_latency and chart.longest_delay and not chart.has_extra_load:
        return f"a slowdown: {_describe_worst_delay(verdict)}", ReportedHarm(Measure.DELAY)
    if not (work.is_broadcast or chart.harms.isdisjoint((RunCondition.BACKLOG, RunCondition.CATCHING_UP))):
        return f"a backlog of {plural(chart.most_waiting, work.noun)}", ReportedHarm(Measure.BACKLOG)
    if RunCondition.DELAYED in chart.harms and chart.longest_delay:
        return f"a delay: {_describe_worst_delay(verdict)}", ReportedHarm(Measure.DELAY)
    if chart.gap >= NOTICEABLE and verdict.has_explained_gap and not work.is_broadcast:
        faults += f", with {plural(chart.gap, f'fewer {work.noun}')} {work.verb}"
    return faults, ReportedHarm(Measure.WORK)


def _describe_worst_delay(verdict: Verdict) -> str:
    return f"the worst {delay_names(verdict.work)[0]} was {format_latency(Latency(verdict.chart.longest_delay))}"


def _name_outages(verdict: Verdict) -> str:
    outages = verdict.chart.outages
    which = "an outage of" if outages.count == 1 else f"{outages.count:,} outages of up to"
    return f"{which} {format_span(outages.longest)}"


def _count(failure: Harm) -> str:
    return f"{plural(failure.count, failure.noun)} {failure.verb}"


def _reported(failure: Harm) -> ReportedHarm:
    return ReportedHarm(Measure.FAILURES, kind=(failure.noun, failure.verb))


def describe_normal_work(verdict: Verdict) -> Sentence:
    """Return the sentence about a run without a harm, which names the faults that it tolerates."""
    active, brief = verdict.active, "Working normally"
    if any(span.kind in INTERMITTENT_KINDS for span in active):  # the next lost message may start an election
        return Sentence((f"No harm from {name_faults(active)} so far", "No harm so far"), VerdictKind.UNHARMED)
    if not active:
        return Sentence((brief,), VerdictKind.UNHARMED)
    if all(span.kind in ABSENT_KINDS for span in active):
        return Sentence((f"{brief} without {abbreviate_list(verdict.down)}", brief), VerdictKind.UNHARMED)
    return Sentence((f"{brief} despite {name_faults(active)}", brief), VerdictKind.UNHARMED)


# Formats


def format_pause(work: Work, duration: int) -> str:
    """Format the `duration` (µs) of an outage so far. Without `Work.delay`, it is a lower bound from a sample."""
    text = format_stall_duration(duration)
    return text if work.delay or not work.done else f"over {text.replace('.0 ', ' ')}"


def format_stall_duration(duration: int) -> str:
    """Format a `duration` (µs) that is still growing. It is rounded down."""
    seconds = duration / SECOND
    return f"{int(seconds):,} s" if seconds >= WHOLE_SECONDS_FROM else f"{floor(10 * seconds) / 10:.1f} s"


def format_latency(latency: Latency | None) -> str:
    """Format `latency` with two or more digits, as in `24 ms`, `0.26 s` or `>4.1 s`. A lower bound is rounded down."""
    if latency is None:
        return NO_VALUE
    duration = latency.duration
    unit, symbol = (MILLISECOND, "ms") if duration < SECOND // 10 else (SECOND, "s")
    places = 2 if duration < unit else 1 if duration < 10 * unit else 0
    if latency.is_lower_bound:
        duration -= duration % (unit // 10**places)
    return f"{'>' * latency.is_lower_bound}{duration / unit:,.{places}f} {symbol}"
