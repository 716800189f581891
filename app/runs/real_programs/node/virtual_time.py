"""Runs tests of a program in virtual time, and repeats those that fail."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Self

from app.runs.real_programs.node.console_log import ConsoleLog
from app.runs.real_programs.node.options import NEMESIS_SOURCE
from app.runs.real_programs.realtime.processes import STDERR_LINES, ProgramError
from app.runs.real_programs.virtual.program import VirtualTimeProgram
from app.runs.real_programs.virtual.repetition import Nondeterminism, find_nondeterminism
from app.runs.real_programs.virtual.runner import ProgramRunner
from engine.base.duration import seconds
from engine.base.errors import CommandError
from engine.base.printable import strip_escape_sequences
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.virtual_time.notes import ProgramRuns
from scenarios.real_programs.node.virtual_time.programs import Programs, Step
from scenarios.real_programs.node.virtual_time.scenario import VirtualTimeNodes, abort_reason, nodes_of

CHUNK = 1_024  # events between two calls of an observer


class ProgramUnderTest:
    """A loaded `program`. Use it as a context manager, which ends its processes. Raises ProgramError.

    `scenario` is a subclass of `kind` whose nodes run the program. Its simulations can be checkpointed, restored
    and copied, as long as they stay in this process.
    """

    def __init__(self, program: VirtualTimeProgram, kind: type[VirtualTimeNodes] = VirtualTimeNodes) -> None:
        self._kind = kind
        self.runner = ProgramRunner(program)
        self.programs = Programs(self.runner)
        self.scenario = kind.using(self.programs)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.runner.close()

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.runner.program, self._kind)  # A spawned worker loads the program again.

    def repeat(self, sim: Simulation) -> Nondeterminism | None:
        """Repeat the run `sim`, and return the first difference, if any. A new server has other memory addresses."""
        with ProgramRunner(self.runner.program) as runner:
            runner.prepare(sim.params.nodes)
            return find_nondeterminism(sim, self.programs, runner)


def run_to_end(sim: Simulation, should_continue: Callable[[], bool] = lambda: True) -> None:
    """Run the test `sim` to its end or a breakpoint, and ask `should_continue` at intervals.

    Raise CommandError if a command of the user's script is refused, and ProgramError if the test is aborted.
    """
    sim.stop_at()
    is_running = True
    while is_running:
        try:
            is_running = sim.advance(CHUNK)
        except CommandError as refusal:
            if refusal.source != NEMESIS_SOURCE:  # It cannot know that a node has exited, or that a script crashed it.
                raise
        is_running = should_continue() and is_running
    raise_if_aborted(sim)


def raise_if_aborted(sim: Simulation) -> None:
    """Raise ProgramError if a program has ended the test `sim` without a verdict."""
    if reason := abort_reason(sim):
        raise ProgramError(reason)


def follow_in_console(sim: Simulation, log: ConsoleLog) -> None:
    """Print to `log` what the programs of `sim` receive, send and log from now on."""

    def print_step(note: Noted) -> None:
        if type(note.data) is ProgramRuns:
            node = nodes_of(sim)[note.agent]
            step = next(_programs_of(sim).past(node.program_state))
            if step.stimulus.line:
                log.received(node.name, step.stimulus.line)
            log.standard_error(node.name, _timed_log(step))
            log.sent(node.name, [line.encode() for line in step.reaction.lines])

    sim.note_listeners.append(print_step)


class TimedStandardError(Mapping[str, Sequence[str]]):
    """The latest lines of each node's standard error at the current position of `sim`, each after its virtual time."""

    def __init__(self, sim: NodeRun) -> None:
        self._sim = sim

    def __getitem__(self, name: str) -> Sequence[str]:
        state = {node.name: node.program_state for node in nodes_of(self._sim)}[name]
        lines: list[str] = []
        for step in _programs_of(self._sim).past(state):
            lines += reversed(_timed_log(step))
            if len(lines) >= STDERR_LINES:
                break
        return lines[:STDERR_LINES][::-1]

    def __iter__(self) -> Iterator[str]:
        return iter(self._sim.params.node_names)

    def __len__(self) -> int:
        return int(self._sim.params.nodes)


def _timed_log(step: Step) -> list[str]:
    lines = map(strip_escape_sequences, step.reaction.log)  # Recordings of version 0.3 have them.
    return [f"{seconds(step.stimulus.time):.3f}s {line}" for line in lines]


def _programs_of(sim: Simulation) -> Programs:
    assert isinstance(sim.scenario, VirtualTimeNodes)
    return sim.scenario.programs
