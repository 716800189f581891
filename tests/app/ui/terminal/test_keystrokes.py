"""The key queue shows the effect of a key without waiting for Textual's update timer, and loses no key."""

import asyncio

import pytest
from textual.app import App
from textual.events import Key

from app.ui.terminal import keystrokes
from tests.support.app import open_live_screen, send


@pytest.mark.integration(everywhere=True)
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
            while not queue.is_done:
                await asyncio.sleep(0)
    assert delivered == ["a", "b"]


async def handle_after_release(times) -> list[bool]:
    """Queue `down` with these arrival times before any is handled. Return for each handled one whether it is drawn."""
    app, is_drawn = App(), []

    async def deliver(event: Key) -> None:
        is_drawn.append(not app._batch_count)

    async with app.run_test():
        queue = keystrokes.Keystrokes(app, deliver)
        for time in times:
            key = Key("down", None)
            key.time = time
            queue.put(key)
        while not queue.is_done:
            await asyncio.sleep(0)
    return is_drawn


async def test_the_backlog_of_a_held_key_does_not_grow() -> None:
    short, long = [await handle_after_release([0, *[0.5 + 0.033 * n for n in range(count)]]) for count in (10, 200)]
    assert short == long == [True] * 4  # the keys that came before it was recognized


async def test_a_stall_before_the_first_repeat_leaves_no_longer_backlog() -> None:
    assert await handle_after_release([0, *[1.5] * 33, *[1.5 + 0.033 * n for n in range(1, 31)]]) == [True] * 4


async def test_separate_presses_of_a_cursor_key_are_all_handled_and_drawn_once() -> None:
    assert await handle_after_release([0.001 * n for n in range(20)]) == [False] * 19 + [True]
