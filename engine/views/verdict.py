"""The judge's verdict on a run, as the live state in the status line: the obstacle first, and then its effect."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from engine.base.tone import Tone
from engine.base.viewdata.countdown_text import ELAPSED, HALF_CELL, REMAINING
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from engine.declarations.stories import obstacle_of, patterns_of, screen_time
from engine.judge.alone import verdict_without_control
from engine.judge.faults import is_intermittent
from engine.judge.harms import Measure, ReportedHarm
from engine.judge.judgement import RunCondition
from engine.judge.sentences import (
    SEPARATOR,
    Sentence,
    Texts,
    VerdictKind,
    describe_cause,
    describe_normal_work,
    describe_outage,
    describe_pattern,
    describe_run,
)
from engine.judge.verdict import Verdict
from engine.runtime.liveness.stalls import stall_of
from engine.views.headline import SPLIT, STALLED, VERDICT, WAITING, end_reason

if TYPE_CHECKING:
    from engine.simulation import Simulation

VERDICT_DISPLAY_TIME_S = 10.0  # on the screen, for a harm that is over


class VerdictHeadline(Headline, frozen=True):
    """The verdict of the judge. Its `rank` says only which other headlines come before it.

    Attributes:
        kind: What it says.
        since: The virtual time (µs) from which it ages.
        harm: The harm that it measures, if any.
        has_obstacle: Whether it names the run's present obstacle.
    """

    kind: VerdictKind = VerdictKind.HARMED
    since: int = 0
    harm: ReportedHarm | None = None
    has_obstacle: bool = False


def verdict_headline(sim: Simulation, verdict: Verdict | None = None) -> VerdictHeadline | None:
    """Return the live state of `sim`, or None if there is no fact to give.

    `verdict` is that of a control run. Without one, the judge says only what this run shows.
    """
    verdict, obstacle = verdict or verdict_without_control(sim), obstacle_of(sim)
    sentence = _sentence_about_work(sim, verdict, obstacle)
    pattern = describe_pattern(verdict, patterns_of(sim)) if verdict else ()
    parts = [part for part in _parts(verdict, obstacle, sentence, pattern) if part]
    if not parts:
        return None
    kind = sentence.kind if sentence else VerdictKind.HINDERED
    if obstacle and obstacle.reach is Reach.ALL:
        kind = VerdictKind.STOPPED
    elif (obstacle or pattern) and kind is not VerdictKind.STOPPED:
        kind = VerdictKind.HINDERED
    harm = sentence.harm if sentence else None
    return VerdictHeadline(
        _joined(parts, keeps_second=sentence is not None and sentence.kind is VerdictKind.STOPPED),
        tone_of(sentence.kind) if sentence else "warn",
        _rank(sim, kind, harm),
        obstacle.answer if obstacle else "heal" if kind is VerdictKind.STOPPED and sim.network.cuts else "",
        kind=kind,
        since=verdict.latest.since if verdict and _ages(verdict, kind) else sim.now,
        harm=harm,
        has_obstacle=obstacle is not None,
    )


def _ages(verdict: Verdict, kind: VerdictKind) -> bool:
    """Return whether a verdict of `kind` gives way to other headlines in time. A cost that may still grow does not."""
    if kind is VerdictKind.COST:
        return not any(map(is_intermittent, verdict.active))
    return kind is VerdictKind.RECOVERED or not verdict.active


def plain_sentence(texts: Texts) -> str:
    """Return the longest of a verdict's `texts` that has no bar, which a screen reader cannot say, with a full stop."""
    readable = [text for text in texts if {REMAINING, HALF_CELL, ELAPSED}.isdisjoint(text)]
    return f"{(readable or texts)[0]}."


def tone_of(kind: VerdictKind) -> Tone:
    """Return the tone of a sentence with `kind`."""
    return "bad" if kind is VerdictKind.STOPPED else "good" if kind.is_good else "warn"


def _sentence_about_work(sim: Simulation, verdict: Verdict | None, obstacle: Obstacle | None) -> Sentence | None:
    """Return the measure of the work that belongs beside `obstacle`. A violation has a headline of its own."""
    sentence = describe_run(verdict._replace(violations={})) if verdict else None
    if sentence and sentence.kind is VerdictKind.STOPPED:
        return sentence
    if stall := None if end_reason(sim) else stall_of(sim):  # one that no fault has caused
        return describe_outage(stall.work, stall.duration)
    if verdict is None or sentence is None or (obstacle and _says_enough(obstacle, verdict)):
        return None
    if not sentence.kind.is_good:
        return sentence
    if obstacle or not verdict.is_well:
        return None
    is_old = sim.now - verdict.latest.since > screen_time(sim, VERDICT_DISPLAY_TIME_S)
    if verdict.has_recovered and not (is_old and verdict.active):
        return sentence
    return None if verdict.is_outdated else describe_normal_work(verdict)


def _says_enough(obstacle: Obstacle, verdict: Verdict) -> bool:
    """Return whether `obstacle` holds up all work, or counts the branches or the agents that a symptom would count."""
    is_broadcast_backlog = verdict.work.is_broadcast and verdict.condition.holds_back_work
    return obstacle.reach is Reach.ALL or verdict.condition is RunCondition.FORKED or is_broadcast_backlog


def _parts(
    verdict: Verdict | None, obstacle: Obstacle | None, sentence: Sentence | None, pattern: Texts
) -> Iterator[Texts]:
    """Yield the parts of the line, the most important first."""
    yield obstacle.texts() if obstacle else ()
    measure = sentence.texts if sentence else ()
    yield from (measure, pattern) if sentence and sentence.kind is VerdictKind.STOPPED else (pattern, measure)
    is_less_work = sentence and sentence.harm == ReportedHarm(Measure.WORK)
    if verdict and is_less_work and not obstacle and (cause := describe_cause(verdict)):
        yield (cause,)


def _joined(parts: list[Texts], *, keeps_second: bool) -> Texts:
    """Return the forms of the line, longest first. It has at most two facts, and the second is never a bare label.

    A narrow line drops the second part before it shortens the first, unless it `keeps_second`, as it does an outage.
    """
    first, *later = parts
    starts = [text for text in first if SEPARATOR not in text][: None if keeps_second else 1]
    seconds = [text[0].lower() + text[1:] for part in later[:1] for text in part[:-1] or part]
    return *[f"{start}{SEPARATOR}{second}" for second in seconds for start in starts], *first


def _rank(sim: Simulation, kind: VerdictKind, harm: ReportedHarm | None) -> int:
    """Return the rank of a verdict. A scenario describes a fork and the gain of an attack better than a count does."""
    measure = harm.measure if harm else None
    if kind is VerdictKind.STOPPED and measure is Measure.OUTAGE:
        return STALLED if not end_reason(sim) and stall_of(sim) else SPLIT  # a short one hides no key event
    if kind in (VerdictKind.STOPPED, VerdictKind.HINDERED):
        return SPLIT - 1  # crashes that have split the network explain any obstacle
    if measure is Measure.FAILURES and sim.lifecycle.misbehaved and not kind.is_good:
        return WAITING
    return SPLIT if kind is VerdictKind.HARMED and measure is not Measure.FORK else VERDICT
