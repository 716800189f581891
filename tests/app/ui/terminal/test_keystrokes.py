"""The key queue shows the effect of a key without waiting for Textual's update timer."""

import asyncio

from tests.support.app import open_live_screen, send


async def test_a_key_changes_the_layout_while_the_update_timer_is_stopped() -> None:
    async with open_live_screen() as (screen, pilot):
        screen._update_timer.stop()
        prompt = screen.commands.prompt
        assert prompt not in screen._compositor.visible_widgets

        send(pilot, ":")
        async with asyncio.timeout(60):  # `settle` would update the screen itself
            while prompt not in screen._compositor.visible_widgets:
                await asyncio.sleep(0.001)

        assert prompt.region.height == 2
