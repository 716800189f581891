"""The commands, metrics and recovery of the knowledge scenario."""

import json

import pytest

from engine.base.errors import CommandError, ParameterError
from scenarios.launch import launch
from tests.scenarios.knowledge.support import answers, asserts, run_graph

COLOUR = asserts("a1", "colour type functional")


def test_a_late_command_runs_and_reaches_every_agent():
    sim = run_graph("at 500s assert a12 x type A", asserts("a1", "A rdfs:subClassOf B"), agents=12, interval=5)
    assert all(("x", "type", "B") in peer.graph.proofs for peer in sim.agents)
    assert (sim.metrics()["facts"], sim.metrics()["inferred"]) == (2, 1)
    assert sim.over and not sim.warnings


def test_transitive_and_inverse_relations_combine():
    facts = "in type transitive, in inverse holds, x in y, y in z"
    sim = run_graph(asserts("a1", facts), "at 5s query a3 z holds ?what")
    assert answers(sim) == [["z holds x", "z holds y"]]
    assert sim.metrics()["inferred"] == 4


def test_a_cycle_infers_no_reflexive_facts():
    assert run_graph(asserts("a1", "A subclass B, B subclass C, C subclass A")).metrics()["inferred"] == 3


def test_a_retraction_cancels_an_assertion_that_is_still_spreading():
    assert run_graph("assert a1 x likes y", "retract a2 x likes y").metrics()["facts"] == 0


def test_an_assertion_after_a_retraction_counts_although_its_clock_is_behind():
    script = "skew a2 +60s", "assert a1 x likes y", "at 2s retract a2 x likes y", "at 5s assert a3 x likes y"
    assert run_graph(*script).metrics()["facts"] == 1


@pytest.mark.parametrize(
    ("trust", "confidence", "winner"),
    [("0.9,0.5", 1, "blue"), ("0.5,0.9", 1, "green"), ("0.9,0.5", 0.5, "green"), ("1", 1, "green")],
)
def test_trust_times_confidence_resolves_a_contradiction(trust, confidence, winner):
    script = (
        f"assert a1 sky colour blue {confidence}",
        "at 1s assert a3 sky colour green",
        "at 6s query a2 sky colour ?",
    )
    sim = run_graph(COLOUR, *script, trust=trust)
    assert answers(sim) == [[f"sky colour {winner}"]]
    assert sim.metrics()["contradictions"] == 1
    assert sim.result_tables()["overruled"][0]["winner"] == f"sky colour {winner}"


@pytest.mark.parametrize(("byzantine", "place"), [("a6", "bay-1"), ("a1", "bogus")])
def test_a_false_statement_wins_only_from_a_more_trusted_source(byzantine, place):
    sim = run_graph(f"byzantine {byzantine} contradict", "at 8s query a3 bike at ?", dataset="workshop")
    assert answers(sim) == [[f"bike at {place}"]]


def test_a_task_needs_one_running_provider_with_all_capabilities():
    facts = "t needs join, t needs cut, weld subclass join, a2 can weld, a3 can cut"
    sim = run_graph(asserts("a1", facts), "at 5s assert a2 a2 can cut", "at 10s crash a2", until=4)
    assert sim.metrics()["matched"] == 0
    sim.run(until=9)
    assert sim.metrics()["matched"] == 1
    assert sim.result_tables()["tasks"] == [{"task": "t", "providers": ["a2"]}]
    sim.run(until=11)
    assert sim.metrics()["matched"] == 0


def test_impact_follows_tasks_and_dependencies():
    script = "at 3s impact a1 a3", "at 3s impact a1 a2", "at 4s assert a1 a4 can saw", "at 4s impact a1 a3"
    assert answers(run_graph(*script, dataset="workshop")) == [["bike", "frame", "tubes"], ["bike", "frame"], []]


def test_patterns_bind_variables_and_accept_quotes():
    queries = ["?x likes ?x", "* likes *", '?x ? "New York"']
    sim = run_graph(asserts("a1", 'x likes x, x likes "New York"'), *[f"at 1s query a1 {text}" for text in queries])
    assert answers(sim) == [["x likes x"], ['x likes "New York"', "x likes x"], ['x likes "New York"']]


def test_premises_from_both_sides_of_a_partition_meet_after_it_heals():
    script = "partition a1 | *", "assert a1 A subclass B", "assert a2 x a A", "at 6s heal"
    sim = run_graph(*script, until=5)
    assert sim.metrics()["inferred"] == 0
    sim.finish()
    assert sim.metrics()["inferred"] == 1


@pytest.mark.parametrize("topology", ["mesh", "ring", "star"])
def test_a_restarted_agent_learns_of_a_retraction_despite_loss(topology):
    script = "at 9s crash a3", "at 10s retract a1 c5 subclass c6", "at 20s restart a3"
    sim = run_graph(*script, dataset="chain", loss=0.3, topology=topology)
    assert {len(peer.graph.proofs) for peer in sim.agents} == {25}


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("assert a1 ?x type A", "cannot contain the variable"),
        ("assert a1 x type A 1.5", "at most 1"),
        ('assert a1 "\\u001b[2J" type A', "control character"),
        ("assert a2 x type A", "a2 is down"),
        ("retract a1 x type c3", "it is inferred; retract a premise"),
        ("retract a1 c1 subclas c2", "no agent asserts it; did you mean"),
        ("query a1 x type", "needs a subject, a relation and an object"),
        ("impact a1 nothing", "has no fact about"),
    ],
)
def test_an_invalid_command_is_explained(command, message):
    sim = run_graph("crash a2", dataset="chain", until=0.1)
    with pytest.raises(CommandError, match=message):
        sim.apply(command)


@pytest.mark.parametrize("params", [{"trust": "2"}, {"trust": "high"}, {"trust": ""}, {"dataset": "workshp"}])
def test_an_invalid_parameter_is_refused(params):
    with pytest.raises(ParameterError, match=next(iter(params))):
        launch("knowledge", params, 1)


@pytest.mark.integration
def test_run_prints_every_query(run_cli, tmp_path):
    script = tmp_path / "queries.txt"
    facts = [f"at 0s assert a1 s{number} likes o{number}" for number in range(5)]
    queries = [f"at 0s query a1 s{number} likes ?" for number in range(6)]
    script.write_text("\n".join([*facts, *queries, "at 0s query a1 ? likes ?"]))
    printed = run_cli(f"run knowledge -p rate=0 -p dataset=empty --script {script}").out.partition("Queries")[2]
    assert [printed.count(f"s{number} likes o{number}") for number in range(5)] == [2] * 5
    assert "s5 likes ? no answers" in " ".join(printed.split())


@pytest.mark.integration
def test_run_prints_the_answers(run_cli, tmp_path):
    script = tmp_path / "query.txt"
    script.write_text("at 3s query a4 ?who can join\n")
    command = f"run knowledge -p rate=0 --script {script}"
    assert "a2 can join" in run_cli(command).out
    [query] = json.loads(run_cli(f"{command} --json").out)["queries"]
    assert query == {"query": "?who can join", "agent": "a4", "time": 3, "count": 1, "answers": ["a2 can join"]}


@pytest.mark.parametrize("pattern", ['"big dog" type ?', '"big dog" ? "a pet"  # a comment', '"? type ?"'])
def test_a_pattern_can_begin_with_a_quoted_term(pattern):
    sim = run_graph(asserts("a1", '"big dog" type "a pet"'), f"at 0s query a1 {pattern}")
    assert answers(sim) == [['"big dog" type "a pet"']]
