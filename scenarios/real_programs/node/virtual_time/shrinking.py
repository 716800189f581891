"""Minimizes a failed test of a program: its faults, and also its nodes and its requests."""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from engine.base.duration import MILLISECOND, SECOND, ceil_div, seconds
from engine.base.numbers import MAX_SEED
from engine.declarations.params import read_params
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.shrinking import Shrinker
from scenarios.real_programs.node.virtual_time.params import VirtualTimeParams

TIME_GRID = 100 * MILLISECOND
SEEDS_PER_CHANGE = 3  # A smaller test has other requests, so it may need another seed.


class NodeShrinker(Shrinker):
    """A run of a program costs far more than one of a built-in scenario, so this tries fewer of them."""

    max_trials = 200
    max_refinement_trials = 0
    retry_seeds = 3

    def _simplify_settings(self) -> None:
        assert self.best.violation is not None
        if self.best.violation.invariant == "available":  # A shorter test would fail for that reason alone.
            return
        for smaller_tests in (self._earlier, self._shorter, self._with_fewer_nodes, self._with_fewer_requests):
            while any(map(self._try_with_seeds, smaller_tests())):
                pass
        if self._params.clients > 1 and not self._params.concurrency:
            self._try_with_seeds(self._with_params(clients=1))

    @property
    def _params(self) -> VirtualTimeParams:
        params: VirtualTimeParams = read_params(VirtualTimeParams, self.best.schedule.params)
        return params

    def _with_params(self, **changes: Any) -> Schedule:
        return replace(self.best.schedule, params={**self.best.schedule.params, **changes})

    def _try_with_seeds(self, schedule: Schedule) -> bool:
        seeds = [(schedule.seed + offset) % (MAX_SEED + 1) for offset in range(SEEDS_PER_CHANGE)]
        return any(self._try_schedule(replace(schedule, seed=seed)) for seed in seeds)

    def _earlier(self) -> Iterator[Schedule]:
        """Yield the test without all, or half, of the time before its first fault."""
        time_limit = round(self._params.time_limit * SECOND)
        first = min((fault.at for fault in self._faults), default=0)
        for shift in (_round_down(first), _round_down(first // 2)):
            if 0 < shift < time_limit:
                yield replace(
                    self._with_params(time_limit=seconds(time_limit - shift)),
                    faults=tuple([Fault(fault.at - shift, fault.text) for fault in self._faults]),
                    repair_at=self.best.schedule.repair_at - shift,
                )

    def _shorter(self) -> Iterator[Schedule]:
        """Yield the test with a time limit just after its violation, or with a half or three quarters of its own."""
        assert self.best.violation is not None
        time_limit = round(self._params.time_limit * SECOND)
        after_violation = ceil_div(self.best.violation.time, TIME_GRID) * TIME_GRID
        for shorter in (after_violation, _round_down(time_limit // 2), _round_down(time_limit * 3 // 4)):
            if 0 < shorter < time_limit:
                faults = tuple([fault for fault in self._faults if fault.at < shorter])
                yield replace(self._with_params(time_limit=seconds(shorter)), faults=faults)

    def _with_fewer_requests(self) -> Iterator[Schedule]:
        params = self._params
        if params.rate >= 2 and params.rate * params.time_limit >= 2:
            yield self._with_params(rate=params.rate // 2)

    def _with_fewer_nodes(self) -> Iterator[Schedule]:
        """Yield smaller clusters, with the first nodes or with those that the faults name first."""
        names = self._params.node_names
        named = [word for fault in self._faults for word in re.split("[ ,]", fault.text) if word in names]
        preferred = list(dict.fromkeys([*named, *names]))
        for count in sorted({1, 2, 3, len(names) // 2, len(names) - 1} & set(range(1, len(names)))):
            own_names = {"node_ids": ",".join(names[:count])} if self._params.node_ids else {}
            smaller = self._with_params(nodes=count, **own_names)
            for kept in (names[:count], sorted(preferred[:count], key=names.index)):
                yield replace(smaller, faults=tuple(_for_kept_nodes(self._faults, names, kept)))


def _round_down(time: int) -> int:
    return time - time % TIME_GRID


def _for_kept_nodes(faults: Sequence[Fault], names: Sequence[str], kept: Sequence[str]) -> Iterator[Fault]:
    """Yield `faults` for a cluster in which the `kept` nodes have the first `names`. Omit those that need others."""
    new_names = dict.fromkeys(names, "") | dict(zip(kept, names, strict=False))
    for fault in faults:
        words = [
            ",".join(filter(None, [new_names.get(name, name) for name in word.split(",")]))
            for word in fault.text.split()
        ]
        if all(words):
            yield Fault(fault.at, " ".join(words))
