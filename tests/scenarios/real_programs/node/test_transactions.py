"""Each anomaly is accepted by the strongest model that allows it, and rejected by the next one."""

import random
from itertools import permutations

import pytest

from engine.base.errors import ParameterError
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.workloads.registry import workload_of
from tests.scenarios.real_programs.node.support import call, judge

X, Y = 0, 1


def txn(*operations, start=1, **options):
    request = [[function, key, None if function == "r" else value] for function, key, value in operations]
    return call(start, start + 1, {"type": "txn", "txn": request}, {"txn": list(map(list, operations))}, **options)


def r(key, value=None):
    return "r", key, value


def a(key, value):
    return "append", key, value


def w(key, value):
    return "w", key, value


UNCOMMITTED, COMMITTED, SNAPSHOT = "read-uncommitted", "read-committed", "snapshot-isolation"
SERIALIZABLE, SESSION, STRICT = "serializable", "strong-session-serializable", "strict-serializable"

LIST_CASES = [
    ("garbage read", None, UNCOMMITTED, [txn(r(X, [9]))]),
    ("garbage read", None, UNCOMMITTED, [txn(r(X, [[9]]))]),
    ("duplicate element", None, UNCOMMITTED, [txn(a(X, 1)), txn(r(X, [1, 1]))]),
    ("incompatible order", UNCOMMITTED, COMMITTED, [txn(a(X, 1)), txn(a(X, 2)), txn(r(X, [1])), txn(r(X, [2]))]),
    (  # a rollback
        "G1a",
        UNCOMMITTED,
        COMMITTED,
        [txn(a(X, 1), outcome="failed"), txn(r(X, [1])), txn(a(X, 2), start=5), txn(r(X, [2]), start=9)],
    ),
    ("incompatible order", UNCOMMITTED, COMMITTED, [txn(a(X, 1), a(X, 2)), txn(a(X, 3)), txn(r(X, [2, 1, 3]))]),
    ("incompatible order", UNCOMMITTED, COMMITTED, [txn(a(X, 1), a(X, 2)), txn(r(X, [2]))]),
    ("G1c", UNCOMMITTED, COMMITTED, [txn(r(X, [1]), a(X, 1))]),
    ("G1c", UNCOMMITTED, COMMITTED, [txn(a(X, 1), r(X, [2, 1]), a(X, 2))]),
    ("internal", "repeatable-read", "read-atomic", [txn(a(X, 1), r(X))]),
    ("G-single", COMMITTED, SNAPSHOT, [txn(a(X, 1), a(Y, 2), outcome="unknown"), txn(r(X, [1]), r(Y), start=5)]),
    (
        "G0-realtime",
        "strong-session-read-committed",
        "strong-read-uncommitted",
        [txn(a(X, 1)), txn(a(X, 2), start=5), txn(r(X, [2, 1]), start=9)],
    ),
    ("G0", None, UNCOMMITTED, [txn(a(X, 1), a(Y, 2)), txn(a(X, 3), a(Y, 4)), txn(r(X, [1, 3]), r(Y, [4, 2]))]),
    ("G1a", UNCOMMITTED, COMMITTED, [txn(a(X, 1), outcome="failed"), txn(r(X, [1]))]),
    ("G1b", UNCOMMITTED, COMMITTED, [txn(a(X, 1), a(X, 2)), txn(r(X, [1]))]),
    ("G1c", UNCOMMITTED, COMMITTED, [txn(a(X, 1), r(Y, [2])), txn(a(Y, 2), r(X, [1]))]),
    ("internal", COMMITTED, SNAPSHOT, [txn(a(X, 1), r(X))]),
    ("lost update", COMMITTED, SNAPSHOT, [txn(r(X), a(X, 1)), txn(r(X), a(X, 2))]),
    ("G-single", COMMITTED, SNAPSHOT, [txn(a(X, 1), a(Y, 2)), txn(r(X, [1]), r(Y))]),
    (
        "G-nonadjacent",
        "consistent-view",
        SNAPSHOT,
        [txn(a(X, 1)), txn(a(Y, 2)), txn(r(X, [1]), r(Y)), txn(r(X), r(Y, [2]))],
    ),
    ("G2", SNAPSHOT, SERIALIZABLE, [txn(r(X), a(Y, 1)), txn(r(Y), a(X, 2))]),
    ("G-single-process", SERIALIZABLE, SESSION, [txn(a(X, 1), client="c"), txn(r(X), start=5, client="c")]),
    ("G-single-realtime", SESSION, STRICT, [txn(a(X, 1)), txn(r(X), start=5)]),
]
REGISTER_CASES = [
    ("G0", None, UNCOMMITTED, [txn(r(X, 2), w(X, 1)), txn(r(X, 1), w(X, 2))]),
    ("G1a", UNCOMMITTED, COMMITTED, [txn(w(X, 1), outcome="failed"), txn(r(X, 1))]),
    ("G1b", UNCOMMITTED, COMMITTED, [txn(w(X, 1), w(X, 2)), txn(r(X, 1))]),
    ("G1c", UNCOMMITTED, COMMITTED, [txn(w(X, 1), r(Y, 2)), txn(w(Y, 2), r(X, 1))]),
    ("G-single", COMMITTED, SNAPSHOT, [txn(w(X, 1), w(Y, 2)), txn(r(X, 1), r(Y))]),
    ("G2", SNAPSHOT, SERIALIZABLE, [txn(r(X), w(Y, 1)), txn(r(Y), w(X, 2))]),
    ("G-single-realtime", SESSION, STRICT, [txn(w(X, 1)), txn(w(X, 2), start=5), txn(r(X, 1), start=9)]),
    ("G1c", UNCOMMITTED, COMMITTED, [txn(r(X, 1), w(X, 1))]),
    (
        "G-single-process",
        "strong-read-committed",
        SESSION,
        [txn(w(X, 1), client="c"), txn(w(X, 2), start=5, client="c"), txn(r(X, 1), start=9, client="c")],
    ),
    (
        "G-single-realtime",
        SESSION,
        STRICT,
        [txn(w(X, 1)), txn(w(X, 2)), txn(r(X, 1), start=5), txn(r(X, 2), start=9)],
    ),
    (
        "G-single-process",
        SERIALIZABLE,
        "strong-session-snapshot-isolation",
        [txn(w(X, 1)), txn(w(X, 2)), *[txn(r(X, 1 + step % 2), start=5 + 2 * step, client="c") for step in range(3)]],
    ),
]


