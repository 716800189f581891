"""Clicks on notifications."""

import pytest
from textual import events
from textual.widgets._toast import Toast

from tests.support.app import mouse, open_live_screen, press, settle, toasts


@pytest.mark.integration
@pytest.mark.parametrize("keys", ["", "1 enter", "?", "p"])
async def test_a_second_click_on_a_dismissed_notification_does_nothing(keys):
    async with open_live_screen(notifications=True) as (live, pilot):
        await press(pilot, *keys.split())
        screen = live.app.screen
        assert (screen is live) == (not keys)
        screen.notify("Saved as run.swarm.")
        await settle(pilot)
        toast = screen.query_one(Toast)
        x, y = toast.content_region.offset
        with screen.app.batch_update():  # postpones the layout, as a busy terminal does
            mouse(pilot, events.MouseDown, x, y)
            mouse(pilot, events.MouseUp, x, y)
            await settle(pilot)
            assert not toast.is_attached
            assert screen.get_widget_at(x, y)[0] is toast
            mouse(pilot, events.MouseDown, x, y)
            mouse(pilot, events.MouseUp, x, y)
            await settle(pilot)
        assert not toasts(screen.app)
        assert not screen.app.errors
