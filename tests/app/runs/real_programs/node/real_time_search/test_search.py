"""`swarmscope node --hunt --real-time`: its result, its limits, and the end of its processes."""

import json
import os
import re
import shlex
import signal
import subprocess
import sys

import psutil
import pytest

from app.entry.commandline.cli import main
from app.runs.real_programs.node.real_time_search import cluster, search
from tests.support.cli import command_error, command_output
from tests.support.paths import ROOT
from tests.support.processes import EXAMPLE_NODES, PATIENCE_S, PYTHON, broken_copy, status_of, until
from tests.support.recordings import recorded_violations

pytestmark = pytest.mark.posix

SEARCH = ("node", "--hunt", "--real-time", "-w", "unique-ids", "--init-timeout", "90", "--nodes", "1", "--rate", "50")
CORRECT = (*PYTHON, str(EXAMPLE_NODES / "unique_ids.py"))
FORGETFUL = """
import json, sys
for message in map(json.loads, sys.stdin):
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "value": []}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"""


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.integration
def test_a_failure_is_minimized_repeated_and_recorded(capsys, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster.LiveCluster, "is_late", False)
    program = broken_copy(tmp_path, "unique_ids.py", "{count}", "{count % 3}")
    options = ("--time-limit", "0.5", "--clients", "8", "--faults", "freeze", "--budget", "10", "--jobs", "1")
    text = command_output(capsys, *SEARCH, *options, "--record", "bug.swarm", "--", *PYTHON, program.name, status=1)
    assert "(no faults needed)" in text and "reproduced the violation in 5 of 5 runs\n" in text
    duplicate = re.search(r"n1-\d+-\d", text)[0]  # It holds the start time of one process.
    assert duplicate in recorded_violations("bug.swarm")["ids-unique"].detail


@pytest.mark.integration
def test_a_duplicate_id_counts_in_a_late_run(capsys, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster.LiveCluster, "is_late", True)
    program = broken_copy(tmp_path, "unique_ids.py", "{count}", "")
    options = ("--time-limit", "0.3", "--clients", "8", "--budget", "1", "--record", "bug.swarm")
    assert main([*SEARCH, *options, "--", *PYTHON, program.name]) == 1
    assert "Found after 1 run" in capsys.readouterr().out
    assert "duplicate id" in recorded_violations("bug.swarm")["ids-unique"].detail


@pytest.mark.integration
def test_a_violation_during_the_calibration_counts(capsys, tmp_path):
    program = broken_copy(tmp_path, "unique_ids.py", "{count}", "")
    only_once = 'if mkdir "$0"; then exec "$@" ' + f'{program}; fi; exec "$@" {CORRECT[-1]}'
    options = ("--time-limit", "0.3", "--clients", "8", "--faults", "freeze", "--budget", "1", "--record", "bug.swarm")
    assert main([*SEARCH, *options, "--", "sh", "-c", only_once, str(tmp_path / "started"), *PYTHON]) == 1
    assert "reproduced the violation in 0 of 5 runs" in capsys.readouterr().out
    assert "duplicate id" in recorded_violations("bug.swarm")["ids-unique"].detail


@pytest.mark.integration
def test_a_missed_deadline_in_late_runs_is_inconclusive_and_recorded(capsys, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster.LiveCluster, "is_late", True)
    (tmp_path / "node.py").write_text(FORGETFUL)
    options = ("-w", "g-set", "--time-limit", "0.3", "--clients", "8", "--recovery", "0.1", "--budget", "1")
    assert main([*SEARCH, *options, "--faults", "latency", "--record", "late.swarm", "--", *PYTHON, "node.py"]) == 0
    output = capsys.readouterr()
    assert "too busy to keep 4 runs on time" in output.err and "replay late.swarm" in output.err
    assert output.out.startswith("? Inconclusive") and "load of the machine" in output.out
    details = [recorded_violations(str(file))["no-lost-values"].detail for file in tmp_path.glob("*.swarm")]
    assert len(details) == 4 and all(detail.startswith("lost value") for detail in details)


@pytest.mark.integration
def test_the_options_of_a_search_without_a_finished_run_are_accepted(capsys):
    assert main([*SEARCH, "--time-limit", "0.3", "--budget", "1ms", "--", *CORRECT]) == 0
    text = capsys.readouterr().out
    assert "no test finished" in text
    assert main(["node", *shlex.split(text.rpartition("Options: ")[2]), "--", *CORRECT]) == 0


@pytest.mark.integration
def test_a_correct_program_has_no_violation(capsys):
    assert main([*SEARCH, "--time-limit", "0.5", "--faults", "crash", "--budget", "3", "--json", "--", *CORRECT]) == 0
    result = json.loads(capsys.readouterr().out)
    assert (result["runs"], result["invariant"], result["recording"]) == (3, None, None)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "starts"),
    [pytest.param("SIGINT", 1, id="calibration"), ("SIGINT", 3), ("SIGTERM", 3), ("SIGKILL", 3)],
)
async def test_no_process_or_folder_outlives_the_search(tmp_path, name, starts):
    pids, temporary = tmp_path / "pids", tmp_path / "temporary"
    pids.touch()
    temporary.mkdir()
    program = ["sh", "-c", 'sleep 600 & echo $$ $! >> "$0"; exec "$@"', pids, *CORRECT]
    options = ["--time-limit", "10m" if starts == 1 else "0.5", "--faults", "freeze", "--budget", "10m"]
    command = [sys.executable, "-m", "app", *SEARCH, *options, "--", *program]
    environment = {**os.environ, "TMPDIR": str(temporary)}
    with subprocess.Popen(command, cwd=ROOT, env=environment, stderr=subprocess.PIPE) as swarmscope:
        try:
            await until(lambda: pids.read_bytes().count(b"\n") >= starts)
            descendants = [child.pid for child in psutil.Process(swarmscope.pid).children(recursive=True)]
            swarmscope.send_signal(signal.Signals[name])
            _, errors = swarmscope.communicate(timeout=PATIENCE_S)
        finally:
            swarmscope.kill()
    assert swarmscope.returncode == (130 if name == "SIGINT" else -signal.Signals[name])
    assert b"Traceback" not in errors
    await until(lambda: {status_of(int(pid)) for pid in [*descendants, *pids.read_bytes().split()]} == {"gone"})
    assert list(temporary.iterdir()) == []


@pytest.mark.parametrize(
    ("nodes", "jobs", "open_files", "clusters"),
    [(3, None, 1024, 12), (3, 20, 1024, 20), (3, 20, 256, 7), (25, None, -1, 4), (25, 50, 20_000, 7), (50, 2, 256, 1)],
)
def test_the_clusters_fit_the_machine(monkeypatch, nodes, jobs, open_files, clusters):
    monkeypatch.setattr(search, "available_cores", lambda: 2)
    monkeypatch.setattr(os, "sysconf", lambda name: open_files)
    assert search.max_clusters({"nodes": nodes}, jobs) == clusters


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--virtual-time"], "select different clocks"),
        (["--exhaustive", "1"], "can be repeated exactly"),
        (["--faults", "skew"], "skew changes a process only in virtual time"),
    ],
)
def test_an_option_for_virtual_time_is_refused(capsys, options, message):
    assert message in command_error(capsys, *SEARCH, *options, "--", *CORRECT)
