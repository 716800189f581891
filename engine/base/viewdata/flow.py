"""The diagram of a protocol in the Messages pane: one arrow for each main type of message."""

from enum import IntEnum

from msgspec import Struct

from engine.base.tone import Tone


class Priority(IntEnum):
    """How much an arrow needs a row. A low pane drops the arrows from the last priority on."""

    MAIN = 1
    STEP = 2
    SIDE = 3
    RARE = 4


class FlowEnd(Struct, frozen=True):
    """An end of an arrow.

    Attributes:
        name: Its word in the heading, such as `contractors`.
        roles: The roles that it stands for, as `Lane` names them.
        agents: The present agents of these roles.
        is_title: Whether `name` is a title such as `leader`.
        holders: The live agents that have this title now.
    """

    name: str
    roles: frozenset[str]
    agents: frozenset[int]
    is_title: bool = False
    holders: frozenset[int] = frozenset()


class FlowArrow(Struct, frozen=True):
    """A type of message between two ends.

    Attributes:
        labels: The labels of its lanes: that of the type, and those of its later versions.
        words: The plain name of the type.
        short_words: The name for a narrow pane.
        left: The end at the left edge.
        right: The end at the right edge.
        is_leftward: Whether `right` sends it.
        priority: How much it needs a row.
        tone: The colour of the type in the main view.
        is_recovery: Whether it is sent only when something has gone wrong, so that its silence is normal.
        has_one_sender: Whether only some agents of its role send it. The label names a single one.
        is_awaited: Whether the others notice a stopped agent by missing this message.
    """

    labels: frozenset[str]
    words: str
    short_words: str
    left: FlowEnd
    right: FlowEnd
    is_leftward: bool = False
    priority: Priority = Priority.MAIN
    tone: Tone = "accent"
    is_recovery: bool = False
    has_one_sender: bool = False
    is_awaited: bool = False

    @property
    def senders(self) -> FlowEnd:
        return self.right if self.is_leftward else self.left

    @property
    def receivers(self) -> FlowEnd:
        return self.left if self.is_leftward else self.right
