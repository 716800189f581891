"""The rules of an agent for advertisements and reputation."""

import pickle

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.membership import (
    ADVERT_FORWARDS,
    BAD_REPUTATION,
    DISTRUST_TICKS,
    MAX_REPUTATION,
    PROBABILITY_ONE,
    VIEW_SIZE,
    Member,
    is_silence_suspicious,
)
from scenarios.gossip.protocol.messages import (
    MAX_WORD_LENGTH,
    Advert,
    Answer,
    Entry,
    Feedback,
    Hello,
    Push,
    Warn,
    Welcome,
)
from tests.support.handlers import (
    expire,
    notes_of,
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


def newcomer(agents: int = 5) -> Member:
    """Return an agent that has just joined, and has greeted three neighbours."""
    sim = world_of(first_member(agents))
    sim.apply("join")
    sim.run(until=0)
    return sim.agents[agents]


def greeted_in(member: Member, ticks: int) -> list[int]:
    """Return the receivers of all messages of the next `ticks` timer ticks."""
    return [to for _ in range(ticks) for to, _ in sent_during(member, expire, member, "call")]


def test_a_new_agent_greets_three_neighbours_at_its_start_and_at_a_restart() -> None:
    member = newcomer()
    assert "call" in member.ctx.timers
    for start in (member.on_start, member.on_restart):
        receivers = [to for to, _ in sent_during(member, start)]
        assert len(receivers) == len(set(receivers)) == 3


def test_a_new_agent_greets_its_older_neighbours_in_turn_until_they_reply_or_leave() -> None:
    member = newcomer()
    order = greeted_in(member, 5)
    assert sorted(order) == [0, 1, 2, 3, 4] and greeted_in(member, 5) == order
    receive(member, 0, Welcome(Advert(0, "store", 0)))
    assert sorted(greeted_in(member, 8)) == [1, 1, 2, 2, 3, 3, 4, 4]
    world_of(member).apply("leave a-02")
    assert sorted(greeted_in(member, 6)) == [2, 2, 3, 3, 4, 4]


def test_only_a_new_agent_tracks_which_older_agents_know_it() -> None:
    member = newcomer()
    world_of(member).apply("join")
    founder = world_of(member).agents[2]
    for agent in (member, founder):
        for sender in (0, 6):
            receive(agent, sender, Feedback((), ()))
    assert (list(member.acquainted), founder.acquainted, founder.to_greet) == ([0], {}, [])


def test_a_greeting_gets_the_own_advertisement() -> None:
    member = first_member()
    assert receive(member, 1, Hello(Advert(1, "store", 0))) == [Welcome(member.advert)]


def test_the_agents_advertise_the_capabilities_in_turn() -> None:
    agents = world_of(first_member(5)).agents
    assert [agent.advert.capability for agent in agents] == ["sense", "compute", "relay", "store", "sense"]


@pytest.mark.parametrize("excess", [0, 1])
def test_an_advertisement_with_an_overlong_capability_is_ignored(excess: int) -> None:
    member = first_member()
    receive(member, 1, Hello(Advert(1, "x" * (MAX_WORD_LENGTH + excess), 0)))
    assert len(member.view) == 1 - excess


@pytest.mark.parametrize("replies", [0, 3])
def test_a_restart_of_a_peer_clears_its_missed_replies_and_warnings_but_not_its_credit(replies: int) -> None:
    member = first_member(4)
    receive(member, 1, Hello(Advert(1, "store", 0)))
    for _ in range(replies):
        member.record_reply(1)
    for witness in (2, 3):
        receive(member, 1, Hello(Advert(1, "store", witness)))
        miss_reply(member, 1)
        receive(member, witness, Warn(1))
    assert member.reputation == ({1: replies} if replies else {})


def peers_of(member: Member) -> set[int | None]:
    return {member.pick_peer() for _ in range(50)}


def test_a_new_neighbour_is_a_peer_from_its_discovery_until_it_leaves() -> None:
    member = first_member()
    world_of(member).apply("join 2")
    assert peers_of(member) == {1, 2}
    for sender in (4, 4, 3):
        receive(member, sender, Hello(Advert(sender, "relay", 5)))
        assert peers_of(member) == {1, 2, 4, sender}
    assert notes_of(member, notes.Discovered) == [notes.Discovered(4, "relay"), notes.Discovered(3, "relay")]
    world_of(member).apply("leave a-02,a-04")
    assert peers_of(member) == {2, 4}


def test_a_new_agent_that_is_not_a_neighbour_does_not_become_a_peer() -> None:
    sim = world_of(first_member(topology="star"))
    sim.apply("join")
    leaf = sim.agents[1]
    assert peers_of(leaf) == {0}
    receive(leaf, 0, Push((), Advert(3, "store", 5)))
    assert peers_of(leaf) == {0}


def test_an_agent_may_draw_itself_if_any_partner_is_allowed() -> None:
    assert peers_of(first_member(partner="any")) == {0, 1, 2}


def test_an_agent_without_neighbours_starts_no_exchange() -> None:
    member = first_member(2)
    member.publish(Entry("f1", 1, 0, "a"))
    world_of(member).apply("leave a-02")
    assert expire(member, "call") == [] and member.received == 0


def test_neither_a_draw_nor_a_single_warning_changes_a_reputation() -> None:
    member = first_member()
    peers_of(member)
    receive(member, 2, Warn(1))
    assert not member.reputation


def test_half_of_the_piggybacked_advertisements_are_the_own_one() -> None:
    member = first_member()
    for agent in (1, 2):
        receive(member, agent, Hello(Advert(agent, "store", 0)))
    picked = [member.pick_advert().agent for _ in range(400)]
    assert [picked.count(agent) for agent in range(3)] == pytest.approx([200, 100, 100], abs=30)


def test_a_full_view_replaces_an_advertisement_and_survives_a_checkpoint() -> None:
    member = first_member()
    for time, agent in enumerate([*range(1, VIEW_SIZE + 10), VIEW_SIZE + 9]):
        receive(member, 1, Welcome(Advert(agent, "store", time)))
    assert len(member.view) == VIEW_SIZE and set(member.view.order) == set(member.view.values())
    assert pickle.loads(pickle.dumps(member.view)) == member.view


def test_the_timeout_of_a_request_counts_from_the_tick_that_sent_it() -> None:
    member = started_run("gossip", agents=2, rumours=0).agents[0]
    missed = []
    for _ in range(5):
        expire(member, "call")
        missed.append(member.missed_replies.get(1, 0))
    assert missed == [0, 0, 1, 1, 2]


@pytest.mark.parametrize(("shares", "trust", "warned"), [(True, True, 15), (True, False, 0), (False, True, 0)])
def test_an_agent_that_shares_reputation_warns_fifteen_neighbours_once(shares: bool, trust: bool, warned: int) -> None:
    member = first_member(18, share_reputation=shares, trust=trust)
    sent = [sent_during(member, miss_reply, member, 1) for _ in range(3)]
    assert [[message for _, message in batch] for batch in sent] == [[], [Warn(1)] * warned, []]
    assert notes_of(member, notes.Distrusts) == [notes.Distrusts(1, silent=True)]


def test_distrust_is_neither_prolonged_nor_lifted_while_the_reputation_stays_bad() -> None:
    member, entry = first_member(), Entry("f1", 1, 1, "z")
    member.publish(entry)
    for _ in range(2):
        receive(member, 1, Push((entry.but(text="a"),), Advert(1, "store", 0)))
        member.ticks += 1
    for _ in range(2):
        receive(member, 1, Answer((), Advert(1, "store", 0)))
    assert member.distrusted_until == {1: DISTRUST_TICKS}
