"""The official MCP client and server work through the relay and the HTTP proxy, in both protocol generations."""

import asyncio
import json
import re
import subprocess
import sys
import tempfile
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from mcp import Client, MCPError, StdioServerParameters
from mcp.server.mcpserver import Context, MCPServer
from mcp.server.streamable_http import EventMessage, EventStore

from app.entry.commandline.cli import main
from tests.external import null_server, shop_server
from tests.external.node_programs import run_node
from tests.external.serving import serving
from tests.support.paths import ROOT
from tests.support.processes import until
from tests.support.watching import SWARMSCOPE, anomalies, http_proxy

SCRIPT = "fault drop replies tool=charge skip=1 count=1\nfault fail tool=total count=1"
VERSIONS = {"2026-07-28": "2026-07-28", "legacy": "2025-11-25"}  # by mode; the automatic mode has a timeout


@asynccontextmanager
async def over_stdio(recording):
    script = recording.with_name("faults.txt")
    script.write_text(SCRIPT)
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # short enough for a socket
        options = ["--script", script, "--record", recording, "--socket", Path(folder, "s"), "--reply-timeout", "1h"]
        arguments = [*SWARMSCOPE[1:], "watch", "mcp", *map(str, options), "--", sys.executable, shop_server.__file__]
        yield StdioServerParameters(command=SWARMSCOPE[0], args=arguments)


@asynccontextmanager
async def over_http(recording):
    async with (
        serving(lambda _: shop_server.create_server().streamable_http_app()) as upstream,
        http_proxy(f"{upstream}/mcp", SCRIPT, str(recording)) as (url, _),
    ):
        yield f"{url}/mcp"


@pytest.mark.parametrize("mode", VERSIONS)
@pytest.mark.parametrize("transport", [over_stdio, over_http])
async def test_a_retry_after_a_lost_reply_charges_twice(transport, mode, tmp_path, capfd):
    recording = tmp_path / "run.swarm"
    progress = []

    async def on_progress(done, total, message):
        progress.append(done)

    async with transport(recording) as server, Client(server, mode=mode) as client:
        assert client.protocol_version == VERSIONS[mode]
        assert [tool.name for tool in (await client.list_tools()).tools] == ["charge", "total"]
        result = await client.call_tool("charge", {"cents": 1}, progress_callback=on_progress)
        assert result.content[0].text == "charged"
        await until(lambda: progress == [1])

        lost = asyncio.create_task(client.call_tool("charge", {"cents": 20}))
        await until(lambda: recording.read_text().count('"MCP tools/call charge: result') == 2)
        assert not lost.done()
        lost.cancel()
        await client.call_tool("charge", {"cents": 20})

        with pytest.raises(MCPError, match="Swarmscope injected"):
            await client.call_tool("total")
        assert (await client.call_tool("total")).content[0].text == "41"

    assert main(["replay", "--verify", str(recording)]) == 0
    capfd.readouterr()
    main(["analyze", "--json", str(recording)])
    findings = [one for one in json.loads(capfd.readouterr().out)["findings"] if one["kind"] == "anomaly"]
    assert sorted((one["evidence"]["type"], one["evidence"]["subject"]) for one in findings) == [
        ("no-reply", "tools/call charge"),
        ("repeated-execution", "tools/call charge"),
    ]


@pytest.mark.parametrize(("version", "member"), [("1", "error"), ("1", "_meta"), ("2", "error"), ("2", "_meta")])
async def test_a_retry_after_a_discarded_reply_charges_twice(version, member, tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    relay = [*SWARMSCOPE, "watch", "mcp", "--record", "run.swarm", "--socket", "s", "--reply-timeout", "1h"]
    output = await run_node("retrying_client.cjs", version, *relay, "--", sys.executable, null_server.__file__, member)
    assert "timed out" in output[-2] and output[-1] == "1000 cents charged"
    main(["analyze", "--json", "run.swarm"])
    findings = [one["evidence"] for one in json.loads(capfd.readouterr().out)["findings"] if one["kind"] == "anomaly"]
    assert [(one["type"], one["is_certain"]) for one in findings] == [("repeated-execution", True)]


def test_the_manual_leads_to_a_double_charge(tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    page = (ROOT / "docs" / "watch.md").read_text()
    for name, content in re.findall(r"Save this as `(.+?)`:\n\n```\w+\n(.*?)```", page, re.DOTALL):
        Path(name).write_text(content.replace("timeout_seconds=3", "timeout_seconds=3 + 60 * attempt"))  # under load
    options = re.findall(r"python host.py swarmscope (.*) -- python shop.py", page)[0].split()
    relay = [*SWARMSCOPE, *options, "--socket", "s", "--", sys.executable, "shop.py"]
    subprocess.run([sys.executable, "host.py", *relay], check=True)
    assert "1000 cents charged in total" in capfd.readouterr().out
    assert main(["analyze", "bug.swarm"]) == 0
    assert re.findall(r"anomaly  (server received .{50})", page)[0] in " ".join(capfd.readouterr().out.split())


class Events(EventStore):
    """Keeps every event, so that the server can replay a stream."""

    def __init__(self):
        self.events = []

    async def store_event(self, stream_id, message):
        self.events.append((stream_id, message))
        return str(len(self.events))

    async def replay_events_after(self, last_event_id, send_callback):
        stream = self.events[int(last_event_id) - 1][0]
        for number, (stream_id, message) in enumerate(self.events, 1):
            if number > int(last_event_id) and stream_id == stream and message:
                await send_callback(EventMessage(message, str(number)))
        return stream


async def test_a_stream_that_the_client_resumes_is_not_a_finding():
    server = MCPServer("poller", log_level="ERROR")

    @server.tool()
    async def report(context: Context) -> str:
        await context.report_progress(1, 2)
        await context.close_sse_stream()
        await until(lambda: any(" resumes " in command for command in run.sim.commands))
        return "done"

    async def on_progress(done, total, message):
        pass

    async with (
        serving(lambda _: server.streamable_http_app(event_store=Events(), retry_interval=10)) as upstream,
        http_proxy(f"{upstream}/mcp") as (url, run),
        Client(f"{url}/mcp", mode="legacy") as client,
    ):
        assert (await client.call_tool("report", progress_callback=on_progress)).content[0].text == "done"
    assert anomalies(run.sim) == [] and any("advances" in command for command in run.sim.commands)


@pytest.mark.parametrize("mode", VERSIONS)
async def test_two_clients_with_equal_calls_are_not_a_finding(mode):
    server, both_running = MCPServer("shop", log_level="ERROR"), asyncio.Barrier(2)

    @server.tool()
    async def search(text: str) -> str:
        await both_running.wait()
        return text

    async def search_as_new_client(url):
        async with Client(url, mode=mode) as client:
            await client.call_tool("search", {"text": "tea"})

    async with serving(lambda _: server.streamable_http_app()) as upstream, http_proxy(f"{upstream}/mcp") as (url, run):
        await asyncio.gather(search_as_new_client(f"{url}/mcp"), search_as_new_client(f"{url}/mcp"))
    assert run.sim.metrics()["tool_executions"] == 2 and anomalies(run.sim) == []
