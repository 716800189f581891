"""Experiments and tutorials for the knowledge scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

QUIET = {"rate": 0.0}
SPREAD = "agreement = 1"

SHARE_THE_WORKSHOP = Step(
    goal="share the facts",
    text="Each agent starts with a few facts about a workshop. Gossip spreads them.",
    when=SPREAD,
    seen="All agents now have the same {facts} stated facts, and each has inferred {inferred} more.",
)

INFERENCE = Experiment(
    name="inference",
    title="Inference and retraction",
    watch=(
        "a1 knows a chain of ten classes and an instance of the lowest, from which 45 facts follow. At 3 s, a2 "
        "retracts the middle link, and every agent withdraws the 29 inferences that need it."
    ),
    params={**QUIET, "dataset": "chain"},
    script="at 3s retract a2 c5 subclass c6",
    strict=True,
    steps=(
        Step(
            goal="forward chaining",
            text="a1 states that x is a c1, that c1 is a subclass of c2, and so on up to c10.",
            when=SPREAD,
            seen="Gossip carried only the {facts} stated facts. Each agent inferred the other {inferred} itself.",
        ),
        Step(
            goal="retract a premise",
            text="Make a2 retract the link between c5 and c6.",
            command="retract a2 c5 subclass c6",
            ask=Question(
                "Which inferences remain?",
                {"all": "inferred = 45", "some": "inferred = 16", "none": "inferred = 0"},
            ),
            when=SPREAD,
            seen="{inferred} remain, within the two halves. Every proof that crossed the link is gone.",
        ),
        Step(
            goal="bridge the gap",
            text="Make a3 assert that c4 is a subclass of c6.",
            command="assert a3 c4 subclass c6",
            when=SPREAD,
            seen="{change.inferred} inferences are back, with new proofs. Those about c5 are not.",
        ),
    ),
    then="Select an inference in the main view. The action Why then shows its proof.",
)

TRUST = Experiment(
    name="trust",
    title="Whom to believe",
    watch=(
        "The bike can be in only one place, but a2 and a5 name different ones. a2 is trusted more and wins, until "
        "a1, which is trusted most, contradicts both at 4 s."
    ),
    params=QUIET,
    script="at 4s assert a1 bike at bay-2",
    strict=True,
    steps=(
        Step(
            goal="a contradiction",
            text="The relation at is functional: the bike has one place. a2 says bay-1, and a5 says store.",
            when=SPREAD,
            seen="The trust in a2 is 0.8, and in a5 0.5. Every agent accepts bay-1, and marks store as overruled ✗.",
        ),
        Step(
            goal="a better source",
            text="a1 has a trust of 0.9. Make it assert that the bike is at bay-2.",
            command="assert a1 bike at bay-2",
            when=SPREAD,
            seen="bay-2 wins, and {contradictions} facts are overruled. The agents keep them.",
        ),
        Step(
            goal="retract the winner",
            text="Make a1 retract its statement.",
            command="retract a1 bike at bay-2",
            ask=Question(
                "Where is the bike then?",
                {"at bay-1 again": "contradictions = 1", "unknown": "contradictions != 1"},
            ),
            when=SPREAD,
            seen="At bay-1. The strongest remaining statement wins, whatever the order in which they arrived.",
        ),
    ),
    then="Try byzantine a6 contradict, and then byzantine a1 contradict.",
)

DISCOVERY = Experiment(
    name="discovery",
    title="Who can join?",
    watch=(
        "The frame needs an agent that can join. None says so, but a2 can weld, and welding is a kind of joining. "
        "At 4 s a2 crashes, and at 7 s a4 announces that it can glue."
    ),
    params=QUIET,
    script="at 3s query a4 ?who can join\nat 4s crash a2\nat 7s assert a4 a4 can glue",
    strict=True,
    steps=(
        SHARE_THE_WORKSHOP,
        Step(
            goal="find a provider",
            text="The frame needs join, but no agent has stated that it can join. Ask a4 who can.",
            command="query a4 ?who can join",
            accepts="query a4 * can join*",
            when="answered",
            seen="The answer is {answers}. It follows from a2 can weld and weld subclass join.",
        ),
        Step(
            goal="lose the provider",
            text="Crash a2. Both the frame and the tubes have a provider now.",
            command="crash a2",
            ask=Question("How many tasks keep a provider?", {"one": "matched = 1", "both": "matched = 2"}),
            when=SPREAD,
            seen="Only the tubes do. a2 was the only agent that could join.",
        ),
        Step(
            goal="add a skill",
            text="Make a4 assert that it can glue.",
            command="assert a4 a4 can glue",
            when=SPREAD,
            seen="Gluing is a kind of joining too, so {matched} tasks are matched again.",
        ),
    ),
    then="The tutorial dependencies predicts such failures.",
)

DEPENDENCIES = Experiment(
    name="dependencies",
    title="What would fail?",
    watch=(
        "Only a3 can cut the tubes, the frame depends on the tubes, and the bike on the frame. At 3 s, a1 finds that "
        "all three would fail with a3. After a5 learns to saw, none would."
    ),
    params=QUIET,
    script="at 3s impact a1 a3\nat 6s assert a5 a5 can saw\nat 9s impact a1 a3",
    strict=True,
    steps=(
        SHARE_THE_WORKSHOP,
        Step(
            goal="a single point of failure",
            text="Ask a1 what would fail if a3 did.",
            command="impact a1 a3",
            when="answered",
            seen="These would fail: {answers}. Only a3 can cut the tubes, and the others depend on them.",
        ),
        Step(
            goal="add a second provider",
            text="Make a5 assert that it can saw.",
            command="assert a5 a5 can saw",
            when=SPREAD,
            seen="Sawing is a kind of cutting, so the agents infer that a5 can cut too.",
        ),
        Step(
            goal="test the prediction",
            text="Crash a3.",
            command="crash a3",
            ask=Question("Does a task lose its last provider?", {"yes": "matched < 2", "no": "matched = 2"}),
            when=SPREAD,
            seen="No. Both tasks are still matched.",
        ),
    ),
    then="Crash a5 as well, and read the status line.",
)

PARTITION = Experiment(
    name="partition",
    title="Premises on both sides of a partition",
    watch=(
        "During a partition, a1 learns that soldering is a kind of joining, and a6 that it can solder. Neither side "
        "can infer that a6 can join until the partition heals at 8 s."
    ),
    params=QUIET,
    script=(
        "at 3s partition a1,a2,a3 | *\nat 4s assert a1 solder subclass join\nat 5s assert a6 a6 can solder\nat 8s heal"
    ),
)

EXPERIMENTS = (INFERENCE, TRUST, DISCOVERY, DEPENDENCIES, PARTITION)
