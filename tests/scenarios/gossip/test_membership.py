"""One agent's rules for advertisements and reputation."""

from __future__ import annotations

from scenarios.gossip.membership import (
    ADVERT_FORWARDS,
    BAD_REPUTATION,
    DISTRUST_TICKS,
    MAX_REPUTATION,
    PROBABILITY_ONE,
    Member,
    is_silence_suspicious,
)
from scenarios.gossip.messages import (
    Advert,
    Entry,
    Hello,
    Push,
)
from tests.support.handlers import (
    expire,
    receive,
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
