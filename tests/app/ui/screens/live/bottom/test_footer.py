"""The footer of the live screen."""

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


@pytest.mark.integration
@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 55)])
async def test_a_notice_leaves_help_and_quit_in_their_places(size: tuple[int, int]) -> None:
    async with open_live_screen(size=size) as (screen, pilot):
        footer = screen.panes.footer
        column = screen_text(screen.app).splitlines()[-1].index("? Help  q Quit")
        for show, argument, notice in (
            (footer.show_breakpoint, "time >= 90s, after event 3,110", "Stopped: time >= 90s, after event 3,110"),
            (footer.show_history_offer, "task 38", "w History of task 38"),
            (footer.show_remarks, ["The run was rewound."], "The run was rewound."),
        ):
            show(argument)
            await settle(pilot)
            line = screen_text(screen.app).splitlines()[-1]
            assert notice in line and line.startswith(" space ") and line.find("? Help  q Quit") == column
