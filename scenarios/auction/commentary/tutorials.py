"""Tutorials for the auction scenario."""

from engine.base.duration import seconds
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager.reputation import BAR_LEASES, FAILURE_TRUST_FACTOR, MIN_TRUST
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.ranking import PROCUREMENT

TASK_LEASE_S = seconds(AuctionParams().task_lease.length)
LEADERSHIP_LEASE = AuctionParams().leadership_lease

WINNERS_CRASH = Experiment(
    name="winners-crash",
    title="A winner crashes",
    watch=(
        "Half of the contractors crash at 4 s, in the middle of their tasks. The manager is not notified, but their "
        "progress reports stop renewing their leases. Three seconds later the leases expire, and each task is "
        "announced again and awarded to another contractor. Every task is completed, and none runs twice at once. At "
        "15 s the crashed contractors restart without tasks and bid again."
    ),
    params={"tasks": 40, "deadline": 90.0},
    script="at 4s crash c-01,c-02,c-03,c-04\nat 15s restart c-01,c-02,c-03,c-04",
    keys="{crash} crashes the selected contractor; a countdown shows when its lease expires",
    seed=30,
    strict=True,
    steps=(
        Step(
            goal="award a task",
            text=f"The manager m-1 announces task t-01, and the contractors bid their cost. {PROCUREMENT.describe()}.",
            when="began",
            seen=(
                f"{{who}} has started work. It holds a lease: the task is its own for {TASK_LEASE_S:g} s, and each "
                "progress report renews that."
            ),
        ),
        Step(
            goal="crash the winner",
            text="Crash the winner while it works. It cannot notify the manager.",
            when="awarded-again",
            seen="No report arrived, so the lease on {task} expired. m-1 awarded it to {to}, {took} after the crash.",
            command="crash state:working",
            ask=Question(
                text="What happens to its task?",
                answers={
                    "another contractor gets it": "tasks_reawarded > 0",
                    "it is lost": "tasks_expired > 0",
                    "it waits for the winner": "tasks_expired = 0 and tasks_reawarded = 0",
                },
            ),
        ),
        Step(
            goal="restart it",
            text="Restart the contractor. It does not remember its task.",
            when="restart",
            seen="{who} is up again. Its old task was awarded again, so it bids for new ones.",
            command="restart health:crashed",
            look="agents",
        ),
        Step(
            goal="run to the end",
            text="There are 40 tasks in total. Speed up the run.",
            when="tasks_done >= 40",
            seen="All {tasks_done} tasks are complete. Awarded again after a lease expired: {tasks_reawarded}.",
            keys="faster",
        ),
    ),
    then="What if the manager itself fails? See “The manager crashes”.",
)

STANDBY = Experiment(
    name="standby",
    title="The manager crashes",
    watch=(
        "The manager crashes at 4 s. Its standby misses the heartbeats, checks with the witness, and takes over "
        f"{seconds(LEADERSHIP_LEASE.silence_before_vote):g} s later. It asks the contractors which tasks they hold and "
        "renews those leases. Other old tasks wait until "
        "every earlier lease must have expired, while new tasks are awarded at once. When the old manager restarts at "
        "14 s, it becomes the standby."
    ),
    params={"tasks": 40, "deadline": 90.0},
    script="at 4s crash m-1\nat 14s restart m-1",
    keys="crash s-1 too ({crash}), and tasks wait until one of the two restarts",
    strict=True,
    steps=(
        Step(
            goal="the manager awards tasks",
            text=(
                f"The manager m-1 awards each task to the {PROCUREMENT.best} bidder. The standby s-1 keeps a copy of "
                "its state."
            ),
            when="awarded 3 times",
            seen="m-1 has awarded 3 tasks. Twice a second, it sends a heartbeat to s-1 and to the witness w-1.",
        ),
        Step(
            goal="crash the manager",
            text="Crash m-1. The contractors continue their current tasks.",
            when="took-over",
            seen="After {took} without a heartbeat, {who} checked with w-1, which had none either, and took over.",
            command="crash m-1",
            ask=Question(
                text="Who awards new tasks?",
                answers={
                    "nobody, without m-1": "not s-1 leader and not any contractor leader",
                    "the standby s-1": "s-1 leader",
                    "the contractors": "any contractor leader",
                },
            ),
        ),
        Step(
            goal="the next awards",
            text="s-1 first asks the contractors which tasks they hold, so that no task runs twice.",
            when="awarded 3 times",
            seen="The latest task went to {to}. Tasks that arrived during the failover were delayed, but not lost.",
        ),
        Step(
            goal="restart m-1",
            text="Restart m-1. It was the manager when it crashed. Will there be two managers?",
            when="m-1 up and m-1 term > 1",
            seen="No. m-1 listens first, learns that s-1 took over, and becomes the standby.",
            command="restart m-1",
        ),
        Step(
            goal="run to the end",
            text="There are 40 tasks in total. Speed up the run.",
            when="tasks_done >= 40",
            seen="All {tasks_done} tasks are complete, although the manager crashed.",
            keys="faster",
        ),
    ),
    then="Crash both m-1 and s-1. New tasks wait until one of them restarts.",
)

