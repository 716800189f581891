"""The selection behind `make test-scenario`."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT
from tests.support.selection import is_for_scenario


def test_a_scenario_has_its_folder_and_the_generic_tests_that_name_it():
    assert is_for_scenario("tests/scenarios/pow/protocol/test_chain.py::test_a", "pow")
    assert is_for_scenario("tests/scenarios/test_demos.py::test_a[crash-pow]", "pow")
    assert not is_for_scenario("tests/scenarios/test_demos.py::test_a[hashpower]", "pow")
    assert not is_for_scenario("tests/scenarios/test_demos.py::test_pow", "pow")
    assert not is_for_scenario("tests/scenarios/finality/test_scenario.py::test_a[pow]", "pow")


@pytest.mark.integration
@pytest.mark.parametrize(("name", "cause"), [("rat", "there is no scenario 'rat'"), ("", "no scenario was named")])
def test_a_wrong_name_is_an_error_that_lists_the_scenarios(name, cause):
    command = [sys.executable, "-m", "pytest", f"--scenario={name}", "--collect-only", "tests/support"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert cause in result.stderr and "gossip, " in result.stderr
