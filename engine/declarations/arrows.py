"""Reads the `arrow` of a `MessageKind`, such as `leader < followers`."""

import re
from typing import Any, NamedTuple

from engine.base.errors import ScenarioError
from engine.base.viewdata.flow import Priority
from engine.base.viewdata.main_view import MessageKind


class DeclaredArrow(NamedTuple):
    """The words at the `left` and the `right` of a heading, and the direction of an arrow under it."""

    left: str
    right: str
    is_leftward: bool


def arrow_of(style: MessageKind, params: Any) -> DeclaredArrow | bool:
    """Return the arrow that `style` declares for `params`, or else whether it has one. Raises ScenarioError."""
    subject = f"the MessageKind {style.kind!r}"
    if style.priority is not None and style.priority not in list(Priority):
        raise ScenarioError(f"{subject} has priority={style.priority!r:.60}; it must be 1, 2, 3 or 4")
    arrow = style.arrow(params) if callable(style.arrow) else style.arrow
    if arrow is False or (arrow is True and not callable(style.one_sender)):
        return arrow
    if match := re.fullmatch(r" *(\w[^<>]*?) *-?([<>])-? *(\w[^<>]*?) *", arrow if isinstance(arrow, str) else ""):
        return DeclaredArrow(match[1], match[3], match[2] == "<")
    raise ScenarioError(f'{subject} has arrow={arrow!r:.60}; give both sides, as in arrow="leader > followers"')
