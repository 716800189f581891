"""A failure counts once, in the span where it began."""

from itertools import permutations

import msgspec
import pytest

from app.runs.real_programs.watch.otlp.failures import FailureTracer
from engine.base.commands.vocabulary import ScenarioCommand
from scenarios.real_programs.otlp.spans import Span
from tests.support.observing import feed, new_sim


def span(name, parent, start, end, error=""):
    return Span("t", name, name, "app", start, end - start, parent, error=error)


def failures(spans):
    sim, tracer = new_sim("watch-otlp"), FailureTracer()
    feed(sim, [ScenarioCommand("span", (msgspec.json.encode(tracer.trace(one)).decode(),)) for one in spans])
    names = [problem["span"] for problem in sim.result_tables()["problems"]]
    assert sim.metrics()["errors"] == len(names)
    return names, [finding.evidence["name"] for finding in sim.findings()]


CHAIN = (span("tool", "turn", 3, 7, "down"), span("turn", "agent", 2, 8), span("agent", "", 1, 9, "run failed"))


@pytest.mark.parametrize("order", list(permutations(CHAIN)))
def test_the_order_of_arrival_does_not_matter(order):
    assert failures(order) == (["tool"], ["tool"])


@pytest.mark.parametrize(("error", "expected"), [("too many turns", ["tool", "agent"]), ("Error: down", ["tool"])])
def test_after_more_work_only_the_same_message_is_the_same_failure(error, expected):
    spans = [span("tool", "agent", 2, 3, "down"), span("model", "agent", 4, 5), span("agent", "", 1, 9, error)]
    assert failures(spans) == (expected, expected)
