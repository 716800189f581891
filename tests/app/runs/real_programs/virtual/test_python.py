"""Python programs in virtual time. Set SWARMSCOPE_TEST_PYTHON to test another interpreter."""

import ctypes.util
import os
import re
import sys
from pathlib import Path

import pytest

from app.runs.real_programs.virtual import process
from app.runs.real_programs.virtual.program import recognize_program
from app.runs.real_programs.virtual.runner import ProgramRunner
from tests.support.virtual_time import DrivenNode, loaded

pytestmark = [pytest.mark.posix, pytest.mark.integration]

PROBES = Path(__file__).with_name("python_probes.py")
PYTHON = os.environ.get("SWARMSCOPE_TEST_PYTHON", sys.executable)


@pytest.fixture(scope="module")
def start():
    with loaded(PYTHON, PROBES) as start:
        yield start


def test_random_numbers_follow_from_the_seed(start):
    first, again, other = (start(seed).send("randomness").lines for seed in (1, 1, 2))
    assert len(first) == 6 and first == again
    assert set(first).isdisjoint(other)


def test_the_order_of_threads_follows_from_the_seed(start):
    first, again = ([start(seed).send("thread_order").lines[0] for seed in range(5)] for _ in range(2))
    assert first == again
    assert len(set(first)) > 2


def test_each_way_to_wait_takes_virtual_time(start):
    node = start().send("waits").run()
    assert node.lines == ["1.0", "2.0", "3.0", "4.0", "5.0", "6.0", "0.1", "2025-01-01T00:00:21+00:00"], node.log
    assert node.last.exit == "exited with status 0"


@pytest.mark.parametrize("probe", ["read_from_asyncio_pipe", "read_in_executor", "read_descriptor"])
def test_each_way_to_read_waits_for_the_line(start, probe):
    node = start().send(probe).run()
    assert (node.lines, node.last.exit, node.last.problem) == ([], "", "")
    assert node.send("grüße").lines == ["grüße"]


def test_files_survive_a_restart_but_not_the_run(start):
    assert start().send("count_starts").start(2).send("count_starts").lines == ["1", "2"]
    assert start().send("count_starts").lines == ["1"]


@pytest.mark.parametrize(
    ("probe", "problem"),
    [
        ("open_socket", "n1 opened a socket"),
        ("start_process", "n1 started a process"),
        ("compute_forever", "n1 computed for 0.2 s without waiting"),
    ],
)
def test_what_virtual_time_cannot_control_is_reported(start, probe, problem, monkeypatch):
    if probe == "compute_forever":
        monkeypatch.setattr(process, "MAX_TURN_S", 0.2)
    message = start().send(probe).last.problem
    assert message.startswith(problem) and message.endswith("--hunt --real-time")
    line = int(re.search(r"python_probes\.py:(\d+)", message)[1])
    assert f"def {probe}():" in PROBES.read_text(encoding="utf-8").splitlines()[line - 3 : line - 1]


def test_an_exception_ends_the_process_with_its_message(start):
    reaction = start().send("raise_error").last
    assert reaction.exit == "exited with status 1"
    assert "ValueError: no such key" in reaction.last_words


def test_a_module_is_found_in_the_current_folder_even_if_it_is_named_app(tmp_path, monkeypatch):
    (tmp_path / "app").mkdir()
    (tmp_path / "app" / "__init__.py").write_text("WORD = 'own'", encoding="utf-8")
    (tmp_path / "app" / "__main__.py").write_text("import app, sys; print(app.WORD, sys.argv[1])", encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    with loaded(PYTHON, "-um", "app", "argument") as start:
        assert start().lines == ["own argument"]


def test_a_thread_waits_for_a_locked_database_in_virtual_time(start):
    node = start().send("share_database").run()
    assert node.lines == ["committed after 1 s", "committed after 2 s"], node.log


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_only_a_wait_in_native_code_gets_a_warning():
    with ProgramRunner(recognize_program([PYTHON, str(PROBES)])) as runner:
        DrivenNode(runner, 1).send("compute_briefly")
        assert runner.warnings == []
        DrivenNode(runner, 1).send("sleep_natively")
        assert runner.warnings[0].startswith("n1 waited on the real clock in native code")


def test_a_library_may_examine_the_system_while_it_is_imported(tmp_path):
    (tmp_path / "site-packages").mkdir()
    files = {
        "site-packages/careful.py": "import socket\ntry: socket.socket()\nexcept OSError: print('none', flush=True)",
        "site-packages/careless.py": "import socket\nsocket.socket()",
        "node.py": "import careful, ctypes.util\nprint(ctypes.util.find_library('m'), flush=True)\nimport careless",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    with loaded("env", f"PYTHONPATH={tmp_path / 'site-packages'}", PYTHON, tmp_path / "node.py") as start:
        node = start()
    assert node.lines == ["none", str(ctypes.util.find_library("m"))]
    assert node.last.problem.startswith(f"n1 opened a socket at {tmp_path / 'node.py'}:3,")


def test_a_missing_file_is_explained_if_it_is_in_the_users_folder(tmp_path, monkeypatch):
    (tmp_path / "my settings").touch()
    monkeypatch.chdir(tmp_path)
    with loaded(PYTHON, "-c", "import os; open(eval(input()))") as start:
        for path in ("'my settings'", "os.path.abspath('my settings')"):
            assert "my settings exists, but each node runs in an empty folder" in start().send(path).last.last_words
        assert "exists" not in start().send("'other'").last.last_words
