"""Each rule that a reason states about the relay of blocks has the numbers that a run shows."""

import re
from itertools import pairwise

import pytest

from engine.base.duration import SECOND
from engine.declarations.message_words import message_words
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, Kind
from scenarios.pow.commentary.why.delays import announcement_rule, relay_rule, retry_rule, timestamp_rule
from scenarios.pow.protocol.messages import GetData, Inv
from tests.scenarios.pow.support import PEER, child_of, idle_miner, mine_blocks, quiet_run, receive_blocks
from tests.support.handlers import receive
from tests.support.stated_rules import assert_states

pytestmark = pytest.mark.integration

NO_MINING = [f"hashpower miner-{number} 0" for number in range(1, 5)]


def send_times(sim, kind, sender):
    return [event[SENT] for event in sim.trace.ring if isinstance(event[MESSAGE], kind) and event[SOURCE] == sender]


def delivered_messages(sim):
    return [message_words(type(event[MESSAGE])) for event in sim.trace.ring if event[KIND] == Kind.DELIVER]


def test_the_messages_that_bring_a_block_to_a_peer():
    sim = quiet_run(relay="inventory", miners=2)
    mine_blocks(sim, 1)
    steps, rule = delivered_messages(sim), relay_rule(sim)
    assert len(steps) == 3, rule
    assert re.search(".*".join(steps), rule)


def test_direct_relay_sends_one_message_to_every_node():
    sim = quiet_run(relay="direct")
    mine_blocks(sim, 1)
    assert delivered_messages(sim) == ["block"] * 3, relay_rule(sim)


@pytest.mark.parametrize("latency", [0.001, 1])
def test_the_period_of_tip_announcements(latency):
    sim = quiet_run(*NO_MINING, interval=5, latency=latency)
    sim.run(until=100)
    first, second, *_ = send_times(sim, Inv, 0)
    assert_states(announcement_rule(sim), "announces to one random peer every {}", second - first)


@pytest.mark.parametrize("latency", [0.001, 0.5])
def test_the_timeout_and_the_number_of_requests_for_a_block(latency):
    sim = quiet_run(*NO_MINING, "loss 100%", relay="inventory", latency=latency)
    node = sim.agents[1]
    receive(node, PEER, Inv(blocks=(child_of(node, node.tree.tip).id,)))
    sim.run(until=100)
    times = send_times(sim, GetData, node.id)
    timeout = min(later - earlier for earlier, later in pairwise(times))
    assert_states(retry_rule(node), "after at least {}. After {} tries", timeout, len(times))


@pytest.mark.parametrize("interval", [2, 5])
def test_the_latest_timestamp_that_a_node_accepts(interval):
    node = idle_miner(interval=interval)
    for seconds in range(1, 100):
        receive_blocks(node, child_of(node, node.tree.tip, time=seconds * SECOND))
    lead = node.tree.tip.body.header.time - node.ctx.now
    assert_states(timestamp_rule(node), "dated more than {} ahead of its clock", lead)
