"""The laws of the six data types, on the states and deltas of random histories, and RGA against pycrdt."""

from itertools import product

import pytest

from engine.base.streams import Stream
from scenarios.crdt.protocol.datatypes.base import Request, format_set
from scenarios.crdt.protocol.datatypes.rga import Rga
from scenarios.crdt.protocol.datatypes.tagged import CausalContext, ObservedRemoveSet
from scenarios.crdt.protocol.params import PAYLOADS
from scenarios.crdt.protocol.workload import random_request
from tests.scenarios.crdt.support import each_type, joined, random_history


def update(payload, request, replica=0):
    payload.apply(payload.prepare(request, replica, 0))


@each_type
def test_merging_is_commutative_associative_and_idempotent(type_name):
    states, deltas = random_history(type_name, seed=1)
    samples = states[5::8] + deltas[5::9]
    for a, b in product(samples, repeat=2):
        assert joined(a, a).stored() == a.stored()
        assert joined(a, b).stored() == joined(b, a).stored()
        assert joined(a, b).text() == joined(b, a).text()
        assert joined(joined(a, b), states[-1]).stored() == joined(a, joined(b, states[-1])).stored()


@each_type
def test_the_new_part_of_a_delta_has_the_same_effect_and_nothing_else(type_name):
    states, deltas = random_history(type_name, seed=2)
    delta, empty = joined(*deltas[:20]), PAYLOADS[type_name]()
    for state in states[::3]:
        merged = joined(state, delta)
        assert joined(state, state.new_part(delta)).stored() == merged.stored()
        assert merged.new_part(delta).stored() == empty.stored()


@each_type
def test_a_copy_is_independent(type_name):
    states, _ = random_history(type_name, seed=3)
    original = PAYLOADS[type_name]()
    original.copy().merge(states[-1])
    assert original == PAYLOADS[type_name]() != states[-1]


def test_an_or_set_keeps_nothing_for_removed_elements():
    payload = ObservedRemoveSet()
    for number in range(50):
        for verb in ("add", "add", "remove"):
            update(payload, Request(verb, str(number)))
    assert (payload.entries, payload.context.contiguous, payload.context.detached) == ({}, {0: 100}, set())


def test_elements_that_could_be_misread_are_quoted():
    assert format_set(["a, b", "crème brûlée", " c", 'say "hi"']) == r'{"a, b", crème brûlée, " c", "say \"hi\""}'


@pytest.mark.integration
def test_rga_agrees_with_pycrdt_on_one_writer_and_concurrent_deletes():
    """pycrdt orders concurrent inserts differently, so only the first replica inserts."""
    pycrdt = pytest.importorskip("pycrdt")
    rng = Stream(1, "edits")
    ours, documents = [Rga(), Rga()], [pycrdt.Doc(), pycrdt.Doc()]
    theirs = [document.get("text", type=pycrdt.Text) for document in documents]
    for _ in range(300):
        replica = rng.below(2)
        request = random_request(ours[replica], rng)
        if request.verb == "delete":
            update(ours[replica], request, replica)
            del theirs[replica][request.position : request.position + request.amount]
        elif replica == 0:
            update(ours[0], request)
            theirs[0].insert(request.position, request.text)
        if rng.chance(0.3):
            ours[replica].merge(ours[1 - replica])
            documents[replica].apply_update(documents[1 - replica].get_update())
        assert ours[replica].text() == str(theirs[replica])
    assert len(ours[0].tombstones) > 100


def test_a_causal_context_has_one_form_for_a_set_of_tags_however_it_gets_them():
    rng = Stream(1, "tags")
    for _ in range(50):
        context, tags = CausalContext(), set()
        for _ in range(6):
            new = [(rng.below(2), rng.between(1, 6)) for _ in range(3)]
            tags.update(new)
            if rng.chance(0.5):
                context.add(new)
            else:
                other = CausalContext()
                other.add(new)
                context.merge(other)
            assert sorted(context.tags()) == sorted(tags)
            assert all(serial > context.contiguous.get(replica, 0) + 1 for replica, serial in context.detached)
