"""`swarmscope site` tries a user's scenario on the browser's Python."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT

ELECTION = (ROOT / "docs" / "examples" / "election.py").read_text(encoding="utf-8")

pytestmark = pytest.mark.slow


def build(folder, head):
    (folder / "mine.py").write_text(f"{head}\n{ELECTION}", encoding="utf-8")
    command = [sys.executable, ROOT / "swarmscope.py", "site", "public", "--scenario", "mine.py"]
    return subprocess.run(command, cwd=folder, capture_output=True, encoding="utf-8", check=False)


def test_newer_syntax_is_refused_with_the_version_of_the_browser(tmp_path):
    result = build(tmp_path, "lazy import json")
    assert result.returncode == 2
    assert "mine.py cannot run in the browser, which has Python 3.14: mine.py, line 1: SyntaxError" in result.stderr


def test_a_scenario_may_import_every_public_name(tmp_path):
    result = build(tmp_path, "from swarmscope import *")
    assert result.returncode == 0, result.stderr
