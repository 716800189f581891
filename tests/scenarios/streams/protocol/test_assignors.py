"""The assignors and the partitioner agree with kafka-python and aiokafka, which contact no broker here."""

import random
from collections import Counter
from types import SimpleNamespace

import pytest
from aiokafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor as AioRoundRobin
from kafka.coordinator.assignors.range import RangePartitionAssignor
from kafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor
from kafka.coordinator.assignors.sticky.sticky_assignor import StickyPartitionAssignor
from kafka.partitioner.default import murmur2 as kafka_murmur2
from kafka.structs import TopicPartition

from scenarios.streams.protocol.assignors import assign_range, assign_round_robin, assign_sticky
from scenarios.streams.protocol.records import murmur2


def random_topics(rng):
    sizes = [rng.randint(1, 12) for _ in range(rng.choice([1, 2, 3, 5, 12]))]
    return {f"t{index}": [f"t{index}-{number}" for number in range(size)] for index, size in enumerate(sizes)}


def random_subscription(rng, topics, is_equal):
    return sorted(topics if is_equal else rng.sample(list(topics), rng.randint(1, len(topics))))


def random_group(rng, topics, is_equal):
    return {f"c{number}": random_subscription(rng, topics, is_equal) for number in range(rng.randint(1, 11))}


def kafka_cluster(topics):
    return SimpleNamespace(
        topics=lambda: set(topics), partitions_for_topic=lambda topic: set(range(len(topics[topic])))
    )


def kafka_owners(assignor, topics, metadata):
    members = [SimpleNamespace(member_id=name, group_instance_id=None, metadata=one) for name, one in metadata.items()]
    return as_owners(assignor.assign(kafka_cluster(topics), members))


def as_owners(assignments):
    return {f"{one.topic}-{one.partition}": name for name, own in assignments.items() for one in own.partitions()}


def kafka_sticky(topics, group, previous):
    metadata = {}
    for name, subscription in group.items():
        owned = [one.split("-") for one, owner in previous.items() if owner == name]
        partitions = sorted(TopicPartition(topic, int(number)) for topic, number in owned)
        metadata[name] = StickyPartitionAssignor._metadata(subscription, partitions or None, 1)
    return kafka_owners(StickyPartitionAssignor(), topics, metadata)


def balance(owners):
    return sorted(Counter(owners.values()).values())


def moves(before, after):
    return sum(partition in before and before[partition] != owner for partition, owner in after.items())


def test_murmur2_equals_kafkas():
    rng = random.Random(1)
    for length in range(200):
        key = rng.randbytes(length % 40)
        assert murmur2(key) == kafka_murmur2(key) & 0xFFFFFFFF


@pytest.mark.parametrize("is_equal", [True, False])
def test_range_equals_kafkas(is_equal):
    rng = random.Random(2)
    for _ in range(60):
        group = random_group(rng, topics := random_topics(rng), is_equal)
        metadata = {name: RangePartitionAssignor.metadata(own) for name, own in group.items()}
        assert assign_range(topics, group, {}) == kafka_owners(RangePartitionAssignor, topics, metadata)


def test_round_robin_equals_kafkas_on_equal_subscriptions():
    rng = random.Random(3)
    for _ in range(60):
        group = random_group(rng, topics := random_topics(rng), is_equal=True)
        metadata = {name: RoundRobinPartitionAssignor.metadata(own) for name, own in group.items()}
        assert assign_round_robin(topics, group, {}) == kafka_owners(RoundRobinPartitionAssignor, topics, metadata)


def test_round_robin_equals_aiokafkas_on_unequal_subscriptions():
    """kafka-python raises KeyError on these."""
    rng = random.Random(4)
    for _ in range(60):
        group = random_group(rng, topics := random_topics(rng), is_equal=False)
        metadata = {name: AioRoundRobin.metadata(own) for name, own in group.items()}
        expected = as_owners(AioRoundRobin.assign(kafka_cluster(topics), metadata))
        assert assign_round_robin(topics, group, {}) == expected


def change_group(rng, topics, group, is_equal, step):
    """Add members, remove one, or change a subscription."""
    group = dict(group)
    change = rng.choice(["join", "leave", "subscribe"])
    if change == "leave" and len(group) > 1:
        del group[rng.choice(list(group))]
    elif change == "subscribe" and not is_equal:
        group[rng.choice(list(group))] = random_subscription(rng, topics, is_equal)
    else:
        group |= {f"d{step}{n}": random_subscription(rng, topics, is_equal) for n in range(rng.randint(1, 3))}
    return group


@pytest.mark.integration
@pytest.mark.parametrize("is_equal", [True, False])
@pytest.mark.parametrize("groups", [20, pytest.param(200, marks=pytest.mark.slow)])
def test_sticky_has_the_balance_and_the_number_of_moves_of_kafkas(is_equal, groups):
    rng = random.Random(groups)
    for _ in range(groups):
        group = random_group(rng, topics := random_topics(rng), is_equal)
        previous = {}
        for step in range(4):
            ours, theirs = assign_sticky(topics, group, previous), kafka_sticky(topics, group, previous)
            assert ours.keys() == theirs.keys()
            assert all(partition.split("-")[0] in group[owner] for partition, owner in ours.items())
            assert (balance(ours), moves(previous, ours)) == (balance(theirs), moves(previous, theirs))
            assert assign_sticky(topics, group, ours) == ours  # so a second cooperative rebalance is the last
            previous = ours
            group = change_group(rng, topics, group, is_equal, step)
