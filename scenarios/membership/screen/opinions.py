"""Counts and describes the opinions of the running members about one member."""

from engine.base.plural import plural
from engine.base.viewdata.countdown_text import format_remaining
from engine.base.viewdata.main_view import MatrixCell
from engine.views.parts.countdowns import timer_countdown
from scenarios.membership.queries.cluster import ALIVE, DEAD, DRAINING, SUSPECT, Census, opinion
from scenarios.membership.queries.run import MembershipRun

LEGEND = (  # indexed by `opinion`
    MatrixCell("·", "alive", "dim"),
    MatrixCell("▽", "draining", "accent"),
    MatrixCell("?", "suspect", "warn"),
    MatrixCell("✕", "dead", "bad"),
    MatrixCell("-", "none", "dim"),
)
MAX_TIMERS = 200  # with more suspecting members, finding their earliest timeout would slow down the frame


class Opinions:
    """The opinions of the running members about `member`. `counts` has their number for each entry of `LEGEND`."""

    def __init__(self, sim: MembershipRun, group: Census, member: int) -> None:
        self._sim, self._group, self._member = sim, group, member
        self.counts = [0] * len(LEGEND)
        for holders in group.holders:
            self.counts[opinion(holders[0].view, member)] += len(holders)

    def describe(self) -> str:
        """Count the views that do not say alive, as in `suspect in 4 of 7 views, timeout in 2.5s`."""
        counts, views = self.counts, plural(len(self._group.running), "view")
        states = [state for state in (SUSPECT, DEAD) if counts[state]] or [DRAINING if counts[DRAINING] else ALIVE]
        verdicts = " and ".join([f"{LEGEND[state].meaning} in {counts[state]:,}" for state in states])
        wait = self._first_timeout() if states == [SUSPECT] and counts[SUSPECT] <= MAX_TIMERS else None
        return f"{verdicts} of {views}" + (f", timeout in {format_remaining(wait)}" if wait else "")

    def _first_timeout(self) -> int | None:
        """Return the µs until the first suspicion expires, or None if every suspecting member is frozen."""
        member = self._member
        timers = [
            timer_countdown(holder, ("suspicion_expired", member))
            for holders in self._group.holders
            if opinion(holders[0].view, member) == SUSPECT
            for holder in holders
            if self._sim.is_up(holder.id)
        ]
        return min([timer.remaining for timer in timers if timer], default=None)
