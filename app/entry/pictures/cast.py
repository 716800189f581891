"""Export an animation in asciicast v2, the format that asciinema plays.

The first line is a header. Each later line holds a time in seconds and the terminal output for the cells that changed,
or a marker that names key events. Players show markers as chapters.
"""

from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import TextIO

from rich.color import ColorSystem

from app.base.reports.plaintext import to_json
from app.entry.pictures.cell_changes import CellChanges, ChangedRow
from app.entry.pictures.headless_app import Animation, Cell, Frame
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.plural import abbreviate_list
from engine.base.printable import clean
from scenarios.common.side_by_side import runs_by_label

START = "\x1b[?25l\x1b[2J"  # Hide the cursor and clear the screen.
END = "\x1b[0m\x1b[?25h"
MAX_GAP_CELLS = 6  # Rewriting this many unchanged cells is no longer than a cursor movement.


def write_cast(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write the animation that `request` describes to `file`, frame by frame, and return a summary."""
    animation = Animation(span, request)
    width, height = animation.size
    sim = span.sim
    _write(
        file,
        {
            "version": 2,
            "width": width,
            "height": height,
            "title": f"Swarmscope: {sim.scenario.name}, seed {sim.seed}, {animation.speed:g}×",
            "env": {"TERM": "xterm-256color"},
        },
    )
    cells = CellChanges()
    key_events = _KeyEvents(span, animation.moments[0])

    def on_frame(lines: Frame, _shown_s: float) -> None:
        text = encode_changes(cells.compare(lines))
        time = round(animation.duration_s, 3)
        if text:
            _write(file, [time, "o", text if animation.duration_s else START + text])
        if labels := key_events.take_new():
            _write(file, [time, "m", clean(abbreviate_list(labels))])

    animation.run(on_frame, progress)
    _write(file, [round(animation.duration_s, 3), "o", END])
    return animation.summary()


class _KeyEvents:
    """Follows the key events of all sides of a run, from the time `since` (µs)."""

    def __init__(self, span: TimeSpan, since: int) -> None:
        self._histories = span.runs.histories
        self._since = since
        sides = (
            runs_by_label(type(span.runs.scenario), [one.sim for one in self._histories])
            if len(self._histories) > 1
            else {}
        )
        self._prefixes = [f"{label}: " for label in sides] or [""] * len(self._histories)
        self._taken = [-1] * len(self._histories)  # the last event of each side whose key events were returned

    def take_new(self) -> list[str]:
        """Return the text of each key event since the last call."""
        labels = []
        for side, history in enumerate(self._histories):
            labels += [
                self._prefixes[side] + key_event.text
                for key_event in history.branch.key_events
                if self._taken[side] < key_event.index <= history.sim.events and key_event.time >= self._since
            ]
            self._taken[side] = history.sim.events
        return list(dict.fromkeys(labels))


def encode_changes(rows: Iterable[ChangedRow]) -> str:
    """Return the terminal output that writes the changed cells of `rows`."""
    return "".join(part for row in rows for part in _encode_row(*row))


def _encode_row(row: int, new: list[Cell], changed: list[int]) -> Iterator[str]:
    """Yield a cursor movement and the new text for each run of changed cells in `row`."""
    runs: list[list[int]] = []  # The start and the exclusive end of each run.
    for column in changed:
        if runs and column - runs[-1][1] <= MAX_GAP_CELLS:
            runs[-1][1] = column + 1
        else:
            runs.append([column, column + 1])
    for first, end in runs:
        while first and not new[first][0]:  # the second half of a wide character
            first -= 1
        yield f"\x1b[{row + 1};{first + 1}H{_render_ansi(new[first:end])}"


def _render_ansi(cells: list[Cell]) -> str:
    return "".join(
        style.render("".join(text for text, _ in group), color_system=ColorSystem.TRUECOLOR)
        for style, group in groupby(cells, key=lambda cell: cell[1])
    )


def _write(file: TextIO, data: object) -> None:
    file.write(to_json(data) + "\n")
