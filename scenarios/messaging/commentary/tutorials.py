"""Tutorials for the messaging scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

PLAN = 'tell a-01 a-02 "we attack at dawn"'
RAISE_LOSS = Step(
    goal="raise the loss",
    text="Raise the message loss to 50%.",
    when="link",
    seen="The network now drops half of the messages, and half of the acks.",
    command="loss 50%",
    look="messages",
)


def _slow_worker_steps(prefetch_text: str, question: Question, seen: str, until: str) -> tuple[Step, ...]:
    """Return the steps that slow down one worker of a queue. The last step runs to the condition `until`."""
    return (
        Step(
            goal="workers share a queue",
            text=f"Six workers share a queue. {prefetch_text}",
            when="delivered >= 40",
            seen=(
                "The median task latency is {latency_p50}. The p95, which 19 of 20 tasks stay within, is {latency_p95}."
            ),
        ),
        Step(
            goal="slow one worker",
            text="Make a-03 ten times slower.",
            when="slowed",
            seen="The broker is not notified, and keeps assigning tasks to a-03.",
            command="slow a-03 x10",
            look="agents",
            select="a-03",
        ),
        Step(
            goal="100 more tasks",
            text="Watch the bars of a-03 during the next 100 tasks. They show how long each task takes.",
            when="delivered 100 times",
            seen=seen,
            ask=question,
        ),
        Step(
            goal="measure the latency",
            text="Keep running while a-03 works through its tasks.",
            when=until,
            seen="The median latency is now {latency_p50}, and the p95 is {latency_p95}.",
            look="metrics",
        ),
    )


def _broker_outage_steps(guarantee_text: str, seen: str) -> tuple[Step, ...]:
    """Return the steps that crash and restart the broker. `seen` explains the outcome."""
    return (
        Step(
            goal="tasks are processed",
            text="Producers send tasks to the broker b-1, which queues them and assigns each to a free worker.",
            when="delivered >= 20",
            seen="Each task is a message to b-1, and its bar shows the processing time. Delivered: {delivered}.",
        ),
        Step(
            goal="crash the broker",
            text="b-1 is selected. Crash it.",
            when="crash",
            seen="No agent is notified. The workers finish their current tasks and get no new ones.",
            command="crash b-1",
            look="messages",
        ),
        Step(
            goal="more tasks arrive",
            text=f"The producers keep creating tasks. {guarantee_text}",
            when="sent 40 times",
            seen="The producers created 40 more tasks while the broker was down.",
            ask=Question(
                text="What happens to these tasks?",
                answers={"they are lost": "not any a-* state:waits", "their senders keep them": "any a-* state:waits"},
            ),
        ),
        Step(
            goal="restart the broker",
            text="Restart b-1. Its queue survived on disk.",
            when="delivered 60 times",
            seen=seen,
            command="restart b-1",
        ),
    )


TWO_GENERALS = Experiment(
    name="two-generals",
    title="The two generals problem",
    watch=(
        "The first general proposes to attack at dawn, but every acknowledgement from the second is dropped. After "
        "four attempts the first gives up, without knowing that the first attempt was delivered. More acknowledgements "
        "would not help: the sender of the last one can never know whether it arrived."
    ),
    params={"agents": 2, "rate": 0.0, "retries": 3},
    script='at 1s partition a-02 > a-01\nat 2s tell a-01 a-02 "we attack at dawn"',
    keys="{heal} heals the network; Events shows what each general knows",
    strict=True,
    steps=(
        Step(
            goal="block the replies",
            text=(
                "Two generals must agree to attack. Partition the network one way, so that no message from a-02 gets "
                "through."
            ),
            when="partition",
            seen="Messages still reach a-02, but no reply gets back. The broker b-1 is not used here.",
            command="partition a-02 > *",
            look="messages",
        ),
        Step(
            goal="send the plan",
            text="Make a-01 send the plan to a-02.",
            when="delivered and transmission 2 times",
            seen="a-02 received the plan and sent an acknowledgement (ack). The partition dropped the ack ✕.",
            command=PLAN,
            select="a-01",
            accepts="tell a-01 a-02 *",
        ),
        Step(
            goal="a-01 retransmits",
            text="a-01 gets no ack, so it retransmits, waiting longer each time.",
            when="given-up",
            seen=(
                "a-01 gave up after {tries} attempts. The message was delivered the first time, but a-01 cannot know "
                "that."
            ),
            ask=Question(
                text="What will a-01 know in the end?",
                answers={
                    "that the message arrived": "dead_lettered = 0",
                    "that it was lost": "delivered = 0",
                    "neither": "dead_lettered > 0 and delivered > 0",
                },
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network.",
            when="heal",
            seen="Every message gets through now, but neither general can be sure of that.",
            command="heal",
            look="messages",
        ),
        Step(
            goal="send it again",
            text="Make a-01 send the plan to a-02 again.",
            when="delivered and not a-01 state:waits",
            seen="The ack arrived, but a-02 cannot know that it did. The sender of the last message is never sure.",
            command=PLAN,
            select="a-01",
            accepts="tell a-01 a-02 *",
        ),
    ),
    then="Senders therefore retry until they get an ack. “Retransmission after a loss” shows the consequence.",
)

AT_LEAST_ONCE = Experiment(
    name="at-least-once",
    title="Retransmission after a loss",
    watch=(
        "The network drops one message in five. Senders retransmit until they get an ack. Acks are lost too, so there "
        "is one duplicate for every four messages, and 56% more traffic."
    ),
    params={"loss": 0.2, "retries": 100, "backoff": 1.0, "agents": 12},
    keys="compare the transmissions and duplicates with theory",
    strict=True,
    steps=(
        Step(
            goal="messages are lost",
            text=(
                "12 agents exchange messages, and 20% are lost. A sender retransmits until it gets an acknowledgement "
                "(ack)."
            ),
            when="delivered >= 50",
            seen="Delivered: {delivered}. Transmissions: {transmissions}. Duplicates: {duplicates}.",
            ask=Question(
                text="What is the result?",
                answers={"some never arrive": "dead_lettered > 0", "some arrive twice": "duplicates > 0"},
            ),
        ),
        Step(
            goal="watch the acks",
            text="Why is a delivered message sent again? Watch for lost acks.",
            when="duplicates >= 20",
            seen=(
                "There are {duplicates} duplicates, each caused by a lost ack. To the sender, a lost ack looks like a "
                "lost message."
            ),
        ),
        RAISE_LOSS,
        Step(
            goal="count the cost",
            text="Watch how many transmissions each delivery takes.",
            when="duplicate 100 times",
            seen=(
                "{delivered} took {transmissions} transmissions, with {duplicates} duplicates. That is the cost of "
                "at-least-once delivery."
            ),
            look="metrics",
        ),
    ),
    then="In “Exactly-once processing”, receivers remember which messages they have seen.",
)

EXACTLY_ONCE = Experiment(
    name="exactly-once",
    title="Exactly-once processing",
    watch=(
        "The network drops one message in five, and senders retransmit. Duplicates still arrive, but each receiver "
        "remembers the messages that it has seen and processes each only once. Exactly-once processing is "
        "at-least-once delivery plus deduplication."
    ),
    params={"loss": 0.2, "retries": 100, "backoff": 1.0, "agents": 12, "delivery": "exactly-once"},
    keys="compare the duplicates with theory: deduplication does not reduce them",
    strict=True,
    steps=(
        Step(
            goal="messages are lost",
            text="Senders retransmit until they get an ack. Here each receiver remembers which messages it has seen.",
            when="delivered >= 50",
            seen="Delivered: {delivered}. Transmissions: {transmissions}. Duplicates: {duplicates}.",
            ask=Question(
                text="Do duplicates still arrive?",
                answers={
                    "yes, but they are ignored": "duplicates > 0 and nothing-twice holds",
                    "no, never": "duplicates = 0",
                },
            ),
        ),
        Step(
            goal="watch the receivers",
            text="Watch the number of duplicates.",
            when="duplicates >= 20",
            seen=(
                "{duplicates} duplicates arrived, which no network can prevent. The receivers recognized and discarded "
                "them."
            ),
        ),
        RAISE_LOSS,
        Step(
            goal="keep running",
            text="Wait for 100 more duplicates.",
            when="duplicate 100 times",
            seen=(
                "After {duplicates} duplicates, no message was processed twice. “Exactly once” is “at least once” plus "
                "deduplication."
            ),
            look="metrics",
        ),
    ),
    then="“Prefetch and a slow worker” moves on to work queues.",
)

HOARDING = Experiment(
    name="hoarding",
    title="Prefetch and a slow worker",
    watch=(
        "Six workers share a queue, and one is ten times slower than the rest. Each worker may prefetch ten tasks, so "
        "the slow one holds tasks that idle workers could have finished. One task in twenty takes nine seconds or "
        "more."
    ),
    params={"pattern": "queue", "prefetch": 10, "work": 0.3, "rate": 0.8, "agents": 6},
    script="at 1s slow a-03 x10",
    keys="compare the p95 latency with the p50",
    speed=3.0,
    strict=True,
    steps=_slow_worker_steps(
        "Each may prefetch ten tasks, or hold them in advance, so that it never waits.",
        Question(
            text="Which tasks does a-03 delay?",
            answers={"all of them, a little": "latency_p50 >= 1s", "only those that it holds": "latency_p50 < 1s"},
        ),
        "a-03 holds prefetched tasks that idle workers could have finished long ago.",
        "delivered 50 times and latency_p95 >= 2s",
    ),
    then="“A slow worker without prefetch” has the same slow worker, with a prefetch of 1.",
)

ONE_AHEAD = Experiment(
    name="one-ahead",
    title="A slow worker without prefetch",
    watch=(
        "Six workers share a queue, and one is ten times slower than the rest. A worker gets a task only after it has "
        "finished the previous one, so the slow worker delays one task at a time and the others do the rest."
    ),
    params={"pattern": "queue", "prefetch": 1, "work": 0.3, "rate": 0.8, "agents": 6},
    script="at 1s slow a-03 x10",
    keys="compare the p95 latency with the p50",
    speed=3.0,
    strict=True,
    steps=_slow_worker_steps(
        "Each gets its next task only after it has finished the previous one.",
        Question(
            text="How many tasks wait at a-03?",
            answers={"one at a time": "latency_p95 < 3s", "more and more": "latency_p95 >= 3s"},
        ),
        "a-03 delays one task at a time. All other tasks go to free workers.",
        "delivered 50 times",
    ),
    then="What if the broker fails? See “A broker crash with retries”.",
)

BROKER_CRASH = Experiment(
    name="broker-crash",
    title="A broker crash with retries",
    watch=(
        "The broker is down for eight seconds. Senders get no ack, so they keep their tasks and retry with backoff. "
        "The queue survives the crash, and every task is eventually processed."
    ),
    params={"pattern": "queue", "work": 0.2},
    script="at 5s crash b-1\nat 13s restart b-1",
    keys="the agents table shows each sender's unacknowledged messages",
    speed=1.0,
    strict=True,
    steps=_broker_outage_steps(
        "Each sender waits for an ack.",
        "Delivered: {delivered}. No task was lost, because each sender retried until b-1 was back.",
    ),
    then="“A broker crash without retries” shows what happens without acks.",
)

SENT_ONCE = Experiment(
    name="sent-once",
    title="A broker crash without retries",
    watch=(
        "The broker is down for eight seconds, and senders do not wait for acks. Tasks sent meanwhile are lost, and "
        "their senders never find out. This is at-most-once delivery, the cheapest guarantee."
    ),
    params={"pattern": "queue", "work": 0.2, "delivery": "at-most-once"},
    script="at 5s crash b-1\nat 13s restart b-1",
    keys="compare delivered with sent",
    speed=1.0,
    strict=True,
    steps=_broker_outage_steps(
        "Each is sent once, without an ack.",
        "Sent: {sent}. Delivered: {delivered}. Tasks sent while b-1 was down are lost, and no sender noticed.",
    ),
    then="Gossip needs neither brokers nor acks. See its tutorials.",
)

EXPERIMENTS = (TWO_GENERALS, AT_LEAST_ONCE, EXACTLY_ONCE, HOARDING, ONE_AHEAD, BROKER_CRASH, SENT_ONCE)
