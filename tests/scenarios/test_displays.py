"""Every built-in message and agent declares how it is displayed, and the declarations work on real runs."""

import re

import pytest

from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.display import AgentDisplay, receiver_rule
from engine.declarations.labels import display_of, is_declared
from engine.declarations.messages import Wrapped
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.display_check import agent_class_problems, message_class_problems, run_problems
from engine.views.messages.details import is_message, message_details
from engine.views.state import state_of
from engine.views.summaries import Summary
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.variants import Variant, stages, variants

MIN_ROWS, MAX_ROWS = 5, 10
MAX_MEANING_LENGTH = 45  # so that a row of the inspector fits 80 columns
PYTHON_SYNTAX = re.compile(r"\b(True|False|None)\b|\bb['\"]|\w\(\w+=|<[\w.]+ object|\{'|\('|\['|,\)")
RAW_TIME = re.compile(r"(?<![\w.,])(?<!amount=)(?<!nonce=)\d{1,3}(,\d{3}){2,}(?![\w.])")
"""Matches seven digits or more, which are probably microseconds unless they are an amount of money or a nonce."""
LARGE_AMOUNTS = {"balance"}  # rows with seven digits that are not times


def sides(name):
    kind = find(name)
    return [launch_side(kind, kind.presets["demo"], 1, side) for side in range(len(kind.side_labels))]


def assert_readable(text):
    assert not PYTHON_SYNTAX.search(text), text
    assert not RAW_TIME.search(text), text


def assert_message_is_explained(sim, event, index):
    summary = Summary.of(sim, event[MESSAGE], event[TARGET])
    details = message_details(sim, event, index)
    assert details.rule, summary.text
    assert all(field.meaning for field in details.fields), summary.text
    assert_readable(summary.text)
    for field in details.fields:
        for item in (field, *field.parts):
            assert_readable(f"{details.label} {field.name}={item.text}")


def assert_agent_is_explained(sim, agent):
    assert isinstance(getattr(type(agent), "display", None), AgentDisplay), f"give {type(agent)} an AgentDisplay"
    items = state_of(sim, agent)
    rows = [item for item in items if item.meaning]
    assert list(items[: len(rows)]) == rows
    assert 0 < len(rows) <= MAX_ROWS, f"give the display of {type(agent)} 1 to {MAX_ROWS} fields"
    assert len(rows) >= MIN_ROWS or rows == list(items), type(agent)
    for row in rows:
        assert len(row.meaning) <= MAX_MEANING_LENGTH, row.meaning
        if row.name not in LARGE_AMOUNTS:
            assert_readable(f"{agent.name} {row.name} {row.text}")


def distinct_events(sim, first_event):
    """Return the events since `first_event` with their indexes, without those that repeat a message or a timer."""
    events = sim.trace.ring.newest(sim.events - first_event + 1)
    return {
        (event[KIND], type(sim.agents[event[TARGET]]), repr(event[MESSAGE])): (index, event)
        for index, event in events
        if is_message(sim, event) or event[KIND] == Kind.TIMER
    }.values()


def assert_run_is_explained(sim, first_event):
    assert list(run_problems(sim, first_event)) == []
    for agent in {type(agent): agent for agent in map(sim.agent, sim.present())}.values():
        assert list(agent_class_problems(type(agent))) == []
        assert_agent_is_explained(sim, agent)
    for index, event in distinct_events(sim, first_event):
        if is_message(sim, event):
            assert_message_is_explained(sim, event, index)
        else:
            label = format_timer(ValueFormatter.for_agent(sim, event[TARGET], is_strict=True), event[MESSAGE])
            assert_readable(label)
            assert not re.search("[_=]", label), label


@pytest.mark.parametrize("name", names())
def test_every_kind_of_the_protocol_has_a_label_a_rule_and_a_meaning_for_each_field(name):
    for sim in sides(name):
        kinds = protocol_of(sim).routes
        assert list(message_class_problems(kinds)) == []
        for kind in kinds:
            display = display_of(kind)
            assert is_declared(kind), f"give {kind} a MessageDisplay"
            assert receiver_rule(display, sim.params).endswith("."), f"make the `rule` of {kind} a sentence"
            assert bool(display.label) != issubclass(kind, Wrapped), kind
            explained = {field.path.partition(".")[0] for field in display.fields}
            assert set(kind.__struct_fields__) - explained <= ({"content"} if not display.label else set()), kind


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_the_displays_explain_the_demo(name):
    for sim, first_event in stages(name, Variant(find(name).presets["demo"], ("crash {agent}",)), events=200):
        assert_run_is_explained(sim, first_event)


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_the_displays_explain_every_variant_under_faults(name):
    for variant in variants(name):
        for sim, first_event in stages(name, variant, events=250):
            assert_run_is_explained(sim, first_event)
