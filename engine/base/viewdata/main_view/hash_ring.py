"""The data of the view of a replicated store: its hash ring, and each node's copy of each key."""

from typing import ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health
from engine.base.viewdata.main_view.part import MainViewPart

CopyStatus = Literal["latest", "stale", "hint"]
"""Whether a replica is up to date. A `hint` is a copy that a node keeps for another node."""


class KeyCopy(Struct, frozen=True):
    """A node's copy of one key.

    Attributes:
        text: The value; empty if the node has none.
        status: Its status, such as `latest` or `stale`.
        note: Shown below the value if there is room, such as its vector clock.
    """

    text: str
    status: CopyStatus = "latest"
    note: str = ""


class RingKey(Struct, frozen=True):
    """A key on a hash ring.

    Attributes:
        name: The name that is shown.
        position: Its position from 0 to 1, clockwise from the top.
        key: The selection key; empty if it cannot be selected.
    """

    name: str
    position: float
    key: str = ""


class RingNode(Struct, frozen=True):
    """A node of a hash ring, with its copies. Its name is its selection key.

    Attributes:
        id: The agent's id.
        name: The name that is shown.
        health: The agent's health, from `sim.health`.
        share: Its share of the ring, from 0 to 1.
        copies: One for each key of the ring; None if the key does not belong on this node.
    """

    id: int
    name: str
    health: Health
    share: float
    copies: tuple[KeyCopy | None, ...]


class HashRing(MainViewPart, frozen=True):
    """A consistent-hashing ring, beside a table of the version that each node holds of each key.

    A narrow pane drops the ring.

    Attributes:
        title: The heading of the part.
        tokens: The position (0 to 1, ascending) and the node id of each token.
        keys: The keys, each of which has a column in the table.
        nodes: The nodes, each of which has a row.
        other_keys: The number of keys that are not included.
        other_nodes: The number of nodes that are not included.
    """

    title: str
    tokens: tuple[tuple[float, int], ...]
    keys: tuple[RingKey, ...]
    nodes: tuple[RingNode, ...]
    other_keys: int = 0
    other_nodes: int = 0

    colours_agents: ClassVar[bool] = True
