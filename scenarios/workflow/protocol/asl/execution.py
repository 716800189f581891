"""The state of one execution. It is plain data, which `interpreter.py` changes."""

from collections.abc import Mapping
from typing import Any

from msgspec import Struct

from engine.base.streams import Stream
from engine.declarations.display import Formatter
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.history import ExecutionStarted
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.resources import CALLBACK_SUFFIX

RUNNING = "RUNNING"
SUCCEEDED = "SUCCEEDED"
FAILED = "FAILED"
TIMED_OUT = "TIMED_OUT"
ABORTED = "ABORTED"

NO_THREAD = 0
NO_VISIT = -1

TimerKey = tuple[int, str]
"""A thread and the purpose of its timer: `wait`, `retry`, `timeout`, `heartbeat` or `callback`. The execution's own
`timeout` has NO_THREAD."""


def execution_name(number: int) -> str:
    """Return the id by which users refer to an execution."""
    return f"e-{number}"


def execution_of(text: str) -> int:
    """Return the number of the execution in an id such as `e-3` or a token such as `e-3.1`; 0 if there is none."""
    digits = text.removeprefix("e-").partition(".")[0]
    return int(digits) if digits.isdecimal() and len(digits) < 20 else 0


class TaskRequest(Struct, frozen=True):
    """An attempt of a task. Times are in µs, with 0 for no limit."""

    token: str
    execution: int
    state: str
    resource: str
    arguments: Any
    visit: int  # the index in `Execution.states`, which all attempts share
    invocation: int  # the number of earlier attempts of this state in the execution
    timeout: int = 0
    heartbeat: int = 0

    @property
    def waits_for_callback(self) -> bool:
        """Whether the task ends only when its token is sent back."""
        return self.resource.endswith(CALLBACK_SUFFIX)

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.state} ({self.token})"


class OpenTask(Struct):
    """An attempt that has no outcome yet."""

    request: TaskRequest
    thread: int
    worker: int | None = None  # the latest worker that it was given to
    is_submitted: bool = False  # whether it waits for its callback
    result: Any = None  # what the callback will bring


class Fork(Struct):
    """The progress of a Parallel or a Map. Each of `pending` is the first state and the input of a branch."""

    pending: list[tuple[str, Any]]  # the last one starts next
    results: list[Any]
    limit: int  # of branches that run at once
    tolerated: float | None  # the number of branches that may fail; None if a branch's error is the state's error
    failures: int = 0
    running: dict[int, None] = {}  # the ids of their threads


class Thread(Struct):
    """A position in the state machine: the main one, a branch of a Parallel, or an iteration of a Map."""

    id: int
    parent: int
    index: int  # among the branches of its parent
    state: str
    input: Any
    variables: Mapping[str, Any]
    latest_visit: int  # the visit that its next state waits for
    history: int  # the thread whose history counts its steps: the main one, or an iteration of a distributed Map
    steps: int = 0  # the states and retries in its history, if it has its own
    arrival: Transition | None = None  # to its current state; None for the first state of a branch
    visit: int = NO_VISIT  # of its current state
    entered_at: int = 0
    retries: dict[int, tuple[int, float]] = {}  # by retrier: the retries so far, and the next interval in seconds
    timers: list[str] = []  # their purposes
    token: str = ""  # of its open task
    fork: Fork | None = None


class Execution:
    """An execution. `states` lists the states that it has entered, and an index into that list is called a visit."""

    def __init__(self, start: ExecutionStarted, *, gives_advice: bool = True) -> None:
        """Create it. With `gives_advice`, an error about missing data says how to supply that data."""
        self.gives_advice = gives_advice
        self.number = start.number
        self.name = execution_name(start.number)
        self.definition: Definition = start.definition
        self.input = start.input
        self.started_at = start.time
        self.status = RUNNING
        self.output: Any = None
        self.error: str | None = None
        self.cause: str | None = None
        self.states: list[str] = []
        self.transitions: dict[Transition, None] = {}  # those that it has taken
        self.completed: dict[str, None] = {}  # the states that it has left without an error
        self.evaluation_errors = 0  # also those that a Retry or a Catch has handled
        # By state and field: the first such error or unmatched Choice, unless that state's Retry or Catch names it.
        self.failed_fields: dict[tuple[str, str], str] = {}
        self.has_exhausted_expression = False  # whether one of these errors came from the limit on work
        self.threads: dict[int, Thread] = {}
        self.tasks: dict[str, OpenTask] = {}  # by token
        self.timers: dict[TimerKey, int] = {}  # the time at which each is due
        self.invocations: dict[str, int] = {}  # by state
        self.compensations: list[str] = []  # the Tasks on the error path that have succeeded
        self.steps = 0  # states entered and retries, in all histories
        self.threads_started = 0
        self.tasks_scheduled = 0
        self.predecessors: list[int] = []  # by visit: the visit that it waited for
        self.final_visit = NO_VISIT
        self.final_state = ""  # at the top level
        self._seed = start.seed
        self._random: Stream | None = None

    def random(self) -> Stream:
        """Return the execution's random stream."""
        if self._random is None:
            self._random = Stream(self._seed, f"execution/{self.number}")
        return self._random

    def critical_path(self) -> tuple[str, ...]:
        """Return the chain of states that determined the duration: at each join, the branch that ended last."""
        path = []
        visit = len(self.states) - 1 if self.final_visit == NO_VISIT else self.final_visit
        while visit != NO_VISIT:
            path.append(self.states[visit])
            visit = self.predecessors[visit]
        return tuple(reversed(path))

    @property
    def is_compensated(self) -> bool:
        """Whether it ran a Task on the error path, and did not then succeed on the normal path."""
        if self.status == SUCCEEDED and self.final_state not in self.definition.error_path:
            return False
        return bool(self.compensations)
