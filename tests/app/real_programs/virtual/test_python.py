"""Python programs in virtual time. Set SWARMSCOPE_TEST_PYTHON to test another interpreter."""

import os
import sys
from pathlib import Path

import pytest

from app.real_programs.virtual import process
from tests.support.virtual_time import loaded

pytestmark = [pytest.mark.posix, pytest.mark.integration]

PYTHON = os.environ.get("SWARMSCOPE_TEST_PYTHON", sys.executable)


@pytest.fixture(scope="module")
def start():
    with loaded(PYTHON, Path(__file__).with_name("python_probes.py")) as start:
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
    assert start().send(probe).last.problem.startswith(problem)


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
