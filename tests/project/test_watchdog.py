"""A test that hangs ends the run instead of blocking it."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

TESTS = """
import threading

import pytest


@pytest.mark.timeout(5)
def test_that_ends():
    pass


@pytest.mark.timeout(0)
def test_without_a_limit():
    threading.Event().wait(7)


@pytest.mark.timeout(0.1)
def test_that_hangs():
    threading.Event().wait()
"""


def test_only_a_test_that_exceeds_its_own_limit_is_ended(write):
    command = [sys.executable, "-m", "pytest", "-v", "-p", "tests.conftest", write("test_hang.py", TESTS)]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=120, check=False)
    assert result.returncode == 1 and result.stdout.count("PASSED") == 2, result
    assert "in test_that_hangs" in result.stdout and "Timeout" in result.stdout
