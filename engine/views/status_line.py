"""Composes the status line from the judge's verdict, the run's other headlines and the latest stop of a story."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.status_text import (
    CommandHeadline,
    CostHeadline,
    DivergenceHeadline,
    FailureHeadline,
    FirstActionHeadline,
    IntentHeadline,
    PausedEventHeadline,
    RoutineHeadline,
    StallHeadline,
    StatusText,
    ViolationHeadline,
)
from engine.base.viewdata.story_lines import NormalCaseHeadline, StoryHeadline
from engine.declarations.normal_case import TITLE, normal_case_of, wordings_of
from engine.judge.harms import Measure, ReportedHarm
from engine.judge.sentences import SEPARATOR, VerdictKind
from engine.runtime.liveness.stalls import stall_of, stuck_invariant, unmet_invariants
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.stories.log import ToldStop
from engine.views.fault_notes import fault_index
from engine.views.frame_inputs import FrameInputs
from engine.views.headline import (
    BROKEN,
    COMMANDED,
    DISPLAY_TIME_S,
    ENDED,
    FAILED,
    STALLED,
    causes_among,
    end_reason,
    highest_ranking,
    is_present_warning,
    is_warning,
    last_command_time,
    with_cause,
)
from engine.views.headline_hold import HeadlineHold
from engine.views.verdict import VERDICT_DISPLAY_TIME_S, VerdictHeadline, verdict_headline

if TYPE_CHECKING:
    from engine.simulation import Simulation

REPAIR_ANSWER_TIME_S = 1.0  # real seconds for which the answer to a repair hides the verdict


def compose_status_line(
    sim: Simulation,
    candidates: Sequence[Headline],
    inputs: FrameInputs,
    stop: StoryHeadline | None = None,
    hold: HeadlineHold | None = None,
) -> StatusText:
    """Return the status line of `sim`, given the result of `with_live_verdict` and of `latest_stop`.

    The live state is the highest of the `candidates` that adds a fact to the `stop`. The stop is bold while the run
    stands at it, unless the live state is more urgent. `hold` keeps a routine sentence until it can have been read.
    """
    stalled_on = next((one.invariant for one in candidates if one.invariant), "")
    is_stop_bold = stop is not None and _is_at_stop(sim, inputs)
    if not inputs.has_tutorial and (told := _normal_case_stop(sim)):
        return StatusText(highest_ranking(candidates), told, is_stop_bold=True)
    if stop and (violation := _violation_told(sim, candidates)):
        candidates = [one for one in candidates if one.rank < BROKEN]
        stop, is_stop_bold = replace(stop, answer=violation.answer, index=violation.index), True
    if stop:
        candidates = [one for one in candidates if _adds_to_stop(sim, one, is_at_stop=is_stop_bold)]
    live = hold.choose({sim: candidates}, inputs).headline if hold else highest_ranking(candidates)
    if stop and not _adds_to_stop(sim, live, is_at_stop=is_stop_bold):  # it was held from before the stop
        live = highest_ranking(candidates)
    if isinstance(live, ViolationHeadline | FailureHeadline | CommandHeadline):
        is_stop_bold = False
    if isinstance(live, CommandHeadline) and live.tone == "good" and has_stopped_work(sim):
        live = replace(live, tone="plain")  # a repair is no good news yet
    if inputs.guide_stop and live.rank <= COMMANDED:
        stop, is_stop_bold = inputs.guide_stop, True
        live = highest_ranking([one for one in candidates if not isinstance(one, CommandHeadline)])
    own = inputs.screen_headline
    if isinstance(own, CostHeadline):
        live = live if live.rank >= FAILED else own
    elif own and not (isinstance(own, DivergenceHeadline) and live.rank >= STALLED):
        live, is_stop_bold = own, False
    problem = () if stop or inputs.has_tutorial else _problem(sim)
    is_offered = problem and inputs.offers_normal_case and not own and live.rank < ENDED
    return StatusText(live, stop, is_stop_bold, stalled_on, problem, TITLE if is_offered else "")


# The normal case


def _problem(sim: Simulation) -> tuple[str, ...]:
    """Return the wordings of the problem that the protocol solves, until the run has had a fault."""
    log = sim.fault_log
    normal_case = normal_case_of(sim) if not log.periods and log.normal_case.is_available else None
    return wordings_of(normal_case.problem, sim) if normal_case else ()


def _normal_case_stop(sim: Simulation) -> NormalCaseHeadline | None:
    """Return the latest stop of "How it works" while that is being told, unless the run has gone wrong."""
    log = sim.fault_log.normal_case
    if log.current is None or sim.failures or sim.invariant_checker.broken:
        return None
    told = log.stops[-1]
    stop = told.stop
    return NormalCaseHeadline(
        _labelled_texts(told), stop.tone, index=stop.note.index if stop.note else 0, label=told.label
    )


# The latest stop


def latest_stop(sim: Simulation) -> StoryHeadline | None:
    """Return the latest stop, while its story is being told or a fault is active.

    A violation that has outlasted the story takes the place of a stop that only reports it.
    """
    log = sim.fault_log.stories
    if log.latest is None:
        return None
    told = log.stops[-1]
    stop = told.stop
    if log.current is None and (stop.invariant or not sim.fault_log.spans.active()):
        return None
    index = stop.note.index if stop.note else 0 if log.has_conclusion else told.event
    return StoryHeadline(_labelled_texts(told), stop.tone, index=index, time=log.time_of(told), label=told.label)


def _labelled_texts(told: ToldStop) -> tuple[str, ...]:
    return tuple([f"{told.label} {text}".lstrip() for text in (told.stop.text, told.stop.brief) if text])


def _is_at_stop(sim: Simulation, inputs: FrameInputs) -> bool:
    """Return whether the run waits or is paused at its latest stop. It reaches the fault of a script a little late."""
    log = sim.fault_log.stories
    is_still = inputs.is_waiting_at_stop or not inputs.is_playing
    return sim.now - log.stops[-1].time <= (log.interval if is_still else 0)


def _violation_told(sim: Simulation, candidates: Sequence[Headline]) -> Headline | None:
    """Return the headline of the violation that the latest stop reports, if it reports one since its fault."""
    log = sim.fault_log.stories
    broken = sim.invariant_checker.broken.get(log.stops[-1].stop.invariant)
    if broken is None or log.latest is None or broken.index < log.latest.change.event:
        return None
    return next((one for one in candidates if isinstance(one, ViolationHeadline) and one.index == broken.index), None)


def _adds_to_stop(sim: Simulation, headline: Headline, *, is_at_stop: bool) -> bool:
    """Return whether `headline` says anything that the latest stop does not.

    While a story is being told, its stops choose the past events. The header keeps a violation from before the story.
    """
    log = sim.fault_log.stories
    assert log.latest is not None
    told, start = log.stops[-1], log.latest.change.event
    match headline:
        case RoutineHeadline():
            return True
        case CommandHeadline():
            return headline.index > told.event or (headline.index >= start and headline.is_incomplete)
        case ViolationHeadline() | FailureHeadline():
            events = [
                *[one.index for one in sim.invariant_checker.broken.values()],
                *[one.event for one in sim.failures],
            ]
            return log.current is None or max(events, default=0) >= start
        case IntentHeadline():
            return not (is_at_stop and told.is_opening)
        case FirstActionHeadline():
            return told.stop.note is None or headline.index > told.event
    if headline.time is None:
        return True
    is_paused_at_it = isinstance(headline, PausedEventHeadline) and not is_at_stop
    return headline.index > told.event and (log.current is None or is_paused_at_it)


# The verdict


def with_live_verdict(sim: Simulation, candidates: Sequence[Headline], inputs: FrameInputs) -> list[Headline]:
    """Return the `candidates` of `sim` with the judge's verdict, and without those that give way to it."""
    default_speed = type(sim.scenario).default_speed
    speed = inputs.speed or default_speed
    verdict = verdict_headline(sim, inputs.verdict)
    if verdict and _is_worth_showing(sim, verdict, candidates, speed):
        reading_speed = speed if inputs.is_playing else min(speed, default_speed)  # or a pause would keep the answer
        others = [one for one in candidates if not _is_read_repair(sim, one, reading_speed)]
        candidates = [_with_explanation(sim, verdict, candidates), *others]
    if sim.invariant_checker.broken and _has_moved_on(sim, candidates, speed):  # the header keeps the violation
        return [one for one in candidates if one.rank < BROKEN]
    return list(candidates)


