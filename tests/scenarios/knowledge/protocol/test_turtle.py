"""Turtle files as datasets."""

import sys

import pytest

from engine.base.errors import ParameterError
from scenarios.knowledge.protocol.datasets import initial_facts
from tests.scenarios.knowledge.support import answers, run_graph

pytestmark = pytest.mark.integration

PREFIXES = """\
@prefix : <http://example.org/> .
@prefix rdfs: <http://www.w3.org/2000/01/rdf-schema#> .
@prefix owl: <http://www.w3.org/2002/07/owl#> .
"""
ZOO = """\
:Dog rdfs:subClassOf :Animal ; rdfs:label "Dog" .
:rex a :Dog ; :in :café ; :age 3 ; :owner [ :knows [] ] .
:in a owl:TransitiveProperty ; owl:inverseOf :holds .
:café :in :town .
"""


@pytest.fixture
def turtle(tmp_path):
    def write(body, encoding="utf-8", newline="\n"):
        path = tmp_path / "data.ttl"
        path.write_text(PREFIXES + body, encoding=encoding, newline=newline)
        return str(path)

    return write


def facts_of(path, agents=2):
    return [" ".join(fact) for fact in initial_facts(path, agents)[0]]


def test_the_owl_vocabulary_drives_the_rules(turtle):
    sim = run_graph("at 4s query a2 rex ? ?", "at 4s query a2 town holds ?", dataset=turtle(ZOO))
    assert answers(sim) == [
        ["rex age 3", "rex in café", "rex in town", "rex owner _:b1", "rex type Animal", "rex type Dog"],
        ["town holds café", "town holds rex"],
    ]


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8-sig", "\r\n"), ("utf-8", "\r")])
def test_encodings_and_line_ends_give_the_same_facts(turtle, encoding, newline):
    expected = facts_of(turtle(ZOO))
    assert facts_of(turtle(f"{ZOO}# {encoding}", encoding, newline)) == expected


def test_ambiguous_names_keep_their_iri(turtle):
    body = ':x :type <http://other.example/x> ; rdfs:label "x\\u001b", "hi"@en, "hi"@de .'
    assert facts_of(turtle(body)) == [
        "http://example.org/x http://example.org/type http://other.example/x",
        "http://example.org/x label 'hi'@de",
        "http://example.org/x label 'hi'@en",
        "http://example.org/x label 'x�'",
    ]


def test_an_import_is_not_followed(turtle, tmp_path):
    other = tmp_path / "other.ttl"
    other.write_text(PREFIXES + ZOO)
    assert facts_of(turtle(f":zoo owl:imports <{other.as_uri()}> .")) == ["zoo imports other.ttl"]


@pytest.mark.parametrize(
    ("body", "message"),
    [
        (":a :b :c .\n:a ex:b :c .\n:d :e :f .", 'line 5 is not valid Turtle: Prefix "ex:" not bound'),
        (":a :b :c .\n:a :b", "line 5 is not valid Turtle"),
        ("", "has no triples"),
        (':a :b "open', "line 4 is not valid Turtle"),
        (":a :b " + "[ :b " * 3000, "nested too deeply"),
        ("".join(f":c{n} rdfs:subClassOf :c{n + 1} .\n" for n in range(1000)), "20,000 facts"),
        (":a :b " + ", ".join(f":c{n}" for n in range(10_001)) + " .", "10,000 triples"),
    ],
    ids=["prefix", "truncated", "empty", "string", "nesting", "closure", "triples"],
)
def test_an_invalid_file_is_refused(turtle, body, message):
    with pytest.raises(ParameterError, match=message):
        facts_of(turtle(body))


def test_the_limit_counts_all_agents(turtle):
    with pytest.raises(ParameterError, match="set agents=500 or fewer"):
        facts_of(turtle(":a :b " + ", ".join(f":c{n}" for n in range(2000)) + " ."), agents=1000)


def test_a_missing_rdflib_is_explained(turtle, monkeypatch):
    monkeypatch.delitem(sys.modules, "scenarios.knowledge.protocol.turtle", raising=False)
    monkeypatch.setitem(sys.modules, "rdflib", None)
    with pytest.raises(ParameterError, match="needs the package rdflib; install it with: "):
        facts_of(turtle(":without :the :extra ."))


def test_a_recording_contains_the_file(turtle, run_cli, tmp_path):
    recording = tmp_path / "zoo.swarm"
    run_cli(f"run knowledge -p dataset={turtle(ZOO)} --record {recording}")
    (tmp_path / "data.ttl").unlink()
    assert "the replay matches" in run_cli(f"replay {recording} --verify").out