TWO_MANAGERS = Experiment(
    name="two-managers",
    title="The manager is partitioned",
    watch=(
        "From 4 s, the manager is partitioned with three contractors. Neither the standby nor the witness acknowledges "
        "its heartbeats, so its lease expires and it stops awarding tasks. The standby takes over on the other side. "
        "The two managers are never active at once, so no task has two contractors. After the heal at 16 s, the old "
        "manager sees the higher term and becomes the standby."
    ),
    params={"tasks": 40, "deadline": 90.0},
    script="at 4s partition m-1,c-01,c-02,c-03 | s-1,w-1,c-04,c-05,c-06,c-07,c-08\nat 16s heal",
    keys="the agents table shows which manager holds the lease; {heal} heals earlier",
    strict=True,
    steps=(
        Step(
            goal="the manager awards tasks",
            text="m-1 may award tasks only while the standby s-1 or the witness w-1 acknowledges its heartbeats.",
            when="awarded 3 times",
            seen=(
                "They answer twice a second. Each answer gives m-1 a lease, the right to act as manager for "
                f"{seconds(LEADERSHIP_LEASE.length):g} s."
            ),
            look="messages",
        ),
        Step(
            goal="partition the network",
            text="Partition m-1, c-01, c-02 and c-03 from the rest.",
            when="partition",
            seen="m-1 and s-1 are both up, but neither can tell whether the other has crashed.",
            command="partition m-1,c-01,c-02,c-03 | *",
            look="messages",
            select="m-1",
        ),
        Step(
            goal="wait for an award",
            text="m-1 and s-1 are both up, and both can reach contractors.",
            when="took-over",
            seen=(
                "The lease of m-1 expired, so it stopped. Only then, {took} after the partition, did w-1 let s-1 take "
                "over."
            ),
            ask=Question(
                text="Who awards tasks now?",
                answers={
                    "both, each on its side": "m-1 leader and s-1 leader",
                    "only m-1": "m-1 leader and not s-1 leader",
                    "only s-1": "s-1 leader and not m-1 leader",
                },
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network. m-1 does not know that it was replaced.",
            when="stepped-down",
            seen="m-1 learned that s-1 has a higher term, and became the standby.",
            command="heal",
            look="messages",
        ),
        Step(
            goal="run to the end",
            text="There are 40 tasks in total. Speed up the run.",
            when="tasks_done >= 40",
            seen="All {tasks_done} tasks are complete, and no task ever had two contractors at once.",
            keys="faster",
        ),
    ),
    then="Leases depend on clocks. See “Leases with slow clocks”.",
)

SLOW_CLOCKS = Experiment(
    name="slow-clocks",
    title="Leases with slow clocks",
    watch=(
        "From 2 s, the contractors' clocks run too slowly, and from 4 s seven of them are partitioned from the "
        "manager. Their leases expire after 1 s by its clock, but after 2.5 s by theirs. They keep working while the "
        "manager awards their tasks to others, which violates the invariant one-award. Leases are safe only if clocks "
        "run at about the same rate."
    ),
    params={"contractors": 12, "tasks": 100, "gap": 0.25, "capacity": 4, "lease": 1.0, "window": 0.15},
    script="at 2s skew contractor -60%\nat 4s partition c-0[1-7] | *\nat 20s heal",
    keys="the status line names the violated invariant; {why} on its event shows the cause",
    strict=True,
    steps=(
        Step(
            goal="tasks are leased",
            text=(
                "m-1 awards each task with a lease, the right to work on it for 1 s. Progress reports renew the lease."
            ),
            when="awarded 24 times",
            seen="A contractor must stop after 1 s without a renewal, because m-1 then awards the task again.",
        ),
        Step(
            goal="slow the clocks",
            text="Slow down the contractors' clocks: type “skew contractor -60%”.",
            when="clock",
            seen="One second on their clocks now takes 2.5 s on the clock of m-1. Nothing has gone wrong yet.",
            keys="command",
            command="skew contractor -60%",
        ),
        Step(
            goal="isolate seven",
            text="Partition c-01 to c-07 from the rest while they work.",
            when="partition",
            seen="m-1 gets no more reports from them. By its clock, each lease expires 1 s after the last report.",
            command="partition c-0[1-7] | *",
            look="messages",
        ),
        Step(
            goal="watch their tasks",
            text="m-1 awards their tasks to other contractors as soon as the leases expire.",
            when="one-award broken",
            seen=(
                "After {took}, two contractors work on one task. By the first one's slow clock, its lease is still "
                "valid."
            ),
            look="story",
            ask=Question(
                text="Do the seven stop in time?",
                answers={"yes, the lease expires": "one-award holds", "no, they keep working": "one-award broken"},
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network, so that they learn of the new awards.",
            when="heal",
            seen="Leases do not need clocks that show the same time. They need clocks that run at the same rate.",
            command="heal",
            look="messages",
        ),
    ),
    then="Run the scenario without the skew command. Then no task has two contractors at once.",
)

HONESTY = Experiment(
    name="honesty",
    title="Bidding in a second-price auction",
    watch=(
        "Four bidders compete for hundreds of items in second-price auctions. One bids 40% above its value and wins "
        "far more often, but pays more for the extra items than they are worth. On the same items, any factor earns "
        "less than honest bidding: 0.7 is no better than 1.4. In a first-price auction, honest bids earn nothing."
    ),
    params={"mode": "single-item", "contractors": 4, "tasks": 240},
    script="at 0s deviate c-01 1.4",
    keys="run it without the script from the menu ({menu}), and compare the profit of c-01",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="sell an item",
            text="m-1 sells items one at a time. Each bidder has a private value for each item, between 0 and 1.",
            when="awarded",
            seen=(
                "{to} bid {best:.2f} and won. This is a second-price auction, so it pays the next highest bid: "
                "{price:.2f}."
            ),
        ),
        Step(
            goal="everyone bids honestly",
            text="So far, each bidder bids exactly its value.",
            when="tasks_done >= 20",
            seen="A winner's profit is its value minus the price. c-01 has earned {c-01.profit:.2f} so far.",
            select="c-01",
        ),
        Step(
            goal="raise the bids",
            text="Make c-01 bid ten times its value: type “deviate c-01 10”.",
            when="deviates and c-01 delivered 30 times",
            seen=(
                "It won 30 more items, many at a price above their value. Its profit went from {start.c-01.profit:.2f} "
                "to {c-01.profit:.2f}."
            ),
            keys="command",
            command="deviate c-01 10",
            select="c-01",
            ask=Question(
                text="It will win almost always. And its profit?",
                answers={
                    "it falls": "c-01 profit <= {start.c-01.profit}",
                    "it rises": "c-01 profit > {start.c-01.profit}",
                },
            ),
        ),
        Step(
            goal="lower the bids",
            text="Now make c-01 bid a tenth of its value: type “deviate c-01 0.1”.",
            when="deviates",
            seen="Will it get items more cheaply now?",
            keys="command",
            command="deviate c-01 0.1",
            select="c-01",
        ),
        Step(
            goal="watch the winners",
            text="Watch who wins, and at what price.",
            when="awarded 8 times",
            seen=(
                "Eight more items were sold, and c-01 won few or none. A lower bid does not lower the price. It only "
                "loses items."
            ),
        ),
        Step(
            goal="bid honestly again",
            text="Make c-01 bid its value again: type “deviate c-01 1”.",
            when="deviates and c-01 delivered 2 times",
            seen=(
                "It won twice, each time at a profit. The other bids set the price, so the best strategy is to bid "
                "your value."
            ),
            keys="command",
            command="deviate c-01 1",
            select="c-01",
        ),
    ),
    then="What if the winner pays its own bid? See “Bidders that learn”.",
)

