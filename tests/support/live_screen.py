"""Helpers for tests of the live screen."""

from itertools import groupby

from textual.geometry import Region

from app.ui.screens.live.layout.pane_container import PaneContainer
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import NEVER, SECOND

FORK, FIRST_END, SECOND_END = 3 * SECOND, 8 * SECOND, 5 * SECOND


def branch_off(screen: LiveScreen) -> None:
    """Add a second branch in which an agent crashes at 3s, and go to 4s of that branch."""
    driver = screen.driver
    driver.history.advance(FIRST_END, NEVER)
    driver.go_to_time(FORK)
    screen.run_command("crash a-03")
    driver.history.advance(SECOND_END, NEVER)
    driver.go_to_time(4 * SECOND)
    screen.draw(everything=True)


def regions(screen: LiveScreen) -> dict[int, Region]:
    """Return the regions of the visible panes, by pane number."""
    places = screen.query_one(PaneContainer)
    return {number: pane.region for number, pane in places.panes.items() if pane.display}


def dimmed(screen):
    """Return the footer's keys that are dimmed."""
    [line] = screen.panes.footer.lay_out(*screen.panes.footer.size)
    hints = groupby(line, key=lambda piece: piece[1])
    return {"".join([text for text, _ in pieces]) for ink, pieces in hints if ink.endswith(" faint")}
