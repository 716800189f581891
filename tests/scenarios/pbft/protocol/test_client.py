"""A client's rules for requests and replies."""

import pytest

from engine.base.duration import SECOND
from engine.protocols.ledger import account_of
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import MAX_AMOUNT, MAX_START_DELAY_US
from tests.scenarios.pbft.support import (
    CLIENT,
    idle_agent,
    receive_all,
    rejections,
    request,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    restarted,
    sent_during,
    set_time,
    timer_delay,
)


def waiting_client(transfers: int = 1):
    client = idle_agent(CLIENT)
    for _ in range(transfers):
        client.submit(request().transfer.to, 1)
    return client


def test_a_result_needs_f_plus_one_replicas_that_answer_this_request_alike() -> None:
    client = waiting_client()
    reply = m.Reply(0, 1, CLIENT, 1, "paid")
    others = [reply.but(timestamp=2), reply.but(client=CLIENT + 1), reply.but(replica=CLIENT), reply.but(result="no")]
    for message in (reply.but(replica=0), reply.but(replica=0), *others):
        receive(client, message.replica, message)
    assert client.completed == 0
    receive(client, 1, reply)
    assert (client.completed, client.pending, client.ctx.timers) == (1, None, {})


@pytest.mark.parametrize(("result", "nonce"), [("paid", 1), ("refused", 0)])
def test_the_next_request_follows_the_result_and_goes_to_the_new_primary(result: str, nonce: int) -> None:
    client = waiting_client(2)
    receive(client, 0, m.Reply(5, 1, CLIENT, 0, result))
    ((to, sent),) = sent_during(client, client.on_message, 2, m.Reply(5, 1, CLIENT, 2, result))
    assert (to, sent.timestamp, sent.transfer.nonce, client.results) == (1, 2, nonce, {})


def test_after_a_timeout_the_request_goes_to_all_replicas_even_after_a_restart() -> None:
    client = restarted(waiting_client())
    assert timer_delay(client, "retransmit") == client.params.timeout_us
    assert expire(client, "retransmit") == [client.pending] * 4
    assert "retransmit" in client.ctx.timers


def test_a_delayed_reply_does_not_lower_a_replicas_view() -> None:
    client = idle_agent(CLIENT)
    for replica, view in ((0, 2), (0, 1), (1, 2)):
        receive(client, replica, m.Reply(view, 1, CLIENT, replica, "paid"))
    assert client.view == 2


def test_a_client_ignores_messages_other_than_replies() -> None:
    client = waiting_client()
    assert [receive(client, replica, m.Commit(5, 1, bytes(32), replica)) for replica in (0, 1)] == [[], []]
    assert (client.view, client.completed) == (0, 0)


def answer(client, result: str = "paid") -> list:
    return receive_all(client, *[m.Reply(0, client.timestamp, client.id, replica, result) for replica in (0, 1)])


def test_an_unanswered_request_starts_the_timer_and_an_idle_client_has_none() -> None:
    client = waiting_client()
    assert timer_delay(client, "retransmit") == client.params.timeout_us
    answer(client)
    assert not restarted(client).ctx.timers


def test_each_paid_transfer_advances_the_nonce() -> None:
    client = waiting_client(4)
    transfers = [answer(client, result)[0].transfer for result in ("paid", "refused", "paid")]
    assert [(transfer.nonce, transfer.fee) for transfer in transfers] == [(1, 0), (1, 0), (2, 0)]
    assert (client.completed, client.last_result) == (3, "paid")


def test_latency_counts_from_the_first_transmission() -> None:
    client = waiting_client(2)
    set_time(client, 100)
    answer(client)
    set_time(client, 130)
    expire(client, "retransmit")
    answer(client)
    assert [note.waited for note in notes_of(client, notes.Answered)] == [100, 30]
    assert not client.results


def test_a_client_has_work_until_its_share_of_the_requests_is_answered() -> None:
    for number, share in ((CLIENT, 2), (CLIENT + 1, 1)):
        client = idle_agent(number, rate=1, requests=3)
        for _ in range(share):
            assert client.has_work and "ask" in client.ctx.timers
            assert len(expire(client, "ask")) == 1 and client.has_work
            answer(client)
        assert not client.has_work and not client.ctx.timers


def test_the_first_request_comes_soon_and_later_ones_at_the_rate() -> None:
    client, delays = idle_agent(CLIENT, rate=0.01, requests=0), []
    assert timer_delay(client, "ask") < MAX_START_DELAY_US
    for _ in range(200):
        expire(client, "ask")
        delays.append(timer_delay(client, "ask"))
    assert sum(delays) / len(delays) == pytest.approx(100 * SECOND, rel=0.2)
    assert {amount for _, amount in client.backlog} == set(range(1, MAX_AMOUNT + 1))


@pytest.mark.parametrize(("clients", "payees"), [(2, [CLIENT + 1]), (1, range(4))])
def test_a_client_pays_other_clients_or_else_replicas(clients: int, payees: list[int]) -> None:
    client = idle_agent(CLIENT, rate=1, clients=clients)
    (sent,) = expire(client, "ask")
    assert sent.transfer.to in [account_of(client.ctx.seed, client.ctx.name_of(payee)) for payee in payees]


def test_a_restarted_client_keeps_its_view_and_counts_replies_again() -> None:
    client = waiting_client()
    receive_all(client, m.Reply(2, 1, CLIENT, 0, "paid"), m.Reply(2, 1, CLIENT, 1, "refused"))
    client = restarted(client)
    answer(client)
    assert (client.view, client.completed) == (2, 1)


def test_replies_of_view_zero_leave_the_primary_unchanged() -> None:
    client = waiting_client()
    answer(client)
    receive_all(client, m.Reply(3, 1, CLIENT, 3, "paid"))
    assert client.view == 0


def test_a_reply_without_a_valid_mac_is_rejected() -> None:
    client = idle_agent(CLIENT, authentication="mac")
    client.submit(request().transfer.to, 1)
    answer(client)
    assert (client.completed, rejections(client)) == (0, 2)


def test_replicas_that_lag_do_not_keep_a_client_from_the_new_view() -> None:
    client = idle_agent(CLIENT)
    receive_all(client, *[m.Reply(view, 1, CLIENT, replica, "paid") for replica, view in enumerate((0, 0, 1, 1))])
    assert client.view == 1


def test_late_replies_to_the_previous_request_do_not_answer_the_next() -> None:
    client = waiting_client(2)
    answer(client)
    receive_all(client, *[m.Reply(0, 1, CLIENT, replica, "paid") for replica in (2, 3)])
    assert client.completed == 1


@pytest.mark.parametrize("delay", [-1, 0, 1])
def test_a_result_is_late_only_after_the_timeout(delay: int) -> None:
    client = waiting_client()
    set_time(client, client.params.timeout_us + delay)
    answer(client)
    assert notes_of(client, notes.Answered)[0].late == (delay > 0)
