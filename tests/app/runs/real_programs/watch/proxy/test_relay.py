"""The stdio relay, as a host starts it, and the screen that attaches to it."""

import asyncio
import json
import signal
import socket
import subprocess
import sys
import tempfile
from contextlib import chdir, closing, suppress
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from app.base.config.watch_limits import MAX_MESSAGE_BYTES
from app.base.system.platforms import IS_WINDOWS
from app.entry.commandline.cli import main
from app.runs.live.session import Session
from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.attach import sockets
from app.runs.real_programs.watch.attach.mirror import Mirror
from app.runs.real_programs.watch.attach.protocol import AttachRequest, encode
from app.runs.real_programs.watch.attach.publisher import MAX_REPLAYED_COMMANDS, Publisher
from app.ui.application import SwarmscopeApp
from engine.base.commands.grammar import parse
from engine.base.errors import CommandError
from tests.support.app import screen_text
from tests.support.processes import status_of, until
from tests.support.watching import SWARMSCOPE, calls_in, tool_call

SERVER = """
import json, sys
for line in sys.stdin:
    print(json.dumps({"jsonrpc": "2.0", "id": json.loads(line)["id"], "result": {"content": []}}), flush=True)
"""


@pytest.fixture
def folder(monkeypatch):
    """Work in a folder whose path is short enough for a socket."""
    with tempfile.TemporaryDirectory(dir=None if IS_WINDOWS else "/tmp") as path, chdir(path):
        monkeypatch.setattr(sockets, "SOCKET_ROOT", Path(path))
        yield Path(path)


@pytest.fixture
def start(folder):
    relays = []

    def start(*server, script="", history_limit=100_000):
        Path("faults.txt").write_text(script)
        options = ["--socket", "s", "--record", "run.swarm", "--script", "faults.txt", "--reply-timeout", "1h"]
        options += ["--history-limit", str(history_limit)]
        command = [*SWARMSCOPE, "watch", "mcp", *options, "--", *(server or (sys.executable, "-S", "-c", SERVER))]
        relays.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        return relays[-1]

    yield start
    for relay in relays:
        relay.kill()
        relay.wait()


def send(relay, *calls):
    relay.stdin.write(b"".join(json.dumps(call).encode() + b"\n" for call in calls))
    relay.stdin.flush()


def recorded_anomalies(capsys):
    assert main(["replay", "--verify", "run.swarm"]) == 0
    assert "is complete" in capsys.readouterr().out
    main(["analyze", "run.swarm", "--json"])
    return [
        one["evidence"]["type"] for one in json.loads(capsys.readouterr().out)["findings"] if one["kind"] == "anomaly"
    ]


@pytest.mark.integration
@pytest.mark.posix
def test_any_bytes_pass_unchanged_and_credentials_are_not_recorded(start, capsys):
    lines = [
        b'{ "method":"x", "params":{"echo":"hunter2a\\ud800\\u001b"} }\r',
        b"",
        b"\xff\x00 token=hunter2b",
        b"[1, {}]",
        b"[" * 9999,
    ]
    data = b"\n".join([*lines, b"x" * (MAX_MESSAGE_BYTES + 99_999), b"no line end"])
    relay = start("sh", "-c", "cat; exit 3", "--api-key", "hunter2a")
    assert relay.communicate(data)[0] == data and relay.returncode == 3
    assert "hunter2" not in Path("run.swarm").read_text() and not Path("s").exists()
    assert recorded_anomalies(capsys) == ["stray-output"] * 5


@pytest.mark.integration
@pytest.mark.parametrize(
    "ending", [*[pytest.param(number, marks=pytest.mark.posix) for number in (signal.SIGTERM, signal.SIGINT)], None]
)
def test_the_recording_is_complete_however_the_relay_ends(start, capsys, ending):
    relay = start(script="fault drop replies count=1\nfault fail tool=refund\nfault delay 20ms replies")
    send(relay, tool_call(1), tool_call(0, "search"))
    assert relay.stdout.readline()  # so the first reply has been dropped
    send(relay, tool_call(2), tool_call(3, "refund"))
    replies = [json.loads(relay.stdout.readline()) for _ in range(2)]
    assert {reply["id"]: "error" in reply for reply in replies} == {2: False, 3: True}
    relay.send_signal(ending) if ending else relay.stdin.close()
    assert relay.wait() == 0
    assert recorded_anomalies(capsys) == ["repeated-execution", "no-reply"]


