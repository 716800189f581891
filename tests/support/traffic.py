"""The network view of the Messages pane, drawn without the application."""

from widgets.traffic.feed import Feed
from widgets.traffic.picture import NetworkPicture

PANE_SIZES = {(120, 40): (43, 9), (80, 24): (28, 6)}
"""The smallest size of the view in the default layout, for each size of the terminal."""


def drawn_lines(view, size, feed=None, play_time_s=None):
    lines = NetworkPicture(view, feed or Feed(), *size).lines(view, None, play_time_s)
    return ["".join(text for text, _ in line).rstrip() for line in lines]


def listed_rows(view, size, feed=None, play_time_s=None):
    """Return each listed flow with the text of its row."""
    feed = feed or Feed()
    lines = list(filter(None, drawn_lines(view, size, feed, play_time_s)))
    return list(zip(feed.flows, lines[len(lines) - len(feed.flows) :], strict=True))
