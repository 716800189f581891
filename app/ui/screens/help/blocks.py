"""The headings, paragraphs and tables of the help, and the widget that draws them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import ClassVar, NamedTuple

from rich.console import Console, ConsoleOptions, Group, RenderableType
from rich.padding import Padding
from rich.segment import Segment
from rich.style import Style
from rich.table import Table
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

    DEFAULT_CSS = """
    SectionView { height: auto; padding-bottom: 1; }
    SectionView > .help--title { color: $text-accent; text-style: bold; }
    SectionView > .help--key { color: $text-accent; text-style: bold; }
    SectionView > .help--code { color: $text-accent; }
    SectionView > .help--remark { color: $quiet; }
    """
    COMPONENT_CLASSES: ClassVar[set[str]] = {"help--title", "help--key", "help--code", "help--remark"}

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
            self._segments[width] = list(console.render(self._draw(width), options.update(height=None)))
        return self._segments[width]

    def _draw(self, width: int) -> Group:
        parts: list[RenderableType] = [self._styled(self.section.title, "title")]
        follows_heading = True
        for block in self.section.blocks:
            parts.append(Padding(self._draw_block(block, width), (0 if follows_heading else 1, 0, 0, 0)))
            follows_heading = isinstance(block, Heading)
        return Group(*parts)

    def _draw_block(self, block: Block, width: int) -> RenderableType:
        match block:
            case Heading(text):
                return Text(clean(text), style="bold")
            case Paragraph(text, is_remark):
                return self._marked_up(text, "remark" if is_remark else "")
        term_cells = max([block.min_term_cells, *[cells(term) for term, _ in block.rows]])
        table = Table.grid(padding=(0, GAP_CELLS), expand=True)
        table.add_column(width=min(term_cells, int(width * MAX_TERM_SHARE)), overflow="fold")
        table.add_column(ratio=1, overflow="fold")
        for (term, meaning), target in zip(block.rows, block.targets or [""] * len(block.rows), strict=True):
            table.add_row(self._styled(term, "key", target), self._marked_up(meaning))
        return table

    def _marked_up(self, text: str, prose_style: str = "") -> Text:
        pieces = spans(" ".join(text.split()), partial(displayed_key, self.app))
        return Text.assemble(
            *[self._styled(one.text, prose_style if one.kind == "prose" else one.kind, one.target) for one in pieces]
        )

    def _styled(self, text: str, style: str, target: str = "") -> Text:
        styled = Text(clean(text), self.get_component_rich_style(f"help--{style}", partial=True) if style else "")
        if target:
            styled.stylize(Style(meta={TARGET: target}))
        return styled


class _Rendered:
    """Gives Rich the cached segments of a view."""

    def __init__(self, view: SectionView) -> None:
        self._view = view

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> list[Segment]:
        return self._view.segments(console, options)
