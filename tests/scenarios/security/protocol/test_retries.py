"""A client resends an altered request after a nack, and backs off only while it gets no reply."""

import pytest

from scenarios.launch import launch
from scenarios.security.protocol.channel import MAX_UNANSWERED
from scenarios.security.protocol.decisions import DeniedError
from tests.scenarios.security.support import denials

IDLE = {"rate": 0, "workers": 1, "latency_model": "constant"}


def connected():
    """Return a run in which c-1 has a session with w-1 and no task, and those two agents."""
    sim = launch("security", IDLE, 1, "at 0s task c-1 read 1\nat 60s task c-1 read 1")
    sim.run(until=2)
    return sim, sim.agents[sim.ids["c-1"]], sim.agents[sim.ids["w-1"]]


def new_request(client, worker):
    return client.endpoint.request(worker.id, b"", client.credentials, client.rng)


def test_an_altered_request_is_resent_before_its_timeout():
    sim, _, _ = connected()
    sim.apply("attack alter")
    sim.apply("task c-1 read 2")
    sim.run(until=2.5)  # two round trips take 0.4 s, and the timeout is 0.8 s
    assert denials(sim) == {"decryption failed"} and sim.metrics()["answered"] == 2


def test_a_nack_counts_only_for_the_latest_request_and_only_once():
    _, client, worker = connected()
    old, latest = [worker.endpoint.nack(new_request(client, worker)) for _ in range(2)]
    assert not client.endpoint.accept_nack(old)
    assert client.endpoint.accept_nack(latest)
    resent = new_request(client, worker)
    assert not client.endpoint.accept_nack(latest)
    assert not client.endpoint.accept_nack(worker.endpoint.nack(resent))


def test_a_nack_keeps_the_session():
    _, client, worker = connected()
    requests = [new_request(client, worker) for _ in range(MAX_UNANSWERED)]
    assert client.endpoint.accept_nack(worker.endpoint.nack(requests[-1]))
    assert new_request(client, worker).session == requests[0].session


def test_a_nack_needs_the_key_of_an_established_session():
    _, client, worker = connected()
    request = new_request(client, worker)
    assert worker.endpoint.nack(request.but(session=request.session + 1)) is None
    nack = worker.endpoint.nack(request)
    with pytest.raises(DeniedError, match="decryption failed"):
        client.endpoint.accept_nack(nack.but(data=nack.data[::-1]))


@pytest.mark.parametrize(("attack", "backs_off"), [("none", True), ("impersonate", False)])
def test_a_forged_reply_to_a_handshake_does_not_lengthen_the_timeout(attack, backs_off):
    sim = launch("security", IDLE | {"attack": attack}, 1, "at 0s crash w-1\nat 0s task c-1 read 1")
    sim.run(until=20)
    assert (sim.agents[sim.ids["c-1"]].timeouts.get(sim.ids["w-1"], 0) > MAX_UNANSWERED) == backs_off


def test_the_backoff_ends_when_the_worker_answers_a_handshake():
    sim = launch("security", IDLE, 1, "at 0s crash w-1\nat 0s task c-1 read 1\nat 12s restart w-1")
    client, worker = sim.agents[sim.ids["c-1"]], sim.ids["w-1"]
    sim.run(until=12)
    assert client.timeouts[worker] > MAX_UNANSWERED
    while client.endpoint.outbound[worker].handshake is not None:
        sim.run(events=1)
    assert worker in client.calls and worker not in client.timeouts
