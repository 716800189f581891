"""The data of an organization chart: a tree of agents, drawn from the top down."""

from typing import ClassVar

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import MatrixCell
from engine.base.viewdata.main_view.part import MainViewPart


class OrgNode(Struct, frozen=True):
    """An agent in an organization chart. Its name is the selection key.

    Attributes:
        id: The agent's id.
        name: The name that is shown.
        parent: The id of an earlier node; −1 for the root.
        health: The agent's health, from `sim.health`.
        progress: From 0 to 1; None if it has no work.
        text: Its status, in a word or two.
        tone: The tone of the progress bar, the text, and the link to its parent.
        badge: A glyph before the name of a healthy agent.
        is_linked: If false, the link to its parent is drawn as broken.
    """

    id: int
    name: str
    parent: int = -1
    health: Health = Health.UP
    progress: float | None = None
    text: str = ""
    tone: Tone = "accent"
    badge: str = ""
    is_linked: bool = True


class OrgMessage(Struct, frozen=True):
    """A message between a node and its parent, in either direction.

    Attributes:
        source: The id of the sender.
        target: The id of the receiver.
        kind: An index into the legend.
        position: From 0 at the source to 1 at the target.
    """

    source: int
    target: int
    kind: int
    position: float


class OrgChart(MainViewPart, frozen=True):
    """A tree of agents with the messages on its links. The lowest levels are hidden if they do not fit.

    Attributes:
        title: The heading of the part.
        nodes: The root first, and each parent before its children.
        messages: The messages, each drawn on the link between a node and its parent. Later ones cover earlier ones.
        legend: The meaning of each symbol.
        more: The number of agents that are not included.
    """

    title: str
    nodes: tuple[OrgNode, ...]
    messages: tuple[OrgMessage, ...] = ()
    legend: tuple[MatrixCell, ...] = ()
    more: int = 0

    guide: ClassVar[ChartGuide] = chart_guides.DELEGATION_TREE
