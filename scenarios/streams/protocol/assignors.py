"""Kafka's strategies for dividing partitions among the members of a consumer group.

The preset `unequal` sets `partition_counts` and `subscriptions`, so that the three consumers subscribe to one, two and
three topics. While consumers only join, the zoomed Metrics pane shows the expected moves and revocations.

On random subscriptions, the tests compare `range` and `round-robin` with kafka-python and aiokafka partition by
partition. They compare the sticky assignor with kafka-python by its balance and its number of moves.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import cycle

Topics = Mapping[str, Sequence[str]]
"""The partitions of each topic, in numerical order."""
Subscriptions = Mapping[str, Collection[str]]
"""The topics of each member, by its name."""
Owners = dict[str, str]
"""The member that owns each partition."""


def assign_range(topics: Topics, subscriptions: Subscriptions, previous: Owners) -> Owners:
    """Give each subscriber of a topic a consecutive range of it. The first members by name get the remainder."""
    owners = {}
    for topic, members in _subscribers(topics, subscriptions).items():
        share, remainder = divmod(len(topics[topic]), len(members))
        slots = [member for rank, member in enumerate(members) for _ in range(share + (rank < remainder))]
        owners.update(dict(zip(topics[topic], slots, strict=True)))
    return owners


def assign_round_robin(topics: Topics, subscriptions: Subscriptions, previous: Owners) -> Owners:
    """Deal the partitions of all topics to the members in turn, skipping members that do not subscribe."""
    turns = cycle(sorted(subscriptions))
    return {
        partition: next(member for member in turns if topic in subscriptions[member])
        for topic in _subscribers(topics, subscriptions)
        for partition in topics[topic]
    }


def assign_sticky(topics: Topics, subscriptions: Subscriptions, previous: Owners) -> Owners:
    """Balance the partitions, and otherwise leave them with their `previous` owners (KIP-54).

    In the result, no partition could move to a subscriber that has at least two fewer than its owner.
    """
    return _StickyAssignment(topics, subscriptions, previous).balance()


ASSIGNORS: dict[str, Callable[[Topics, Subscriptions, Owners], Owners]] = {
    "range": assign_range,
    "round-robin": assign_round_robin,
    "sticky": assign_sticky,
    "cooperative-sticky": assign_sticky,  # It differs only in how partitions are handed over; see coordinator.py.
}


def _subscribers(topics: Topics, subscriptions: Subscriptions) -> dict[str, list[str]]:
    """Return the subscribers of each topic that has any. Topics and members are sorted by name."""
    members = sorted(subscriptions)
    subscribers = {topic: [member for member in members if topic in subscriptions[member]] for topic in sorted(topics)}
    return {topic: names for topic, names in subscribers.items() if names}


class _StickyAssignment:
    """The working state of the sticky assignor. It starts from the previous owners that still subscribe."""

    def __init__(self, topics: Topics, subscriptions: Subscriptions, previous: Owners) -> None:
        self._subscribers = _subscribers(topics, subscriptions)
        # Partitions with few possible owners come first, because they leave the least choice.
        constrained_first = sorted(self._subscribers, key=lambda topic: len(self._subscribers[topic]))
        self._topic_of = {partition: topic for topic in constrained_first for partition in topics[topic]}
        self._owners = {
            partition: previous[partition]
            for partition, topic in self._topic_of.items()
            if topic in subscriptions.get(previous.get(partition, ""), ())
        }
        self._load = Counter(self._owners.values())
        self._is_uniform = all(len(self._subscribers.get(topic, ())) == len(subscriptions) for topic in topics)
        self._moved_from: Owners = {}  # the original owner of each partition that has moved

    def balance(self) -> Owners:
        """Assign the partitions without an owner, then move partitions until no move improves the balance."""
        unowned = [partition for partition in self._topic_of if partition not in self._owners]
        candidates = [*self._most_loaded_first(), *unowned] if self._is_uniform else list(self._topic_of)
        for partition in unowned:
            owner = self._owners[partition] = self._least_loaded(partition)
            self._load[owner] += 1
        self._improve(unowned)  # Moving these takes nothing away from a member.
        self._improve(candidates)
        return self._owners

    def _most_loaded_first(self) -> list[str]:
        """Return the owned partitions, each taken from the member that has the most left."""
        counts: Counter[str] = Counter()
        ranks = {}
        for partition, owner in self._owners.items():
            counts[owner] += 1
            ranks[partition] = counts[owner], owner
        return sorted(ranks, key=ranks.__getitem__, reverse=True)

    def _least_loaded(self, partition: str) -> str:
        return min(self._subscribers[self._topic_of[partition]], key=self._load.__getitem__)

    def _improve(self, partitions: Sequence[str]) -> None:
        has_moved = True
        while has_moved:
            has_moved = False
            for partition in partitions:
                target = self._least_loaded(partition)
                if self._load[self._owners[partition]] > self._load[target] + 1:
                    self._transfer(partition, target)
                    has_moved = True

    def _transfer(self, partition: str, target: str) -> None:
        """Move `partition` to `target`, unless undoing an opposite move in its topic has the same effect."""
        origin = self._moved_from.get(partition, self._owners[partition])
        for other, other_origin in self._moved_from.items():
            is_opposite = (other_origin, self._owners[other]) == (target, origin)
            if is_opposite and self._topic_of[other] == self._topic_of[partition]:
                self._move(partition, origin)
                self._move(other, target)
                return
        self._move(partition, target)

    def _move(self, partition: str, target: str) -> None:
        owner = self._owners[partition]
        if self._moved_from.setdefault(partition, owner) == target:
            del self._moved_from[partition]
        self._owners[partition] = target
        self._load[owner] -= 1
        self._load[target] += 1
