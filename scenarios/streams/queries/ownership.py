"""Tracks the latest change of the consumer that owns each partition."""

from typing import NamedTuple

from scenarios.streams.queries import cluster
from scenarios.streams.queries.run import StreamsRun


class OwnerChange(NamedTuple):
    """The latest change of a partition's owner. At the first assignment, the owner is also the previous owner."""

    owner: int
    previous_owner: int
    time: int  # µs


def latest_owner_change(sim: StreamsRun, partition: str) -> OwnerChange | None:
    """Return the latest change of the owner of `partition`, or None if it has never been assigned."""
    row = owner_changes(sim).get(cluster.config_of(sim).partition_index[partition])
    return None if row is None else OwnerChange(*row)


def owner_changes(sim: StreamsRun) -> dict[int, tuple[int, ...]]:
    """Return the table with the fields of each `OwnerChange`, by the index of its partition."""
    return sim.meters.tables.setdefault("ownership", {})
