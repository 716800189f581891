"""The story of a change for which no response is due yet. A cue may replace it after its first stop."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.declarations.responses import Response
from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage, stories_of, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import guarantee_stop, has_stopped_work

if TYPE_CHECKING:
    from engine.simulation import Simulation

FIRST_STOP_DISPLAY_TIME_S = 3.0  # on the screen, if no other stop follows it
MAX_RESPONSE_TIMES = 5  # for which a cued story may hold back the conclusion
ATTACK_RESPONSE_TIMES = 2  # for which the conclusion waits for an attacker to act

_OFFERS = {
    Effect.LOSS: "Follow the lost messages",
    Effect.DELAY: "Follow the delayed messages",
    Effect.DUPLICATES: "Follow the duplicates",
    Effect.LIES: "Watch the attack",
    Effect.REPAIR: "Watch the recovery",
}


class Opening(Story):
    """Says what has changed. If the scenario has a rule for the effect, it concludes with that."""

    def __init__(self, sim: Simulation, change: FaultOrRepair, stories: Stories) -> None:
        super().__init__(sim)
        self.offer = _OFFERS.get(change.effect, "Watch the effect")
        self._response_time = stories.response_time(sim)
        awaits_notes = any(isinstance(one, Response) and not one.opening for one in stories.responses)
        if change.effect not in stories.rules and not awaits_notes:
            self.plan, self.display_time_s = [], FIRST_STOP_DISPLAY_TIME_S

    def stage_timeout(self, sim: Simulation) -> int:
        return MAX_RESPONSE_TIMES * self._response_time

    @stage("{offer}", "The protocol did not respond")
    def conclude(self, sim: Simulation) -> StoryStop | None:
        waited = sim.now - self.start
        if violation := self._violation(sim):
            return violation
        if waited < self._response_time:
            return None
        stories = stories_of(type(sim.scenario))
        assert stories is not None
        is_stopped = has_stopped_work(sim)
        is_latent = not self.change.is_repair and not sim.lifecycle.yet_to_act.isdisjoint(self.change.agents)
        if is_latent and not is_stopped and waited < ATTACK_RESPONSE_TIMES * self._response_time:
            return None
        rule = self._rule(sim)
        if rule is None or (is_stopped and rule.tone != "warn"):  # such a rule says why the work continues
            return guarantee_stop(sim, stories)
        return rule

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