@pytest.mark.integration
@pytest.mark.posix
async def test_no_process_survives_a_killed_relay(start):
    relay = start("sh", "-c", "trap '' TERM HUP; sleep 600 & echo ready; wait")
    assert relay.stdout.readline() == b"ready\n"
    descendants = psutil.Process(relay.pid).children(recursive=True)
    assert len(descendants) == 3
    relay.kill()
    await until(lambda: {status_of(process.pid) for process in descendants} == {"gone"})
    sockets.listen(Path("s")).close()  # the next relay replaces the abandoned socket


@pytest.mark.integration
async def test_an_attached_screen_shows_the_past_and_injects_a_fault(start):
    relay = start(script="fault duplicate replies count=1")
    send(relay, *[tool_call(number, n=number) for number in range(150)])
    assert all(relay.stdout.readline() for _ in range(151))
    assert IS_WINDOWS or Path("s").stat().st_mode & 0o777 == 0o600
    mirror = Mirror(Path("s"))
    run = launch_real_time("watch-mcp", mirror.hello.params, 0, (), mirror, is_headless=False)
    mirror.start(run, ())
    app = SwarmscopeApp(Session("watch-mcp", mirror.hello.params, 0, real_time=run))
    async with app.run_test(size=(80, 24)) as pilot:
        await pilot.press("i", *"fault", "enter")
        await until(lambda: app.screen.query("#fault-delay"))
        await pilot.press("ctrl+s")
        await until(lambda: any("fault drop" in command for command in run.sim.commands))
        with pytest.raises(CommandError, match="nobody"):
            run.apply(parse("crash nobody"))
        send(relay, tool_call("dropped"), tool_call("answered", "search", text="word " * 999 + "end"))
        assert json.loads(relay.stdout.readline())["id"] == "answered"
        relay.stdin.close()
        await until(lambda: not run.is_live and app.screen.driver.sim.events == run.sim.events)
        assert app.screen.driver.sim.digest == run.sim.digest
        calls = calls_in(app.screen.driver.sim)
        assert "word end" in calls.open(calls.rows[-1].key).row.messages[0].body
        await until(lambda: "relay ended" in screen_text(app).splitlines()[0] and app.screen.driver.paused)
        await pilot.press("space")
        assert (
            app.screen.driver.paused and "pause" in app.screen.unavailable_actions and "PAUSED" not in screen_text(app)
        )
    assert relay.wait() == 0 and not app.errors and run.error is None
    assert run.sim.digest in Path("run.swarm").read_text() and run.sim.metrics()["unanswered_calls"] == 1


@pytest.mark.integration
def test_the_time_limit_of_attach_counts_from_now_and_leaves_the_relay_running(start, capsys):
    relay = start(script="fault delay 300ms count=1")
    send(relay, tool_call(1))
    assert relay.stdout.readline()
    assert main(["watch", "attach", "--socket", "s", "--json", "--time-limit", "200ms"]) == 0
    assert json.loads(capsys.readouterr().out)["time"] >= 0.5
    assert main(["watch", "attach", "--socket", "s", "--headless", "--time-limit", "100ms"]) == 0
    assert "events; stopped at the time limit" in " ".join(capsys.readouterr().out.split())
    send(relay, tool_call(2))
    assert json.loads(relay.stdout.readline())["id"] == 2


