"""The selection behind `make test-scenario`."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

SAMPLE_TESTS = """
import pytest

from scenarios.registry import find, names

TABLE = {"key": ("pbft", 4)}


def helper(name="pbft"):
    return find(name)


@pytest.fixture
def kind():
    return find("pbft")


def test_by_helper(): helper()
def test_by_fixture(kind): pass
def test_by_table(): find(TABLE["key"][0])
def test_by_loop(): list(names())
def test_by_import(): from scenarios.pbft import scenario
def test_by_base(): find("finality")
def test_other(): find("raft")
def test_hidden(): find("tfbp"[::-1])


@pytest.mark.uses("pbft")
def test_by_mark(): find("tfbp"[::-1])


@pytest.mark.parametrize("name", ["pbft", "raft"])
def test_by_case(name): helper(name)
"""


def run_pytest(*arguments):
    return subprocess.run([sys.executable, "-m", "pytest", *arguments], cwd=ROOT, capture_output=True, text=True)


def selected(name, *arguments):
    lines = run_pytest(f"--scenario={name}", "--collect-only", "-q", *arguments).stdout.splitlines()
    return {line.partition("::")[2] for line in lines if "::" in line}


@pytest.fixture
def sample(write):
    """Return the arguments that run `SAMPLE_TESTS` with the project's options and fixtures."""
    return "-p", "tests.conftest", write("test_sample.py", SAMPLE_TESTS)


def test_a_test_is_selected_however_it_refers_to_the_scenario(sample):
    ways = ("helper", "fixture", "table", "loop", "import", "base", "mark", "case[pbft]")
    assert selected("pbft", *sample) == {f"test_by_{way}" for way in ways}


def test_a_test_that_the_selection_would_miss_fails_the_check(sample):
    output = run_pytest("--check-selection", *sample).stdout
    [error] = [line for line in output.splitlines() if line.startswith(("ERROR", "FAILED"))]
    assert "test_hidden" in error and "@pytest.mark.uses('pbft')" in output


def test_snapshots_samples_and_reference_pages_are_selected():
    files = "app/ui/screens/test_snapshots.py", "project/test_docs.py", "project/test_sample_answers.py"
    tests = {test.partition("[")[0] for test in selected("pbft", *[f"tests/{file}" for file in files])}
    assert tests >= {
        "test_the_sequence_diagram",
        "test_the_interface_page_quotes_the_real_metrics_and_verdict",
        "test_samples_run",
        "test_reference_sections_are_up_to_date",
    }
    assert "test_a_hidden_branch" not in tests


@pytest.mark.parametrize(("name", "folder"), [("pow", "finality"), ("scheduling", "delegation")])
def test_the_tests_of_a_scenario_that_builds_on_it_are_selected(name, folder):
    assert selected(name, f"tests/scenarios/{folder}") == selected(folder, f"tests/scenarios/{folder}") != set()


@pytest.mark.parametrize(("name", "cause"), [("rat", "there is no scenario 'rat'"), ("", "no scenario was named")])
def test_a_wrong_name_is_an_error_that_lists_the_scenarios(name, cause):
    result = run_pytest(f"--scenario={name}", "--collect-only", "tests/support")
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert cause in result.stderr and "gossip, " in result.stderr
