"""The supervisor controls real processes, and leaves none behind."""

import subprocess
import sys

import psutil
import pytest

from app.runs.real_programs.realtime import processes
from app.runs.real_programs.realtime.processes import Supervisor
from tests.support.paths import ROOT
from tests.support.processes import EXAMPLE_NODES, PYTHON, Transcript, status_of, until

pytestmark = [pytest.mark.posix, pytest.mark.integration]

FAMILY = """
import os, subprocess, sys
children = [subprocess.Popen(["sleep", "600"], start_new_session=new) for new in (False, True)]
print(os.getpid(), *[child.pid for child in children], flush=True)
sys.stdin.readline()
"""


@pytest.fixture
def heard():
    return Transcript()


@pytest.fixture
async def supervisor(heard):
    supervisor = Supervisor(heard)
    yield supervisor
    await supervisor.close()


async def start_family(supervisor, heard):
    supervisor.start("a", [*PYTHON, "-c", FAMILY])
    await until(lambda: heard.lines)
    return [int(pid) for pid in heard.lines[0].split()]


async def test_a_kill_includes_descendants_in_other_sessions(supervisor, heard):
    family = await start_family(supervisor, heard)
    supervisor.set_frozen("a", True)
    supervisor.kill("a")
    await until(lambda: set(map(status_of, family)) == {"gone"})
    assert heard.exits == []


async def test_an_exit_is_reported_after_the_descendants_are_gone(supervisor, heard):
    family = await start_family(supervisor, heard)
    supervisor.write("a", b"\n")
    await until(lambda: heard.exits)
    assert heard.exits == ["exited with status 0"]
    assert set(map(status_of, family)) == {"gone"}


async def test_a_frozen_program_stays_stopped_after_a_pause(supervisor, heard):
    group = (await start_family(supervisor, heard))[:2]
    supervisor.set_paused(True)
    await until(lambda: set(map(status_of, group)) == {"stopped"})
    supervisor.set_frozen("a", True)
    supervisor.set_paused(False)
    assert set(map(status_of, group)) == {"stopped"}
    supervisor.set_frozen("a", False)
    await until(lambda: set(map(status_of, group)) == {"running"})


async def test_standard_error_is_drained_and_bounded(supervisor, heard):
    supervisor.start("a", [*PYTHON, "-c", "import sys; sys.stderr.write('x\\n' * 100_000 + 'y' * 999_999 + '\\nend')"])
    await until(lambda: heard.exits)
    log = supervisor.standard_error["a"]
    assert (len(log), len(log[-2]), log[-1]) == (processes.STDERR_LINES, processes.STDERR_LINE_BYTES, "end")


@pytest.mark.parametrize(
    "line",
    [
        b"\x1b[32mleader\x1b[0m [1]",
        b"\x1b[2K\x1b[1;38:2::0:255:0mleader\x1b(B\x1b[m [1] \x1b[0m",
        b"\x1b]8;;file:///raft.py\x1b\\leader\x1b]8;;\x07 [1]\x1b[3",
    ],
)
def test_a_log_line_loses_only_its_escape_sequences(line):
    assert processes.decode_log_line(line) == "leader [1]"


async def test_input_larger_than_the_pipe_arrives_whole(supervisor, heard):
    supervisor.start("a", ["cat"])
    supervisor.write("a", b"x" * 1_000_000 + b"\n")
    supervisor.write("a", b"next\n")
    await until(lambda: len(heard.lines) == 2)
    assert heard.lines == ["x" * 1_000_000, "next"]


async def test_an_endless_line_is_refused(supervisor, heard):
    supervisor.start("a", ["cat", "/dev/zero"])
    await until(lambda: heard.errors)
    assert heard.errors == ["a wrote a line of more than 16 MB, which is the limit"]


async def test_nothing_is_left_after_swarmscope_is_killed():
    wrapper = 'setsid sleep 600 & exec "$@"'
    program = ["sh", "-c", wrapper, "sh", *PYTHON, EXAMPLE_NODES / "unique_ids.py"]
    options = ["-w", "unique-ids", "--nodes", "2", "--time-limit", "10m", "--init-timeout", "10m", "--json"]
    with subprocess.Popen([sys.executable, "-m", "app", "node", *options, "--", *program], cwd=ROOT) as swarmscope:
        try:
            parent = psutil.Process(swarmscope.pid)
            await until(lambda: len(parent.children(recursive=True)) == 6)  # guardian, node and sleep, twice
            descendants = [child.pid for child in parent.children(recursive=True)]
        finally:
            swarmscope.kill()
    await until(lambda: set(map(status_of, descendants)) == {"gone"})
