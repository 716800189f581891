"""The bar of a running timer."""

import pytest

from engine.base.viewdata.main_view import Countdown, Wait
from engine.views.parts.countdowns import status_texts
from widgets.kit.sheet import Sheet
from widgets.main_view.shared import countdown


def text(remaining_ms, duration_ms, width=18):
    sheet = Sheet(30, 1)
    countdown.draw(sheet, Countdown(round(remaining_ms * 1000), duration_ms * 1000), 300_000, 0, 0, width)
    return "".join(sheet.cells[0]).rstrip()


@pytest.mark.parametrize(
    ("remaining_ms", "duration_ms", "expected"),
    [
        (300, 300, "━━━━━━━━━━   300ms"),
        (135, 300, "━━━━╸─────   135ms"),
        (135, 180, "━━━━╸─       135ms"),
        (0.2, 180, "╸─────         1ms"),
        (0, 180, "──────         0 s"),
        (1500, 3000, "━━━━━─────   1.5 s"),
    ],
)
def test_timers_share_a_scale_unless_they_are_too_long(remaining_ms, duration_ms, expected):
    assert text(remaining_ms, duration_ms) == expected


def test_a_narrow_timer_has_only_its_bar():
    assert text(150, 300, width=10) == "━━━━━─────"


def test_a_timer_that_has_expired_is_not_counted_down():
    wait = Wait(("task 3 times out in",), Countdown(0, 180))
    assert countdown.waits_line([wait], 80) == []
    assert status_texts("w-1 is frozen", wait) == ("w-1 is frozen",)
