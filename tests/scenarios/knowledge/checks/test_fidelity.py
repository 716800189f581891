"""Known results for the knowledge graph: the closure of a chain of classes, and agreement with owlrl."""

import random

import pytest

from tests.scenarios.knowledge.support import answers, asserts, run_graph
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity


@pytest.mark.parametrize(
    ("subject", "script", "subclasses", "types"),
    [("10 classes", "", 45, 10), ("without the middle link", "at 3s retract a2 c5 subclass c6", 20, 5)],
)
def test_the_closure_of_a_chain(request, subject, script, subclasses, types):
    sim = run_graph(script, "at 8s query a6 ? subclass ?", "at 8s query a6 x type ?", dataset="chain")
    inferred = subclasses + types - sim.metrics()["facts"]
    rows = [
        Row("subclass facts", subclasses, len(answers(sim)[0]), 0, 1),
        Row("types", types, len(answers(sim)[1]), 0, 1),
        Row("inferred", inferred, sim.metrics()["inferred"], 0, 1),
        Row("theory line", inferred, sim.scenario.theories(sim, {})["inferred"].value, 0, 1),
    ]
    agree(request, f"a chain, {subject}", rows, source="owlrl")


@pytest.mark.parametrize(("joins", "rounds"), [("known", 4), ("stated", 8)])
def test_the_rounds_of_a_chain(request, joins, rounds):
    sim = run_graph(dataset="chain", joins=joins)
    rows = [
        Row("rounds", rounds, sim.metrics()["rounds"], 0, 1),
        Row("theory line", rounds, sim.scenario.theories(sim, {})["rounds"].value, 0, 1),
    ]
    agree(request, f"a chain of 10 classes, joins={joins}", rows, source="semi-naive evaluation")


@pytest.mark.parametrize("classes", [2, 3, 17])
def test_the_theory_line_fits_other_chains(classes):
    links = [f"k{number} subclass k{number + 1}" for number in range(1, classes)]
    sim = run_graph(asserts("a1", ", ".join([*links, "x type k1", "y type k2"])))
    assert sim.scenario.theories(sim, {})["inferred"].value == sim.metrics()["inferred"]


@pytest.mark.parametrize("seed", range(3))
def test_random_ontologies_agree_with_owlrl(tmp_path, seed):
    import owlrl
    from rdflib import OWL, RDF, RDFS, Graph, Namespace

    ex, rng, graph = Namespace("http://example.org/"), random.Random(seed), Graph()
    classes, things = [ex[f"C{n}"] for n in range(8)], [ex[f"x{n}"] for n in range(8)]
    graph.add((ex.p, RDF.type, OWL.TransitiveProperty))
    graph.add((ex.p, OWL.inverseOf, ex.q))
    for _ in range(7):
        (lower, upper), (x, y) = rng.sample(classes, 2), rng.sample(things, 2)
        graph.add((lower, RDFS.subClassOf, upper))
        graph.add((x, RDF.type, rng.choice(classes)))
        graph.add((x, rng.choice((ex.p, ex.q)), y))
    graph.serialize(tmp_path / "random.ttl", format="turtle")
    owlrl.DeductiveClosure(owlrl.OWLRL_Semantics).expand(graph)
    relations = {RDF.type: "type", RDFS.subClassOf: "subclass", ex.p: "p", ex.q: "q"}
    expected = {
        (x.removeprefix(ex), relations[relation], y.removeprefix(ex))
        for x, relation, y in graph
        if relation in relations and x != y and x.startswith(ex) and y.startswith(ex)
    }
    found = set(run_graph(dataset=str(tmp_path / "random.ttl")).agents[-1].graph.proofs)
    assert found - {("p", "type", "transitive"), ("p", "inverse", "q")} == expected
