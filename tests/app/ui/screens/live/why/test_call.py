"""The keys of the list of calls filter, open, copy, compare and break a call."""

import pytest

from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from tests.support.app import open_application, press, screen_text, until, write
from tests.support.watching import NO_TIMEOUT, Conversation


@pytest.mark.integration
async def test_a_call_is_found_read_copied_compared_and_broken():
    talk = Conversation("fault drop replies count=1", is_headless=False)
    app = SwarmscopeApp(Session("watch-mcp", NO_TIMEOUT, 0, real_time=talk.run))
    async with open_application(app, (80, 24)) as pilot:
        await until(pilot, lambda: talk.is_open)
        talk.call(1, '{"total": 5, "unit": "cents"}', cents=5)
        talk.call(2, '{"total": 10, "unit": "cents"}', cents=6)
        talk.call(3, '{"total": 15, "unit": "cents"}', cents=5)
        talk.call(4, "sunny", "weather", api_key="hunter2")
        await until(pilot, lambda: "4 calls" in screen_text(app))
        assert "hunter2" not in screen_text(app)

        await write(pilot, "/retry")
        await press(pilot, "enter")
        await until(pilot, lambda: "1 of 1" in screen_text(app))
        await press(pilot, "enter", "y")
        assert "tools/call charge" in app.clipboard and '\\"total\\": 15' in app.clipboard
        await press(pilot, "end")
        assert '"total": 15,' in screen_text(app) and "retry 1" not in screen_text(app)
        await press(pilot, "d")
        assert "first attempt" in screen_text(app)
        await press(pilot, "question_mark")
        assert "Compare a retry" in screen_text(app)
        assert [one.driver.is_waiting for one in app.screen_stack if isinstance(one, LiveScreen)] == [False]

        await press(pilot, "escape", "i", "2", "enter")
        await until(pilot, lambda: len(talk.sim.user_commands) == 2)
        talk.call(5, "sunny", "weather")
        talk.call(6, "paid")
        talk.call(7, "paid", cents=7)
        assert [row.fault for row in talk.sim.calls.rows[4:]] == ["", "reply dropped", ""]
    assert not app.errors and talk.run.error is None
