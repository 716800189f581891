"""The data of views about shared resources: a wait-for graph, and the holders of each resource."""

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view.part import MainViewPart
from engine.base.viewdata.main_view.timers import Wait

CycleStatus = Literal["none", "cycle", "deadlock"]
"""Whether a node or edge lies on a cycle. A `cycle` may still dissolve by itself, and a `deadlock` will not."""


class WaitNode(Struct, frozen=True):
    """An agent in a wait-for graph. Its name is its selection key.

    Attributes:
        id: The agent's id.
        name: The name that is shown.
        health: The agent's health, from `sim.health`.
        state: Shown beside the name if there is room.
        tone: Its colour.
        status: With `cycle` or `deadlock`, the node has a `↻`.
    """

    id: int
    name: str
    health: Health
    state: str = ""
    tone: Tone = "plain"
    status: CycleStatus = "none"


class WaitEdge(Struct, frozen=True):
    """An edge from a waiting agent to one that it waits for, both given by id.

    Attributes:
        source, target: The ids of the waiting agent, and of the one that it waits for.
        label: The resource concerned.
        status: With `cycle` or `deadlock`, the edge is heavy.
    """

    source: int
    target: int
    label: str = ""
    status: CycleStatus = "none"


class WaitGraph(MainViewPart, frozen=True):
    """A directed graph of agents that wait for each other, drawn around a rectangle with its cycles highlighted.

    Agents that wait for the same holders, with the same label, share one line, which has an arrowhead at each holder.
    The legend counts the nodes and edges that do not fit.

    Attributes:
        title: The heading of the part.
        nodes: The agents, clockwise from the top left.
        edges: Who waits for whom.
        others: The number of agents that are not included.
    """

    title: str
    nodes: tuple[WaitNode, ...]
    edges: tuple[WaitEdge, ...]
    others: int = 0


class Allocation(Struct, frozen=True):
    """The part of a resource that one agent holds.

    Attributes:
        agent: The agent's id.
        name: The name that is shown.
        share: The share of the capacity, from 0 to 1.
        text: The formatted amount.
        is_down: Whether the agent is down.
        is_frozen: Whether the agent is frozen.
    """

    agent: int
    name: str
    share: float
    text: str = ""
    is_down: bool = False
    is_frozen: bool = False


class AllocationRow(Struct, frozen=True):
    """A resource with its holders and its queue.

    Attributes:
        name: The name that is shown.
        holders: The agents that hold a part of it.
        used: The share of the capacity in use, including that of any holders that are not listed.
        text: The formatted use, such as "3/4".
        queue: The names of the waiting agents.
        health: The health of its owner.
        key: The selection key, such as its owner's name; empty if it cannot be selected.
        expired: The agents whose leases have expired while the owner was stopped, as text.
        waits: The leases that their holders cannot renew.
    """

    name: str
    holders: tuple[Allocation, ...]
    used: float
    text: str = ""
    queue: str = ""
    health: Health = Health.UP
    key: str = ""
    expired: str = ""
    waits: tuple[Wait, ...] = ()


class Allocations(MainViewPart, frozen=True):
    """A bar for each resource, divided among its holders.

    Attributes:
        title: The heading of the part.
        rows: The resources.
        others: The number of resources that are not included.
    """

    title: str
    rows: tuple[AllocationRow, ...]
    others: int = 0

    colours_agents: ClassVar[bool] = True
