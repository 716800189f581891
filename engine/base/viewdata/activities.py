"""The activities of agents: the words in which the Agents pane says what each does or waits for."""

from __future__ import annotations

from enum import IntEnum

from msgspec import Struct

CUT_OFF = "cut off"
BEHIND = "behind"
WAITING = "waiting"


class Concern(IntEnum):
    """How much an agent needs attention. A pane that is too short hides the agents of the least concern."""

    NONE = 0
    WAITS = 1  # for longer than usual, or for an agent that cannot answer
    DIFFERS = 2  # from its peers: it is behind, in an old view or cut off
    FAULTY = 3


class Activity(Struct, frozen=True):
    """The words for what an agent does or waits for.

    Attributes:
        texts: The same fact at several lengths, longest first.
        category: A word or two under which hidden agents are counted. It has no name and no number.
        concern: Whether the agent stands out.
    """

    texts: tuple[str, ...]
    category: str
    concern: Concern = Concern.NONE


def ordinary(category: str, *texts: str) -> Activity:
    """Return the activity of an agent that works normally. `category` is also its shortest text."""
    return Activity((*texts, category), category)


def waits(*texts: str) -> Activity:
    """Return the activity of an agent that waits for longer than usual."""
    return Activity((*texts, WAITING), WAITING, Concern.WAITS)


def differs(category: str, *texts: str) -> Activity:
    """Return the activity of an agent that differs from its peers. `category` is also its shortest text."""
    return Activity((*texts, category), category, Concern.DIFFERS)


def cut_off(activity: Activity, *brief: str) -> Activity:
    """Return `activity` for an agent that a partition separates from the peers that it needs.

    Where both facts do not fit, the row has one of the `brief` texts, or else says only that the agent is cut off.
    """
    return differs(CUT_OFF, *[f"{CUT_OFF}, {text}" for text in activity.texts if text != WAITING], *brief)
