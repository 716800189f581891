"""Draw one cell of a vote grid: the votes that a replica holds in one phase of one request."""

from collections import Counter

from engine.base.viewdata.main_view import PhaseCell
from widgets.kit.glyphs import DURABLE, NO, YES, shade
from widgets.kit.text import Line, line_cells
from widgets.main_view.shared.versions import tag_ink

VOTE, NO_VOTE = "■", "□"  # not dots, which mean "sent" in the sequence diagram below the grid
KEPT = DURABLE
OTHER_VOTES = "+"
_MAX_VOTE_MARKS = 5  # a larger quorum is shown as a count
_MAX_REPEATED_LETTERS = 2  # more votes for another version are shown as a count


def draw_votes(cell: PhaseCell, *, is_last_phase: bool) -> Line:
    """Draw a square or the version's letter per vote, or a count for a large quorum, and then any other votes.

    A completed single-step last phase gets a tick.
    """
    have, need = max(0, cell.have), max(1, cell.need)
    letter: Line = [(cell.version, f"{tag_ink(cell.version)}!")] if cell.version and have else []
    if need == 1 and is_last_phase and have:
        line = [(YES, "good"), *letter]
    elif need <= _MAX_VOTE_MARKS:
        counted = min(have, need)
        glyph, ink = letter[0] if letter else (VOTE, "good")
        line = [(glyph * counted, ink), (NO_VOTE * (need - counted), "dim")]
    elif have >= need:
        line = [*letter, (f"{have}{YES}", "good")]
    else:
        line = [*letter, (f"{have}/{need}", "plain" if have else "faint")]
    if cell.is_kept:
        line.append((KEPT, "accent"))
    if cell.others:
        line.append((OTHER_VOTES, "dim"))
        for version, count in Counter(cell.others).items():
            line.append((version * count if count <= _MAX_REPEATED_LETTERS else f"{version}{count}", tag_ink(version)))
    if cell.wrong > 0:
        line.append((NO if cell.wrong == 1 else f"{NO}{cell.wrong}", "bad"))
    return [piece for piece in line if piece[0]]


def draw_shade(cell: PhaseCell) -> Line:
    """Draw the share of the votes in one cell, in the colour of their version. A single step shows its letter."""
    have, need = max(0, cell.have), max(1, cell.need)
    if cell.version and have:
        return [(cell.version if need == 1 else shade(have / need), tag_ink(cell.version))]
    if have >= need:
        return [(YES, "good")]
    if cell.wrong > 0:
        return [(NO, "bad")]
    return [(shade(have / need), "plain")] if have else [(NO_VOTE, "dim")]


def votes_width(cell: PhaseCell, *, is_last_phase: bool) -> int:
    """Return the width of `cell`. It allows for a full quorum, so that nothing moves as votes arrive."""
    full = 2 * len(str(cell.need)) + 1 + len(cell.version) if cell.need > _MAX_VOTE_MARKS else 0
    return max(full, line_cells(draw_votes(cell, is_last_phase=is_last_phase)))
