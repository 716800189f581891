"""Tutorials for the proof-of-work scenario.

Their texts and answers are fixed. One that teaches a part of the fork choice must set each parameter that changes it.
"""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE

# A long, fast run that meets the assumptions of the attack formulas.
ATTACK_MODEL = {
    "mining": "sampled",
    "relay": "direct",
    "topology": "mesh",
    "latency": 0.01,
    "retarget": 0,
    "transactions": 0,
    "blocks": 1500,
}

FORK = Experiment(
    name="fork",
    title="A fork in the chain",
    watch=(
        "A block takes a fifth of the block interval to propagate, so a miner sometimes finds a block before it "
        "receives a rival's. The chain forks, and each miner extends the block that it saw first. The next block "
        "decides the fork, and the losing block becomes stale. The Metrics pane shows the stale rate, which theory "
        "puts at one in seven."
    ),
    params={"latency": 2.0, "latency_model": "constant", "topology": "mesh", "relay": "direct", "blocks": 100},
    keys="select a block to see when each miner received it; {links} raises the latency, for more forks",
    seed=32,
    strict=True,
    steps=(
        Step(
            goal="the chain grows",
            text="Eight miners search for the next block. Which one finds it is a matter of luck. Watch the chain.",
            when="found 3 times and one-chain holds",
            seen="{who} found the latest block and broadcast it. All miners now build on it. ◀ marks the miners' tip.",
        ),
        Step(
            goal="the chain forks",
            text="A block takes 2 s to reach the other miners. Until then, they keep mining on the previous block.",
            when="fork",
            seen=(
                "{who} had not received the latest block, and found another at the same height. This is a fork: the "
                "chain has two tips."
            ),
        ),
        Step(
            goal="follow both tips",
            text="Each miner builds on the block that it received first.",
            when="reorg",
            seen=(
                "A new block made one branch longer, so {who} switched to it: a reorg. The other block is stale. Which "
                "was found first does not count."
            ),
            ask=Question(
                text="What decides which block stays?",
                answers={
                    "where the next block goes": "reorgs > 0",
                    "a vote of the miners": "reorgs = 0",
                    "nothing: both stay": "stale_rate = 0%",
                },
            ),
        ),
        Step(
            goal="raise the latency",
            text="Raise the latency from 2 s to 6 s. Will there be more forks, or fewer?",
            when="link",
            seen="A block now takes more than half of the block interval to propagate.",
            command="latency 6s",
            look="messages",
        ),
        Step(
            goal="mine 100 blocks",
            text="Run at max speed, and watch the stale rate.",
            when="blocks_mined >= 100",
            seen=(
                "{stale_rate} of all blocks are stale. Bitcoin avoids this with a ten-minute interval, far longer than "
                "propagation takes."
            ),
            keys="flat-out",
        ),
    ),
    then="Select a stale block to see which miners had it, and when. Then see “A partition forks the chain”.",
)

