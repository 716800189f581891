"""The heading above some arrows, which names the roles at their ends: `manager m-1      contractors`."""

from collections.abc import Sequence
from itertools import product

from engine.base.duration import NEVER
from engine.base.plural import plural_noun
from engine.base.viewdata.flow import FlowArrow, FlowEnd
from engine.base.viewdata.panes import NetworkView
from widgets.kit.text import Line, cells, clean, clip
from widgets.messages.flow.arrow_traffic import ACTIVE_BARS, ArrowTraffic
from widgets.messages.traffic.window import RateWindow

_MAX_NAMES = 2
_GAP = 2
_STEM = 4  # letters


def latest_senders(traffic: Sequence[ArrowTraffic], view: NetworkView, window: RateWindow) -> list[int]:
    """Return the agents that sent on these arrows lately, or last. A stopped one counts only if no other has sent."""
    if all(one.arrow.is_recovery and not one.is_in_use(window) for one in traffic):
        return []
    latest = max([one.last.due for one in traffic if one.last], default=view.now)
    since = min(latest, window.tick) - ACTIVE_BARS * window.bar
    messages = [message for one in traffic for message in (*one.ended_between(since, NEVER), *one.moving)]
    senders = {message.source for message in messages}
    return sorted(senders - view.faults.down - view.faults.frozen or senders)


def heading_line(view: NetworkView, arrow: FlowArrow, width: int) -> Line:
    """Draw the two ends of `arrow` at the edges, each with the agents that hold its title."""
    left_names, right_names = _names(view, arrow.left), _names(view, arrow.right)
    fitting = (pair for pair in product(left_names, right_names) if cells("".join(pair)) + _GAP <= width)
    left, right = next(fitting, (left_names[-1], right_names[-1]))
    left = clip(left, max((width - _GAP) // 2, width - _GAP - cells(right)))
    right = clip(right, width - _GAP - cells(left))
    return [(left + " " * (width - cells(left + right)) + right, "title!")]


def _names(view: NetworkView, end: FlowEnd) -> list[str]:
    """Return the ways to name `end`, the longest first."""
    role = clean(end.name)
    holders = sorted(end.holders - view.faults.frozen or end.holders)
    agents = holders if end.is_title else sorted(end.agents) if len(end.agents) == 1 else []
    if len(agents) > _MAX_NAMES:
        return [plural_noun(role)]
    names = ", ".join([clean(view.names[agent]) for agent in agents])
    if len(agents) > 1:
        return [f"{plural_noun(role)} {names}", names, plural_noun(role)]
    if not names or names[:_STEM] == role[:_STEM]:  # as in `orch` for the orchestrator
        return [names or role]
    return [f"{role} {names}", names]
