"""The data of an organization chart: a tree of agents, drawn from the top down."""

from __future__ import annotations

from typing import ClassVar

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import MatrixCell
from engine.base.viewdata.main_view.part import MainViewPart


class OrgNode(Struct, frozen=True):
    """An agent in an organization chart. Its name is the selection key."""

    id: int
    name: str
    parent: int = -1  # the id of an earlier node; −1 for the root
    health: Health = Health.UP
    progress: float | None = None  # from 0 to 1; None if it has no work
    text: str = ""  # its status, in a word or two
    tone: Tone = "accent"  # of the progress bar, the text, and the link to its parent
    badge: str = ""  # a glyph before the name of a healthy agent
    is_linked: bool = True  # if false, the link to its parent is drawn as broken


class OrgMessage(Struct, frozen=True):
    """A message between a node and its parent, in either direction."""

    source: int
    target: int
    kind: int  # an index into the legend
    position: float  # from 0 at the source to 1 at the target


class OrgChart(MainViewPart, frozen=True):
    """A tree of agents with the messages on its links. The lowest levels are hidden if they do not fit."""

    title: str
    nodes: tuple[OrgNode, ...]  # the root first, and each parent before its children
    messages: tuple[OrgMessage, ...] = ()  # later ones are drawn over earlier ones
    legend: tuple[MatrixCell, ...] = ()
    more: int = 0  # the number of agents that are not included

    guide: ClassVar[ChartGuide] = chart_guides.DELEGATION_TREE
