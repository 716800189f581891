"""Measures the linearizability check on histories of a register with several busy clients."""

import statistics
from random import Random

from engine.checkers.checker import check_history
from engine.checkers.linearizable import LinearizabilityChecker
from engine.checkers.models import Register
from engine.checkers.operations import Operation
from tests.benchmarks.figures import Figure, cpu_seconds

CLIENTS, CROWD = 5, 50
SIZES = (1_000, 10_000)  # operations
BUDGET = 20_000


def history(operations: int, keys: int, seed: int = 1, clients: int = CLIENTS) -> list[Operation]:
    """Return a linearizable history of reads, writes and compare-and-sets by clients that barely pause."""
    draws = Random(seed)
    free = [draws.randrange(1000) for _ in range(clients)]
    moments = []
    for number in range(operations):
        client = free.index(min(free))
        invoked = free[client]
        returned = invoked + draws.randrange(500, 1500)
        free[client] = returned + draws.randrange(1, 200)
        call = draws.choice(["read", "read", "read", "read", "read", "write", "write", "write", "write", "cas"])
        argument = {"read": None, "write": number, "cas": (number - 1, number)}[call]
        key = str(draws.randrange(keys))
        one = Operation(
            number, client, call, key, argument, invoked, invoked, None, returned, returned, None, "returned"
        )
        moments.append((draws.randrange(invoked, returned), one))
    model, states = Register(), dict[str, object]()
    for _, one in sorted(moments, key=lambda moment: (moment[0], moment[1].number)):
        states[one.key], one.result = model.apply(states.get(one.key), one.call, one.argument)
    return [one for _, one in moments]


def measure(sizes: tuple[int, ...] = SIZES, repetitions: int = 7) -> list[Figure]:
    """Return the CPU ms to check histories of several lengths, on ten keys and all on one."""
    figures = []
    for operations in sizes:
        for keys, where in ((10, "on 10 keys"), (1, "all on one key")):
            found = history(operations, keys)
            taken = [cpu_seconds(lambda found=found: _assert_linearizable(found)) for _ in range(repetitions)]
            name = f"{operations:,} operations of {CLIENTS} clients, {where}"
            figures.append(Figure(name, 1000 * statistics.median(taken), "ms"))
    crowded = history(min(sizes), 3, clients=CROWD)
    name = f"{min(sizes):,} operations of {CROWD} clients, on 3 keys"
    return [*figures, Figure(name, 1000 * cpu_seconds(lambda: _assert_linearizable(crowded)), "ms")]


def _assert_linearizable(found: list[Operation]) -> None:
    verdict = check_history(LinearizabilityChecker(Register(), BUDGET), found)
    assert verdict == "", verdict
