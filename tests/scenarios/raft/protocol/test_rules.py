"""`rules.py` owns the quorum, the vote and the commit: the servers and all sentences follow a change there."""

from pathlib import Path

import pytest

from engine.runtime.events import MESSAGE
from scenarios.raft.checks.faults import ChangesAtOnce
from scenarios.raft.protocol import messages, notes, rules
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.queries import cluster
from scenarios.raft.scenario import Raft
from tests.scenarios.raft.why_rules_support import OWN, S1, S5, about_agent, copies_at_commit, run_of
from tests.support.moments import After, run_until
from tests.support.rule_owners import repetitions
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

MANUAL = Path(__file__).parents[4] / "docs/scenarios/raft.md"


def test_a_quorum_is_called_a_majority_exactly_if_it_is_the_smallest_one():
    is_majority = all(2 * (rules.quorum_size(n) - 1) <= n < 2 * rules.quorum_size(n) for n in range(1, 10))
    assert (rules.QUORUM == "majority", rules.QUORUMS == "majorities") == (is_majority, is_majority)


def test_a_cluster_of_2f_plus_1_servers_tolerates_f_failures():
    assert [rules.servers_to_tolerate(failures) for failures in range(4)] == [1, 3, 5, 7]
    assert [rules.spare_servers(voters) for voters in range(1, 7)] == [0, 0, 1, 1, 2, 2]


def test_logs_are_called_up_to_date_exactly_if_the_last_term_counts_before_the_length():
    entries = [(1, 1), (1, 9), (2, 3), (2, 4)]
    is_by_term = all(rules.is_up_to_date(one, other) == (one >= other) for one in entries for other in entries)
    words = (
        "up-to-date" in rules.LOG_AT_LEAST,
        "up-to-date" in rules.LOG_BEHIND,
        "from term 2" in rules.describe_lead((2, 3)),
    )
    assert words == (is_by_term,) * 3


def test_the_words_restrict_commits_to_the_own_term_exactly_if_the_rule_does():
    is_restricted = rules.counts_replicas(3, 3) and not rules.counts_replicas(2, 3)
    for words in (rules.COUNTED_ENTRY, rules.COUNTING_RULE, rules.COMMITS_EARLIER_TERMS, rules.NO_OP_RULE):
        assert ("own term" in words or "current term" in words) == is_restricted, words


def test_both_halves_of_a_joint_configuration_follow_another_quorum(monkeypatch):
    monkeypatch.setattr(rules, "quorum_size", lambda voters: voters // 2 + 2)
    joint = Membership(voters=(0, 1, 2), old=(2, 3, 4))
    assert joint.voters_without_quorum({0, 2, 3, 4}) == joint.voters
    assert joint.voters_without_quorum({0, 1, 2, 3}) == joint.old
    assert joint.is_quorum(range(5))
    assert joint.quorum_value({0: 9, 1: 8, 2: 7, 3: 6, 4: 5}) == 5
    assert Membership(voters=(0,)).quorum_value({0: 9}) == 0


@pytest.mark.integration
def test_elections_commits_and_the_screen_follow_another_quorum(monkeypatch):
    monkeypatch.setattr(rules, "quorum_size", lambda voters: voters // 2 + 2)
    run = run_of("at 0.2s put c-1 tea 5")
    sim = run_until(run, After(notes.Stands))
    assert cluster.vote_counts(sim, sim.agents[S1]) == (OWN, 0, 4)
    assert sim.scenario.usable_servers(sim).needed == 4
    elected = next_note(run, notes.Elected)
    assert OWN + count_senders(run.sim, messages.Vote, S1) == 4
    assert_states(rule_of(run.sim, elected), "needs the votes of {} of the 5 voters", 4)
    assert len(copies_at_commit(run, 2)) == 4
    assert_states(about_agent(run.sim, S1), "once it is stored on {} of the 5 voters", 4)


@pytest.mark.integration
def test_votes_and_reasons_follow_another_comparison_of_logs(monkeypatch):
    monkeypatch.setattr(rules, "log_rank", lambda last_entry: last_entry[:1])  # the length does not count
    run = run_of("at 0.15s partition s1,s2 > s5", "at 0.2s put c-1 tea 5", "at 0.3s campaign s5")
    text = about_agent(run_until(run, After(notes.Stands, lambda note: note.agent == S5, plus=0.003)), S5)
    [vote] = arrivals(run_until(run, lambda sim: arrivals(sim, messages.Vote, S5)), messages.Vote, S5)
    assert vote[MESSAGE].granted
    assert "refuses" not in text


@pytest.mark.integration
def test_no_other_file_computes_or_words_a_rule():
    assert (
        repetitions(
            rules,
            code=r".*(voters|servers|members|reached).* // 2.*|2 \* \S*\.f\b.*|.*(last_entry|last_term)\S* [<>].*",
            words=r"(?i)majorit|up.to.date|(entry|entries|one) (of|from) (its own|the current) term",
        )
        == ["checks/faults.py: majorit"]  # a behaviour's help, which the next test checks
    )


@pytest.mark.parametrize(
    ("declaration", "words"),
    [
        (Raft.every_request_is_answered, f"once a {rules.QUORUM} of the servers"),
        (ChangesAtOnce, f"disjoint {rules.QUORUMS}"),
    ],
)
def test_a_docstring_that_the_screen_shows_states_the_rule(declaration, words):
    help_text = declaration.intent.help if hasattr(declaration, "intent") else declaration.__doc__
    assert words in " ".join(help_text.split())


def test_the_description_states_the_quorum():
    assert f"elect a leader by {rules.QUORUM} vote" in Raft.description
    assert f"once a {rules.QUORUM} has stored it" in Raft.description


def test_the_manual_states_the_quorum():
    assert f"cut off from a {rules.QUORUM}." in " ".join(MANUAL.read_text(encoding="utf-8").split())
