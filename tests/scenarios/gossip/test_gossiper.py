"""The rules of an agent for exchanges, its database and death certificates."""

from __future__ import annotations

import pytest

from engine.base.duration import SECOND
from scenarios.gossip import notes
from scenarios.gossip.anti_entropy import checksum_of
from scenarios.gossip.gossiper import EXPIRY_TIMER, MAX_KEYS, Gossiper
from scenarios.gossip.messages import (
    Advert,
    AnswerV2,
    Checksum,
    DeathCertificate,
    Entry,
    Feedback,
    Mismatch,
    Pull,
    Push,
    Welcome,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    restarted,
    sent_during,
    set_time,
    started_run,
    timer_delay,
    types_of,
)

ADVERT = Advert(1, "store", 0)
OLD, NEW, OTHER = Entry("f1", 1, 1, "a"), Entry("f1", 2, 1, "b"), Entry("f2", 1, 1, "c")
CERTIFICATE = DeathCertificate("f1", 1, 1, "a", 0)


def agent_with(*entries: Entry, **params) -> Gossiper:
    agent = started_run("gossip", agents=3, rumours=0, **params).agents[0]
    for entry in entries:
        agent.publish(entry)
    return agent


def test_entries_are_ordered_by_version_deletion_origin_and_text() -> None:
    entries = [OLD, OLD.but(text="z"), OLD.but(origin=2), CERTIFICATE, CERTIFICATE.but(deleted_at=1), NEW.but(origin=0)]
    for position, entry in enumerate(entries):
        assert [other for other in entries if entry.newer_than(other)] == entries[:position]


def test_only_another_text_of_the_same_version_and_origin_is_a_contradiction() -> None:
    others = [OLD.but(text="z"), OLD, OLD.but(text="z", origin=2), NEW]
    assert [OLD.contradicts(other) for other in others] == [True, False, False, False]


def test_a_push_pull_reply_has_the_rumours_from_before_the_merge() -> None:
    agent = agent_with(OLD, protocol="rumour")
    answer, feedback = receive(agent, 1, Push((OTHER, OLD), ADVERT, True))
    assert (answer.entries, feedback) == ((OLD,), Feedback(("f2",), ("f1",)))


def test_a_pull_gets_only_newer_entries_and_always_a_reply() -> None:
    agent = agent_with(NEW, OTHER)
    for known, expected in (((OLD, OTHER), (NEW,)), ((OTHER, NEW), ()), ((NEW, OTHER), ())):
        assert [answer.entries for answer in receive(agent, 1, Pull(known, ADVERT))] == [expected]


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_only_an_exchange_that_pulls_awaits_a_reply(mode: str) -> None:
    agent = agent_with(OLD, mode=mode)
    agent.exchange()
    assert len(agent.unanswered) == (mode != "push")


def test_a_full_database_takes_new_versions_but_no_new_key() -> None:
    agent = agent_with(OLD)
    agent.learned.update({f"k{number}": 0 for number in range(MAX_KEYS - 2)})
    assert agent.can_store(OTHER)
    agent.learned["last"] = 0
    assert agent.can_store(NEW) and not agent.can_store(OTHER)


def test_a_new_version_keeps_the_time_of_the_first_receipt() -> None:
    agent = agent_with(OLD)
    set_time(agent, 5)
    receive(agent, 1, Push((NEW,), ADVERT))
    assert (agent.learned, agent.received, agent.redundant) == ({"f1": 0}, 1, 0)


def test_a_certificate_is_refused_from_the_moment_it_expires() -> None:
    agent = agent_with(death_certificates=True, certificate_ttl=1.0)
    set_time(agent, SECOND - 1)
    assert agent.can_store(CERTIFICATE)
    set_time(agent, SECOND)
    assert not agent.can_store(CERTIFICATE)


