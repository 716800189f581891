"""Spans become the same calls in whatever order they arrive."""

import re
from itertools import permutations

import pytest

from app.runs.real_programs.watch.otlp.calls import CallAssembler
from scenarios.real_programs.otlp.spans import Span
from tests.support.observing import feed, messages_leading_to, new_sim

TIMEOUT = 1_000


def span(name, parent="", start=0, end=100, service="app", **fields):
    return Span("t", name, name, service, start, end - start, parent, **fields)


def run(*batches, until=0):
    sim, assembler = new_sim("watch-otlp"), CallAssembler(TIMEOUT)
    for batch in batches:
        for one in batch:
            assembler.add(one, 0)
        feed(sim, assembler.commands(0))
    feed(sim, assembler.commands(until))
    assert not sim.failures
    return sim


def calls(sim):
    return [(row["caller"], row["callee"]) for row in sim.result_tables()["calls"]]


TRACE = (span("a", agent="planner"), span("b", "a", 10, 90), span("c", "b", 20, 80, tool="search", error="down"))


@pytest.mark.parametrize("order", list(permutations(TRACE)))
def test_the_order_of_arrival_does_not_matter(order):
    sim = run(*[[one] for one in order])
    assert calls(sim) == [("external", "planner"), ("planner", "search")]
    assert sim.result_tables()["calls"][1]["errors"] == 1


def test_calls_and_returns_are_in_the_order_in_which_they_happened_and_trace_to_their_parents():
    sim = run([span("b", "a", 10, 20, model="m"), span("c", "a", 20, 100, tool="x"), span("a", agent="planner")])
    steps = re.findall(r"(?:call|return) t/\w", "\n".join(sim.commands))
    assert steps == ["call t/a", "call t/b", "return t/b", "call t/c", "return t/c", "return t/a"]
    assert messages_leading_to(sim, sim.events - 2) == [("external", "planner"), ("planner", "x"), ("x", "planner")]


def test_a_service_is_an_agent_even_if_its_clock_is_behind():
    sim = run([span("b", "a", 0, 5, service="billing"), span("a", "", 50, 60)])
    assert calls(sim) == [("external", "app"), ("app", "billing")]


def test_a_tool_below_a_model_request_is_called_by_the_agent():
    sim = run([span("a", agent="planner"), span("b", "a", model="m"), span("c", "b", tool="x")])
    assert calls(sim)[1:] == [("planner", "m"), ("planner", "x")]


def test_spans_stop_waiting_for_a_parent_that_never_arrives():
    assert calls(run(TRACE[1:], until=TIMEOUT - 1)) == []
    assert calls(run(TRACE[1:], until=TIMEOUT)) == [("external", "app"), ("app", "search")]


def test_spans_that_are_their_own_ancestors_are_placed_once():
    sim = run([span("a", "b", tool="x"), span("b", "a", tool="y"), span("c", "c", tool="z")], until=TIMEOUT)
    assert sim.metrics()["tool_calls"] == 3


def test_a_tool_and_an_agent_of_one_name_stay_apart():
    assert calls(run([span("a", agent="x"), span("b", "a", tool="x")])) == [("external", "x"), ("x", "tool:x")]


@pytest.mark.parametrize(
    ("inner", "tokens"),
    [
        ([span("b", "a", model="m", tokens=100)], 100),
        ([span("b", "a"), span("c", "b", model="provider/m", tokens=100)], 100),
        ([span("b", "a", model="m"), span("c", "b", model="m", tokens=100)], 100),
        ([span("b", "a", model="m", tokens=100), span("c", "a", model="m", tokens=80)], 180),
        ([span("b", "a", tool="x"), span("c", "b", model="m", tokens=30)], 130),
    ],
)
def test_tokens_that_nested_spans_report_count_once(inner, tokens):
    for order in permutations([span("a", model="m", tokens=100), *inner]):
        assert run(*[[one] for one in order]).metrics()["tokens"] == tokens


def test_a_tree_of_calls_is_not_reported_as_a_pipeline():
    tools = [span(f"t{number}", "b", 20 + number, 21 + number, tool="search") for number in range(4)]
    sim = run([span("a", agent="planner"), span("b", "a", 10, 90, agent="booker"), *tools])
    assert [finding.message for finding in sim.findings()] == []


@pytest.mark.parametrize(
    ("inner", "tokens"),
    [
        ([], 500),
        ([span("b", "a", model="m")], 500),
        ([span("b", "a", model="m", tokens=500)], 500),
        ([span("b", "a", agent="tutor", service="host", tokens=500), span("c", "b", model="m", tokens=500)], 500),
        ([span("b", "a", tool="x"), span("c", "b", model="m", tokens=700)], 700),
    ],
)
def test_the_tokens_of_an_agent_count_unless_spans_inside_it_report_them(inner, tokens):
    for order in permutations([span("a", agent="tutor", tokens=500), *inner]):
        assert run(*[[one] for one in order]).metrics()["tokens"] == tokens
