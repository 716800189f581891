"""The part of the status line that names the next command of a replay."""

from typing import NamedTuple

from widgets.kit.clickable import clickable
from widgets.kit.text import Line, clean, clip_words, first_fitting, line_cells

MIN_COMMAND_CELLS = 10
MAX_COMMAND_CELLS = 32
BACKGROUND = "warn~3"


class ReplayNotice(NamedTuple):
    """A `command` that will happen again, its time if that is known, and the `key` that drops it, if any."""

    command: str
    when: str
    key: str


def compose_replay(notice: ReplayNotice, width: int) -> Line:
    """Return `notice` in about `width` cells. The time is left out first, and then the command is shortened."""
    hint: Line = []
    if notice.key:
        hint = clickable(notice.key, [(f" {notice.key}", f"accent!/{BACKGROUND}"), (" Drop ", f"plain/{BACKGROUND}")])
    label: Line = [(" Replay:", f"warn!/{BACKGROUND}")]
    room = width - line_cells([*label, *hint]) - 2
    command = clip_words(clean(notice.command), max(MIN_COMMAND_CELLS, min(room, MAX_COMMAND_CELLS)))
    texts = [f"{command} again at {notice.when}", f"{command} at {notice.when}"] if notice.when else []
    text = first_fitting([*texts, f"{command} again"], room, command)
    return [*label, (f" {text} ", f"plain/{BACKGROUND}"), *hint]
