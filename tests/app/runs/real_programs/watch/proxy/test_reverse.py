"""The HTTP proxy passes requests, bodies and streams unchanged, unless a fault applies."""

import asyncio
import gzip
import json

import aiohttp
import pytest
from aiohttp import web

from app.base.config.watch_limits import MAX_MESSAGE_BYTES
from app.entry.commandline.cli import main
from app.runs.real_programs.watch.listener import Listener
from app.runs.real_programs.watch.proxy.upstream import Upstream
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.processes import until
from tests.support.watching import anomalies, http_proxy, tool_call

STREAM_CALL = {"jsonrpc": "2.0", "id": 1, "method": "SendStreamingMessage", "params": {"message": {"messageId": "m"}}}
EVENTS = [
    b'data: {"jsonrpc":"2.0", "id":1,"result":{"statusUpdate":{"status":{"state":"%s"}}}}\r\n\r\n' % state
    for state in (b"TASK_STATE_SUBMITTED", b"TASK_STATE_WORKING", b"TASK_STATE_COMPLETED")
]


class Server:
    def __init__(self):
        self.listener = Listener(self.handle, 0)
        self.requests = []

    async def handle(self, request):
        body = await request.content.read()
        self.requests.append((request, body))
        if request.path == "/.well-known/agent-card.json":
            interfaces = [{"url": f"http://localhost:{self.listener.port}/a2a"}, {"url": "https://other.example/"}]
            return web.json_response({"name": "a", "skills": [], "supportedInterfaces": interfaces})
        if request.path == "/moved":
            return web.Response(status=307, headers={"Location": f"{self.listener.url}/mcp"})
        if request.path == "/large":
            return web.Response(body=b"x" * (MAX_MESSAGE_BYTES + 1))
        if request.path in ("/stream", "/broken"):
            return await self.stream(request)
        reply = b'{"jsonrpc": "2.0",  "id": %d, "result": {"content": %s}}' % (json.loads(body)["id"], body)
        if request.path == "/gzip":
            return web.Response(body=gzip.compress(reply), headers={"Content-Encoding": "gzip"})
        return web.Response(body=reply, headers=[("Set-Cookie", "a=1"), ("Set-Cookie", "b=2")])

    async def stream(self, request):
        response = web.StreamResponse(headers={"Content-Type": "text/event-stream"})
        await response.prepare(request)
        await response.write(b"".join(EVENTS[: 1 if request.path == "/broken" else None]))
        if request.path == "/broken":
            request.transport.close()
        return response


@pytest.fixture
async def server():
    server = Server()
    await server.listener.open()
    yield server
    await server.listener.close()


async def fetch(url, body=None, **options):
    async with aiohttp.request("POST" if body else "GET", url, json=body, allow_redirects=False, **options) as response:
        return response, await response.read()


@pytest.mark.parametrize("path", ["/mcp?a=%2F", "/gzip", "/stream"])
async def test_traffic_is_unchanged(server, path):
    call = STREAM_CALL if path == "/stream" else tool_call(1, text="é")
    async with http_proxy(server.listener.url) as (url, run):
        direct, proxied = [
            await fetch(origin + path, call, headers={"X-A": "1"}) for origin in (server.listener.url, url)
        ]
    assert direct[1] == proxied[1]
    assert direct[0].headers.getall("Set-Cookie", ()) == proxied[0].headers.getall("Set-Cookie", ())
    first, second = [(one.raw_path, set(one.headers) - {"Connection"}, one.host, body) for one, body in server.requests]
    assert first == second
    assert run.sim.metrics()["latency_p50"] is not None and anomalies(run.sim) == []


async def test_a_fault_answers_with_the_chosen_status_and_retry_after_once(server):
    async with http_proxy(server.listener.url, "fault fail status=429 retry-after=5 count=1") as (url, run):
        (refused, body), (passed, _) = [await fetch(f"{url}/mcp", tool_call(number)) for number in (1, 2)]
    assert (refused.status, refused.headers["Retry-After"], json.loads(body)["id"]) == (429, "5", 1)
    assert passed.status == 200 and len(server.requests) == 1
    first, retry = run.sim.calls.rows
    assert (first.outcome, first.fault, retry.attempt) == ("HTTP 429", "error injected", 2)
    assert first.messages[-1].headers["retry-after"] == "5"


async def test_a_call_has_its_status_its_harmless_headers_and_each_event(server):
    async with http_proxy(server.listener.url) as (url, run):
        await fetch(f"{url}/stream", STREAM_CALL, headers={"Accept": "text/event-stream", "X-Id": "hunter2"})
    (row,) = run.sim.calls.rows
    request, response, *events = row.messages
    assert (request.headers["accept"], request.headers["x-id"]) == ("text/event-stream", "[redacted]")
    assert (response.headers[":status"], response.headers["content-type"]) == ("200", "text/event-stream")
    assert [json.loads(event.body) for event in events] == [json.loads(event[5:]) for event in EVENTS]
    assert (row.status, row.outcome) == ("ok", "completed")


async def test_a_recording_has_no_credentials_and_verifies(server, tmp_path):
    file = tmp_path / "run.swarm"
    async with http_proxy(server.listener.url, "fault duplicate", str(file)) as (url, _):
        call = tool_call(1, password="hunter2a", note="hunter2b", city="Oslo")
        await fetch(f"{url}/mcp?x=hunter2c", call, headers={"Authorization": "Bearer hunter2b", "X-Id": "hunter2d"})
        await until(lambda: len(server.requests) == 2)
    assert "hunter2" not in file.read_text() and "Oslo" in file.read_text()
    assert main(["replay", "--verify", str(file)]) == 0


