"""Try the commands with Python for Windows: `python windows_commands.py PYTHON [CHECK]...`. `.ci/windows` runs this.

PYTHON is a script that starts Wine. This file runs on Linux, and compares the results with those of Linux.
"""

import fcntl
import json
import os
import pty
import re
import shutil
import signal
import socket
import struct
import sys
import termios
import threading
import time
import traceback
from contextlib import chdir, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from subprocess import PIPE, Popen
from tempfile import TemporaryDirectory
from urllib.request import ProxyHandler, Request, build_opener

import pyte

ROOT = Path(__file__).resolve().parents[1]
WINDOWS, LINUX = sys.argv[1], sys.executable
TIMEOUT_S = 300
CALL = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "größe", "arguments": {}}}
MCP_SERVER = """
import json, sys
for line in sys.stdin.buffer:
    call = json.loads(line)
    print(json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": call["params"]}), flush=True)
sys.exit(3)
"""
# Wine's console does not draw escape sequences, so the driver writes to a file.
SCREEN = """
import sys, swarmscope
from textual.drivers.windows_driver import WindowsDriver
log = open("screen.log", "wb", buffering=0)
WindowsDriver.write = lambda self, data: log.write(data.encode())
sys.exit(swarmscope.main())
"""


@contextmanager
def started(python, *arguments, streams=PIPE):
    with Popen([python, *arguments], stdin=streams, stdout=streams, stderr=streams) as process:
        timer = threading.Timer(TIMEOUT_S, process.kill)
        timer.start()
        try:
            yield process
        finally:
            timer.cancel()
            process.kill()


def swarmscope(python, command, *words, typed=b"", status=0):
    """Run a command, check its exit status, and return its standard output, or its error if it must be refused."""
    with started(python, "-m", "swarmscope", *command.split(), *words) as process:
        output, errors = process.communicate(typed)
    assert process.returncode == status, f"{command}: status {process.returncode}: {errors.decode(errors='replace')}"
    return (errors if status == 2 else output).decode()


def same_output(command, **options):
    windows, linux = (swarmscope(python, command, **options) for python in (WINDOWS, LINUX))
    assert windows == linux, f"{command} prints\n{windows!r}\ninstead of\n{linux!r}"
    return windows


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.5)


@contextmanager
def in_terminal(*arguments):
    """Run Python for Windows in a pseudo-terminal. Yield the process, a function that types, and the output so far."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 40, 120, 0, 0))
    output = bytearray()

    def read():
        with suppress(OSError):
            while chunk := os.read(ours, 1 << 16):
                output.extend(chunk)

    with started(WINDOWS, *arguments, streams=theirs) as process:
        os.close(theirs)
        threading.Thread(target=read, daemon=True).start()
        yield process, lambda text: os.write(ours, text.encode()), output


@contextmanager
def on_screen(*arguments):
    """Open the screen. Yield a function that presses keys, waits for a text, and returns the screen's content."""
    screen = pyte.Screen(120, 40)
    stream = pyte.ByteStream(screen)

    def shows(text):
        stream.feed(re.sub(rb"\x1b\[[<>]\d*u", b"", log.read()))  # pyte does not know the kitty keyboard protocol
        content = "\n".join(screen.display)
        assert process.poll() is None, f"the screen closed without showing {text!r}:\n{content}"
        return text in content

    def press(keys, until):
        type_text(keys)
        wait_for(lambda: shows(until))
        return "\n".join(screen.display)

    with Path("screen.log").open("w+b") as log, in_terminal("-c", SCREEN, *arguments) as (process, type_text, _):
        yield press
        type_text("\x11")  # ctrl+q
        assert process.wait() == 0


def check_screen():
    settings = Path("home/swarmscope/swarmscope/settings.toml")
    settings.parent.mkdir(parents=True)
    for signs in ("full", "plain"):
        settings.write_text(f'[look]\nsigns = "{signs}"\n')
        with on_screen("play", "raft", "--seed", "7", "--paused") as press:
            press("", until="Events")
            press("c", until="crashed")
            assert press("M", until="Mouse released").isascii() == (signs == "plain")


def check_narration():
    assert "crash" in same_output(
        "play gossip --preset defaults --seed 7 --narrate --speed max", typed=b"crash a-03\r\n"
    )
    with started(WINDOWS, "-m", "swarmscope", "play", "gossip", "--narrate") as process:
        process.stdout.readline()
        process.stdin.write(b"help\n")
        process.stdin.flush()
        assert any(b"The commands are" in line for line in process.stdout)
    with in_terminal("-m", "swarmscope", "play", "gossip", "--narrate", "--speed", "0.01") as (process, press, output):
        wait_for(lambda: b"Ctrl+Z" in output)
        press("help\r")
        wait_for(lambda: b"syntax" in output)


def check_redirected_output():
    assert not same_output("worksheet raft leader").isascii()
    assert "WSL" in swarmscope(WINDOWS, "serve", status=2)
    assert "WSL" in swarmscope(WINDOWS, "node -w echo -- python node.py", status=2)


