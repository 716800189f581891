"""Tutorials and experiments for the Paxos scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

TWO_PHASES = Experiment(
    name="two-phases",
    title="Prepare, then accept",
    watch="One proposer and five acceptors. Any three acceptors can choose a value, so any two may fail.",
    params={"proposers": 1, "rate": 0.7},
    script="at 1s crash a-1,a-2\nat 4s crash a-3\nat 8s restart a-3",
    keys="crash acceptors until no value can be chosen",
    strict=True,
    steps=(
        Step(
            goal="phase 1: prepare",
            text=(
                "The proposer p-1 starts a ballot, a numbered attempt to get a value chosen. It asks five acceptors "
                "for a promise ▲."
            ),
            when="promised 3 times",
            seen="Three of five acceptors promised to reject lower ballots. That is a majority, so p-1 can continue.",
        ),
        Step(
            goal="phase 2: accept",
            text="p-1 now asks the acceptors to accept its value.",
            when="decided",
            seen="“{value}” is chosen ★, because a majority accepted it. Phase 2 took {took}.",
        ),
        Step(
            goal="crash two acceptors",
            text="Crash a-1 and a-2. Three of five acceptors remain.",
            when="a-1 crashed and a-2 crashed",
            seen="Two acceptors are down. The others do not need to detect this.",
            command="crash a-1,a-2",
        ),
        Step(
            goal="the next value",
            text="p-1 proposes another value.",
            when="decided",
            seen="“{value}” is chosen too. Three acceptors are still a majority of five.",
            ask=Question(
                text="Can it be chosen?",
                answers={"yes, three are enough": "a-1 crashed and decided >= 2", "no, two are missing": "decided < 2"},
            ),
        ),
        Step(
            goal="crash a third",
            text="Crash a-3 too, and watch p-1 retry.",
            when="begins 3 times",
            seen="No value is chosen, because two of five are not a majority. Paxos stays safe, but makes no progress.",
            command="crash a-3",
        ),
        Step(
            goal="restart a-3",
            text="Restart a-3. Its promises are stored on disk.",
            when="decided",
            seen="“{value}” is chosen {took} after the restart. Nothing was lost.",
            command="restart a-3",
        ),
    ),
    then="“A late proposer” adds a second proposer that arrives late.",
)

LATE = Experiment(
    name="late",
    title="A late proposer",
    watch=(
        "p-2 receives no messages for two seconds. Meanwhile a value is chosen without its knowledge. After the heal, "
        "p-2 must propose that value instead of its own."
    ),
    params={"requests": 2, "backoff": 0.0},
    script="at 0s partition p-1,a-*,l-1 > p-2\nat 2s heal",
    keys="look at what p-2 proposes after the heal",
    strict=True,
    steps=(
        Step(
            goal="isolate p-2",
            text="Partition the network one way, so that no message reaches p-2.",
            when="partition",
            seen="p-2 keeps sending prepare requests, but receives no promises.",
            command="partition p-1,a-*,l-1 > p-2",
            look="messages",
        ),
        Step(
            goal="a value is chosen",
            text="p-1 also proposes a value for slot 1, the first position in the log.",
            when="l-1 learnt",
            seen=(
                "“{value}” is chosen in slot {slot}. p-2 does not know this, and still wants that slot for its own "
                "value."
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network. p-2 will prepare again, with the highest ballot so far.",
            when="p-2 learnt",
            seen=(
                "It is still “{value}”. Each promise reports the value already accepted, and p-2 must propose that "
                "value."
            ),
            command="heal",
            ask=Question(
                text="What will slot 1 hold?",
                answers={"the value of p-2": "agreement broken", "the value chosen before": "agreement holds"},
            ),
        ),
        Step(
            goal="the next slot",
            text="p-2 proposes its own value for the next slot.",
            when="p-2 done",
            seen="“{value}” is chosen in a later slot. This is the guarantee of Paxos: a chosen value never changes.",
        ),
    ),
    then="“Dueling proposers” shows how proposers can block each other.",
)

DUEL = Experiment(
    name="duel",
    title="Dueling proposers",
    watch=(
        "Four proposers retry as soon as they are preempted, so they keep preempting each other. One value takes many "
        "ballots although nothing has failed. No deterministic asynchronous protocol can guarantee progress (Fischer, "
        "Lynch & Paterson 1985)."
    ),
    params={"proposers": 4, "backoff": 0.0, "requests": 0, "rate": 3.0},
    keys="watch the ballots per value",
    strict=True,
    steps=(
        Step(
            goal="proposers compete",
            text=(
                "Four proposers want the same slot. Each new ballot preempts the previous one, because acceptors "
                "promise to reject it."
            ),
            when="preempted 8 times",
            seen=(
                "After {time}, proposers have abandoned {preempted} preempted ballots ▽, although nothing has failed. "
                "Chosen: {decided}."
            ),
        ),
        Step(
            goal="crash three proposers",
            text="Crash p-2, p-3 and p-4.",
            when="p-2 crashed and p-3 crashed and p-4 crashed",
            seen="p-1 is the only proposer left.",
            command="crash p-2,p-3,p-4",
        ),
        Step(
            goal="p-1 tries again",
            text="p-1 tries again.",
            when="p-1 done",
            seen=(
                "“{value}” is chosen after {took}. One proposer finishes quickly, but several can preempt each other "
                "forever."
            ),
            ask=Question(
                text="How many more ballots will it need?",
                answers={
                    "one or two": "preempted < {start.preempted + 3}",
                    "as many as before": "preempted >= {start.preempted + 3}",
                },
            ),
        ),
    ),
    then="The experiment “Randomized backoff” makes each preempted proposer wait before it retries.",
)

BACKOFF = Experiment(
    name="backoff",
    title="Randomized backoff",
    watch=(
        "The same four proposers, but a preempted proposer waits before it retries, longer each time. One of them soon "
        "has enough time to finish."
    ),
    params={"proposers": 4, "requests": 40, "rate": 3.0},
    keys="compare the ballots per value with “Dueling proposers”",
)

LEADER = Experiment(
    name="leader",
    title="Multi-Paxos with a leader",
    watch=(
        "A leader runs phase 1 once for all future slots. A value then takes two message delays from the leader, or "
        "three from another proposer. If the leader crashes, a proposer that times out takes over."
    ),
    params={"variant": "multi", "requests": 40},
    script="at 4s crash p-1\nat 8s restart p-1",
    keys="crash the leader and see which proposer takes over",
    strict=True,
    steps=(
        Step(
            goal="p-1 becomes leader",
            text="In Multi-Paxos, p-1 runs phase 1 (prepare) once, for all future slots.",
            when="leads",
            seen="{who} is the leader. It can now skip phase 1 and send accept requests directly.",
        ),
        Step(
            goal="choose four values",
            text="The other proposers forward their values to the leader.",
            when="decided 4 times",
            seen=(
                "A value took {delays_per_decision} message delays on average. With phase 1, it would take at least 4."
            ),
        ),
        Step(
            goal="crash the leader",
            text="Crash p-1, the leader.",
            when="p-1 crashed",
            seen="The others are not notified. p-2 keeps forwarding values, and will time out.",
            command="crash p-1",
        ),
        Step(
            goal="wait for a timeout",
            text="p-2 is waiting for its values to be chosen.",
            when="p-2 leads",
            seen="After {took}, p-2 has promises from a majority. They tell it which values were already accepted.",
            ask=Question(
                text="Which proposer will lead?",
                answers={"p-2, after phase 1": "p-2 leader", "none, until p-1 restarts": "not p-2 leader"},
            ),
        ),
        Step(
            goal="the next value",
            text="Watch the next value.",
            when="decided",
            seen="“{value}” is chosen. The new leader also keeps every value that might have been chosen under p-1.",
        ),
    ),
    then="“Small quorums” shows why Paxos uses majorities.",
)

UNSAFE = Experiment(
    name="unsafe",
    title="Small quorums",
    watch=(
        "Both phases need only two of four acceptors, so two quorums can be disjoint. This goes unnoticed until the "
        "network is partitioned. Then each half chooses its own value."
    ),
    params={"acceptors": 4, "q1": 2, "q2": 2, "unsafe": True, "requests": 0},
    script="at 2s partition p-1,a-1,a-2 | *",
    keys="the invariant agreement is violated after the partition",
    strict=True,
    steps=(
        Step(
            goal="quorums of two",
            text="A quorum is the set of acceptors that a phase needs. Here both phases need only two of four.",
            when="decided",
            seen="“{value}” is chosen in slot {slot}. Small quorums seem to work, and they are faster.",
        ),
        Step(
            goal="partition the network",
            text="Split the network: p-1, a-1 and a-2 on one side, and p-2, a-3 and a-4 on the other.",
            when="partition",
            seen="Each side has two acceptors, which is a quorum.",
            command="partition p-1,a-1,a-2 | *",
            look="messages",
        ),
        Step(
            goal="both sides propose",
            text="Both proposers have a value for the next slot.",
            when="agreement broken",
            seen="Two values are chosen in one slot. The two quorums share no acceptor that could report the conflict.",
            ask=Question(
                text="What will be chosen?",
                answers={"nothing, until the heal": "agreement holds", "two values in one slot": "agreement broken"},
            ),
        ),
    ),
    then=(
        "With variant=flexible, the two quorums may differ in size if they intersect. Try q1=4 and q2=1 with four "
        "acceptors."
    ),
)

COLLISION = Experiment(
    name="collision",
    title="Fast Paxos collisions",
    watch=(
        "In Fast Paxos, proposers send values directly to the acceptors, and a learner learns a value after two "
        "message delays. If two proposers send at once, the acceptors may accept different values. A classic ballot "
        "then resolves the collision."
    ),
    params={"variant": "fast", "rate": 3.0, "requests": 40, "proposers": 3},
    keys="zoom Metrics to watch the collisions and the delays per value",
)

EXPERIMENTS = (TWO_PHASES, LATE, DUEL, BACKOFF, LEADER, UNSAFE, COLLISION)
