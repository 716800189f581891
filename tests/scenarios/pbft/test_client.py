"""A client's rules for requests and replies."""

from __future__ import annotations

import pytest

from scenarios.pbft import messages as m
from tests.scenarios.pbft.support import CLIENT, idle_agent, request
from tests.support.handlers import expire, receive, restarted, sent_during, timer_delay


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
