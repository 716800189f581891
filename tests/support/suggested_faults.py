"""Follows `N` through the suggested faults of a demo as the menu opens it, and asks `W` at each stop.

The suggested faults are guilty, and those of `INNOCENT` are not. A stop has a harm if its status line reports one, and
if the comparison with the control run, a stall or a fork of several blocks bears that out.
"""

from collections import Counter
from dataclasses import dataclass, field
from time import process_time

from app.runs.control_run.controls import ControlRuns
from app.runs.live.launch import start_session
from app.runs.live.session import Session
from app.runs.questions.searches import search_for_harm, search_for_line
from app.ui.guides.effects import complete_command, virtual_duration
from app.ui.guides.repairs import Repair
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import NEVER
from engine.declarations.work import work_of
from engine.views.events import lines_of_event
from engine.views.headline import BROKEN, STALLED
from scenarios.launch import read_script
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.headlines import headline

FEATURED = ("gossip", "auction", "pow", "pbft", "scaling")
INNOCENT = ("duplicate 10%", "reorder 5%", "brief partition", "idle attacker")
IDLE_ATTACKERS = {"pbft": "byzantine r3 equivocator"}  # it acts only as a primary
LONG_FORK = 5  # blocks; healthy demos reach 4


@dataclass
class Score:
    counts: Counter = field(default_factory=Counter)
    log: list = field(default_factory=list)
    mistakes: list = field(default_factory=list)
    cpu_seconds: list = field(default_factory=list)


class Demo:
    """A demo with its control runs, ten seconds on the screen after its start."""

    def __init__(self, name, seed):
        self.name, self.kind = name, find(name)
        self.driver = start_session(Session(name, with_preset(self.kind, DEMO, {}), seed, paused=True), lambda: 0.0)
        self.history, self.sim = self.driver.history, self.driver.sim
        self.controls = ControlRuns(self.history)
        self.innocent = set()  # event indices
        self.wait(10)

    def wait(self, screen_seconds):
        self.history.take_checkpoint()
        self.driver.go_to_time(self.sim.now + virtual_duration(self.kind, screen_seconds))

    def apply(self, text):
        for command in read_script(complete_command(text, self.sim), self.kind):
            self.driver.apply(command)

    def add_innocent(self, fault):
        """Inject `fault`, or duplication if this demo has no such innocent fault.

        A brief partition harms PBFT. Reordering slows the auction, because a round waits for its latest bid.
        """
        self.history.take_checkpoint()
        self.innocent.add(self.sim.events + 1)
        if fault == "brief partition" and self.name != "pbft":
            self.apply("partition")
            self.driver.go_to_time(self.sim.now + 10_000)
            self.apply("heal")
        elif fault == "idle attacker" and self.name in IDLE_ATTACKERS:
            self.apply(IDLE_ATTACKERS[self.name])
        else:
            is_innocent = "%" in fault and (self.name, fault) != ("auction", "reorder 5%")
            self.apply(fault if is_innocent else INNOCENT[0])

    def status_line(self):
        """Return the status line while the run plays, and the verdict of the latest faults."""
        controls = self.controls
        controls.catch_up(1)
        verdict = controls.verdict()
        return headline(self.sim, is_playing=True, verdict=verdict), verdict

    def ask(self, score):
        """Add the answer of `W` to `score`, and return the status line. A violation has a dialog of its own."""
        line, verdict = self.status_line()
        search = None if line.rank == BROKEN or line.invariant else search_for_harm(self.history, line, self.controls)
        if line.index:
            is_long = (work_of(self.sim).fork_length or 0) >= LONG_FORK
            has_harm = is_long if search is not None else line.tone == "bad" and not self._control_has(line.index)
            if search is None and line.rank < STALLED:
                search = search_for_line(self.history, line.index, 0)
        else:
            has_harm = line.rank == STALLED or (verdict is not None and verdict.has_had_effect)
        if search is None:
            score.log.append(f"{self._describe(line)}\n  no search")
            return line
        began = process_time()
        for _ in search.steps():
            pass
        score.cpu_seconds.append(process_time() - began)
        named = {fault.start_event for fault in search.causes}
        spans = self.sim.fault_log.spans.between(0, NEVER)
        innocent = self.innocent - {span.start.event for span in spans if self._has_attacked(span)}
        outcomes = ["answers", *["innocent"] * bool(named & innocent)]
        if has_harm and any(span.start.command and span.start.event not in innocent for span in spans):
            outcomes += ["harms", "guilty" if named - innocent else "missed"]
        score.counts.update(outcomes)
        cost = f"{search.replays.count} replays, {score.cpu_seconds[-1]:.1f} s"
        score.log.append(f"{self._describe(line)}\n  {outcomes}, {cost}: {' '.join(search.answer)}")
        if {"innocent", "missed"} & set(outcomes):
            score.mistakes.append(score.log[-1])
        return line

    def _control_has(self, index):
        """Return whether the control run has a line of the same kind as those of the event `index`."""
        control, start = self.controls.current, self.controls.compared[-1].first.start.time
        kinds = {note.kind for note, _ in lines_of_event(self.sim, index)}
        notes = control.history.sim.trace.notes if control else ()
        return any(note.kind in kinds and note.time > start for note in notes)

    def _has_attacked(self, span):
        actions = [note for note in self.sim.trace.notes if note.kind == "byzantine-first-action"]
        return any(note.agent == span.agent and span.start.time <= note.time <= span.end_time for note in actions)

    def _describe(self, line):
        commands = "; ".join([f"{one.time / 1e6:g} {one.command}" for one in self.sim.series.latest_commands[-6:]])
        return f"{self.name}, seed {self.sim.seed}, {commands}\n  {self.sim.now / 1e6:g}: {line.texts[0]}"


def follow_suggestions(name, seed, score, *, with_innocent):
    """Ask at the effect of each step of `N`, and five seconds on the screen after each repair."""
    demo, number = Demo(name, seed), seed
    guide = Walkthrough(demo.driver, demo.controls)
    while guide.offer:
        demo.history.take_checkpoint()
        action = None if guide._next_skip() else guide._next_action()
        if action is None:
            guide.advance()
            continue
        if isinstance(action, Repair):
            guide.advance()
            demo.wait(5)
        else:
            if with_innocent and not guide._next_step_of_fault():
                number += 1
                demo.add_innocent(INNOCENT[number % len(INNOCENT)])
                demo.wait(1)
            if guide._next_step_of_fault():
                guide.advance()
            else:
                guide.start(action)  # `N` would first repair the innocent fault
            while guide.is_waiting or demo.sim.fault_log.stories.next_stage:
                guide.advance()
        demo.ask(score)


def watch_innocent_fault(name, seed, fault, score):
    """Ask every four seconds on the screen after one innocent `fault`."""
    demo = Demo(name, seed)
    demo.add_innocent(fault)
    for _ in range(5):
        demo.wait(4)
        demo.ask(score)