PARTITION = Experiment(
    name="partition",
    title="A partition forks the chain",
    watch=(
        "From 60 s, five miners are partitioned from the other three. Neither side notices, and each extends its own "
        f"branch more slowly than before. After the heal at 260 s, the side with {DEFAULT_FORK_CHOICE.words.less} "
        "reverts every block since the split. Its transactions return to the mempools and go into later blocks."
    ),
    params={"transactions": 1.0, "retarget": 0},
    script="at 60s partition miner-1,miner-2,miner-3,miner-4,miner-5 | miner-6,miner-7,miner-8\nat 260s heal",
    keys="{heal} heals earlier; a longer partition causes a deeper reorg",
    seed=8,
    speed=10.0,
    strict=True,
    steps=(
        Step(
            goal="one chain",
            text="Eight miners search for blocks. Each block holds transactions and points to the previous block.",
            when="found 4 times and one-chain holds",
            seen="All {agents} miners have the same blocks in the same order, so they agree on all transactions.",
        ),
        Step(
            goal="partition the network",
            text="Split the network: miner-1 to miner-5 on one side, and the other three on the other.",
            when="partition",
            seen="Blocks no longer cross between the sides. The miners are not notified.",
            command="partition miner-1,miner-2,miner-3,miner-4,miner-5 | *",
            look="messages",
        ),
        Step(
            goal="two branches grow",
            text="Both sides keep mining. Each side has its own row in the block tree.",
            when="miner-1 adopted 4 times and miner-8 adopted 4 times",
            seen=(
                "Two branches grow from one block. Mining needs no quorum, so each side treats its own branch as the "
                "chain."
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network. Each side is about to learn of the other's branch.",
            when="heal",
            seen="Blocks can cross again.",
            command="heal",
            look="messages",
        ),
        Step(
            goal="the branches meet",
            text="The two sides exchange their blocks.",
            when="max_reorg_depth >= 2 and one-chain holds",
            seen=(
                "The longer branch won; the next block breaks a tie. The other side reverted {max_reorg_depth}, whose "
                "transactions must be mined again."
            ),
            ask=Question(
                text="Which branch will survive?",
                answers={
                    "both, merged": "max_reorg_depth < 2",
                    "neither": "height < 3",
                    "the one that gets longer": "max_reorg_depth >= 2",
                },
            ),
        ),
    ),
    then="Here transactions were reverted by accident. “The majority attack” does it on purpose.",
)

MAJORITY = Experiment(
    name="majority",
    title="The majority attack",
    watch=(
        "miner-8 acquires 60% of the hash power and pays miner-1, which waits for three confirmations. Meanwhile "
        "miner-8 mines a private branch in which it keeps the money. It is faster than all other miners together, so "
        "it must pull ahead. When it publishes the branch, every miner reverts the confirmed payment."
    ),
    params={"retarget": 0},
    script="at 50s hashpower miner-8 0.6\nat 60s double-spend miner-8 miner-1 3",
    keys="the main view shows the private branch; Events says when miner-1 ships the goods",
    strict=True,
    steps=(
        Step(
            goal="confirmations",
            text="Miners put transactions into blocks. Each block builds on the previous one.",
            when="found 3 times",
            seen=(
                "A transaction's block and each later block count as its confirmations. A merchant waits for a few "
                "before it ships."
            ),
        ),
        Step(
            goal="gain a majority",
            text="Give miner-8 60% of the hash power, the total mining capacity.",
            when="hashpower",
            seen="{who} now finds six blocks in ten on average, more than all the other miners together.",
            command="hashpower miner-8 0.6",
        ),
        Step(
            goal="start a double spend",
            text="Make miner-8 double-spend a payment to miner-1, which waits for 3 confirmations.",
            when="double-spend",
            seen="{who} has paid. In a private branch, which is dashed, it also pays the same money to itself.",
            command="double-spend miner-8 miner-1 3",
        ),
        Step(
            goal="miner-1 ships",
            text=(
                "The other miners see only the payment to miner-1, and put it into a block. miner-8 extends its "
                "private branch."
            ),
            when="miner-1 shipped",
            seen="The payment has {confirmations} confirmations. {who} treats it as final and ships the goods.",
        ),
        Step(
            goal="after the shipment",
            text="Every miner follows the longest chain that it knows.",
            when="miner-1 defrauded",
            seen=(
                "miner-8 published its longer branch, and all miners switched to it. {who} lost both the goods and the "
                "money."
            ),
            ask=Question(
                text="Can the payment still be reverted?",
                answers={
                    "yes, by a longer chain": "double_spends_won > 0",
                    "no, it is confirmed": "double_spends_won = 0",
                },
            ),
        ),
    ),
    then="With less than half of the hash power, the attacker needs luck. See “How many confirmations are enough?”",
)

CONFIRMATIONS = Experiment(
    name="confirmations",
    title="How many confirmations are enough?",
    watch=(
        "An attacker with 20% of the hash power repeatedly tries to revert a payment that has one confirmation. Theory "
        "predicts that two attempts in five succeed, or one in forty with six confirmations. Zoom Metrics and "
        "select frauds to compare the measured number with theory."
    ),
    params={"attacker": "double-spend", "attacker_share": 0.2, "confirmations": 1, **ATTACK_MODEL},
    keys=(
        "{flat-out} runs at max speed; “:double-spend miner-8 miner-1 6” makes the merchant wait for six confirmations"
    ),
    seed=27,
    speed=10.0,
    strict=True,
    steps=(
        Step(
            goal="start a double spend",
            text=(
                "miner-8 has 20% of the hash power. It pays miner-1, and mines a private branch in which it keeps the "
                "money."
            ),
            when="double-spend",
            seen=(
                "The race has started. If the private branch ▒ becomes longer than the public one, the payment is "
                "reverted."
            ),
        ),
        Step(
            goal="one race",
            text=(
                "miner-1 ships after 1 confirmation, as soon as a block holds the payment. Which branch will be longer?"
            ),
            when="double-spend-wins or double-spend-ends",
            seen="The private branch reached length {blocks}, and the public one {against}. The longer branch wins.",
        ),
        Step(
            goal="30 attempts",
            text="Run at max speed while the attacker keeps trying.",
            when="double_spends_tried >= 30",
            seen="{end.double_spends_won} of {end.double_spends_tried} attempts succeeded. On average, two in five do.",
            keys="flat-out",
            ask=Question(
                text="It finds one block in five. How often will it win?",
                answers={"almost never": "double_spends_won < 3", "more than one in ten": "double_spends_won >= 3"},
            ),
        ),
        Step(
            goal="require 6 confirmations",
            text="Now make miner-1 wait for 6 confirmations before it ships.",
            when="miner-1 waits_for = 6",
            seen=(
                "miner-8 has succeeded {double_spends_won} so far. From the next attempt, it must outrun six blocks "
                "instead of one."
            ),
            command="double-spend miner-8 miner-1 6",
        ),
        Step(
            goal="another 20 attempts",
            text="Run at max speed for 20 more attempts.",
            when="double-spend 20 times",
            seen=(
                "Successful attempts in this step: {change.double_spends_won}. With 6 confirmations, one in forty "
                "succeeds on average."
            ),
            keys="flat-out",
            look="metrics",
        ),
    ),
    then=(
        "Raise miner-8's share with the action hashpower. With half or more it always wins, however long miner-1 waits."
    ),
)

SELFISH = Experiment(
    name="selfish",
    title="Selfish mining",
    watch=(
        "A miner with 40% of the hash power withholds its blocks, and publishes them when another miner finds one. "
        "Honest blocks then become stale more often than its own. If half of the honest hash power builds on its block "
        "in a tie, it earns more than half of all blocks in the long run. Below a threshold, 25% here, the strategy "
        "loses."
    ),
    params={"attacker": "selfish", "attacker_share": 0.4, "gamma": 0.5, **ATTACK_MODEL},
    keys="▒ marks private blocks; zoom Metrics and select attacker to compare its revenue with theory",
    seed=34,
    strict=True,
    steps=(
        Step(
            goal="a block is withheld",
            text="miner-8 has 40% of the hash power and mines selfishly. Watch what it does with its first block.",
            when="miner-8 mined",
            seen=(
                "{who} found a block ▒ and keeps it private. The honest miners keep mining at a height that it has "
                "already filled."
            ),
        ),
        Step(
            goal="the block is published",
            text="It may find more blocks. Sooner or later, an honest miner finds one too.",
            when="miner-8 revealed",
            seen="{who} publishes its private block at once. Miners that build on it leave the honest block stale.",
        ),
        Step(
            goal="a lead of two",
            text="Sometimes miner-8 finds two blocks before the others find one.",
            when='miner-8 "state:hides 2"',
            seen="It is two blocks ahead, and no other miner knows.",
        ),
        Step(
            goal="the others find a block",
            text="The honest miners keep mining, two blocks behind.",
            when="reorg",
            seen=(
                "They found a block. miner-8 published its longer branch, and {who} switched to it. The honest block "
                "is stale."
            ),
        ),
        Step(
            goal="mine 500 blocks",
            text="Run at max speed, and watch the attacker's share of the chain.",
            when="blocks_mined >= 500",
            seen=(
                "With 40% of the hash power, it mined {attacker_revenue} of the chain. The honest miners lose more "
                "blocks than it does."
            ),
            keys="flat-out",
            look="metrics",
            ask=Question(
                text="What share of the chain will it get?",
                answers={
                    "less than 40%": "attacker_revenue < 40%",
                    "more than 40%": "attacker_revenue > 40%",
                    "exactly 40%": "attacker_revenue = 40%",
                },
            ),
        ),
    ),
    then="Give miner-8 a share of 20% with the action hashpower. Withholding blocks then costs more than it earns.",
)

RETARGET = Experiment(
    name="retarget",
    title="Difficulty adjustment",
    watch=(
        "At 100 s, miner-8 grows to three quarters of the hash power, and blocks arrive four times as fast. Every 20 "
        "blocks, the difficulty is adjusted by how long those blocks took. Within two or three periods it is about "
        "four times as high, and the interval is back at ten seconds."
    ),
    params={"retarget": 20, "mining": "sampled"},
    script="at 100s hashpower miner-8 0.78",
    keys="watch the difficulty and the block interval; Events reports each adjustment",
    seed=5,
    speed=20.0,
    strict=True,
    steps=(
        Step(
            goal="the first adjustment",
            text=(
                "The difficulty is the mean number of hashes per block. Every 20 blocks, it is adjusted so that a "
                "block takes 10 s."
            ),
            when="retarget",
            seen=(
                "The 20 blocks took {change.time:.2f} s instead of 200 s, so the difficulty changed from {before:,} to "
                "{after:,} hashes."
            ),
            look="metrics",
            figure="difficulty",
        ),
        Step(
            goal="add hash power",
            text="Give miner-8 enough hash power to make the whole network four times as fast.",
            when="hashpower",
            seen="{who} now has about three quarters of the hash power. Blocks take a quarter of the time.",
            command="hashpower miner-8 0.78",
        ),
        Step(
            goal="the next blocks",
            text="No miner is in charge, but each can see that the next 20 blocks arrive too fast.",
            when="retarget 2 times",
            seen=(
                "After two adjustments, the difficulty is {after:,} hashes. Every miner computed the same value from "
                "the chain."
            ),
            look="metrics",
            figure="difficulty",
            ask=Question(
                text="Will blocks stay this fast?",
                answers={"yes, with more hash power": "difficulty < 7000", "no, they get harder": "difficulty >= 7000"},
            ),
        ),
        Step(
            goal="20 more blocks",
            text="Watch the number of blocks mined. How long do 20 blocks take now?",
            when="mined 20 times",
            seen="They took {took}. The average is 200 s again: more hash power does not produce more blocks.",
            look="metrics",
            select="miner-8",
            figure="blocks_mined",
        ),
    ),
    then="Crash miner-8, which removes three quarters of the hash power. How long do the next 20 blocks take?",
)

ECLIPSE = Experiment(
    name="eclipse",
    title="The eclipse attack",
    watch=(
        "miner-7 and miner-8 become the only peers of miner-4, and relay nothing to it. It keeps mining a branch that "
        "no other miner will follow, and treats the transactions there as confirmed. When it is released at 300 s, it "
        "downloads the headers and blocks of the real chain and reverts its own branch."
    ),
    params={"retarget": 0},
    script="at 30s eclipse miner-4 miner-7,miner-8\nat 300s release miner-4",
    keys="its tip falls behind in the agents table; {inspect} inspects its chain",
    seed=10,
    speed=10.0,
    strict=True,
    steps=(
        Step(
            goal="one chain",
            text="Each miner receives blocks from its peers, and builds on the latest one.",
            when="found 4 times and one-chain holds",
            seen="All {agents} miners have the same tip. A miner knows only what its peers tell it.",
            select="miner-4",
        ),
        Step(
            goal="eclipse miner-4",
            text="Make miner-7 and miner-8 the only peers of miner-4. They will relay nothing to it.",
            when="eclipsed",
            seen="{who} is connected only to attackers. This is an eclipse attack.",
            command="eclipse miner-4 miner-7,miner-8",
            look="messages",
            select="miner-4",
        ),
        Step(
            goal="watch miner-4",
            text="The other miners continue. miner-4 receives none of their blocks.",
            when="miner-4 mined and miner-1 adopted 8 times",
            seen="It kept mining and found a block. miner-4 treats that block as the tip, but no other miner has it.",
            ask=Question(
                text="What does miner-4 do?",
                answers={"it keeps mining alone": "stale_rate > 0%", "it stops mining": "stale_rate = 0%"},
            ),
        ),
        Step(
            goal="release miner-4",
            text="Release miner-4, so that it can reach its honest peers again.",
            when="miner-4 left-branch",
            seen=(
                "After {took}, it learned of a longer chain and abandoned its branch. Transactions found only there "
                "are reverted."
            ),
            command="release miner-4",
            select="miner-4",
        ),
    ),
    then="Use the list of actions to eclipse miner-4 again, and to make it pay miner-1. Does the payment arrive?",
)

CATCH_UP = Experiment(
    name="catch-up",
    title="Catching up after a crash",
    watch=(
        "miner-5 is down from 40 s to 240 s. After the restart it loads its blocks from disk, asks a peer for the "
        "later headers, verifies them and fetches the blocks. Within seconds it mines on the same tip as the others."
    ),
    script="at 40s crash miner-5\nat 240s restart miner-5",
    keys="{crash} crashes and {restart} restarts the selected miner; the log of Messages shows getheaders and headers",
    seed=6,
    speed=10.0,
    strict=True,
    steps=(
        Step(
            goal="one chain",
            text="Each miner stores the whole chain on disk.",
            when="found 4 times and one-chain holds",
            seen="All {agents} miners have the same blocks.",
        ),
        Step(
            goal="crash miner-5",
            text="Crash miner-5. It keeps its disk, but receives nothing.",
            when="miner-5 crashed",
            seen="miner-5 is down.",
            command="crash miner-5",
        ),
        Step(
            goal="the others continue",
            text="Seven miners remain.",
            when="miner-1 adopted 8 times",
            seen="They found eight blocks without it. The chain does not depend on any particular miner.",
        ),
        Step(
            goal="restart miner-5",
            text="Restart miner-5.",
            when="miner-5 up",
            seen="It loaded its blocks from disk, but lacks every block found since the crash.",
            command="restart miner-5",
        ),
        Step(
            goal="it catches up",
            text="Watch the block tree. It shows the blocks that miner-5 still lacks.",
            when="miner-5 state:mines",
            seen=(
                "After {took}, it has the same tip as the others. Blocks are slow to mine, but quick to download and "
                "verify."
            ),
            ask=Question(
                text="How does it get the missing blocks?",
                answers={"it asks its peers": "miner-5 state:mines", "it mines them again": "not miner-5 state:mines"},
            ),
        ),
    ),
    then="Crash all miners but one. Does the chain stop?",
)

EXPERIMENTS: tuple[Experiment, ...] = (FORK, PARTITION, MAJORITY, CONFIRMATIONS, SELFISH, RETARGET, ECLIPSE, CATCH_UP)
