"""Compares the version vectors of replicas."""

from collections.abc import Mapping, Sequence


def count_missing(vectors: Sequence[Mapping[int, int]]) -> int:
    """Return the number of updates that some of `vectors` include and others do not."""
    missing = 0
    for origin in {origin for vector in vectors for origin in vector}:
        counts = [vector.get(origin, 0) for vector in vectors]
        missing += max(counts) - min(counts)
    return missing
