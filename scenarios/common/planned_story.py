"""A story whose stages depend on the run, and helpers for its sentences."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from engine.declarations.stories import MAX_BRIEF_CELLS, MAX_TEXT_CELLS, NoteT, Stage, Story, StoryStop
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation


class PlannedStory(Story):
    """A story that has the stages named in its `plan`. A stage may change the part of the plan that follows it."""

    usual_plan: ClassVar[tuple[str, ...]] = ()

    def __init__(self, sim: Simulation) -> None:
        super().__init__(sim)
        self.plan = list(self.usual_plan)

    def stages(self) -> Sequence[Stage]:
        return [getattr(self, name) for name in self.plan]

    def omit(self, *names: str) -> None:
        """Remove the stages with these `names` from the plan, if it has them."""
        self.plan = [name for name in self.plan if name not in names]

    def pass_on(self, sim: Simulation) -> StoryStop | None:
        """Omit the present stage, which the run has bypassed, and return the stop of the next one if it is due."""
        del self.plan[self.stops - 1]
        return self.stages()[self.stops - 1].find(self, sim)

    def take(self, kind: type[NoteT]) -> list[Noted[NoteT]]:
        """Return and forget the `notes` of a frequent class, so that the story keeps hearing them."""
        return self.heard.pop(kind, [])


def fitting_text(*texts: str) -> str:
    """Return the first of `texts` that fits into `StoryStop.text`, or else the last."""
    return next((text for text in texts if len(text) <= MAX_TEXT_CELLS), texts[-1])


def fitting_brief(*texts: str) -> str:
    """Return the first of `texts` that fits into `StoryStop.brief`, or else the last."""
    return next((text for text in texts if len(text) <= MAX_BRIEF_CELLS), texts[-1])


def violation_stop(sim: Simulation, cost: str) -> StoryStop | None:
    """Return the last stop of a story if the run has violated an invariant, or else None. `cost` is a sentence."""
    name = next(iter(sim.invariant_checker.broken), None)
    if name is None:
        return None
    brief = f"This run has violated the invariant {name}."
    return StoryStop(fitting_text(f"{brief} {cost}", brief), brief, tone="bad", is_ending=True)
