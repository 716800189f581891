"""Experiments and tutorials for the membership scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

CRASH = Experiment(
    name="crash",
    title="Detect a crash",
    watch=(
        "m3 crashes at 3 s. One member's probe fails, the suspicion spreads to the others, and nine periods later "
        "m3 is declared dead. It restarts at 20 s, and rejoins with a new incarnation number."
    ),
    script="at 3s crash m3\nat 20s restart m3",
    strict=True,
    steps=(
        Step(
            goal="probes",
            text="Each bar is what the group believes about a member. In every period, each member pings one other.",
            when="time >= 3s",
            seen="A ping and an ack: {messages_per_member_per_period} messages per member and period, at any size.",
        ),
        Step(
            goal="crash a member",
            text="Crash m3. A member that gets no ack asks three others to ping m3 too.",
            command="crash m3",
            ask=Question("What is m3 marked as first?", {"suspect": "suspicions > 0", "dead": "suspicions = 0"}),
            when="suspected or declared-dead",
            seen="{who} suspects m3 after {took}. The suspicion ? now spreads on pings and acks.",
        ),
        Step(
            goal="the timeout",
            text="A suspect has nine periods to refute the suspicion. Clients already avoid it.",
            when="failures-detected holds",
            seen="m3 did not refute it. Every running member now considers it dead ░.",
        ),
        Step(
            goal="rejoin",
            text="Restart m3.",
            command="restart m3",
            when="announced and views-converge holds",
            seen="m3 announced incarnation {m3.incarnation}, which overrides every update about its earlier one.",
        ),
    ),
    then="Run it with agents=1000: detection takes about as long.",
)

REFUTATION = Experiment(
    name="refutation",
    title="A false suspicion",
    watch=(
        "The network loses 10% of the messages, and there are no indirect probes. Healthy members are suspected all "
        "the time, but they refute each suspicion before it expires."
    ),
    params={"indirect": 0, "suspicion": 5},
    script="at 0s loss 10%",
    strict=True,
    steps=(
        Step(
            goal="lose messages",
            text="Indirect probes are off, so one lost ping or ack fails a probe. Drop 10% of the messages.",
            command="loss 10%",
            when="suspected",
            seen="{who} suspects {member}, which is running.",
        ),
        Step(
            goal="the suspicion spreads",
            text="Gossip carries a suspicion to every member, and so to the suspect too.",
            ask=Question("Is a member declared dead?", {"yes": "false_positives > 0", "no": "false_positives = 0"}),
            when="refuted 5 times",
            seen="No. Each suspect raised its incarnation number, which overrides the suspicion.",
        ),
    ),
    then="With suspicion=0, every failed probe is a false positive.",
)

_OVERLOAD = "byzantine m1 overloaded"
_HEALTHY_DEATHS = Question(
    "Are healthy members declared dead?", {"yes": "false_positives > 0", "no": "false_positives = 0"}
)

OVERLOADED = Experiment(
    name="overloaded",
    title="An overloaded member",
    watch=(
        "m1 reads its messages 20 periods late. All its probes time out, and it misses the refutations, so it declares "
        "one healthy member after another dead."
    ),
    script=f"at 0s {_OVERLOAD}",
    strict=True,
    speed=2.0,
    steps=(
        Step(
            goal="overload a member",
            text="Overload m1. It will read its messages 20 periods late, while its timers fire on time.",
            command=_OVERLOAD,
            when="m1 suspected 5 times",
            seen="m1 sees no ack in time, so it suspects one member after another. The suspects refute it.",
        ),
        Step(
            goal="the timeout",
            text="The refutations wait in m1's queue, and its suspicions expire after nine periods.",
            ask=_HEALTHY_DEATHS,
            when="time >= 25s",
            seen="Yes, {false_positives} times. One slow member has removed healthy ones from the group.",
        ),
    ),
    then="The tutorial lifeguard repeats this with Lifeguard.",
)

LIFEGUARD = Experiment(
    name="lifeguard",
    title="Lifeguard",
    watch=(
        "The same overloaded member runs Lifeguard. It misses nacks, so it probes less often. No member confirms its "
        "suspicions, so they last six times as long."
    ),
    params={"detector": "lifeguard"},
    script=f"at 0s {_OVERLOAD}",
    strict=True,
    speed=2.0,
    steps=(
        Step(
            goal="local health",
            text="Helpers now send a nack if the target is silent. Overload m1, so that it misses those too.",
            command=_OVERLOAD,
            when="m1 backed-off",
            seen="m1 got neither an ack nor a nack. It assumes that it is slow itself, and probes less often.",
        ),
        Step(
            goal="confirmations",
            text="A suspicion lasts 54 periods, and falls to nine only if three other members confirm it.",
            ask=_HEALTHY_DEATHS,
            when="time >= 40s",
            seen="No. Only m1 is declared dead, because the others confirm each other's suspicions of it.",
        ),
    ),
)

DRAIN = Experiment(
    name="drain",
    title="Drain before a failure",
    watch=(
        "The replies of m3 get slower until it crashes at 17 s. It drains long before that, so clients have stopped "
        "calling it, and no request fails."
    ),
    script="at 2s byzantine m3 degrading",
    strict=True,
    speed=2.0,
    steps=(
        Step(
            goal="slow replies",
            text="Make m3 degrade. Its replies get slower in every period, and it crashes after 15 periods.",
            command="byzantine m3 degrading",
            when="drained",
            seen="m3 takes at least twice as long as usual, so it announces that it is draining ▽.",
        ),
        Step(
            goal="the crash",
            text="Members no longer list m3 as healthy, so clients stop calling it.",
            ask=Question(
                "Do requests fail when it crashes?", {"yes": "failed_requests > 0", "no": "failed_requests = 0"}
            ),
            when="declared-dead",
            seen="No. The clients had stopped calling m3 before it crashed. Its slow replies had warned of that.",
        ),
    ),
    then="With drain=0, clients call m3 until it is suspected.",
)

EXPERIMENTS = (
    CRASH,
    REFUTATION,
    OVERLOADED,
    LIFEGUARD,
    DRAIN,
    Experiment(
        name="partition",
        title="A partition",
        watch=(
            "Each side declares the other dead, and serves its own client. After the partition heals at 25 s, members "
            "reach a dead one, refute their own deaths, and merge the two groups."
        ),
        script="at 2s partition m1,m2,m3,m4,client-1 | *\nat 25s heal",
    ),
    Experiment(
        name="minority",
        title="The minority stops serving",
        watch=(
            "A partition separates m1, m2 and m3 from the other five members. They declare the others dead, find that "
            "they have no majority, and stop serving. They resume after the partition heals at 30 s."
        ),
        params={"split_brain": "keep-majority", "suspicion": 2},
        script="at 2s partition m1,m2,m3,client-1 | *\nat 30s heal",
    ),
    Experiment(
        name="heartbeats",
        title="Heartbeats and φ",
        watch=(
            "Every member sends heartbeats to all seven others. m3 crashes at 10 s, and all of them suspect it at "
            "once. Compare the messages per period with SWIM's two."
        ),
        params={"detector": "phi"},
        script="at 10s crash m3",
    ),
)
