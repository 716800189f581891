"""How a run is being watched, which the diagram and the zoomed pane both need."""

from typing import NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.messages.traffic.trails import Pace


class Playback(NamedTuple):
    """How the run is being watched."""

    speed: float | None = 1.0  # virtual seconds per real second; None is max speed
    is_playing: bool = False
    lists_selected: bool = False  # whether the list has only the messages of the selected agent

    def pace(self, view: NetworkView) -> Pace:
        """Return how the messages of `view` move."""
        return Pace.at(self.speed, view.default_speed, is_paused=not self.is_playing)


def visible_lanes(view: NetworkView) -> list[Lane]:
    """Return the lanes with only the messages of the agents that pass the pane's filter."""
    if len(view.nodes) == len(view.layout.positions):
        return list(view.lanes)
    agents = {node.id for node in view.nodes}

    def visible(messages: tuple[Passage, ...]) -> tuple[Passage, ...]:
        return tuple([one for one in messages if one.source in agents or one.target in agents])

    lanes = [replace(lane, ended=visible(lane.ended), moving=visible(lane.moving)) for lane in view.lanes]
    return [lane for lane in lanes if lane.ended or lane.moving]
