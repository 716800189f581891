"""Hunting on the cores of this machine, within a budget; and what is found, as a recording that opens where it breaks.

The first rounds are hunted by this process alone: most of what can be found quickly is, before others had begun.
"""

from __future__ import annotations

import math
import signal
import time
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ProcessPoolExecutor
from contextlib import closing
from multiprocessing import get_context
from typing import Any

from msgspec import Struct

from app.recordings.recorder import Recorder
from app.stuck import unstuck
from app.travel.history import History
from engine.commands.selection import suggest
from engine.errors import ScenarioError
from engine.hunt.faults import KINDS
from engine.hunt.hunter import Hunter
from engine.hunt.portfolio import Ground, Plan
from engine.hunt.shrinking import Shrinker
from engine.hunt.trial import RAISED, Break, Outcome
from scenarios.launch import launch, read_script
from scenarios.registry import find
from scenarios.sides import SideBySide

ALONE = 2  # rounds before other processes help
AHEAD = 4  # plans that each of them is given at once


class Quarry(Struct, frozen=True):
    """What is hunted: the scenario by its name or file, and all that decides how."""

    scenario: str
    params: Mapping[str, Any] = {}
    seed: int = 0
    invariant: str = ""
    faults: tuple[str, ...] = ()
    liars: int | None = None

    def ground(self) -> Ground:
        """Where it is hunted. Raises ScenarioError or ParameterError for what is not right."""
        kind = find(self.scenario)
        if issubclass(kind, SideBySide):
            raise ScenarioError(f"{kind.name} is several runs; hunt in each of its scenarios by itself")
        _check(self.invariant, [RAISED, *(one.name for one in kind.invariants)], f"{kind.name} has no invariant")
        for one in self.faults:
            _check(one, [*KINDS, *(spec.name for spec in kind.commands)], "there is no kind of fault")
        return Ground(
            kind, self.params, self.seed, faults=self.faults, liars=self.liars, invariant=self.invariant
        )  # fmt: skip


def _check(name: str, known: Sequence[str], none: str) -> None:
    if name and name not in known:
        hint = suggest(name, known) or f"; there is {', '.join(known)}"
        raise ScenarioError(f"{none} {name!r}{hint}")


class Budget(Struct, frozen=True):
    """How long is hunted: so many seconds, or so many runs."""

    seconds: float = math.inf
    runs: float = math.inf


class Hunt:
    """One hunt, which tells `watch` how far it is, and ends when that says so. By runs, the same quarry and budget give
    the same find, however many `jobs` there are."""

    def __init__(self, quarry: Quarry, budget: Budget, jobs: int, watch: Callable[[Hunt], bool]) -> None:
        self._quarry, self._budget, self._jobs, self._watch = quarry, budget, jobs, watch
        self._began = time.monotonic()
        self.ground = quarry.ground()
        self.hunter = Hunter(self.ground)
        self.latest: Outcome | None = None
        """What came of the latest trial, until something is found."""
        self.shrinker: Shrinker | None = None
        self.is_interrupted = False

    @property
    def progress(self) -> float:
        """How much of the budget is used up, 0 to 1."""
        return max((time.monotonic() - self._began) / self._budget.seconds, self.hunter.runs / self._budget.runs)

    def run(self) -> Outcome | None:
        """Hunt until something is found, which is shrunk then, or until the budget is used up."""
        with closing(self._outcomes()) as outcomes:
            for outcome in outcomes:
                self.latest = outcome
                self.hunter.learn(outcome)
                if self.hunter.found is not None or self.progress >= 1 or not self._goes_on():
                    break
        if self.hunter.found is None:
            return None
        ground = self.ground.where(self.hunter.found.schedule)
        self.shrinker = Shrinker(ground, self.hunter.found, self._goes_on)
        with unstuck(ground.progress):
            return self.shrinker.shrink()

    def _goes_on(self) -> bool:
        self.is_interrupted = self.is_interrupted or not self._watch(self)
        return not self.is_interrupted

    def _outcomes(self) -> Generator[Outcome, None, None]:
        """What comes of each trial, in the order of the plans."""
        for _ in range(ALONE) if self._jobs > 1 else iter(int, 1):
            for plan in self.hunter.plan():
                yield from _attempt(self.ground, plan)
        with ProcessPoolExecutor(self._jobs, get_context("spawn"), _begin, (self._quarry,)) as pool:
            try:
                while True:
                    yield from _in_order(pool, self.hunter.plan(), AHEAD * self._jobs)
            finally:
                pool.shutdown(wait=False, cancel_futures=True)


def _in_order(pool: ProcessPoolExecutor, plans: Iterable[Plan], ahead: int) -> Iterator[Outcome]:
    """What comes of plans elsewhere; only some of them are given away at a time, so that an end does not take long."""
    waiting: deque[Future[list[Outcome]]] = deque()
    for plan in plans:
        waiting.append(pool.submit(_attempt_here, plan))
        if len(waiting) >= ahead:
            yield from waiting.popleft().result()
    while waiting:
        yield from waiting.popleft().result()


def _attempt(ground: Ground, plan: Plan) -> list[Outcome]:
    with unstuck(ground.progress):
        return ground.attempt(plan)


_GROUND: list[Ground] = []  # of a process that helps


def _begin(quarry: Quarry) -> None:
    """Make a process ready to help. Ctrl+C is for the one that it helps."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    _GROUND.append(quarry.ground())


def _attempt_here(plan: Plan) -> list[Outcome]:
    return _attempt(_GROUND[0], plan)


def record(outcome: Outcome, scenario: str, file: str, *, force: bool = False) -> str:
    """Write the recording of a find, whose last event is the break; gives the digest there."""
    broken, schedule = outcome.broken, outcome.schedule
    assert isinstance(broken, Break)
    kind = find(scenario)
    params = {name: str(value) for name, value in schedule.params.items()}
    sim = launch(kind, params, schedule.seed, read_script("\n".join(outcome.script), kind))
    history = History(sim, time.perf_counter)
    with Recorder.opened(file, history, scenario, params, force=force, found=broken.invariant) as recorder:
        while sim.events < broken.event and history.go_on(broken.time, min(1_000, broken.event - sim.events)):
            recorder.note()
        history.go_on(broken.time, broken.event - sim.events)
    return sim.digest
