"""The receiver accepts OTLP in JSON and protobuf, and refuses anything else with a reason."""

import gzip
import json

import aiohttp
import pytest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

from app.base.config.watch_limits import MAX_MESSAGE_BYTES, HistoryBudget
from app.runs.live.session import Session
from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.otlp.source import OtlpSource
from app.runs.real_programs.watch.redaction import Redactor
from app.ui.application import SwarmscopeApp
from engine.base.duration import SECOND
from scenarios.real_programs.otlp.spans import receiver_of
from tests.support.app import screen_text
from tests.support.observing import messages_leading_to, served
from tests.support.processes import until
from tests.support.watching import calls_in

# Protobuf warns of an id whose base64 is not URL-safe.
pytestmark = pytest.mark.filterwarnings("error::FutureWarning")

TRACE = "5B8EFFF798038103D269B633813FC60C"
JSON = {"Content-Type": "application/json"}
PROTOBUF = {"Content-Type": "application/x-protobuf"}


def span(number, parent=0, attributes=None, **fields):
    return {
        "traceId": TRACE,
        "spanId": f"{number:016x}",
        "parentSpanId": f"{parent:016x}" if parent else "",
        "name": f"step {number}",
        "startTimeUnixNano": str(number * 10**6),
        "endTimeUnixNano": 10**9,
        "attributes": [{"key": key, "value": {"stringValue": value}} for key, value in (attributes or {}).items()],
        **fields,
    }


def export(*spans):
    resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]}
    return json.dumps({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}], "x": 1}).encode()


def new_source():
    return OtlpSource(Redactor(), 0, "127.0.0.1", (), 60 * SECOND)


async def post(run, body, headers=JSON, path="/v1/traces"):
    url = receiver_of(run.sim).endpoint.replace("/v1/traces", path)
    async with aiohttp.request("POST", url, data=body, headers=headers) as response:
        return response.status, await response.read()


@pytest.fixture
async def run():
    async with served("watch-otlp", {}, new_source()) as run:
        yield run


async def test_children_are_shown_at_once_and_traced_when_their_parents_arrive(run):
    sim = run.sim
    child = export(span(2, 1, {"gen_ai.tool.name": "search"}, status={"code": 2, "message": "down"}))
    assert await post(run, gzip.compress(child), {**JSON, "Content-Encoding": "gzip"}) == (200, b"{}")
    assert [(row.name, row.remarks) for row in calls_in(sim).rows] == [("step 2", ["parent not received"])]
    await post(run, child)  # a retry
    await post(run, export(span(1, 0, {"gen_ai.agent.name": "planner"})))
    root, leaf = calls_in(sim).rows
    assert (root.status, leaf.depth, leaf.caller, leaf.status, leaf.result) == ("ok", 1, "planner", "error", "down")
    assert messages_leading_to(sim, leaf.event) == [("external", "planner"), ("planner", "search")]
    assert [sim.metrics()[name] for name in ("spans", "calls", "errors")] == [2, 2, 1]


def open_inference(kind, **attributes):
    return {"openinference.span.kind": kind, **{name.replace("__", "."): one for name, one in attributes.items()}}


async def test_open_inference_spans_are_calls_of_agents_models_and_tools(run):
    model = span(2, 1, open_inference("LLM", llm__model_name="small", llm__tools__0__tool__name="pay"))
    counts = {"prompt": 10, "completion": 5, "total": 15}
    model["attributes"] += [{"key": f"llm.token_count.{name}", "value": {"intValue": n}} for name, n in counts.items()]
    tools = [
        span(number, 3, open_inference("TOOL", tool__name="pay", input__value=arguments))
        for number, arguments in ((4, '{"a": 1, "b": 2}'), (5, '{"a": 2, "b": 2}'), (6, '{"b":2,"a":1}'))
    ]
    others = [span(3, 1, open_inference("CHAIN")), span(7, 1, open_inference("EMBEDDING", embedding__model_name="e"))]
    await post(run, export(model, *tools, *others, span(1, 0, open_inference("AGENT", agent__name="planner"))))
    assert [run.sim.metrics()[name] for name in ("calls", "tool_calls", "repeated_tool_calls", "tokens")] == [
        6,
        3,
        1,
        15,
    ]
    roles = {agent.name: agent.role for agent in run.sim.agents}
    assert roles.items() >= {"planner": "agent", "small": "model", "e": "model", "pay": "tool"}.items()


@pytest.mark.parametrize(("arguments", "parents"), [("__REDACTED__", (1, 1)), ("5", (3, 1)), ("5", (1, 2))])
async def test_hidden_arguments_and_a_call_that_is_reported_twice_are_not_repeats(run, arguments, parents):
    tool = open_inference("TOOL", tool__name="pay", input__value=arguments)
    await post(run, export(span(2, parents[0], tool), span(3, parents[1], tool), span(1)))
    assert run.sim.metrics()["repeated_tool_calls"] == 0 and run.sim.metrics()["spans"] == 3


