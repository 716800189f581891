"""The odds curve on the timeline: how likely an outcome was at each point of the run."""

from msgspec.structs import replace

from app.runs.live.background.odds_estimator import OddsEstimator
from app.ui.screens.live.bottom.prompt_bar import PromptBar
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.commands.completion import complete
from engine.base.errors import CommandError
from engine.base.viewdata.panes import TimelineView
from engine.runtime.execution.conditions import condition_keywords
from widgets.timeline.timeline import Timeline

HINT = "A condition, such as  crash 2 times"


class OddsController:
    """Asks for a condition, and estimates its probability along the current branch in idle time."""

    def __init__(self, host: ScreenHost, run: ShownRun, timeline: Timeline) -> None:
        self._host = host
        self._run = run
        self._timeline = timeline
        self._estimator: OddsEstimator | None = None
        self.prompt = PromptBar("Odds of: ", HINT, self._completions, [], id="odds-bar")

    def open_prompt(self) -> None:
        if self._run.is_side_by_side:
            self._host.refuse("Cannot estimate odds for side-by-side runs. Run one of the scenarios alone.")
        elif not self._run.driver.history.branch.events:
            self._host.refuse("Cannot estimate odds: the run has no events yet.")
        else:
            self._host.open_prompt(self.prompt, self._default_condition())

    def _default_condition(self) -> str:
        """Return the previous condition, or else the first violation, or else the first stop condition."""
        if self._estimator is not None:
            return self._estimator.condition
        sim = self._run.sim
        violations = [f"{name} broken" for name in sim.invariant_checker.broken]
        return next(iter([*violations, *sim.stops.conditions]), "")

    def _completions(self, text: str) -> list[str]:
        sim = self._run.sim
        names = [sim.names[agent] for agent in sim.present()]
        roles = list(dict.fromkeys(agent.role for agent in sim.agents))
        return complete(f"stop when {text}", agents=names, roles=roles, condition_words=condition_keywords(sim))

    def submit(self, text: str) -> None:
        """Estimate the condition that was typed, or show its error in the prompt."""
        try:
            self.estimate(text.strip())
        except CommandError as error:
            self.prompt.show_error(error)
        else:
            self._host.close_prompt(self.prompt)

    def estimate(self, condition: str) -> None:
        """Start to estimate `condition`, or remove the curve if it is empty. Raises CommandError if it is invalid."""
        driver = self._run.driver
        self._estimator = OddsEstimator(driver.history, condition, driver.clock) if condition else None
        driver.wake()
        self._host.draw(everything=True)

    def clear(self) -> bool:
        """Remove the curve. Return False if there was none."""
        if self._estimator is None:
            return False
        self.estimate("")
        return True

    def work(self, seconds: float) -> bool:
        """Continue the estimate for about `seconds`. Return False if there was nothing to do."""
        estimator = self._estimator
        if estimator is None or estimator.verdict:
            return False
        estimator.work(seconds)
        self._timeline.show(self.add_curve(self._timeline.view))
        if estimator.verdict:
            self._host.inform(estimator.verdict, title="Odds", timeout=20)
        return True

    def add_curve(self, view: TimelineView) -> TimelineView:
        """Return `view` with the curve, if it shows the branch that was estimated."""
        estimator = self._estimator
        if estimator is None or estimator.branch != view.current:
            return view
        return replace(view, odds=estimator.view())
