"""The sentences about a suggested fault that has no story of its own: the fault, and its effect once that has come."""

from collections.abc import Callable

from app.ui.bindings.actions import Action
from app.ui.guides.effects import virtual_duration
from app.ui.guides.markup import spans, with_parameters
from app.ui.guides.trial import Verdict
from app.ui.guides.walkthrough import Walkthrough
from engine.base.tone import Tone
from engine.base.viewdata.story_lines import StoryHeadline
from engine.simulation import Simulation
from widgets.kit.glyphs import NO, YES

DISPLAY_TIME_S = 5.0  # on the screen; the verdict follows


class StepNarrator:
    """Puts the latest step of `walkthrough` in `sim` into words.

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

    def headline(self) -> StoryHeadline | None:
        """Return the sentence about the latest step, if that or its effect is recent and no command has followed."""
        turn, sim = self._walkthrough.turn, self._sim
        if turn is None or turn.step is None or turn.trial is None or self._walkthrough.effect is None:
            return None
        verdict = turn.trial.verdict_at(sim.now)
        since = turn.now if verdict == "waiting" else turn.trial.now
        if sim.now - since > virtual_duration(type(sim.scenario), DISPLAY_TIME_S):
            return None
        if verdict == "waiting":
            return _stop("", "plain", f"{turn.report}.") if turn.report else None
        effects = self.effect_texts(turn.step.effect, turn.target)
        if verdict == "seen":
            return _stop(YES, "plain", *effects)
        expected = [f"Expected: {effect}" for effect in effects]
        if verdict == "untested":
            return _stop("", "plain", *expected)
        advice = self._advise(verdict)
        advised = [f"{advice} {text}" for text in expected] + [advice] if advice else expected
        return _stop(f"{NO} Not seen:", "bad", *advised)

    def effect_texts(self, effect: str, target: str = "") -> list[str]:
        """Return the author's `effect` without markup and with the values of the run, and then its first sentence."""
        pieces = spans(with_parameters(effect, self._sim.params), self._key_of, target)
        text = " ".join("".join([span.text for span in pieces]).split())
        first, stop, _ = text.partition(". ")
        return [text, f"{first}."] if stop else [text]


def _stop(label: str, tone: Tone, *texts: str) -> StoryHeadline:
    return StoryHeadline(tuple([f"{label} {text}".lstrip() for text in texts]), tone, label=label)
