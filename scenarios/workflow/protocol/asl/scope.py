"""The values that an expression can read. Paths, templates and JSONata all compile to an `Expression`."""

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from engine.base.streams import Stream

MISSING: Any = object()
"""The result of a path that selects nothing, and of a JSONata expression that is undefined."""

# The members of `$states` that only some fields can read.
RESULT = "result"
ERROR_OUTPUT = "errorOutput"


class Environment(Protocol):
    """The execution in which an expression runs. Time and randomness come from here, so that a replay repeats them."""

    now: int

    def context(self, scope: Scope) -> dict[str, Any]:
        """Return the Context Object."""

    def random(self) -> Stream:
        """Return the execution's random stream."""


class Scope:
    """The values that the fields of one state can read."""

    __slots__ = ("data", "environment", "error_output", "input", "item", "result", "thread", "variables")

    def __init__(self, environment: Environment, thread: int, input: Any, variables: Mapping[str, Any]) -> None:
        self.environment = environment
        self.thread = thread
        self.input = input  # the raw input, and `$states.input`
        self.data = input  # what `$` means in a path
        self.variables = variables
        self.result: Any = None
        self.error_output: Any = None
        self.item: tuple[int, Any] | None = None  # the index and the value of a Map item

    def context(self) -> dict[str, Any]:
        """Return the Context Object, which is `$$` in a path and `$states.context` in JSONata."""
        return self.environment.context(self)


Expression = Callable[[Scope], Any]
"""A compiled field. It returns a JSON value, or raises StatesError."""


class Constant:
    """An expression whose value is known in advance."""

    __slots__ = ("value",)

    def __init__(self, value: Any) -> None:
        self.value = value

    def __call__(self, scope: Scope) -> Any:
        return self.value


class Data:
    """The expression for the effective input, which a field that is absent stands for."""

    def __call__(self, scope: Scope) -> Any:
        return scope.data
