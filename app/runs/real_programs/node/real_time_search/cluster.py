"""A test of real processes that the fault search can drive like any other simulation."""

import asyncio
from collections.abc import Callable
from contextlib import ExitStack
from typing import NamedTuple

from app.runs.real_programs.node.real_time_search.folders import WorkingFolders
from app.runs.real_programs.node.source import NodeProcesses
from app.runs.real_programs.realtime.delays import DelayMonitor, processor_waits
from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.realtime.run import RealTimeRun
from engine.base.duration import NEVER, seconds
from engine.base.errors import CommandError
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.schedule import current_phase
from scenarios.real_programs.node.workloads.registry import workload_of

POLL_INTERVAL_S = 0.025
MAX_DELAY_S = 0.1  # A longer delay makes a test late.
MAX_DELAY_PER_TIMEOUT = 0.25  # So does a delay of this share of the clients' timeout.


class RealProgram(NamedTuple):
    """The `command` that starts a node in one of `folders`. It must answer init within `init_timeout_s` seconds."""

    command: tuple[str, ...]
    init_timeout_s: float
    folders: WorkingFolders


class LiveCluster(Simulation):
    """A simulation in which `run_to` waits for the real clock, while the nodes are processes of `program`.

    It belongs to one thread, which must `close` it. It cannot restore a checkpoint. `run_to` calls `should_stop` at
    short intervals, and returns early if the result is true.
    """

    def __init__(
        self,
        scenario: Scenario,
        seed: int,
        program: RealProgram,
        should_stop: Callable[[LiveCluster], object] = lambda cluster: False,
    ) -> None:
        super().__init__(scenario, seed, digest=False)
        self._should_stop = should_stop
        self._monitor: DelayMonitor | None = None  # from the end of the setup, because the clock starts there
        with ExitStack() as stack:
            folder = stack.enter_context(program.folders.new_folder())
            self._source = _SearchedProcesses(program.command, program.init_timeout_s, cwd=folder)
            self._run = RealTimeRun(self, self._source, is_headless=True)
            self._run.set_limit(0)
            self._event_loop = asyncio.new_event_loop()
            stack.callback(self._event_loop.close)
            self._serving = self._event_loop.create_task(self._run.serve())
            self._resources = stack.pop_all()

    @property
    def has_started(self) -> bool:
        """Whether all nodes have completed their setup."""
        return current_phase(self) != Phase.SETUP

    @property
    def is_late(self) -> bool:
        """Whether Swarmscope or a node has waited so long for a processor that this may have caused a violation."""
        return self._monitor is not None and self._monitor.is_late

    def run_to(self, until: int, events: int | None = None, *, wait: bool = True, to_the_end: bool = False) -> int:
        """Run until the time `until` (µs), the end of the test, or at least `events` more events.

        Return the number of events. Raise ProgramError if the program cannot be tested any further.
        """
        if self._event_loop.is_running():  # The caller is the real-time run, and these events are due.
            return super().run_to(until, events, wait=wait, to_the_end=to_the_end)
        first = self.events
        self._event_loop.run_until_complete(self._follow_clock(until, NEVER if events is None else first + events))
        if isinstance(error := self._run.error, CommandError):  # A trial would take this for a refused fault.
            raise ProgramError(str(error))
        if error is not None:
            raise error
        return self.events - first

    def close(self) -> None:
        """Kill the processes, wait until they are gone, and remove their folder."""
        with self._resources:
            self._run.end()
            if not self._serving.done():
                self._event_loop.run_until_complete(self._serving)

    async def _follow_clock(self, until: int, last_event: int) -> None:
        run = self._run
        await asyncio.sleep(0)  # At the first call, this lets the run open its source.
        run.set_limit(until)
        sleep_s = 0.0
        while run.is_live:
            run.submit(())
            should_stop = bool(self._should_stop(self))
            self._check_delays(sleep_s, is_last=should_stop)
            if should_stop or run.is_at_limit or self.events >= last_event:
                return
            sleep_s = min(POLL_INTERVAL_S, seconds(until - self.now)) if self.has_started else POLL_INTERVAL_S
            await asyncio.sleep(sleep_s)
        self._check_delays(sleep_s, is_last=True)

    def _check_delays(self, slept_s: float, *, is_last: bool) -> None:
        if self._monitor is not None:
            self._monitor.check(slept_s, is_last=is_last)
        elif self.has_started:
            tolerance_s = min(MAX_DELAY_S, MAX_DELAY_PER_TIMEOUT * seconds(workload_of(self.params).timeout))
            self._monitor = DelayMonitor(tolerance_s, lambda: processor_waits(self._source.sessions()))


class _SearchedProcesses(NodeProcesses):
    def can_skip(self, refusal: CommandError) -> bool:
        return True  # A random fault may not apply, such as the crash of a node that is already down.
