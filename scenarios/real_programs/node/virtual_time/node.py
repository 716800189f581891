"""The agent that gives a real program its input and its time."""

from collections import deque
from collections.abc import Hashable, Sequence
from typing import NamedTuple

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.display import AgentDisplay
from scenarios.real_programs.node.node import Node
from scenarios.real_programs.node.protocol import Output
from scenarios.real_programs.node.virtual_time.notes import ProgramRuns, SetupTimedOut
from scenarios.real_programs.node.virtual_time.params import VirtualTimeParams
from scenarios.real_programs.node.virtual_time.programs import Reaction, Stimulus

EPOCH = 1_735_689_600 * SECOND  # the wall clock at the start of a run: 2025-01-01 00:00 UTC
INITIAL_UPTIME = 1_000 * SECOND  # programs often take 0 as a time long ago
LINE_TIME = 100  # µs of work for each line. Without it, nodes that answer each other's answers would stop time.
MAX_WORK_AHEAD = 10 * LINE_TIME  # up to this backlog, a line is handled at once, which saves an event
MIN_SLEEP = 100  # µs
MAX_QUEUED_LINES = 100_000  # further lines are dropped

START_TIMER, INPUT_TIMER, PROGRAM_TIMER, SETUP_TIMER = "start process", "queued input", "wake up", "init timeout"


class Pace(NamedTuple):
    """A monotonic clock that read `reading` when the agent's own read `since`. `slowness` is in thousandths."""

    since: int
    reading: int
    slowness: int


class VirtualTimeNode(Node):
    """Runs its program for each line and each timer. The scenario looks up the reaction, and calls `record`."""

    durable = ("program_state", "pace", "was_ready", "is_stopped")
    display = AgentDisplay(formats={"time": "busy_until"})

    def __init__(self, params: VirtualTimeParams) -> None:
        super().__init__(params)
        self.init_timeout = round(params.init_timeout * SECOND)
        self.program_state = ""
        self.pace = Pace(0, INITIAL_UPTIME, 1000)
        self.was_ready = False  # whether any of its processes has completed the setup
        self.is_stopped = False  # for good, because the test is over
        self.is_accepting = False  # whether the process is waiting, so that a line need not be queued
        self.busy_until = 0
        self.deadline: int | None = None
        self.queue: deque[tuple[str, int]] = deque()  # lines, with the event that delivered each
        self.unread: deque[tuple[int, int]] = deque()  # likewise the sizes of the lines that the program has not read
        self.unread_bytes = 0

    def on_start(self) -> None:
        if self.is_stopped:
            return
        # Each node starts in another millisecond, because programs seed their random numbers with the time.
        self.ctx.work(START_TIMER, self.id * MILLISECOND + self.rng.below(MILLISECOND))
        super().on_start()

    def on_timer(self, name: Hashable) -> None:
        if name == PROGRAM_TIMER:
            self._run_program()
        elif name == INPUT_TIMER:
            self._run_program(*self.queue.popleft())
        elif name == SETUP_TIMER:
            self.ctx.note(SetupTimedOut())
        else:
            if not self.was_ready:
                self.ctx.set_timer(SETUP_TIMER, self.init_timeout)
            self._run_program(seed=self.rng.word() << 30 | self.rng.word())

    def write_line(self, line: str, event: int) -> None:
        if self.is_stopped or len(self.queue) >= MAX_QUEUED_LINES:
            return
        now = self.ctx.true_time
        is_busy = self.queue or self.busy_until - now >= MAX_WORK_AHEAD or self.ctx.slowness > 1000
        if self.is_accepting and not is_busy:
            self.busy_until = max(self.busy_until, now) + LINE_TIME
            self._run_program(line, event)
        else:
            self.queue.append((line, event))
            if self.is_accepting:
                self.resume()

    def _run_program(self, line: str = "", event: int = 0, seed: int | None = None) -> None:
        self.is_accepting = False
        stimulus = Stimulus(self.ctx.true_time, self.monotonic, EPOCH + self.ctx.now, line, seed)
        self.ctx.note(ProgramRuns(stimulus, event))

    def record(self, run: ProgramRuns, reaction: Reaction, outputs: Sequence[Output]) -> int:
        """Follow the program's timer and its reading. Return the event that `reaction` responds to, or 0."""
        self._set_deadline(reaction.deadline)
        last_read = self._track_reading(run, reaction.unread)
        requests = [event for output in outputs if (event := self.take_cause(output))]
        return last_read or run.cause or max(requests, default=0)

    def _set_deadline(self, deadline: int | None) -> None:
        if deadline is None:
            self.ctx.cancel_timer(PROGRAM_TIMER)
        elif deadline != self.deadline or PROGRAM_TIMER not in self.ctx.timers:
            self.ctx.set_timer(PROGRAM_TIMER, max(MIN_SLEEP, deadline - self.monotonic))
        self.deadline = deadline

    def _track_reading(self, run: ProgramRuns, unread_bytes: int) -> int:
        """Return the event that delivered the last line which the program has just read, or 0."""
        if not (unread_bytes or self.unread):
            return run.cause
        if run.stimulus.line:
            size = len(run.stimulus.line.encode()) + 1
            self.unread.append((size, run.cause))
            self.unread_bytes += size
        event = 0
        while self.unread and self.unread_bytes - self.unread[0][0] >= unread_bytes:
            size, event = self.unread.popleft()
            self.unread_bytes -= size
        return event

    def resume(self) -> None:
        """Accept input, because the program is waiting."""
        self.is_accepting = True
        if self.queue and INPUT_TIMER not in self.ctx.timers:
            self.ctx.work(INPUT_TIMER, LINE_TIME)

    def end_setup(self) -> None:
        self.was_ready = True
        self.ctx.cancel_timer(SETUP_TIMER)

    @property
    def monotonic(self) -> int:
        """The program's monotonic clock in µs. It runs slowly in a slowed node, which stretches all its timers."""
        since, reading, slowness = self.pace
        return reading + (self.ctx.steady - since) * 1000 // slowness

    def follow_slowness(self) -> None:
        """Change the pace of the monotonic clock, after the command `slow`."""
        self.pace = Pace(self.ctx.steady, self.monotonic, self.ctx.slowness)
