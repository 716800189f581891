"""The present stop of a fault's story, as the text of the status line."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.viewdata.headline_text import dated_texts
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import StoryHeadline
from engine.views.events import lines_of_event
from engine.views.headline import COMMANDED, FAILED

if TYPE_CHECKING:
    from engine.simulation import Simulation

TOLD = FAILED - 1  # the rank of a stop


def story_headline(sim: Simulation) -> StoryHeadline | None:
    """Return the present stop of the story that is being told, or None."""
    log = sim.fault_log.stories
    story = log.current
    if story is None:
        return None
    told = log.stops[-1]
    stop = story.restate(sim) or told.stop
    label = f"{told.number}/{told.total}" if told.total > 1 else ""
    texts = [f"{label} {text}".lstrip() for text in (stop.text, stop.brief) if text]
    index = stop.note.index if stop.note else 0
    return StoryHeadline(tuple(texts), stop.tone, TOLD, index=index, label=label, is_numbered=told.total > 1)


def with_story(sim: Simulation, headline: Headline) -> Headline:
    """Return the present stop in place of `headline`, unless that is news about a command or a failure.

    The stop follows a violation where there is room. The header keeps a violation from before the story.
    """
    log, stop = sim.fault_log.stories, story_headline(sim)
    if stop is None or log.latest is None:
        return headline
    event = log.stops[-1].event
    if headline.rank == COMMANDED and (
        headline.index > event or (headline.index == event and _has_warning(sim, event))
    ):
        return headline
    failures = [*[one.index for one in sim.invariant_checker.broken.values()], *[one.event for one in sim.failures]]
    if headline.rank >= FAILED and max(failures, default=0) >= log.latest.start_event:
        joined = [f"{headline.texts[-1]} · {text}" for text in stop.texts]
        texts = *joined, *dated_texts(headline)
        return StoryHeadline(texts, headline.tone, headline.rank, headline.answer, headline.index)
    return replace(stop, invariant=headline.invariant)


def _has_warning(sim: Simulation, event: int) -> bool:
    """Return whether the command of `event` has done less than it was asked to."""
    return any(note.kind == "command-warning" for note, _ in lines_of_event(sim, event))
