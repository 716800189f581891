"""Merkle trees (Merkle 1987) as specified in RFC 9162, section 2.1: SHA-256, with distinct leaf and node prefixes.

Bitcoin's construction duplicates the last node of an odd level, so two lists of leaves can have the same root
(CVE-2012-2459). This one does not have that flaw.
"""

from collections.abc import Sequence
from hashlib import sha256

EMPTY = sha256(b"").digest()
"""The root of a tree without leaves."""


def merkle_root(leaves: Sequence[bytes]) -> bytes:
    """Return the 32-byte root of the tree over `leaves`."""
    if not leaves:
        return EMPTY
    level = [_hash_leaf(leaf) for leaf in leaves]
    while len(level) > 1:
        # Pairing from the left and promoting an unpaired node unchanged gives the RFC's tree.
        parents = [_hash_children(left, right) for left, right in zip(level[::2], level[1::2], strict=False)]
        level = parents + level[-1:] if len(level) % 2 else parents
    return level[0]


def merkle_proof(leaves: Sequence[bytes], index: int) -> tuple[bytes, ...]:
    """Return the sibling hashes from leaf `index` up to the root. Raise IndexError if there is no such leaf."""
    if not 0 <= index < len(leaves):
        raise IndexError(f"there is no leaf {index} among {len(leaves)}")
    level = [_hash_leaf(leaf) for leaf in leaves]
    path = []
    while len(level) > 1:
        sibling = index ^ 1
        if sibling < len(level):
            path.append(level[sibling])
        parents = [_hash_children(left, right) for left, right in zip(level[::2], level[1::2], strict=False)]
        level = parents + level[-1:] if len(level) % 2 else parents
        index //= 2
    return tuple(path)


def is_in_tree(root: bytes, leaf: bytes, index: int, count: int, proof: Sequence[bytes]) -> bool:
    """Return whether `proof` shows that `leaf` is at `index` in the tree of `count` leaves with this `root`."""
    if not 0 <= index < count:
        return False
    node = _hash_leaf(leaf)
    last = count - 1
    used = 0
    while last:
        if index < last or index % 2:
            if used == len(proof):
                return False
            node = _hash_children(proof[used], node) if index % 2 else _hash_children(node, proof[used])
            used += 1
        index, last = index // 2, last // 2
    return used == len(proof) and node == root


def _hash_leaf(data: bytes) -> bytes:
    return sha256(b"\x00" + data).digest()


def _hash_children(left: bytes, right: bytes) -> bytes:
    return sha256(b"\x01" + left + right).digest()


def is_consistent(old_root: bytes, old_count: int, root: bytes, count: int, proof: Sequence[bytes]) -> bool:
    """Return whether `proof` shows that the tree with `root` extends the tree with `old_root` (RFC 9162, 2.1.4.2)."""
    if not 0 <= old_count <= count:
        return False
    if old_count in (0, count):
        return not proof and old_root == (root if old_count == count else EMPTY)
    if old_count.bit_count() == 1:  # the old tree is a complete subtree, so the proof omits its root
        proof = (old_root, *proof)
    if not proof:
        return False
    index, last = old_count - 1, count - 1
    while index % 2:
        index, last = index // 2, last // 2
    old = new = proof[0]
    for sibling in proof[1:]:
        if not last:
            return False
        if index % 2 or index == last:
            old, new = _hash_children(sibling, old), _hash_children(sibling, new)
            while index and not index % 2:
                index, last = index // 2, last // 2
        else:
            new = _hash_children(new, sibling)
        index, last = index // 2, last // 2
    return not last and (old, new) == (old_root, root)


class MerkleLog:
    """A growing Merkle tree that computes its root and proofs in logarithmic time (RFC 6962, section 2.1).

    `leaves` holds the leaves from the index `first` on. Earlier ones have been pruned.
    """

    def __init__(self, leaves: Sequence[bytes] = ()) -> None:
        self.first = 0
        self.leaves = list(leaves)
        self._subtrees: dict[tuple[int, int], bytes] = {}  # the hashes of complete subtrees, by start and end

    @property
    def size(self) -> int:
        """The number of leaves, including the pruned ones."""
        return self.first + len(self.leaves)

    def append(self, leaf: bytes) -> int:
        """Add `leaf` and return its index."""
        self.leaves.append(leaf)
        return self.size - 1

    def leaf(self, index: int) -> bytes:
        """Return the leaf at `index`. Raise IndexError if it does not exist or was pruned."""
        if not self.first <= index < self.size:
            raise IndexError(f"the log has no leaf {index}")
        return self.leaves[index - self.first]

    def root(self) -> bytes:
        """Return the 32-byte root."""
        return self._hash(0, self.size) if self.size else EMPTY

    def inclusion_proof(self, index: int) -> tuple[bytes, ...]:
        """Return the proof for `is_in_tree` (section 2.1.1). Raise IndexError as `leaf` does."""
        self.leaf(index)
        path = []
        start, end = 0, self.size
        while end - start > 1:
            middle = _split(start, end)
            if index < middle:
                path.append(self._hash(middle, end))
                end = middle
            else:
                path.append(self._hash(start, middle))
                start = middle
        return tuple(reversed(path))

    def consistency_proof(self, old_size: int) -> tuple[bytes, ...]:
        """Return the proof for `is_consistent` (section 2.1.2). Raise IndexError if `old_size` is out of range."""
        if not self.first <= old_size <= self.size:
            raise IndexError(f"the log cannot prove consistency with size {old_size}")
        if not old_size:
            return ()
        path = []
        start, end = 0, self.size
        while old_size < end:
            middle = _split(start, end)
            if old_size <= middle:
                path.append(self._hash(middle, end))
                end = middle
            else:
                path.append(self._hash(start, middle))
                start = middle
        if start:
            path.append(self._hash(start, end))
        return tuple(reversed(path))

    def prune(self, first: int) -> None:
        """Discard the leaves before the index `first`, and keep the hashes that later proofs need."""
        if not self.first < first <= self.size:
            return
        kept = {span: node for span, node in self._subtrees.items() if span[1] > first}
        start = 0
        while start < first:
            end = start + (1 << (first - start).bit_length() - 1)
            kept[start, end] = self._hash(start, end)
            start = end
        del self.leaves[: first - self.first]
        self.first, self._subtrees = first, kept

    def rewrite(self, index: int, leaf: bytes) -> None:
        """Replace the leaf at `index`, which a correct log never does. Raise IndexError as `leaf` does."""
        self.leaf(index)
        self.leaves[index - self.first] = leaf
        self._subtrees = {span: node for span, node in self._subtrees.items() if not span[0] <= index < span[1]}

    def _hash(self, start: int, end: int) -> bytes:
        if node := self._subtrees.get((start, end)):
            return node
        if end - start == 1:
            node = _hash_leaf(self.leaves[start - self.first])
        else:
            middle = _split(start, end)
            node = _hash_children(self._hash(start, middle), self._hash(middle, end))
        if (end - start).bit_count() == 1:
            self._subtrees[start, end] = node
        return node


def _split(start: int, end: int) -> int:
    """Return where the right subtree begins: after the largest power of two that is less than the number of leaves."""
    return start + (1 << (end - start - 1).bit_length() - 1)
