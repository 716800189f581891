"""Errors in a document, and errors that a state raises while it runs."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from engine.base.errors import FileError
from engine.base.plural import plural

# The predefined error names (Appendix A), and those that AWS adds.
ALL = "States.ALL"
DATA_LIMIT_EXCEEDED = "States.DataLimitExceeded"
FAILURE_THRESHOLD = "States.ExceedToleratedFailureThreshold"
HEARTBEAT_TIMEOUT = "States.HeartbeatTimeout"
INTRINSIC_FAILURE = "States.IntrinsicFailure"
ITEM_READER_FAILED = "States.ItemReaderFailed"
NO_CHOICE_MATCHED = "States.NoChoiceMatched"
QUERY_EVALUATION_ERROR = "States.QueryEvaluationError"
RESULT_PATH_MATCH_FAILURE = "States.ResultPathMatchFailure"
RUNTIME = "States.Runtime"
TASK_FAILED = "States.TaskFailed"
TIMEOUT = "States.Timeout"

RESERVED_PREFIX = "States."
HTTP_ERROR_PREFIX = "States.Http."  # AWS's HTTP Task has a name for each status code
PREDEFINED_ERRORS = (
    ALL,
    DATA_LIMIT_EXCEEDED,
    FAILURE_THRESHOLD,
    HEARTBEAT_TIMEOUT,
    INTRINSIC_FAILURE,
    ITEM_READER_FAILED,
    NO_CHOICE_MATCHED,
    QUERY_EVALUATION_ERROR,
    RESULT_PATH_MATCH_FAILURE,
    RUNTIME,
    TASK_FAILED,
    TIMEOUT,
    # Only a mock raises these.
    "States.BranchFailed",
    "States.ParameterPathFailure",
    "States.Permissions",
    "States.ResultWriterFailed",
)


class Problem(NamedTuple):
    """An error or a warning in the document `label`. Lines and columns count from 1."""

    label: str
    line: int
    column: int
    message: str

    def __str__(self) -> str:
        return f"{self.label}, line {self.line}, column {self.column}: {self.message}"


class Unsupported(Problem):
    """Something that AWS rejects or runs differently, and that an earlier release ran.

    It compiles with a warning, so that the recordings of that release still open. Any other definition with it is
    refused when it is loaded.
    """

    __slots__ = ()


class DocumentError(FileError):
    """A definition, a mock file or an input that is invalid. `problems` lists its errors in order."""

    def __init__(self, problems: Sequence[Problem]) -> None:
        super().__init__(problems)
        self.problems = sorted(set(problems))

    def __str__(self) -> str:
        first, *others = self.problems
        return f"{first} (and {plural(len(others), 'more error')})" if others else str(first)


class ExpressionError(ValueError):
    """A path, an intrinsic function or a JSONata expression that cannot be compiled."""


class StatesError(Exception):
    """An error of a running state, which a Retry or a Catch may handle. A Fail state can omit both fields."""

    def __init__(self, error: str | None, cause: str | None) -> None:
        super().__init__(error, cause)
        self._error = error
        self.cause = cause

    @property
    def error(self) -> str | None:
        """The error name in outputs. A missed heartbeat is reported as a timeout."""
        return TIMEOUT if self._error == HEARTBEAT_TIMEOUT else self._error

    @property
    def output(self) -> dict[str, str | None]:
        """The Error Output that a catcher receives."""
        return {"Error": self.error, "Cause": self.cause}

    def matches(self, names: Sequence[str]) -> bool:
        """Return whether a retrier or a catcher with these `ErrorEquals` handles the error. The rules are AWS's."""
        if self.error == RUNTIME:
            return False
        if self._error in names or self.error in names or ALL in names:
            return True
        return TASK_FAILED in names and self.error not in (TIMEOUT, DATA_LIMIT_EXCEEDED)


class DataLimitError(StatesError):
    """Data that a state has made too large. Only a retrier or a catcher that names this error handles it.

    That is the rule in AWS's guide. For the result of a task, recorded executions show that States.ALL handles the
    error too, so the interpreter raises a plain StatesError there.
    """

    def __init__(self, cause: str) -> None:
        super().__init__(DATA_LIMIT_EXCEEDED, cause)

    def matches(self, names: Sequence[str]) -> bool:
        return DATA_LIMIT_EXCEEDED in names


class EvaluationError(StatesError):
    """An expression in `field` that fails. The interpreter completes the cause, which starts as `problem`."""

    def __init__(self, error: str, field: str, problem: str) -> None:
        super().__init__(error, problem)
        self.field = field
        self.problem = problem


class WorkExhaustedError(EvaluationError):
    """An expression that has used all the work that one expression may do."""


class MissingDataError(EvaluationError):
    """An `expression` that finds nothing at `keys` below `root`, which is `$`, `$$` or a variable such as `$name`.

    `data` is what it was applied to, or MISSING if the variable does not exist.
    """

    def __init__(
        self, error: str, field: str, problem: str, expression: object, root: str, keys: Sequence[str | int], data: Any
    ) -> None:
        super().__init__(error, field, problem)
        self.expression = expression
        self.root = root
        self.keys = keys
        self.data = data
