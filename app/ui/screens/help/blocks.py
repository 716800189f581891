"""The headings, paragraphs and tables of the help, and the widget that draws them."""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import zip_longest
from typing import NamedTuple

from rich.console import Console, ConsoleOptions
from rich.segment import Segment
from rich.style import Style
from rich.text import Text
from textual.widget import Widget

from app.ui.guides.markup import spans
from app.ui.screens.key_hints import displayed_key
from widgets.kit.clickable import TARGET
from widgets.kit.text import cells, clean

GAP_CELLS = 2
MAX_TERM_SHARE = 0.4
"""The share of the width that the first column of a table may take."""


class Heading(NamedTuple):
    """A heading within a section."""

    text: str


class Paragraph(NamedTuple):
    """A text in a guide's markup. A remark is dim."""

    text: str
    is_remark: bool = False


class Definitions(NamedTuple):
    """A table of terms, such as symbols or keys, and their meanings in a guide's markup."""

    rows: Sequence[tuple[str, str]]
    min_term_cells: int = 0  # aligns consecutive tables
    targets: Sequence[str] = ()  # if the terms are keys, the target of a click on each


Block = Heading | Paragraph | Definitions


class HelpSection(NamedTuple):
    """A part of the help. `label` names it in the key bar."""

    label: str
    title: str
    blocks: Sequence[Block]


class SectionView(Widget):
    """Draws a section. It is rendered once for each width, because Textual measures it several times."""

    DEFAULT_CSS = "SectionView { height: auto; padding-bottom: 1; }"

    def __init__(self, section: HelpSection) -> None:
        super().__init__()
        self.section = section
        self._segments: dict[int, list[Segment]] = {}

    def render(self) -> _Rendered:
        return _Rendered(self)

    def notify_style_update(self) -> None:
        super().notify_style_update()
        self._segments.clear()

    def segments(self, console: Console, options: ConsoleOptions) -> list[Segment]:
        """Return the section, drawn at the width in `options`."""
        width = options.max_width
        if width not in self._segments:
            lines = self._draw(console, width)
            self._segments[width] = [segment for line in lines for segment in (*line, Segment.line())]
        return self._segments[width]

    def _draw(self, console: Console, width: int) -> Iterator[list[Segment]]:
        yield from _wrap(console, self._styled(self.section.title, "title"), width)
        follows_heading = True
        for block in self.section.blocks:
            if not follows_heading:
                yield []
            match block:
                case Heading(text):
                    yield from _wrap(console, Text(clean(text), style="bold"), width)
                case Paragraph(text, is_remark):
                    yield from _wrap(console, self._marked_up(text, "remark" if is_remark else ""), width)
                case Definitions():
                    yield from self._draw_table(console, block, width)
            follows_heading = isinstance(block, Heading)

    def _draw_table(self, console: Console, table: Definitions, width: int) -> Iterator[list[Segment]]:
        """Yield the lines of `table`. Rich's `Table` would take several times as long."""
        widest_term = max([table.min_term_cells, *[cells(term) for term, _ in table.rows]])
        term_cells = min(widest_term, int(width * MAX_TERM_SHARE))
        indent = term_cells + GAP_CELLS
        for (term, meaning), target in zip(table.rows, table.targets or [""] * len(table.rows), strict=True):
            term_lines = _wrap(console, self._styled(term, "key", target), term_cells)
            meaning_lines = _wrap(console, self._marked_up(meaning), width - indent)
            for left, right in zip_longest(term_lines, meaning_lines, fillvalue=list[Segment]()):
                yield Segment.adjust_line_length(left, indent) + right

    def _marked_up(self, text: str, prose_style: str = "") -> Text:
        pieces = spans(" ".join(text.split()), partial(displayed_key, self.app))
        return Text.assemble(
            *[self._styled(one.text, prose_style if one.kind == "prose" else one.kind, one.target) for one in pieces]
        )

    def _styled(self, text: str, style: str, target: str = "") -> Text:
        styled = Text(
            clean(text), self.screen.get_component_rich_style(f"help--{style}", partial=True) if style else ""
        )
        if target:
            styled.stylize(Style(meta={TARGET: target}))
        return styled


def _wrap(console: Console, text: Text, width: int) -> list[list[Segment]]:
    """Return `text` in lines of at most `width` cells."""
    lines = [text] if text.cell_len <= width else text.wrap(console, max(1, width), overflow="fold")
    style = console.get_style(text.style)  # `Text.render` omits it from a line without spans
    return [list(Segment.apply_style(line.render(console), style)) for line in lines]


class _Rendered:
    """Gives Rich the cached segments of a view."""

    def __init__(self, view: SectionView) -> None:
        self._view = view

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> list[Segment]:
        return self._view.segments(console, options)
