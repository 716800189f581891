"""Writes the events of an explanation as plain text, in which a word replaces the bold type of the screen."""

from collections.abc import Sequence

MARK = "main"


def event_lines(steps: Sequence[tuple[float, str, bool]], scope: str) -> list[str]:
    """Return a line for each step, which is a time (s), a text and whether it is selected, after `scope` and a legend.

    If all steps are selected, none is marked.
    """
    has_marks = len({is_selected for _, _, is_selected in steps}) > 1
    legend = f"Start with the events marked “{MARK}”; the cause may be among the others." if has_marks else ""
    width = max((len(f"{time:,.3f}") for time, _, _ in steps), default=0)
    lines = list(filter(None, [scope, legend]))
    for time, text, is_selected in steps:
        mark = f"{MARK if is_selected else '':{len(MARK)}}  " if has_marks else ""
        lines.append(f"{mark}{time:>{width},.3f}s  {text}")
    return lines
