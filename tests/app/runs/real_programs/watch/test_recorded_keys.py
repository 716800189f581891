"""A generated key in any string of any kind of message reaches neither the recording nor an export."""

import asyncio
import hashlib
import json
import re

import aiohttp
import pytest
from aiohttp import web

from app.entry.commandline.cli import main
from app.runs.export.request import FORMATS
from app.runs.real_programs.watch.listener import Listener
from app.runs.real_programs.watch.otlp.source import OtlpSource
from app.runs.real_programs.watch.proxy.standard_error import StandardErrorBuffer
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.reader import StreamReader
from app.runs.real_programs.watch.redis_streams.snapshots import GroupSnapshot, LastDelivery, StreamSnapshot
from app.runs.real_programs.watch.redis_streams.source import RedisSource
from engine.base.duration import SECOND
from scenarios.real_programs.otlp.spans import receiver_of
from tests.support.observing import served
from tests.support.watching import Conversation, http_proxy

KEY_START = "Zq8Lw3X"
LONG = "word " * 1_000  # another process redacts what follows it


class Fixed(str):
    """A string that gets no key: a keyword of the protocol, or an id or a name that must stay readable."""


def identifier(kind):
    return Fixed(f"{kind}-7Kd02mPv5Lr9Xb4T")


def key_for(place):
    """Return a made-up key of 16 characters. Each place has its own, so that none is hidden for being known."""
    return KEY_START + hashlib.sha256(place.encode()).hexdigest()[:9]


def with_keys(value, place=""):
    """Return `value` with a key after each of its strings."""
    if isinstance(value, dict):
        return {name: with_keys(one, f"{place}.{name}") for name, one in value.items()}
    if isinstance(value, list):
        return [with_keys(one, f"{place}.{index}") for index, one in enumerate(value)]
    if not isinstance(value, str) or isinstance(value, Fixed):
        return value
    return f"{value} {key_for(place + value)}".strip()


def rpc(**members):
    return {"jsonrpc": Fixed("2.0"), **members}


def call(method, params, **reply):
    """Return a JSON-RPC request, and its reply with the `result` or the `error`."""
    return rpc(id=REQUEST, method=Fixed(method), params=params), rpc(id=REQUEST, **reply)


