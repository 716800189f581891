"""The characters that frame a pane or a section: a box, or only rules in a small terminal."""

from typing import NamedTuple

from widgets.kit.text import Line


class Edges(NamedTuple):
    """The characters of a frame. `top_left` and `top_right` are the ends of its title bar."""

    top_left: str
    top_right: str
    dash: str
    left: str = " "
    right: str = " "
    bottom_left: str = ""
    bottom_right: str = ""

    def sides(self, width: int, ink: str) -> Line:
        """Return a line between the title bar and the bottom, with nothing inside."""
        return [(self.left, ink), (" " * (width - 2), "plain"), (self.right, ink)]

    def bottom(self, width: int, ink: str) -> Line:
        """Return the last line of a box."""
        return [(f"{self.bottom_left}{self.dash * (width - 2)}{self.bottom_right}", ink)]


BOX = Edges("╭─", "╮", "─", "│", "│", "╰", "╯")
HEAVY_BOX = Edges("┏━", "┓", "━", "┃", "┃", "┗", "┛")
RULE = Edges("─", " ", "─")
HEAVY_RULE = Edges("━", " ", "━")
RULE_WITH_DIVIDER = Edges("┌", " ", "─", "│")
HEAVY_RULE_WITH_DIVIDER = Edges("┍", " ", "━", "│")
HIGHLIGHTED_RULE = Edges("┏", "┓", "━", "┃", "┃", "┗", "┛")
"""The frame of a pane without a box that a tutorial refers to. Only its corners are drawn."""