def is_stall(headline: Headline) -> bool:
    """Return whether `headline` says that the run makes no progress."""
    is_outage = isinstance(headline, VerdictHeadline) and headline.kind is VerdictKind.STOPPED
    return is_outage or isinstance(headline, StallHeadline)


def _age_s(sim: Simulation, time: int, speed: float) -> float:
    """Return the real seconds that the run has taken since `time` (µs) at `speed`."""
    return (sim.now - time) / SECOND / speed


def _is_worth_showing(sim: Simulation, verdict: VerdictHeadline, candidates: Sequence[Headline], speed: float) -> bool:
    """Return whether `verdict` reports a present harm, or is recent. Good news never hides a present warning."""
    if verdict.kind in (VerdictKind.STOPPED, VerdictKind.HINDERED, VerdictKind.HARMED):
        return True
    is_contradicted = verdict.kind.is_good and any(map(is_present_warning, candidates))
    return not is_contradicted and _age_s(sim, verdict.since, speed) <= VERDICT_DISPLAY_TIME_S


def _is_read_repair(sim: Simulation, headline: Headline, speed: float) -> bool:
    """Return whether `headline` answers a repair, and has been on the screen for long enough."""
    if not isinstance(headline, CommandHeadline) or headline.time is None:
        return False
    is_read = _age_s(sim, headline.time, speed) > REPAIR_ANSWER_TIME_S
    return is_read and headline.index in fault_index(sim).ending_events


