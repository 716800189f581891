"""The status line: what runs, how far it is, how fast it goes, and whether its promises hold."""

from __future__ import annotations

from collections.abc import Sequence

from textual import events
from textual.message import Message

from engine.views.panes import StatusView
from engine.views.tone import Health
from widgets.kit.drawing import Drawing
from widgets.kit.glyphs import HEALTH, NO, OVER, PAUSE, PLAY, WAITING, YES
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line, cells, clean, clip, count, line_cells, seconds

NAME = "Swarmscope"
FAILED = HEALTH[Health.FAILED]


class StatusLine(Drawing):
    """One line. What does not fit is shortened from the least important on; what is broken is never left out."""

    DEFAULT_CSS = "StatusLine { height: 1; width: 1fr; }"

    class BrokenClicked(Message):
        """What is broken was clicked."""

    def __init__(self, *, name: str | None = None, id: str | None = None, classes: str | None = None) -> None:
        super().__init__(name=name, id=id, classes=classes)
        self._shown: tuple[StatusView, str, bool, Sequence[str]] | None = None
        self._line: LeanStrip | None = None

    def show(self, view: StatusView, pace: str, paused: bool, failed: Sequence[str] = ()) -> None:
        """Draw this status; `pace` is the speed in words, such as `4×`, `failed` names whose own code raised."""
        shown = (view, pace, paused, failed)
        if shown != self._shown:
            self._shown = shown
            self._line = None
            self.refresh()

    def forget(self) -> None:
        """Drop the drawn line."""
        self._line = None

    def draw_line(self, y: int) -> LeanStrip:
        """The line."""
        width = self.size.width
        if y or self._shown is None:
            return self.strip([(f" {NAME}" if not y else "", "title")], width)
        if self._line is None:
            self._line = self.strip(compose(*self._shown[:3], width, self._shown[3]), width)
        return self._line

    def on_click(self, event: events.Click) -> None:
        """What is broken stands last."""
        text = "" if self._line is None else self._line.text
        if self._shown is not None and self._shown[0].broken and event.x >= text.rfind(NO):
            self.post_message(self.BrokenClicked())


def compose(view: StatusView, pace: str, paused: bool, width: int, failed: Sequence[str] = ()) -> Line:
    """The status in at most `width` cells: left what runs, right where it is."""
    for level in range(6):
        left, right = _left(view, level), _right(view, pace, paused, failed, level)
        room = width - line_cells(left) - line_cells(right)
        if room >= 2:
            return [*left, (" " * room, "plain"), *right]
    right = _right(view, pace, paused, failed, 6)
    room = max(0, width - line_cells(right) - 1)
    name = clip(f" {clean(view.scenario)}", room)
    return [(name, "title"), (" " * (room + 1 - cells(name)), "plain"), *right]


def _left(view: StatusView, level: int) -> Line:
    """What runs: from level 1 on without our name, then without the shape, then without the seed."""
    line: Line = []
    if level < 1:
        line.append((f" {NAME} ", "title"))
    about = [clean(part.strip()) for part in view.about.split("·") if part.strip()]
    kept = about if level < 2 else about[:1] if level < 4 else []
    words = "".join(f" · {part}" for part in kept)
    line.append((f" {clean(view.scenario)}", "accent!"))
    line.append((words, "plain"))
    if level < 5:
        line.append((f" · seed {view.seed}", "dim"))
    return line


def _right(view: StatusView, pace: str, paused: bool, failed: Sequence[str], level: int) -> Line:
    """Where it is: time, events, pace, promises."""
    gap = ("   " if level < 3 else "  ", "plain")
    line: Line = [("t ", "dim"), (f"{seconds(view.now)}s", "plain"), gap]
    if level < 6:
        line += [(count(view.events), "plain"), (" events" if level < 3 else " ev", "dim"), gap]
    if view.over:
        end = ("stopped", "bad!") if failed else ("done", "good!")
        line += [(f"{OVER} {end[0]}", end[1]), gap]
    if paused:
        line.append((f"{PAUSE} paused", "warn!"))
        if level < 2 and pace:
            line.append((f" {clean(pace)}", "dim"))
    else:
        line.append((f"{PLAY} {clean(pace)}", "accent"))
    line.append(gap)
    words, waits = level < 3, " open" if view.over else " wait"
    # A promise that waits for a moment may take a digit from those that hold.
    digits = len(str(view.holding + len(view.waiting)))
    line.append((f"{YES} {view.holding:>{digits}}" + (" hold" if words else ""), "good"))
    # Also where none waits: that comes and goes, and all before it would move.
    line.append((f"  {WAITING} {len(view.waiting)}" + (waits if words else ""), "dim" if view.waiting else "faint"))
    if failed:
        who = f": {clip(clean(failed[0]), 20)}" if level < 4 else ""
        line.append((f"  {FAILED} {len(failed)}" + (" failed" if level < 6 else "") + who, "bad!"))
    broken = len(view.broken)
    name = f": {clip(clean(view.broken[0]), 20)}" if broken and level < 4 else ""
    line.append((f"  {NO} {broken}" + (f" broken{name}" if words else name), "bad!" if broken else "faint"))
    line.append((" ", "plain"))
    return line