LEARNING = Experiment(
    name="learning",
    title="Bidders that learn",
    watch=(
        "Two bidders compete in first-price auctions. In equilibrium, each bids half its value. These bidders do not "
        "know that: each tries margins from 0 to 60% and keeps what pays, using the UCB1 bandit algorithm. The mean "
        "price starts near two thirds, the price with honest bids, and falls well below one half."
    ),
    params={"mode": "single-item", "contractors": 2, "tasks": 800, "rule": "first-price", "gap": 0.2},
    script="at 0s bidding contractor adaptive",
    keys="speed up with {faster} and watch the mean price fall; with `bidding contractor equilibrium` it nears 0.33",
    speed=3.0,
    strict=True,
    steps=(
        Step(
            goal="honest bids",
            text="In a first-price auction, the winner pays its own bid. Both bidders bid exactly their value.",
            when="tasks_done >= 50",
            seen=(
                "50 items sold at a mean price of {revenue_mean}. c-01 earned {c-01.profit:.2f}, because it pays its "
                "full value."
            ),
        ),
        Step(
            goal="let them learn",
            text="Let both adapt their bids to what they earn: type “bidding contractor adaptive”.",
            when="bidding and revenue_mean < 0.6",
            seen=(
                "They shade, or bid below their value, so the mean price fell to {revenue_mean}. Winners now make a "
                "profit: c-01 has earned {c-01.profit:.2f}."
            ),
            keys="command",
            command="bidding contractor adaptive",
            ask=Question(
                text="What happens to the mean price?",
                answers={
                    "it falls: both bid less": "revenue_mean < 0.6",
                    "it stays the same": "revenue_mean >= 0.6 and revenue_mean <= 0.75",
                    "it rises: they compete": "revenue_mean > 0.75",
                },
            ),
        ),
        Step(
            goal="c-02 is honest again",
            text="Make only c-02 bid honestly again: type “bidding c-02 truthful”.",
            when="bidding",
            seen="It will win more often. Will it also earn more?",
            keys="command",
            command="bidding c-02 truthful",
            select="c-02",
        ),
        Step(
            goal="compare the profits",
            text="Watch c-02 win 30 items with honest bids.",
            when="c-02 delivered 30 times",
            seen="It won 30 more items and earned nothing on them. Its profit of {c-02.profit:.2f} is from before.",
            select="c-02",
        ),
        Step(
            goal="the equilibrium",
            text="Make both bid half their value: type “bidding contractor equilibrium”.",
            when="bidding and awarded 60 times",
            seen=(
                "This is an equilibrium: neither bidder gains by deviating alone. The mean price is {revenue_mean}, "
                "and tends to 0.33."
            ),
            keys="command",
            command="bidding contractor equilibrium",
        ),
    ),
    then="Which auction rewards honest bids? See “Bidding in a second-price auction”.",
)

