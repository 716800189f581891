"""Compares the numbers that a rule states with those that a test has measured in a run."""

import re

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations import responses
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.statements import Statement
from tests.support.commentary import reasons_of
from tests.support.moments import After, notes_of, run_until
from tests.support.stop_facts import values_in

NUMBER = r"(\d+(?:\.\d+)?)(ms|s|%|)"
UNITS = {"ms": MILLISECOND, "s": SECOND, "%": 0.01, "": 1}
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


def arrivals(sim, kind, to):
    """Return the events in which a message of this `kind` reached the agent `to`, oldest first."""
    events = [event for event in sim.trace.ring if (event[KIND], event[TARGET]) == (Kind.DELIVER, to)]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


def count_senders(sim, kind, to):
    """Return the number of agents from which `to` has received a message of this `kind`."""
    return len({event[SOURCE] for event in arrivals(sim, kind, to)})


def assert_states(text, rule, *measured, within=0):
    """Check that `text` states `rule`, with the `measured` numbers in place of each `{}`. Durations are in µs.

    `within` is the error of the measurement, such as the interval at which an agent checks a deadline.
    """
    match = re.search(NUMBER.join(map(re.escape, rule.split("{}"))), text)
    assert match, f"“{text}” does not state the rule “{rule}”"
    numbers, units = match.groups()[::2], match.groups()[1::2]
    stated = [float(number) * UNITS[unit] for number, unit in zip(numbers, units, strict=True)]
    is_true = list(measured) == pytest.approx(stated, rel=ROUNDING, abs=within)
    actual = ", ".join([f"{value / UNITS[unit]:.4g}{unit}" for value, unit in zip(measured, units, strict=True)])
    assert is_true, f"A reason says “{match[0]}”, but the run has {actual}"


def assert_gives_in_a_row(text, example):
    """Assert that `text` gives the names and numbers of `example`, with no other between them. Words may differ."""
    given, expected = values_in(text), values_in(example)
    assert expected, f"“{example}” has no name and no number"
    rows = [given[start : start + len(expected)] for start in range(len(given))]
    assert expected in rows, f"“{text}” does not give the names and numbers of “{example}”"
