"""The view-change decision procedure never replaces a committed batch, and always decides once it has the
view-changes of all correct replicas (Castro & Liskov, TOCS 2002, §3.2.4)."""

import itertools
import random

import pytest

from engine.protocols.ledger import transfer
from engine.protocols.replicated import Batch, Request, digest_of
from engine.protocols.wellformed import is_well_formed
from scenarios.pbft.protocol.messages import PrePrepare, PrePrepared, StoredCheckpoint, ViewChange
from scenarios.pbft.protocol.new_view import NewViewDecision, decide_new_view, is_consistent
from scenarios.pbft.protocol.params import PbftParams

BATCHES: list[Batch] = [(Request(transfer(bytes(32), "x", amount, 0, 0), 1, 9),) for amount in (1, 2, 3)]
STATE, FALSE_STATE = b"s" * 32, b"l" * 32
Claim = tuple[int, int, Batch]  # sequence number, view, batch


def settings(f: int, interval: int = 10) -> PbftParams:
    return PbftParams(f=f, checkpoint_interval=interval)


def change(
    replica: int,
    prepared: list[Claim],
    accepted: list[Claim],
    stable: int = 0,
    checkpoints: tuple[StoredCheckpoint, ...] = (),
    n: int = 4,
) -> ViewChange:
    """Return a view-change for view 9. Every `prepared` entry is also added to Q."""
    latest: dict[tuple[int, bytes], int] = {}
    for seq, view, batch in (*prepared, *accepted):
        key = (seq, digest_of(batch))
        latest[key] = max(view, latest.get(key, -1))
    return ViewChange(
        9,
        stable,
        checkpoints,
        tuple([PrePrepare(v, s, digest_of(b), b, v % n) for s, v, b in sorted(prepared, key=lambda one: one[0])]),
        tuple([PrePrepared(seq, view, digest) for (seq, digest), view in sorted(latest.items())]),
        replica,
    )


def quorums(changes: list[ViewChange], f: int) -> list[list[ViewChange]]:
    """Return all subsets with at least 2f+1 view-changes."""
    sizes = range(2 * f + 1, len(changes) + 1)
    return [list(subset) for size in sizes for subset in itertools.combinations(changes, size)]


def history(rng: random.Random, f: int) -> tuple[list[ViewChange], Batch | None]:
    """Simulate a few views for seq 1. Return the correct replicas' view-changes and the committed batch, if any.

    In each view the primary proposes what the decision procedure allows, and random replicas accept and prepare it.
    """
    n, rules = 3 * f + 1, settings(f)
    correct = list(range(f, n))
    prepared: dict[int, list[Claim]] = {replica: [] for replica in correct}
    accepted: dict[int, list[Claim]] = {replica: [] for replica in correct}
    committed: Batch | None = None

    def claims() -> list[ViewChange]:
        return [change(replica, prepared[replica][-1:], accepted[replica], n=n) for replica in correct]

    for view in range(rng.randrange(1, 7)):
        false_changes = [byzantine_change(rng, replica, n) for replica in range(f)]
        decision = (
            decide_new_view(rng.choice(quorums([*false_changes, *claims()], f)), rules)
            if view
            else NewViewDecision(0, b"", ())
        )
        if decision is None:
            continue
        # If it is free to choose, a faulty primary proposes two batches, and the f faulty replicas vote for both.
        free = rng.sample(BATCHES, 2)
        proposals = [decision.batches[0]] if decision.batches else free
        votes = {replica: rng.choice(proposals) for replica in correct if rng.random() < 0.8}
        for replica, batch in votes.items():
            accepted[replica].append((1, view, batch))
        for batch in proposals:
            supporters = [replica for replica, choice in votes.items() if choice == batch]
            if len(supporters) + f >= 2 * f + 1:
                preparing = [replica for replica in supporters if rng.random() < 0.7]
                for replica in preparing:
                    prepared[replica].append((1, view, batch))
                if len(preparing) + f >= 2 * f + 1:
                    assert committed in (None, batch), "two different batches committed"
                    committed = batch
    return claims(), committed


def byzantine_change(rng: random.Random, replica: int, n: int) -> ViewChange:
    """Return a view-change with arbitrary claims."""
    subset = [(1, rng.randrange(9), rng.choice(BATCHES))] if rng.random() < 0.7 else []
    more = [(1, rng.randrange(9), batch) for batch in BATCHES if rng.random() < 0.5]
    return change(replica, subset, more, n=n)


