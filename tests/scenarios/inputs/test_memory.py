"""The memory of a reader follows the size of its file, and a lack of memory is reported in one line."""

import gzip
import json
import subprocess
import sys
import tracemalloc
from pathlib import Path

import pytest

from app.runs.recordings.loader import open_own
from app.runs.recordings.replay import start_replay
from scenarios.common import traces
from scenarios.voting.protocol.preflib import read_preflib
from scenarios.workflow.protocol.asl.documents import read_document
from scenarios.workflow.protocol.inputs.mocks import MOCK_FILE
from tests.support.paths import RELEASES, ROOT

pytestmark = pytest.mark.integration

ROWS = 10_000
RUN_WITH_100_MB = """
import resource, sys
resource.setrlimit(resource.RLIMIT_AS, (100_000_000, 100_000_000))
from app.entry.commandline.cli import main
sys.exit(main(sys.argv[1:]))
"""


def read_measuring_memory(read, path):
    """Return what `read` makes of the file, and its peak memory as a multiple of the file's size."""
    tracemalloc.start()
    try:
        result = read(path)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    buffer = 1_000_000  # A file is read in pieces of this size.
    return result, (peak - buffer) / Path(path).stat().st_size


@pytest.mark.parametrize(
    "time", ["{0}.25", "17724{0:05}", "2026-03-02 09:00:00.{0:06}"], ids=["seconds", "unix", "timestamps"]
)
def test_a_trace_takes_little_memory_and_is_sorted_across_batches(write, monkeypatch, time):
    monkeypatch.setattr(traces, "SORTED_AT_ONCE", 500)
    rows = [f"{time.format(row)},{row + 1}\n" for row in reversed(range(ROWS))]
    tasks, factor = read_measuring_memory(traces.read_trace_file, write("t.csv", "".join(["time,service\n", *rows])))
    assert factor < 5
    assert [task.service // 1_000_000 for task in tasks] == list(range(1, ROWS + 1))


def test_ballots_take_little_memory(write):
    text = f"1: {', '.join(map(str, range(1, 101)))}\n" * 2000
    ballots, factor = read_measuring_memory(read_preflib, write("b.soc", text))
    assert len(ballots.votes) == 2000
    assert factor < 3.5


def test_a_script_over_the_limit_is_refused(run_cli, write):
    script = write("long.txt", 200_001 * "heal\n")
    error = run_cli(f"run gossip --script {script}", 2).err
    assert "the limit for a script is 200,000 lines" in error


@pytest.mark.slow
def test_an_old_recording_with_a_script_over_the_limit_opens_whole(tmp_path):
    file = tmp_path / "long.swarm"
    file.write_bytes(gzip.decompress((RELEASES / "2678727d/recordings/gossip-long-script.swarm.gz").read_bytes()))
    recording, number = open_own(str(file))
    assert (recording.whole, recording.edited_line, recording.warnings) == (True, 0, ())
    assert len(recording.branches[0].later) == 200_001
    start_replay(recording, number)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces a limit on the address space")
def test_a_lack_of_memory_gives_one_line_and_status_2(write):
    trace = write("t.csv", "time,note\n" + 60_000 * f"1,{1000 * 'x'}\n")
    command = [sys.executable, "-c", RUN_WITH_100_MB, "run", "scaling", "-p", f"trace={trace}"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    [line] = result.stderr.splitlines()
    assert (result.returncode, line.partition(";")[0]) == (2, "swarmscope: out of memory")


def test_a_lack_of_memory_in_a_handler_is_not_a_failure_of_the_agent(run_cli, write):
    source = (RELEASES / "2678727d/scenarios/mailer.py").read_text("utf-8")
    hungry = "\ndef fail(self):\n    raise MemoryError\nMailer.on_start = fail\n"
    [line] = run_cli(f"run {write('hungry.py', source + hungry)}", 2).err.splitlines()
    assert line.startswith("swarmscope: out of memory;")


def test_a_json_document_takes_little_memory(write, monkeypatch):
    text = json.dumps(50_000 * [0])
    monkeypatch.setattr("scenarios.workflow.protocol.asl.source.MAX_LOCATIONS", 1_000)
    document, factor = read_measuring_memory(lambda path: read_document(path, MOCK_FILE), write("mocks.json", text))
    assert document.value == json.loads(text)
    assert factor < 10
