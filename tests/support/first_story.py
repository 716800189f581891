"""Test helpers for a demo that has a story only for its first suggested fault."""

import pytest

from app.ui.guides.walkthrough import Walkthrough
from engine.runtime.stories.opening import Opening
from engine.views.framing import Framer
from tests.support.told_stories import play_through, press_through, start_demo
from widgets.kit.viewport import Viewport
from widgets.main_view.registry import draw

STARTS_S = (10, 0, 4.3, 27, 61)
SEEDS = [pytest.param(seed, marks=pytest.mark.integration if seed < 2 else pytest.mark.slow) for seed in range(10)]


def first_story(name, seed):
    """Return the run of a demo, and an iterator that presses `N` to each stop of its first suggested fault."""
    driver = start_demo(name, seed)
    arrivals = press_through(driver, Walkthrough(driver).faults[0].title, STARTS_S[seed % len(STARTS_S)])
    return driver.sim, (arrival.told.stop for arrival in arrivals)


def told_by(name, script, seconds, **params):
    """Return the sentences of the responses that `script` leads to within these virtual `seconds`."""
    arrivals = play_through(start_demo(name, 1, script, **params), seconds)
    return [arrival.told.stop.text for arrival in arrivals if not isinstance(arrival.story, Opening)]


def whole_story(name, script, seconds, **params):
    """Return the run at the end of the first response to `script` that concludes, and that story's text."""
    driver, texts = start_demo(name, 1, script, **params), {}
    for told, story, _ in play_through(driver, seconds):
        assert not told.is_missed, told
        texts.setdefault(story, []).append(told.stop.text)
        if told.is_last and not isinstance(story, Opening):
            return driver.sim, " ".join(texts[story])
    raise AssertionError(f"no response has concluded: {list(texts.values())}")


def drawn(sim):
    """Return the lines of the main view's first part in a terminal of 80 columns."""
    picture = draw(Framer(sim).main_view().parts[0], 76, 12, Viewport())
    return ["".join(text for text, _ in line) for line in picture.lines]


def notes_of(sim, kind, since=0):
    return [note for note in sim.trace.notes if note.kind == kind and note.time >= since]
