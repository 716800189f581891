"""The data of a view of replicas that accept updates independently and merge them."""

from msgspec import Struct

from engine.base.tone import Health
from engine.base.viewdata.main_view.part import MainViewPart


class ConvergenceRow(Struct, frozen=True):
    """A replica's value and vector clock. Its `name` is also its selection key.

    Attributes:
        name: The name that is shown.
        agent: The agent's id.
        value: The formatted value.
        clock: One entry for each of the view's `origins`.
        differs: The value is not that of the view's `reference`.
        health: The agent's health, from `sim.health`.
    """

    name: str
    agent: int
    value: str
    clock: tuple[int, ...]
    differs: bool = False
    health: Health = Health.UP


class ConvergenceMerge(Struct, frozen=True):
    """Concurrent updates that a replica has merged, and the outcome.

    Attributes:
        key: The unique selection key.
        time: The time of the merge, in µs.
        updates: Each update's name, the id of its origin, and its description.
        outcome: How the updates were resolved.
        is_conflict: Whether they conflicted.
    """

    key: str
    time: int
    updates: tuple[tuple[str, int, str], ...]
    outcome: str
    is_conflict: bool = False


class Convergence(MainViewPart, frozen=True):
    """The value and vector clock of each replica, and the latest merges of concurrent updates, newest first.

    `▾` marks a clock entry that is behind, and `!` a conflict.

    Attributes:
        title: The heading of the part.
        origins: The names of the clocks' entries, in the order of agent ids.
        rows: The replicas.
        merges: The latest merges, newest first.
        is_brief: Whether it shows only the values, and the merges that are conflicts.
        reference: The name of the replica with which the others are compared; empty for the first.
    """

    title: str
    origins: tuple[str, ...]
    rows: tuple[ConvergenceRow, ...]
    merges: tuple[ConvergenceMerge, ...] = ()
    is_brief: bool = False
    reference: str = ""
