"""The footer of the live screen."""

from __future__ import annotations

import pytest

from tests.app.ui.screens.live.support import commands
from tests.support.app import (
    open_live_screen,
    screen_text,
    settle,
)


@pytest.mark.integration
async def test_a_click_in_the_footer_runs_the_action() -> None:
    async with open_live_screen() as (screen, pilot):
        at = screen_text(screen.app).splitlines()[-1].index("Crash")
        await pilot.click("KeyHints", offset=(at, 0))
        await settle(pilot)
        assert commands(screen) == ["crash a-01"]
