"""The order in which a scale-down removes workers, and the reason that it gives for each."""

from typing import NamedTuple

from engine.base.plural import plural

REMOVAL_ORDER = ("starting", "suspected", "ready")


class RemovalRank(NamedTuple):
    """The sort key of a worker. The lowest is removed first."""

    state: int  # an index of REMOVAL_ORDER
    is_alive: bool  # ready, and heard since the manager's last restart
    rarity: int  # minus the number of workers of its kind
    tasks: int
    age: int  # minus its id


def explain_removal(name: str, rank: RemovalRank, other_name: str, other: RemovalRank) -> str:
    """Return why the worker `name` is removed before `other_name`, from the first part in which their ranks differ."""
    if rank.state != other.state:
        return f"{name} is {REMOVAL_ORDER[rank.state]}, and {other_name} is {REMOVAL_ORDER[other.state]}"
    if rank.is_alive != other.is_alive:
        return f"no heartbeat from {name} has arrived since the restart"
    if rank.rarity != other.rarity:
        return f"the pool has {-rank.rarity} workers of {name}'s kind, and {-other.rarity} of {other_name}'s"
    if rank.tasks != other.tasks:
        return f"{name} has {plural(rank.tasks, 'task')}, and {other_name} has {other.tasks}"
    return f"both have {plural(rank.tasks, 'task')}, and {name} is newer"