DEFAULTER = Experiment(
    name="defaulter",
    title="A contractor that never delivers",
    watch=(
        "One contractor bids half its cost, wins, reports progress and never delivers. After "
        f"{OVERDUE_FACTOR} times the promised duration, the manager revokes the task and multiplies its trust by "
        f"{FAILURE_TRUST_FACTOR:g}. Below {MIN_TRUST:.0%}, the contractor is barred for {BAR_LEASES} lease periods. "
        "Its bids are still the lowest, but win nothing."
    ),
    params={"tasks": 60, "deadline": 90.0},
    script="at 0s byzantine c-01 defaulter",
    keys="zoom Agents for the trust column; {misbehave} gives the selected contractor another Byzantine fault",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="make c-01 default",
            text=(
                "Give c-01 the Byzantine fault “defaulter”. It will bid half its cost, report progress and never "
                "deliver."
            ),
            when="c-01 mode:defaulter",
            seen="The manager cannot tell yet. The bids of c-01 look like any others.",
            command="byzantine c-01 defaulter",
        ),
        Step(
            goal="it wins a task",
            text=f"{PROCUREMENT.describe()} the task.",
            when="c-01 began",
            seen="{who} won {task} with the lowest bid.",
        ),
        Step(
            goal="no result arrives",
            text="c-01 keeps reporting progress.",
            when="lease-lost",
            seen=(
                f"After {OVERDUE_FACTOR} times the promised duration, m-1 revoked {{task}} from {{holder}}, whose "
                f"trust fell to {FAILURE_TRUST_FACTOR:.0%}."
            ),
            ask=Question(
                text="What does m-1 do?",
                answers={
                    "it keeps waiting": "leases_lost = 0",
                    "it pays anyway": "paid-for-results broken",
                    "it revokes the task": "leases_lost > 0",
                },
            ),
        ),
        Step(
            goal="keep watching c-01",
            text="c-01 holds other tasks, and completes none of them.",
            when="barred",
            seen=(
                f"The trust in {{contractor}} fell below {MIN_TRUST:.0%}, so it is barred. It wins no task for "
                f"{BAR_LEASES} lease periods, however low it bids."
            ),
        ),
        Step(
            goal="run to the end",
            text="There are 60 tasks in total. Speed up the run, and watch who wins them.",
            when="tasks_done >= 60",
            seen=(
                "All {tasks_done} tasks are complete. Other contractors did those of c-01, and c-01 was paid for none."
            ),
            keys="faster",
        ),
    ),
    then="Try the fault “pretender” too. It reports at once that its task is complete.",
)

