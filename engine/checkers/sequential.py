"""A checker of sequential consistency: all operations, on all keys, fit into one order that preserves each client's
order (Lamport, How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs, 1979).

A linearizable history is sequentially consistent, so the search starts only after linearizability fails. The problem is
NP-complete (Gibbons & Korach 1997), so the search has a budget.
"""

from bisect import bisect_left
from collections.abc import Sequence
from typing import Any

from engine.checkers.checker import Anomaly, Checker
from engine.checkers.linearizable import TOO_MANY_ORDERS, LinearizabilityChecker
from engine.checkers.models import UNKNOWN, Model, depends_on_state
from engine.checkers.operations import Operation

MAX_HISTORY_OPERATIONS = 10_000
EXTRA_STEPS_PER_OPERATION = 16  # added to the budget, because even a direct order takes steps
END_OF_TIME = 1 << 62


class SequentialChecker(Checker):
    """A checker that stores the history and searches it once it is not linearizable."""

    def __init__(self, model: Model, budget: int) -> None:
        self.model = model
        self.budget = budget
        self.linearizability = LinearizabilityChecker(model, budget)
        self.is_linearizable = True
        self.history: list[Operation] = []
        self.next_search_length = 0
        self.last_search_problem = ""

    def on_invoke(self, operation: Operation) -> None:
        if self.is_linearizable:
            self.linearizability.on_invoke(operation)
        if len(self.history) <= MAX_HISTORY_OPERATIONS:  # One extra operation marks the overflow.
            self.history.append(operation)

    def on_complete(self, operation: Operation) -> Anomaly | None:
        if operation.status == "returned":
            self.compared += depends_on_state(self.model, operation.call, operation.argument, operation.result)
        if self.is_linearizable:
            anomaly = self.linearizability.on_complete(operation)
            self.is_linearizable = anomaly is None and not self.linearizability.inconclusive
        if self.is_linearizable or len(self.history) < self.next_search_length:
            return None
        self.next_search_length = len(self.history) * 5 // 4 + 1
        result = self._search()
        if isinstance(result, Anomaly):
            return result
        self.last_search_problem = result
        return None

    @property
    def inconclusive(self) -> str:
        return self.last_search_problem

    def verdict(self) -> Anomaly | str:
        return "" if self.is_linearizable and not self.linearizability.verdict() else self._search()

    def _search(self) -> Anomaly | str:
        """Return the verdict on the stored history. Single keys are searched first, because that is cheaper."""
        if len(self.history) > MAX_HISTORY_OPERATIONS:
            return "there are too many operations"
        keys = sorted({operation.key for operation in self.history})
        histories = [[operation for operation in self.history if operation.key == key] for key in keys]
        if len(histories) > 1:
            histories.append(self.history)
        inconclusive = ""
        for history in histories:
            is_consistent = self._is_consistent(history, END_OF_TIME)
            if is_consistent is None:
                inconclusive = TOO_MANY_ORDERS
            elif not is_consistent:
                return self._first_anomaly(history)
        return inconclusive

    def _first_anomaly(self, history: Sequence[Operation]) -> Anomaly:
        """Find by bisection the first response after which `history` has no valid order."""
        returned = [operation for operation in history if operation.status == "returned"]
        returned.sort(key=lambda operation: operation.returned)

        def is_violated_after(operation: Operation) -> bool:
            return self._is_consistent(history, operation.returned) is False

        first = bisect_left(returned, True, hi=len(returned) - 1, key=is_violated_after)
        return Anomaly(returned[first], "which fits no order that preserves each client's order")

    def _is_consistent(self, history: Sequence[Operation], until: int) -> bool | None:
        """Return whether `history` up to the time `until` (µs) has a valid order, or None if the budget runs out."""
        by_client: dict[int, list[Operation]] = {}
        for operation in history:
            if operation.invoked > until or operation.status == "failed":
                continue
            if operation.status == "returned" and operation.returned <= until:
                by_client.setdefault(operation.client, []).append(operation)
            elif not self.model.only_looks(operation.call, UNKNOWN):
                # A pending update may take effect at any time or never, so it becomes an optional client of its own.
                by_client[-operation.number] = [operation]
        required = sum([client >= 0 for client in by_client])
        clients = [by_client[client] for client in sorted(by_client, reverse=True)]
        return _has_order(clients, required, self.model, self.budget + EXTRA_STEPS_PER_OPERATION * len(history))


def _has_order(clients: Sequence[Sequence[Operation]], required: int, model: Model, budget: int) -> bool | None:
    """Return whether the clients' operations have a valid interleaving, or None after `budget` steps.

    The interleaving must contain all operations of the first `required` clients. The depth-first search tries the
    operation that returned earliest first.
    """
    keys = sorted({operation.key for operations in clients for operation in operations})
    key_indices = {key: index for index, key in enumerate(keys)}
    lengths = tuple([len(operations) for operations in clients])
    stack: list[tuple[tuple[int, ...], tuple[Any, ...]]] = [((0,) * len(clients), (model.initial,) * len(keys))]
    seen = set(stack)
    while stack:
        budget -= 1
        if budget < 0:
            return None
        start_positions, states = stack.pop()
        positions = list(start_positions)
        moves: list[tuple[int, int, tuple[Any, ...]]] = []
        took_read = True
        while took_read:  # Take each read as soon as its result matches the state.
            took_read = False
            moves = []
            for client, operations in enumerate(clients):
                while positions[client] < lengths[client]:
                    operation = operations[positions[client]]
                    index = key_indices[operation.key]
                    state, result = model.apply(states[index], operation.call, operation.argument)
                    if result != operation.result and operation.result is not UNKNOWN:
                        break
                    if not model.only_looks(operation.call, operation.result):
                        moves.append((-operation.returned, client, (*states[:index], state, *states[index + 1 :])))
                        break
                    positions[client] += 1
                    took_read = True
        if tuple(positions[:required]) == lengths[:required]:
            return True
        for _, client, new_states in sorted(moves, key=lambda move: move[0]):
            config = (*positions[:client], positions[client] + 1, *positions[client + 1 :]), new_states
            if config not in seen:
                seen.add(config)
                stack.append(config)
    return False
