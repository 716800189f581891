"""Tutorials for the negotiation scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

BANKER_EXAMPLE = {
    "policy": "banker",
    "capacity": "10,5,7",
    "demands": "0/1/0,2/0/0,3/0/2,2/1/1,0/0/2",
    "claims": "7/5/3,3/2/2,9/0/2,2/2/2,4/3/3",
}
MAX_MIN_EXAMPLE = {"policy": "fair-share", "capacity": "10", "demands": "2,2.6,4,5"}

DEADLOCK = (
    Step(
        goal="all reach for a fork",
        text="Each of five philosophers takes the fork on its left, and then asks for the one on its right.",
        when="deadlock or finished",
        ask=Question("How many of them get to eat?", {"none": "done = 0", "two": "done > 0"}),
        seen="Each holds one fork and waits for its neighbour. This cycle in the wait-for graph is a deadlock.",
    ),
    Step(
        goal="wait for the leases",
        text="A fork is leased for 4s at a time.",
        when="time > 6s",
        ask=Question("Do the leases end the deadlock?", {"yes": "leases_expired > 0", "no": "leases_expired = 0"}),
        seen="The philosophers are running, so they keep renewing their leases. A lease does not break a deadlock.",
    ),
    Step(
        goal="crash a philosopher",
        text="Crash p2, so that it stops renewing the lease on its fork.",
        command="crash p2",
        when="lease-expired",
        seen="After {took}, the lease has expired and the owner frees fork-2.",
    ),
    Step(
        goal="watch the others",
        text="p1 has been waiting for fork-2.",
        when="finished 4 times",
        seen="p1 ate and released its forks, which let p0 eat, and so on around the table.",
    ),
)
EDGE_CHASING = (
    Step(
        goal="a deadlock forms",
        text="The philosophers take their left forks again. This time they use deadlock detection.",
        when="deadlock",
        seen="No agent can see this cycle. A philosopher knows only the fork for which it waits.",
    ),
    Step(
        goal="follow the probes",
        text="Every waiting philosopher sends a probe along the edges. One whose probe returns aborts.",
        when="victim",
        look="messages",
        seen="The probe of {who} went around the table and came back, so {who} releases its fork.",
    ),
    Step(
        goal="count the victims",
        text="The other four philosophers have sent probes too.",
        when="finished 5 times",
        ask=Question("How many abort in all?", {"one": "aborted = 1", "all five": "aborted > 1"}),
        figure="aborted",
        seen="A philosopher drops the probes of older jobs, so only the youngest aborts. All five have eaten.",
    ),
)
BANKER = (
    Step(
        goal="a safe state",
        text="Five processes take some of the resources A, B and C. Each has declared the most that it may need.",
        when="acquired 5 times",
        seen="The state is safe: in {safe_orders} of the 120 orders, each can get what it needs and finish.",
    ),
    Step(
        goal="p1 asks for more",
        text="3/3/2 is free. Make p1 request 1/0/2.",
        command="request p1 1/0/2",
        when="acquired or deferred",
        ask=Question("Does the banker grant it?", {"yes": "deferred = 0", "no": "deferred > 0"}),
        seen="p1 can still finish with what is free, so the banker grants it. {safe_orders} safe orders remain.",
    ),
    Step(
        goal="p0 asks for more",
        text="2/3/0 is free. Make p0 request 0/2/0.",
        command="request p0 0/2/0",
        when="acquired or deferred",
        ask=Question("Does the banker grant it?", {"yes": "deferred = 0", "no": "deferred > 0"}),
        seen="That would leave 2/1/0, with which no process is sure to finish. The request must wait.",
    ),
    Step(
        goal="p1 finishes",
        text="Make p1 release its resources.",
        command="release p1",
        when="p0 acquired",
        seen="With what p1 has returned, the request of p0 is safe, and the banker grants it.",
    ),
)
MAX_MIN = (
    Step(
        goal="divide 10 units",
        text="Four processes ask for 2, 2.6, 4 and 5 units of a resource that has 10.",
        when="time > 2s",
        ask=Question("Do all get the same?", {"yes, 2.5 each": "fairness = 1", "no": "fairness < 1"}),
        seen="p0 and p1 get all that they ask for. p2 and p3 divide the rest, and accept counter-offers of 2.7.",
    ),
    Step(
        goal="crash a holder",
        text="Crash p0, which holds 2 units.",
        command="crash p0",
        when="resized 2 times",
        ask=Question("Is its share freed at once?", {"yes": "leases_expired = 0", "no": "leases_expired > 0"}),
        seen="The owner had to wait for the lease to expire. After {took}, p2 and p3 hold 3.7 each.",
    ),
    Step(
        goal="p0 returns",
        text="Restart p0. It asks for 2 units again, but none are free.",
        command="restart p0",
        when="p0 acquired",
        seen="The owner made p2 and p3 smaller offers. It granted the 2 units only after both had accepted.",
    ),
)
BARGAINING = (
    Step(
        goal="the first offer",
        text="a and b divide a resource. Each round of delay costs a 10% of its share, and b 20%. a proposes first.",
        when="confirmed",
        ask=Question("Does b accept the first offer?", {"yes": "rounds = 1", "no": "rounds > 1"}),
        seen="a offers exactly what b could get by waiting, so b accepts. a keeps {proposer_share}.",
    ),
    Step(
        goal="a asks for more",
        text="Give a the Byzantine fault “greedy”. In the next deal, it offers b half as much.",
        command="byzantine a greedy",
        when="agreed",
        ask=Question(
            "Does a end up with more?", {"yes": "proposer_share > 0.72", "no, with less": "proposer_share < 0.71"}
        ),
        seen="b rejects the offer and becomes the proposer. a accepts {proposer_share}, one round later.",
    ),
)

EXPERIMENTS = (
    Experiment(
        name="deadlock",
        title="Five dining philosophers",
        watch="Each philosopher holds one fork and waits for the next. When p2 crashes, its lease frees a fork.",
        params={"mode": "philosophers", "policy": "first-come", "jobs": 1},
        script="at 6s crash p2",
        strict=True,
        steps=DEADLOCK,
        then="With first_fork=random, they deadlock in only 2 of 32 runs.",
    ),
    Experiment(
        name="edge-chasing",
        title="A probe finds the deadlock",
        watch="Probes follow the edges of the wait-for graph. One returns to its sender, which aborts so that all eat.",
        params={"mode": "philosophers", "policy": "detect", "jobs": 1},
        speed=0.25,
        strict=True,
        steps=EDGE_CHASING,
        then="With policy=banker, the last philosopher does not get its first fork, and none has to abort.",
    ),
    Experiment(
        name="banker",
        title="The banker's algorithm",
        watch="The banker grants the request of p1. It defers that of p0, although the resources for it are free.",
        params=BANKER_EXAMPLE,
        script="at 2s request p1 1/0/2\nat 4s request p0 0/2/0\nat 8s release p1",
        strict=True,
        steps=BANKER,
        then="Run “request p3 1/0/0”. It exceeds the claim of p3, so the banker denies it.",
    ),
    Experiment(
        name="max-min",
        title="Max-min fair shares",
        watch="Small demands are met in full, and large ones divide the rest. The shares follow a crash and a restart.",
        params=MAX_MIN_EXAMPLE,
        script="at 3s crash p0\nat 10s restart p0",
        strict=True,
        steps=MAX_MIN,
        then="Run “request p3 5”. Asking for more does not raise its share.",
    ),
    Experiment(
        name="bargaining",
        title="The cost of delay",
        watch="Rational bargainers agree on the first offer. A proposer that asks for more is rejected and gets less.",
        params={"mode": "bargaining", "jobs": 0},
        script="at 3s byzantine a greedy",
        strict=True,
        steps=BARGAINING,
        then="With discounts=0.99,0.99, proposing first is worth almost nothing.",
    ),
)
