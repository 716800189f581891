"""Headers-first synchronization."""

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.pow.protocol.headers import DOWNLOAD_WINDOW
from scenarios.pow.protocol.messages import MAX_HEADERS, GetData, GetHeaders, Headers, Inv, NotFound
from scenarios.pow.protocol.requests import MAX_ATTEMPTS
from tests.scenarios.pow.support import (
    PEER,
    branch_on,
    child_of,
    idle_miner,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
    set_time,
    timer_delay,
    types_of,
)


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
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_PENDING_HEADERS", 2)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 3)
    assert receive(node, PEER, headers_of(records)) == [GetData((record.id,)) for record in records[:2]]


def test_a_peer_with_too_many_announcements_does_not_block_other_peers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.requests.MAX_ITEMS_PER_PEER", 1)
    node = idle_miner()
    first, second = bytes(32), bytes([1]) * 32
    assert receive(node, PEER, Inv((first, second))) == [GetData((first,))]
    assert receive(node, 2, Inv((second,))) == [GetData((second,))]


def test_a_block_that_no_peer_sends_is_abandoned_with_its_descendants() -> None:
    node = idle_miner()
    first, second = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, second)
    for peer in (PEER, 2):
        receive(node, peer, headers_of([first, second]))
    for _ in range(MAX_ATTEMPTS):
        assert node.downloader.pending_headers
        set_time(node, node.ctx.true_time + node.downloader.timeout)
        expire(node, "retry")
    assert not node.downloader.pending_headers and "retry" not in node.ctx.timers


def test_a_header_remembers_a_limited_number_of_distinct_senders(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_HEADER_SENDERS", 2)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 2)
    for peer in (PEER, PEER, 2, 3):
        receive(node, peer, headers_of(records))
    assert [pending.peers for pending in node.downloader.pending_headers.values()] == [[PEER, 2]] * 2


def test_a_header_request_names_the_best_pending_header_and_no_private_block() -> None:
    node = idle_miner()
    *pending, _, orphan = branch_on(node, node.tree.tip, 4)
    world_of(node).apply(f"byzantine {node.name} selfish")
    expire(node, "find")
    receive(node, PEER, headers_of(pending))
    assert receive_blocks(node, orphan) == [GetHeaders((pending[-1].id, node.tree.root.id))]


def test_a_full_reply_of_known_headers_is_continued(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_HEADERS", 1)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, *records)
    (request,) = receive(restarted(node), PEER, headers_of(records[:1]))
    assert request.locator[0] == records[0].id


@pytest.mark.parametrize("defect", ["proof of work", "future"])
def test_a_reply_counts_only_up_to_its_first_invalid_header(defect: str, monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_HEADERS", 3)
    node = idle_miner()
    first, second = branch_on(node, node.tree.tip, 2)
    future = child_of(node, first, time=13 * node.rules.interval)
    invalid = future.body.header if defect == "future" else replace(second.body.header, nonce=0)
    assert receive(node, PEER, Headers((first.body.header, invalid, second.body.header))) == [GetData((first.id,))]


def test_a_node_that_fetches_lighter_branches_downloads_one(monkeypatch) -> None:
    node = idle_miner()
    monkeypatch.setattr(type(node.fork_choice), "fetches_lighter", True)
    rival = child_of(node, node.tree.tip, miner=2)
    receive_blocks(node, child_of(node, node.tree.tip))
    assert receive(node, PEER, headers_of([rival])) == [GetData((rival.id,))]


@pytest.mark.parametrize("arrived", [0, 1], ids=["in order", "orphan"])
def test_each_arriving_block_moves_the_download_window(arrived: int, monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.DOWNLOAD_WINDOW", 2)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 4)
    receive(node, PEER, headers_of(records))
    assert receive_blocks(node, records[arrived]) == [GetData((records[2].id,))]


@pytest.mark.parametrize(("orphans", "requests"), [(1, 2), (2, 1), (3, 1)])
def test_the_window_shrinks_to_one_block_as_the_orphans_fill_their_table(
    orphans: int, requests: int, monkeypatch
) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_ORPHANS", 3)
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 6)
    receive_blocks(node, *records[-orphans:])
    assert len(receive(node, PEER, headers_of(records[:3]))) == requests
    receive(node, PEER, Inv((bytes(32),)))
    assert expire(node, "retry") == [] and len(node.orphans) == orphans


@pytest.mark.parametrize(("limit", "kept"), [(3, 1), (4, 3)])
def test_distant_orphans_are_discarded_if_a_full_table_stops_the_download(limit: int, kept: int, monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_ORPHANS", limit)
    monkeypatch.setattr("scenarios.pow.protocol.headers.DOWNLOAD_WINDOW", 2)
    node = idle_miner()
    first, *orphans = branch_on(node, node.tree.tip, 4)
    receive(node, PEER, Inv((bytes(32),)))
    receive_blocks(node, *orphans)
    assert len(receive(node, PEER, headers_of([first, *orphans]))) == (kept == 1)
    assert list(node.orphans) == [record.id for record in orphans[:kept]]


def test_a_block_that_came_too_early_is_requested_at_the_next_retry() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip, time=12 * node.rules.interval)
    receive(node, PEER, headers_of([record]))
    world_of(node).apply(f"skew {node.name} -1s")
    receive_blocks(node, record)
    assert expire(node, "retry") == [GetData((record.id,))]


@pytest.mark.parametrize(("latency", "seconds"), [(0.01, 1), (2, 16)])
def test_the_retry_timer_allows_for_latency_and_later_requests_do_not_restart_it(latency: float, seconds: int) -> None:
    node = idle_miner(latency=latency)
    receive(node, PEER, Inv((bytes(32),)))
    set_time(node, 100)
    receive(node, PEER, Inv((bytes([1]) * 32,)))
    assert timer_delay(node, "retry") == seconds * SECOND - 100


def test_a_node_without_peers_stops_asking_for_headers() -> None:
    node = idle_miner()
    receive_blocks(node, branch_on(node, node.tree.tip, 2)[-1])
    node.eclipse_victims = (0, 2, 3)
    assert expire(node, "retry") == [] and "retry" not in node.ctx.timers
    set_time(node, 1)
    assert sent_during(node, node.on_restart) == []


def test_the_announcement_of_an_orphan_asks_for_headers_again() -> None:
    node = idle_miner()
    _, orphan = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, orphan)
    receive(node, PEER, Headers(()))
    assert types_of(receive(node, 2, Inv((orphan.id,)))) == [GetHeaders]


def test_a_second_announcement_does_not_end_a_download() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip)
    receive(node, PEER, headers_of([record]))
    assert receive(node, 2, Inv((record.id,))) == []
    assert sent_during(node, node.on_message, PEER, NotFound((record.id,))) == [(2, GetData((record.id,)))]


def test_a_full_reply_is_not_continued_if_the_table_of_headers_is_full(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_HEADERS", 2)
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_PENDING_HEADERS", 1)
    node = idle_miner()
    assert types_of(receive(node, PEER, headers_of(branch_on(node, node.tree.tip, 2)))) == [GetData]


def test_a_full_reply_without_a_known_parent_is_ignored(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.headers.MAX_HEADERS", 1)
    node = idle_miner()
    first, second = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, second)
    assert receive(node, PEER, headers_of([second])) == []
    assert GetHeaders in types_of(receive(node, PEER, headers_of([first])))
