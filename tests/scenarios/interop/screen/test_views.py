"""The decoded messages, the status line and the theory."""

import json
import re

import pytest

from engine.views.framing import Framer
from scenarios.interop.protocol.messages.envelopes import summarize
from tests.scenarios.interop.support import IDLE, run, traffic
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose


def test_the_decoders_recognize_every_message_of_a_run():
    summaries = [summarize(message) for _, _, message in traffic(run(loss=0.2))]
    assert {summary.protocol for summary in summaries} == {"mcp", "a2a", "acp", "anp"}
    assert {summary.kind for summary in summaries} == {"request", "notification", "response", "event"}


def test_the_details_of_a_message_have_its_description_and_json():
    sim = run("at 1s submit pay-invoice", **IDLE)
    diagram, latest = Framer(sim).main_view().zoomed_parts
    assert any(text.endswith("MCP tools/call charge_card") for text, _ in latest.lines)
    [call] = [passage for passage in diagram.passages if passage.kind == "call-tool"]
    _, (description, _), (body, _), *_ = sim.scenario.detail(sim, f"message {call.number}").lines
    assert description == "MCP tools/call charge_card"
    assert json.loads(body)["params"]["arguments"] == {"order": 1, "step": 1}


def test_the_labels_of_the_sequence_diagram_stand_apart():
    sim = run("at 1s submit translate", until=2, **IDLE)
    labels = text_lines(compose(Framer(sim).main_view().zoomed_parts, 119, 36))[1]
    assert len(labels.split()) > 2 and not re.search(r"[a-z] {1,2}[A-Z]", re.sub(r"\+\S+", "+", labels))


@pytest.mark.parametrize(
    ("script", "text"),
    [
        ("", "2 of 2 tasks completed · 4 tool calls, 4 executions"),
        ("at 0s byzantine tools drops-results", "4 tool calls, 8 executions · 4 repeated executions"),
        ("at 0s crash agent-3", "1 task waiting for an available agent with pay-invoice"),
    ],
)
def test_the_status_line_shows_the_most_important_fact(script, text):
    sim = run(script, until=10, tasks=2, deduplicate=False)
    assert max(sim.scenario.headlines(sim), key=lambda headline: headline.rank).texts[0] == text


@pytest.mark.parametrize(
    ("params", "script", "value", "drawn"),
    [
        ({"deduplicate": True, "loss": 0.2}, "", 1, 1),
        ({"loss": 0.2}, "at 0.5s submit translate", 1.25, 1.25),
        ({}, "at 0.5s loss 50%", None, 2),
        ({"loss": 1}, "", None, None),
        ({"timeout": 0.1}, "", None, None),
        ({}, "at 0.5s crash tools", None, None),
    ],
)
def test_the_theory_applies_only_to_uniform_loss(params, script, value, drawn):
    sim = run(script, until=1, **{"deduplicate": False, **params})
    theory = sim.scenario.theories(sim, {})["executions_per_call"]
    assert (theory.value, theory.drawn) == (value, drawn)
