"""Export a screenshot as SVG."""

import io
import re
from typing import TextIO

from rich.console import Console
from rich.segment import SegmentLines
from rich.terminal_theme import DEFAULT_TERMINAL_THEME

from app.entry.pictures.headless_app import take_screenshot
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.duration import seconds

FONTS = "DejaVu Sans Mono, Menlo, Consolas, monospace"


def write_svg(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write a screenshot of the time `request.at` (default: the end) to `file`, and return a summary."""
    screenshot = take_screenshot(span, request, progress)
    lines = screenshot.lines
    console = Console(
        width=lines[0].cell_length,
        height=len(lines),
        file=io.StringIO(),
        force_terminal=True,
        color_system="truecolor",
        record=True,
        legacy_windows=False,
    )
    console.print(SegmentLines([list(line) for line in lines], new_lines=True))
    title = f"Swarmscope: {span.runs.scenario.name}, {round(seconds(screenshot.moment), 2):,g} s"
    window = None if screenshot.is_dark else DEFAULT_TERMINAL_THEME  # the colours of the frame around the screen
    file.write(remove_web_fonts(console.export_svg(title=title, theme=window)))
    return screenshot.summary


def remove_web_fonts(svg: str) -> str:
    """Remove comments and web fonts from `svg`, so that it loads nothing and uses a local monospace font."""
    svg = re.sub(r"<!--.*?-->", "", svg, flags=re.DOTALL)
    svg = re.sub(r"@font-face \{.*?\}", "", svg, flags=re.DOTALL)
    return re.sub(r"Fira Code(, monospace)?", FONTS, svg)
