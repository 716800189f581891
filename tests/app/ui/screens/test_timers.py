"""The one-shot timer that screens use."""

import asyncio
from itertools import chain, repeat
from types import SimpleNamespace

import pytest
from textual.app import App

from app.ui.screens.timers import call_after


@pytest.mark.parametrize("readings_before_stall", [1, 2, 3])
async def test_a_timer_fires_once_although_the_process_stalls_while_it_starts(monkeypatch, readings_before_stall):
    app = App()
    async with app.run_test() as pilot:
        calls = []
        has_fired = asyncio.Event()
        times = chain(repeat(0.0, readings_before_stall), repeat(1.0))
        with monkeypatch.context() as patch:
            patch.setattr("textual.timer._time", SimpleNamespace(get_time=lambda: next(times)))
            call_after(app, 0.003, lambda: (calls.append("called"), has_fired.set()))
            assert calls == []
            await has_fired.wait()
        await pilot.pause(0.01)
        assert calls == ["called"]


async def test_a_cancelled_timer_does_not_fire():
    app = App()
    async with app.run_test():
        calls = []
        has_fired = asyncio.Event()
        call_after(app, 0.001, lambda: calls.append("called")).cancel()
        call_after(app, 0.003, has_fired.set)
        await has_fired.wait()
        assert calls == []
