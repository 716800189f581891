"""The checker of every workload gets the same stores. A correct store passes, and a broken one does not."""

import pytest

from engine.runtime.observers.evidence import evidence_of
from scenarios.real_programs.node.workloads.registry import WORKLOADS
from tests.scenarios.real_programs.node.support import Store, run_with

pytestmark = pytest.mark.integration

READS = ("read", "poll", "txn", "echo", "generate")
INVENTED = -7_777


def correct(store, body):
    return store.answer(body)


def loses_writes(store, body):
    return Store(store.workload).answer(body)


def invents_values(store, body):
    reply = store.answer(body)
    if body["type"] == "txn":
        value = [INVENTED] if store.workload == "txn-list-append" else INVENTED
        return {"txn": [(kind, key, value if kind == "r" else own) for kind, key, own in reply["txn"]]}
    if body["type"] == "poll":
        return {"msgs": {key: [(offset, INVENTED)] for key, offset in body["offsets"].items()}}
    if body["type"] in READS and "code" not in reply:
        return {name: [INVENTED] if isinstance(value, list) else INVENTED for name, value in reply.items()}
    return reply


def never_answers(store, body):
    return None


def never_answers_reads(store, body):
    return None if body["type"] in READS else store.answer(body)


def uses_other_names(store, body):
    return {**store.answer(body), "type": "done"}


def outcome(workload, server):
    store = Store(workload)
    evidence = evidence_of(run_with(workload, lambda node, body: server(store, body), rate=20, time_limit=2))
    return "violation" if evidence.has_violation else "inconclusive" if evidence.inconclusive else "pass"


@pytest.mark.parametrize("workload", WORKLOADS)
def test_a_correct_store_passes(workload):
    assert outcome(workload, correct) == "pass"


@pytest.mark.parametrize("workload", WORKLOADS)
@pytest.mark.parametrize("server", [loses_writes, invents_values, never_answers, never_answers_reads, uses_other_names])
def test_a_broken_store_does_not_pass(workload, server):
    has_nothing_to_lose = (workload, server) == ("echo", loses_writes)
    assert outcome(workload, server) == ("pass" if has_nothing_to_lose else "violation")
