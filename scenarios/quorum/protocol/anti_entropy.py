"""The Merkle trees of replica synchronization (§4.7).

Two nodes compare the root of a tree over the keys that they both replicate. If the roots differ, they compare its
branches, each of which covers an equal part of the ring, and exchange only the keys in the branches that differ.
"""

from functools import lru_cache
from typing import NamedTuple

from engine.protocols.merkle import merkle_root
from scenarios.quorum.protocol.messages import Entries
from scenarios.quorum.protocol.ring import RING_SIZE, position_of

BRANCHES = 8


class KeyTree(NamedTuple):
    """The top two levels of a Merkle tree."""

    root: bytes
    branches: tuple[bytes, ...]


def branch_of(key: str) -> int:
    """Return the number of the branch that covers `key`."""
    return position_of(key) * BRANCHES // RING_SIZE


def key_tree(entries: Entries) -> KeyTree:
    """Return the tree over `entries`. A leaf names one version by its key, writer and timestamp."""
    leaves: list[list[bytes]] = [[] for _ in range(BRANCHES)]
    for key in sorted(entries):
        leaves[branch_of(key)] += [f"{key} {one.writer} {one.timestamp}".encode() for one in entries[key]]
    branches = tuple([_cached_root(tuple(branch)) for branch in leaves])
    return KeyTree(_cached_root(branches), branches)


_cached_root = lru_cache(maxsize=256)(merkle_root)  # Most branches are unchanged since the last comparison.
