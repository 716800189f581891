"""Subscribers apply a topic's records once and in order, whatever the network does."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.scenario import Scenario
from scenarios.common.topics import Position, Subscriber, Topic, lagging_subscriber
from scenarios.launch import launch

EPOCH_RECORDS = 10
RECORDS = 25


class Owner(Agent):
    def __init__(self, params):
        self.topic = Topic("numbers")
        self.count = 0

    def on_start(self):
        self.ctx.set_timer("next", 20 * MILLISECOND)

    def on_timer(self, name):
        publish = self.topic.append if self.count % EPOCH_RECORDS else self.topic.begin_epoch
        publish(self.ctx, self.count)
        self.count += 1
        if self.count < RECORDS:
            self.on_start()

    def on_fetch(self, sender, fetch):
        self.topic.serve(self.ctx, sender, fetch)


class Reader(Subscriber):
    def __init__(self, params):
        super().__init__("numbers", 0, SECOND // 2)
        self.seen = []

    def apply(self, record):
        self.seen.append(record)


class Numbers(Scenario):
    name = title = "numbers"
    roles = (Role("owner", Owner, 1), Role("r{}", Reader, 2))


def run(script, until=10):
    sim = launch(Numbers, {}, 1, script)
    sim.run(until=until)
    assert not sim.failures
    return sim


@pytest.mark.parametrize("fault", ["heal", "loss 40%", "duplicate 100%", "reorder 100%"])
def test_each_epoch_is_applied_in_order_and_the_last_one_completely(fault):
    for reader in run(f"at 0s {fault}").alive(Reader):
        assert reader.seen == sorted(set(reader.seen))
        assert all(number - 1 in reader.seen for number in reader.seen if number % EPOCH_RECORDS)
        assert reader.seen[-5:] == [20, 21, 22, 23, 24]


def test_a_restarted_subscriber_replays_only_the_current_epoch():
    sim = run("at 1s crash r1\nat 2s restart r1")
    assert sim.agents[1].seen == sim.agents[0].topic.records == [20, 21, 22, 23, 24]


def test_polling_recovers_the_loss_of_the_last_records():
    sim = run("at 450ms partition r2 | *\nat 3s heal", until=2.9)
    topic = sim.agents[0].topic
    assert lagging_subscriber(sim, topic) == "r2 has not received the latest record of the numbers topic"
    sim.run(until=4)
    assert not lagging_subscriber(sim, topic)
    assert sim.agents[2].position == Position(3, 5)
