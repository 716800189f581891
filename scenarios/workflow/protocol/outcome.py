"""How an attempt of a task ends."""

from typing import Any

from msgspec import Struct

from engine.declarations.display import Formatter
from scenarios.workflow.protocol.asl import history


class Outcome(Struct, frozen=True):
    """The outcome of an attempt of a task: a `result`, or an `error` and its `cause`."""

    result: Any = None
    error: str = ""
    cause: str = ""
    is_generated: bool = False

    def as_event(self, time: int, token: str) -> history.HistoryEvent:
        """Return the event by which the task with this `token` ends at `time` (µs)."""
        if self.error:
            return history.TaskFailed(time, token, self.error, self.cause, is_generated=self.is_generated)
        return history.TaskSucceeded(time, token, self.result, is_generated=self.is_generated)

    def display_text(self, formatter: Formatter) -> str:
        return f"error {self.error}" if self.error else f"success {formatter.text(self.result)}"


EMPTY_RESULT = Outcome({})
