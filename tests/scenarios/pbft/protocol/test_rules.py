"""`rules.py` owns the quorums and the choice of the primary: the agents and all sentences follow a change there."""

import re
from pathlib import Path

import pytest

from scenarios.pbft.checks.faults import Colluder
from scenarios.pbft.commentary import tutorials
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes, rules
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.queries import cluster, observed
from scenarios.pbft.scenario import Pbft
from scenarios.pbft.screen import views
from tests.scenarios.pbft.rule_runs import OWN, PAY, about_agent, run_of
from tests.support.moments import run_until
from tests.support.rule_owners import repetitions
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

MANUAL = Path(__file__).parents[4] / "docs/scenarios/pbft.md"


@pytest.fixture
def raise_by_one(monkeypatch):
    """Return a function that adds one replica to the named threshold, and returns its new size for f=2."""

    def change(name):
        old = getattr(rules, name)
        monkeypatch.setattr(rules, name, rules.Threshold(old.times_f, old.plus + 1))
        rules.quorums_of.cache_clear()
        return old.size(2) + 1

    yield change
    rules.quorums_of.cache_clear()


def test_the_thresholds_are_those_of_the_paper():
    assert PbftParams(f=2).quorums == rules.Quorums(
        replicas=7, prepare=5, commit=5, checkpoint=5, view_change=5, reply=3, join=3, report=3
    )
    assert [str(one) for one in (rules.GROUP, rules.PREPARE_MESSAGES, rules.REPLY)] == ["3f+1", "2f", "f+1"]


@pytest.mark.parametrize("replicas", [4, 5, 6])
def test_two_quorums_share_a_correct_replica_in_a_group_of_any_size(replicas):
    f = 1
    quorums = rules.quorums_of(f, replicas)
    for size in (quorums.prepare, quorums.commit, quorums.checkpoint, quorums.view_change):
        assert 2 * size - replicas > f and size <= replicas - f


def test_the_formula_of_the_primary_gives_the_primary():
    for view in range(9):
        assert eval(rules.PRIMARY.replace("mod", "%"), {"v": view, "n": 4}) == rules.primary_of(view, 4)
    assert [rules.primary_of(view, 4) for view in range(5)] == [0, 1, 2, 3, 0], rules.PRIMARY_RULE


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "phase", "kinds", "words"),
    [
        ("PREPARE", "prepared", (m.PrePrepare, m.Prepare), "Seq 1 needs {} matching prepare votes"),
        ("COMMIT", "committed", m.Commit, "Seq 1 executes after {} matching COMMIT messages"),
    ],
)
def test_a_phase_follows_its_own_quorum(raise_by_one, name, phase, kinds, words):
    size = raise_by_one(name)
    run = run_of(PAY)
    sim = run_until(run, lambda sim: arrivals(sim, kinds, 1))
    assert_states(about_agent(sim, "r1"), words, size)
    run_until(run, lambda sim: getattr(sim.agents[1].log[1], phase))
    assert OWN + count_senders(run.sim, kinds, 1) == size
    _, prepare, commit, _ = views.vote_matrix(run.sim).rows[1].cells[0]
    expected = {"PREPARE": size - 1, "COMMIT": size - 1, name: size}
    assert {"PREPARE": prepare.need, "COMMIT": commit.need} == expected
    rounds = "after {PREPARE} (prepare) or {COMMIT} (commit) matching votes".format(**expected)
    assert rounds in rule_of(run.sim, next_note(run, observed.Final))


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "fault", "note", "kind", "own", "words"),
    [
        ("REPLY", "", notes.Answered, m.Reply, 0, "and had {} matching replies"),
        ("CHECKPOINT", "", observed.Stable, m.Checkpoint, OWN, "stable with {} matching digests"),
        ("VIEW_CHANGE", "at 0s crash r0", notes.NewView, m.ViewChange, OWN, "its primary has {} VIEW-CHANGE messages"),
    ],
)
def test_a_decision_follows_its_own_quorum(raise_by_one, name, fault, note, kind, own, words):
    size = raise_by_one(name)
    run = run_of(fault, PAY, checkpoint_interval=1)
    decision = next_note(run, note)
    assert own + count_senders(run.sim, kind, decision.agent) == size
    assert_states(rule_of(run.sim, decision), words, size)


@pytest.mark.integration
def test_the_agents_and_the_screen_follow_another_choice_of_the_primary(monkeypatch):
    monkeypatch.setattr(rules, "primary_of", lambda view, replicas: (3 * view + 2) % replicas)
    run = run_of(PAY, "at 3s crash r2", "at 3s pay c-1 c-2 5")
    assert not next_note(run, notes.Answered).data.late
    assert run.sim.names[next_note(run, observed.ViewChange).data.primary] == "r5"
    assert next_note(run, notes.NewView).agent == 5
    assert next_note(run, notes.Answered).data.timestamp == 2
    assert views.vote_matrix(run.sim).title.startswith("View 1, primary r5")
    assert cluster.is_primary(run.sim, run.sim.agents[5])


@pytest.mark.integration
def test_no_other_file_computes_or_words_a_rule():
    assert repetitions(
        rules,
        code=r".*\.f [-+] \d|\d \* \S*\.f|.*view.* % .*|.*\.quorum - 1",
        words=r"\b\d?f ?\+ ?\d|(?<!\.)\b\df\b|\bmod\b|\d of (the )?\d",
    ) == [
        "checks/faults.py: f+1",  # a behaviour's help, which the next test checks
        "checks/invariants.py: 2 * params.f + 1",  # the specification
        "checks/invariants.py: 2 * params.f",
        "checks/metrics.py: 9f+2",  # a published count of messages, which names its group
    ]


@pytest.mark.parametrize(
    ("declaration", "words"),
    [
        (Pbft.view, f"replica ({rules.PRIMARY.replace('v', 'view')})"),
        (Pbft.height, f"executed on {rules.ROUNDS} replicas"),
        (Colluder, f"{rules.JOIN} colluders break"),
        (m.Commit, f"and {rules.PREPARE_MESSAGES} matching prepares"),
        (m.NewView, f"at least {rules.VIEW_CHANGE} view-changes"),
        (m.Committed, f"on {rules.REPORT} matching claims"),
        (m.State, f"if {rules.REPORT} replicas have reported"),
    ],
)
def test_a_docstring_that_the_screen_shows_states_the_rule(declaration, words):
    help_text = declaration.intent.help if hasattr(declaration, "intent") else declaration.__doc__
    assert words in " ".join(help_text.split())


def test_the_description_states_the_size_of_the_group():
    assert f"f Byzantine replicas out of {rules.GROUP}" in Pbft.description


def test_the_manual_states_the_rules():
    text = " ".join(MANUAL.read_text(encoding="utf-8").split())
    for words in (f"PBFT needs {rules.GROUP} in all", f"of them ({rules.ROUNDS}) form", f"replies ({rules.REPLY})"):
        assert words in text


def test_the_numbers_that_tutorials_spell_out_are_true():
    needs, text = tutorials.NEEDS, re.sub(r"\s+", " ", repr(tutorials.EXPERIMENTS))
    claims = {
        "so one replica may fail": needs.replicas - needs.request == 1,
        "three replicas are a quorum": needs.request <= 3,
        "r0, r1 and r2 are a quorum": needs.request <= 3,
        "A client accepts two matching replies": needs.reply == 2,
        "four tolerate one faulty replica, and seven tolerate two": [rules.GROUP.size(f) for f in (1, 2)] == [4, 7],
    }
    assert [words for words, is_true in claims.items() if not (is_true and words in text)] == []
