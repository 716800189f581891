"""Facts and words that the activities of several scenarios share."""

from __future__ import annotations

from engine.base.duration import SECOND, brief_duration
from engine.base.viewdata.activities import Activity, waits
from engine.simulation import Simulation


def is_separated(sim: Simulation, agent: int, other: int) -> bool:
    """Return whether a partition blocks either direction between two agents."""
    return bool(sim.network.cuts) and (sim.network.blocks(agent, other) or sim.network.blocks(other, agent))


def unanswered(waited: int) -> Activity:
    """Return the activity of a client that has `waited` that many µs for the reply to a late request."""
    duration = brief_duration(waited) if waited < SECOND else f"{waited / SECOND:,.1f}s"
    return waits(f"has waited {duration} for a reply", f"no reply for {duration}", "no reply")
