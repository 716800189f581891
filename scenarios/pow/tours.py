"""The experiments of proof of work as lessons: what to do, what to watch, and what the run has shown by then."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

FORK = (
    Step(
        "a chain grows",
        "Eight miners search for the next block. It is a matter of luck who finds it: watch the chain.",
        "found 3 times and one-chain holds",
        "{who} found the newest one, and told the others. All search on from there: ◀ and ▲ say who stands where.",
        look="stage",
    ),
    Step(
        "two at once",
        "A block takes 2 s to reach the others. Who has not heard of it yet still searches for the same place.",
        "fork",
        "{who} had not heard that this place was taken, and filled it, too. The chain forks: it has two ends.",
        look="stage",
    ),
    Step(
        "the fork heals",
        "Each miner goes on from the block that it heard of first.",
        "reorg",
        "The next block made one end longer, and {who} goes over to it. The work on the other end was in vain.",
        look="stage",
        ask=Question(
            "What decides which of the two counts?",
            (
                Answer("which was found first", "reorgs = 0"),
                Answer("where the next one goes", "reorgs > 0"),
                Answer("nothing: both count", "stale_rate = 0%"),
            ),
        ),
    ),
    Step(
        "slow the news down",
        "Let a block take 6 s to reach the others, not 2. Will there be more forks, or fewer?",
        "link",
        "Now news takes more than half as long as finding a block.",
        keys="links",
        command="latency 6s",
        look="messages",
    ),
    Step(
        "100 blocks",
        "Let it run as fast as it can, and watch how much of the work is in vain.",
        "blocks_mined >= 100",
        "{stale_rate} of all blocks were in vain. So Bitcoin takes ten minutes a block: news is much faster than that.",
        keys="flat-out",
        look="stage",
    ),
)

PARTITION = (
    Step(
        "one chain",
        "Eight miners search for blocks. Each block goes on from the one before, and holds payments.",
        "found 4 times and one-chain holds",
        "All {agents} know the same blocks in the same order: one history of who paid whom.",
        look="stage",
    ),
    Step(
        "cut the network",
        "Cut it: miner-1 to miner-5 on one side, the other three on the other.",
        "partition",
        "No block gets across any more, and nobody is told that there is a cut.",
        keys="partition",
        command="partition miner-1,miner-2,miner-3,miner-4,miner-5 | *",
        look="messages",
    ),
    Step(
        "two histories",
        "Both sides search on. Watch the end of the chain.",
        "miner-1 adopted 4 times and miner-8 adopted 4 times",
        "Two chains grow from one block. Each side takes its own for the only one: no majority is asked for.",
        look="stage",
    ),
    Step(
        "heal the network",
        "Heal it. Each side is about to hear of a history that it never knew.",
        "heal",
        "Blocks get across again.",
        keys="heal",
        command="heal",
        look="messages",
    ),
    Step(
        "one history again",
        "The two sides tell each other their blocks.",
        "max_reorg_depth >= 2 and one-chain holds",
        "The longer chain won. The other side undid {max_reorg_depth}; the payments in them wait for a block again.",
        look="stage",
        ask=Question(
            "Which history will survive?",
            (
                Answer("both, merged", "max_reorg_depth < 2"),
                Answer("the longer one", "max_reorg_depth >= 2"),
                Answer("neither", "height < 3"),
            ),
        ),
    ),
)

MAJORITY = (
    Step(
        "payments in blocks",
        "Miners put payments into blocks. Each block goes on from the one before.",
        "found 3 times",
        "Whoever is paid waits for a few blocks, the payment's own and those after it: its confirmations.",
        look="stage",
    ),
    Step(
        "buy machines",
        "Give miner-8 six tenths of all the machines that search.",
        "hashpower",
        "{who} finds six blocks in ten from now on, on average: more than all the others together.",
        keys="own",
        command="hashpower miner-8 0.6",
        look="stage",
    ),
    Step(
        "pay, and cheat",
        "Let miner-8 buy something from miner-1, who waits for 3 confirmations; and let it cheat.",
        "double-spend",
        "{who} has paid. But it hides a block, marked ▒, in which it paid the same money to itself.",
        keys="own",
        command="double-spend miner-8 miner-1 3",
        look="stage",
    ),
    Step(
        "miner-1 ships",
        "The others know only the payment to miner-1, and put it into a block. Miner-8 adds to its hidden branch.",
        "miner-1 shipped",
        "{confirmations} blocks confirm the payment. {who} takes it for settled, and sends the goods.",
        look="stage",
    ),
    Step(
        "the money is back",
        "Everybody follows the longest chain that they know of.",
        "miner-1 defrauded",
        "Miner-8 published its hidden branch. It is longer, so all follow it: {who} has neither goods nor money.",
        look="stage",
        ask=Question(
            "Can the payment still be undone?",
            (
                Answer("no, it is confirmed", "double_spends_won = 0"),
                Answer("yes, by a longer chain", "double_spends_won > 0"),
            ),
        ),
    ),
)

CONFIRMATIONS = (
    Step(
        "pay, and cheat",
        "Miner-8 has a fifth of the machines. It pays miner-1, and hides a block in which it keeps the money.",
        "double-spend",
        "The race is on. If the hidden branch, marked ▒, gets longer than the open one, the payment is undone.",
        look="stage",
    ),
    Step(
        "one race",
        "Miner-1 ships as soon as 1 block holds the payment. Who will be ahead?",
        "double-spend-wins or double-spend-ends",
        "The hidden branch came to a length of {blocks}, the open one to {against}. The longer one counts.",
        look="stage",
    ),
    Step(
        "30 tries",
        "Let it try again and again, as fast as the machine can.",
        "double_spends_tried >= 30",
        "It tried {double_spends_tried}, and won {double_spends_won}. On average it is two in five.",
        keys="flat-out",
        look="stage",
        ask=Question(
            "The others find four blocks for each of its own. How often will it win?",
            (
                Answer("hardly ever", "double_spends_won < 3"),
                Answer("more than one in ten", "double_spends_won >= 3"),
            ),
        ),
    ),
    Step(
        "wait for 6 blocks",
        "Now let miner-1 wait for 6 confirmations before it ships.",
        "miner-1 waits_for = 6",
        "So far miner-8 has won {double_spends_won}. From the next try on it has to beat six blocks, not one.",
        keys="own",
        command="double-spend miner-8 miner-1 6",
        look="stage",
    ),
    Step(
        "20 more tries",
        "Let it try 20 times more, as fast as the machine can.",
        "double-spend 20 times",
        "Now it has won {double_spends_won} in all. With 6 confirmations one try in forty succeeds, on average.",
        keys="flat-out",
        look="metrics",
    ),
)

SELFISH = (
    Step(
        "a block is hidden",
        "Miner-8 has two fifths of the machines that search, and a plan. Watch what it does with its first block.",
        "miner-8 mined",
        "{who} found a block, marked ▒, and tells nobody. The others go on searching for a place that is taken.",
        look="stage",
    ),
    Step(
        "it is published",
        "It may find more. Sooner or later the others find a block as well.",
        "miner-8 revealed",
        "At once {who} publishes what it hid. Whoever goes on from there leaves the others' block behind.",
        look="stage",
    ),
    Step(
        "two ahead",
        "Now and then it finds two in a row, before the others find any.",
        'miner-8 "state:hides 2"',
        "It is two blocks ahead, and nobody knows.",
        look="stage",
    ),
    Step(
        "work in vain",
        "The others search on, and will find a block for a place that is taken twice over.",
        "reorg",
        "They found one. Miner-8 showed its own, and {who} goes over to it: the others worked in vain.",
        look="stage",
    ),
    Step(
        "500 blocks",
        "Let it run flat out, and watch miner-8's share of the chain: “attacker revenue”.",
        "blocks_mined >= 500",
        "{attacker_revenue} of the chain is its own, with 40% of the machines. The others lose more work than it does.",
        keys="flat-out",
        look="metrics",
        ask=Question(
            "With 40% of the machines, how much of the chain will it get?",
            (
                Answer("less: hiding costs", "attacker_revenue < 40%"),
                Answer("more than 40%", "attacker_revenue > 40%"),
                Answer("just 40%", "attacker_revenue = 40%"),
            ),
        ),
    ),
)

RETARGET = (
    Step(
        "20 blocks",
        "A block takes thousands of tries, and should take 10 s. After every 20 blocks all look how long those took.",
        "retarget",
        "They took {took} instead of 200 s. So a block takes {after:,} tries from now on, and not {before:,}.",
        look="metrics",
        figure="difficulty",
    ),
    Step(
        "buy machines",
        "Give miner-8 so many machines that all together are four times as fast.",
        "hashpower",
        "{who} has three quarters of all machines now. Blocks take a quarter of the time.",
        keys="own",
        command="hashpower miner-8 0.78",
        look="stage",
    ),
    Step(
        "it gets harder",
        "Nobody is in charge, but all can count: the next 20 blocks come too fast.",
        "retarget 2 times",
        "Two adjustments later a block takes {after:,} tries. Each worked that out from the chain, and all agree.",
        look="metrics",
        figure="difficulty",
        ask=Question(
            "Will blocks stay that fast?",
            (
                Answer("yes, more machines", "difficulty < 7000"),
                Answer("no, they get harder", "difficulty >= 7000"),
            ),
        ),
    ),
    Step(
        "20 more blocks",
        "Watch the curve of blocks mined, which has become steep. How long do 20 blocks take now?",
        "mined 20 times",
        "They took {took}. On average it is 200 s again: more machines do not make more blocks.",
        look="metrics",
        select="miner-8",
        figure="blocks_mined",
    ),
)

ECLIPSE = (
    Step(
        "one chain",
        "Each miner hears of blocks from its neighbours, and goes on from the newest.",
        "found 4 times and one-chain holds",
        "All {agents} stand at the same end of the chain. None of them can see more than it is told.",
        look="stage",
        select="miner-4",
    ),
    Step(
        "surround miner-4",
        "Let miner-7 and miner-8 become the only neighbours of miner-4. They will tell it nothing.",
        "eclipsed",
        "{who} hears nobody but its enemies. It is eclipsed.",
        keys="own",
        command="eclipse miner-4 miner-7,miner-8",
        look="messages",
        select="miner-4",
    ),
    Step(
        "a chain of its own",
        "The others go on. Miner-4 hears of none of their blocks.",
        "miner-4 mined and miner-1 adopted 8 times",
        "It searched on, and found a block. For miner-4 that is the end of the chain; nobody else knows of it.",
        look="stage",
        ask=Question(
            "What does miner-4 do?",
            (
                Answer("it stops: no news", "stale_rate = 0%"),
                Answer("it goes on, alone", "stale_rate > 0%"),
            ),
        ),
    ),
    Step(
        "release miner-4",
        "Let it hear everybody again.",
        "miner-4 left-branch",
        "After {took} it heard of a longer chain, and gave up its own. What was paid only there is undone.",
        keys="own",
        command="release miner-4",
        look="stage",
        select="miner-4",
    ),
)

CATCH_UP = (
    Step(
        "one chain",
        "Each miner keeps the whole chain on its disk.",
        "found 4 times and one-chain holds",
        "All {agents} have the same blocks.",
        look="stage",
    ),
    Step(
        "crash miner-5",
        "Crash miner-5. It keeps what is on its disk, and hears nothing.",
        "miner-5 crashed",
        "miner-5 is down.",
        keys="crash",
        command="crash miner-5",
        look="stage",
        select="miner-5",
    ),
    Step(
        "the others go on",
        "Seven miners are left.",
        "miner-1 adopted 8 times",
        "They found eight blocks without it. The chain needs nobody in particular.",
        look="stage",
    ),
    Step(
        "restart miner-5",
        "Restart miner-5.",
        "miner-5 up",
        "It has the blocks that it had on its disk, and lacks all that were found since.",
        keys="restart",
        command="restart miner-5",
        look="stage",
        select="miner-5",
    ),
    Step(
        "it catches up",
        "Watch ▲ 5 below the chain: there miner-5 stands.",
        "miner-5 state:mines",
        "{took} later it stands where all do. Blocks are hard to find, but quick to fetch and to check.",
        look="stage",
        ask=Question(
            "How does it get the blocks that it lacks?",
            (
                Answer("it mines them anew", "not miner-5 state:mines"),
                Answer("it asks the others", "miner-5 state:mines"),
            ),
        ),
    ),
)
