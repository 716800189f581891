"""Export a screenshot as SVG."""

from __future__ import annotations

import re
from typing import TextIO

from app.entry.pictures.headless_app import HeadlessScreen, run_headless
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.duration import seconds

FONTS = "DejaVu Sans Mono, Menlo, Consolas, monospace"


def write_screenshot(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write a screenshot of the time `request.at` (default: the end) to `file`, and return a summary."""
    moment = span.end.now if request.at is None else request.at
    title = f"Swarmscope: {span.runs.scenario.name}, {seconds(moment):,g} s"

    async def capture(screen: HeadlessScreen) -> None:
        await screen.go_to(moment, progress)
        file.write(remove_web_fonts(screen.app.export_screenshot(title=title)))

    run_headless(span, request, capture, is_paused=True)
    progress(1.0, "")
    return f"the screen at {seconds(moment):,g} s"


def remove_web_fonts(svg: str) -> str:
    """Remove comments and web fonts from `svg`, so that it loads nothing and uses a local monospace font."""
    svg = re.sub(r"<!--.*?-->", "", svg, flags=re.DOTALL)
    svg = re.sub(r"@font-face \{.*?\}", "", svg, flags=re.DOTALL)
    return re.sub(r"Fira Code(, monospace)?", FONTS, svg)
