"""Compares the numbers that a rule states with those that a test has measured in a run."""

import re

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations import responses
from engine.judge.harms import HarmPeriod, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.statements import Statement
from tests.support.commentary import reasons_of
from tests.support.moments import After, notes_of, run_until
from tests.support.paths import ROOT
from tests.support.stop_facts import Quantity, values_in

UNITS = {"ms": MILLISECOND, "s": SECOND, "%": 0.01, "×": 1, "": 1}
SPELLED = {
    "two": "2",
    "three": "3",
    "four": "4",
    "six": "6",
    "ten": "10",
    "every second": "every 1s",
    "twice a second": "every 0.5s",
}
ROUNDING = 0.005  # a sentence gives three significant digits


def next_note(history, kind, where=lambda note: True):
    """Advance `history` to the next note of this `kind` for which `where` is true, and return that note."""
    return [note for note in notes_of(run_until(history, After(kind, where)), kind) if where(note)][-1]


def rule_of(sim, note):
    """Return the sentences with which the scenario explains `note`, which the latest event has recorded."""
    return responses.rule_of(sim, note) or text_of(
        reasons_of(sim.scenario).rules[type(note.data)](RunEvidence(sim), note)
    )


def text_of(points):
    """Join the rules and their facts among the `points` of a reason."""
    return " ".join([point.text for point in points if isinstance(point, Statement)])


def past_harm(sim, measure, start, **details):
    """Return the text of each rule and fact about a harm that has lasted from `start` seconds until now."""
    faults = sim.fault_log.spans.between(0, sim.now)
    period = HarmPeriod(ReportedHarm(measure, **details), round(start * SECOND), sim.now, faults, is_over=True)
    points = reasons_of(sim.scenario).harm(RunEvidence(sim), period)
    return [getattr(point, "text", point) for point in points if isinstance(point, str | Statement)]


def arrivals(sim, kind, to):
    """Return the events in which a message of this `kind` reached the agent `to`, oldest first."""
    events = [event for event in sim.trace.ring if (event[KIND], event[TARGET]) == (Kind.DELIVER, to)]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


def count_senders(sim, kind, to):
    """Return the number of agents from which `to` has received a message of this `kind`."""
    return len({event[SOURCE] for event in arrivals(sim, kind, to)})


def passage_of(name, term):
    """Return the first paragraph, item or table row that has `term` in the manual's page of a scenario, `in_digits`."""
    page = (ROOT / "docs" / "scenarios" / f"{name}.md").read_text(encoding="utf-8")
    passages = [" ".join(passage.split()) for passage in re.split(r"\n\n|\n(?:[-|]|\d\.) ", page)]
    return in_digits(next(passage for passage in passages if term in passage))


def in_digits(text):
    """Return `text` with `3s` for `three seconds`, and likewise for other small numbers."""
    digits = re.sub(rf"\b(?:{'|'.join(SPELLED)})\b", lambda word: SPELLED[word[0].lower()], text, flags=re.IGNORECASE)
    return re.sub(r"(?<=\d) seconds?\b", "s", digits)


def assert_states(text, label, *measured, within=0, times=1):
    """Assert that `text` gives the names and numbers of `label` in a row, with a `measured` one for each `{}`.

    The other words of `label` only name the numbers for the reader. Durations are in µs. `within` is the error of the
    measurement, such as the interval at which an agent checks a deadline. The row must occur exactly `times` times,
    so that an equal number elsewhere in `text` cannot hide a wrong one.
    """
    first, *parts = label.split("{}")
    assert parts, f"“{label}” has no place for a measured number"
    expected = list(map(_plain, values_in(first)))
    for number, part in zip(measured, parts, strict=True):
        expected += [pytest.approx(number, rel=ROUNDING, abs=within), *map(_plain, values_in(part))]
    count = _count_rows(list(map(_plain, values_in(text))), expected)
    assert count == times, f"“{text}” has {count} matches for “{label}” with {measured}, and should have {times}"


def assert_gives_in_a_row(text, example):
    """Assert that `text` gives the names and numbers of `example`, with no other between them. Words may differ."""
    expected = values_in(example)
    assert expected, f"“{example}” has no name and no number"
    assert _count_rows(values_in(text), expected), f"“{text}” does not give the names and numbers of “{example}”"


def _count_rows(values, row):
    return sum([values[start : start + len(row)] == row for start in range(len(values))])


def _plain(value):
    """Return a name as it is, and a quantity as a number without a unit."""
    return value.number * UNITS[value.unit] if isinstance(value, Quantity) else value
