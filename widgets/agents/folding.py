"""Chooses the agents that a short pane shows, so that it hides none that stands out while it shows an ordinary one."""

from collections import Counter
from collections.abc import Mapping, Sequence

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentsView, Concern
from widgets.agents.status import FAULTS


def concerns_of(view: AgentsView) -> dict[int, Concern]:
    """Return the concern of each agent that stands out, by id.

    Without wordings, the agents on a smaller side of a partition count as cut off.
    """
    if view.shows_wordings:
        concerns = {row.id: Concern(row.concern) for row in view.rows if row.concern}
    else:
        concerns = dict.fromkeys(_outnumbered(view.sides), Concern.DIFFERS)
    faulty = [row.id for row in view.rows if row.health is not Health.UP and row.health in FAULTS]
    return concerns | dict.fromkeys([*view.marks, *faulty], Concern.FAULTY)


def _outnumbered(sides: Mapping[int, str]) -> set[int]:
    """Return the agents whose side of a partition is smaller than another. `sides` has each agent's label."""
    sizes = Counter(sides.values())
    largest = max(sizes.values(), default=0)
    return {agent for agent, side in sides.items() if sizes[side] < largest}


def choose_lines(concerns: Sequence[Concern], top: int, count: int, selected: int | None) -> list[int]:
    """Return the indices of the `count` lines to show, ascending, given the concern of each line.

    These are the lines from `top` on, but others of more concern replace them. The `selected` line keeps its place,
    because the fault keys act on it.
    """
    in_view = range(top, top + count)

    def priority(index: int) -> tuple[bool, int, int]:
        distance = index - top if index >= top else count + top - index
        return not (index == selected and index in in_view), -concerns[index], distance

    candidates = [index for index, concern in enumerate(concerns) if concern or index in in_view]
    return sorted(sorted(candidates, key=priority)[:count])
