"""A stdio server's standard error reaches the host, and is recorded with its call."""

import io
import json
import logging
import subprocess
import sys

import pytest
from rich.console import Console
from rich.logging import RichHandler

from app.entry.commandline.cli import main
from app.runs.real_programs.watch.proxy.standard_error import StandardErrorBuffer
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.recordings.reader import read
from app.runs.recordings.replay import start_replay
from engine.base.duration import NEVER
from scenarios.real_programs.proxy.standard_error import MAX_LOG_CHARS, OMITTED, SHARED
from tests.support.watching import SWARMSCOPE, Conversation, calls_in, tool_call, tool_result

SERVER = r"""
import json, sys, traceback
for line in sys.stdin:
    number = json.loads(line)["id"]
    if number == 1:
        sys.stderr.write("noise\n" * 100_000 + "\x1b[1mpassword\x1b[0m=hunter2a\n")
        try:
            {}["missing_column"]
        except KeyError:
            traceback.print_exc()
    if number == 3:
        sys.stderr.write("fatal\u2028 error")
        sys.exit(3)
    print(json.dumps({"jsonrpc": "2.0", "id": number, "result": {"content": []}}), flush=True)
"""


@pytest.mark.integration
@pytest.mark.posix
def test_a_traceback_reaches_the_host_and_is_recorded_with_its_call(tmp_path):
    file, host_log = tmp_path / "run.swarm", tmp_path / "host.log"
    (tmp_path / "server.py").write_text(SERVER)
    command = [*SWARMSCOPE, "watch", "mcp", "--socket", "s", "--record", file, "--", sys.executable, "-S", "server.py"]
    with (
        host_log.open("wb") as log,
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, cwd=tmp_path) as relay,
    ):
        for number in (1, 2, 3):
            relay.stdin.write(json.dumps(tool_call(number)).encode() + b"\n")
            relay.stdin.flush()
            relay.stdout.readline()
    assert relay.returncode == 3
    assert host_log.read_text().startswith("noise\n" * 100_000 + "\x1b[1mpassword\x1b[0m=hunter2a\nTraceback")
    assert host_log.read_text().endswith("fatal\u2028 error")
    assert "hunter2" not in file.read_text() and main(["replay", "--verify", str(file)]) == 0
    history = start_replay(read(str(file)))
    history.advance(NEVER, 1000)
    failed, quiet, crashed = [row.standard_error for row in history.sim.calls.rows]
    assert failed.body.startswith(OMITTED) and failed.body.endswith("KeyError: 'missing_column'")
    assert failed.summary == "KeyError: 'missing_column'"
    assert len(failed.body) <= MAX_LOG_CHARS and quiet is None and crashed.body == "fatal\u2028 error"


@pytest.mark.integration
@pytest.mark.posix
@pytest.mark.parametrize(("options", "is_recorded"), [([], True), (["--no-stderr"], False)])
def test_standard_error_can_be_left_out_and_still_reaches_the_host(tmp_path, options, is_recorded):
    server = [sys.executable, "-S", "-c", "import sys; sys.exit('ember' + 'fjord ' + 'Aa1K' + 'q81x' + '7Kd0')"]
    command = [*SWARMSCOPE, "watch", "mcp", "--socket", "s", "--record", "run.swarm", *options, "--", *server]
    relay = subprocess.run(command, input=b"", capture_output=True, cwd=tmp_path, check=False)
    recording = (tmp_path / "run.swarm").read_text()
    assert relay.stderr == b"emberfjord Aa1Kq81x7Kd0\n" and "Aa1Kq81x7Kd0" not in recording
    assert ("emberfjord [redacted]" in recording) == is_recorded


@pytest.mark.parametrize(
    "chunks",
    [
        [b"rejected hunter", b"2-known\n"],
        [b'{"credentials": {\n', b'  "a": "hunter2b"\n', b"}}\n"],
        [b"password=" + b"hunter2c" * 100 + b"\n" + b"a\n" * (MAX_LOG_CHARS // 2 - 100)],
    ],
)
def test_a_secret_is_redacted_across_writes_lines_and_the_size_limit(chunks):
    buffer, shown = StandardErrorBuffer(Redactor({"API_KEY": "hunter2-known"})), ""
    for chunk in chunks:
        buffer.feed(chunk)
        shown += buffer.take()[1]
    assert shown and "hunter" not in shown


@pytest.mark.parametrize("start", ["", "the database has refused the login with ", "failed\n    "])
@pytest.mark.parametrize("secret", ["Zq8" * 30, "password=" + "Zq7" * 20, "Authorization: Bearer " + "Zq6" * 9])
def test_a_secret_that_rich_has_wrapped_is_redacted(start, secret):
    output = io.StringIO()
    record = logging.LogRecord("shop", logging.ERROR, "server.py", 544, start + secret, (), None)
    RichHandler(console=Console(file=output, width=80)).emit(record)
    buffer = StandardErrorBuffer(Redactor({"API_KEY": "Zq8" * 30}))
    buffer.feed(output.getvalue().encode())
    shown = buffer.take()[1]
    assert "Zq" not in shown and "[redacted]" in shown and start.strip() in shown


@pytest.mark.parametrize(
    "exception", ["mcp.server.mcpserver.exceptions.UnexpectedToolError: no", "KeyError: 'a'", "NotImplementedError"]
)
def test_the_lines_of_a_wrapped_traceback_stay_separate(exception):
    message = (
        "The tool has failed unexpectedly\nTraceback (most recent call last):\n"
        '  File "base.py", line 247, in run\n'
        f'    raise UnexpectedToolError(f"Error executing tool {{self.name}}") from exc\n{exception}'
    )
    output = io.StringIO()
    record = logging.LogRecord("shop", logging.ERROR, "server.py", 544, message, (), None)
    RichHandler(console=Console(file=output, width=80)).emit(record)
    buffer = StandardErrorBuffer(Redactor())
    buffer.feed(output.getvalue().encode())
    assert buffer.take()[1].endswith(message)


async def test_output_belongs_to_the_calls_that_the_server_is_running():
    async with Conversation("fault drop tool=unsent\nfault drop replies tool=answered") as talk:
        talk.gateway.report_standard_error(0, "starting")
        talk.gateway.report_standard_error(0, "ready")
        talk.say("client", tool_call(1, "unsent"))
        talk.call(2, "", "answered")
        talk.say("client", tool_call(3))
        talk.say("client", tool_call(4))
        talk.gateway.report_standard_error(0, "both")
        talk.say("server", tool_result(3, ""))
        talk.gateway.report_standard_error(0, "last")
    logs = [row.standard_error for row in talk.sim.calls.rows]
    assert [log and log.body for log in logs] == ["starting\nready", None, None, "both", "both\nlast"]
    assert logs[3].note == SHARED and len(calls_in(talk.sim).filter_rows("stderr")[0].rows) == 3