@pytest.mark.integration
async def test_attach_starts_with_the_newest_calls_and_follows_when_the_relay_drops_its_history(start, capsys):
    relay = start(script="fault fail tool=refund", history_limit=MAX_REPLAYED_COMMANDS + 500)

    def call(numbers, tool="charge"):
        send(relay, *[tool_call(number, tool, n=number) for number in numbers])
        return [json.loads(relay.stdout.readline()) for _ in numbers]

    def attach(**options):
        mirror = Mirror(Path("s"), **options)
        run = launch_real_time("watch-mcp", mirror.hello.params, 0, (), mirror, is_headless=True)
        mirror.start(run, ())
        return run

    for first in range(0, 2100, 100):
        call(range(first, first + 100))
    newest, replaying = attach(accepts_snapshot=True), attach()
    assert newest.sim.calls.rows[-1].arguments == "n=2099" and newest.sim.events < 100
    assert "1,200 older rows not loaded" in calls_in(newest.sim).notes[0][0]
    assert replaying.source.progress_label.startswith("loading")
    await replaying.source.close()
    serving = asyncio.create_task(newest.serve())
    call(range(2100, 2300))
    await until(lambda: "in earlier files" in calls_in(newest.sim).notes[0][0])
    assert "error" in call([2300], "refund")[0]
    relay.stdin.close()
    await serving
    assert relay.wait() == 0 and newest.error is None and newest.sim.metrics()["calls"] == 2301
    assert newest.sim.digest in Path("run.swarm").read_text() and recorded_anomalies(capsys) == []


async def test_a_connection_without_the_token_cannot_send_commands():
    commands = []
    run = SimpleNamespace(apply=commands.append, sim=SimpleNamespace(scenario=SimpleNamespace(commands=())))
    listener = sockets.RelaySocket(socket.create_server(("127.0.0.1", 0)), b"right")
    publisher = Publisher(run, {}, listener)
    await publisher.open()
    for token, count in ((b"wrong", 0), (b"right", 1)):
        reader, writer = await asyncio.open_connection(*listener.socket.getsockname())
        writer.write(token + encode(AttachRequest("heal")))
        with suppress(ConnectionError):
            await reader.read()
        writer.close()
        assert len(commands) == count
    await publisher.close()


@pytest.mark.parametrize("name", ["/path/to/socket", "./missing", "relay.sock"])
def test_attach_suggests_the_socket_option_for_a_path(folder, capsys, name):
    Path("relay.sock").touch()
    assert main(["watch", "attach", name]) == 2
    assert f"use --socket {name}" in " ".join(capsys.readouterr().err.split())


def test_attach_chooses_among_the_running_relays(folder):
    with pytest.raises(sockets.AttachError, match="no relay is running"):
        sockets.find_relay("")
    paths = [sockets.default_socket(["python3", f"./{name}.py"]) for name in ("shop", "files", "killed")]
    sockets.listen(paths[2]).close()
    with closing(sockets.listen(paths[0])), closing(sockets.listen(paths[1])):
        assert sockets.find_relay("sh") == paths[0]
        with pytest.raises(sockets.AttachError, match=r"name one of files-\d+, shop-\d+$"):
            sockets.find_relay("")


@pytest.mark.posix
def test_a_folder_of_sockets_that_others_can_open_is_refused(folder):
    sockets.default_socket(["server"]).parent.chmod(0o755)
    with pytest.raises(sockets.AttachError, match="only you can open"):
        sockets.find_relay("")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--", "./missing"], "no such file"),
        (["--script", "bad.txt", "--record", "kept", "--force", "--", sys.executable], "bad.txt, line 2"),
        (["--reply-timeout", "0s", "--", sys.executable], "--reply-timeout=0s is invalid: --reply-timeout must be"),
        (["--body-limit", "lots", "--", sys.executable], "'lots' is not a size"),
        (["--body-limit", "17MB", "--", sys.executable], "give a size from 2 kB to 16 MB"),
        (["--script", "-", "--", sys.executable], "--script cannot be -"),
        pytest.param(
            ["--record", "/dev/stdout", "--force", "--", sys.executable], "needs another file", marks=pytest.mark.posix
        ),
        (["--socket", "kept", "--", sys.executable], "exists already"),
    ],
)
def test_bad_input_is_refused_before_the_server_starts(folder, capsys, arguments, message):
    Path("bad.txt").write_text("fault drop\nat 1h fault drop tol=x\n")
    Path("kept").write_text("mine")
    assert main(["watch", "mcp", *arguments]) == 2
    output = capsys.readouterr()
    assert message in output.err and not output.out and Path("kept").read_text() == "mine"
