"""Builds a stop of a story from several wordings, whose lengths depend on the names in the run."""

from typing import Any

from engine.base.tone import Tone
from engine.declarations.stories import StoryStop, fitting_brief, fitting_text
from engine.runtime.trace.trace import Noted

MAX_WORDS = 25
ROW_CELLS = 102  # of a stop at 120 columns, where the brief replaces a longer text


def fitting_stop(
    *texts: str, note: Noted[Any] | None = None, tone: Tone = "plain", is_ending: bool = False
) -> StoryStop:
    """Return a stop whose text and brief are each the first of `texts` that is short enough, or else the last."""
    readable = [text for text in texts if len(text.split()) <= MAX_WORDS]
    return StoryStop(fitting_text(*readable, texts[-1]), fitting_brief(*texts), note, tone, is_ending)
