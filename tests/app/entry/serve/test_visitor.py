"""A visitor's session, tested through the WebSocket of a real server."""

import asyncio
from pathlib import Path

import pytest

from tests.support.examples import RELAY
from tests.support.serve import run_server, wait_until
from tests.support.visitor_tab import open_tab

pytestmark = [pytest.mark.posix, pytest.mark.integration]

ENTER = "\r"
DOWN = "\x1b[B"
CLEAR_FIELD = "\x05\x15"  # ctrl+e, ctrl+u


async def test_the_operators_files_work_and_outputs_are_downloads(tmp_path, run_cli):
    source = RELAY.replace(
        "\n\nclass Runner",
        '    notes: Annotated[str, param("a file")] = ""\n\n'
        '    def file_parameters(self):\n        return ("notes",)\n\n\nclass Runner',
    )
    (tmp_path / "relay.py").write_text(source, encoding="utf-8")
    (tmp_path / "notes.txt").write_text("for everyone", encoding="utf-8")
    with run_server(tmp_path, "./relay.py", "-p", "notes=notes.txt", "--seed", "3", "--paused") as server:
        async with open_tab(server) as tab:
            await tab.wait_for("PAUSED")
            await tab.type("...s", until="Save the run")
            await tab.type(f"{CLEAR_FIELD}{tmp_path}/out.swarm{ENTER}", until="is downloaded by the browser")
            await tab.type(f"{CLEAR_FIELD}my run é.swarm{ENTER}")
            name, recording = await tab.download()
            assert name == "my run é.swarm"

            await tab.type("e", until="relay-3.gif")
            await tab.type(ENTER)
            name, animation = await tab.download()
            assert (name, animation[:6]) == ("relay-3.gif", b"GIF89a")
        await asyncio.to_thread(wait_until, server.is_clean)
    assert sorted(file.name for file in tmp_path.iterdir()) == ["notes.txt", "relay.py", "visitors"]
    assert not any(Path.home().iterdir())
    assert b"\ninput notes " in recording
    (tmp_path / "run.swarm").write_bytes(recording)
    run_cli(f"replay {tmp_path}/run.swarm --verify --scenario {tmp_path}/relay.py")


async def test_visitors_share_no_saved_runs_and_cannot_open_files(tmp_path):
    with run_server(tmp_path, "--fps", "1") as server:
        async with open_tab(server) as first:
            await first.type("1", until="Agents")
            await first.type(f" :loss 10%{ENTER}m", until="Saved runs")
            await first.type("\t\t", until="1 command")
            await first.type(ENTER, until="Agents")
            async with open_tab(server) as second:
                await second.type("\t\t", until="No saved runs yet")
                await second.type("o", until="Visitors cannot open files")


@pytest.mark.parametrize("number", [15, 9], ids=["SIGTERM", "SIGKILL"])
async def test_nothing_is_left_when_the_server_ends_during_a_hunt(tmp_path, number):
    with run_server(tmp_path) as server:
        async with open_tab(server) as tab:
            await tab.wait_for("Saved runs")
            await tab.type("h", until="Fault schedules")
            assert len(server.visitor_processes()) > 1
            server.process.send_signal(number)
            await asyncio.to_thread(wait_until, server.is_clean, server.visitor_processes)
            assert server.process.wait() in (128 + number, -number)


async def test_the_vary_dialog_refuses_a_file_parameter(tmp_path):
    secret = tmp_path / "secret.json"
    secret.write_text('{"StartAt": "A", "States": {"A": {"Type": "Succeed"}}}', encoding="utf-8")
    with run_server(tmp_path, "workflow", "--paused", "--fps", "1") as server:
        async with open_tab(server) as tab:
            await tab.type("V", until="Vary the run")
            await tab.type(f"{DOWN}{DOWN}{CLEAR_FIELD}../../secret.json{ENTER}", until="visitors cannot open files")


async def test_the_operators_topology_and_dataset_are_shown_and_exported(tmp_path):
    (tmp_path / "net.gml").write_text("graph [ node [ id 0 ] node [ id 1 ] edge [ source 0 target 1 ] ]", "utf-8")
    (tmp_path / "facts.ttl").write_text("@prefix : <http://example.org/> . :heron :eats :perch .", "utf-8")
    options = ["-p", "topology=net.gml", "-p", "dataset=facts.ttl", "--seed", "3", "--paused", "--fps", "1"]
    with run_server(tmp_path, "knowledge", *options) as server:
        async with open_tab(server) as tab:
            await tab.wait_for("2 agents")
            await tab.type("..........", until="heron")
            await tab.type("ww", until="Why:")
            await tab.type("e", until="Export the causal trace")
            await tab.type(ENTER)
            name, diagram = await tab.download()
    assert name.startswith("knowledge-3-why-")
    assert diagram.startswith(b"sequenceDiagram")
