"""The history of client operations, which the consistency checkers read.

    class Client(Agent):
        durable = ("operation",)

        def send_request(self):
            self.operation = self.ctx.invoked("write", "x", 5)     # once, not at each retry
            self.ctx.send(...)

        def on_response(self, sender, response):
            self.ctx.returned(self.operation, response.result)     # only the first response counts

A client that stops waiting calls `ctx.gave_up(operation)`: the operation may have taken effect, or may still do so. If
it certainly never will, the client calls `ctx.failed(operation)`. Make the operation's number durable if the client
retries after a crash. Otherwise the operation stays open, which is also correct.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal

from msgspec import Struct

from engine.base.errors import ScenarioError
from engine.checkers.models import UNKNOWN, UnknownOperationError, check_operation_name
from engine.declarations.exceptions import SCENARIO_ERRORS, exception_detail

if TYPE_CHECKING:
    from engine.checkers.checker import Anomaly, Checker
    from engine.simulation import Simulation

RECENT_OPERATIONS = 128  # kept for counterexamples
COUNTEREXAMPLE_OPERATIONS = 9

Status = Literal["open", "returned", "failed", "lost"]
Verdict = tuple[bool | None, str]

_CALLS_WITHOUT_RESULT = frozenset({"write", "add", "remove", "put", "receive", "may-receive"})


class Operation(Struct):
    """A client operation. Times are µs of true time; `invoked_event` and `returned_event` are trace indices."""

    number: int
    client: int
    call: str  # the model's name for it: read, write, cas …
    key: str = ""
    argument: Any = None
    invoked: int = 0
    invoked_event: int = 0
    result: Any = UNKNOWN
    returned: int = -1  # −1 unless it has returned
    returned_event: int = -1
    version: int | None = None  # the version that it wrote or read, if the service reports one
    status: Status = "open"

    def __str__(self) -> str:
        """Return the call and its result, as in `write x 5` or `read x → 5`."""
        argument = "" if self.argument is None else _format_value(self.argument)
        call = " ".join(f"{self.call} {self.key} {argument}".split())
        if self.result is UNKNOWN or (self.result is None and self.call in _CALLS_WITHOUT_RESULT):
            return call
        result = _format_value(self.result)
        return f"{call} → {result}" if result else call


def _format_value(value: Any) -> str:
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "yes" if value else "no"
    return " ".join(map(_format_value, value)) if isinstance(value, tuple) else str(value)


class Counterexample(Struct, frozen=True):
    """The first violation of a guarantee, with the most recent operations on the same key."""

    anomaly: Anomaly
    operations: tuple[Operation, ...]


class Operations:
    """The client operations of one run. Each checker keeps the completed operations that it still needs."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.count = 0
        self.open: dict[int, Operation] = {}
        guarantees = {spec.name: spec.guarantee for spec in sim.scenario.invariants if spec.guarantee is not None}
        self.checkers: dict[str, Checker] = {name: one.new_checker() for name, one in guarantees.items()}
        self._models = [one.model for one in guarantees.values() if one.has_model]
        self._valid_calls: set[str] = set()  # the names that `_models` have accepted
        self.completed: int | None = 0 if self.checkers else None
        """The number of operations that have returned a result, or None if the scenario has recorded none."""
        self.evaluation_error = ""
        """The first operation in which an expression of the user's input failed, and why. It violates no invariant."""
        self._open_unchecked: set[int] = set()  # replaces `open` if there is no checker
        self.recent: list[Operation] = []
        self.counterexamples: dict[str, Counterexample] = {}
        self._cached_verdicts: dict[str, tuple[tuple[int, ...], Verdict]] = {}

    def invoked(self, client: int, call: str, key: str = "", argument: Any = None) -> int:
        """Record that `client` starts an operation, and return the operation's number.

        Raise ScenarioError if the checkers have no operation `call`.
        """
        if self.checkers and call not in self._valid_calls:
            try:
                check_operation_name(self._models, call, argument)
            except UnknownOperationError as error:
                raise ScenarioError(f"ctx.invoked: {error}") from None
            self._valid_calls.add(call)
        self.count += 1
        if self.checkers:
            calendar = self._sim.calendar
            operation = Operation(self.count, client, call, key, argument, calendar.now, calendar.index)
            self.open[self.count] = operation
            self.recent.append(operation)
            if len(self.recent) > 2 * RECENT_OPERATIONS:
                del self.recent[:RECENT_OPERATIONS]
            for name, checker in self.checkers.items():
                if name not in self.counterexamples:
                    checker.on_invoke(operation)
        else:
            self._open_unchecked.add(self.count)
            self.count_completed(0)
        return self.count

    def count_completed(self, count: int) -> None:
        """Add `count` to the operations that have returned. A scenario that keeps its own history calls this."""
        self.completed = (self.completed or 0) + count

    def count_open(self) -> int:
        """Return the number of operations that clients still wait for."""
        return len(self.open) + len(self._open_unchecked)

    def returned(self, number: int, result: Any = None, version: int | None = None) -> None:
        """Record the result of operation `number`. Later results of the same operation are ignored."""
        operation = self.open.get(number)
        if operation is not None:
            operation.result = result
            operation.version = version
            operation.returned = self._sim.calendar.now
            operation.returned_event = self._sim.calendar.index
            self.count_completed(1)
            self._complete_operation(operation, "returned")
        elif number in self._open_unchecked:
            self._open_unchecked.remove(number)
            self.count_completed(1)

    def failed(self, number: int) -> None:
        """Record that operation `number` had no effect and never will."""
        self._open_unchecked.discard(number)
        if number in self.open:
            self._complete_operation(self.open[number], "failed")

    def gave_up(self, number: int) -> None:
        """Record that the client abandoned operation `number`, which may still take effect."""
        self._open_unchecked.discard(number)
        if number in self.open:
            self._complete_operation(self.open[number], "lost")

    def _complete_operation(self, operation: Operation, status: Status) -> None:
        del self.open[operation.number]
        operation.status = status
        for name, checker in self.checkers.items():
            if name not in self.counterexamples and (anomaly := checker.on_complete(operation)):
                self.counterexamples[name] = Counterexample(anomaly, self._operations_around(anomaly.operation))
                self._sim.invariant_checker.record_violation(name, anomaly.describe(self._sim.name_of))

    def _operations_around(self, invalid: Operation) -> tuple[Operation, ...]:
        """Return `invalid` and the most recent operations on its key.

        Operations that returned before it started get at least half of the places, because it contradicts them.
        """
        same_key = [other for other in self.recent if other.key == invalid.key and other.number != invalid.number]
        earlier = [other for other in same_key if 0 <= other.returned <= invalid.invoked]
        concurrent = [other for other in same_key if other.invoked <= invalid.returned and other not in earlier]
        shown = [*earlier, *concurrent[-(COUNTEREXAMPLE_OPERATIONS // 2) :], invalid][-COUNTEREXAMPLE_OPERATIONS:]
        return tuple(sorted(shown, key=lambda operation: operation.number))

    def verdict(self, name: str) -> Verdict:
        """Return whether the guarantee `name` holds so far (None if inconclusive), and the reason if it does not."""
        history_version = self._sim.restores, self.count, len(self.open)
        cached = self._cached_verdicts.get(name)
        if cached is None or cached[0] != history_version:  # Panes ask many times a second.
            cached = self._cached_verdicts[name] = history_version, self._check_guarantee(name)
        return cached[1]

    def _check_guarantee(self, name: str) -> Verdict:
        try:
            result = self.checkers[name].verdict()
        except SCENARIO_ERRORS as error:  # from the user's model
            return False, exception_detail(error)
        if not isinstance(result, str):
            return False, f"broken: {result.describe(self._sim.name_of)}"
        return (None, f"inconclusive: {result}") if result else (True, "")

    def state(self) -> dict[str, Any]:
        """Return the history and the checkers as plain data for a checkpoint."""
        return {
            "count": self.count,
            "completed": self.completed,
            "evaluation error": self.evaluation_error,
            "open": self.open,
            "open unchecked": sorted(self._open_unchecked),
            "checkers": self.checkers,
            "recent": self.recent,
            "counterexamples": self.counterexamples,
        }

    def load(self, state: dict[str, Any]) -> None:
        """Restore the history and the checkers from a checkpoint."""
        self.count = state["count"]
        self.completed = state["completed"]
        self.evaluation_error = state["evaluation error"]
        self.open = state["open"]
        self._open_unchecked = set(state["open unchecked"])
        self.checkers = state["checkers"]
        self.recent = state["recent"]
        self.counterexamples = state["counterexamples"]
