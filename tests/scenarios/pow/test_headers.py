"""Headers-first synchronization."""

from __future__ import annotations

import pytest

from scenarios.pow.headers import DOWNLOAD_WINDOW
from scenarios.pow.messages import MAX_HEADERS, GetData, GetHeaders, Headers, Inv
from scenarios.pow.requests import MAX_ATTEMPTS
from tests.scenarios.pow.support import PEER, branch_on, child_of, idle_miner, receive_blocks
from tests.support.handlers import expire, receive, set_time, timer_delay, types_of


def headers_of(records: list) -> Headers:
    return Headers(tuple([record.body.header for record in records]))


def test_one_header_request_is_pending_until_its_peer_replies() -> None:
    node = idle_miner()
    _, *orphans = branch_on(node, node.tree.tip, 4)
    for orphan, replier, requests in zip(orphans, (2, 2, PEER), (1, 0, 1), strict=True):
        receive(node, replier, Headers(()))
        assert types_of(receive_blocks(node, orphan)) == [GetHeaders] * requests


def test_an_unanswered_header_request_is_repeated_a_limited_number_of_times() -> None:
    node = idle_miner()
    node.downloader.request_headers(node, PEER)
    assert [len(expire(node, "retry")) for _ in range(MAX_ATTEMPTS)] == [1] * (MAX_ATTEMPTS - 1) + [0]
    assert "retry" not in node.ctx.timers


def test_a_branch_with_no_more_work_is_not_downloaded() -> None:
    node = idle_miner()
    rivals = branch_on(node, node.tree.tip, 2, miner=2)
    receive_blocks(node, child_of(node, node.tree.tip))
    assert receive(node, PEER, headers_of(rivals[:1])) == []
    assert receive(node, PEER, headers_of(rivals)) == [GetData((record.id,)) for record in rivals]


def test_a_full_reply_is_continued_once_and_blocks_are_requested_in_a_window() -> None:
    node = idle_miner()
    records = branch_on(node, node.tree.tip, MAX_HEADERS)
    follow_up, *requests = receive(node, PEER, headers_of(records))
    assert follow_up.locator[0] == records[-1].id
    assert requests == [GetData((record.id,)) for record in records[:DOWNLOAD_WINDOW]]
    assert receive(node, PEER, headers_of(records)) == []


def test_a_block_is_requested_again_only_after_the_timeout() -> None:
    node = idle_miner()
    receive(node, PEER, Inv((bytes(32),)))
    for delay, count in ((-1, 0), (0, 1)):
        set_time(node, node.downloader.timeout + delay)
        assert expire(node, "retry") == [GetData((bytes(32),))] * count


@pytest.mark.parametrize("is_for_headers", [False, True])
def test_the_retry_timer_runs_while_a_request_is_pending(is_for_headers: bool) -> None:
    node = idle_miner()
    _, orphan = branch_on(node, node.tree.tip, 2)
    receive(node, PEER, orphan.body if is_for_headers else Inv((orphan.id,)))
    assert timer_delay(node, "retry") == node.downloader.timeout
    expire(node, "retry")
    assert "retry" in node.ctx.timers


def test_a_header_without_a_parent_and_a_block_that_waits_as_an_orphan_are_not_requested() -> None:
    node = idle_miner()
    first, second = branch_on(node, node.tree.tip, 2)
    assert receive(node, PEER, headers_of([second])) == []
    receive_blocks(node, second)
    assert receive(node, PEER, headers_of([first, second])) == [GetData((first.id,))]


def test_headers_beyond_the_limit_are_dropped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scenarios.pow.headers.MAX_PENDING_HEADERS", 2)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 3)
    assert receive(node, PEER, headers_of(records)) == [GetData((record.id,)) for record in records[:2]]


def test_a_peer_with_too_many_announcements_does_not_block_other_peers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scenarios.pow.requests.MAX_ITEMS_PER_PEER", 1)
    node = idle_miner()
    first, second = bytes(32), bytes([1]) * 32
    assert receive(node, PEER, Inv((first, second))) == [GetData((first,))]
    assert receive(node, 2, Inv((second,))) == [GetData((second,))]
