"""The border of notifications, and clicks on them."""

import pytest
from textual import events
from textual.widgets._toast import Toast

from tests.support.app import mouse, open_live_screen, press, screen_text, settle, toasts, within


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


@pytest.mark.integration
async def test_a_notification_of_each_severity_is_a_closed_box():
    async with open_live_screen(notifications=True) as (live, pilot):
        for severity in ("information", "warning", "error"):
            live.notify(severity, severity=severity)
        await settle(pilot)
        lines = screen_text(live.app).splitlines()
        boxes = [within(toast, lines) for toast in live.query(Toast)]
        assert [[line[0] + line[-1] for line in box] for box in boxes] == [["╭╮", "││", "╰╯"]] * 3
