"""The spans of real agent frameworks give the agents, calls, failures and tokens that the programs recorded."""

import json
from collections import Counter

import aiohttp
import pytest

from app.runs.real_programs.watch.otlp.source import OtlpSource
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.duration import SECOND
from scenarios.real_programs.otlp.spans import receiver_of
from tests.support.frameworks.capture import CAPTURES, SETUPS
from tests.support.observing import served
from tests.support.paths import ROOT
from tests.support.watching import anomalies, calls_in
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.calls.navigation import CallWindow

pytestmark = pytest.mark.integration

ORDERS = {
    "one by one": lambda spans: [[span] for span in spans],
    "one request, parents first": lambda spans: [spans[::-1]],
}


def read(name):
    head, *spans = map(json.loads, (CAPTURES / f"{name}.jsonl").read_text(encoding="utf-8").splitlines())
    return head, spans


async def replay(batches, library=""):
    resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]}
    source = OtlpSource(Redactor(), 0, "127.0.0.1", (), 60 * SECOND)
    async with served("watch-otlp", {}, source) as run, aiohttp.ClientSession(raise_for_status=True) as session:
        for spans in batches:
            export = {
                "resourceSpans": [{"resource": resource, "scopeSpans": [{"scope": {"name": library}, "spans": spans}]}]
            }
            await session.post(receiver_of(run.sim).endpoint, json=export)
        run.finish()
    return run.sim


def calls_of(sim, role):
    rows = sim.result_tables()["calls"]
    return Counter({(row["caller"], row["callee"]): row["calls"] for row in rows if row["role"] == role})


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("name", SETUPS)
async def test_a_capture_agrees_with_the_record_of_its_program(name, order):
    head, spans = read(name)
    library = "gcp.vertex.agent" if name.startswith("adk") else ""  # the captures omit the scope
    record, sim = head["record"], await replay(ORDERS[order](spans), library)
    metrics, tables = sim.metrics(), sim.result_tables()
    assert [agent.name for agent in sim.agents if agent.role == "agent"] == record["agents"]
    assert calls_of(sim, "agent") == Counter([("external", "triage"), *map(tuple, record["hand_offs"])])
    assert calls_of(sim, "tool") == Counter(map(tuple, record["tool_calls"]))
    assert [metrics[key] for key in ("hand_offs", "tool_calls", "errors")] == [
        len(record[key]) for key in ("hand_offs", "tool_calls", "failures")
    ]
    assert metrics["tokens"] == record["tokens"]
    failed = [one["text"].partition(" failed: ")[0].split()[-1] for one in tables["problems"] if one["kind"] == "error"]
    assert failed == record["failures"] and anomalies(sim).count("span-failed") == len(failed)
    if name == "adk":
        (spot,) = tables["blind_spots"]
        assert spot["kind"] == "no-arguments" and "CAPTURE_MESSAGE_CONTENT=SPAN_ONLY" in spot["remedy"]
    else:
        assert (metrics["repeated_tool_calls"], tables["blind_spots"]) == (1, [])


async def test_the_list_folds_internal_spans_until_their_agent_is_expanded():
    calls = calls_in(await replay([read("langgraph")[1]]))

    def outline(viewport):
        window = CallWindow(calls, viewport)
        return [(window.depth(index), row.name) for index, row in enumerate(window.rows)]

    triage = next(row.key for row in calls.rows if row.name == "triage" and not row.is_internal)
    assert outline(Viewport())[:4] == [(0, "triage"), (1, "Scripted"), (1, "transfer_to_billing"), (0, "billing")]
    assert outline(Viewport(unfolded=((triage, True),)))[:3] == [(0, "triage"), (1, "model"), (2, "Scripted")]
    assert outline(Viewport(unfolded=((triage, False),)))[:2] == [(0, "triage"), (0, "billing")]


@pytest.mark.parametrize("name", SETUPS)
def test_the_manual_names_the_captured_versions(name):
    manual = (ROOT / "docs" / "reference" / "opentelemetry.md").read_text(encoding="utf-8")
    assert all(f"`{package}` {version}" in manual for package, version in read(name)[0]["versions"].items())


def raw_span(number, name, attributes, **fields):
    pairs = [{"key": key, "value": {"stringValue": value}} for key, value in attributes.items()]
    return {"traceId": "1" * 32, "spanId": f"{number:016}", "name": name, "attributes": pairs, **fields}


@pytest.mark.parametrize(("library", "names_adk"), [("strands.telemetry.tracer", False), ("gcp.vertex.agent", True)])
async def test_blind_spots_name_missing_models_and_only_the_framework_in_use(library, names_adk):
    agent = raw_span(1, "a", {"gen_ai.operation.name": "invoke_agent", "gen_ai.agent.name": "a"})
    tool = raw_span(2, "execute_tool charge", {"gen_ai.operation.name": "execute_tool"}, parentSpanId=agent["spanId"])
    arguments, models = (await replay([[tool, agent]], library)).result_tables()["blind_spots"]
    assert (arguments["kind"], models["kind"]) == ("no-arguments", "no-models")
    assert ("ADK" in arguments["remedy"]) == names_adk


async def test_a_failure_names_its_tool_and_hides_generated_words():
    reason = "login rejected using Zq8Lw3Xn5Vb1"
    event = {"name": "exception", "attributes": [{"key": "exception.message", "value": {"stringValue": reason}}]}
    attributes = {"openinference.span.kind": "TOOL", "tool.name": "charge"}
    sim = await replay([[raw_span(1, "SimpleTool", attributes, status={"code": 2, "message": reason}, events=[event])]])
    assert [finding.message for finding in sim.findings()] == ["charge failed: login rejected using [redacted]."]
    assert "Zq8Lw3" not in "".join(sim.commands)
