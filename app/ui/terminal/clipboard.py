"""Clipboard support for tmux, which ignores the OSC 52 sequence unless it is configured to pass it on."""

import os
import subprocess

from engine.base.errors import abbreviate

TMUX_TIMEOUT_S = 1.0
PREVIEW_LINES, PREVIEW_WIDTH = 4, 54  # of the preview in the notification


def copy_to_tmux(text: str) -> bool:
    """Copy `text` to the tmux buffer and its clipboard. Return False if tmux is not running or refuses it."""
    if not os.environ.get("TMUX"):
        return False
    command = ("tmux", "load-buffer", "-w", "-")
    try:
        result = subprocess.run(command, input=text.encode(), capture_output=True, timeout=TMUX_TIMEOUT_S, check=False)
    except OSError, subprocess.TimeoutExpired:
        return False
    return result.returncode == 0


def preview_text(text: str) -> str:
    """Return a preview of `text`: its first lines, and the line count if there are more."""
    lines = text.splitlines()
    shown = [abbreviate(line, PREVIEW_WIDTH) for line in lines[:PREVIEW_LINES]]
    if len(lines) > PREVIEW_LINES:
        shown[-1] = f"… {len(lines)} lines"
    return "\n".join(shown)
