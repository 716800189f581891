"""The experiments with auctions as lessons in steps; which experiment has which is told in `experiments.py`."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

WINNERS_CRASH = (
    Step(
        "a task is given away",
        "m-1 asks all contractors what task t-01 would cost. The lowest bid gets it.",
        "began",
        "{who} is at work. The task is only lent to it: for 3 s, and again whenever it says that it goes on.",
        look="stage",
    ),
    Step(
        "crash the winner",
        "Crash it in the middle of its work. It cannot tell anybody.",
        "awarded-again",
        "No word came, so the loan of {task} ran out: {took} after the crash {to} has it. Nobody had to ask.",
        keys="crash",
        command="crash state:works",
        look="stage",
        select="state:works",
        ask=Question(
            "What becomes of its task?",
            (
                Answer("it is lost", "tasks_expired > 0"),
                Answer("another one does it", "tasks_reawarded > 0"),
                Answer("it waits for the winner", "not any contractor crashed"),
            ),
        ),
    ),
    Step(
        "restart it",
        "Bring it back. It has forgotten what it was doing.",
        "restart",
        "{who} is up again. Its old task is with somebody else; it just bids for the next ones.",
        keys="restart",
        command="restart health:crashed",
        look="agents",
        select="health:crashed",
    ),
    Step(
        "all tasks are done",
        "More tasks come, 40 in all. Crash others too if you like; + makes time go faster.",
        "tasks_done >= 40",
        "All {tasks_done} are done. Lost on the way and given away again: {tasks_reawarded}.",
        keys="faster",
        look="stage",
    ),
)

STANDBY = (
    Step(
        "the manager works",
        "m-1 gives each task to whoever bids least. s-1 keeps a copy of its books, and waits.",
        "awarded 3 times",
        "m-1 has given 3 tasks away. Twice a second it tells s-1, and a witness w-1, that it is there.",
        look="stage",
    ),
    Step(
        "crash the manager",
        "Crash m-1. The contractors go on with what they have; but who gives new tasks away?",
        "took-over",
        "{took} without a word from m-1: {who} asked w-1, which had heard nothing either, and took over.",
        keys="crash",
        command="crash m-1",
        look="stage",
        select="m-1",
        ask=Question(
            "Who gives tasks away now?",
            (
                Answer("nobody, without m-1", "m-1 leader"),
                Answer("s-1 takes its place", "s-1 leader"),
                Answer("the contractors do", "any contractor leader"),
            ),
        ),
    ),
    Step(
        "s-1 gives tasks away",
        "s-1 asks the contractors what they work on, so that no task is done twice. Then it goes on.",
        "awarded 3 times",
        "The newest task went to {to}. Tasks that came meanwhile were late, not lost.",
        look="stage",
    ),
    Step(
        "restart m-1",
        "Bring m-1 back. It was the manager when it crashed. Will there be two?",
        "m-1 up and m-1 term > 1",
        "No: m-1 first listens, hears from s-1, and now it is the one that waits.",
        keys="restart",
        command="restart m-1",
        look="stage",
        select="m-1",
    ),
    Step(
        "all tasks are done",
        "Let the rest be done, 40 in all; + makes time go faster.",
        "tasks_done >= 40",
        "All {tasks_done} are done, although their manager crashed.",
        keys="faster",
        look="stage",
    ),
)

TWO_MANAGERS = (
    Step(
        "the manager works",
        "m-1 gives tasks away. It may, as long as s-1 or the witness w-1 answers when it calls.",
        "awarded 3 times",
        "They answer twice a second. Each answer lets m-1 go on for 2 s.",
        look="messages",
    ),
    Step(
        "cut the network",
        "Cut m-1 off, with c-01, c-02 and c-03. All others stay together.",
        "partition",
        "Both still run. m-1 cannot know whether s-1 has crashed, nor s-1 whether m-1 has.",
        keys="partition",
        command="partition m-1,c-01,c-02,c-03 | *",
        look="messages",
        select="m-1",
    ),
    Step(
        "who is the manager?",
        "Both are up, and both have contractors. Watch their lines.",
        "took-over",
        "m-1 got no answer and had to stop. Only then, {took} after the cut, w-1 let s-1 take over.",
        look="stage",
        ask=Question(
            "Who gives tasks away now?",
            (
                Answer("both, each on its side", "m-1 leader and s-1 leader"),
                Answer("m-1, as before", "m-1 leader"),
                Answer("only s-1", "s-1 leader"),
            ),
        ),
    ),
    Step(
        "heal the network",
        "Heal it. m-1 still takes itself for the manager.",
        "stepped-down",
        "m-1 hears that s-1 was chosen after it, and stands by.",
        keys="heal",
        command="heal",
        look="messages",
    ),
    Step(
        "no task was done twice",
        "Let the rest be done, 40 in all; + makes time go faster.",
        "tasks_done >= 40",
        "All {tasks_done} are done, and at no time were two at work on the same one.",
        keys="faster",
        look="stage",
    ),
)

SLOW_CLOCKS = (
    Step(
        "tasks are lent",
        "m-1 lends tasks to contractors: for 1 s, and again whenever they say that they go on.",
        "awarded 24 times",
        "Whoever gets no answer for 1 s has to stop, since m-1 then gives the task to another.",
        look="stage",
    ),
    Step(
        "slow their clocks",
        "Let the contractors' clocks run too slowly: type “skew contractor -60%”.",
        "clock",
        "What they take for 1 s now lasts 2.5 s by the clock of m-1. Nobody notices yet.",
        keys="command",
        command="skew contractor -60%",
        look="stage",
    ),
    Step(
        "cut seven of them off",
        "Cut c-01 to c-07 off from all others, in the middle of their work.",
        "partition",
        "m-1 hears no more of them. The loans end 1 s after their last word, by its own clock.",
        keys="partition",
        command="partition c-0[1-7] | *",
        look="messages",
    ),
    Step(
        "two do one task",
        "m-1 gives their tasks to others as soon as the loans are over.",
        "one-award broken",
        "Two are at work on one task, {took} after the cut. By its slow clock, the loan of the first still runs.",
        look="story",
        ask=Question(
            "Do the seven stop in time?",
            (
                Answer("yes: the loan is over", "one-award holds"),
                Answer("no: they work on", "one-award broken"),
            ),
        ),
    ),
    Step(
        "heal the network",
        "Heal it, and they hear that their tasks were given away.",
        "heal",
        "Loans need no clocks that show the same time, but clocks that run equally fast.",
        keys="heal",
        command="heal",
        look="messages",
    ),
)

HONESTY = (
    Step(
        "a thing is sold",
        "m-1 sells one thing after another. To each bidder it is worth something else, from 0 to 1.",
        "awarded",
        "{to} bids {best:.2f}, the most. It pays {price:.2f}: not its own bid, but the next best.",
        look="stage",
    ),
    Step(
        "all are honest",
        "So far each bids just what the thing is worth to it.",
        "tasks_done >= 20",
        "The winner pays less than the thing is worth to it. By that c-01 has gained {c-01.profit:.2f} so far.",
        look="stage",
        select="c-01",
    ),
    Step(
        "bid too much",
        "Let c-01 bid ten times what things are worth to it: type “deviate c-01 10”.",
        "deviates and c-01 delivered 30 times",
        "It has won 30 more, many for more than they are worth to it. Its gain is now {c-01.profit:.2f}.",
        keys="command",
        command="deviate c-01 10",
        look="stage",
        select="c-01",
        ask=Question(
            "It will win nearly always. Will it gain?",
            (
                Answer("more than before", "c-01 profit > 1"),
                Answer("it loses", "c-01 profit < 0"),
            ),
        ),
    ),
    Step(
        "bid too little",
        "Now let it bid a tenth of what they are worth to it: type “deviate c-01 0.1”.",
        "deviates",
        "Would it get things for next to nothing now?",
        keys="command",
        command="deviate c-01 0.1",
        look="stage",
        select="c-01",
    ),
    Step(
        "what low bids bring",
        "Watch who wins, and at what price.",
        "awarded 8 times",
        "Eight more are sold, and c-01 is always outbid, or nearly. A low bid makes nothing cheaper.",
        look="stage",
    ),
    Step(
        "be honest again",
        "Let it be honest again: type “deviate c-01 1”.",
        "deviates and c-01 delivered 2 times",
        "It won twice, and gained by both. The others set the price, so the best bid is what a thing is worth to it.",
        keys="command",
        command="deviate c-01 1",
        look="stage",
        select="c-01",
    ),
)

LEARNING = (
    Step(
        "honest bids",
        "The higher bid wins, and here it is paid in full. Both bid what things are worth to them.",
        "tasks_done >= 50",
        "50 things went for {revenue_mean} on average. c-01 gained {c-01.profit:.2f}: it pays all that they are worth.",
        look="stage",
    ),
    Step(
        "let them learn",
        "Let both try lower bids, and keep to what pays: type “bidding contractor adaptive”.",
        "bidding and revenue_mean < 0.6",
        "It fell to {revenue_mean}, and falls on. Now the winner also gains: c-01 has {c-01.profit:.2f} so far.",
        keys="command",
        command="bidding contractor adaptive",
        look="stage",
        ask=Question(
            "Where will the mean payment go?",
            (
                Answer("up: they compete", "revenue_mean > 0.75"),
                Answer("it stays", "revenue_mean >= 0.6"),
                Answer("down: both bid less", "revenue_mean < 0.6"),
            ),
        ),
    ),
    Step(
        "one is honest",
        "Let only c-02 be honest again: type “bidding c-02 truthful”.",
        "bidding",
        "It will win more often from here on. Will it also gain more?",
        keys="command",
        command="bidding c-02 truthful",
        look="stage",
        select="c-02",
    ),
    Step(
        "what honesty brings",
        "Let c-02 win 30 things with honest bids.",
        "c-02 delivered 30 times",
        "It won 30 more and gained nothing by them: its {c-02.profit:.2f} are from before. Here honesty does not pay.",
        look="stage",
        select="c-02",
    ),
    Step(
        "what theory says",
        "Let both bid half of what things are worth to them: type “bidding contractor equilibrium”.",
        "bidding and awarded 60 times",
        "By theory neither can do better alone. The mean payment sinks towards 0.33; it is {revenue_mean} now.",
        keys="command",
        command="bidding contractor equilibrium",
        look="stage",
    ),
)

DEFAULTER = (
    Step(
        "one lies",
        "Let c-01 be a defaulter: it asks half the price, says that all goes well, and never delivers.",
        "c-01 mode:defaulter",
        "Nobody can see it from outside: its bids look like all others.",
        keys="misbehave",
        command="byzantine c-01 defaulter",
        look="stage",
        select="c-01",
    ),
    Step(
        "it wins a task",
        "The lowest bid gets the task.",
        "c-01 began",
        "{who} has {task}, since it asked least.",
        look="stage",
    ),
    Step(
        "nothing comes",
        "c-01 reports again and again that it is at work.",
        "lease-lost",
        "After three times as long as promised m-1 takes {task} away from {holder}, and trusts it half as much.",
        look="stage",
        ask=Question(
            "What does m-1 do?",
            (
                Answer("it waits on", "leases_lost = 0"),
                Answer("it takes the task away", "leases_lost > 0"),
                Answer("it pays anyway", "paid-for-results broken"),
            ),
        ),
    ),
    Step(
        "it is barred",
        "c-01 still has other tasks, and does none.",
        "barred",
        "Once too often: for 30 s {contractor} gets no task, however little it asks.",
        look="stage",
    ),
    Step(
        "all tasks are done",
        "Let the rest be done, 60 in all; + makes time go faster. Look at who gets them.",
        "tasks_done >= 60",
        "All {tasks_done} are done, those that c-01 had by others. It was paid for none of them.",
        keys="faster",
        look="stage",
    ),
)

SHILL = (
    Step(
        "a thing is sold",
        "m-1 sells one thing after another. Bids are secret: only m-1 sees them.",
        "awarded",
        "{to} bids {best:.2f}, the most, and pays the next best bid: {price:.2f}. m-1 tells it how much that is.",
        look="stage",
    ),
    Step(
        "what things bring",
        "Watch “revenue mean”, the mean payment, come near what theory expects of five bidders.",
        "tasks_done >= 12",
        "{tasks_done} things brought {revenue_mean} on average; by theory it is 0.67 in the long run.",
        look="metrics",
    ),
    Step(
        "the seller lies",
        "Let m-1 be a shill: it says that somebody bid just less than the winner. Nobody did.",
        "m-1 mode:shill",
        "Nobody sees a difference: m-1 calls for bids as before.",
        keys="misbehave",
        command="byzantine m-1 shill",
        look="stage",
        select="m-1",
    ),
    Step(
        "somebody pays more",
        "See what the next winner has to pay.",
        "awarded 2 times",
        "{to} bid {best:.2f}, and m-1 asks for all of it, as if another had bid just less.",
        look="stage",
    ),
    Step(
        "payments rise",
        "The bidders see what they pay, and nothing else. Let more be sold; + makes time go faster.",
        "tasks_done >= 40 and revenue_mean >= 0.75",
        "It is {revenue_mean} now, and rises. No bidder can tell, since it never sees the bids of the others.",
        keys="faster",
        look="metrics",
        ask=Question(
            "Where does the mean payment go?",
            (
                Answer("it stays near 0.67", "revenue_mean < 0.72"),
                Answer("up", "revenue_mean >= 0.72"),
            ),
        ),
    ),
)

NEIGHBOURS = (
    Step(
        "a task changes hands",
        "There is no manager. A task comes to anybody, who asks its two neighbours: do you do it for less?",
        "traded",
        "{by} hands {task} to {who}, whom it costs less. The gain is shared, so both like it.",
        look="stage",
    ),
    Step(
        "tasks wander",
        "Whoever gets a task asks its own neighbours in turn.",
        "traded 10 times",
        "Each step makes it cheaper. A task stays where neither neighbour does it for less.",
        look="messages",
    ),
    Step(
        "send one yourself",
        "Give c-01 another task, and see who does it in the end: type “announce c-01”.",
        "c-01 announced",
        "c-01 has {task}. Look for it in the next step: in whose line is it done?",
        keys="command",
        command="announce c-01",
        look="stage",
        select="c-01",
    ),
    Step(
        "is it the best?",
        "Let all 40 tasks be done; + makes time go faster.",
        "tasks_done >= 40",
        "The best assignment would cost {efficiency} of this one. Tasks got stuck between two dearer neighbours.",
        keys="faster",
        look="stage",
        ask=Question(
            "Does each task find whom it costs least?",
            (
                Answer("yes, step by step", "efficiency >= 100%"),
                Answer("no, some get stuck", "efficiency < 100%"),
            ),
        ),
    ),
)

EVERYBODY = (
    Step(
        "a task changes hands",
        "There is no manager. A task comes to anybody, who asks all seven others: do you do it for less?",
        "traded",
        "{by} hands {task} to {who}, whom it costs least of all that have room.",
        look="stage",
    ),
    Step(
        "one step is enough",
        "Watch how far tasks wander. On a ring some go on and on.",
        "traded 10 times",
        "Whoever gets a task asks all others once more, and mostly keeps it: they were asked before.",
        look="messages",
    ),
    Step(
        "what it takes",
        "On a ring of eight, each task takes about 8 messages. Here?",
        "tasks_done >= 20",
        "{messages_per_task} messages for each task: every one is offered to seven, and again by whoever takes it.",
        look="metrics",
        ask=Question(
            "How many messages for a task?",
            (
                Answer("about 8 as well", "messages_per_task < 12"),
                Answer("three times as many", "messages_per_task < 40"),
                Answer("hundreds", "messages_per_task >= 40"),
            ),
        ),
    ),
    Step(
        "what it brings",
        "Let all 40 tasks be done; + makes time go faster.",
        "tasks_done >= 40",
        "The best assignment would cost {efficiency} of this one. On a ring it is about 80 %.",
        keys="faster",
        look="stage",
    ),
)