async def test_only_a_tool_call_with_the_same_arguments_is_a_repeat(run):
    calls = [{"gen_ai.tool.name": "pay", "gen_ai.tool.call.arguments": amount} for amount in ("1", "2", "1")]
    await post(run, export(*[span(number, 9, call) for number, call in enumerate(calls, 1)]))
    assert [problem["span"] for problem in run.sim.result_tables()["problems"]] == [f"{3:016x}"]
    retry, first = calls_in(run.sim).open(run.sim.calls.rows[2].key)
    assert (retry.attempt, retry.arguments, first.name) == (2, "1", "step 1")


def tool(call_id="", arguments=""):
    return {"gen_ai.tool.name": "pay", "gen_ai.tool.call.id": call_id, "gen_ai.tool.call.arguments": arguments}


@pytest.mark.parametrize(
    ("first", "second", "has_new_turn", "repeats"),
    [
        (tool("call_0", "1"), tool("call_0", "2"), False, 0),
        (tool("call_0", "1"), tool("call_1", "1"), False, 1),
        (tool("call_0", "1"), tool("call_1", "1"), True, 0),
        (tool("call_0"), tool("call_0"), False, 1),
        (tool("call_0"), tool("call_0"), True, 0),
        (tool("call_Zq81x7Kd02mPv5Lr"), tool("call_Zq81x7Kd02mPv5Lr", "1"), True, 1),
    ],
)
async def test_a_call_id_marks_a_repeat_unless_it_was_used_anew(run, first, second, has_new_turn, repeats):
    turn = [span(3, 1, {"gen_ai.request.model": "m"})] * has_new_turn
    await post(run, export(span(2, 1, first), span(4, 1, second), *turn))
    assert run.sim.metrics()["repeated_tool_calls"] == repeats


async def test_the_earlier_names_of_token_counts_are_read(run):
    model = span(1, 0, {"gen_ai.request.model": "m"})
    counts = {"prompt_tokens": 70, "completion_tokens": 30}
    model["attributes"] += [{"key": f"gen_ai.usage.{name}", "value": {"intValue": n}} for name, n in counts.items()]
    await post(run, export(model))
    assert run.sim.metrics()["tokens"] == 100


async def test_an_opened_span_has_its_whole_attributes_and_its_events(run):
    prompt = "word " * 300
    event = {
        "name": "exception",
        "timeUnixNano": str(5 * 10**6),
        "attributes": span(1, 0, {"token": "hunter2"})["attributes"],
    }
    await post(run, export(span(1, 0, {"input.value": prompt}, events=[event])))
    attributes, exception, _ = calls_in(run.sim).open(run.sim.calls.rows[0].key).row.messages
    assert json.loads(attributes.body) == {"input.value": prompt} and not attributes.is_cut
    assert (exception.time - attributes.time, exception.body) == (4000, {"token": "[redacted]"})


async def test_spans_stop_waiting_when_the_run_ends(run):
    await post(run, export(span(2, 1, {"gen_ai.tool.name": "search"})))
    assert run.sim.metrics()["calls"] == 0
    run.finish()
    assert run.sim.metrics()["calls"] == 1


async def test_credentials_are_redacted(run):
    attributes = {"db.password": "hunter2", "gen_ai.tool.call.arguments": '{"api_key": "k-123456", "city": "Oslo"}'}
    leaking = span(1, 0, attributes, name="login hunter2", status={"code": 2, "message": "bad key from-header"})
    await post(run, export(leaking), {**JSON, "X-Api-Key": "from-header"})
    text = "\n".join(run.sim.commands)
    assert "Oslo" in text and not [secret for secret in ("hunter2", "k-123456", "from-header") if secret in text]


