"""The fixed layout of a run, derived from its parameters: topics, addresses and intervals.

Heartbeats, commits, retries and fetches repeat every 500 ms, or every six `latency` on a slow network, but at least
three times per `session_timeout`.
"""

import re

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import ParameterError, abbreviate
from scenarios.streams.protocol.params import MAX_PARTITIONS, StreamsParams
from scenarios.streams.protocol.schema_input import DEFAULT_SCHEMA, load_schema

RESULTS = "results"
DEAD_LETTERS = "dead-letters"
OUTPUT_PARTITION_COUNTS = {RESULTS: 2, DEAD_LETTERS: 1}

MIN_TICK = 500 * MILLISECOND
TICK_LATENCIES = 6  # a tick is long enough for a write with acks=all, which takes four message delays
TICKS_PER_SESSION = 3  # at least
MIN_RATE = 1e-9  # keeps the interval between commands finite


class Config:
    """The settings that all agents share. Durations are in µs. Raises ParameterError for invalid parameters.

    Each agent does its periodic work once per `tick`: heartbeats, retries, commits and the renewal of fetches.
    """

    def __init__(self, params: StreamsParams) -> None:
        if params.replication > params.brokers:
            raise ParameterError(
                f"replication={params.replication} is invalid: each replica needs its own broker; "
                f"set brokers={params.replication} or replication={params.brokers}"
            )
        self.params = params
        self.input_topics = _name_partitions({f"t{index}": count for index, count in enumerate(_counts(params))})
        self.topics = self.input_topics | _name_partitions(OUTPUT_PARTITION_COUNTS)
        self.partitions = tuple([partition for partitions in self.topics.values() for partition in partitions])
        self.partition_index = {partition: index for index, partition in enumerate(self.partitions)}
        self.input_partitions = self.partitions[: sum(map(len, self.input_topics.values()))]
        self.subscriptions = _subscriptions(params, tuple(self.input_topics))
        self.schema = load_schema("schema", params.schema) if params.schema else DEFAULT_SCHEMA
        self.new_schema = load_schema("new_schema", params.new_schema) if params.new_schema else ""

        # These ids follow the order of `Streams.roles`.
        self.coordinator = 0
        self.orchestrator = 1
        self.brokers = tuple(range(2, 2 + params.brokers))
        self.controller = self.brokers[-1] + 1
        self.registry = self.controller + 1

        self.is_idempotent = params.idempotent and params.acks != "0"
        self.is_cooperative = params.assignor == "cooperative-sticky"
        self.command_interval = round(SECOND / max(params.rate, MIN_RATE))
        self.process_time = round(params.process_time * SECOND)
        self.max_poll_interval = round(params.max_poll_interval * SECOND)
        self.session_timeout = round(params.session_timeout * SECOND)
        tick = max(MIN_TICK, round(TICK_LATENCIES * params.latency * SECOND))
        self.tick = min(tick, self.session_timeout // TICKS_PER_SESSION)
        self.session_ticks = self.session_timeout // self.tick

    def is_input(self, partition: str) -> bool:
        """Return whether `partition` holds commands, rather than results or dead letters."""
        return self.partition_index[partition] < len(self.input_partitions)


def _name_partitions(counts: dict[str, int]) -> dict[str, tuple[str, ...]]:
    return {topic: tuple([f"{topic}-{number}" for number in range(count)]) for topic, count in counts.items()}


def _words(text: str) -> list[str]:
    return text.replace(",", " ").split()


def _counts(params: StreamsParams) -> list[int]:
    """Return the number of partitions of each input topic."""
    counts = [params.partitions] * params.topics
    if params.partition_counts:
        words = _words(params.partition_counts)
        if not words or not all(re.fullmatch("[1-9][0-9]{0,8}", word) for word in words):
            raise ParameterError(
                f"partition_counts={abbreviate(params.partition_counts)} is invalid: "
                "it must list a whole number from 1 for each topic, such as 1,2,3"
            )
        counts = list(map(int, words))
    if sum(counts) > MAX_PARTITIONS:
        raise ParameterError(
            f"the input topics have {sum(counts):,} partitions, and the limit is {MAX_PARTITIONS:,}; "
            "use fewer topics or fewer partitions"
        )
    return counts


def _subscriptions(params: StreamsParams, topics: tuple[str, ...]) -> list[tuple[str, ...]]:
    """Return the topics of each consumer that the parameter `subscriptions` covers."""
    if not params.subscriptions:
        return []
    prefix = f"subscriptions={abbreviate(params.subscriptions)} is invalid"
    listed = [_words(entry) for entry in params.subscriptions.removesuffix(";").split(";")]
    if len(listed) > params.consumers:
        raise ParameterError(f"{prefix}: it describes {len(listed)} consumers; set consumers={len(listed)}")
    for number, names in enumerate(listed, 1):
        if not names:
            raise ParameterError(f"{prefix}: consumer {number} has no topic; write it as in t0;t0,t1")
        if unknown := [name for name in names if name not in topics]:
            known = "the only input topic is t0" if len(topics) == 1 else f"the input topics are t0 to {topics[-1]}"
            raise ParameterError(f"{prefix}: there is no topic {abbreviate(unknown[0])!r}; {known}")
    subscribed = {name for names in listed for name in names}
    if len(listed) == params.consumers and (unread := [topic for topic in topics if topic not in subscribed]):
        raise ParameterError(f"{prefix}: no consumer subscribes to {unread[0]}; add it to a consumer's topics")
    return [tuple([topic for topic in topics if topic in names]) for names in listed]
