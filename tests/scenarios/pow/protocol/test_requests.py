"""The download tracker: one announcer is asked at a time, and the next after a refusal or timeout."""

import pickle

from scenarios.pow.protocol.requests import MAX_ANNOUNCERS, MAX_ATTEMPTS, MAX_ITEMS_PER_PEER, Requests


def any_peer(peer: int) -> bool:
    return True


def test_announcers_are_asked_in_order() -> None:
    requests: Requests[str] = Requests()
    assert requests.add_announcement("a", 4) and requests.add_announcement("a", 2) and requests.add_announcement("a", 4)
    assert requests.next_peer("a", 0, any_peer) == 4
    assert requests.next_peer("a", 0, any_peer) is None, "a request is pending"
    assert not requests.mark_failed("a", 2), "peer 2 had no pending request"
    assert requests.mark_failed("a", 4)
    assert requests.next_peer("a", 1, any_peer) is None and "a" not in requests, "no announcer is left"
    assert not requests.counts_by_peer


def test_after_a_timeout_the_fallback_peer_is_asked() -> None:
    requests: Requests[str] = Requests()
    requests.add_announcement("a", 1)
    assert requests.next_peer("a", 10, any_peer, lambda: 9) == 1
    assert list(requests.items_to_request(9)) == [] and list(requests.items_to_request(10)) == ["a"]
    peers = []
    while (peer := requests.next_peer("a", 20, any_peer, lambda: 9)) is not None:
        peers.append(peer)
        assert requests.mark_failed("a", peer)
    assert peers == [9] * (MAX_ATTEMPTS - 1) and "a" not in requests


def test_unreachable_peers_are_skipped() -> None:
    requests: Requests[str] = Requests()
    for peer in (1, 2, 3):
        requests.add_announcement("a", peer)
    assert requests.next_peer("a", 0, lambda peer: peer == 3) == 3


def test_announcements_are_limited_per_peer_until_items_are_forgotten() -> None:
    requests: Requests[str] = Requests()
    heard = [requests.add_announcement(str(number), 1) for number in range(MAX_ITEMS_PER_PEER + 5)]
    assert heard.count(True) == MAX_ITEMS_PER_PEER == len(requests)
    assert requests.add_announcement("another", 2), "the limit is per peer"
    requests.forget_item("0")
    assert requests.add_announcement("late", 1)
    for peer in range(100):
        requests.add_announcement("another", peer)
    assert len(requests.items["another"].announcers) == MAX_ANNOUNCERS


def test_a_repeated_announcement_earns_no_second_request() -> None:
    requests: Requests[str] = Requests()
    for _ in range(2):
        requests.add_announcement("a", 0)
    assert requests.next_peer("a", 10, any_peer) == 0
    assert list(requests.items_to_request(9)) == [] and list(requests.items_to_request(10)) == ["a"]
    assert requests.next_peer("a", 20, any_peer) is None
    assert not requests.mark_failed("a", 0) and requests.next_peer("a", 20, any_peer) is None, "it was dropped"


def test_a_refused_item_is_due_at_once_even_after_a_checkpoint() -> None:
    requests: Requests[str] = Requests()
    requests.add_announcement("a", 1)
    requests.next_peer("a", 10, any_peer)
    requests.mark_failed("a", 1)
    assert list(pickle.loads(pickle.dumps(requests)).items_to_request(0)) == ["a"]
