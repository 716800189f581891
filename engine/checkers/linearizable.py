"""An online linearizability checker.

For each key, the checker keeps only the configurations that are possible now: a state of the model, and the pending
operations that have already taken effect in it. Each response eliminates the configurations in which the operation
cannot have had its result (`linearization_search.py`). If none is left, the history is not linearizable.
"""

from engine.checkers.checker import Anomaly, Checker
from engine.checkers.linearization_search import (
    ORDER_LENGTH,
    ActiveOperation,
    BudgetExceededError,
    Configs,
    LinearizationSearch,
    without_dominated,
)
from engine.checkers.models import Model, depends_on_state
from engine.checkers.operations import Operation

PRUNE_ABOVE_CONFIGS = 8  # Pruning fewer costs more than it saves.
MAX_BACKLOG_STEPS = 1024  # invocations and responses that may wait for the result of a pending operation
FIRST_LOOK_AHEAD_STEPS = 16  # backlog length at which it is first checked without waiting for those results
TOO_MANY_ORDERS = "too many orders are possible"


class KeyHistory:
    """The possible configurations of one key.

    The search is much cheaper when all results are known. Invocations and responses therefore wait in `backlog` until
    the operations that overlap them have returned.
    """

    __slots__ = (
        "abandoned",
        "active",
        "awaited",
        "backlog",
        "bits",
        "budget",
        "configs",
        "inconclusive",
        "model",
        "next_look_ahead",
        "start_times",
        "time",
    )

    def __init__(self, model: Model, budget: int) -> None:
        self.model = model
        self.budget = budget
        self.configs: Configs = {(model.initial, 0, 0): ((), ())}  # empty once the budget has been exceeded
        self.active: dict[int, ActiveOperation] = {}  # by bit
        self.bits: dict[int, int] = {}  # the bit of each active operation, by operation number
        self.start_times: dict[int, int] = {}  # of active calls in `Model.floats`, by operation number
        self.awaited: dict[int, Operation] = {}  # active operations whose result is not known yet
        self.backlog: list[tuple[Operation, bool]] = []  # True for a response, False for an invocation
        self.abandoned: set[int] = set()  # operations whose result the checker stopped waiting for
        self.next_look_ahead = FIRST_LOOK_AHEAD_STEPS
        self.time = 0  # logical: counts invocations and responses
        self.inconclusive = ""  # why there is no verdict

    def on_invoke(self, operation: Operation) -> None:
        """Record the start of `operation`."""
        if not self.configs:
            return
        if self.backlog:
            self.backlog.append((operation, False))
        else:
            self._activate_operation(operation)

    def on_complete(self, operation: Operation) -> Anomaly | None:
        """Record that `operation` returned, failed or was abandoned. Return the anomaly that this reveals, if any."""
        if not self.configs:
            return None
        if operation.number in self.abandoned:  # The others are still checked, as if this one had never returned.
            self.abandoned.remove(operation.number)
            if operation.status != "lost":
                self.inconclusive = "a response arrived too late to be checked"
            return None
        if self.awaited.pop(operation.number, None) is not None:
            self._record_outcome(operation)
        if operation.status == "returned":
            self.backlog.append((operation, True))
        try:
            return self._process_backlog()
        except BudgetExceededError:
            self.inconclusive = TOO_MANY_ORDERS
            for collection in (self.configs, self.active, self.bits, self.awaited, self.backlog):
                collection.clear()
            return None

    def look_ahead(self) -> Anomaly | None:
        """Check the backlog without changing any state, allowing any result for pending operations.

        Raise BudgetExceededError if the search takes too many steps.
        """
        if not self.backlog:
            return None
        saved = {name: getattr(self, name) for name in ("configs", "time")}
        saved |= {name: dict(getattr(self, name)) for name in ("active", "bits", "start_times", "awaited")}
        try:
            for operation, is_response in self.backlog:
                if not is_response:
                    self._activate_operation(operation)
                elif anomaly := self._linearize(operation):
                    return anomaly
            return None
        finally:
            for name, value in saved.items():
                setattr(self, name, value)

    def _process_backlog(self) -> Anomaly | None:
        """Check the backlog up to the first response that overlaps an operation whose result is not known yet."""
        backlog = self.backlog
        processed = 0
        for operation, is_response in backlog:
            if not is_response:
                self._activate_operation(operation)
            elif self.awaited:
                break
            elif anomaly := self._linearize(operation):
                return anomaly
            processed += 1
        del backlog[:processed]
        if len(backlog) > MAX_BACKLOG_STEPS:
            self.abandoned.update(self.awaited)
            for operation in self.awaited.values():
                self._abandon_operation(operation)
            self.awaited = {}
            return self._process_backlog()
        if len(backlog) < self.next_look_ahead:
            if not backlog:
                self.next_look_ahead = FIRST_LOOK_AHEAD_STEPS
            return None
        self.next_look_ahead = 2 * len(backlog)
        try:
            return self.look_ahead()
        except BudgetExceededError:  # There will be fewer orders once the results are known.
            return None

    def _activate_operation(self, operation: Operation) -> None:
        """Assign a bit to `operation`, which may take effect from now on."""
        if operation.status == "failed":
            return
        self.time += 1
        bit = 1
        while bit in self.active:
            bit <<= 1
        self.bits[operation.number] = bit
        self._store_active_operation(bit, operation)
        if operation.status == "open":
            self.awaited[operation.number] = operation
        elif operation.status == "lost":
            self._abandon_operation(operation)
        if operation.call in self.model.floats:
            self.start_times[operation.number] = self.time
            self.configs = {
                (self.model.begins(state, operation.argument, self.time), done | bit, covered): order
                for (state, done, covered), order in self.configs.items()
            }

    def _store_active_operation(self, bit: int, operation: Operation) -> None:
        is_read_only = self.model.only_looks(operation.call, operation.result)
        self.active[bit] = (bit, operation.call, operation.argument, operation.result, is_read_only, operation.number)

    def _record_outcome(self, operation: Operation) -> None:
        """Update an active operation that has just returned, failed or been abandoned."""
        if operation.status == "returned":
            self._store_active_operation(self.bits[operation.number], operation)
        elif operation.status == "lost":
            self._abandon_operation(operation)
        else:
            self._deactivate_operation(operation.number, 0)

    def _abandon_operation(self, operation: Operation) -> None:
        """Drop an abandoned read. An abandoned update stays active, because it may take effect at any later time."""
        if self.model.only_looks(operation.call, operation.result):
            self._deactivate_operation(operation.number, 0)

    def _deactivate_operation(self, number: int, end_time: int) -> None:
        """Remove operation `number` from all configurations. `end_time` is 0 if it never took effect."""
        bit = self.bits.pop(number)
        del self.active[bit]
        start_time = self.start_times.pop(number, 0)
        mask = ~bit
        self.configs = {
            (self.model.ends(state, start_time, end_time) if start_time else state, done & mask, covered & mask): order
            for (state, done, covered), order in self.configs.items()
        }

    def _linearize(self, operation: Operation) -> Anomaly | None:
        """Keep the configurations in which `operation` has had its result. Return an anomaly if there are none."""
        number = operation.number
        bit = self.bits[number]
        if number in self.start_times or not all(done & bit for _, done, _ in self.configs):
            configs = LinearizationSearch(self.model, self.active, bit, self.budget).successors(self.configs)
            if not configs:
                order = max([before + since for before, since in self.configs.values()], key=len)
                return Anomaly(operation, "which no valid order explains", order[-ORDER_LENGTH:])
            self.configs = without_dominated(configs, self.active) if len(configs) > PRUNE_ABOVE_CONFIGS else configs
        self.time += 1
        self._deactivate_operation(number, self.time)
        return None


class LinearizabilityChecker(Checker):
    """A checker that treats each key separately: a history is linearizable if each key's is (Herlihy & Wing 1990)."""

    def __init__(self, model: Model, budget: int) -> None:
        self.model = model
        self.budget = budget
        self.keys: dict[str, KeyHistory] = {}

    def on_invoke(self, operation: Operation) -> None:
        history = self.keys.get(operation.key)
        if history is None:
            history = self.keys[operation.key] = KeyHistory(self.model, self.budget)
        history.on_invoke(operation)

    def on_complete(self, operation: Operation) -> Anomaly | None:
        if operation.status == "returned":
            self.compared += depends_on_state(self.model, operation.call, operation.argument, operation.result)
        return self.keys[operation.key].on_complete(operation)

    def verdict(self) -> Anomaly | str:
        inconclusive = self.inconclusive
        for history in self.keys.values():
            try:
                if anomaly := history.look_ahead():
                    return anomaly
            except BudgetExceededError:
                inconclusive = TOO_MANY_ORDERS
        return inconclusive

    @property
    def inconclusive(self) -> str:
        """The reason why some key has no verdict, or an empty string."""
        return next((history.inconclusive for history in self.keys.values() if history.inconclusive), "")
