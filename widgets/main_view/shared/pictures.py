"""Measure pictures, and join them vertically or horizontally."""

from widgets.kit.text import Line, fit_line
from widgets.kit.viewport import Picture

SEPARATOR = " │ "
GAP = len(SEPARATOR)  # columns between pictures that are side by side


def used_height(picture: Picture) -> int:
    """Return the number of lines up to the last one that has content other than separators."""
    return max([y for y, line in enumerate(picture.lines, 1) if any(text.strip(" │") for text, _ in line)], default=0)


def horizontal_rule(width: int) -> Line:
    """Return an indented rule of `width` cells."""
    return [(" " + "─" * width, "faint")]


def indent(picture: Picture) -> Picture:
    """Shift `picture` right by one cell."""
    lines: list[Line] = [[(" ", "plain"), *line] for line in picture.lines]
    return picture._replace(lines=lines, items=[item.moved(1) for item in picture.items])


def join_vertically(above: Picture, below: Picture) -> Picture:
    """Put one picture below another."""
    lowered = [item.moved(0, len(above.lines)) for item in below.items if item.y < len(below.lines)]
    has_older = above.has_older or below.has_older
    return Picture([*above.lines, *below.lines], [*above.items, *lowered], has_older)


def join_horizontally(pictures: list[Picture], widths: list[int], height: int) -> Picture:
    """Put `pictures` side by side in columns of `widths` cells, indented and with separators between them."""
    lines: list[Line] = []
    for y in range(height):
        line: Line = [(" ", "plain")]
        for index, picture in enumerate(pictures):
            if index:
                line.append((SEPARATOR, "faint"))
            line.extend(fit_line(picture.lines[y] if y < len(picture.lines) else [], widths[index]))
        lines.append(line)
    left = 1
    items = []
    for picture, width in zip(pictures, widths, strict=True):
        items += [item.moved(left) for item in picture.items]
        left += width + GAP
    has_older = any(picture.has_older for picture in pictures)
    return Picture(lines, items, has_older)


def join_panels(panels: list[Picture], widths: list[int], height: int) -> Picture:
    """Put the `panels` of one part side by side. Unlike `join_horizontally`, this leaves no margin."""
    joined = join_horizontally(panels, widths, height)
    return Picture([line[1:] for line in joined.lines], [item.moved(-1) for item in joined.items])