@pytest.mark.parametrize(
    ("workload", "anomaly", "allowed_by", "forbidden_by", "calls"),
    [("txn-list-append", *case) for case in LIST_CASES] + [("txn-rw-register", *case) for case in REGISTER_CASES],
)
def test_anomaly(workload, anomaly, allowed_by, forbidden_by, calls):
    assert judge(workload, calls, consistency_models=forbidden_by).anomaly == anomaly
    if allowed_by:
        assert judge(workload, calls, consistency_models=allowed_by) == ""
        assert judge(workload, calls, consistency_models=f"{allowed_by}, {forbidden_by}").anomaly == anomaly


def test_a_transaction_of_unknown_outcome_may_commit_late():
    calls = [txn(a(X, 1), outcome="unknown"), txn(r(X), start=5), txn(r(X, [1]), start=9)]
    assert judge("txn-list-append", calls) == ""


def test_a_timed_out_transaction_that_was_not_seen_may_have_aborted():
    assert judge("txn-list-append", [txn(a(X, 1), a(Y, 2), outcome="unknown"), txn(r(X), r(Y), start=5)]) == ""


def test_a_cycle_through_a_transaction_that_aborts_later_is_not_a_dirty_write():
    aborted = call(1, 50, {"type": "txn", "txn": [a(X, 1), a(Y, 2)]}, outcome="failed")
    calls = [aborted, txn(a(X, 3), a(Y, 4)), txn(r(X, [1, 3]), r(Y, [4, 2]), start=5)]
    assert judge("txn-list-append", calls, consistency_models=UNCOMMITTED) == ""


def test_a_write_cycle_within_interleaved_transactions_names_the_overwritten_values():
    calls = [txn(w(X, 1), r(X, 10), w(X, 2)), txn(r(X, 1), w(X, 10), r(X, 2), w(X, 11))]
    found = judge("txn-rw-register", calls, consistency_models=UNCOMMITTED, max_writes_per_key=10_000_000)
    assert str(found) == (
        "G0: T1 wrote key 0 after T2 (it read 10 and overwrote it); "
        "but T2 wrote key 0 after T1 (it read 1 and overwrote it)"
    )


