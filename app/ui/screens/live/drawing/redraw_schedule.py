"""Decides which parts of the screen are redrawn in which frame while the run is playing."""

from app.runs.live.pacing.driver import FRAME

MANY_AGENTS = 500
STATUS = "status"
"""The header, the timeline, the selection line, and the agents' states and counts in the network view."""
_RUN_STATE = frozenset({STATUS, "main_view", "agents", "metrics", "events", "headline", "exchanges"})
"""The parts that show the state of the run. A viewer compares their values, so they are always redrawn together."""

_MOVING = frozenset({"network"})
_MESSAGE_LISTS = frozenset({"sequence", "log", "pending"})
_PERIOD = 4  # frames
_MOTION_PERIOD = 2  # in every frame, the trails would more than double the output
_MANY_AGENTS_PERIOD = 10


def due_parts(frame_number: int, frame_interval_s: float, agents: int) -> set[str]:
    """Return the parts to redraw in a frame.

    Messages move in every other frame, and with each snapshot. The snapshot and the lists of messages take turns, which
    spreads the work. At a low frame rate the periods shrink.
    """
    full_period = _MANY_AGENTS_PERIOD if agents >= MANY_AGENTS else _PERIOD
    share = min(1.0, FRAME / frame_interval_s)
    period = max(1, round(full_period * share))
    motion_period = max(1, round(_MOTION_PERIOD * share))
    due = set(_MOVING) if (frame_number - period // 2) % period % motion_period == 0 else set()
    if frame_number % period == 0:
        due |= _MESSAGE_LISTS
    if frame_number % period == period // 2:
        due |= _RUN_STATE
    return due
