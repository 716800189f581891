"""A demo without a screen: the commands that its list of actions offers, and the answers to them."""

from unittest.mock import Mock

from msgspec.structs import replace

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.live.commands.command_trial import CommandTrial
from app.runs.live.launch import launch_runs
from app.runs.live.pacing.driver import Driver
from app.runs.live.search.query import Query
from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from app.ui.screens.live.action_list.command_entries import CommandEntries
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find


class Demo:
    """The demo of the scenario `name`, playing at its default speed. Times are in real seconds."""

    def __init__(self, name, seed):
        kind = find(name)
        self.runs = launch_runs(kind, with_preset(kind, DEMO, {}), seed, "", lambda: 0.0)
        self.driver = Driver(self.runs, speed=kind.default_speed, clock=lambda: 0.0)
        self.sim = self.driver.sim
        self.sims = [history.sim for history in self.runs.histories]
        self.specs = {spec.name: spec for spec in self.runs.scenario.commands}
        self.framer = Framer(self.sim) if len(self.sims) == 1 else SidesFramer(self.runs.scenario, *self.sims)
        self.inputs = FrameInputs(is_playing=True, speed=self.driver.speed)
        is_single = len(self.sims) == 1 and has_control_runs(self.sim)
        self.controls = ControlRuns(self.driver.history) if is_single else None

    def go_to(self, seconds):
        """Go to the virtual time `seconds`."""
        self.driver.go_to_time(round(seconds * SECOND))
        self._finish_seek()

    def play(self, seconds):
        self.go_to(self.sim.now / SECOND + seconds * self.driver.speed)

    def play_with_checkpoint(self, seconds):
        """Play, and take a checkpoint shortly before the end, from which an undo or a control run can start.

        The manual clock never makes a checkpoint due, and a seek uses only those from before its target event.
        """
        self.play(0.9 * seconds)
        for history in self.runs.histories:
            history.take_checkpoint()
        self.play(0.1 * seconds)

    def give(self, command):
        self.driver.apply(parse(command, self.specs, typed=True))

    def undo(self):
        self.driver.undo()
        self._finish_seek()

    def _finish_seek(self):
        while self.driver.is_seeking:
            self.driver._continue_seek(1)

    def verdict(self):
        """Return the verdict on the latest faults, or None."""
        if self.controls is None:
            return None
        while self.controls.has_work:
            self.controls.work(1)
        return self.controls.verdict()

    def status_text(self):
        return self.framer.status_text(replace(self.inputs, verdict=self.verdict()))

    def headline(self):
        return self.status_text().bold

    def status(self):
        return self.headline().texts[0]

    def events(self):
        return [line.text for line in self.framer.event_lines()]

    def listed_commands(self):
        """Return the command of each entry of the list that has no key, with the defaults of its form.

        A form that opens on the current value changes nothing, so the entries of its other choices stand for it.
        """
        given, trial = [], CommandTrial(self.runs)

        def submit(form):
            is_refused_choice = not entry.group and trial.refusal(form.command())  # only a search offers it
            if form.values != form.unchanged and not is_refused_choice:
                given.append(form.command())

        host = Mock(open_command_form=submit)
        commands = Mock(specs=self.specs, run_and_draw=lambda *texts, **_: given.extend(texts))
        run = Mock(driver=self.driver, sim=self.sim, sims=self.sims, scenario=self.runs.scenario)
        run.agent_name = self.sim.name_of
        listed = CommandEntries(host, run, commands, Mock(), 0)
        for entry in listed.entries(Query()):
            if entry.action is None and not entry.help.startswith("Not possible"):
                entry.run()
        return given

    def behaviour_commands(self):
        """Return a command for each Byzantine behaviour, for the first agent that can have it."""
        commands = []
        for sim in self.sims:
            for mode in sim.scenario.misbehaviours:
                agents = [sim.agent(agent) for agent in sim.present()]
                suited = [agent.name for agent in agents if mode.suits(agent) and agent.mode != mode.name]
                commands += [f"byzantine {name} {mode.name}" for name in suited[:1]]
        return list(dict.fromkeys(commands))
