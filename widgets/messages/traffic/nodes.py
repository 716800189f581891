"""Draw the agents of the network drawing: their marks, their names, and the gaps of a partition."""

from collections import Counter
from collections.abc import Mapping

from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkNode, NetworkView
from widgets.kit import glyphs
from widgets.kit.palette import name_ink
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean
from widgets.messages.traffic.placement import Placement

RUNNING, UNINFORMED = "●", "○"
WALL = "╱"
_SELECTED = "chosen!/reverse"


class NodeLayer:
    """A sheet with the agents and the gaps of a partition. An update redraws only the agents that have changed."""

    def __init__(self, placement: Placement, selected: int | None, width: int, height: int) -> None:
        self.sheet = Sheet(width, height)
        self._placement = placement
        self._selected = selected
        self._nodes: dict[int, NetworkNode] = {}
        self._drawn_nodes: tuple[NetworkNode, ...] = ()
        self._uninformed: set[int] = set()
        for x, y in placement.walls:
            self.sheet.put(x, y, WALL, "bad!")
        for x, y, text in placement.cluster_labels:
            self.sheet.put(x, y, text, "title")

    def update(self, view: NetworkView) -> None:
        """Draw the agents, and the names that have a place. Agents that lack the update being spread are hollow."""
        sheet = self.sheet
        placement = self._placement
        nodes = self._nodes
        if view.nodes is self._drawn_nodes:
            return
        uninformed = placement.positions.keys() - view.news.tellers.keys() if view.news else set()
        flipped = uninformed ^ self._uninformed
        self._drawn_nodes, self._uninformed = view.nodes, uninformed
        placed = [node for node in view.nodes if node.id in placement.positions]
        changed = [node for node in placed if nodes.get(node.id) != node or node.id in flipped]
        nodes.update({node.id: node for node in changed})
        for node in changed:
            if node.id in placement.names:
                _draw_name(sheet, *placement.names[node.id], node, _name_ink(node, self._selected))
            if placement.positions[node.id] not in placement.shared_cells:
                is_informed = node.id not in uninformed if view.news else None
                glyph, ink = _agent_mark(node, is_informed, is_small=placement.is_clustered, is_key=view.colours_agents)
                is_filled = node.id == self._selected and glyph != glyphs.LOST  # a fill would cut that wide glyph
                sheet.overwrite(*placement.positions[node.id], glyph, _SELECTED if is_filled else ink)
        for point in {placement.positions[node.id] for node in changed} & placement.shared_cells.keys():
            agents = placement.shared_cells[point]
            glyph, ink = (
                (glyphs.NODE["plain"], _SELECTED) if self._selected in agents else _shared_cell_mark(agents, nodes)
            )
            sheet.overwrite(*point, glyph, ink)


def _agent_mark(node: NetworkNode, is_informed: bool | None, *, is_small: bool, is_key: bool) -> tuple[str, str]:
    """Return the glyph of the agent's fault, or else a plain mark, which has the agent's colour if that `is_key`.

    A small mark has no name, and takes the colour of the agent's state.
    `is_informed` is None unless the picture shows the spread of an update.
    """
    if node.health != Health.UP:
        return glyphs.HEALTH[node.health], f"{glyphs.HEALTH_TONE[node.health]}!"
    if not is_small and is_informed is None:
        ink = name_ink(node.id, is_selected=False, is_key=is_key)
    else:
        ink = node.tone if node.tone in ("plain", "dim") else f"{node.tone}!"
    if is_small and not is_informed:
        return glyphs.member(node.health, node.tone), ink
    return UNINFORMED if is_informed is False else RUNNING, ink


def _name_ink(node: NetworkNode, selected: int | None) -> str:
    if node.id == selected:
        return "chosen!"
    if node.health in (Health.CRASHED, Health.FAILED):
        return "bad"
    return "dim" if node.tone == "dim" and node.health == Health.UP else "plain"


def _draw_name(sheet: Sheet, x: int, y: int, text: str, node: NetworkNode, ink: str) -> None:
    if cells(text) != len(text):  # wide characters would shift the cells after them
        text = "".join(character if cells(character) == 1 else "?" * cells(character) for character in text)
    sheet.put(x, y, text, ink)
    label = clean(node.label)[:2]
    if label and text.lstrip().startswith(f"{label} "):
        sheet.put(x + text.index(label), y, label, "title")


def _shared_cell_mark(agents: tuple[int, ...], nodes: Mapping[int, NetworkNode]) -> tuple[str, str]:
    """Return the glyph and ink of a shared cell: its agents' most common fault, or a shade for the active fraction."""
    members = [nodes[agent] for agent in agents if agent in nodes]
    states = Counter([node.tone if node.health == Health.UP else node.health.value for node in members])
    del states["dim"]
    if not states:
        return glyphs.shade(0), "dim"
    most_common = max(states, key=lambda state: (states[state], state))
    for health in Health:
        if health.value == most_common:
            return glyphs.HEALTH[health], glyphs.HEALTH_TONE[health]
    return glyphs.shade(states.total() / len(agents)), most_common