@pytest.mark.integration
@pytest.mark.parametrize("f", [1, 2])
def test_committed_batches_are_never_replaced_and_correct_replicas_always_decide(f: int) -> None:
    seen = 0
    for seed in range(300):
        rng = random.Random(f"{f} {seed}")
        correct, committed = history(rng, f)
        false_changes = [byzantine_change(rng, replica, 3 * f + 1) for replica in range(f)]
        assert decide_new_view(correct, settings(f)) is not None
        assert decide_new_view([*false_changes, *correct], settings(f)) is not None
        if committed is not None:
            seen += 1
            for subset in quorums([*false_changes, *correct], f):
                decision = decide_new_view(subset, settings(f))
                assert decision is None or decision.batches == (committed,)
    assert seen > 50


def test_generated_view_changes_are_well_formed() -> None:
    correct, _ = history(random.Random(1), 1)
    assert all(is_well_formed(one) and is_consistent(one, settings(1)) for one in correct)


# --- examples with f = 1 ----------------------------------------------------------------------------


def test_a_single_prepared_claim_is_not_enough() -> None:
    one = change(0, [(1, 5, BATCHES[0])], [])
    others = [change(replica, [], []) for replica in (1, 2, 3)]
    assert decide_new_view([one, *others[:2]], settings(1)) is None, "the batch may have committed"
    assert decide_new_view([one, *others], settings(1)) == NewViewDecision(0, b"", ())


def test_a_batch_prepared_at_one_and_pre_prepared_at_f_plus_one_is_kept() -> None:
    changes = [change(0, [(1, 5, BATCHES[0])], []), change(1, [], [(1, 5, BATCHES[0])]), change(2, [], [])]
    assert decide_new_view(changes, settings(1)) == NewViewDecision(0, b"", (BATCHES[0],))


def test_the_highest_view_decides_and_gaps_are_filled_with_the_null_request() -> None:
    old, new = BATCHES[:2]
    changes = [
        change(0, [(3, 1, old)], [(3, 2, new)]),
        change(1, [(3, 2, new)], []),
        change(2, [], [(3, 1, old)]),
    ]
    assert decide_new_view(changes, settings(1)) == NewViewDecision(0, b"", ((), (), new))


def test_a_view_starts_from_the_latest_checkpoint_of_a_correct_replica() -> None:
    checkpoints = (StoredCheckpoint(10, STATE),)
    at_ten = [change(replica, [], [], 10, checkpoints) for replica in (0, 1)]
    early = change(2, [(3, 1, BATCHES[0])], [], 0, (StoredCheckpoint(10, STATE),))
    assert decide_new_view([*at_ten, early], settings(1)) == NewViewDecision(10, STATE, ())
    faulty = change(3, [], [], 20, (StoredCheckpoint(20, FALSE_STATE),))
    assert decide_new_view([*at_ten, faulty], settings(1)) is None, "2f+1 must still have the log after the checkpoint"
    assert decide_new_view([*at_ten, early, faulty], settings(1)) == NewViewDecision(10, STATE, ())


def test_a_null_request_needs_a_quorum_whose_logs_cover_the_sequence_number() -> None:
    stored = (StoredCheckpoint(10, STATE),)
    changes = [change(0, [(1, 0, BATCHES[0])], []), change(1, [], []), change(2, [], [])]
    assert decide_new_view([*changes, change(3, [], [], 10, stored)], settings(1)) is None
    assert decide_new_view([*changes, change(3, [], [])], settings(1)) == NewViewDecision(0, b"", ())


def test_a_batch_that_prepared_in_the_same_view_contradicts_a_candidate() -> None:
    first, second = (1, 2, BATCHES[0]), (1, 2, BATCHES[1])
    assert (
        decide_new_view([change(0, [first], []), change(1, [], [first]), change(2, [second], [])], settings(1)) is None
    )


def test_a_pre_prepare_of_an_earlier_view_does_not_support_a_candidate() -> None:
    changes = [change(0, [(1, 2, BATCHES[0])], []), change(1, [], [(1, 1, BATCHES[0])]), change(2, [], [])]
    assert decide_new_view(changes, settings(1)) is None


def test_a_checkpoint_needs_a_quorum_whose_logs_continue_from_it() -> None:
    ahead = change(0, [], [], 10, (StoredCheckpoint(10, STATE),))
    assert decide_new_view([ahead, change(1, [], []), change(2, [], [])], settings(1)) is None


def test_a_replica_whose_log_starts_later_does_not_vouch_for_a_batch() -> None:
    claim, ahead = (10, 0, BATCHES[0]), change(3, [], [], 10, (StoredCheckpoint(10, STATE),))
    changes = [change(0, [claim], []), change(1, [], [claim]), change(2, [(10, 1, BATCHES[1])], []), ahead]
    assert decide_new_view(changes, settings(1)) is None


def test_the_latest_of_several_certified_checkpoints_is_selected_and_earlier_batches_are_not() -> None:
    stored = (StoredCheckpoint(10, STATE), StoredCheckpoint(20, STATE))
    changes = [change(0, [(20, 0, BATCHES[0])], [], 10, stored), change(1, [], [], 10, stored), change(2, [], [])]
    assert decide_new_view(changes, settings(1)) == NewViewDecision(20, STATE, ())


