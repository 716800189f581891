"""Finds a stop by its story and stage, and reads a sentence's names and numbers without the words around them."""

import re
from typing import NamedTuple

from engine.declarations.stories import Story
from engine.runtime.stories.log import ToldStop
from tests.support.stop_rules import check_stop
from tests.support.told_stories import stage_of

NAME = r"[a-z]+-\d+|\b[a-z]\d+\b|\b(?=\w*\d)(?=\d*[a-f])[\da-f]{4}\b"  # of an agent, a task or a block
NUMBER = r"(?<![\w.])(\d+(?:,\d{3})*(?:\.\d+)?)(?: ?(m?s\b|%|×))?"


class Reached(NamedTuple):
    """A stop, and its `source` as the transcripts give it, such as `Heal.reverts`."""

    source: str
    told: ToldStop
    story: Story

    @property
    def stop(self):
        return self.told.stop

    @property
    def text(self):
        return self.told.stop.text


def checked_stops(sim, arrivals, checks):
    """Yield the stop of each of the `arrivals` in a main demo, while the run stands there.

    Each must keep the rules for its words, and pass the function that `checks` has for its story's class, or a
    base of that, and its stage.
    """
    for told, story, _ in arrivals:
        check_stop(told.stop, is_main_demo=True)
        stage = stage_of(story)
        for kind in () if told.is_missed else type(story).__mro__:
            if check := checks.get((kind, stage)):
                check(sim, story, told.stop)
        yield Reached(f"{type(story).__name__}.{stage}", told, story)


def play_to(stops, source):
    """Play to the next of the `stops` that has this `source`, and return it."""
    passed = []
    for one in stops:
        if one.source == source and not one.told.is_missed:
            return one
        passed.append(one.source)
    raise AssertionError(f"the run has no stop {source}, only {passed}")


class Quantity(NamedTuple):
    number: float
    unit: str


def values_in(text):
    """Return the names, such as `w-1`, and the quantities in `text`, in their order."""
    found = re.findall(f"({NAME})|{NUMBER}", text)
    return [name or Quantity(float(number.replace(",", "")), unit) for name, number, unit in found]


def names_in(text):
    return [value for value in values_in(text) if isinstance(value, str)]


def numbers_in(text, unit=""):
    """Return the numbers in `text` that have this `unit`: `s`, `ms`, `%`, `×` or none."""
    return [value.number for value in values_in(text) if isinstance(value, Quantity) and value.unit == unit]


def _values_of(values):
    found = [values_in(str(value)) for value in values]
    assert values and all(found), f"each of {values} must have a name or a number"
    return [value for part in found for value in part]


def assert_gives(text, *values):
    """Assert that `text` gives each of the `values`, in any order.

    Each is a name, a number, or a text with those. The other words of such a text only label them for the reader.
    """
    rest = values_in(text)
    for value in _values_of(values):
        assert value in rest, f"“{text}” does not give all of {values}"
        rest.remove(value)


def assert_gives_in_order(text, *values):
    """Assert that `text` gives the `values` in this order, so that it fails if two are swapped."""
    rest = iter(values_in(text))
    assert all(value in rest for value in _values_of(values)), f"“{text}” does not give {values} in this order"
