"""Experiments and tutorials for the market scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

PRIORITY = Experiment(
    name="priority",
    title="Price-time priority",
    watch=(
        "Three asks wait in the book. A bid for 10 takes the two cheaper ones in order of arrival, then part of the "
        "dearer one, although that arrived first."
    ),
    params={"values": "110", "costs": "90,90,90", "rate": 0.0, "periods": 1},
    script="at 1s ask s-1 5 101\nat 2s ask s-2 3 100\nat 3s ask s-3 4 100\nat 5s bid b-1 10 101",
    strict=True,
    steps=(
        Step(
            goal="first ask",
            text="These traders place only the orders that you give them. Let s-1 offer 5 units at 101.",
            command="ask s-1 5 101",
            when="placed",
            seen="There is no bid to trade with, so the ask rests in the book.",
        ),
        Step(
            goal="better price",
            text="Let s-2 offer 3 units at 100.",
            command="ask s-2 3 100",
            when="placed",
            seen="The lower ask moves to the top: price comes before time.",
        ),
        Step(
            goal="same price",
            text="Let s-3 offer 4 units, also at 100.",
            command="ask s-3 4 100",
            when="placed",
            seen="It queues behind s-2. At the same price, the earlier order comes first.",
        ),
        Step(
            goal="cross the book",
            text="Let b-1 bid 101 for 10 of the 12 units.",
            command="bid b-1 10 101",
            ask=Question("What does b-1 pay?", {"1,003": "mean_price < 101", "1,010": "mean_price >= 101"}),
            when="b-1 settled 3 times",
            seen="It buys 3 from s-2 and 4 from s-3 at 100, then 3 from s-1 at 101. The resting order sets the price.",
        ),
        Step(
            goal="cancel",
            text="s-1 still offers 2 units. Cancel that order.",
            command="withdraw s-1",
            when="cancelled",
            seen="The book is empty. A cancellation removes only what has not traded yet.",
        ),
    ),
    then="See what random orders achieve in “Zero-intelligence traders”.",
)

ZERO_INTELLIGENCE = Experiment(
    name="zero-intelligence",
    title="Zero-intelligence traders",
    watch=(
        "Traders quote random prices, but never at a loss. The rules of the double auction alone realize most of the "
        "possible surplus. With strategy=unconstrained, every unit trades and most of the surplus is lost."
    ),
    params={"quotes": 500, "periods": 1},
    strict=True,
    speed=3.0,
    steps=(
        Step(
            goal="random quotes",
            text="Each buyer bids at random below its private value, and each seller asks at random above its cost.",
            when="traded",
            seen="{buyer} and {seller} trade at {price}. Their surplus is the buyer's value minus the seller's cost.",
        ),
        Step(
            goal="efficiency",
            text="The surplus is largest if exactly the traders left of the equilibrium trade.",
            ask=Question("How much of it is realized?", {"under 70%": "efficiency < 70%", "more": "efficiency >= 70%"}),
            when="closed",
            seen="The efficiency is {efficiency}. High values and low costs cross most often, so they trade first.",
        ),
    ),
    then="Run it again with -p strategy=unconstrained, which allows trades at a loss.",
)

MAKER_CRASH = Experiment(
    name="maker-crash",
    title="The market maker crashes",
    watch=(
        "The market maker crashes at 3 s, and trading stops. It restarts at 7 s with its book and its accounts, and "
        "the traders' next orders resume the period."
    ),
    params={"buyers": 7, "sellers": 7, "quotes": 150, "periods": 0},
    script="at 3s crash maker\nat 7s restart maker",
    strict=True,
    steps=(
        Step(
            goal="fill the book",
            text="Traders publish to the bids and asks topics. Only the market maker matches their orders.",
            when="traded",
            seen="The market maker has booked the first trade, and has published it to all traders.",
        ),
        Step(
            goal="crash the maker",
            text="Crash the market maker.",
            command="crash maker",
            ask=Question("Do trades continue?", {"yes": "trades > {start.trades}", "no": "trades = {start.trades}"}),
            when="time > 12s",
            seen="Traders keep publishing, but their topics have no subscriber. These orders are lost.",
        ),
        Step(
            goal="restart it",
            text="Restart the market maker.",
            command="restart maker",
            when="traded",
            seen="The book and the accounts are durable, so the period resumes. New orders replace the lost ones.",
        ),
    ),
)

SPOOFING = Experiment(
    name="spoofing",
    title="Spoofing",
    watch=(
        "Adaptive traders settle near the equilibrium price. From 30 s, seller s-1 shows large bids and cancels them. "
        "The buyers compete with this fake demand, and prices rise."
    ),
    params={"strategy": "adaptive", "buyers": 7, "sellers": 7, "quotes": 80, "periods": 0},
    script="at 30s byzantine s-1 spoof",
    strict=True,
    speed=2.0,
    steps=(
        Step(
            goal="adaptive traders",
            text="These traders learn. They cut their margin when they are outbid, and raise it after easy trades.",
            when="closed 2 times",
            seen="After two periods, prices are about {price_error} away from the equilibrium.",
        ),
        Step(
            goal="spoof",
            text="Make seller s-1 spoof. It will show bids for 10 units that it does not want.",
            command="byzantine s-1 spoof",
            when="cancelled 3 times",
            seen="s-1 cancels each bid within a moment. Buyers take these bids for competition, and raise their own.",
        ),
        Step(
            goal="check the rules",
            text="Let the period run to its end.",
            ask=Question(
                "Is the book left crossed?", {"yes": "book-not-crossed broken", "no": "book-not-crossed holds"}
            ),
            when="closed",
            seen="Every order was valid, so no invariant fails. Only the {cancelled} cancellations reveal the spoofer.",
        ),
    ),
)

JURY = Experiment(
    name="jury",
    title="A majority of solvers",
    watch=(
        "Nine solvers answer on their own, and each is correct with probability 0.7. Their majority is correct nine "
        "times out of ten, as Condorcet's jury theorem predicts."
    ),
    params={"mode": "solvers", "solvers": 9, "accuracy": 0.7, "rounds": 0, "questions": 0},
    strict=True,
    speed=4.0,
    steps=(
        Step(
            goal="one question",
            text="Nine solvers answer on their own. Each is correct 7 times out of 10.",
            when="decided",
            seen="The aggregator takes the majority: {votes} of {answers} answers.",
        ),
        Step(
            goal="many questions",
            text="Let them answer 50 more questions.",
            ask=Question(
                "How often is the majority correct?",
                {"more often": "correct_share > 75%", "as often as one": "correct_share <= 75%"},
            ),
            when="decided 50 times",
            seen="The majority scores {correct_share}, and one solver {first_accuracy}. Independent errors cancel.",
        ),
    ),
    then="The experiment “Exchanging answers” shows what discussion adds.",
)

EXPERIMENTS = (
    PRIORITY,
    ZERO_INTELLIGENCE,
    MAKER_CRASH,
    SPOOFING,
    JURY,
    Experiment(
        name="call",
        title="A call market",
        watch="Orders collect in the book, which may be crossed. Every 3 s, all crossing orders trade at one price.",
        params={"mode": "call"},
    ),
    Experiment(
        name="exchange",
        title="Exchanging answers",
        watch=(
            "Each solver adopts the majority of the answers that it hears. The solvers become unanimous and more "
            "accurate, but the verdict does not improve, because the exchange adds no information."
        ),
        params={"mode": "solvers", "rounds": 1, "questions": 200},
    ),
)
