"""The data of views about shared resources: a wait-for graph, and the holders of each resource."""

from __future__ import annotations

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view.part import MainViewPart

CycleStatus = Literal["none", "cycle", "deadlock"]
"""Whether a node or edge lies on a cycle. A `cycle` may still dissolve by itself, and a `deadlock` will not."""


class WaitNode(Struct, frozen=True):
    """An agent in a wait-for graph. Its name is its selection key."""

    id: int
    name: str
    health: Health
    state: str = ""  # shown beside the name if there is room
    tone: Tone = "plain"
    status: CycleStatus = "none"


class WaitEdge(Struct, frozen=True):
    """An edge from a waiting agent to one that it waits for, both given by id."""

    source: int
    target: int
    label: str = ""  # the resource concerned
    status: CycleStatus = "none"


class WaitGraph(MainViewPart, frozen=True):
    """A directed graph of agents that wait for each other, drawn around a rectangle with its cycles highlighted."""

    title: str
    nodes: tuple[WaitNode, ...]  # clockwise from the top left
    edges: tuple[WaitEdge, ...]
    others: int = 0  # the number of agents that are not included


class Allocation(Struct, frozen=True):
    """The part of a resource that one agent holds."""

    agent: int
    name: str
    share: float  # of the capacity, 0 to 1
    text: str = ""  # the formatted amount
    is_down: bool = False


class AllocationRow(Struct, frozen=True):
    """A resource with its holders and its queue."""

    name: str
    holders: tuple[Allocation, ...]
    used: float  # the share of the capacity in use, including that of any holders that are not listed
    text: str = ""  # the formatted use, such as "3/4"
    queue: str = ""  # the names of the waiting agents
    health: Health = Health.UP  # of its owner
    key: str = ""  # the selection key, such as its owner's name; empty if it cannot be selected


class Allocations(MainViewPart, frozen=True):
    """A bar for each resource, divided among its holders."""

    title: str
    rows: tuple[AllocationRow, ...]
    others: int = 0  # the number of resources that are not included

    colours_agents: ClassVar[bool] = True
