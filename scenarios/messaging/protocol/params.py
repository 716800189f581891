"""The parameters of the messaging scenario."""

from math import fsum
from typing import Annotated, Literal

from engine.base.duration import SECOND
from engine.base.portable_math import power
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

VISIBILITY_FACTOR = 10  # the default visibility timeout, in multiples of the mean time for a worker's prefetched tasks
MAX_SUMMED_ATTEMPTS = 60  # keeps the sum of the exponential backoff finite


class MessagingParams(NetworkParams, frozen=True, kw_only=True):
    """The messaging pattern, the delivery guarantee, and the optimizations."""

    pattern: Annotated[
        Literal["direct", "request", "pubsub", "broadcast", "queue"],
        param(
            "direct: to one agent; request: request/response; pubsub: to a topic's subscribers; broadcast: to all "
            "agents; queue: to one free worker"
        ),
    ] = "direct"
    delivery: Annotated[
        Literal["at-most-once", "at-least-once", "exactly-once"],
        param("at-most-once: send once; at-least-once: retry until acked; exactly-once: retry, and ignore duplicates"),
    ] = "at-least-once"
    agents: Annotated[int, param("number of endpoints, which send and receive messages", low=2, high=1000)] = 8
    brokers: Annotated[int, param("number of brokers, for topics and queues", low=1, high=100)] = 1
    rate: Annotated[
        float, param("new messages per second from each endpoint; 0: only from commands", low=0.0, high=1000.0)
    ] = 1.0
    timeout: Annotated[float, param("time to wait for an ack before retrying", unit="s", low=0.001, high=3600.0)] = 0.5
    retries: Annotated[int, param("retries before a message becomes a dead letter", low=0, high=1000)] = 5
    backoff: Annotated[float, param("factor by which the timeout grows after each attempt", low=1.0, high=10.0)] = 2.0
    ttl: Annotated[
        float, param("time to live, after which a message is discarded; 0: unlimited", unit="s", low=0.0, high=3600.0)
    ] = 0.0
    prefetch: Annotated[int, param("queue: maximum unfinished tasks per worker", low=1, high=1000)] = 1
    work: Annotated[float, param("queue: mean processing time of a task", unit="s", low=0.001, high=3600.0)] = 0.5
    visibility_timeout: Annotated[
        float,
        param(
            "queue: time after which an unfinished task is requeued; 0: automatic, about 10 × prefetch × work",
            unit="s",
            low=0.0,
            high=43_200.0,
        ),
    ] = 0.0
    batch: Annotated[int, param("maximum messages per transmission; 1: no batching", low=1, high=1000)] = 1
    pool: Annotated[int, param("size of each agent's connection pool; 0: connectionless", low=0, high=1000)] = 0
    cache: Annotated[int, param("request: responses that each endpoint caches", low=0, high=1000)] = 0
    topology: Annotated[str, param("links in the drawing only; every agent can reach every other")] = "mesh"
    steps: Annotated[
        bool, param("direct: send orders through a pipeline of splitter, router, translators and aggregator")
    ] = False

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("prefetch", "work", "visibility_timeout", unless={"pattern": "queue"}),
        Ignored("cache", unless={"pattern": "request"}),
        Ignored("steps", unless={"pattern": "direct"}),
        Ignored("brokers", unless={"pattern": ("pubsub", "queue")}, commands=("publish", "subscribe")),
        Ignored("backoff", when={"delivery": "at-most-once"}),
        Ignored("retries", when={"delivery": "at-most-once", "pool": 0}),
        Ignored(
            "timeout",
            when={"delivery": "at-most-once", "pool": 0, "pattern": "direct"},
            commands=("publish", "subscribe"),
        ),
    )

    def input_warnings(self) -> tuple[str, ...]:
        if self.delivery == "at-most-once" or self.timeout >= 2 * self.latency:
            return ()
        return (
            f"timeout={self.timeout:g} is shorter than a round trip at latency={self.latency:g}, so most messages "
            f"are retried before their ack can arrive; try timeout={4 * self.latency:g}",
        )

    @property
    def visibility_timeout_us(self) -> int:
        """The time that a worker has to finish a task, counted from its assignment."""
        if self.visibility_timeout:
            return max(1, round(self.visibility_timeout * SECOND))
        usual = round(self.timeout * SECOND) + round(VISIBILITY_FACTOR * self.prefetch * self.work * SECOND)
        # On a slow network, allow for the round trip and for tasks that take longer than the mean.
        return max(usual, round((4 * self.latency + 2 * self.prefetch * self.work) * SECOND))

    @property
    def retry_period_us(self) -> int:
        """The time from a message's first attempt on one hop until it becomes a dead letter."""
        attempts = min(MAX_SUMMED_ATTEMPTS, self.retries + 1)
        return round(fsum([power(self.backoff, attempt) for attempt in range(attempts)]) * self.timeout * SECOND)
