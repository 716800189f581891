"""Keys reach the application when Python skips `assert` statements, as it does in the static site."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT

PRESS_A_KEY = """
from app.ui.application import SwarmscopeApp

async def press_a_key(pilot):
    await pilot.press("question_mark")
    while not pilot.app.keystrokes.is_done:
        await pilot.pause()
    pilot.app.exit(type(pilot.app.screen).__name__)

print(SwarmscopeApp().run(headless=True, auto_pilot=press_a_key))  # `run_test` would give the application a task
"""


@pytest.mark.integration
def test_a_key_opens_the_help_in_optimized_python():
    result = subprocess.run([sys.executable, "-O", "-c", PRESS_A_KEY], cwd=ROOT, capture_output=True, text=True)
    assert (result.stdout, result.stderr) == ("HelpScreen\n", "")
