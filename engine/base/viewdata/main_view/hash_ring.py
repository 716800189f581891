"""The data of the view of a replicated store: its hash ring, and each node's copy of each key."""

from __future__ import annotations

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health
from engine.base.viewdata.main_view.part import MainViewPart

CopyStatus = Literal["latest", "stale", "hint"]
"""Whether a replica is up to date. A `hint` is a copy that a node keeps for another node."""


class KeyCopy(Struct, frozen=True):
    """A node's copy of one key."""

    text: str  # the value; empty if the node has none
    status: CopyStatus = "latest"
    note: str = ""  # shown below the value if there is room, such as its vector clock


class RingKey(Struct, frozen=True):
    """A key on a hash ring."""

    name: str
    position: float  # 0 to 1, clockwise from the top
    key: str = ""  # the selection key; empty if it cannot be selected


class RingNode(Struct, frozen=True):
    """A node of a hash ring, with its copies. Its name is its selection key."""

    id: int
    name: str
    health: Health
    share: float  # of the ring, 0 to 1
    copies: tuple[KeyCopy | None, ...]  # one for each key of the ring; None if the key does not belong on this node


class HashRing(MainViewPart, frozen=True):
    """A consistent-hashing ring, beside a table of the version that each node holds of each key."""

    title: str
    tokens: tuple[tuple[float, int], ...]  # the position (0 to 1, ascending) and the node id of each token
    keys: tuple[RingKey, ...]
    nodes: tuple[RingNode, ...]
    other_keys: int = 0  # the number of keys that are not included
    other_nodes: int = 0

    colours_agents: ClassVar[bool] = True
