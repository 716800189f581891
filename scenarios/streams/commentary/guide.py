"""The guide to the streams scenario."""

from collections.abc import Iterator

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.streams.commentary.stories import Takeover, has_lag
from scenarios.streams.queries.run import StreamsRun

LEAD_IN_TIMEOUT_S = 10


def faults_to_try(sim: StreamsRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    consumers, brokers = names_of(sim, "consumer"), names_of(sim, "broker")
    if len(consumers) > 1:
        consumer = consumers[0]
        yield StoryStep(
            title="Crash a consumer",
            command=f"crash {consumer}",
            effect=(
                f"After {{params.session_timeout}} s without {consumer}, the group rebalances. "
                "Others resume its partitions at the committed offsets."
            ),
            causes=f"evicted about {consumer} and rebalanced and partitions_moved > {{start.partitions_moved}}",
            story=Takeover,
            lead_in=LeadIn(has_lag, LEAD_IN_TIMEOUT_S, f"uncommitted records at {consumer}"),
            then=FaultToTry(
                title=f"Restart {consumer}",
                command=f"restart {consumer}",
                effect=f"{consumer} has rejoined the group. Another rebalance gives it a share of the partitions.",
                causes=f"{consumer} assigned",
            ),
        )
    if len(brokers) > 1 and sim.params.replication > 1:
        yield FaultToTry(
            title="Crash a broker",
            command=f"crash {brokers[0]}",
            effect=f"The partitions of {brokers[0]} get new leaders. "
            "Writes wait until the controller elects an in-sync replica.",
            causes="fenced and leader-elected",
        )
    if sim.params.acks != "0":  # without acks, the record can be lost during a failover
        yield FaultToTry(
            title="Send a poison record",
            command="poison",
            effect="The record fails three times, and goes to the topic `dead-letters`.",
            causes="dead-lettered",
        )


GUIDE = Guide(
    summary=(
        "An orchestrator writes keyed commands to a partitioned log, which brokers replicate, as in Apache Kafka. "
        "Workers form a consumer group, divide the partitions among themselves, and write a result for each "
        "command to the topic `results`."
    ),
    main_view=(
        "Each row is a partition: a log of records, with the newest at the right. Its reader is the consumer that "
        "owns it, or `none` while it is unassigned. Its leader is the broker that accepts its writes. Select a "
        "partition to see its replicas and its latest records.\n\n"
        "A wide pane adds a timeline of the consumers. Press {stage}, {zoom} and {face} for the offsets, all replicas "
        "and the output topics."
    ),
    symbols={
        "─": "records that the group has committed",
        "■": "a record that is not committed; in the other view, one that waits for the consumer",
        "•": "in the other view: processed, but not committed; it is processed again if the consumer fails",
        "□": "in the other view: above the high watermark, so consumers cannot read it yet",
        "[ ]": "the partition that the status line follows",
        "→": "the partition has just moved to another consumer",
        "♛ ✗": "in the other view: the leader, and a replica outside the in-sync replicas (ISR)",
        "✕": "acknowledged records that the partition has lost; after a leader's name, it is down",
        "▅ ▁ ░": "in the timeline: a consumer is busy, idle, or rebalancing",
        "▽ ✕ ◐": "in the timeline: it was evicted, is down, or is frozen; dots continue its row",
    },
    faults_for=faults_to_try,
)
