"""The audit hook confines code that does not go through Swarmscope's own file functions."""

import json
import socket
import subprocess
import sys

import pytest

from app.entry.serve.process import visitor_environment
from scenarios.inputs.access import REFUSAL, VisitorFiles
from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

REPORT_REFUSALS = """
import app, json, os, shutil, socket, subprocess, sys, tempfile
refused = []
for statement in json.loads(sys.argv[1]):
    try:
        exec(statement)
    except PermissionError:
        refused.append(statement)
print(json.dumps(refused))
"""

HUNT = """
import time
from app.runs.hunts.process import HuntProcess
from app.runs.hunts.runner import HuntSpec
hunt = HuntProcess(HuntSpec("scaling", {"arrivals": "trace", "trace": "../secret"}, 0))
while not (reports := hunt.poll()):
    time.sleep(0.05)
hunt.terminate()
print(reports[0].error)
"""


@pytest.fixture
def run_confined(tmp_path):
    folder = tmp_path / "visitor"
    folder.mkdir()
    (tmp_path / "shared").write_text("shared")
    (tmp_path / "secret").write_text("time\n1\n")
    environment = visitor_environment(VisitorFiles(folder, frozenset([tmp_path / "shared"])))

    def run(*arguments):
        return subprocess.check_output([sys.executable, "-c", *arguments], cwd=folder, env=environment, text=True)

    return run


def test_files_programs_and_connections_outside_the_folder_are_refused(run_confined):
    allowed = [
        "open('../shared').read()",
        "open('own', 'w').close(); os.rename('own', 'renamed'); os.listdir()",
        "tempfile.TemporaryDirectory().cleanup()",
        "import swarmscope, engine.base.duration, msgspec",
    ]
    with socket.create_server(("127.0.0.1", 0)) as listener:
        refused = [
            "open('../secret')",
            "open(b'../missing')",
            f"open({str(ROOT / 'README.md')!r})",
            "open('../shared', 'a')",
            "os.open('../new', os.O_CREAT)",
            "os.listdir('..')",
            "os.scandir('..')",
            "os.mkdir('../new')",
            "os.remove('../secret')",
            "os.rename('renamed', '../secret')",
            "os.link('../secret', 'link')",
            "os.chdir('..')",
            "shutil.copy('../secret', 'copy')",
            "os.system('true')",
            "subprocess.run([sys.executable, '-V'])",
            f"socket.socket().connect({listener.getsockname()})",
        ]
        assert json.loads(run_confined(REPORT_REFUSALS, json.dumps(allowed + refused))) == refused


def test_the_process_of_a_hunt_is_confined_too(run_confined):
    assert REFUSAL in run_confined(HUNT)


def test_secrets_in_the_environment_are_not_passed_on(monkeypatch, tmp_path):
    monkeypatch.setenv("SWARMSCOPE_TOKEN", "0123456789abcdef")
    monkeypatch.setenv("TMUX", "session")
    environment = visitor_environment(VisitorFiles(tmp_path, frozenset()))
    assert not {"SWARMSCOPE_TOKEN", "TMUX", "XDG_STATE_HOME"} & environment.keys()