def check_run_replay_and_export():
    Path("my files").mkdir()
    shutil.copy(ROOT / "docs/examples/election.py", "my files")
    Path("my files/ring.edges").write_text("a b\nb c\nc a\n")
    swarmscope(WINDOWS, "run --record own.swarm", r"my files\election.py", "-p", r"topology=my files\ring.edges")
    assert "\\" not in Path("own.swarm").read_text()
    swarmscope(LINUX, "replay own.swarm --verify --scenario", "my files/election.py")
    swarmscope(LINUX, "run raft --seed 7 --until 2 --record raft.swarm")
    same_output("replay raft.swarm --verify")
    for kind in ("csv", "shiviz", "svg", "cast"):
        for python, name in ((WINDOWS, "windows"), (LINUX, "linux")):
            swarmscope(python, f"export raft.swarm --to {kind} -o {name} --force")
        assert Path("windows").read_bytes() == Path("linux").read_bytes(), f"the {kind} files differ"
    swarmscope(WINDOWS, "export raft.swarm --to gif -o raft.gif")
    assert Path("raft.gif").read_bytes().startswith(b"GIF")


def check_hunt():
    sound = (ROOT / "docs/examples/two_phase_commit.py").read_text()
    Path("my commit.py").write_text(sound.replace('"aborted", "no"):', '"aborted", "no", "yes"):'))
    report = swarmscope(WINDOWS, "hunt --jobs 2 --record found.swarm", "my commit.py", status=1)
    assert 'replay found.swarm --scenario "my commit.py"' in report, report


def check_sweep():
    for python, folder in ((WINDOWS, "windows"), (LINUX, "linux")):
        for seeds in (2, 4):  # the second sweep resumes the first
            swarmscope(python, f"sweep gossip -p agents=8,16 --seeds {seeds} --jobs 2 --out {folder}")
    windows, linux = (sorted(Path(name, "results.csv").read_bytes().split(b"\n")) for name in ("windows", "linux"))
    assert windows == linux


def check_watch_mcp():
    Path("server.py").write_text(MCP_SERVER)
    Path("faults.txt").write_text("fault delay 10ms replies\n")
    server = str(Path(WINDOWS).parent / "win/python.exe"), "server.py"
    command = "-m", "swarmscope", "watch", "mcp", "--record", "mcp.swarm", "--script", "faults.txt", "--", *server
    with started(WINDOWS, *command) as relay:
        for number, length in enumerate((1, 2_000_000)):
            params = {"name": "größe", "arguments": {"text": "x" * length}}
            relay.stdin.write(json.dumps({**CALL, "id": number, "params": params}).encode() + b"\n")
            relay.stdin.flush()
            assert json.loads(relay.stdout.readline())["result"] == params
        attached = json.loads(swarmscope(WINDOWS, "watch attach server --json --time-limit 1s"))
        assert attached["metrics"]["calls"] == 2, attached
        relay.stdin.close()
        assert relay.wait() == 3, relay.stderr.read()
    assert "is complete" in swarmscope(LINUX, "replay mcp.swarm --verify")
    assert "no relay is running" in swarmscope(WINDOWS, "watch attach", status=2)


@contextmanager
def watching(*arguments):
    """Run `watch` until the block ends, then press Ctrl+C. Yield a function that posts JSON to it."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]

    def is_listening():
        assert process.poll() is None, process.stderr.read()
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", port)) == 0

    def post(path, data):
        request = Request(f"http://127.0.0.1:{port}{path}", json.dumps(data).encode())
        request.add_header("Content-Type", "application/json")
        return json.load(build_opener(ProxyHandler({})).open(request, timeout=TIMEOUT_S))

    options = "--port", str(port), "--headless", "--record", "watch.swarm"
    with started(WINDOWS, "-m", "swarmscope", "watch", *arguments, *options) as process:
        wait_for(is_listening)
        yield post
        process.send_signal(signal.SIGINT)  # Wine turns it into Ctrl+C.
        _, errors = process.communicate()
        assert b"Traceback" not in errors, errors
    assert "is complete" in swarmscope(LINUX, "replay watch.swarm --verify")


def check_watch_http():
    reply = {"jsonrpc": "2.0", "id": 1, "result": {"content": []}}

    class Upstream(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n" + json.dumps(reply).encode())

    with HTTPServer(("127.0.0.1", 0), Upstream) as upstream:
        threading.Thread(target=upstream.serve_forever, daemon=True).start()
        with watching("http", "--upstream", f"http://127.0.0.1:{upstream.server_port}/mcp") as post:
            assert post("/mcp", CALL) == reply
        upstream.shutdown()
    assert "tools/call" in Path("watch.swarm").read_text()


def check_watch_otlp():
    span = {"traceId": "1" * 32, "spanId": "2" * 16, "name": "execute_tool refund"}
    span |= {"startTimeUnixNano": str(time.time_ns()), "endTimeUnixNano": str(time.time_ns())}
    span["attributes"] = [{"key": "gen_ai.operation.name", "value": {"stringValue": "execute_tool"}}]
    with watching("otlp") as post:
        post("/v1/traces", {"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]})
    assert "refund" in Path("watch.swarm").read_text()
    swarmscope(WINDOWS, "watch otlp --port 0 --time-limit 1s --headless")


def passes(name):
    """Run a check in an empty folder, which also takes the place of the user's."""
    with TemporaryDirectory() as folder, chdir(folder):
        os.environ["WIN_PD_OVERRIDE_LOCAL_APPDATA"] = f"Z:{folder}/home"
        os.environ.update({f"XDG_{kind}_HOME": f"{folder}/linux-home" for kind in ("CONFIG", "STATE", "CACHE")})
        try:
            globals()[f"check_{name}"]()
        except Exception:
            traceback.print_exc()
            print(f"{name}: failed", flush=True)
            return False
    print(f"{name}: passed", flush=True)
    return True


if __name__ == "__main__":
    names = sys.argv[2:] or [name.removeprefix("check_") for name in list(globals()) if name.startswith("check_")]
    sys.exit([passes(name) for name in names].count(False))
