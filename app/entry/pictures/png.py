"""Export a screenshot as a PNG, rasterized from the screen's cells."""

from typing import BinaryIO

from PIL import Image

from app.base.reports.cells import HEIGHT, WIDTH, character_mask
from app.entry.pictures.cell_style import resolve_style, with_font_warning
from app.entry.pictures.headless_app import Frame, split_into_cells, take_screenshot
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan

SCALE = 2  # At this scale, 120 columns are wider than a full HD slide.


def write_png(file: BinaryIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write a screenshot of the time `request.at` (default: the end) to `file`, and return a summary."""
    screenshot = take_screenshot(span, request, progress)
    paint(screenshot.lines).save(file, "PNG")
    characters = [character for line in screenshot.lines for character, _ in split_into_cells(line)]
    return with_font_warning(screenshot.summary, characters, "SVG")


def paint(lines: Frame) -> Image.Image:
    """Return an image of `lines` in their exact colours."""
    width, height = WIDTH * SCALE, HEIGHT * SCALE
    image = Image.new("RGB", (max(line.cell_length for line in lines) * width, len(lines) * height))
    for row, line in enumerate(lines):
        for column, cell in enumerate(split_into_cells(line)):
            if not cell[0]:  # the second half of a wide character
                continue
            style = resolve_style(cell)
            left, top = column * width, row * height
            right, bottom = left + style.cells * width, top + height
            image.paste(style.back, (left, top, right, bottom))
            image.paste(style.fore, (left, top), character_mask(style.character, style.bold, style.cells, SCALE))
            if style.underlined:
                image.paste(style.fore, (left, bottom - 2 * SCALE, right, bottom - SCALE))
    return image
