"""Helpers for the tests of the live screen. `Screenless` is a headless copy of its list of actions and commands."""

from functools import cache
from types import SimpleNamespace
from typing import Any

from msgspec.structs import replace
from textual.pilot import Pilot

from app.runs.live.launch import start_session
from app.runs.live.session import Replay, Session
from app.runs.recordings.format import FORMAT
from app.runs.recordings.in_memory import recorded_run
from app.runs.recordings.recording import Recording
from app.runs.recordings.report import ReplayReport
from app.ui.bindings.actions import LIVE
from app.ui.screens.live.action_list.action_list import ActionListController
from app.ui.screens.live.controls.commands import CommandController
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.shown_run import ShownRun
from engine.base.duration import NEVER, SECOND
from engine.base.tone import Health
from engine.views.framing import Framer
from scenarios.registry import find
from tests.support.app import Clock, settle
from widgets.messages.network import NetworkPane


class Recorder:
    """Stands for a controller. Each call of a method that is not in `members` becomes an item of `calls`."""

    def __init__(self, calls, **members):
        self._calls = calls
        vars(self).update(members)

    def __getattr__(self, name):
        return lambda *arguments, **_: self._calls.append((name, *arguments))


class Screenless:
    """A paused demo. `commands` changes the run, while the entries of the list only record what they would do."""

    def __init__(self, scenario, selected="", accepts=lambda command: True, **params):
        session = Session(scenario, {**find(scenario).presets["demo"], **params}, 1, paused=True)
        self.calls = []
        self.host = Recorder(self.calls, tutorial=None, accepts=accepts, app=Recorder(self.calls))
        self._start(session)
        self.selected = selected or self.sim.names[0]

    def _start(self, session):
        self.driver = start_session(session, Clock())
        self.sim = self.driver.sim
        self.run = ShownRun(self.driver, session, Framer(self.sim))
        self.commands = CommandController(self.host, self.run, [])

    def reopen(self):
        """Replace the run with the replay of its recording, at its start."""
        session, runs = self.run.session, (recorded_run(self.driver.history, ""),)
        kind = type(self.sim.scenario)
        recording = Recording(FORMAT, "", session.scenario, kind, "", session.seed, session.params, {}, runs, True)
        self._start(replace(session, replay=Replay(recording, report=ReplayReport(""))))

    def play_to(self, seconds):
        self.driver.history.advance(round(seconds * SECOND), NEVER)

    def open_list(self, unavailable=()):
        """Return the dialog of the list of actions. `unavailable` has the ids of the actions without an effect."""
        selection = SimpleNamespace(
            agent=self.sim.ids[self.selected], agent_name=self.selected, select_agent=lambda agent: None
        )
        commands = Recorder(self.calls, specs=self.commands.specs)
        others = Recorder(self.calls, can_change_parameters=True, is_simulated=True, is_offered=False)
        controller = ActionListController(self.host, self.run, selection, commands, *[others] * 7)
        controller.open(LIVE, unavailable, [])
        return self.calls.pop()[1]

    def effect_of(self, entry):
        """Return the one call that `entry` makes. A form is given as its name, its values and its duration."""
        self.calls.clear()
        entry.run()
        [(name, *arguments)] = self.calls
        if name == "open_command_form":
            return name, arguments[0].name, *arguments[0].values, arguments[0].duration
        return name, *arguments


@cache
def demo_list(scenario, selected=""):
    """Return a demo after its first events and its list of actions, for tests that change neither."""
    demo = Screenless(scenario, selected)
    demo.driver.history.advance(NEVER, 50)
    return demo, demo.open_list()


def health(screen: LiveScreen, name: str) -> Health:
    return screen.sim.health(screen.sim.ids[name])


def commands(screen: LiveScreen) -> list[str]:
    """Return the executed commands without their times."""
    return [
        text.split(" ", 3)[3] if text.startswith("at event") else text.split(" ", 2)[2] for text in screen.sim.commands
    ]


async def click_network(pilot: Pilot[Any], spot: tuple[int, int], times: int = 1) -> None:
    await pilot.click(NetworkPane, offset=spot, times=times)
    await settle(pilot)
