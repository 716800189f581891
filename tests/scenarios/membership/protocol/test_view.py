"""A member's view, its outbox and its probe order."""

import pytest

from engine.base.streams import Stream
from scenarios.membership.protocol.messages import Update
from scenarios.membership.protocol.outbox import MAX_PIGGYBACKED, Outbox
from scenarios.membership.protocol.swim import RoundRobin
from scenarios.membership.protocol.view import View


def update(member, status="alive", incarnation=0):
    return Update(member, status, incarnation, ("web",))


def view_with(*updates, initial=4):
    view = View(initial, 1)
    for one in updates:
        view.put(one)
    return view


def test_the_checksum_depends_on_the_contents_and_not_on_their_history():
    direct = view_with(update(1, "alive", 1), update(2, "dead"))
    indirect = view_with(update(2, "suspect"), update(1, "dead"), update(2, "dead"), update(1, "alive", 1))
    assert direct.checksum == indirect.checksum != view_with(update(2, "alive", 1), update(1, "dead")).checksum
    assert indirect.dead == [2]


def test_members_that_join_follow_the_initial_list_on_the_ring():
    view = view_with(update(9), update(7))
    assert list(view.ring_from(3, 1)) == [7, 9, 0, 1, 2]
    assert list(view.ring_from(7, -1)) == [3, 2, 1, 0, 9]
    assert view.get(8) is None


@pytest.mark.parametrize("size", [4, 40])
def test_a_sample_has_no_dead_or_excluded_member(size):
    view, rng = view_with(update(1, "dead"), initial=size), Stream(1, "test")
    samples = [view.sample_live(rng, 3, 0) for _ in range(200)]
    assert {member for sample in samples for member in sample} == set(range(2, size))
    assert {len(set(sample)) for sample in samples} == {min(3, size - 2)}


@pytest.mark.parametrize("size", [1, 2, 12, 31])
def test_each_traversal_visits_every_target_once(size):
    order, rng = RoundRobin(), Stream(1, "test")
    for _ in range(5):
        assert sorted(order.advance(rng, size) for _ in range(size)) == list(range(size))


def test_an_update_is_piggybacked_three_log_n_times():
    outbox = Outbox()
    outbox.add(update(1))
    assert sum(len(outbox.take(32)) for _ in range(20)) == 12


def test_a_full_message_takes_the_updates_that_were_sent_least():
    outbox = Outbox()
    for member in range(MAX_PIGGYBACKED + 1):
        outbox.add(update(member))
    assert len(outbox.take(32)) == MAX_PIGGYBACKED
    assert outbox.take(32)[0].member == MAX_PIGGYBACKED
