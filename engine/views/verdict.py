"""The judge's verdict on a run, as the live state in the status line."""

from __future__ import annotations

from enum import Enum, auto
from typing import TYPE_CHECKING

from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.judge.harms import Measure, ReportedHarm
from engine.runtime.liveness.stalls import stall_of
from engine.views.headline import STALLED, describe_outage, end_reason, with_cause

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Finding(Enum):
    """What a verdict says about a run, the most urgent first."""

    STOPPED = auto()
    """No work is completed, or an obstacle holds up all of it."""
    HINDERED = auto()
    """An obstacle holds up some work, or a response keeps repeating."""
    HARMED = auto()
    """The work shows a symptom, such as a backlog or a fork."""
    COST = auto()
    """The harm has paused or ended, but the run is not known to have recovered. The verdict gives the cost so far."""
    RECOVERED = auto()
    UNHARMED = auto()


class VerdictHeadline(Headline, frozen=True):
    """The verdict of the judge. Its `rank` says only which of a scenario's own headlines come before it.

    Attributes:
        finding: What it says.
        since: The virtual time (µs) since which it has said that.
        harm: The harm that it measures, if any.
        has_obstacle: Whether it names the run's present obstacle.
    """

    finding: Finding = Finding.HARMED
    since: int = 0
    harm: ReportedHarm | None = None
    has_obstacle: bool = False


def own_verdict_headline(sim: Simulation) -> VerdictHeadline | None:
    """Return the verdict of the judge without a control run, or None if this run alone shows no harm."""
    obstacle = obstacle_of(sim)
    if stall := None if end_reason(sim) else stall_of(sim):
        texts = with_cause(describe_outage(stall.work, stall.duration), obstacle.texts() if obstacle else ())
        answer, harm = "heal" if sim.network.cuts else "", ReportedHarm(Measure.OUTAGE)
        return VerdictHeadline(
            texts, "bad", STALLED, answer, finding=Finding.STOPPED, harm=harm, has_obstacle=obstacle is not None
        )
    if obstacle is None:
        return None
    finding = Finding.STOPPED if obstacle.reach is Reach.ALL else Finding.HINDERED
    return VerdictHeadline(obstacle.texts(), "warn", 52, obstacle.answer, finding=finding, has_obstacle=True)
