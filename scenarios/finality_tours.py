"""The experiments of finality as lessons. Conditions that begin with `PBFT: ` are about those that vote."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

SETTLED = Step(
    "payments are settled",
    "Seven nodes, the same payments. PoW: they mine. PBFT: they vote. Hybrid: they do both. Green is settled.",
    "PBFT: answered 4 times",
    "Voting takes {commit_latency_p50}, and is final. A mined payment is safe after 6 blocks, in a minute or so.",
    look="stage",
)

CUT = (
    SETTLED,
    Step(
        "cut the network",
        "Cut it: node-1 to node-4 on one side, the other three on the other.",
        "partition",
        "Four nodes here, three there. Nothing gets across.",
        keys="partition",
        command="partition node-[1-4] | node-[5-7]",
        look="stage",
    ),
    Step(
        "who goes on",
        "New payments come. It takes 5 votes of 7 to settle one, or whoever finds the next block.",
        "PBFT: asks-all 2 times",
        "Voting stands still: neither side has 5 votes. Mining needs nobody's consent.",
        look="stage",
        ask=Question(
            "Who can still settle payments?",
            (
                Answer("voters: 4 beat 3", "PBFT: every-request-is-answered holds"),
                Answer("miners", "PBFT: every-request-is-answered broken"),
                Answer("nobody", "PBFT: node-1 crashed"),
            ),
        ),
    ),
    Step(
        "two histories",
        "Meanwhile the miners of both sides go on. Watch PoW.",
        "fork",
        "It forks: each side has found a block of its own, and believes in its own history.",
        look="stage",
    ),
    Step(
        "heal the network",
        "Heal it. There can be only one history.",
        "reorg",
        "Mining took back blocks that one side had believed in. Voting takes back nothing: it goes on where it stood.",
        keys="heal",
        command="heal",
        look="stage",
    ),
    Step(
        "the hybrid catches up",
        "The hybrid has mined on like PoW, and has waited to settle like PBFT.",
        "Hybrid: finalised",
        "Its votes get through again: {finalised_height} are final. It took back nothing that it had settled.",
        look="stage",
    ),
)

MINORITY = (
    SETTLED,
    Step(
        "cut two off",
        "Cut it: node-1 to node-5 on one side, only two nodes on the other.",
        "partition",
        "Five nodes here, two there.",
        keys="partition",
        command="partition node-[1-5] | node-6,node-7",
        look="stage",
    ),
    Step(
        "five are enough",
        "It takes 5 votes of 7 to settle a payment.",
        "PBFT: answered 4 times",
        "Voting goes on without the two: any 5 have 3 in common with any other 5, so nobody can decide otherwise.",
        look="stage",
        ask=Question(
            "Can voters settle payments now?",
            (
                Answer("yes, as before", "PBFT: every-request-is-answered holds"),
                Answer("no: two are missing", "PBFT: every-request-is-answered broken"),
            ),
        ),
    ),
    Step(
        "the two mine on",
        "The two that are cut off go on mining. Watch PoW.",
        "fork",
        "Two blocks claim one place in the chain: one of the five, one of the two. Neither side knows of the other's.",
        look="stage",
    ),
    Step(
        "heal the network",
        "Heal it. What becomes of the two?",
        "reorg",
        "Mining took blocks back. Voting takes back nothing: the two only have to hear what they missed.",
        keys="heal",
        command="heal",
        look="stage",
    ),
)

CRASH = (
    SETTLED,
    Step(
        "two crash",
        "Crash node-6 and node-7.",
        "node-6 crashed and node-7 crashed",
        "Five of seven are up, in each lane.",
        keys="crash",
        command="crash node-6,node-7",
        look="stage",
        select="node-6,node-7",
    ),
    Step(
        "five are enough",
        "It takes 5 votes of 7 to settle a payment.",
        "PBFT: answered 3 times",
        "All go on. Voting bears two that fail.",
        look="stage",
    ),
    Step(
        "one crash too many",
        "Crash node-5 as well.",
        "PBFT: asks-all 2 times",
        "Voting is one vote short, and stands still. Mining does not care who is there; it only gets slower.",
        keys="crash",
        command="crash node-5",
        look="stage",
        select="node-5",
    ),
    Step(
        "restart one",
        "Restart node-5.",
        "PBFT: answered",
        "One more vote, and all that waited is settled. To stand still was the price for never taking anything back.",
        keys="restart",
        command="restart node-5",
        look="stage",
        select="node-5",
    ),
)