def _with_explanation(sim: Simulation, verdict: VerdictHeadline, candidates: Sequence[Headline]) -> Headline:
    """Return `verdict` with any cause that it lacks, and with the pending liveness invariant of a stall.

    The cause is the scenario's warning that the verdict would hide. A fork has none, since such a warning repeats it.
    """
    is_symptom = verdict.kind is VerdictKind.HARMED and verdict.harm != ReportedHarm(Measure.FORK)
    if not (is_stall(verdict) or is_symptom):
        return verdict
    has_cause = verdict.has_obstacle or SEPARATOR in verdict.texts[0]
    causes = [] if has_cause else causes_among([one for one in candidates if not is_stall(one)])
    if is_stall(verdict) and stall_of(sim):
        stuck = stuck_invariant(sim)
        if invariant := stuck.invariant if stuck else next(iter(unmet_invariants(sim)), ""):
            index = stuck.event if stuck else sim.events
            verdict = replace(verdict, answer=verdict.answer or "cause", index=index, invariant=invariant)
            causes = causes or ([] if has_cause else [f"{invariant} is pending"])
    return replace(verdict, texts=with_cause(verdict.texts, causes))


def _has_moved_on(sim: Simulation, candidates: Sequence[Headline], speed: float) -> bool:
    """Return whether all violations are old, and a stall, a command or the harm of a later fault has followed."""
    latest = max([one.time for one in sim.invariant_checker.broken.values()])
    if _age_s(sim, latest, speed) <= DISPLAY_TIME_S or end_reason(sim):
        return False
    has_later_fault = latest < last_command_time(sim) and any(map(is_warning, candidates))
    has_news = any(isinstance(one, CommandHeadline | StallHeadline) for one in candidates)
    return has_later_fault or has_news or stall_of(sim) is not None
