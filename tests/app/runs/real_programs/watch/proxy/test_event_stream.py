"""A stream that its client resumes has not ended early, and the sessions of MCP's old transport stay apart."""

import asyncio
import json
from contextlib import asynccontextmanager

import aiohttp
import pytest
from aiohttp import web

from app.runs.real_programs.watch.listener import Listener
from tests.support.watching import anomalies, http_proxy, tool_call

RESULT = {"jsonrpc": "2.0", "id": 1, "result": {"content": []}}
EVENT_STREAM = {"Content-Type": "text/event-stream"}


def event(value, event_id=""):
    return (f"id: {event_id}\n" if event_id else "") + f"data: {json.dumps(value) if value else ''}\n\n"


@asynccontextmanager
async def proxied(handle):
    """Yield a client of a proxy in front of `handle`, and the proxy's run."""
    listener = Listener(handle, 0)
    await listener.open()
    try:
        async with http_proxy(listener.url) as (url, run), aiohttp.ClientSession(url) as client:
            yield client, run
    finally:
        await listener.close()


def answering(*streams):
    remaining = list(streams)

    async def handle(request):
        return web.Response(text=remaining.pop(0), headers=EVENT_STREAM)

    return handle


@pytest.mark.parametrize(
    ("resumptions", "expected"),
    [
        ([("a", "1"), ("a", "2")], []),
        ([("a", "1")], ["stream-ended-early"]),
        ([("b", "1"), ("b", "2")], ["stream-ended-early"]),
        ([], ["stream-ended-early"]),
    ],
)
async def test_an_mcp_stream_is_complete_if_its_client_resumes_it_to_the_end(resumptions, expected):
    async with proxied(answering(event(None, "1"), event(None, "2"), event(RESULT, "3"))) as (client, run):
        await (await client.post("/mcp", json=tool_call(1), headers={"Mcp-Session-Id": "a"})).read()
        for session, last in resumptions:
            await (await client.get("/mcp", headers={"Mcp-Session-Id": session, "Last-Event-ID": last})).read()
        assert anomalies(run.sim) == []
    assert anomalies(run.sim) == expected


@pytest.mark.parametrize(("event_id", "version"), [("", "2025-11-25"), ("1", "2026-07-28")])
async def test_a_stream_that_cannot_be_resumed_is_reported_at_once(event_id, version):
    call = tool_call(1)
    call["params"]["_meta"] = {"io.modelcontextprotocol/protocolVersion": version}
    async with proxied(answering(event(None, event_id))) as (client, run):
        await (await client.post("/mcp", json=call)).read()
        assert anomalies(run.sim) == ["stream-ended-early"]


@pytest.mark.parametrize(("task", "expected"), [("t1", []), ("t2", ["stream-ended-early"])])
async def test_an_a2a_stream_is_resumed_by_a_subscription_to_its_task(task, expected):
    working = {"task": {"id": "t1", "status": {"state": "working"}}}
    completed = {"task": {"id": task, "status": {"state": "completed"}}}
    async with proxied(answering(event(working), event(completed))) as (client, run):
        await (await client.post("/message:stream", json={"message": {"messageId": "m"}})).read()
        await (await client.get(f"/tasks/{task}:subscribe")).read()
    assert anomalies(run.sim) == expected


async def test_clients_of_the_old_transport_post_to_the_proxy_and_keep_their_own_ids():
    streams = []

    async def handle(request):
        if request.method == "POST":
            return web.Response(status=202)
        streams.append(stream := web.StreamResponse(headers=EVENT_STREAM))
        await stream.prepare(request)
        await stream.write(f"event: endpoint\ndata: http://{request.host}/post?s=hunter2{len(streams)}\n\n".encode())
        return await asyncio.Future()  # until the proxy disconnects

    async with proxied(handle) as (client, run):
        responses = [await client.get("/sse") for _ in range(2)]
        for response in responses:
            endpoint = (await response.content.readuntil(b"\n\n")).split()[-1].decode()
            assert endpoint.startswith(f"{response.url.origin()}/post?s=")
            await client.post(endpoint.removeprefix(str(response.url.origin())), json=tool_call(1))
        for stream, response in zip(streams, responses, strict=True):
            await stream.write(event(RESULT).encode())
            await response.content.readuntil(b"\n\n")
    assert anomalies(run.sim) == [] and "hunter2" not in "".join(run.sim.commands)