REQUEST, TASK, MESSAGE, TOOL, MODEL, AGENT = map(identifier, ("request", "task", "message", "tool", "model", "agent"))
DATA = {"id": "", "name": "", "model": "", "taskId": "", "tools": [{"name": ""}], "json": '{"note": "\\n'}
TEXT = {"type": Fixed("text"), "text": "Error: login rejected using"}
CONTENT = [TEXT, {"type": "resource_link", "uri": "file:///", "name": ""}, {"resource": {"text": "", "mimeType": ""}}]
TOOL_CALL = {"name": TOOL, "arguments": DATA, "_meta": {"progressToken": ""}}
PROGRAM = {"name": AGENT, "title": "", "version": ""}
QUESTION = {"method": "elicitation/create", "params": {"message": ""}}
MCP_CALLS = [
    call("initialize", {"clientInfo": PROGRAM}, result={"serverInfo": PROGRAM, "instructions": ""}),
    call("tools/list", {"cursor": ""}, result={"tools": [{"name": TOOL, "description": "", "inputSchema": DATA}]}),
    call("tools/call", TOOL_CALL, result={"content": CONTENT, "structuredContent": DATA}),
    call("tools/call", TOOL_CALL, result={"content": [{"text": LONG}, TEXT]}),
    call("tools/call", TOOL_CALL, result={"content": CONTENT, "isError": True}),
    call("tools/call", TOOL_CALL, error={"code": -32603, "message": "", "data": DATA}),
    call("tools/call", TOOL_CALL, result={"resultType": Fixed("input_required"), "inputRequests": {"a": QUESTION}}),
    call("tools/call", TOOL_CALL, result={"task": {"taskId": TASK, "status": Fixed("working"), "statusMessage": ""}}),
    call("tasks/get", {"taskId": TASK}, result={"taskId": TASK, "status": "unheard-of", "statusMessage": ""}),
    call("tasks/get", {"taskId": TASK}, result={"taskId": TASK, "status": Fixed("failed"), "statusMessage": ""}),
    call("resources/read", {"uri": "file:///"}, result={"contents": [{"uri": "", "text": ""}]}),
    call("prompts/get", {"name": "", "arguments": DATA}, result={"messages": [{"role": "", "content": TEXT}]}),
    call("completion/complete", {"argument": {"name": "", "value": ""}}, result={"completion": {"values": [""]}}),
    (rpc(id=REQUEST, method="unknown", params=DATA | {"id": 1, "taskId": 1, "tools": 1}), rpc(id=REQUEST, result="")),
]
SERVER_CALLS = [
    call("sampling/createMessage", {"messages": [{"content": TEXT}]}, result={"model": MODEL, "content": TEXT}),
    call("elicitation/create", {"message": "", "url": "https://a.example/"}, result={"content": DATA}),
]
NOTIFICATIONS = [
    rpc(method=Fixed("notifications/message"), params={"level": "", "logger": "", "data": DATA}),
    rpc(method=Fixed("notifications/progress"), params={"progressToken": "", "progress": 1, "message": ""}),
    rpc(method=Fixed("notifications/cancelled"), params={"requestId": REQUEST, "reason": ""}),
    rpc(method="unknown", params=[""]),
]
PARTS = [{"text": ""}, {"data": DATA}, {"url": "https://a.example/", "filename": ""}]
A2A_MESSAGE = {"messageId": MESSAGE, "contextId": "", "role": "", "parts": PARTS, "metadata": DATA}
ARTIFACT = {"artifactId": "", "name": "", "parts": PARTS}
STATUS = {"state": Fixed("TASK_STATE_WORKING"), "message": A2A_MESSAGE}
A2A_TASK = {"id": TASK, "contextId": "", "status": STATUS, "history": [A2A_MESSAGE], "artifacts": [ARTIFACT]}
A2A_EVENTS = [
    {"task": A2A_TASK},
    {"artifactUpdate": {"taskId": TASK, "artifact": ARTIFACT}},
    {"statusUpdate": {"taskId": TASK, "status": STATUS | {"state": Fixed("TASK_STATE_FAILED")}}},
]
CARD = {"name": AGENT, "description": "", "url": "https://a.example/", "skills": [{"id": "", "name": ""}]}
ACP_RUN = {"run_id": TASK, "agent_name": AGENT, "status": Fixed("completed"), "output": [{"parts": [{"content": ""}]}]}
EXCHANGES = [  # the path, the request, the status and the reply, which is a stream if it is a list
    *[("/mcp", request, 200, reply) for request, reply in MCP_CALLS],
    ("/mcp", MCP_CALLS[2][0], 200, [*NOTIFICATIONS, MCP_CALLS[2][1]]),
    ("/mcp", MCP_CALLS[2][0], 401, {"detail": ""}),
    ("/mcp", MCP_CALLS[2][0], 500, "Internal Server Error"),
    ("/mcp", NOTIFICATIONS[-1], 200, rpc(id=REQUEST, result={})),
    ("/", *call("SendMessage", {"message": A2A_MESSAGE})[:1], 200, rpc(id=REQUEST, result={"task": A2A_TASK})),
    ("/message:stream", {"message": A2A_MESSAGE}, 200, A2A_EVENTS),
    ("/.well-known/agent-card.json", None, 200, CARD),
    ("/runs", {"agent_name": AGENT, "input": [{"parts": [{"content": ""}]}]}, 200, ACP_RUN),
    (f"/hooks/{key_for('path')}?{key_for('parameter')}={key_for('value')}", [""], 200, ""),
]
HEADERS = {"User-Agent": "", "Accept": "", "Mcp-Name": "", "Server": "", "WWW-Authenticate": "Bearer", "X-Other": ""}


async def through_stdio(record):
    async with Conversation(record=record) as conversation:
        for sides, calls in ((("client", "server"), MCP_CALLS), (("server", "client"), SERVER_CALLS)):
            for number, messages in enumerate(calls):
                for side, message in zip(sides, messages, strict=True):
                    conversation.say(side, with_keys(message, f"{side}{number}"))
        for message in NOTIFICATIONS:
            conversation.say("server", with_keys(message))
        gateway = conversation.gateway
        gateway.record(gateway.observer.line("server", with_keys("starting").encode())[0])
        log = StandardErrorBuffer(gateway.observer.redactor)
        log.feed(with_keys("Traceback").encode())
        gateway.report_standard_error(*log.take(is_last=True))
        gateway.notify(" ".join(gateway.observer.redactor.arguments(with_keys(["", "--mode", "-c run"]))))
    return REQUEST, TASK, TOOL, MODEL, AGENT


