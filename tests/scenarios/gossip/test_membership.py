"""The rules of an agent for advertisements and reputation."""

from __future__ import annotations

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.gossip.membership import (
    ADVERT_FORWARDS,
    BAD_REPUTATION,
    DISTRUST_TICKS,
    MAX_REPUTATION,
    PROBABILITY_ONE,
    VIEW_SIZE,
    Member,
    is_silence_suspicious,
)
from scenarios.gossip.messages import (
    Advert,
    Entry,
    Feedback,
    Hello,
    Push,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
    started_run,
    types_of,
)


def first_member(agents: int = 3, **params) -> Member:
    return started_run("gossip", agents=agents, rumours=0, mode="push", **params).agents[0]


def miss_reply(member: Member, peer: int) -> None:
    member.unanswered[peer] = member.ticks
    member.ticks += 2
    member.expire_requests()


def test_a_request_times_out_after_two_ticks() -> None:
    member = first_member()
    member.unanswered[1] = 0
    expire(member, "call")
    assert not member.missed_replies
    expire(member, "call")
    assert (member.unanswered, member.missed_replies) == ({}, {1: 1})


def test_one_missed_reply_is_never_suspicious_and_a_reply_restarts_the_count() -> None:
    assert not is_silence_suspicious(PROBABILITY_ONE, 1)
    member = first_member()
    miss_reply(member, 1)
    member.record_reply(1)
    miss_reply(member, 1)
    assert not member.distrusted_until


def test_distrust_expires_and_one_more_offence_doubles_it() -> None:
    member = first_member()
    miss_reply(member, 1)
    miss_reply(member, 1)
    member.ticks += DISTRUST_TICKS - 1
    assert not member.lift_expired_distrust(1)
    member.ticks += 1
    assert member.lift_expired_distrust(1) and member.reputation[1] == BAD_REPUTATION + 1
    miss_reply(member, 1)
    assert member.distrusted_until == {1: member.ticks + 2 * DISTRUST_TICKS}


def test_reputation_is_bounded() -> None:
    member = first_member()
    entry = Entry("f1", 1, 1, "z")
    member.publish(entry)
    for _ in range(2 * MAX_REPUTATION):
        member.record_reply(1)
        receive(member, 2, Push((entry.but(text="a"),), Advert(2, "store", 0)))
    assert member.reputation == {1: MAX_REPUTATION, 2: -MAX_REPUTATION}


def test_a_distrusted_peer_is_contacted_if_every_draw_picks_it() -> None:
    member = first_member(agents=2)
    member.set_reputation(1, BAD_REPUTATION)
    assert member.pick_peer() == 1


def test_only_a_later_advertisement_of_a_known_agent_clears_distrust() -> None:
    member = first_member()
    member.set_reputation(1, BAD_REPUTATION)
    for time, reputation in ((5, BAD_REPUTATION), (5, BAD_REPUTATION), (6, 0)):
        member.merge_advert(2, Advert(1, "store", time))
        assert member.reputation[1] == reputation


def test_only_a_younger_agents_advertisement_is_forwarded_and_a_limited_number_of_times() -> None:
    member = first_member()
    member.merge_advert(1, Advert(1, "store", 0))
    member.merge_advert(1, Advert(2, "store", 5))
    assert list(member.adverts_to_forward) == [2]
    picked = []
    while member.adverts_to_forward and len(picked) < 100:
        picked.append(member.pick_advert().agent)
    assert (picked.count(2), picked.count(1)) == (ADVERT_FORWARDS, 0)


def test_an_advertisement_of_an_agent_that_does_not_exist_adds_no_peer() -> None:
    member = first_member()
    member.merge_advert(1, Advert(3, "store", 5))
    assert not member.met


def test_a_restarted_agent_greets_three_neighbours() -> None:
    member = first_member(agents=6)
    assert types_of([message for _, message in sent_during(member, member.on_restart)]) == [Hello] * 3


@pytest.mark.parametrize(
    ("trust", "ticks", "is_avoided"), [(True, 0, True), (False, 0, False), (True, DISTRUST_TICKS, False)]
)
def test_a_peer_is_avoided_only_with_trust_and_while_the_distrust_lasts(
    trust: bool, ticks: int, is_avoided: bool
) -> None:
    member = first_member(trust=trust)
    member.set_reputation(1, BAD_REPUTATION)
    member.ticks = ticks
    assert ([member.pick_peer() for _ in range(100)].count(1) < 20) == is_avoided


def test_a_reply_ends_the_request_and_replies_restore_the_threshold_for_silence() -> None:
    member = first_member(agents=30)
    for peer in range(10, 30):
        miss_reply(member, peer)
    for peer, replies in ((1, 0), (2, 200)):
        member.unanswered[3] = member.ticks
        for _ in range(replies + 1):
            member.record_reply(3)
        miss_reply(member, peer)
        miss_reply(member, peer)
    assert list(member.distrusted_until) == [2] and 3 not in member.missed_replies


@pytest.mark.parametrize(
    ("sender", "message"),
    [(1, Push((), Advert(3, "store", 5))), (3, Push((), Advert(1, "store", 0))), (3, Feedback((), ()))],
)
def test_a_new_agent_is_discovered_by_its_advertisement_or_its_message(sender: int, message: object) -> None:
    member = first_member(topology="mesh")
    world_of(member).apply("join")
    receive(member, sender, message)
    member.refresh_contacts()
    assert member.discovered == [3] and not member.acquainted


def test_an_advertisement_has_its_agents_start_and_few_wait_to_be_forwarded() -> None:
    member = first_member()
    world_of(member).run(until=0.001)
    member = restarted(member)
    assert member.advert == Advert(0, member.capability, 1000)
    for agent in range(1, VIEW_SIZE + 2):
        member.merge_advert(1, Advert(agent, "store", SECOND))
    assert len(member.adverts_to_forward) == VIEW_SIZE
