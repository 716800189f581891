"""The live screen of runs side by side: every key acts on all."""

from __future__ import annotations

from app.live.driver import Driver
from app.live.session import Session
from app.live.sides_frames import SidesFramer
from app.screens.live import LiveScreen
from engine.scenario import Scenario
from scenarios.sides import SideBySide

READING = 10.0  # seconds for which a question stands that a key has raised


class SidesScreen(LiveScreen):
    """Several runs, live, in one set of panes; each has its own stage."""

    def __init__(self, whole: SideBySide, driver: Driver, session: Session) -> None:
        super().__init__(driver, session, SidesFramer(whole, *[history.sim for history in driver.runs.histories]))
        self._whole = whole
        self._messages.heading = f"{whole.labels[0]}: messages"  # those of the other sides are not drawn
        self._leaving = ("", 0.0)  # how somebody was about to leave, and when

    @property
    def scenario(self) -> Scenario:
        """The whole, with the commands and misbehaviours of all sides."""
        return self._whole

    def action_save(self) -> None:
        """Say that there is nothing to save it in."""
        self.tell("several runs do not fit into one recording; play one of the scenarios to save it", title="Not done")

    def action_export(self) -> None:
        """Say that there is nothing to make it from."""
        sentence = "several runs do not fit into one recording; play one of the scenarios to export it"
        self.tell(sentence, title="Not done")

    def may_leave(self, action: str) -> bool:
        """No recording holds several runs, so branches would be lost. That is said first; who does the same again
        while it can be read means it."""
        history = self.driver.history
        many, now = len(history.tree.branches), history.clock()
        before, self._leaving = self._leaving, (action, now)
        if many == 1 or (before[0] == action and now - before[1] <= READING):
            return True
        self.tell(f"the {many} branches of these runs cannot be kept; the same key again lets them go", timeout=READING)
        return False