async def through_http(record):
    async def answer(request):
        number = request.headers["X-Number"]
        _, _, status, reply = EXCHANGES[int(number)]
        reply, headers = with_keys(reply, f"reply{number}"), with_keys(HEADERS, "reply") | {key_for("header"): "1"}
        if isinstance(reply, list):
            text = "".join(f"data: {json.dumps(event)}\n\n" for event in reply)
            return web.Response(text=text, content_type="text/event-stream", headers=headers)
        respond = web.json_response if isinstance(reply, dict) else lambda text, **rest: web.Response(text=text, **rest)
        return respond(reply, status=status, headers=headers)

    server = Listener(answer, 0)
    await server.open()
    try:
        async with http_proxy(server.url, record=record) as (url, _), aiohttp.ClientSession(url) as client:
            for number, (path, body, status, _) in enumerate(EXCHANGES):
                options = {
                    "json": with_keys(body, str(number)),
                    "headers": with_keys(HEADERS) | {"X-Number": str(number)},
                }
                async with client.request("POST" if body else "GET", path, **options) as response:
                    await response.read()
                    assert response.status == status
    finally:
        await server.close()
    return REQUEST, TASK, MESSAGE, TOOL, AGENT


def attributes(values):
    return [{"key": Fixed(name), "value": {"stringValue": value}} for name, value in values.items()]


async def through_otlp(record):
    common = {"url.query": "appid=", "gen_ai.input.messages": '[{"content": "', "output.value": LONG}
    callees = [
        {"gen_ai.operation.name": Fixed("invoke_agent"), "gen_ai.agent.name": AGENT},
        {"gen_ai.operation.name": Fixed("chat"), "gen_ai.request.model": MODEL, "gen_ai.response.id": MESSAGE},
        {"gen_ai.tool.name": TOOL, "gen_ai.tool.call.id": REQUEST, "gen_ai.tool.call.arguments": "{"},
        {"gen_ai.operation.name": "unknown", "error.type": ""},
    ]
    spans = [
        {
            "traceId": Fixed("5b8efff798038103d269b633813fc60c"),
            "spanId": Fixed(f"5b8efff79803810{number}"),
            "name": "GET",
            "attributes": attributes(callee | common),
            "status": {"code": 2 * (number % 2), "message": ""},
            "events": [{"name": "retry", "attributes": attributes({"exception.message": "", "note": ""})}],
        }
        for number, callee in enumerate(callees)
    ]
    resource = {"attributes": attributes({"service.name": AGENT, "host.name": ""})}
    body = {"resourceSpans": [{"resource": resource, "scopeSpans": [{"scope": {"name": ""}, "spans": spans}]}]}
    source = OtlpSource(Redactor(), 0, "127.0.0.1", (), SECOND)
    async with served("watch-otlp", {}, source, record) as run:
        async with aiohttp.request("POST", receiver_of(run.sim).endpoint, json=with_keys(body)) as response:
            assert response.status == 200
        run.finish()
    return REQUEST, MESSAGE, TOOL, MODEL, AGENT, spans[0]["traceId"], spans[0]["spanId"]


async def through_redis(record):
    stream, group = (with_keys(name).encode() for name in ("jobs", "workers"))
    fields = {name.encode(): with_keys(name).encode() for name in ("id", "last_error", "name")} | {
        MESSAGE.encode(): b""
    }
    pending = {(1, 0): LastDelivery(AGENT.encode(), 1, 60_000)}
    groups = {group: GroupSnapshot((1, 0), 0, 1, {AGENT.encode(): 1}, pending)}

    async def poll(_):
        return {stream: StreamSnapshot(1, (1, 0), groups, {(1, 0): fields})}

    source = RedisSource("redis://localhost", Redactor(), keys=[stream])  # never contacted
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(StreamReader, "poll", poll)
        async with served("watch-redis", {}, source, record) as run:
            run.finish()
    return MESSAGE, AGENT


def exports_of(recording, capsys):
    """Yield the name and the text of each export. PNG and GIF show what the SVG does, and an exercise is refused."""
    for name in sorted(set(FORMATS) - {"png", "gif", "exercise"}):
        file = recording.with_name(f"export.{name}")
        assert main(["export", str(recording), "--to", name, "--out", str(file)]) == 0, capsys.readouterr().err
        yield name, file.read_bytes().decode(errors="replace")
    main(["analyze", str(recording), "--json"])
    yield "analyze", capsys.readouterr().out


@pytest.mark.integration
@pytest.mark.parametrize("source", [through_stdio, through_http, through_otlp, through_redis])
def test_no_file_has_a_key_and_the_recording_has_the_ids(source, tmp_path, capsys):
    recording = tmp_path / "run.swarm"
    identifiers = asyncio.run(source(recording))
    recorded = recording.read_text(encoding="utf-8")
    assert [one for one in identifiers if one not in recorded] == [] and "[redacted-" in recorded
    for name, text in (("recording", recorded), *exports_of(recording, capsys)):
        assert re.findall(rf"(?i).{{0,60}}{KEY_START}", text) == [], name