SHILL = Experiment(
    name="shill",
    title="A seller that invents a bid",
    watch=(
        "In a sealed second-price auction, the winner must trust the seller to report the second-highest bid. From 10 "
        "s, the seller invents a bid just below the winner's. Each winner pays its full bid, the mean price rises "
        "above (n−1)/(n+1), and no bidder can detect it. An open auction prevents this."
    ),
    params={"mode": "single-item", "contractors": 5, "tasks": 160},
    script="at 10s byzantine m-1 shill",
    keys="the chart of the mean payment rises after 10 s",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="sell an item",
            text="m-1 sells items one at a time. Bids are sealed: only m-1 sees them.",
            when="awarded",
            seen="{to} bid {best:.2f} and won. It pays the second-highest bid, {price:.2f}, as reported by m-1.",
        ),
        Step(
            goal="the mean price",
            text="Watch the mean price approach its theoretical value for five bidders.",
            when="tasks_done >= 12",
            seen="{tasks_done} items sold at a mean price of {revenue_mean}. The long-run value is 0.67.",
            look="metrics",
        ),
        Step(
            goal="the seller cheats",
            text="Give m-1 the Byzantine fault “shill”. It will invent a bid just below the winner's.",
            when="m-1 mode:shill",
            seen="The bidders see no difference. m-1 asks for bids as before.",
            command="byzantine m-1 shill",
        ),
        Step(
            goal="the next sale",
            text="Watch what the next winner pays.",
            when="awarded 2 times",
            seen="{to} bid {best:.2f}, and m-1 charges all of it, as if a rival had bid almost as much.",
        ),
        Step(
            goal="many more sales",
            text="Bidders see only what they pay. Speed up the run.",
            when="tasks_done >= 40 and revenue_mean >= 0.75",
            seen=(
                "The mean price is {revenue_mean} and rising. No bidder can detect this, because the other bids are "
                "sealed."
            ),
            keys="faster",
            look="metrics",
            ask=Question(
                text="What happens to the mean price?",
                answers={"it rises": "revenue_mean >= 0.72", "it stays near 0.67": "revenue_mean < 0.72"},
            ),
        ),
    ),
    then=(
        "In an open auction (rule=english), every bidder sees the price rise, so the seller cannot invent a bid "
        "afterwards."
    ),
)

