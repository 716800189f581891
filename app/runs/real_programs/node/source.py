"""Runs one process for each node of the `node` scenario."""

import asyncio
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from app.runs.real_programs.exit_reason import ExitReason
from app.runs.real_programs.node.console_log import ConsoleLog
from app.runs.real_programs.node.options import NEMESIS_SOURCE
from app.runs.real_programs.output_queue import OutputQueue
from app.runs.real_programs.realtime.fake_clock import FakeClock
from app.runs.real_programs.realtime.processes import ProgramError, Supervisor
from app.runs.real_programs.realtime.run import RealTimeRun, Source
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.errors import CommandError
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.real_programs.node.notes import Initialized, LineForProgram, ProgramStarts, SetupRefused
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.schedule import current_phase, due_phase, starting_nodes

# Above 5,000 messages per second, the pipes are read less often, which keeps the cost per message low.
READ_INTERVAL_PER_LINE_S = 1 / 5_000
MAX_READ_INTERVAL_S = 0.005
CLOCKS_KEEP_RUNNING = (
    "The nodes are stopped, but their clocks are not, so they will notice the pause and their timeouts may expire."
)


class NodeProcesses(Source):
    """Follows the simulated nodes with real processes, and submits what these write and when they exit.

    The run's clock starts when every node is initialized, which must take at most `init_timeout_s` seconds.
    """

    can_pause = True
    starts_programs = True

    def __init__(
        self,
        command: Sequence[str],
        init_timeout_s: float,
        fake_clock: FakeClock | None = None,
        log: ConsoleLog | None = None,
        cwd: Path | None = None,
    ) -> None:
        self.pause_warning = "" if fake_clock else CLOCKS_KEEP_RUNNING
        self._command = command
        self._init_timeout_s = init_timeout_s
        self._log = log
        self._supervisor = Supervisor(self, fake_clock, self._on_standard_error, cwd)
        self._init_deadline = 0.0
        self._initialized: set[str] = set()  # the nodes that have ever completed their setup
        self._crashes: Counter[str] = Counter()
        self._exit_reasons: dict[str, ExitReason] = {}  # of each node's latest process
        self._is_submission_due = False
        self._busy = _BusyTime()
        self._output: OutputQueue
        self._run: RealTimeRun

    @property
    def busy_s(self) -> float:
        """The seconds for which Swarmscope itself was working while the clients sent requests."""
        return self._busy.total_s

    def sessions(self) -> set[int]:
        """Return the session id of each node's processes."""
        return self._supervisor.sessions()

    async def open(self, run: RealTimeRun) -> None:
        self._run = run
        self._output = OutputQueue(set(run.sim.params.client_names))
        self._init_deadline = time.monotonic() + self._init_timeout_s
        run.is_idle_time_skipped = True

    async def close(self) -> None:
        await self._supervisor.close()

    def set_paused(self, paused: bool) -> None:
        self._supervisor.set_paused(paused)
        self._init_deadline = time.monotonic() + self._init_timeout_s
        self._busy.update(self._run, is_counted=paused and current_phase(self._run.sim) == Phase.LOAD)

    def has_begun(self, sim: Simulation) -> bool:
        return current_phase(sim) != Phase.SETUP

    def standard_error(self) -> Mapping[str, Sequence[str]]:
        return self._supervisor.standard_error

    def can_skip(self, refusal: CommandError) -> bool:
        return refusal.source == NEMESIS_SOURCE  # it cannot know that a node has exited, or was crashed by a script

    def on_tick(self) -> None:
        run = self._run
        self._busy.update(run, is_counted=current_phase(run.sim) == Phase.LOAD)
        while run.is_live and not run.is_at_limit and (phase := due_phase(run.sim)):
            run.submit([ScenarioCommand("phase", (str(phase),))])
            run.is_idle_time_skipped = False
        if current_phase(run.sim) == Phase.END:
            run.end()
        if run.is_live and current_phase(run.sim) == Phase.SETUP and time.monotonic() > self._init_deadline:
            node = starting_nodes(run.sim)[0]
            raise ProgramError(node.describe_silence(self._init_timeout_s, self._exit_reasons[node.name].as_clause()))

    # From the simulation to the processes

    def on_note(self, note: Noted) -> None:
        data: Any = note.data
        if type(data) is not LineForProgram:  # most notes are, and `isinstance` is slow for structs
            self._follow_lifecycle(note)
            return
        name = self._run.sim.names[note.agent]
        self._supervisor.write(name, f"{data.line}\n".encode())
        if self._log:
            self._log.received(name, data.line)

    def _follow_lifecycle(self, note: Noted) -> None:
        name = self._run.sim.name_of(note.agent)
        data: Any = note.data
        if type(data) is ProgramStarts:
            self._exit_reasons[name] = ExitReason()
            self._supervisor.start(name, self._command)
        elif type(data) is Initialized:
            self._initialized.add(name)
        elif type(data) is SetupRefused and name not in self._initialized:
            raise ProgramError(f"{name} answered {data.request} with {data.reply}; {data.problem}")
        elif note.kind in ("crash", "leave", "failed"):
            self._crashes[name] += 1
            self._output.discard(name)
            self._supervisor.kill(name)
        elif note.kind in ("freeze", "thaw"):
            self._supervisor.set_frozen(name, note.kind == "freeze")

    # From the processes to the simulation

    def on_lines(self, name: str, lines: Sequence[bytes]) -> None:
        if self._log:
            self._log.sent(name, lines)
        try:
            self._output.add(name, lines)
        except ProgramError as error:
            self._run.end(error)
        if not self._is_submission_due:  # once for all nodes that have written in this turn of the event loop
            self._is_submission_due = True
            asyncio.get_running_loop().call_soon(self._submit_output)

    def on_exit(self, name: str, how: str) -> None:
        crashes = self._crashes[name]
        self._submit_output()
        reason = f"{how}{self._exit_reasons[name].as_clause()}"
        if name in self._initialized:
            self._run.submit([ScenarioCommand("exits", (name, reason))], lambda: self._crashes[name] != crashes)
        else:
            self._run.end(ProgramError(f"{name} died at start: {self._command[0]} {reason}"))

    def on_error(self, error: ProgramError) -> None:
        self._run.end(error)

    def _on_standard_error(self, name: str, lines: Sequence[str]) -> None:
        self._exit_reasons[name].read(lines)
        if self._log:
            self._log.standard_error(name, lines)

    def _submit_output(self) -> None:
        self._is_submission_due = False
        if not self._run.is_live:
            return
        began, before = time.monotonic(), self._output.burst_lines
        self._run.submit(self._output.commands(), self._output.is_obsolete)
        if lines := self._output.burst_lines - before:
            next_read = began + min(MAX_READ_INTERVAL_S, lines * READ_INTERVAL_PER_LINE_S)
            asyncio.get_running_loop().call_soon(_block_until, next_read)  # after the writes that are due


def _block_until(moment: float) -> None:
    """Stop the event loop, so that output accumulates. A read costs about as much for one line as for a hundred."""
    time.sleep(max(0.0, moment - time.monotonic()))


class _BusyTime:
    """Adds up the time for which Swarmscope was working, over chosen periods.

    CPU time omits the waits for a processor on a busy machine, and the run's own time omits the screen and the pipes.
    The larger of the two is the better estimate.
    """

    def __init__(self) -> None:
        self._latest = (0.0, 0.0)
        self._totals = (0.0, 0.0)

    @property
    def total_s(self) -> float:
        return max(self._totals)

    def update(self, run: RealTimeRun, *, is_counted: bool) -> None:
        """End a period, and add it to the total if it `is_counted`."""
        (cpu_before, run_before), self._latest = self._latest, (time.process_time(), run.running_s)
        if is_counted:
            self._totals = (
                self._totals[0] + self._latest[0] - cpu_before,
                self._totals[1] + self._latest[1] - run_before,
            )