@pytest.mark.parametrize(
    ("body", "headers", "status", "reason"),
    [
        (b"{", JSON, 400, "in JSON"),
        (b"[]", JSON, 400, "in JSON"),
        (b'{"resourceSpans": [7]}', JSON, 400, "in JSON"),
        (export(span(1, traceId="W47/95gDgQPSabYzgT/GDA==")), JSON, 400, "not hexadecimal"),
        (b"\xff\xff", PROTOBUF, 400, "in protobuf"),
        (b"{}", {**JSON, "Content-Encoding": "gzip"}, 400, "not valid gzip"),
        (b"{}", {**JSON, "Content-Encoding": "br"}, 415, "gzip"),
        (b"{}", {"Content-Type": "text/plain"}, 415, "Content-Type"),
        (b"{}", {**JSON, "Origin": "https://example.com"}, 403, "Origin"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
async def test_invalid_requests_are_refused(run, body, headers, status, reason):
    found, answer = await post(run, body, headers)
    assert found == status and reason.encode() in answer
    assert run.sim.metrics()["spans"] == 0


@pytest.mark.integration(everywhere=True)
async def test_the_size_limit_applies_after_decompression(run):
    body = gzip.compress(b" " * 1_000_000) * (MAX_MESSAGE_BYTES // 1_000_000 + 1)
    assert (await post(run, body, {**JSON, "Content-Encoding": "gzip"}))[0] == 413


async def test_other_signals_are_reported_once(run):
    assert [(await post(run, b"", PROTOBUF, path))[0] for path in ("/v1/logs", "/v1/metrics")] == [404, 404]
    assert sum(["only traces are accepted" in command for command in run.sim.commands]) == 1


async def test_spans_without_valid_ids_are_rejected_and_the_others_kept(run):
    _, answer = await post(run, export(span(1), span(2, spanId="12")))
    assert json.loads(answer)["partialSuccess"]["rejectedSpans"] == "1"
    request = ExportTraceServiceRequest()
    request.resource_spans.add().scope_spans.add().spans.add(trace_id=b"t" * 16, span_id=b"s" * 8)
    assert await post(run, request.SerializeToString(), PROTOBUF) == (200, b"")
    assert [row["callee"] for row in run.sim.result_tables()["calls"]] == ["shop", "unknown_service"]


@pytest.mark.integration
async def test_a_full_history_drops_the_oldest_spans():
    source = new_source()
    source.budget = HistoryBudget(entries=20)
    async with served("watch-otlp", {}, source) as run:
        await post(run, export(*map(span, range(1, 9))))
        await until(lambda: run.start_commands)
        await post(run, export(span(9, 8, {"gen_ai.tool.name": "search"})))
    assert run.sim.metrics()["spans"] == 9 and "4 older rows" in run.sim.warnings[0]
    assert [row.depth for row in run.sim.calls.rows] == [0, 0, 0, 0, 1]
    assert [row["calls"] for row in run.sim.result_tables()["calls"]] == [8, 1]


@pytest.mark.integration
async def test_fault_keys_are_not_offered_and_say_that_they_need_a_proxy():
    run = launch_real_time("watch-otlp", {}, 0, (), new_source(), is_headless=False)
    app = SwarmscopeApp(Session("watch-otlp", {}, 0, real_time=run))
    async with app.run_test(size=(80, 24)) as pilot:
        await until(lambda: run.sim.commands)
        await post(run, export(span(1), span(2, 1, {"gen_ai.tool.name": "[bold]x\x1b"})))
        footer = screen_text(app).splitlines()[-1]
        assert "Actions" in footer and not any(
            label in footer for label in ("Crash", "Restart", "Partition", "Heal", "Stderr")
        )
        for key in "crphlb":
            app.clear_notifications()
            await pilot.press(key)
            await until(lambda: any("need a proxy" in notice.message for notice in app._notifications))
        await pilot.press("backspace")
        await until(lambda: any("Cannot undo" in notice.message for notice in app._notifications))
        await pilot.press("ctrl+p")
        await until(lambda: hasattr(app.screen, "entries"))
        offered = {entry.title.split()[0] for entry in app.screen.entries if entry.group}
        assert "Inspect" in offered and not offered & {"Crash", "Freeze", "Make", "Add", "Undo", "Change"}
    assert not app.errors and run.error is None and not run.sim.user_commands


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        ({"stringValue": "placed \ud83c"}, "placed \ufffd"),
        ({"intValue": 1e21}, "1e+21"),
        ({"doubleValue": float("nan")}, "NaN"),
    ],
)
async def test_an_invalid_value_does_not_lose_its_batch(run, value, shown):
    odd = span(2) | {"attributes": [{"key": "preview", "value": value}]}
    assert await post(run, export(span(1), odd)) == (200, b"{}")
    assert [row.messages[0].body for row in run.sim.calls.rows] == ["", {"preview": shown}]


async def test_invalid_utf8_in_protobuf_does_not_lose_its_batch(run):
    spans = [{"trace_id": bytes(16), "span_id": bytes([n] * 8), "name": name} for n, name in ((1, "a"), (2, "b ### #"))]
    data = ExportTraceServiceRequest(resource_spans=[{"scope_spans": [{"spans": spans}]}]).SerializeToString()
    assert (await post(run, data.replace(b"### #", b"\xed\xa0\xbc \xe9"), PROTOBUF))[0] == 200
    assert [row.name for row in run.sim.calls.rows] == ["a", "b \ufffd ?"]


@pytest.mark.parametrize(("header", "remedy"), [("Host", "localhost"), ("Origin", "--allow-origin")])
async def test_a_forbidden_request_is_a_blind_spot(run, header, remedy):
    assert (await post(run, export(span(1)), JSON | {header: "agents.test"}))[0] == 403
    [spot] = run.sim.result_tables()["blind_spots"]
    assert spot["kind"] == "refused-spans" and header in spot["text"] and remedy in spot["remedy"]
