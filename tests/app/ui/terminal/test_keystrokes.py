"""The key queue shows the effect of a key without waiting for Textual's update timer, and loses no key."""

import asyncio

from textual.app import App
from textual.events import Key

from app.ui.terminal import keystrokes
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


async def test_the_next_key_is_delivered_although_the_previous_one_never_finishes(monkeypatch) -> None:
    monkeypatch.setattr(keystrokes, "KEY_TIMEOUT_S", 0.001)
    app, delivered, second_key = App(), [], asyncio.Event()

    async def deliver(event: Key) -> None:
        delivered.append(event.key)
        if event.key == "a":
            app.screen.call_later(second_key.wait)
        else:
            second_key.set()

    async with app.run_test():
        queue = keystrokes.Keystrokes(app, deliver)
        for key in "ab":
            queue.put(Key(key, key))
        try:
            await asyncio.wait_for(second_key.wait(), 60)
        finally:
            second_key.set()
            queue.stop()
    assert delivered == ["a", "b"]
