"""The number of repeated tool calls does not depend on the order in which spans arrive."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from app.runs.real_programs.watch.otlp.repeats import RepeatFinder, ToolCall
from scenarios.real_programs.otlp.spans import Span

CALL = ToolCall.of(0, "pay", {"gen_ai.tool.call.arguments": "5"})


def span(name, parent, start, end, tool=""):
    return Span("t", name, name, "app", start, end - start, parent, tool=tool)


@pytest.mark.parametrize(
    ("spans", "repeats"),
    [
        pytest.param([span("a", "r", 1, 9, "pay"), span("b", "a", 2, 8), span("c", "b", 3, 7, "pay")], 0, id="nested"),
        pytest.param(
            [span("a", "r", 1, 9, "pay"), span("b", "a", 2, 4, "pay"), span("c", "a", 5, 7, "pay")],
            1,
            id="retry inside",
        ),
        pytest.param(
            [span("a", "r", 1, 9), span("b", "a", 2, 8, "pay"), span("c", "r", 1, 9), span("d", "c", 3, 7, "pay")],
            1,
            id="two agents at once",
        ),
        pytest.param(
            [
                span("a", "r", 1, 4, "pay"),
                span("b", "a", 2, 3, "pay"),
                span("c", "r", 5, 8, "pay"),
                span("d", "c", 6, 7, "pay"),
            ],
            1,
            id="each reported twice",
        ),
    ],
)
def test_a_span_does_not_repeat_its_ancestor(spans, repeats):
    for order in permutations(spans):
        finder, commands = RepeatFinder(), []
        for one in order:
            finder.add(one, CALL if one.tool else None)
            commands += finder.commands()
        assert len(commands + finder.commands(is_final=True)) == repeats, [one.id for one in order]


def model(name, parent, start, end):
    return Span("t", name, name, "app", start, end - start, parent, model="small")


def failed(one):
    return replace(one, error="down")


FIRST, SECOND = span("a", "x", 2, 3, "pay"), span("b", "y", 8, 9, "pay")
AGENTS = span("x", "r", 1, 4), span("y", "r", 5, 10)


@pytest.mark.parametrize(
    ("spans", "repeats"),
    [
        pytest.param([FIRST, AGENTS[0], model("m", "y", 6, 7), SECOND, AGENTS[1]], 0, id="a model decides"),
        pytest.param([FIRST, AGENTS[0], SECOND, model("y", "r", 5, 10)], 0, id="a call inside the model's span"),
        pytest.param(
            [FIRST, AGENTS[0], model("m", "y", 6, 7), SECOND, AGENTS[1], failed(span("r", "", 0, 11))],
            0,
            id="a failure around both calls",
        ),
        pytest.param([FIRST, AGENTS[0], SECOND, AGENTS[1]], 1, id="no model"),
        pytest.param([model("m", "a", 2, 3), FIRST, AGENTS[0], SECOND, AGENTS[1]], 1, id="the tool's own model"),
        pytest.param([failed(FIRST), AGENTS[0], model("m", "y", 6, 7), SECOND, AGENTS[1]], 1, id="a failed call"),
        pytest.param([FIRST, model("m", "y", 6, 7), SECOND, AGENTS[1], failed(AGENTS[0])], 1, id="a failed agent"),
        pytest.param([FIRST, SECOND], 1, id="parents that never arrive"),
    ],
)
def test_a_repetition_is_intended_if_a_model_saw_the_first_call_succeed(spans, repeats):
    finder, commands = RepeatFinder(), []
    for one in spans:
        finder.add(one, CALL if one.tool else None)
        commands += finder.commands()
    assert len(commands + finder.commands(is_final=True)) == repeats


@pytest.mark.parametrize(
    ("error", "repeats"), [("", 0), ("card declined", 0), ("timeout must be an integer", 0), ("ReadTimeout", 1)]
)
def test_another_trace_repeats_a_call_only_after_an_unknown_outcome(error, repeats):
    finder = RepeatFinder()
    finder.add(Span("t", "a", "a", "app", 1, 1, tool="pay", error=error), CALL)
    finder.add(Span("u", "b", "b", "app", 5, 1, tool="pay"), CALL)
    assert len(finder.commands()) == repeats
