"""The rules of an agent for exchanges, its database and death certificates."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.common.periodic import PERIOD_TIMER
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.anti_entropy import checksum_of
from scenarios.gossip.protocol.gossiper import EXPIRY_TIMER, MAX_KEYS, Gossiper
from scenarios.gossip.protocol.messages import (
    Advert,
    Answer,
    AnswerV2,
    Checksum,
    DeathCertificate,
    Entry,
    Feedback,
    Hello,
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


@pytest.mark.parametrize(("mode", "kind", "updates"), [("push", Push, 2), ("pull", Pull, 0)])
def test_an_agent_follows_a_switch_of_the_mode(mode: str, kind: type, updates: int) -> None:
    agent = agent_with(OLD)
    world_of(agent).apply(f"switch mode {mode}")
    assert types_of(expire(agent, "call")) == [kind]
    agent.pick_peer = lambda: agent.id
    assert expire(agent, "call") == expire(agent, "call") == []
    assert agent.received == agent.redundant == updates


@pytest.mark.parametrize(
    "message", [Pull((), ADVERT), Checksum(b"", ADVERT), Mismatch(ADVERT), Hello(ADVERT), Welcome(ADVERT)]
)
def test_an_agent_learns_the_advertisement_in_each_message(message: object) -> None:
    agent = agent_with()
    agent.ctx.protocol_version = 2
    receive(agent, 2, message)
    assert agent.view == {1: ADVERT}


@pytest.mark.parametrize(("version", "replies"), [(1, [Answer]), (2, [AnswerV2, Mismatch])])
def test_an_agent_replies_only_with_messages_of_its_version(version: int, replies: list[type]) -> None:
    agent = agent_with()
    agent.ctx.protocol_version = version
    assert types_of(receive(agent, 1, Pull((), ADVERT)) + receive(agent, 1, Checksum(b"", ADVERT))) == replies


def test_an_answer_ends_the_request_and_only_a_contradiction_costs_reputation() -> None:
    agent = agent_with(OLD)
    agent.unanswered[1] = 0
    receive(agent, 1, Answer((NEW, OTHER), ADVERT))
    receive(agent, 2, Push((NEW.but(text="z"),), ADVERT))
    assert (agent.unanswered, agent.reputation) == ({}, {1: 1, 2: -2})


def test_a_malformed_entry_is_not_stored() -> None:
    agent = agent_with()
    receive(agent, 1, Push((OLD.but(version=0), OTHER), ADVERT))
    assert list(agent.facts) == ["f2"]


def test_a_restarted_agent_spreads_its_stored_updates() -> None:
    (push,) = expire(restarted(agent_with(OLD, mode="push")), "call")
    assert push.entries == (OLD,)


def test_an_agent_that_only_pushes_runs_no_timer_without_updates() -> None:
    agent = agent_with(mode="push")
    assert not agent.ctx.timers
    receive(agent, 1, Push((OLD,), ADVERT))
    agent.delete("f1")
    assert expire(agent, "call") == [] and not agent.ctx.timers


def test_the_first_exchange_has_a_random_offset_and_an_update_does_not_delay_it() -> None:
    agent = agent_with()
    offset = timer_delay(agent, "call")
    receive(agent, 1, Push((OLD,), ADVERT))
    assert 0 < timer_delay(agent, "call") == offset < SECOND


@pytest.mark.parametrize(("timing", "distinct"), [("periodic", 1), ("poisson", 50)])
def test_exchanges_are_one_interval_apart_exactly_or_on_average(timing: str, distinct: int) -> None:
    agent, delays = agent_with(timing=timing), []
    for _ in range(50):
        expire(agent, "call")
        delays.append(timer_delay(agent, "call"))
    assert len(set(delays)) == distinct and sum(delays) == pytest.approx(50 * SECOND, rel=0.4)


@pytest.mark.parametrize("timer", [PERIOD_TIMER, EXPIRY_TIMER])
def test_the_other_timers_start_neither_an_exchange_nor_a_round(timer: str) -> None:
    agent = agent_with(timing="rounds", update_interval=5.0)
    assert expire(agent, timer) == []
    assert agent.round == 1 and PERIOD_TIMER in agent.ctx.timers


def test_an_agent_reports_new_replaced_and_stale_updates() -> None:
    agent = agent_with(protocol="rumour", k=1)
    receive(agent, 1, Push((OLD, OTHER, NEW), ADVERT))
    receive(agent, 1, Feedback((), ("f1",)))
    receive(agent, 1, Push((OLD, OTHER), ADVERT))
    assert [note.text for note in notes_of(agent, notes.Heard)] == ["a", "c", "b"]
    assert [note.key for kind in (notes.Replaced, notes.Stale) for note in notes_of(agent, kind)] == ["f1", "f1"]


@pytest.mark.parametrize(("clock", "deleted_at"), [(7, 7), (-7, 0)])
def test_a_certificate_has_the_local_time_of_the_deletion_which_is_never_negative(clock: int, deleted_at: int) -> None:
    agent = agent_with(OLD, death_certificates=True, certificate_ttl=1.0)
    agent.ctx.set_clock(clock)
    agent.delete("f1")
    assert agent.outgoing == (CERTIFICATE.but(deleted_at=deleted_at),)
    assert timer_delay(agent, EXPIRY_TIMER) == deleted_at + SECOND - clock


def test_a_deletion_without_certificates_ends_the_rumour() -> None:
    agent = agent_with(OLD, protocol="rumour")
    agent.delete("f1")
    assert not agent.outgoing and notes_of(agent, notes.Discarded) == [notes.Discarded("f1", was_hot=True)]


@pytest.mark.parametrize(("ttl", "kept"), [(0.0, ["f1", "f2"]), (1.0, ["f2"])])
def test_only_a_certificate_with_a_time_to_live_expires(ttl: float, kept: list[str]) -> None:
    agent = agent_with(CERTIFICATE, death_certificates=True, certificate_ttl=ttl)
    set_time(agent, 9 * SECOND)
    receive(agent, 1, Push((OTHER,), ADVERT))
    expire(agent, EXPIRY_TIMER)
    assert list(agent.facts) == kept and EXPIRY_TIMER not in agent.ctx.timers


@pytest.mark.parametrize(("entry", "ttl"), [(CERTIFICATE, 0.0), (OLD, 1.0)])
def test_a_restart_sets_no_expiry_timer_if_no_entry_can_expire(entry: Entry, ttl: float) -> None:
    agent = agent_with(entry, death_certificates=True, certificate_ttl=ttl)
    agent.on_restart()
    assert EXPIRY_TIMER not in agent.ctx.timers


def test_a_certificate_that_expired_while_the_clock_jumped_is_due_at_once() -> None:
    agent = agent_with(CERTIFICATE, OTHER, death_certificates=True, certificate_ttl=1.0)
    agent.ctx.set_clock(5 * SECOND)
    agent.delete("f2")
    assert timer_delay(agent, EXPIRY_TIMER) == 0


def test_a_crash_loses_the_updates_that_wait_for_the_next_round() -> None:
    agent = agent_with(OLD, timing="rounds")
    receive(agent, 1, Push((OTHER,), ADVERT))
    assert list(restarted(agent).learned) == ["f1"]


@pytest.mark.parametrize("is_published", [False, True])
def test_an_idle_agent_starts_to_push_at_the_next_round(is_published: bool) -> None:
    agent = agent_with(timing="rounds", mode="push")
    set_time(agent, 3 * SECOND - 10)
    if is_published:
        agent.publish(OLD)
    else:
        receive(agent, 1, Push((OLD,), ADVERT))
    assert timer_delay(agent, "call") == 10
    assert types_of(expire(agent, "call")) == [Push] and agent.round == 4


def test_a_clock_that_was_set_back_delays_the_next_round_by_at_most_one_interval() -> None:
    agent = agent_with(timing="rounds")
    agent.ctx.set_clock(-60 * SECOND)
    expire(agent, "call")
    assert timer_delay(agent, "call") == SECOND


def test_feedback_about_a_rumour_that_is_not_hot_yet_does_not_count() -> None:
    agent = agent_with(timing="rounds", protocol="rumour", k=1)
    receive(agent, 1, Push((OLD,), ADVERT))
    receive(agent, 1, Feedback((), ("f1",)))
    expire(agent, "call")
    assert agent.outgoing == (OLD,)


def test_a_contact_with_itself_is_unnecessary_but_one_with_a_peer_awaits_feedback() -> None:
    agent = agent_with(OLD, protocol="rumour", mode="push", k=1)
    expire(agent, "call")
    assert agent.hot
    agent.pick_peer = lambda: agent.id
    expire(agent, "call")
    assert not agent.hot


def test_a_push_without_rumours_gets_no_feedback() -> None:
    assert receive(agent_with(protocol="rumour"), 1, Push((), ADVERT, True)) == []


def test_a_coin_ends_one_in_k_rumours_and_only_after_an_unnecessary_contact() -> None:
    keys = tuple([f"k{number}" for number in range(80)])
    agent = agent_with(*[OLD.but(key=key) for key in keys], protocol="rumour", removal="coin", k=4)
    receive(agent, 1, Feedback(keys, ()))
    assert len(agent.hot) == 80
    receive(agent, 1, Feedback((), keys))
    assert 50 < len(agent.hot) < 70


def test_the_first_round_starts_with_the_run() -> None:
    assert world_of(agent_with(timing="rounds")).messages["sent"] == 3
