"""The story of a change for which no response is due yet. A cue may replace it after its first stop."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.latency import mean_with_open
from engine.declarations.responses import Response
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    fitting_text,
    stage,
    stories_of,
    violation_stop,
)
from engine.declarations.work import Work, delay_names, work_of
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import guarantee_stop, has_stopped_work

if TYPE_CHECKING:
    from engine.simulation import Simulation

FIRST_STOP_DISPLAY_TIME_S = 3.0  # on the screen, if the verdict follows it
MAX_RESPONSE_TIMES = 4  # for which the conclusion waits for completed work
ATTACK_RESPONSE_TIMES = 2  # for which it waits for an attacker to act
NOTABLE_GROWTH = 2  # of the latency or the waiting work
MIN_NOTABLE_UNITS = 4

_OFFERS = {
    Effect.LOSS: "Follow the lost messages",
    Effect.DELAY: "Follow the delayed messages",
    Effect.DUPLICATES: "Follow the duplicates",
    Effect.LIES: "Watch the attack",
    Effect.REPAIR: "Watch the recovery",
}


class Opening(Story):
    """Says what has changed. If the scenario has a rule for the effect, it concludes with that and with the cost."""

    def __init__(self, sim: Simulation, change: FaultOrRepair, stories: Stories) -> None:
        super().__init__(sim)
        self.offer = _OFFERS.get(change.effect, "Watch the effect")
        self._response_time = stories.response_time(sim)
        self._work = work_of(sim)
        self._delays = _delays(sim, self._work)
        awaits_notes = any(isinstance(one, Response) and not one.opening for one in stories.responses)
        if change.effect not in stories.rules and not awaits_notes:
            self.plan, self.display_time_s = [], FIRST_STOP_DISPLAY_TIME_S

    def stage_timeout(self, sim: Simulation) -> int:
        return (MAX_RESPONSE_TIMES + 1) * self._response_time

    @stage("{offer}", "The protocol did not respond")
    def conclude(self, sim: Simulation) -> StoryStop | None:
        waited = sim.now - self.start
        if violation := self._violation(sim):
            return violation
        if waited < self._response_time:
            return None
        stories, work, before = stories_of(type(sim.scenario)), work_of(sim), self._work
        assert stories is not None
        is_stopped = has_stopped_work(sim)
        is_idle = work is not None and before is not None and work.done <= before.done
        is_latent = not self.change.is_repair and not sim.lifecycle.yet_to_act.isdisjoint(self.change.agents)
        response_times = MAX_RESPONSE_TIMES if is_idle else ATTACK_RESPONSE_TIMES if is_latent else 1
        if not is_stopped and waited < response_times * self._response_time:
            return None
        rule = self._rule(sim)
        if is_stopped:
            is_fitting = rule is not None and (rule.names_harm or rule.tone == "warn")  # others would reassure
            return rule if is_fitting else guarantee_stop(sim, stories)
        cost, is_harmful = self._describe_cost(sim, work, before) if work and before else ("", False)
        rule = rule or StoryStop(stories.guarantee)
        if stories.has_other_cause(sim, self.start):
            return rule
        brief = rule.brief or rule.text
        return rule._replace(
            text=fitting_text(f"{rule.text} {cost}".strip(), f"{brief} {cost}" if is_harmful else rule.text),
            brief=brief,
            tone="warn" if is_harmful else "good" if rule.tone == "plain" and not is_latent else rule.tone,
        )

    def _rule(self, sim: Simulation) -> StoryStop | None:
        stories = stories_of(type(sim.scenario))
        rule = stories.rules.get(self.change.effect) if stories else None
        return rule(sim, self.change) if rule else None

    def _violation(self, sim: Simulation) -> StoryStop | None:
        """Return the last stop if an invariant was violated since the change, or if the time for a response is over."""
        is_new = any(one.index >= self.start_event for one in sim.invariant_checker.broken.values())
        if not (sim.invariant_checker.broken and (is_new or sim.now - self.start >= self._response_time)):
            return None
        rule = self._rule(sim) if self.change.effect is Effect.LIES else None
        return violation_stop(sim, rule.text if rule and rule.tone == "bad" else "")

    def _describe_cost(self, sim: Simulation, work: Work, before: Work) -> tuple[str, bool]:
        """Return a sentence on the worst that has happened to the work since the change, and whether that is a harm."""
        span = format_span(sim.now - self.start)  # the stop stays for a while, so its numbers name their time
        since = f"in the first {span}"
        for harm, earlier in zip(work.harms, before.harms, strict=False):
            if harm.origins is None and harm.verb == earlier.verb and harm.count > earlier.count:
                return f"{plural(harm.count - earlier.count, harm.noun)} {harm.verb} {since}.", True
        if work.done <= before.done:
            return f"No {work.noun} {work.verb} {since}.", work.waiting != 0
        waiting, earlier_waiting = work.waiting or 0, before.waiting or 0
        has_grown = waiting >= max(MIN_NOTABLE_UNITS, NOTABLE_GROWTH * earlier_waiting) + earlier_waiting
        if has_grown and not work.is_broadcast:  # each new broadcast makes all receivers wait
            return f"In {span}, the backlog rose from {earlier_waiting:,} to {plural(waiting, work.noun)}.", True
        (old_total, old_count), (total, count) = self._delays, _delays(sim, work)
        if not self.change.is_repair and min(old_count, count - old_count) >= MIN_NOTABLE_UNITS:
            usual, present = old_total // old_count, (total - old_total) // (count - old_count)
            arrivals = work.open_arrivals(sim) if work.open_arrivals else ()
            present = round((mean_with_open(sim, present / SECOND, count - old_count, arrivals) or 0) * SECOND)
            if present >= NOTABLE_GROWTH * usual and format_span(present) != format_span(usual):
                return (
                    f"The mean {delay_names(work)[0]} rose from {format_span(usual)} to {format_span(present)}.",
                    True,
                )
        return f"{work.describe(work.done - before.done)} {since}.", False


def _delays(sim: Simulation, work: Work | None) -> tuple[int, int]:
    """Return the sum (µs) and the number of the latencies of `work` so far."""
    delays = sim.meters.distributions.get(work.spread_time or work.delay) if work else None
    return (round(delays.total * SECOND), delays.count) if delays else (0, 0)
