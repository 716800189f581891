"""The events of an execution's history. They are its only inputs, so replaying them rebuilds its state.

`time` is in µs on the orchestrator's clock, and `token` identifies one attempt of a task.
"""

from typing import Any

from msgspec import Struct

from scenarios.workflow.protocol.asl.compiler import Definition


class HistoryEvent(Struct, frozen=True):
    """The base class of history events."""

    time: int


class ExecutionStarted(HistoryEvent, frozen=True):
    """The first event. `seed` determines the execution's UUIDs, random numbers and jitter."""

    number: int
    definition: Definition
    input: Any
    seed: int


class TaskStarted(HistoryEvent, frozen=True):
    """A task was given to a worker. Its timeout runs from the first such event."""

    token: str
    worker: int


class TaskOutcome(HistoryEvent, frozen=True, kw_only=True):
    """The base class of the events that bring data from a task. The data may be generated."""

    is_generated: bool = False


class TaskSubmitted(TaskOutcome, frozen=True):
    """A task has handed over its token and waits for the callback, which brings `result` after `delay` µs."""

    token: str
    result: Any
    delay: int


class TaskSucceeded(TaskOutcome, frozen=True):
    """A task returned a result."""

    token: str
    result: Any


class TaskFailed(TaskOutcome, frozen=True):
    """A task reported an error."""

    token: str
    error: str
    cause: str


class TimerFired(HistoryEvent, frozen=True):
    """A timer of a thread expired."""

    thread: int
    purpose: str


class ExecutionRedefined(HistoryEvent, frozen=True):
    """The execution moved to another definition."""

    definition: Definition


class ExecutionAborted(HistoryEvent, frozen=True):
    """The user cancelled the execution."""
