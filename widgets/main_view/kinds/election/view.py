"""Draw an election: the ballots received, a bar and a winner for each voting rule, and the pairwise matrix."""

from collections import Counter
from itertools import accumulate

from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import Election, RuleRow
from widgets.kit.glyphs import CURSOR, OMITTED, PROGRESS_REMAINING, YES
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, append_fitting, cells, clean, clip, fit_line, format_count, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.kinds.election import panels as election_panels
from widgets.main_view.shared.pictures import GAP, join_panels, join_vertically
from widgets.main_view.shared.renderer import (
    Height,
    Primary,
    Renderer,
    Width,
)

MIN_WIDTH = 40  # the matrix is shown only if this much is left for the rules
_MATRIX_GAP = 3
_MAX_NAME_WIDTH = 14
_PREFERRED_BAR_WIDTH = 24  # a rule's description is shown only if this much is left for its bar
_PANEL_FRAME_ROWS = 6  # the title, the ballots, a gap, the name of the rule and its description
_MATRIX_TITLE = "pairwise votes: row vs column"


def preferred_height(part: Election) -> int:
    """Return the height at which every rule has a line or, in panels, every candidate."""
    return _PANEL_FRAME_ROWS + len(part.candidates) if part.has_panels else 2 + len(part.rules)


def draw(part: Election, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the election. A rule is selectable by its name."""
    heading: Line = [(clean(part.title), "title!"), (f"   {clean(part.note)}   ", "plain")]
    if part.has_panels:
        return _draw_panels(part, heading, width, height)
    sheet = Sheet(width, height)
    top = 1 + (height >= preferred_height(part))
    if top == 1:
        sheet.put_line(0, 0, heading + _ballots_line(part, width - line_cells(heading)))
    else:
        sheet.put_line(0, 0, heading)
        sheet.put_line(0, 1, _ballots_line(part, width))
        top += height > preferred_height(part)
    pitch = 2 if height - top >= 2 * len(part.rules) - 1 else 1
    matrix = _pairwise_matrix(part, width - MIN_WIDTH - _MATRIX_GAP, height - top)
    matrix_width = max(map(line_cells, matrix), default=-_MATRIX_GAP)
    for y, line in enumerate(matrix, top):
        sheet.put_line(width - matrix_width, y, line)
    rows = list(part.rules)
    if len(rows) > height - top:
        rows = sorted(rows, key=lambda row: not row.is_binding)[: max(1, height - top - 1)]
        sheet.put(2, top + len(rows), f"{OMITTED} {len(part.rules) - len(rows)} more", "dim")
    items = []
    for y, row in zip(range(top, height, pitch), rows, strict=False):
        sheet.put_line(0, y, _rule_line(part, row, width - matrix_width - _MATRIX_GAP))
        items.append(Hotspot(y, 2, cells(clean(row.name)), row.name))
    return Picture([fit_line(line, width) for line in sheet.lines()], items)


def _draw_panels(part: Election, heading: Line, width: int, height: int) -> Picture:
    """Draw the first rules side by side below the ballots. The pairwise matrix, if it fits, is the second panel."""
    top = [heading, _ballots_line(part, width), []][: max(1, min(3, height - _PANEL_FRAME_ROWS))]
    room = height - len(top)
    matrix = _pairwise_matrix(part, width - election_panels.MIN_WIDTH - GAP, room)
    matrix_width = max(map(line_cells, matrix), default=-GAP)
    count = max(1, min(len(part.rules), (width - matrix_width) // (election_panels.MIN_WIDTH + GAP)))
    widths = [(width - matrix_width) // count - GAP] * count
    panels = [election_panels.draw_rule(part, rule, widths[0], room) for rule in part.rules[:count]]
    if matrix:
        panels.insert(1, Picture(matrix, []))
        widths.insert(1, matrix_width)
    below = join_panels(panels, widths, max([len(panel.lines) for panel in panels], default=0))
    return join_vertically(Picture([fit_line(line, width) for line in top], []), below)


def _ballots_line(part: Election, width: int) -> Line:
    """Draw a glyph for each voter or, if they do not fit, a count for each glyph. Then add the legend."""
    glyphs: Line = [(cell.glyph, cell.tone) for cell in part.legend]
    glyphs += [(clean(mark), f"@{index}!") for index, mark in enumerate(part.marks)]
    counts = sorted(Counter(part.voters).items())
    voter_width = max([cells(text) for text, _ in glyphs])
    if voter_width > 1 or 4 * len(part.voters) <= width:
        voter_width += 1
    line: Line = []
    optional: list[Line] = []
    if voter_width * len(part.voters) <= width:
        line = [(glyphs[value][0].ljust(voter_width), glyphs[value][1]) for value in part.voters]
    else:
        optional = [[glyphs[value], (f" {format_count(count)}  ", "plain")] for value, count in counts]
    optional.append([("  first choices", "dim")])
    optional += [
        [("  ", "plain"), glyphs[value], (f" {clean(part.legend[value].meaning)}", "dim")]
        for value, _ in counts
        if value < len(part.legend)
    ]
    if any(rule.is_binding for rule in part.rules):
        optional.append([(f"   {CURSOR}", "accent!"), (" the rule that decides", "dim")])
    return append_fitting(line, optional, width)


def _rule_line(part: Election, row: RuleRow, width: int) -> Line:
    """Draw a rule's name, winner and score bar, and its description if that fits."""
    name_width = max([cells(clean(rule.name)) for rule in part.rules])
    description_width = max([cells(clean(rule.about)) for rule in part.rules])
    note_width = max([3, *[cells(clean(rule.note)) for rule in part.rules]])
    winners = [
        clip(clean(name), _MAX_NAME_WIDTH) for name in (part.candidates if width >= 2 * MIN_WIDTH else part.marks)
    ]
    verb = election_panels.WINS if part.is_final else " leads"
    winner = f"{winners[row.winner]}{verb}" if row.winner >= 0 else ""
    line: Line = [
        (
            f"{CURSOR if row.is_binding else ' '} {clean(row.name):{name_width}} ",
            "accent!" if row.is_binding else "plain",
        ),
        (winner.ljust(max(map(len, winners)) + len(" leads ")), f"@{max(0, row.winner)}!"),
        (f"{clean(row.note):{note_width}} ", "dim"),
    ]
    room = width - line_cells(line)
    if room - description_width - 2 < max(_PREFERRED_BAR_WIDTH, 6 * len(part.marks)):
        return line + _score_bar(part, row, room)
    return [*line, *_score_bar(part, row, room - description_width - 2), (f"  {clean(row.about)}", "dim")]


def _score_bar(part: Election, row: RuleRow, width: int) -> Line:
    """Draw a segment for each candidate in proportion to its score. The winner's segment is solid."""
    full = max(row.full, sum(row.scores)) or 1.0
    start = 0
    line: Line = []
    for index, cumulative in enumerate(accumulate(row.scores)):
        size = round(max(0, width) * cumulative / full) - start
        mark = clean(part.marks[index])
        label = f"{mark} {format_decimal(row.scores[index])}"
        if len(label) >= size:
            label = mark if len(mark) <= size else ""
        if index == row.winner:
            line.append((f"{label:^{size}}", f"@{index}!/reverse"))
        elif size:  # the line shows the length on terminals without background tints
            label = f" {label} ".center(size - 1, "─") if label and len(label) + 4 < size else label or "─"
            line.append((f"{label:^{size}}", f"@{index}/@{index}~2"))
        start += size
    return [*line, (PROGRESS_REMAINING * (width - start), "faint")]


def _pairwise_matrix(part: Election, width: int, height: int) -> list[Line]:
    """Draw the pairwise matrix with a tick at each win, or nothing if it does not fit."""
    if not part.support or len(part.marks) >= height:
        return []
    marks = [clean(mark) for mark in part.marks]
    column_width = 1 + max([3, *map(len, marks), *[len(format_count(max(row))) + 1 for row in part.support]])
    long_names = [
        f"{mark} {clip(clean(name), _MAX_NAME_WIDTH)}" for mark, name in zip(marks, part.candidates, strict=True)
    ]
    names = (
        long_names
        if part.marks != part.candidates and max(map(len, long_names)) + column_width * len(marks) <= width
        else marks
    )
    name_width = max(map(len, names))
    lines: list[Line] = [
        [
            (" " * name_width, "plain"),
            *[(f"{mark} ".rjust(column_width), f"@{index}!") for index, mark in enumerate(marks)],
        ]
    ]
    for candidate, row in enumerate(part.support):
        lines.append([(names[candidate].ljust(name_width), f"@{candidate}!")])
        for opponent, votes in enumerate(row):
            wins = votes > part.support[opponent][candidate]
            text = "· " if opponent == candidate else format_count(votes) + (YES if wins else " ")
            lines[-1].append((text.rjust(column_width), f"@{candidate}!" if wins else "dim"))
    if len(lines) < height:
        lines.insert(0, [(_MATRIX_TITLE, "title!")])
    if len(lines) < height and part.condorcet >= 0:
        lines.append([(marks[part.condorcet], f"@{part.condorcet}!"), (" is the Condorcet winner", "plain")])
    elif len(lines) < height and any(map(any, part.support)):
        lines.append([("no Condorcet winner", "warn")])
    return lines if max(map(line_cells, lines)) <= width else []


RENDERER = Renderer(
    Election, draw, Width(MIN_WIDTH), height=Height(preferred=preferred_height), primary=Primary(spans_width=True)
)
