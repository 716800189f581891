"""Plain-text layout for the command line: sections, tables and wrapping to the terminal width."""

import shutil
import textwrap
from collections.abc import Sequence

MAX_CELL_CHARS = 300  # of a value that may be very long, such as a command that contains a file
GAP = "  "
MIN_COLUMNS = 60
MAX_COLUMNS = 110


def format_page(title: str, *parts: tuple[str, str]) -> str:
    """Join `title` and the (heading, text) `parts`, omitting parts without text."""
    sections = [f"{heading}\n{text}" if heading else text for heading, text in parts if text]
    return "\n\n".join(([title] if title else []) + sections)


def format_table(rows: Sequence[Sequence[str]], right: Sequence[int] = ()) -> str:
    """Format `rows` as an indented table. The last column wraps; the columns listed in `right` are right-aligned."""
    if not rows:
        return ""
    *widths, _ = (max(map(len, column)) for column in zip(*rows, strict=True))
    lines = []
    for *cells, last in rows:
        padded = [
            cell.rjust(width) if index in right else cell.ljust(width)
            for index, (cell, width) in enumerate(zip(cells, widths, strict=True))
        ]
        lines.append(wrap_after_prefix(last, GAP.join(["", *padded, ""])))
    return "\n".join(lines)


def page_width() -> int:
    """Return the number of columns that a line may use."""
    return min(max(shutil.get_terminal_size().columns, MIN_COLUMNS), MAX_COLUMNS)


def wrap_after_prefix(text: str, prefix: str = GAP) -> str:
    """Wrap `text` to the terminal width after `prefix`, and align continuation lines with its start."""
    text_width = max(page_width() - len(prefix), MIN_COLUMNS // 2)
    indent = "  " if text.startswith("- ") else ""  # A list item gets a hanging indent.
    lines = textwrap.wrap(text, text_width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    lines = lines or [""]
    return ("\n" + " " * len(prefix)).join([prefix + lines[0], *lines[1:]]).rstrip()
