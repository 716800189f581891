"""The capabilities that the application infers from a terminal's environment variables."""

import pytest

from app.ui.terminal.capabilities import colour_limit

SCREEN = {"STY": "4711.pts-0.host", "TERM": "screen.xterm-256color"}
TMUX = {"TMUX": "/tmp/tmux-1000/default,1,0", "TERM": "screen-256color"}


@pytest.mark.parametrize(
    ("system", "environment", "colours"),
    [
        ("truecolor", {}, None),
        ("truecolor", TMUX, None),
        ("truecolor", SCREEN, 256),
        ("256", {}, 256),
        ("standard", {}, 16),
        ("standard", SCREEN, 16),
    ],
)
def test_gnu_screen_gets_at_most_256_colours(system, environment, colours):
    assert colour_limit(system, environment) == colours