NEIGHBOURS = Experiment(
    name="neighbours",
    title="Trading with neighbours",
    watch=(
        "There is no manager. Tasks arrive at random agents, and an agent passes a task to a cheaper neighbour until "
        "there is none. On a ring, each agent has two neighbours, so tasks get stuck at a local optimum. The next "
        "experiment runs the same tasks on a full mesh."
    ),
    params={"mode": "neighbours", "topology": "ring", "tasks": 40},
    keys="watch the efficiency and the messages per task",
    strict=True,
    steps=(
        Step(
            goal="the first trade",
            text=(
                "There is no manager. A task arrives at a random agent, which asks its two neighbours for a lower cost."
            ),
            when="traded",
            seen="{by} passed {task} to {who}, whose cost is lower. They share the saving, so both benefit.",
        ),
        Step(
            goal="tasks keep moving",
            text="An agent that receives a task asks its own neighbours in turn.",
            when="traded 10 times",
            seen="Each trade lowers the cost. A task stays at an agent whose neighbours are both more expensive.",
            look="messages",
        ),
        Step(
            goal="announce a task",
            text="Give c-01 another task: type “announce c-01”.",
            when="c-01 announced",
            seen="c-01 has {task}. In the next step, watch which agent completes it.",
            keys="command",
            command="announce c-01",
            select="c-01",
        ),
        Step(
            goal="measure the efficiency",
            text="There are now 41 tasks in total. Speed up the run.",
            when="tasks_done >= 41",
            seen=(
                "The optimal assignment costs {efficiency} of this one. Some tasks got stuck between two more "
                "expensive neighbours."
            ),
            keys="faster",
            ask=Question(
                text="Does each task reach its cheapest agent?",
                answers={"yes, trade by trade": "efficiency >= 100%", "no, some get stuck": "efficiency < 100%"},
            ),
        ),
    ),
    then="Here each agent asks two others. What if it could ask all of them? See “Trading with everyone”.",
)

FULL_MESH = Experiment(
    name="everybody",
    title="Trading with everyone",
    watch=(
        "The same tasks as on the ring, but every agent is a neighbour of every other. Each task soon reaches one of "
        "its cheapest agents, and the total cost is near the optimum. This takes more than three times as many "
        "messages, and the factor grows with the number of agents."
    ),
    params={"mode": "neighbours", "topology": "mesh", "tasks": 40},
    keys="compare the efficiency and the messages per task with those on the ring",
    strict=True,
    steps=(
        Step(
            goal="the first trade",
            text="There is no manager. A task arrives at a random agent, which asks all seven others for a lower cost.",
            when="traded",
            seen="{by} passed {task} to {who}, the cheapest agent with spare capacity.",
        ),
        Step(
            goal="one trade is enough",
            text="Watch how far tasks move. On a ring, some move many times.",
            when="traded 10 times",
            seen=(
                "An agent that receives a task asks all the others again, but usually keeps it. They have already bid."
            ),
            look="messages",
        ),
        Step(
            goal="count the messages",
            text="On a ring of eight agents, a task takes about 8 messages.",
            when="tasks_done >= 20",
            seen=(
                "A task takes {messages_per_task} messages. It is offered to seven agents, and again after each trade."
            ),
            look="metrics",
            ask=Question(
                text="How many messages does a task take here?",
                answers={
                    "also about 8": "messages_per_task < 12",
                    "three times as many": "messages_per_task >= 12 and messages_per_task < 40",
                    "hundreds": "messages_per_task >= 40",
                },
            ),
        ),
        Step(
            goal="measure the efficiency",
            text="There are 40 tasks in total. Speed up the run.",
            when="tasks_done >= 40",
            seen="The optimal assignment costs {efficiency} of this one. On a ring, it is about 80%.",
            keys="faster",
        ),
    ),
    then="In the contract net, a manager collects the bids. See “A winner crashes”.",
)

EXPERIMENTS = (
    WINNERS_CRASH,
    STANDBY,
    TWO_MANAGERS,
    SLOW_CLOCKS,
    HONESTY,
    LEARNING,
    DEFAULTER,
    SHILL,
    NEIGHBOURS,
    FULL_MESH,
)
