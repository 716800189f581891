"""The incremental reasoner agrees with a naive closure, and beliefs do not depend on the order of statements."""

import random

import pytest

from scenarios.knowledge.protocol.beliefs import Beliefs
from scenarios.knowledge.protocol.facts import Statement
from scenarios.knowledge.protocol.reasoner import Reasoner

SCHEMA = [("p", "type", "transitive"), ("q", "type", "transitive"), ("p", "inverse", "q"), ("q", "inverse", "q")]
SCHEMA += [("p", "inverse", "subclass"), ("q", "type", "A"), ("A", "subclass", "transitive")]
FACTS = [(x, relation, y) for x in "ABCD" for relation in ("subclass", "type", "can", "p", "q") for y in "ABCD"]


def naive_closure(stated):
    facts = set(stated)
    while True:
        new = set()
        for x, relation, y in facts:
            is_transitive = relation == "subclass" or (relation, "type", "transitive") in facts
            for start, other, z in facts:
                is_inherited = relation in ("type", "can") and other == "subclass"
                if start == y and (is_inherited or (is_transitive and other == relation)):
                    new.add((x, relation, z))
                if other == "inverse" and relation in (start, z):
                    new.add((y, z if relation == start else start, x))
        new = {fact for fact in new if fact[0] != fact[2]} - facts
        if not new:
            return facts
        facts |= new


@pytest.mark.parametrize("is_linear", [False, True])
def test_any_sequence_of_updates_gives_the_closure_of_the_stated_facts(is_linear):
    for seed in range(30):
        rng = random.Random(seed)
        pool = [*rng.sample(FACTS, 18), *rng.sample(SCHEMA, 4)]
        graph, stated = Reasoner(is_linear=is_linear), set()
        for _ in range(20):
            changed = rng.sample(pool, rng.randint(1, 4))
            graph.update([fact for fact in changed if fact not in stated], [fact for fact in changed if fact in stated])
            stated ^= set(changed)
            assert set(graph.proofs) == naive_closure(stated), seed
            assert set(filter(graph.is_stated, graph.proofs)) == stated


def test_facts_in_a_cycle_do_not_keep_each_other_alive():
    graph = Reasoner()
    graph.update([("p", "inverse", "q"), ("x", "p", "y")])
    assert graph.update([], [("x", "p", "y")]).withdrawn == [("y", "q", "x")]
    assert list(graph.proofs) == [("p", "inverse", "q")]


def test_beliefs_do_not_depend_on_order_or_batches():
    pool = [("at", "type", "functional"), *[(x, "at", y) for x in "xy" for y in "ABC"]]
    for seed in range(100):
        rng = random.Random(seed)
        keys = dict.fromkeys((rng.randrange(3), rng.choice(pool), rng.random() < 0.3) for _ in range(14))
        statements = [
            Statement(source, version, fact, rng.randrange(5), rng.choice((0.5, 1.0)), is_retraction)
            for version, (source, fact, is_retraction) in enumerate(keys, 1)
        ]
        outcomes = []
        for size in (1, 3, len(statements)):
            rng.shuffle(statements)
            beliefs, graph = Beliefs((1.0, 0.5)), Reasoner()
            for start in range(0, len(statements), size):
                graph.update(*beliefs.revise(statements[start : start + size]))
            outcomes.append((set(graph.proofs), beliefs.overruled))
        assert outcomes[0] == outcomes[1] == outcomes[2], seed
