"""The states of a valid definition. State names are unique in the whole definition, so states refer to each other by
name."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from msgspec import Struct

from scenarios.workflow.protocol.asl.dataflow import DataFlow
from scenarios.workflow.protocol.asl.scope import Expression

BRANCH_FIELDS = ("Branches", "ItemProcessor", "Iterator")
"""The fields of a state that contain other states."""


class Transition(NamedTuple):
    """A way from one state to another in the same branch."""

    source: str
    target: str
    is_catch: bool = False


class Retrier(Struct, frozen=True):
    """An entry of `Retry`. Times are in seconds."""

    errors: tuple[str, ...]
    interval: int
    max_attempts: int
    backoff_rate: float
    max_delay: int
    has_jitter: bool


class Catcher(Struct, frozen=True):
    """An entry of `Catch`."""

    errors: tuple[str, ...]
    next: str
    flow: DataFlow


class State(Struct, frozen=True, kw_only=True):
    """The base class of states. The name of a subclass is the state's `Type`."""

    name: str
    parent: str  # the enclosing Parallel or Map state; empty at the top level
    branch: int  # the index of its branch in that state
    source: dict[str, Any]  # its fields as written
    flow: DataFlow
    next: str = ""  # empty if it ends its branch
    retriers: tuple[Retrier, ...] = ()
    catchers: tuple[Catcher, ...] = ()

    @property
    def type(self) -> str:
        """The value of its `Type` field."""
        return type(self).__name__

    @property
    def task_resource(self) -> str:
        """The resource of the task that it runs, or an empty string. The ItemReader of a Map is a task too."""
        return ""

    def successors(self) -> Iterator[str]:
        """Yield the states that can follow it without an error."""
        if self.next:
            yield self.next

    def transitions(self) -> list[Transition]:
        """Return its transitions. Several rules or catchers with the same target are one transition."""
        normal = [Transition(self.name, target) for target in self.successors()]
        caught = [Transition(self.name, catcher.next, is_catch=True) for catcher in self.catchers]
        return list(dict.fromkeys(normal + caught))

    def branches(self) -> tuple[str, ...]:
        """Return the first state of each of its branches."""
        return ()


class Pass(State, frozen=True, kw_only=True):
    """Passes on its input, or a fixed result."""

    result: Expression | None


class Task(State, frozen=True, kw_only=True):
    """Runs a resource. `timeout` and `heartbeat` are in seconds."""

    resource: str
    timeout: Expression | None
    heartbeat: Expression | None

    @property
    def task_resource(self) -> str:
        return self.resource


class ChoiceRule(Struct, frozen=True):
    """An entry of `Choices`."""

    condition: Expression
    next: str
    flow: DataFlow


class Choice(State, frozen=True, kw_only=True):
    """Follows the first rule that matches. `next` is its Default."""

    rules: tuple[ChoiceRule, ...]

    def successors(self) -> Iterator[str]:
        yield from (rule.next for rule in self.rules)
        yield from super().successors()


class Wait(State, frozen=True, kw_only=True):
    """Waits for a number of `seconds`, or `until` a virtual time in µs."""

    seconds: Expression | None
    until: Expression | None


class Succeed(State, frozen=True, kw_only=True):
    """Ends its branch."""


class Fail(State, frozen=True, kw_only=True):
    """Ends its branch with an error."""

    error: Expression | None
    cause: Expression | None


class Parallel(State, frozen=True, kw_only=True):
    """Runs all its branches on the same input."""

    starts: tuple[str, ...]

    def branches(self) -> tuple[str, ...]:
        return self.starts


class ItemReader(Struct, frozen=True):
    """The resource from which a Map reads its items."""

    resource: str
    arguments: Expression | None
    max_items: Expression | None


class ItemBatcher(Struct, frozen=True):
    """The limits by which a Map groups its items, and the input that each batch gets."""

    max_items: Expression | None
    max_bytes: Expression | None
    batch_input: Expression | None


class ResultWriter(Struct, frozen=True):
    """The destination of a Map's results. Without `arguments`, the Map returns them."""

    arguments: Expression | None
    flattens: bool


class Map(State, frozen=True, kw_only=True):
    """Runs one branch for each item of an array."""

    start: str
    items: Expression
    selector: Expression | None
    reader: ItemReader | None
    batcher: ItemBatcher | None
    writer: ResultWriter | None
    max_concurrency: Expression | None
    tolerated_count: Expression | None
    tolerated_percentage: Expression | None
    is_distributed: bool

    @property
    def task_resource(self) -> str:
        return self.reader.resource if self.reader else ""

    def branches(self) -> tuple[str, ...]:
        return (self.start,)


def reverse_postorder(start: str, targets: Callable[[str], Sequence[str]], seen: set[str] | None = None) -> list[str]:
    """Return the states that `start` leads to, in an order in which only loops lead backwards.

    The states in `seen` are left out, and those that are returned are added to it.
    """
    seen = set() if seen is None else seen
    stack = [] if start in seen else [(start, reversed(targets(start)))]
    seen.add(start)
    finished = []
    while stack:
        following = next((target for target in stack[-1][1] if target not in seen), None)
        if following is None:
            finished.append(stack.pop()[0])
        else:
            seen.add(following)
            stack.append((following, reversed(targets(following))))
    return finished[::-1]
