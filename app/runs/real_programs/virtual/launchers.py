"""Finds the program behind a launcher, such as a shell script, `uv run` or `npx`.

The launcher runs once, in real time, until one of its processes reads standard input. That process is the node. This
needs no knowledge of a launcher's options, or of shell syntax.
"""

import os
import re
import select
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, suppress
from pathlib import Path
from subprocess import Popen
from typing import NamedTuple

from app.runs.real_programs.exit_reason import ExitReason
from app.runs.real_programs.realtime.processes import READ_BYTES, ProgramError, start_guardian
from app.runs.real_programs.virtual.advice import refusal
from app.runs.real_programs.virtual.invocation import Invocation
from engine.base.errors import abbreviate

MAX_START_S = 120  # A launcher may first install packages, or build the program.
POLL_INTERVAL_S = 0.01
MAX_LOG_BYTES = MAX_SCRIPT_BYTES = 1 << 20
UNFINISHED_LINE = b'{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}'
"""Most nodes wait for the end of this line, and so do nothing. It is valid for those that do not wait."""

_UNIQUE_VALUE = re.compile(
    r"\$\$|\$\{?(?:RANDOM|BASHPID)\b\}?|\b(?:mktemp|u?random|openssl rand|\w*(?:uuid|UUID)\w*)\b(?!\.\w+(?:\s|$))|%N"
)


class _Process(NamedTuple):
    """A process of a launcher. `input` and `output` name its standard streams, and are empty without /proc."""

    invocation: Invocation
    input: str
    output: str


def follow_launcher(name: str, launcher: Invocation) -> tuple[Invocation, list[str]]:
    """Return how `launcher` starts the node, which may be the launcher itself, and warnings about its output.

    Raise ProgramError about `name`.
    """
    with ExitStack() as stack:
        reader, writer = os.pipe()
        stack.callback(os.close, reader)
        stack.callback(os.close, writer)
        os.write(writer, UNFINISHED_LINE)
        try:
            guardian, connection = start_guardian(launcher.words, launcher.variables, stdin=reader)
        except OSError as error:
            raise ProgramError(f"cannot start {name}: {error.strerror}") from None
        stack.callback(guardian.communicate)
        stack.callback(connection.close)
        output = _wait_for_read(name, guardian, reader)
        assert guardian.stdout is not None
        own_input, own_output = (_stream_name(os.getpid(), end) for end in (reader, guardian.stdout.fileno()))
        readers = [process for process in _descendants(guardian.pid) if process.input == own_input]
    if not readers:
        raise refusal(name, "it ended as soon as it had read some input")
    if not own_input:  # Leave out helpers such as a compiler, which cannot be recognized by their input here.
        readers = [process for process in readers if process.invocation.runtime] or readers
    node = next((process for process in readers if process.invocation.runtime == "go"), readers[-1])
    if node.output != own_output:
        raise refusal(name, "it passes the node's messages through another program", "Remove the pipe")
    stray = [line for line in map(str.strip, output.splitlines()) if line and not line.startswith("{")]
    warning = "{} writes {!r} to standard output, which fails in real time; silence it, or use standard error"
    return node.invocation, [warning.format(name, abbreviate(line)) for line in stray[:1]]


def shared_value_warnings(script: str) -> Iterator[str]:
    """Yield a warning if the shell `script` computes a value that differs between nodes in real time."""
    with suppress(OSError), Path(script).open(encoding="utf-8", errors="replace") as stream:
        for number, line in enumerate(stream.read(MAX_SCRIPT_BYTES).split("\n"), 1):
            if not line.lstrip().startswith("#") and (value := _UNIQUE_VALUE.search(line)):
                yield (
                    f"{script}:{number}: {value[0]} gives all nodes the same value, because the script runs only once "
                    "in virtual time; use the node's id or its working directory"
                )
                return


def _wait_for_read(name: str, guardian: Popen[bytes], reader: int) -> str:
    """Wait until a process of `guardian` has read from the pipe `reader`, and return the standard output until then.

    Raise ProgramError if none does.
    """
    pipes = [pipe for pipe in (guardian.stdout, guardian.stderr) if pipe]
    deadline, log, output = time.monotonic() + MAX_START_S, b"", b""
    while True:
        was_read = _count_unread(reader) < len(UNFINISHED_LINE)
        for pipe in select.select(pipes, [], [], 0 if was_read else POLL_INTERVAL_S)[0]:
            data = pipe.read(READ_BYTES)
            if not data:
                pipes.remove(pipe)
            elif pipe is guardian.stderr:
                log = (log + data)[-MAX_LOG_BYTES:]
            else:
                output = (output + data)[:MAX_LOG_BYTES]
        if was_read:
            return output.decode(errors="replace")
        has_ended = not pipes and guardian.poll() is not None
        if has_ended or time.monotonic() > deadline:
            reason = ExitReason()
            reason.read(log.decode(errors="replace").splitlines())
            what = "ended without reading its input" if has_ended else f"did not read its input within {MAX_START_S} s"
            raise ProgramError(f"cannot start {name}: it {what}{reason.as_clause()}; check that it runs in a terminal")


def _count_unread(pipe: int) -> int:
    import fcntl
    import termios

    return int.from_bytes(fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)), sys.byteorder)


def _descendants(parent: int) -> Iterator[_Process]:
    """Yield the running descendants of the process `parent`, each after its own parent."""
    import psutil

    children = []
    with suppress(psutil.Error):
        children = psutil.Process(parent).children(recursive=True)
    for child in children:
        with suppress(psutil.Error):
            if words := tuple(child.cmdline()):
                invocation = _invocation(words, child.environ(), child.cwd())
                yield _Process(invocation, _stream_name(child.pid, 0), _stream_name(child.pid, 1))


def _invocation(words: tuple[str, ...], environment: Mapping[str, str], folder: str) -> Invocation:
    """Return how a process was started. It may have changed its `folder` since, so its arguments decide."""

    def count_files(candidate: str) -> int:
        return sum(os.path.lexists(Path(candidate, word)) for word in words)

    variables = {name: value for name, value in environment.items() if os.environ.get(name) != value}
    unset = tuple(name for name in os.environ if name not in environment)
    return Invocation(words, Path(max(folder, environment.get("PWD", folder), key=count_files)), variables, unset)


def _stream_name(process: int, descriptor: int) -> str:
    try:
        return str(Path(f"/proc/{process}/fd/{descriptor}").readlink())
    except OSError:
        return ""
