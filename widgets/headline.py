"""The line below the header: what is decisive just now, or else what has just happened. With more lines than one, a
banner."""

from __future__ import annotations

from textual import events
from textual.message import Message

from engine.views.panes import Headline
from widgets.banner import BAR, compose_banner
from widgets.kit.drawing import Drawing
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line, cells, clean, clip_words


class HeadlineBar(Drawing):
    """A headline on a tinted ground, with the key that answers it at the right; without one, a quiet sentence."""

    DEFAULT_CSS = "HeadlineBar { height: 1; width: 1fr; }"

    class Answered(Message):
        """The key at the right was clicked."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._shown: tuple[Headline, str, str] | None = None
        self._lines: list[LeanStrip] = []

    def show(self, headline: Headline, key: str = "", label: str = "") -> None:
        """Draw this headline; `key` answers it by doing what `label` says."""
        if (headline, key, label) != self._shown:
            self._shown = headline, key, label
            self._lines = []
            self.refresh()

    def forget(self) -> None:
        """Drop what was drawn."""
        self._lines = []

    def draw_line(self, y: int) -> LeanStrip:
        """The line, or one of the banner."""
        width, height = self.size
        if self._shown is None:
            return self.strip([], width)
        if not self._lines:
            lines = [compose(*self._shown, width)] if height == 1 else compose_banner(*self._shown, width)
            self._lines = [self.strip(line, width) for line in lines]
        return self._lines[y] if y < len(self._lines) else self.strip([], width)

    def on_click(self, event: events.Click) -> None:
        """A click on the key is the key."""
        if (
            self._shown is not None
            and self._shown[1]
            and not event.y
            and event.x >= self.size.width - _width(*self._shown[1:])
        ):
            self.post_message(self.Answered())


def compose(headline: Headline, key: str, label: str, width: int) -> Line:
    """The headline in so many cells: the longest of its texts that fits whole, with the key if there is room."""
    texts = [clean(text) for text in headline.texts]
    if not headline.rank:
        text = next((text for text in texts if cells(text) + 3 <= width), _brief(texts[-1], width - 3))
        return [(f"  {text}", headline.tone)]
    aside = _width(key, label) if key else 0
    text = next((text for text in texts if cells(text) + aside + 3 <= width), "")
    if not text:  # better no key than half a sentence
        aside, text = 0, next((text for text in texts if cells(text) + 3 <= width), _brief(texts[-1], width - 3))
    ground = f"{headline.tone}~3"
    line: Line = [(BAR, f"{headline.tone}/{ground}"), (f" {text}", f"title!/{ground}")]
    line.append((" " * (width - 2 - cells(text) - aside), f"plain/{ground}"))
    return [*line, (f" {key}", f"accent!/{ground}"), (f" {label} ", f"plain/{ground}")] if aside else line


def _brief(text: str, width: int) -> str:
    """What of a text stands before a colon or a semicolon, as much as fits; where nothing does, its beginning."""
    head = text
    while cells(head) > width and (end := max(head.rfind(": "), head.rfind("; "))) > 0:
        head = head[:end]
    return head if cells(head) <= width else clip_words(text, width)


def _width(key: str, label: str) -> int:
    return cells(f" {key} {label} ")