def test_every_prepared_batch_after_the_checkpoint_is_carried_over() -> None:
    claims = [(11, 0, BATCHES[0]), (12, 0, BATCHES[1])]
    changes = [change(replica, claims, [], 10, (StoredCheckpoint(10, STATE),)) for replica in range(3)]
    assert decide_new_view(changes, settings(1)) == NewViewDecision(10, STATE, (BATCHES[0], BATCHES[1]))


def test_of_two_eligible_batches_the_one_of_the_later_view_is_selected() -> None:
    old, new = (1, 1, BATCHES[0]), (1, 2, BATCHES[1])
    changes = [change(0, [old], []), change(1, [new], []), change(2, [], [old, new]), change(3, [], [])]
    assert decide_new_view(changes, settings(1)).batches == (BATCHES[1],)


def test_the_same_batch_in_a_later_view_does_not_vouch_for_a_candidate() -> None:
    changes = [change(0, [(1, 1, BATCHES[0])], []), change(1, [(1, 2, BATCHES[0])], []), change(2, [], [])]
    assert decide_new_view(changes, settings(1)) is None


def test_a_replica_whose_checkpoint_covers_a_number_does_not_vouch_for_a_null_request() -> None:
    ahead = change(3, [], [], 10, (StoredCheckpoint(10, STATE),))
    changes = [change(0, [(10, 0, BATCHES[0])], []), change(1, [], []), change(2, [], []), ahead]
    assert decide_new_view(changes, settings(1)) is None


CONSISTENT = change(
    0, [(11, 5, BATCHES[0]), (12, 5, BATCHES[1])], [], 10, (StoredCheckpoint(10, STATE), StoredCheckpoint(20, STATE))
)
C, P, Q = CONSISTENT.checkpoints, CONSISTENT.prepared, CONSISTENT.pre_prepared
INCONSISTENT = {
    "C starts before the stable checkpoint": change(0, [], [], 20, C),
    "C has a number between checkpoints": CONSISTENT.but(checkpoints=(*C, StoredCheckpoint(25, STATE))),
    "C repeats a checkpoint": CONSISTENT.but(checkpoints=(*C, C[1])),
    "P is out of order": CONSISTENT.but(prepared=P[::-1]),
    "Q is out of order": CONSISTENT.but(pre_prepared=Q[::-1]),
    "Q has a later view": change(0, [], [(1, 10, ())]),
    "Q reaches below the stable checkpoint": change(0, [], [(9, 0, ())], 10, C),
    "Q repeats an entry": CONSISTENT.but(pre_prepared=(*Q, Q[1])),
    "Q lacks an entry of P": CONSISTENT.but(pre_prepared=Q[:1]),
    "P names a backup": CONSISTENT.but(prepared=(P[0], P[1].but(replica=2))),
    "P has an authenticator": CONSISTENT.but(prepared=(P[0].but(auth=bytes(32)),)),
    "P has a wrong digest": CONSISTENT.but(prepared=(P[0].but(batch=BATCHES[2]),)),
    "P has an oversized batch": change(0, [(1, 0, BATCHES[0] + BATCHES[1])], []),
}


@pytest.mark.parametrize("defect", INCONSISTENT)
def test_a_view_change_that_no_correct_replica_sends_is_inconsistent(defect: str) -> None:
    assert is_consistent(CONSISTENT, settings(1))
    assert not is_consistent(INCONSISTENT[defect], settings(1))


@pytest.mark.parametrize(("interval", "size", "is_valid"), [(10, 40, True), (10, 41, False), (0, 2049, True)])
def test_q_is_bounded_only_with_checkpoints(interval: int, size: int, is_valid: bool, monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pbft.protocol.new_view.MAX_Q_LOG_SIZES", 2)
    accepted = [(seq, 0, ()) for seq in range(1, size + 1)]
    assert is_consistent(change(0, [], accepted), settings(1, interval)) == is_valid


def test_a_pre_prepare_of_a_later_view_supports_a_candidate() -> None:
    later = (1, 3, BATCHES[0])
    changes = [change(0, [(1, 2, BATCHES[0])], [later]), change(1, [], [later]), change(2, [], [])]
    assert is_consistent(changes[0], PbftParams(batch=2))
    assert decide_new_view(changes, settings(1)).batches == (BATCHES[0],)


def test_the_claims_of_fewer_than_f_replicas_select_nothing() -> None:
    faulty = change(0, [(1, 0, BATCHES[0])], [], 0, (StoredCheckpoint(10, FALSE_STATE),))
    correct = [change(replica, [], []) for replica in range(1, 7)]
    assert decide_new_view([faulty, *correct], settings(2)) == NewViewDecision(0, b"", ())
