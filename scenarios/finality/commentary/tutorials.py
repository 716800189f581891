"""Tutorials for the finality scenario. A condition that starts with `PBFT: ` or `Hybrid: ` applies to that run."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE

FIRST_PAYMENTS = Step(
    goal="payments settle",
    text=(
        "Seven nodes process the same payments three ways. PoW mines, PBFT votes, and Hybrid does both. █ means "
        "settled."
    ),
    when="PBFT: answered 4 times",
    seen=(
        "PBFT settles a payment for good in {commit_latency_p50}. PoW treats it as settled after 6 blocks, about a "
        "minute."
    ),
)

CUT = Experiment(
    name="cut",
    title="A partition of four and three",
    watch=(
        "From 60 s to 150 s, neither side of the partition has the five votes that PBFT needs. Its chain stops, and "
        "resumes after the heal. Proof of work continues on both sides, so its chain forks, and the side with "
        f"{DEFAULT_FORK_CHOICE.words.less} reverts its blocks after the heal. The hybrid also forks, but settles "
        "nothing meanwhile, so it reverts no settled payment."
    ),
    script="at 60s partition node-[1-4] | node-[5-7]\nat 150s heal",
    keys="{partition} partitions, {heal} heals; select a block with the arrow keys to see when each node received it",
    strict=True,
    steps=(
        FIRST_PAYMENTS,
        Step(
            goal="partition the network",
            text="Split the network: node-1 to node-4 on one side, and the other three on the other.",
            when="partition",
            seen="One side has four nodes and the other has three. They cannot reach each other.",
            command="partition node-[1-4] | node-[5-7]",
        ),
        Step(
            goal="new payments arrive",
            text="New payments arrive. PBFT needs a quorum, 5 votes of 7. PoW needs only the next block.",
            when="PBFT: asks-all 2 times",
            seen="PBFT stalls, because neither side has 5 votes. Mining needs no quorum, so PoW continues.",
            ask=Question(
                text="Which can still make progress?",
                answers={
                    "PBFT: 4 outvote 3": "PBFT: every-request-is-answered holds",
                    "only PoW": "PBFT: every-request-is-answered broken",
                },
            ),
        ),
        Step(
            goal="the miners' branches",
            text="The miners on both sides continue. Watch PoW.",
            when="fork",
            seen="The chain forked, so the rows of PoW differ. Each side treats its own branch as the chain.",
        ),
        Step(
            goal="heal the network",
            text="Heal the network. Only one branch can survive.",
            when="reorg",
            seen="PoW reverted blocks that one side had accepted. PBFT reverts nothing: it resumes where it stopped.",
            command="heal",
        ),
        Step(
            goal="watch the hybrid",
            text="The hybrid kept mining like PoW, but waited to settle like PBFT.",
            when="Hybrid: finalised",
            seen="Its votes get through again, and {finalised_height} are finalized. It reverted no settled payment.",
        ),
    ),
    then="What if most nodes stay connected? See “A minority is partitioned”.",
)

MINORITY = Experiment(
    name="minority",
    title="A minority is partitioned",
    watch=(
        "Five nodes are a quorum, so PBFT continues without the two partitioned nodes. They catch up after the heal, "
        "and nothing is reverted. In proof of work, the two keep mining slowly on their own, and all their blocks "
        "become stale after the heal."
    ),
    script="at 60s partition node-[1-5] | node-6,node-7\nat 180s heal",
    keys="{heal} heals earlier; watch the tips of node-6 and node-7",
    strict=True,
    steps=(
        FIRST_PAYMENTS,
        Step(
            goal="isolate two nodes",
            text="Split the network: node-1 to node-5 on one side, and the other two on the other.",
            when="partition",
            seen="One side has five nodes and the other has two.",
            command="partition node-[1-5] | node-6,node-7",
        ),
        Step(
            goal="five nodes vote",
            text="PBFT needs a quorum, 5 votes of 7, to settle a payment.",
            when="PBFT: answered 4 times",
            seen=(
                "PBFT continues without the two. Any two quorums share 3 nodes, so no other group can decide "
                "differently."
            ),
            ask=Question(
                text="Can PBFT still settle payments?",
                answers={
                    "yes, as before": "PBFT: every-request-is-answered holds",
                    "no, two are missing": "PBFT: every-request-is-answered broken",
                },
            ),
        ),
        Step(
            goal="the two keep mining",
            text="The two isolated nodes keep mining. Watch PoW.",
            when="fork",
            seen=(
                "The chain forked: each side mined a block at the same height. Neither side knows of the other's block."
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network. What happens to the two nodes?",
            when="reorg",
            seen="PoW reverted blocks. PBFT reverts nothing: the two nodes only fetch what they missed.",
            command="heal",
        ),
    ),
    then="What if nodes crash instead? See “One crash too many”.",
)

CRASH = Experiment(
    name="crash",
    title="One crash too many",
    watch=(
        "All three protocols continue with two of seven nodes down. When a third node crashes at 120 s, PBFT is one "
        "vote short and waits for a restart. Proof of work needs no quorum, so it only slows down."
    ),
    script="at 60s crash node-6,node-7\nat 120s crash node-5\nat 240s restart node-5",
    keys="{crash} crashes the selected node, {restart} restarts it",
    strict=True,
    steps=(
        FIRST_PAYMENTS,
        Step(
            goal="crash two nodes",
            text="Crash node-6 and node-7.",
            when="node-6 crashed and node-7 crashed",
            seen="Five of seven nodes are up in each of the three runs.",
            command="crash node-6,node-7",
        ),
        Step(
            goal="five nodes vote",
            text="PBFT needs a quorum, 5 votes of 7, to settle a payment.",
            when="PBFT: answered 3 times",
            seen="All three protocols continue. With seven nodes, PBFT tolerates two faults.",
        ),
        Step(
            goal="crash a third",
            text="Crash node-5 too.",
            when="PBFT: asks-all 2 times",
            seen="PBFT is one vote short, and stalls. PoW needs no quorum, so it only slows down.",
            command="crash node-5",
        ),
        Step(
            goal="restart node-5",
            text="Restart node-5.",
            when="PBFT: answered",
            seen=(
                "PBFT has a quorum again, and settles the waiting payments. Stalling is the price of never reverting a "
                "payment."
            ),
            command="restart node-5",
        ),
    ),
    then="Compare “A partition of four and three”. To PBFT, unreachable nodes look like crashed ones.",
)

EXPERIMENTS = (CUT, MINORITY, CRASH)