@pytest.mark.integration
async def test_findings_and_exports_have_no_credentials(server, tmp_path, capsys):
    file = tmp_path / "run.swarm"
    async with http_proxy(server.listener.url, "fault duplicate", str(file)) as (url, _):
        await fetch(f"{url}/mcp", tool_call(1, text=json.dumps({"credentials": {"key": "hunter2"}, "city": "Oslo"})))
        await until(lambda: len(server.requests) == 2)
    assert main(["analyze", "--json", str(file)]) == 0
    for kind in ("jsonl", "csv", "shiviz", "mermaid", "plantuml"):
        assert main(["export", str(file), "--to", kind, "-o", str(tmp_path / kind)]) == 0
    written = capsys.readouterr().out + "".join(path.read_text() for path in tmp_path.iterdir())
    assert "hunter2" not in written and "Oslo" in (tmp_path / "jsonl").read_text()


@pytest.mark.parametrize(
    ("fault", "events", "expected"),
    [
        ("drop replies skip=2", [0, 1], ["stream-ended-early"]),
        ("drop replies skip=1 count=1", [0, 2], []),
        ("duplicate replies count=1", [0, 0, 1, 2], []),
        ("delay 30ms replies count=1", [0, 1, 2], []),
    ],
)
async def test_faults_apply_to_single_events(server, fault, events, expected):
    async with http_proxy(server.listener.url, f"fault {fault}") as (url, run):
        _, body = await fetch(f"{url}/stream", STREAM_CALL)
    assert body == b"".join(EVENTS[index] for index in events) and anomalies(run.sim) == expected


async def test_a_failed_event_ends_the_stream_with_an_error(server):
    async with http_proxy(server.listener.url, "fault fail replies skip=1") as (url, _):
        _, body = await fetch(f"{url}/stream", STREAM_CALL)
    assert body.startswith(EVENTS[0]) and body.count(b"data:") == 2 and b'"code":-32603' in body


async def test_a_broken_stream_is_broken_for_the_client_too(server):
    async with http_proxy(server.listener.url) as (url, run):
        with pytest.raises(aiohttp.ClientPayloadError):
            await fetch(f"{url}/broken", STREAM_CALL)
    assert anomalies(run.sim) == ["stream-ended-early"]


@pytest.mark.parametrize(("fault", "repair"), [("fault drop replies", "fault off"), ("freeze server", "thaw server")])
async def test_a_retry_after_a_timeout_runs_the_tool_twice(server, fault, repair):
    async with http_proxy(server.listener.url, fault) as (url, run):
        first = asyncio.create_task(fetch(f"{url}/mcp", tool_call(1)))
        await until(lambda: run.sim.metrics()["faults" if "drop" in fault else "calls"])
        assert not first.done()
        first.cancel()
        await until(lambda: run.sim.metrics()["unanswered_calls"])
        run.apply(*read_script(repair, find("watch-http")))
        await fetch(f"{url}/mcp", tool_call(2))
        await until(lambda: len(server.requests) == 2)
    assert anomalies(run.sim)[-2:] == ["no-reply", "repeated-execution"]


async def test_a_failed_request_is_answered_by_the_proxy(server):
    async with http_proxy(server.listener.url, "fault fail") as (url, _):
        assert json.loads((await fetch(url, tool_call(7)))[1])["id"] == 7
        assert (await fetch(f"{url}/tasks/1"))[0].status == 503
    assert not server.requests


async def test_cards_and_redirects_lead_back_to_the_proxy(server):
    async with http_proxy(server.listener.url) as (url, run):
        card = json.loads((await fetch(f"{url}/.well-known/agent-card.json"))[1])
        assert [one["url"] for one in card["supportedInterfaces"]] == [f"{url}/a2a", "https://other.example/"]
        assert (await fetch(f"{url}/moved", tool_call(1)))[0].headers["Location"] == f"{url}/mcp"
        await fetch(f"{url}/mcp", tool_call(1))
    assert "card-bypasses-proxy" in [one["kind"] for one in run.sim.result_tables()["blind_spots"]]
    assert anomalies(run.sim) == []


@pytest.mark.integration
async def test_a_large_request_is_refused_and_a_large_response_passes(server):
    async with http_proxy(server.listener.url) as (url, _):
        assert len((await fetch(f"{url}/large"))[1]) == MAX_MESSAGE_BYTES + 1
        assert (await fetch(url, ["x" * MAX_MESSAGE_BYTES]))[0].status == 413


async def test_a_stopped_upstream_gives_a_bad_gateway(server):
    async with http_proxy(server.listener.url) as (url, run):
        await server.listener.close()
        assert (await fetch(url, tool_call(1)))[0].status == 502
    assert anomalies(run.sim) == ["no-reply"]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/", "/a?k=1"),
        ("/a/b", "/a/b?k=1"),
        ("//other.example/", "//other.example/?k=1"),
        ("/.well-known/agent-card.json", "/a/.well-known/agent-card.json?k=1"),
    ],
)
def test_every_path_leads_to_the_upstream(path, expected):
    assert Upstream("http://me:pw@localhost:1/a?k=1").url_for(path, "") == f"http://localhost:1{expected}"


def test_an_invalid_upstream_is_refused_without_being_shown(capsys):
    assert main(["watch", "http", "--upstream", "me:hunter2@localhost", "--port", "0"]) == 2
    error = capsys.readouterr().err
    assert "must be an http or https URL" in error and "hunter2" not in error


def test_the_proxy_stops_at_its_time_limit(capsys):
    upstream = "http://127.0.0.1:1"  # never contacted, because no request arrives
    assert main(["watch", "http", "--upstream", upstream, "--port", "0", "--json", "--time-limit", "50ms"]) == 0
    assert json.loads(capsys.readouterr().out)["time"] >= 0.05
