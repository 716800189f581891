"""Runs one execution without agents: every task starts at once, and a subclass says how it ends."""

from abc import ABC, abstractmethod
from heapq import heappop, heappush
from itertools import count

from scenarios.workflow.protocol.asl import history
from scenarios.workflow.protocol.asl.errors import StatesError
from scenarios.workflow.protocol.asl.execution import RUNNING, Execution, TaskRequest, TimerKey
from scenarios.workflow.protocol.asl.interpreter import apply_event
from scenarios.workflow.protocol.asl.model import Transition


class DryRun(ABC):
    """The interpreter's `Listener` for such an execution. `now` is the time of its latest event, in µs."""

    def __init__(self, start: history.ExecutionStarted, *, gives_advice: bool = True) -> None:
        self.execution = Execution(start, gives_advice=gives_advice)
        self.now = 0
        self._agenda: list[tuple[int, int, history.HistoryEvent]] = []
        self._order = count()
        self.add(start)

    @abstractmethod
    def ending_of(self, task: TaskRequest) -> history.HistoryEvent:
        """Return the event with which `task` ends."""

    def run(self, max_events: int) -> None:
        """Apply events until the execution ends, or until `max_events` have been due."""
        for _ in range(max_events):
            if self.execution.status != RUNNING:
                break
            event = heappop(self._agenda)[-1]
            if self._is_current(event):
                self.apply(event)

    def apply(self, event: history.HistoryEvent) -> None:
        """Advance the execution by `event`."""
        self.now = event.time
        apply_event(self.execution, event, self)

    def add(self, event: history.HistoryEvent) -> None:
        """Schedule `event`."""
        heappush(self._agenda, (event.time, next(self._order), event))

    def _is_current(self, event: history.HistoryEvent) -> bool:
        if isinstance(event, history.TimerFired):
            return self.execution.timers.get((event.thread, event.purpose)) == event.time
        return not hasattr(event, "token") or event.token in self.execution.tasks

    def task_scheduled(self, execution: Execution, task: TaskRequest) -> None:
        self.add(history.TaskStarted(self.now, task.token, 0))
        self.add(self.ending_of(task))

    def timer_set(self, execution: Execution, key: TimerKey, due: int) -> None:
        self.add(history.TimerFired(due, *key))

    def state_entered(self, execution: Execution, state: str, arrival: Transition | None) -> None:
        return

    def task_closed(self, execution: Execution, task: TaskRequest) -> None:
        return

    def timer_cancelled(self, execution: Execution, key: TimerKey) -> None:
        return

    def retry_scheduled(self, execution: Execution, state: str, error: StatesError, delay: int) -> None:
        return

    def error_caught(self, execution: Execution, state: str, error: StatesError, handler: str) -> None:
        return