def interleaved_history(rng, *, has_write_locks):
    """Run the operations of four transactions in a random order. Reads take no lock, and may return any earlier write.

    A transaction with write locks waits until every other writer of the key has finished.
    """
    values = iter(range(1, 100))
    plans = [[(rng.choice("rw"), rng.choice((X, Y))) for _ in range(5)] for _ in range(4)]
    done, written, owners = [[] for _ in plans], {X: [None], Y: [None]}, {}
    for index in [rng.randrange(len(plans)) for _ in range(200)]:
        if not plans[index]:
            continue
        function, key = plans[index][0]
        if function == "w":
            owner = owners.get(key, index)
            if has_write_locks and owner != index and plans[owner]:
                continue
            owners[key] = index
            written[key].append(next(values))
        done[index].append((function, key, written[key][-1] if function == "w" else rng.choice(written[key][-3:])))
        del plans[index][0]
    return [txn(*steps, outcome="failed" if left else "ok") for steps, left in zip(done, plans, strict=True) if steps]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("has_write_locks", [True, False])
def test_dirty_and_stale_reads_show_a_write_cycle_only_without_write_locks(has_write_locks):
    histories = [interleaved_history(random.Random(seed), has_write_locks=has_write_locks) for seed in range(150)]
    violations = sum(bool(judge("txn-rw-register", calls, consistency_models=UNCOMMITTED)) for calls in histories)
    assert violations == 0 if has_write_locks else violations > 5


def test_an_inferred_version_order_is_explained():
    calls = [txn(w(X, 1)), txn(w(X, 2), start=5), txn(r(X, 1), start=9)]
    assert judge("txn-rw-register", calls).explanation == (
        "T3 read key 0 before T2 wrote it (since T1 ended before T2 started); but T2 ended before T3 started"
    )


def execute(state, operations):
    """Execute `operations` on `state`, and return them with the results of the reads."""
    for function, key, value in operations:
        if function != "r":
            state[key] = value if function == "w" else [*state.get(key, []), value]
        yield function, key, state.get(key) if function == "r" else value


def random_history(rng, write):
    """Return four transactions that ran in a random order, each on a random earlier state."""
    values, states, calls = iter(range(1, 99)), [{}], []
    for start in rng.sample(range(1, 9), 4):
        keys = [rng.choice((X, Y)) for _ in range(rng.randint(1, 3))]
        operations = [rng.choice((r(key), write(key, next(values)))) for key in keys]
        results = execute(dict(rng.choice(states[-2:])), operations)
        calls.append(txn(*results, start=start, client=f"c{start % 2}"))
        states.append(dict(states[-1]))
        list(execute(states[-1], operations))
    return calls


def has_serial_order(calls, must_precede):
    def is_valid(order):
        state = {}
        return not any(must_precede(b, a) for at, a in enumerate(order) for b in order[at + 1 :]) and all(
            list(map(list, execute(state, one.request["txn"]))) == one.reply["txn"] for one in order
        )

    return any(map(is_valid, permutations(calls)))


@pytest.mark.integration
@pytest.mark.parametrize(("workload", "write"), [("txn-list-append", a), ("txn-rw-register", w)])
@pytest.mark.parametrize(
    ("model", "must_precede"),
    [
        (SERIALIZABLE, lambda first, second: False),
        (SESSION, lambda first, second: first.client == second.client and first.start < second.start),
        (STRICT, lambda first, second: first.end < second.start),
    ],
)
def test_verdicts_agree_with_a_search_of_all_serial_orders(workload, write, model, must_precede):
    rng = random.Random(1)
    histories = [random_history(rng, write) for _ in range(200)]
    checker = workload_of(NodeParams(workload=workload, consistency_models=model)).new_checker()
    passed = [checker.check(sorted(calls, key=lambda one: one.start)) is None for calls in histories]
    valid = [has_serial_order(calls, must_precede) for calls in histories]
    assert all(has_passed for has_passed, is_valid in zip(passed, valid, strict=True) if is_valid)
    assert 20 < sum(valid) <= sum(passed) <= sum(valid) + 4  # reads do not reveal every order of writes


def test_the_evidence_omits_transactions_that_only_lie_between():
    append, stale_read = txn(a(X, 1)), txn(r(X), start=20)
    found = judge("txn-list-append", [append, txn(r(Y), start=5), txn(r(Y), start=10), stale_read])
    assert found.evidence == (append, stale_read)
    assert found.explanation == "T2 read key 0 before T1 wrote it; but T1 ended before T2 started"


def test_an_unknown_model_is_refused():
    with pytest.raises(ParameterError, match="did you mean"):
        judge("txn-list-append", [], consistency_models="serialisable")
