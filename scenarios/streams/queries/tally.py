"""The records that the observers keep about a run. Agents never read them."""

from collections import defaultdict
from typing import NamedTuple

from msgspec import Struct, field

from scenarios.streams.queries.run import StreamsRun

BatchKey = tuple[int, tuple[int, int]]
"""The producer and the sequence of a batch. Its records are no key, because a command can have several results."""
BatchesByPartition = defaultdict[str, dict[BatchKey, tuple[int, int]]]
"""The end offset and the size of each batch."""


class OwnerChange(NamedTuple):
    """The latest change of a partition's owner. At the first assignment, the owner is also the previous owner."""

    owner: int
    previous_owner: int
    time: int  # µs


class Tally(Struct):
    """All records of one run. `accounting.py` maintains those about leaders, commands and batches."""

    owner_changes: dict[str, OwnerChange] = {}  # by partition
    leaders: dict[str, tuple[int, int]] = {}  # partition → the highest leader epoch that was served, and its broker
    # By stage: a bit mask for each chunk of commands. A chunk is deleted when all have reached that stage.
    unfinished: defaultdict[str, dict[int, int]] = field(default_factory=lambda: defaultdict(dict))
    acknowledged: BatchesByPartition = field(default_factory=lambda: defaultdict(dict))  # and still retained
    lost: BatchesByPartition = field(default_factory=lambda: defaultdict(dict))  # after their acknowledgement
    unappended: dict[BatchKey, tuple[str, int]] = {}  # the partition and the size of each batch sent with acks=0


def tally_of(sim: StreamsRun) -> Tally:
    """Return the records of `sim`. They are stored with its meters, so checkpoints include them."""
    return sim.meters.records[Tally]
