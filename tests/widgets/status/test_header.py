"""The header line."""

from typing import Any

import pytest
from msgspec.structs import replace

from tests.support import views as make
from widgets.kit.text import cells
from widgets.status.header import HeaderState, compose_header


def header_text(width: int, **options: Any) -> str:
    paused = options.pop("paused", False)
    return "".join(text for text, _ in compose_header(HeaderState(make.status(**options), "4×", paused, ()), width))


def test_a_wide_header_shows_every_field() -> None:
    assert header_text(140) == (
        " Swarmscope  gossip · 40 agents · small world · seed 7   time 184.20s   ▶ 4× speed   ✓ no violation"
    )


@pytest.mark.parametrize(("width", "text"), [(120, "▶ 128× speed, reaching 42×"), (60, "▶ 128×, reaching 42×")])
def test_the_header_keeps_the_speed_reached(width, text) -> None:
    line = compose_header(HeaderState(make.status(), "128×, reaching 42×", False, ()), width)
    assert f"{text}  " in "".join(text for text, _ in line)


def test_the_header_counts_events_at_max_speed() -> None:
    line = compose_header(HeaderState(make.status(), "max speed, 9k ev/s", False, ()), 140)
    assert "time 184.20s   41,208 events   ▶ max speed" in "".join(text for text, _ in line)


@pytest.mark.parametrize("width", [40, 60, 80, 100, 120, 200])
def test_the_header_is_as_wide_as_the_screen(width: int) -> None:
    for options in ({}, {"paused": True}, {"broken": 2}, {"over": "everybody knows"}):
        line = header_text(width, **options)
        assert cells(line) <= width or width < 60
        assert "gossip" in line or width < 60


def test_a_violation_is_never_left_out() -> None:
    assert "VIOLATED: agreement" in header_text(130, broken=1)
    assert "VIOLATED" in header_text(60, broken=1)


def test_the_header_says_when_it_is_paused_or_over() -> None:
    assert "‖ PAUSED 4×" in header_text(80, paused=True)
    assert "■ done   ✓" in header_text(150, over="everybody knows")


@pytest.mark.parametrize("width", [80, 100, 120, 200])
def test_the_mark_of_a_replay_fits_beside_a_violation(width):
    state = HeaderState(make.status(broken=1), "4×", True, ("a-01",), "differs")
    text = "".join(text for text, _ in compose_header(state, width))
    assert "DIFFERS" in text and "VIOLATED" in text and len(text) <= width


@pytest.mark.parametrize(
    ("width", "changes", "text"),
    [
        (140, {"k": "1", "mode": "push"}, "40 agents · small world · demo · k=1 · mode=push · seed 7 "),
        (140, {"agents": "40"}, "40 agents · small world · demo · seed 7 "),
        (80, {"agents": "40"}, "gossip · demo · agents=40 · seed 7 "),
        (80, {"authentication": "none"}, "gossip · demo · authentication=none "),
        (80, {"agents": "40", "mode": "push", "k": "1"}, "gossip · demo · mode=push · +2 more "),
        (80, {"definition": "x" * 500}, "gossip · demo · 1 change · seed 7 "),
    ],
)
def test_the_header_names_or_counts_every_change(width, changes, text):
    state = HeaderState(make.status(), "4×", True, (), preset="demo", changes=changes)
    line = "".join(text for text, _ in compose_header(state, width))
    assert text in line and cells(line) < width


@pytest.mark.parametrize("width", [80, 120])
def test_a_successful_attack_replaces_the_mark_of_no_violation(width):
    view = replace(make.status(), fraud="1 double spend succeeded")
    line = compose_header(HeaderState(view, "4×", False, ()), width)
    assert line[-1] == ("✗ 1 double spend succeeded", "bad!")
    assert "no violation" not in "".join(text for text, _ in line)
