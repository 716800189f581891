"""The search for the linearization point of an operation that has returned, among the concurrent operations.

This is the algorithm of Wing & Gong (Testing and Verifying Concurrent Objects, 1993) with Lowe's memoization (Testing
for Linearizability, 2017): orders that reach the same state with the same set of operations are explored once.

Concurrent writes would still make it try every subset. But a blind write erases the previous state. Another write that
was pending at that point, and any reads of it, can be inserted just before the blind write later, when one of them
returns. Such operations are called *covered*. As a result, no order needs more than one new write.
"""

from collections.abc import Mapping
from typing import Any

from engine.checkers.models import UNKNOWN, Model

ORDER_LENGTH = 16  # operations whose order is kept for counterexamples
MAX_COMPARISONS = 64  # per configuration when pruning; more would cost more than they save
ALL_BITS = -1

Config = tuple[Any, int, int]  # a state, and bit masks of the active operations that are done and that are covered
Order = tuple[tuple[int, ...], tuple[int, ...]]  # recent operation numbers: before the last write, and from it on
Configs = dict[Config, Order]
ActiveOperation = tuple[int, str, Any, Any, bool, int]  # bit, call, argument, result, is read-only, number


class BudgetExceededError(Exception):
    """The search needs more steps than its budget allows."""


class LinearizationSearch:
    """A search for the operation `active[bit]`. It raises BudgetExceededError after `budget` steps."""

    __slots__ = ("active_bits", "bit", "budget", "is_floating", "outcomes", "reads", "updates", "writes")

    def __init__(self, model: Model, active: Mapping[int, ActiveOperation], bit: int, budget: int) -> None:
        self.outcomes = model.outcomes
        self.bit = bit
        self.budget = budget
        self.active_bits = sum(active)
        self.reads: list[ActiveOperation] = []
        self.updates: list[ActiveOperation] = []  # their effect depends on the state
        self.writes: list[ActiveOperation] = []  # blind writes
        for operation in active.values():
            _, call, _, result, is_read_only, _ = operation
            if not is_read_only:
                (self.writes if call in model.overwrites else self.updates).append(operation)
            elif result is not UNKNOWN:
                self.reads.append(operation)
        target = active[bit]
        target_call = target[1]
        self.is_floating = target_call in model.floats
        if target_call in model.overwrites:
            self.writes = [target]
        else:
            self.writes = [write for write in self.writes if self._can_lead_to(target, state=write[2])]

    def successors(self, configs: Configs) -> Configs:
        """Return the configurations that are reachable from `configs` and in which the operation has taken effect."""
        bit = self.bit
        successors: Configs = {}
        after_write: Configs = {}
        for config, order in self._explore(configs, ALL_BITS, bit).items():
            state, done, covered = config
            if done & bit:
                successors[config] = order
                continue
            before, since = order
            for write_bit, _, value, _, _, number in self.writes:
                if done & write_bit:
                    continue
                after_write[value, done | write_bit, self.active_bits] = (before + since)[-ORDER_LENGTH:], (number,)
                if covered & write_bit and covered & bit:
                    inserted = self._explore({(value, done | write_bit, 0): ((), (number,))}, covered, 0)
                    for (_, inserted_done, _), (_, inserted_order) in inserted.items():
                        if inserted_done & bit:
                            successors[state, inserted_done, covered] = (before + inserted_order)[-ORDER_LENGTH:], since
        for config, order in self._explore(after_write, ALL_BITS, bit).items():
            if config[1] & bit:
                successors[config] = order
        return successors

    def _can_lead_to(self, target: ActiveOperation, state: Any) -> bool:
        """Return whether `target` can take effect in `state`, or an active update can change `state`."""
        return bool(self.outcomes(state, *target[1:4])) or any(
            new_state != state for update in self.updates for new_state in self.outcomes(state, *update[1:4])
        )

    def _explore(self, starts: Configs, allowed: int, goal: int) -> Configs:
        """Return the configurations that the reads and updates in the mask `allowed` reach from `starts`.

        A branch ends as soon as the operation with the bit `goal` has taken effect.
        """
        if not (starts and (self.reads or self.updates)):
            return starts
        outcomes = self.outcomes
        queue = list(starts.items())
        seen = set(starts)
        reached: Configs = {}
        for (state, done, covered), (before, since) in queue:  # The queue grows during the loop.
            self.budget -= 1
            if self.budget < 0:
                raise BudgetExceededError
            remaining = allowed & ~done
            for bit, call, argument, result, _, number in self.reads:  # Taking a read early excludes no order.
                if remaining & bit and outcomes(state, call, argument, result):
                    done |= bit
                    since = (*since[-ORDER_LENGTH:], number)
            reached[state, done, covered] = before, since
            # A read may have to follow another update and still precede the end of a floating call.
            if done & goal and not (self.is_floating and any(not done & read[0] for read in self.reads)):
                continue
            for bit, call, argument, result, _, number in self.updates:
                if not remaining & bit:
                    continue
                for new_state in outcomes(state, call, argument, result):
                    config = new_state, done | bit, covered
                    if config not in seen and (result is not UNKNOWN or new_state != state):
                        seen.add(config)
                        queue.append((config, (before, (*since[-ORDER_LENGTH:], number))))
        return reached


def without_dominated(configs: Configs, active: Mapping[int, ActiveOperation]) -> Configs:
    """Return `configs` without those that allow only continuations which another one also allows.

    A configuration allows more if more reads are done, more operations are covered, and fewer of the operations that
    need never take effect are used up.
    """
    reads = sum([bit for bit, operation in active.items() if operation[4]])
    optional = sum([bit for bit, operation in active.items() if operation[3] is UNKNOWN])
    required = ~(reads | optional)
    width = sum(active).bit_length()
    groups: dict[tuple[Any, int], dict[int, Config]] = {}
    for config in configs:
        state, done, covered = config
        advantages = covered << width | done & reads | ~done & optional
        groups.setdefault((state, done & required), {})[advantages] = config
    pruned: Configs = {}
    for group in groups.values():
        maximal: list[int] = []
        for advantages in sorted(group, reverse=True):
            if all(advantages & ~other for other in maximal[:MAX_COMPARISONS]):
                maximal.append(advantages)
                pruned[group[advantages]] = configs[group[advantages]]
    return pruned
