"""How much the activity of an agent stands out in the Agents pane."""

from __future__ import annotations

from enum import IntEnum

CUT_OFF = "cut off"


class Concern(IntEnum):
    """How much an agent needs attention. A pane that is too short hides the agents of the least concern."""

    NONE = 0
    WAITS = 1  # for longer than usual, or for an agent that cannot answer
    DIFFERS = 2  # from its peers: it is behind, in an old view or cut off
    FAULTY = 3
