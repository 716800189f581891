"""The present stop of a fault's story, as the text of the status line."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.viewdata.headline_text import dated_texts
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import StoryHeadline
from engine.declarations.stories import screen_time, stories_of
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.stories.harm import worst_obstacle
from engine.runtime.stories.log import ToldStop
from engine.runtime.stories.opening import Opening
from engine.views.events import lines_of_event
from engine.views.headline import COMMANDED, DISPLAY_TIME_S, FAILED, causes_in, describe_outage

if TYPE_CHECKING:
    from engine.simulation import Simulation

TOLD = FAILED - 1  # the rank of a stop


def story_headline(sim: Simulation, candidates: Sequence[Headline]) -> StoryHeadline | None:
    """Return the present stop of the story that is being told, or None. `candidates` are the run's other headlines.

    If work has stopped, the stop says so.
    """
    log = sim.fault_log.stories
    story = log.current
    if story is None:
        return None
    told = log.stops[-1]
    stop = told.stop
    texts, tone = [text for text in (stop.text, stop.brief) if text], stop.tone
    named = story.change.agents if told.is_opening and isinstance(story, Opening) else ()
    if harms := _describe_harm(sim, candidates, named):
        tone = "bad" if tone == "bad" else "warn"
        texts = texts if stop.names_harm else _with_harm(sim, told, texts, harms)
    elif not log.has_conclusion:  # it only reports a past event, as the answer to a command does
        clauses = tuple([text.removesuffix(".") for text in texts])
        return StoryHeadline(clauses, tone, TOLD, index=told.event, time=told.time)
    label = told.label
    labelled = tuple([f"{label} {text}".lstrip() for text in texts])
    return StoryHeadline(
        labelled, tone, TOLD, index=stop.note.index if stop.note else 0, label=label, is_numbered=bool(label)
    )


def _describe_harm(sim: Simulation, candidates: Sequence[Headline], named: Sequence[int]) -> list[str]:
    """Return sentences about any work that has stopped, the longest first. The stop has the state of the `named`."""
    obstacle, stall = worst_obstacle(candidates), stall_of(sim)
    outages = [f"{text}." for text in describe_outage(stall.work, stall.duration)] if stall else []
    clauses = [] if obstacle is None else [obstacle.consequence] if obstacle.agent in named else causes_in(obstacle)
    causes = [f"{_capitalize(sim, clause)}." for clause in clauses]
    return [*[f"{outage} {cause}" for outage in outages[:1] for cause in causes], *causes, *outages]


def _capitalize(sim: Simulation, clause: str) -> str:
    """Return `clause` with a capital letter, unless it starts with the name of an agent."""
    return clause if clause.startswith(tuple(sim.names)) else clause[0].upper() + clause[1:]


def _with_harm(sim: Simulation, told: ToldStop, texts: Sequence[str], harms: Sequence[str]) -> list[str]:
    """Return the `texts` of a stop with each of the `harms`, and then the forms for a terminal that fits neither.

    Those give the harm at the first and the last stop. Between them, a stop has the line to itself for a while.
    """
    log, stories = sim.fault_log.stories, stories_of(type(sim.scenario))
    assert log.change is not None and stories is not None
    if told.is_opening:
        return [*[f"{text} {harm}" for text in (*texts, log.change.brief) for harm in harms], *harms]
    if told.is_last:
        held = [] if sim.invariant_checker.broken or told.is_missed else [stories.guarantee]
        return [*[f"{harm} {text}" for text in (*texts, *held) for harm in harms], *harms]
    is_fresh = sim.now < told.time + screen_time(sim, DISPLAY_TIME_S)
    return [*[f"{text} {harm}" for text in texts for harm in harms], *(texts[-1:] if is_fresh else harms)]


def with_story(sim: Simulation, headline: Headline, candidates: Sequence[Headline]) -> Headline:
    """Return the present stop in place of `headline`, unless that is news about a command or a failure.

    The stop follows a violation where there is room, unless it reports that violation itself. The header keeps a
    violation from before the story.
    """
    log, stop = sim.fault_log.stories, story_headline(sim, candidates)
    if stop is None or log.latest is None:
        return headline
    is_later, is_cause = headline.index > log.stops[-1].event, headline.index >= log.latest.change.event
    if headline.rank == COMMANDED and (is_later or (is_cause and _has_warning(sim, headline.index))):
        return _without_reassurance(sim, headline, candidates)
    failures = [*[one.index for one in sim.invariant_checker.broken.values()], *[one.event for one in sim.failures]]
    if headline.rank >= FAILED and max(failures, default=0) >= log.latest.change.event:
        reported = sim.invariant_checker.broken.get(log.stops[-1].stop.invariant)
        if reported is not None and reported.index == headline.index:
            return replace(stop, rank=headline.rank, answer=headline.answer, index=headline.index)
        joined = [f"{headline.texts[-1]} · {text}" for text in stop.texts]
        texts = *joined, *dated_texts(headline)
        return StoryHeadline(texts, headline.tone, headline.rank, headline.answer, headline.index)
    return replace(stop, invariant=headline.invariant)


def _without_reassurance(sim: Simulation, answer: Headline, candidates: Sequence[Headline]) -> Headline:
    """Return the `answer` to a command. If it is good news while work has stopped, it warns of that too."""
    harms = _describe_harm(sim, candidates, named=()) if answer.tone == "good" else []
    if not harms:
        return answer
    texts = [f"{text}. {harm}" for text in answer.texts for harm in harms]
    return replace(answer, texts=(*texts, *answer.texts), tone="warn")


def _has_warning(sim: Simulation, event: int) -> bool:
    """Return whether the command of `event` has done less than it was asked to."""
    return any(note.kind == "command-warning" for note, _ in lines_of_event(sim, event))