def test_certificates_expire_in_order_and_also_after_a_restart() -> None:
    later = DeathCertificate("f2", 1, 1, "c", 7)
    agent = restarted(agent_with(CERTIFICATE, later, death_certificates=True, certificate_ttl=1.0))
    assert timer_delay(agent, EXPIRY_TIMER) == SECOND
    set_time(agent, SECOND)
    expire(agent, EXPIRY_TIMER)
    assert (agent.outgoing, list(agent.learned), timer_delay(agent, EXPIRY_TIMER)) == ((later,), ["f2"], 7)


def test_a_discard_keeps_a_newer_entry_that_waits_for_the_next_round() -> None:
    agent = agent_with(OLD, timing="rounds")
    receive(agent, 1, Push((NEW,), ADVERT))
    agent.discard("f1")
    assert agent.has_received("f1") and "f1" in agent.learned and not notes_of(agent, notes.Discarded)


def test_a_round_keeps_the_newest_deferred_entry_and_is_never_repeated() -> None:
    agent = agent_with(timing="rounds")
    receive(agent, 1, Push((NEW, OLD), ADVERT))
    agent.enter_round(agent.round)
    assert not agent.facts
    set_time(agent, SECOND)
    receive(agent, 1, Welcome(ADVERT))  # a message that precedes the timer starts the round
    assert agent.facts == {"f1": NEW}


def test_a_deferred_entry_does_not_replace_a_newer_one_of_the_same_round() -> None:
    agent = agent_with(timing="rounds")
    receive(agent, 1, Push((OLD,), ADVERT))
    agent.publish(NEW)
    agent.enter_round(agent.round + 1)
    assert agent.facts == {"f1": NEW}


def test_the_checksum_ignores_the_order_of_arrival_and_avoids_an_exchange() -> None:
    agent = agent_with(OLD, OTHER)
    agent.ctx.protocol_version = 2
    (answer,) = receive(agent, 1, Checksum(checksum_of(agent_with(OTHER, OLD)), ADVERT))
    assert answer.entries == ()
    assert types_of(receive(agent, 1, Checksum(checksum_of(agent_with(OTHER, NEW)), ADVERT))) == [Mismatch]


def test_a_mismatch_is_a_reply_and_only_version_2_reads_it() -> None:
    agent = agent_with(OLD)
    assert receive(agent, 1, Mismatch(ADVERT)) == []
    agent.ctx.protocol_version = 2
    assert types_of(receive(agent, 1, Mismatch(ADVERT))) == [Push]
    assert agent.reputation == {1: 1}


@pytest.mark.parametrize(("version", "opening", "known"), [(1, Push, [1]), (2, Checksum, [1, 2])])
def test_version_2_starts_with_a_checksum_and_reads_the_senders_advertisement(
    version: int, opening: type, known: list[int]
) -> None:
    agent = agent_with(OLD)
    agent.ctx.protocol_version = version
    assert types_of(expire(agent, "call")) == [opening] and agent.unanswered
    receive(agent, 2, AnswerV2((), ADVERT, ADVERT.but(agent=2)))
    assert list(agent.view) == known


@pytest.mark.parametrize(("protocol", "updates"), [("anti-entropy", 1), ("rumour", 2)])
def test_a_push_pull_with_itself_is_redundant_traffic(protocol: str, updates: int) -> None:
    agent = agent_with(OLD, protocol=protocol)
    agent.pick_peer = lambda: agent.id
    assert sent_during(agent, agent.exchange) == [] and agent.received == agent.redundant == updates


def test_a_round_timer_starts_its_round_on_a_clock_that_was_set_back_and_skips_none_on_one_that_is_ahead() -> None:
    for offset, round in ((-SECOND // 2, 2), (3 * SECOND, 5)):
        agent = agent_with(timing="rounds")
        receive(agent, 1, Push((OLD,), ADVERT))
        set_time(agent, SECOND)
        agent.ctx.set_clock(offset)
        expire(agent, "call")
        assert (agent.round, agent.deferred, agent.facts) == (round, {}, {"f1": OLD})
