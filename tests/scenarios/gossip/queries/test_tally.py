"""The observers' records of updates, receipts and agents."""

from scenarios.gossip.protocol.messages import Advert, Entry, Push
from scenarios.gossip.queries import cluster, observed, propagation
from scenarios.gossip.queries.tally import NO_SENDER, Receipt, Update, Version, tally_of
from tests.support.handlers import (
    notes_of,
    receive,
    started_run,
)

ADVERT, ENTRY = Advert(0, "store", 0), Entry("f1", 1, 0, "the ferry leaves at noon")


def test_holders_and_spreaders_count_only_live_agents() -> None:
    sim = started_run("gossip", agents=4, protocol="rumour")
    for agent in sim.agents[1:3]:
        receive(agent, 0, Push((ENTRY,), ADVERT))
    counts = []
    for command in ("crash a-02", "restart a-02", "crash a-03", "leave a-03"):
        sim.apply(command)
        sim.run(until=0)
        update = tally_of(sim).updates["f1"]
        counts.append((update.holders, update.spreaders, cluster.live_count(sim)))
    assert counts == [(2, 2, 3), (3, 2, 4), (2, 1, 3), (2, 1, 3)]


def test_the_tally_follows_a_rewind() -> None:
    sim = started_run("gossip", agents=2)
    checkpoint = sim.checkpoint()
    sim.run(until=3)
    assert tally_of(sim).updates["f1"].holders == 2
    sim.restore(checkpoint)
    assert tally_of(sim).updates == {"f1": Update(publisher=0, holders=1)}
    assert propagation.receipts(sim) == {0: Receipt(0, NO_SENDER, 0)}


def test_a_receipt_has_the_sender_and_both_times() -> None:
    sim = started_run("gossip", agents=2, mode="push", latency=0.01, latency_model="constant")
    sim.run(until=3)
    receipt = propagation.receipts(sim)[1]
    assert (receipt.sender, receipt.received_at - receipt.sent_at) == (0, 10_000)


def test_the_number_of_a_deleted_version_is_not_used_again() -> None:
    sim = started_run("gossip", agents=3)
    receive(sim.agents[1], 0, Push((ENTRY,), ADVERT))
    for command in ('update a-01 f1 "b"', "delete a-01 f1", 'update a-02 f1 "c"'):
        sim.apply(command)
    assert propagation.latest_update(sim) == Version("f1", 3, 1)


def test_an_update_is_resurrected_only_at_an_agent_that_deleted_it() -> None:
    sim = started_run("gossip", agents=3)
    sim.apply("delete a-01 f1")
    assert not cluster.published_updates(sim) and cluster.all_informed(sim)
    receive(sim.agents[1], 0, Push((ENTRY,), ADVERT))
    assert not notes_of(sim.agents[0], observed.Resurrected) and not cluster.all_informed(sim)
    receive(sim.agents[0], 1, Push((ENTRY,), ADVERT))
    assert len(notes_of(sim.agents[0], observed.Resurrected)) == 1


def test_an_agent_that_leaves_no_longer_distrusts_but_a_crashed_one_does() -> None:
    sim = started_run("gossip", agents=3)
    sim.agents[1].set_reputation(2, -2)
    for command, count in (("crash a-02", 1), ("leave a-02", 0)):
        sim.apply(command)
        assert cluster.count_agents_distrusting(sim, 2) == count


def test_a_periodic_version_does_not_replace_a_followed_update_that_still_spreads() -> None:
    sim = started_run("gossip", agents=3, update_interval=5.0)
    sim.apply('rumour a-02 "b"')
    sim.apply('update a-01 f1 "c"')
    assert (propagation.followed_update(sim), propagation.latest_update(sim)) == (("f2", 1, 1), ("f1", 2, 0))
