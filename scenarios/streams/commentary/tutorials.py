"""Tutorials and experiments for the streams scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

BUSY_GROUP = {"rate": 8.0, "process_time": 0.2}

REBALANCE = Experiment(
    name="rebalance",
    title="A consumer joins the group",
    watch=(
        "Three consumers share six partitions under the range assignor. A fourth joins at 8 s. Every consumer revokes "
        "all its partitions and waits for the new assignment, although only one partition changes its owner."
    ),
    params=BUSY_GROUP,
    script="at 8s join",
    strict=True,
    steps=(
        Step(
            goal="divide the partitions",
            text="Each row is a partition. The coordinator gives it exactly one reader, the consumer that owns it.",
            when="consumed >= 20",
            seen="A strip has its owner's colour. The lag is the number of records after the committed offset.",
        ),
        Step(
            goal="add a consumer",
            text="Add a fourth consumer to the group.",
            when="rebalance-started",
            seen="The coordinator starts a rebalance. Each member learns of it at its next heartbeat.",
            command="join",
        ),
        Step(
            goal="an eager rebalance",
            text="The range assignor uses the eager protocol. Watch the owners.",
            when="rebalanced and c-04 assigned",
            seen=(
                "The consumers revoked {partitions_revoked} partitions in order to move {partitions_moved}. Each "
                "stopped working until the last one had joined."
            ),
            ask=Question(
                text="How many partitions are revoked?",
                answers={"all six": "partitions_revoked >= 6", "only those that move": "partitions_revoked < 6"},
            ),
        ),
        Step(
            goal="crash a consumer",
            text="Crash c-01. Its partitions fall behind until its session times out.",
            when="evicted and rebalanced",
            seen="After {took}, the other consumers take over its partitions, from the committed offsets.",
            command="crash c-01",
        ),
    ),
    then="Can a group rebalance without stopping? See “A cooperative rebalance”.",
)

COOPERATIVE = Experiment(
    name="cooperative",
    title="A cooperative rebalance",
    watch=(
        "Three consumers share twelve partitions under the cooperative-sticky assignor. A fourth joins at 8 s. In the "
        "first rebalance each consumer revokes one partition, and the second gives those three to the new consumer. "
        "The other nine partitions keep their owners throughout."
    ),
    params={**BUSY_GROUP, "partitions": 12, "assignor": "cooperative-sticky"},
    script="at 8s join",
    strict=True,
    steps=(
        Step(
            goal="divide the partitions",
            text="Three consumers share twelve partitions.",
            when="consumed >= 20",
            seen="Each consumer owns four. With a fourth consumer, each should own three.",
        ),
        Step(
            goal="add a consumer",
            text="Add a fourth consumer to the group.",
            when="rebalanced",
            seen=(
                "Generation {generation} withholds {withheld} partitions from c-04. Their owners must commit and "
                "revoke them first."
            ),
            command="join",
        ),
        Step(
            goal="the second rebalance",
            text="The owners revoke those partitions and join again.",
            when="c-04 assigned",
            seen="{partitions_revoked} partitions were revoked and moved to c-04. The other nine kept their owners.",
            ask=Question(
                text="How many partitions are revoked?",
                answers={"three": "partitions_revoked = 3", "all twelve": "partitions_revoked = 12"},
            ),
        ),
    ),
    then="Set assignor to range or round-robin in the menu, and compare the partitions that move.",
)

UNCLEAN = Experiment(
    name="unclean-election",
    title="An unclean leader election",
    watch=(
        "The follower b-2 crashes at 2 s and leaves the ISR, so the leader b-1 acknowledges writes alone. At 9 s b-1 "
        "crashes and b-2 restarts. The controller elects b-2 although it is behind, and the records that only b-1 "
        "has are lost. With unclean_election=no, the partitions stay offline until b-1 returns."
    ),
    params={"brokers": 2, "partitions": 3, "unclean_election": True},
    script="at 2s crash b-2\nat 9s crash b-1\nat 9s restart b-2\nat 16s restart b-1",
    strict=True,
    steps=(
        Step(
            goal="replicate records",
            text="With acks=all, a leader acknowledges a record once all in-sync replicas (the ISR) have it.",
            when="consumed >= 10",
            seen="Both brokers are in the ISR of every partition, so either could take over without a loss.",
        ),
        Step(
            goal="crash a broker",
            text="Crash b-2.",
            when="fenced and consumed >= {start.consumed + 35}",
            seen="The ISR has shrunk to b-1, which now acknowledges writes alone.",
            command="crash b-2",
        ),
        Step(
            goal="crash the last replica",
            text="Crash b-1 too.",
            when="went-offline",
            seen="The partitions are offline. Only b-1 has the newest records.",
            command="crash b-1",
        ),
        Step(
            goal="restart the stale replica",
            text="Restart b-2. This cluster allows unclean elections.",
            when="unclean-election and b-2 became-leader 6 times",
            seen="b-2 leads, so its shorter log is now the partition. {lost} acknowledged records are lost.",
            command="restart b-2",
            ask=Question(
                text="Does acks=all prevent a loss?",
                answers={"yes": "lost = 0", "no": "lost > 0"},
            ),
        ),
    ),
    then="Set unclean_election to no in the menu. The partitions then wait for b-1, and nothing is lost.",
)

REPLAY = Experiment(
    name="replay",
    title="Dead letters and offsets",
    watch=(
        "A poison record arrives at 3 s. Its consumer tries it three times, writes it to the dead-letter topic and "
        "continues. At 6 s the group's offsets move back to the start, so every retained record is processed again."
    ),
    params={"partitions": 3, "process_time": 0.1},
    script="at 3s poison\nat 6s seek t0 earliest",
    strict=True,
    steps=(
        Step(
            goal="consume records",
            text="Consumers commit offsets. The records stay in the log until retention deletes them.",
            when="consumed >= 20",
            seen="{consumed} commands are consumed, each of them once.",
        ),
        Step(
            goal="send a poison record",
            text="Produce a record that no consumer can process.",
            when="dead-lettered",
            seen="{who} gave up after three attempts and wrote it to dead-letters, so {partition} is not blocked.",
            command="poison",
        ),
        Step(
            goal="reset the offsets",
            text="Move the group's offsets back to the earliest record.",
            when="dead-lettered and consumed >= {start.consumed + 15}",
            seen="{duplicates} commands were processed again, so processing should be idempotent.",
            command="seek t0 earliest",
            ask=Question(
                text="Are consumed records read again?",
                answers={"yes": "duplicates > 0", "no, they are gone": "duplicates = 0"},
            ),
        ),
    ),
    then="Set retention to 10 in the menu, crash all consumers for a while, and watch records expire.",
)

SCHEMAS = Experiment(
    name="schema-evolution",
    title="Old and new consumers",
    watch=(
        "The registry requires backward compatibility. It rejects a new field without a default at 2 s, and accepts "
        "the change of amount from int to long at 4 s. Old consumers cannot read a long as an int, so they write dead "
        "letters until they are upgraded: c-01 at 6 s, and the others at 9 s."
    ),
    params={"partitions": 3, "rate": 4.0},
    script=(
        "at 2s register-schema add priority int\n"
        "at 4s register-schema change amount long\n"
        "at 6s upgrade c-01\n"
        "at 9s upgrade consumer"
    ),
    strict=True,
    steps=(
        Step(
            goal="add a required field",
            text="Under backward compatibility, a new schema must read old data. Add a field without a default.",
            when="schema-rejected and time >= 1s",
            seen="Old records have no priority, and the new schema has no default to use in its place.",
            command="register-schema add priority int",
            ask=Question(
                text="Is the schema accepted?",
                answers={"yes": "schemas_rejected = 0", "no": "schemas_rejected > 0"},
            ),
        ),
        Step(
            goal="widen a field",
            text="Change the type of amount from int to long.",
            when="schema-accepted",
            seen="Avro can read an int as a long, so the registry accepts v{version}. The orchestrator switches to it.",
            command="register-schema change amount long",
        ),
        Step(
            goal="old consumers, new data",
            text="The consumers still read with schema v1.",
            when="consumed >= {start.consumed + 10}",
            seen="They cannot read a long as an int. Backward compatibility needs the consumers to be upgraded first.",
            ask=Question(
                text="Can they read the new records?",
                answers={"yes": "dead_letters = 0", "no": "dead_letters > 0"},
            ),
        ),
        Step(
            goal="upgrade the consumers",
            text="Upgrade all consumers to the latest schema.",
            when="consumed >= {start.consumed + 10}",
            seen="Schema v2 reads both versions, so the dead letters stop at {dead_letters}.",
            command="upgrade consumer",
        ),
    ),
    then="Set compatibility to full in the menu. The registry then accepts only changes that work both ways.",
)

LEADER_ACKS = Experiment(
    name="acks",
    title="Acknowledged by the leader only",
    watch=(
        "With acks=1, the orchestrator and b-1 are partitioned from the rest at 3 s. b-1 keeps acknowledging writes "
        "that it cannot replicate, while the controller elects other leaders. Those records are lost, and b-1 "
        "truncates them after the heal at 9 s. With acks=all, the orchestrator retries them instead."
    ),
    params={"acks": "1"},
    script="at 3s partition orchestrator,b-1 | *\nat 9s heal",
)

SLOW_CONSUMER = Experiment(
    name="slow-consumer",
    title="A slow consumer is evicted",
    watch=(
        "From 3 s, c-02 needs 15 s per record but still sends heartbeats. After max_poll_interval it leaves the group, "
        "and the others take over its partitions. It later finishes its record, which is a duplicate by then, and "
        "joins again."
    ),
    params=BUSY_GROUP,
    script="at 3s byzantine c-02 stalls\nat 12s byzantine c-02 honest",
)

EXPERIMENTS = (REBALANCE, COOPERATIVE, UNCLEAN, REPLAY, SCHEMAS, LEADER_ACKS, SLOW_CONSUMER)
