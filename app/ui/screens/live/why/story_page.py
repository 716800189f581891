"""The dialog that shows a whole story as one page."""

from app.ui.guides.whole_story import WholeStory
from app.ui.screens.live.why.cause_list import ListedStep
from app.ui.screens.live.why.why import EventListScreen
from engine.simulation import Simulation

RUNNING_AHEAD = "Running a copy to the end of the story…"
NO_STORY = "The latest fault has no story."


class StoryPage(EventListScreen):
    """The stops of `story`, and then its verdict. The result is the position of the line to go to, or None.

    The cursor starts on the latest stop that `sim` has reached. If it `copies`, the page is copied once it is complete.
    """

    def __init__(self, sim: Simulation, story: WholeStory, title: str, *, copies: bool) -> None:
        super().__init__(sim, [], title, caption="Stops")
        self._story = story
        self._copies = copies
        self._context_lines = [RUNNING_AHEAD]
        self._key_labels["activate"] = "Go to stop"

    def on_mount(self) -> None:
        self._fit_height()
        self.run_worker(self._complete())

    async def _complete(self) -> None:
        story, sim = self._story, self._sim
        if not await self._run_steps(story.steps()):
            return
        steps = [
            ListedStep(position, sim.fault_log.stories.time_of(told), " ", "plain", f"{told.number}. {told.stop.text}")
            for position, told in enumerate(story.stops)
        ]
        if verdict := story.verdict:
            steps.append(ListedStep(len(steps), verdict.time, " ", verdict.tone, f"Verdict: {verdict.text}"))
        reached = [told for told in story.stops if (told.time, told.event) <= (sim.now, sim.events)]
        position, self._context_lines = max(0, len(reached) - 1), [] if story.stops else [NO_STORY]
        self._show_events(steps, position, {position})
        if self._copies:
            self.action_copy()

    def action_copy(self) -> None:
        """Copy the page, now or as soon as it is complete."""
        self._copies = True
        if self._causes.steps:
            super().action_copy()
