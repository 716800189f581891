"""Records, batches and positions in a partition, and the rule that maps a key to a partition."""

import struct
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from engine.declarations.display import Formatter

NO_EPOCH = -1

_MURMUR_SEED = 0x9747B28C
_MURMUR_MULTIPLIER = 0x5BD1E995
_32_BITS = 0xFFFFFFFF


class Record(Struct, frozen=True, gc=False):
    """A command. Its result and its dead letter are the same record in another topic."""

    id: int  # counts the orchestrator's commands from 0
    key: str
    created: int  # µs of true time, because only the metrics use it
    schema_version: int
    is_poison: bool = False

    def display_text(self, formatter: Formatter) -> str:
        return f"command {self.id}, key {self.key}"


class Position(Struct, frozen=True, gc=False):
    """The next offset to read or write, and the leader epoch of the record before it.

    Two logs that contain the same position are identical up to it (KIP-101).
    """

    offset: int = 0
    epoch: int = NO_EPOCH

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.offset:,}"


class Batch(Struct, frozen=True, gc=False):
    """The records of one produce request, as a log stores them."""

    records: tuple[Record, ...]
    producer: int
    sequence: tuple[int, int]  # the producer's epoch, and its count of batches in that epoch
    end: Position

    @property
    def offset(self) -> int:
        """The offset of the first record."""
        return self.end.offset - len(self.records)


def partition_for(key: str, partitions: Sequence[str]) -> str:
    """Return the one of a topic's `partitions` that Kafka's default partitioner picks for `key`."""
    return partitions[_positive_hash(key) % len(partitions)]


@lru_cache(maxsize=16_384)
def _positive_hash(key: str) -> int:
    return murmur2(key.encode()) & 0x7FFFFFFF


def murmur2(data: bytes) -> int:
    """Return the unsigned 32-bit MurmurHash2 of `data`, with Kafka's seed."""
    tail_start = len(data) - len(data) % 4
    state = _MURMUR_SEED ^ len(data)
    for (word,) in struct.iter_unpack("<I", data[:tail_start]):
        word = _multiply(word)
        state = _multiply(state) ^ _multiply(word ^ word >> 24)
    if tail := data[tail_start:]:
        state = _multiply(state ^ int.from_bytes(tail, "little"))
    state = _multiply(state ^ state >> 13)
    return state ^ state >> 15


def _multiply(value: int) -> int:
    return value * _MURMUR_MULTIPLIER & _32_BITS
