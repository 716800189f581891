"""Tells a slow network from a passing delay."""

from scenarios.auction.protocol.manager.late_replies import LateReplies


def test_overlapping_requests_count_once_and_the_count_restarts_at_the_limit() -> None:
    late = LateReplies(2)
    replies = [(0, 10), (9, 11), (10, 20), (20, 30), (30, 40)]
    assert [late.record(sent, now) for sent, now in replies] == [False, False, True, False, True]


def test_a_reply_in_time_restarts_the_count() -> None:
    late = LateReplies(2)
    late.record(0, 10)
    late.reset()
    assert not late.record(10, 20)
