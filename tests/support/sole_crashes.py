"""Shared parts of the tests of the demos that have one story, about a crash."""

import re

import pytest

from tests.support.told_stories import press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose

STARTS_S = (10, 1, 4.3, 27, 61)
SEEDS = [1, 2, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 11)]]


def first_story(name, seed, title):
    """Press `N` through the story of the suggested fault `title`. Yield the run and the text at each stop."""
    driver = start_demo(name, seed)
    for told, _, _ in press_through(driver, title, STARTS_S[seed % len(STARTS_S)]):
        assert not told.is_missed, told
        yield driver.sim, told.stop.text
        if told.is_last:
            return


def read(pattern, text):
    """Return the groups of `pattern`, which `text` must contain."""
    found = re.search(pattern, text)
    assert found, (pattern, text)
    return found.groups()


def notes_since(sim, time, kind):
    return [note for note in sim.trace.notes if note.time >= time and isinstance(note.data, kind)]


def main_view_text(sim):
    return "\n".join(text_lines(compose(sim.scenario.stage(sim).parts, 118, 16)))


def safety_holds(sim):
    return all(one["holds"] is not False for one in sim.invariants() if one["kind"] == "safety")
