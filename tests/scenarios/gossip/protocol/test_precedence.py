"""The order of versions has one owner, whose words agree with its decision."""

from itertools import permutations, product

import pytest

from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.messages import DeathCertificate, Entry
from scenarios.gossip.queries import observed, propagation
from scenarios.gossip.queries.tally import Version
from scenarios.launch import launch
from tests.support.invariants import violated
from tests.support.moments import notes_of
from tests.support.paths import ROOT

CONFLICT = "at 5s partition a-01,a-02 | *\nat 6s update a-04 f1 four\nat 7s update a-01 f1 one\nat 12s heal"


def test_the_words_about_version_numbers():
    assert Entry("f1", 2, 0, "a").newer_than(DeathCertificate("f1", 1, 9, "z", 9)), "update the words"
    assert "the higher one wins" in precedence.VERSION_RULE and "by their numbers" in precedence.CLOCK_RULE
    assert "highest version" in precedence.FORWARDING_RULE and "highest version" in precedence.BRIEF_FORWARDING_RULE


def test_the_words_about_certificates():
    assert DeathCertificate("f1", 1, 0, "a", 0).newer_than(Entry("f1", 1, 9, "z")), precedence.CERTIFICATE_RULE
    assert "replaces the deleted version" in precedence.CERTIFICATE_RULE


@pytest.mark.parametrize("texts", ["az", "za"])
def test_the_words_about_publishers(texts):
    stem = "high" if Entry("f1", 1, 2, texts[0]).newer_than(Entry("f1", 1, 1, texts[1])) else "low"
    manual = (ROOT / "docs/scenarios/gossip.md").read_text(encoding="utf-8")
    assert f"{stem}er origin" in precedence.WINNING_ORIGIN
    assert f"{stem}est number" in precedence.ORIGIN_RULE
    assert f"{stem}er number" in precedence.BRIEF_ORIGIN_RULE
    assert f"keep the text of the agent with the {stem}er number" in manual


def test_the_words_about_texts():
    is_last = Entry("f1", 1, 0, "noon, says a-05").newer_than(Entry("f1", 1, 0, "noon"))
    assert f"sorts {'last' if is_last else 'first'}" in precedence.WINNING_TEXT
    assert ("which is the extended one" in precedence.TEXT_RULE) == is_last


def test_observers_order_versions_as_agents_do():
    entries = [Entry("f1", *fields) for fields in product((1, 2), (0, 1), "az")]
    for one, other in permutations(entries, 2):
        versions = [Version(entry.key, entry.version, entry.origin) for entry in (one, other)]
        if versions[0] != versions[1]:
            assert versions[0].newer_than(versions[1]) == one.newer_than(other)


@pytest.mark.parametrize(("sign", "winner"), [(1, 3), (-1, 0)])
def test_agents_events_and_views_follow_a_change_of_the_tie_break(monkeypatch, sign, winner):
    def rank(version, origin, deleted_at=-1, text=""):
        return version, deleted_at, sign * origin, text

    monkeypatch.setattr(precedence, "rank", rank)
    for comparison in ("__lt__", "__le__", "__gt__", "__ge__"):  # no code may order versions as tuples
        monkeypatch.setattr(Version, comparison, None)
    sim = launch("gossip", {"agents": 4}, 1, CONFLICT)
    sim.finish()
    assert {agent.facts["f1"].origin for agent in sim.agents} == {winner}
    assert [note.data.winner for note in notes_of(sim, observed.ConcurrentVersion)] == [winner]
    assert propagation.followed_update(sim) == Version("f1", 2, winner)
    assert propagation.count_informed(sim) == 4
    assert not violated(sim) and not sim.failures
