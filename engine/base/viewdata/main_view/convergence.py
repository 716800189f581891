"""The data of a view of replicas that accept updates independently and merge them."""

from __future__ import annotations

from msgspec import Struct

from engine.base.tone import Health
from engine.base.viewdata.main_view.part import MainViewPart


class ConvergenceRow(Struct, frozen=True):
    """A replica's value and vector clock. Its `name` is also its selection key."""

    name: str
    agent: int
    value: str
    clock: tuple[int, ...]  # one entry for each of the view's `origins`
    differs: bool = False  # the value is not that of the first replica
    health: Health = Health.UP


class ConvergenceMerge(Struct, frozen=True):
    """Concurrent updates that a replica has merged, and the outcome."""

    key: str  # the unique selection key
    time: int  # µs
    updates: tuple[tuple[str, int, str], ...]  # each update's name, the id of its origin, and its description
    outcome: str
    is_conflict: bool = False


class Convergence(MainViewPart, frozen=True):
    """The value and vector clock of each replica, and the latest merges of concurrent updates, newest first."""

    title: str
    origins: tuple[str, ...]  # the names of the clocks' entries, in the order of agent ids
    rows: tuple[ConvergenceRow, ...]
    merges: tuple[ConvergenceMerge, ...] = ()
    is_brief: bool = False  # it has only the values, and the merges that are conflicts
