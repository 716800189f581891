"""The screen names the liveness invariant of a stuck run, and `W` explains it."""

import pytest

from app.ui.screens.live.why.violation import ViolationScreen
from engine.base.duration import NEVER, SECOND
from scenarios.launch import read_script
from tests.support.app import open_live_screen, press, screen_text
from tests.support.slow_and_stuck import Copy

pytestmark = pytest.mark.integration


async def test_the_stall_outranks_the_repaired_fault_and_w_explains_it(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text("from tests.support import slow_and_stuck\n\nclass Mine(slow_and_stuck.Copy):\n    name = 'mine'\n")
    script = tuple(read_script("at 1s crash origin\nat 12s restart origin", Copy))
    async with open_live_screen({"bug": "restart", "backoff": "2"}, scenario=str(file), script=script) as (
        screen,
        pilot,
    ):
        for seconds in range(13, 30, 4):
            screen.driver.history.advance(seconds * SECOND, NEVER)
            screen.draw(everything=True)
            header, status_line = screen_text(pilot.app).splitlines()[:2]
            assert "STALLED: complete" in header
            assert ("Stalled: complete pending for" in status_line) == (seconds > 15)  # the restart is answered first
        await press(pilot, "W")
        assert isinstance(pilot.app.screen, ViolationScreen)
        assert "invariant complete is still pending" in screen_text(pilot.app)
