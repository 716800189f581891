"""The sentence at each stop of a walkthrough: what has happened, and what to watch."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from app.ui.bindings.actions import Action
from app.ui.guides.effects import virtual_duration
from app.ui.guides.ending import Closing
from app.ui.guides.markup import spans, with_parameters
from app.ui.guides.response import AwaitedResponse
from app.ui.guides.trial import Verdict
from app.ui.guides.walkthrough import Walkthrough
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.stages import StoryStep
from engine.simulation import Simulation
from engine.views.headline import DISPLAY_TIME_S
from widgets.kit.glyphs import NO, YES

SEEN, NOT_SEEN = f"{YES} Seen:", f"{NO} Not seen:"
OUTCOME_LABELS = {
    "recovered": f"{YES} Recovered",
    "repaired": f"{YES} Repaired",
    "damaged": f"{NO} Lasting damage",
    "unrecovered": f"{NO} Not recovered",
}
WATCH_EFFECT = ("Metrics shows the effect on the work.", "Metrics.")
WATCH_RECOVERY = ("Metrics shows whether the run recovers.", "Metrics.")


class Caption(NamedTuple):
    """A sentence for the footer: a `label` in the colour `ink`, what has happened, and what to `watch`.

    `texts` has what happened at several lengths, the longest first. An empty one allows the footer to leave it out.
    `watch` has several lengths too.
    """

    label: str
    ink: str
    texts: tuple[str, ...]
    watch: tuple[str, ...] = ()


class CaptionWriter:
    """Puts the position of `walkthrough` in `sim` into words.

    `key_of` returns the user's key for an action. `advise` returns what the user can do about a verdict.
    """

    def __init__(
        self,
        walkthrough: Walkthrough,
        sim: Simulation,
        key_of: Callable[[Action], str],
        advise: Callable[[Verdict], str],
    ) -> None:
        self._walkthrough = walkthrough
        self._sim = sim
        self._key_of = key_of
        self._advise = advise

    def caption(self) -> Caption | None:
        """Return the sentence for the present, or None if the user has given a command of their own since `N`."""
        walkthrough = self._walkthrough
        if not walkthrough.is_followed:
            return None
        effect, response, ending = walkthrough.effect, walkthrough.response, walkthrough.ending
        closing, turn = walkthrough.closing, walkthrough.turn
        is_later = closing and turn and turn.trial and closing.time > turn.trial.now
        if effect and effect[1] in ("missed", "finished") and not is_later:
            return self._missing_effect(*effect)
        if closing:
            return self._closing(closing)
        if response and (caption := self._response(response)):
            return caption
        if effect:
            return self._effect(*effect, response)
        return self._repair() if ending else None

    def _effect(self, step: FaultToTry, verdict: Verdict, response: AwaitedResponse | None) -> Caption:
        if verdict != "seen":
            return self._report((self._plain(step.effect),))
        story = step if isinstance(step, StoryStep) else StoryStep("", "", "")
        if response and response.awaited and response.has_started:
            watch = _latest_watch(response)
        elif story.watch_effect:
            watch = (story.watch_effect,)
        else:
            watch = WATCH_RECOVERY if self._walkthrough.ending else WATCH_EFFECT
        if story.describe_effect:
            return Caption(YES, "good!", (f"{story.describe_effect(self._sim)}.",), watch)
        return Caption(SEEN, "good!", (self._plain(step.effect),), watch)

    def _missing_effect(self, step: FaultToTry, verdict: Verdict) -> Caption:
        text, advice = self._plain(step.effect), self._advise(verdict)
        return Caption(NOT_SEEN, "bad!", (f"{advice} Expected: {text}" if advice else text,))

    def _response(self, response: AwaitedResponse) -> Caption | None:
        """Return the latest stage of `response`, unless the effect of a suggested fault is later news."""
        walkthrough, turn = self._walkthrough, self._walkthrough.turn
        if response.is_missed:
            verb = "finished its response" if response.has_started else "responded"
            return Caption(NOT_SEEN, "bad!", (f"The protocol has not {verb} to the fault.",))
        told = [one for one in response.reached if one.sentence]
        since = turn.trial.now if turn and turn.trial else 0
        # Then the effect may be a stage, and not only coincide with the first work.
        if len(told) > 1 or response.awaited:
            since -= walkthrough.poll_interval
        if not told or told[-1].note.time <= since:
            return None
        return Caption(YES, "good!", (f"{told[-1].sentence}.",), _latest_watch(response))

    def _repair(self) -> Caption:
        turn = self._walkthrough.turn
        step = turn.repaired_step if turn else None
        watch = step.watch_repair if isinstance(step, StoryStep) else ""
        return self._report((watch,) if watch else WATCH_RECOVERY)

    def _report(self, watch: tuple[str, ...]) -> Caption:
        """Return what the latest turn did. A narrow footer may leave that to the status line."""
        turn = self._walkthrough.turn
        return Caption("", "", (*(turn.reports if turn else ()), ""), watch)

    def _closing(self, closing: Closing) -> Caption:
        label = OUTCOME_LABELS[closing.outcome]
        if not closing.is_normal:
            return Caption(f"{label}:", "bad!", tuple([f"{text}." for text in closing.texts]))
        is_recent = self._sim.now - closing.time <= virtual_duration(type(self._sim.scenario), DISPLAY_TIME_S)
        describe_normal = self._walkthrough.stages.describe_normal
        present = describe_normal(self._sim) if describe_normal else closing.present
        if not (present and is_recent):
            return Caption(f"{label}.", "good!", (*[f"{cost}." for cost in closing.texts], ""))
        texts = [f"{present}. {cost}." for cost in closing.texts]
        costs = [f"{cost[0].lower()}{cost[1:]}." for cost in closing.texts]  # the label then says what is true now
        return Caption(f"{label}:", "good!", (*texts, *costs) or (f"{present}.",))

    def _plain(self, effect: str) -> str:
        """Return the text of an `effect` with the values of the run, and without markup."""
        turn = self._walkthrough.turn
        pieces = spans(with_parameters(effect, self._sim.params), self._key_of, turn.target if turn else "")
        return " ".join("".join([span.text for span in pieces]).split())


def _latest_watch(response: AwaitedResponse) -> tuple[str, ...]:
    """Return what the stages so far say to watch. Once work has resumed, the earlier ones no longer apply."""
    reached = response.reached if response.awaited else response.reached[-1:]
    return next(((one.stage.watch,) for one in reversed(reached) if one.stage.watch), WATCH_EFFECT)
