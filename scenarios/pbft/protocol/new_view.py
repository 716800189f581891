"""The decision procedure that selects a new view's checkpoint and batches (Castro & Liskov, TOCS 2002, §3.2.4).

It is a pure function of at least 2f+1 view-changes. The new primary runs it, and each backup runs it again to check the
new-view. It needs no certificates, so MACs suffice: any f+1 matching claims include a correct replica's, and any 2f+1
replicas include f+1 correct ones.
"""

from collections import Counter
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from msgspec import Struct

from engine.protocols.replicated import Batch, digest_of
from scenarios.pbft.protocol import rules
from scenarios.pbft.protocol.messages import PrePrepare, StoredCheckpoint, ViewChange
from scenarios.pbft.protocol.params import PbftParams

MAX_Q_LOG_SIZES = 64  # limit on the size of a view-change's set Q, in multiples of the log size


class NewViewDecision(Struct, frozen=True):
    """The checkpoint from which a new view starts, and the batches for the sequence numbers after it."""

    checkpoint: int
    digest: bytes  # of the state at `checkpoint`; empty for the initial state
    batches: tuple[Batch, ...]


class _IndexedViewChange(Struct):
    stable: int
    prepared: dict[int, PrePrepare]  # P, by sequence number
    pre_prepared: dict[tuple[int, bytes], int]  # Q: sequence number and digest → view


def decide_new_view(view_changes: Sequence[ViewChange], params: PbftParams) -> NewViewDecision | None:
    """Run the decision procedure. Return None if it needs more view-changes.

    The view-changes of all correct replicas always suffice.
    """
    checkpoint = _select_checkpoint(view_changes, params)
    if checkpoint is None:
        return None
    indexed = [
        _IndexedViewChange(change.stable, {entry.seq: entry for entry in change.prepared}, _index_pre_prepared(change))
        for change in view_changes
    ]
    selected: dict[int, Batch] = {}
    for seq in sorted({seq for change in indexed for seq in change.prepared if seq > checkpoint.seq}):
        pre_prepare = _select_batch(seq, indexed, params)
        if pre_prepare is not None:
            selected[seq] = pre_prepare.batch
        elif not _can_select_null(seq, indexed, params):
            return None
    last = max(selected, default=checkpoint.seq)
    batches = tuple([selected.get(seq, ()) for seq in range(checkpoint.seq + 1, last + 1)])
    return NewViewDecision(checkpoint.seq, checkpoint.digest, batches)


def _index_pre_prepared(change: ViewChange) -> dict[tuple[int, bytes], int]:
    return {(entry.seq, entry.digest): entry.view for entry in change.pre_prepared}


def _select_checkpoint(view_changes: Sequence[ViewChange], params: PbftParams) -> StoredCheckpoint | None:
    """Return the latest checkpoint that f+1 replicas store and that is at or above the low watermark of 2f+1.

    A correct replica can then supply its state, and a quorum still has the log after it.
    """
    counts = Counter(checkpoint for change in view_changes for checkpoint in change.checkpoints)
    certified = [checkpoint for checkpoint, count in counts.items() if count >= params.quorums.report]
    certified.sort(key=lambda checkpoint: (-checkpoint.seq, checkpoint.digest))
    for checkpoint in [*certified, StoredCheckpoint(0, b"")]:
        if sum([change.stable <= checkpoint.seq for change in view_changes]) >= params.quorums.view_change:
            return checkpoint
    return None


def _select_batch(seq: int, changes: Sequence[_IndexedViewChange], params: PbftParams) -> PrePrepare | None:
    """Return the pre-prepare that may have committed at `seq`, if any (condition A).

    It prepared at some replica, 2f+1 replicas do not contradict it (A1), and it pre-prepared at f+1 replicas in that
    view or a later one (A2).
    """
    candidates = [change.prepared[seq] for change in changes if seq in change.prepared]
    for candidate in sorted(candidates, key=lambda entry: (-entry.view, entry.digest)):
        a1 = sum([change.stable < seq and _is_compatible(change.prepared.get(seq), candidate) for change in changes])
        a2 = sum([change.pre_prepared.get((seq, candidate.digest), -1) >= candidate.view for change in changes])
        if a1 >= params.quorums.view_change and a2 >= params.quorums.report:
            return candidate
    return None


def _is_compatible(prepared: PrePrepare | None, candidate: PrePrepare) -> bool:
    """Return whether `candidate` may have committed, given that `prepared` is the last to prepare at some replica."""
    if prepared is None or prepared.view < candidate.view:
        return True
    return prepared.view == candidate.view and prepared.digest == candidate.digest


def _can_select_null(seq: int, changes: Sequence[_IndexedViewChange], params: PbftParams) -> bool:
    """Return whether 2f+1 replicas report nothing prepared at `seq`, so nothing committed there (condition B)."""
    return sum([change.stable < seq and seq not in change.prepared for change in changes]) >= params.quorums.view_change


def is_consistent(change: ViewChange, params: PbftParams) -> bool:
    """Return whether a correct replica could have sent this view-change.

    C starts with the stable checkpoint. P and Q contain only earlier views, and sequence numbers above that checkpoint.
    Every entry of P is in Q with the same view or a later one.
    """
    checkpoints = [checkpoint.seq for checkpoint in change.checkpoints]
    q = _index_pre_prepared(change)
    return (
        change.stable in (0, *checkpoints[:1])
        and all(map(params.has_checkpoint, checkpoints))
        and _is_increasing(checkpoints)
        and _is_increasing([entry.seq for entry in change.prepared])
        and _is_increasing(list(q))
        and len(q) == len(change.pre_prepared)
        # Without checkpoints the log is unbounded.
        and (len(q) <= MAX_Q_LOG_SIZES * params.log_size or not params.checkpoint_interval)
        and all(change.stable < entry.seq and entry.view < change.view for entry in change.pre_prepared)
        and all(q.get((entry.seq, entry.digest), -1) >= entry.view for entry in change.prepared)
        and all(_is_valid_prepared_entry(entry, params) for entry in change.prepared)
    )


def _is_valid_prepared_entry(entry: PrePrepare, params: PbftParams) -> bool:
    """Return whether a pre-prepare in P names its view's primary and has the digest of its batch."""
    return (
        entry.replica == rules.primary_of(entry.view, params.replicas)
        and not entry.auth
        and len(entry.batch) <= params.batch
        and entry.digest == digest_of(entry.batch)
    )


def _is_increasing(values: Sequence[Any]) -> bool:
    return all(earlier < later for earlier, later in pairwise(values))
