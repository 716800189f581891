"""Tours of gossip: the steps of its experiments as lessons, one idea each."""

from __future__ import annotations

from msgspec.structs import replace

from engine.tours import Answer, Question, Step

NEWS = "rumour a-01 the bridge is closed"

FIRST = (
    Step(
        "everybody knows",
        "a-01 has news. About once a second each agent calls another at random. Each point is one that has heard.",
        "coverage >= 100%",
        "After {took} all {agents} know, though nobody told them all: whoever knows tells others.",
        look="stage",
    ),
    Step(
        "take one event back",
        "Time is yours: let single events happen, and take the last one back. The second line says what each did.",
        "press back",
        "Any moment can be had again. Do something else there, and a second future begins: the timeline shows both.",
        keys="step back",
        look="messages",
    ),
    Step(
        "crash an agent",
        "a-01 is selected, the yellow one. Crash it.",
        "crash",
        "{who} is down. No one has to be told: whoever calls it gets no answer, and calls another.",
        keys="crash",
        command="crash a-01",
        look="messages",
        select="a-01",
    ),
    Step(
        "somebody has news",
        "Now a-02 is selected. Let it know something new: a “rumour”.",
        "rumour",
        "{who} has news, called {key}. The curve begins anew, with one agent.",
        keys="own",
        command="rumour a-02 the bridge is closed",
        look="stage",
        select="a-02",
    ),
    Step(
        "all others hear",
        "One agent is down, and nobody has a list of who is up.",
        "all-know",
        "All that are up know, as quickly as before: each could hear it from anybody.",
        look="stage",
        ask=Question(
            "Will the others all hear?",
            (Answer("yes, all of them", "coverage >= 100%"), Answer("only some of them", "coverage < 100%")),
        ),
    ),
    Step(
        "it catches up",
        "a-01 is selected again. Restart it: it has missed the news.",
        "all-know-again",
        "{who} knows it too, {took} after it was restarted: it asked the next one that it called.",
        keys="restart",
        command="restart a-01",
        look="stage",
        select="a-01",
    ),
)

PARTITION = (
    Step(
        "everybody knows",
        "a-01 has news. Whoever knows it calls others, again and again: watch the curve.",
        "coverage >= 100%",
        "One agent knew; {took} later all {agents} do. With each round about twice as many know.",
        look="stage",
    ),
    Step(
        "cut the network",
        "Cut it in two halves: a-01 to a-20 on one side, a-21 to a-40 on the other.",
        "partition",
        "Nothing gets across any more: messages die at the cut.",
        keys="partition",
        command="partition a-0*,a-1*,a-20 | *",
        look="messages",
    ),
    Step(
        "news on one side",
        "Give a-01 another piece of news, on its side of the cut.",
        "rumour",
        "{who} has news, called {key}. Its calls across the cut are lost.",
        keys="own",
        command=NEWS,
        look="stage",
        select="a-01",
    ),
    Step(
        "it stops",
        "The news spreads as before, where it can.",
        "heard 19 times",
        "It has stopped: 20 of {agents} know. On the other side, no agent can know what it misses.",
        look="stage",
        ask=Question(
            "Where will the curve stop?",
            (
                Answer("at 100 %, only later", "coverage >= 100%"),
                Answer("near half", "coverage < 100%"),
                Answer("at 0 %: the news dies", "coverage <= 50%"),
            ),
        ),
    ),
    Step(
        "heal the network",
        "Heal it, and watch the first call that gets across.",
        "coverage >= 100%",
        "{took} after the heal everybody knows. Nobody had to be told that there was a cut.",
        keys="heal",
        command="heal",
        look="stage",
    ),
)

TWO_TRUTHS = (
    Step(
        "everybody knows",
        "a-01 knows when the ferry leaves, and tells it: this is f1, version 1.",
        "coverage >= 100%",
        "All {agents} hold f1 in the same words.",
        look="stage",
    ),
    Step(
        "cut the network",
        "Cut the network in two: a-01 to a-19, and the other eleven.",
        "partition",
        "Two sides, and neither hears the other.",
        keys="partition",
        command="partition a-0*,a-1* | *",
        look="messages",
    ),
    Step(
        "one side changes it",
        "The ferry leaves at one now. Let a-01 say so, in an “update” of f1.",
        "replaced 18 times and rumour",
        "{who} calls it version {version}: “{text}”. On its side all have taken it over, since it is newer.",
        keys="own",
        command='update a-01 f1 "the ferry leaves at one"',
        look="stage",
        select="a-01",
    ),
    Step(
        "so does the other",
        "a-30, on the other side, has not heard of that. Let it update f1 as well: the ferry leaves at two.",
        "replaced 10 times and rumour",
        "{who} and its side say “{text}”, and call it version {version} as well: two truths of the same age.",
        keys="own",
        command='update a-30 f1 "the ferry leaves at two"',
        look="stage",
        select="a-30",
    ),
    Step(
        "they meet",
        "Heal the network: the two versions meet.",
        "agreed",
        "{took} after the heal all say “{text}”. Of two equal versions, that of the agent with the higher number wins.",
        keys="heal",
        command="heal",
        look="stage",
        ask=Question(
            "Nobody leads, nobody votes. What then?",
            (
                Answer("each side keeps its own", "knowledge-converges broken"),
                Answer("one wins everywhere", "knowledge-converges holds"),
            ),
        ),
    ),
)

LAST = (
    Step(
        "a quarter know",
        "One of 300 has news. In each round, whoever knows it tells one other, drawn at random.",
        "known",
        "{time}, a round a second: {count} of {of} know.",
        look="stage",
    ),
    Step(
        "half of them know",
        "Now a quarter of them tell it, each to one other.",
        "half-know",
        "{time}: {count} of {of}. As long as few know, hardly any call is in vain, and their number doubles.",
        look="stage",
        ask=Question(
            "How long until half know?",
            (
                Answer("a round or two", "time < 10s"),
                Answer("as long again", "time >= 10s"),
            ),
        ),
    ),
    Step(
        "the last one hears",
        "Now half of them tell the other half.",
        "coverage >= 100%",
        "{rounds_to_all} in all. The more know, the more calls reach somebody who knew: the last are found by luck.",
        look="stage",
        ask=Question(
            "How long until all know?",
            (
                Answer("one round: it doubles", "rounds_to_all <= 10"),
                Answer("two rounds", "rounds_to_all <= 11"),
                Answer("many more rounds", "rounds_to_all > 11"),
            ),
        ),
    ),
    Step(
        "told in vain",
        "See what it has cost.",
        "redundant_share > 0%",
        "{redundant_share} of all that was told was known already. Who tells cannot know who lacks it.",
        look="metrics",
    ),
)

ASK = (
    Step(
        "a quarter know",
        "One of 300 has news. Nobody tells it here: in each round, each asks one other whether there is any.",
        "known",
        "{time}, a round a second: {count} of {of} know. At first hardly anybody asked the one who knew.",
        look="stage",
    ),
    Step(
        "half of them know",
        "Whoever lacks it goes on asking.",
        "half-know",
        "{time}: {count} of {of}. Now every second question finds an answer.",
        look="stage",
    ),
    Step(
        "the last one hears",
        "Those who know have nothing to do but answer.",
        "coverage >= 100%",
        "{rounds_to_all} in all. Whoever lacks it asks until it has it, and nearly everybody can answer by now.",
        look="stage",
        ask=Question(
            "How long until all know?",
            (
                Answer("as long again", "rounds_to_all > 17"),
                Answer("a few rounds", "rounds_to_all <= 17"),
            ),
        ),
    ),
    Step(
        "told in vain",
        "See what it has cost.",
        "updates_per_agent > 0",
        "It was told {updates_per_agent} times for each agent, hardly ever in vain: who asks gets only what it lacks.",
        look="metrics",
    ),
)


def _going_cold(patience: str, seen: str, *, early: bool) -> tuple[Step, ...]:
    """What is left out where agents lose interest after so much; whether some do so before half of them know."""
    one_stops = Step(
        "somebody stops",
        "All who know tell it on, until they have had enough.",
        "lost-interest",
        "{time}: {who} has lost interest, and tells it no more.",
        look="stage",
    )
    half_know = Step(
        "half of them know",
        "The others tell it on.",
        "half-know",
        "{time}: {count} of {of} know. From now on most calls reach somebody who knows.",
        look="stage",
    )
    first, second = (one_stops, half_know) if early else (half_know, one_stops)
    return (
        replace(first, says=f"One of 1,000 has news, and tells one other a round. {patience}"),
        second,
        Step(
            "nobody tells it any more",
            "Each stops by itself, and none of them knows whether all have heard.",
            "cold",
            seen,
            look="stage",
            ask=Question(
                "Who will never hear of it?",
                (
                    Answer("nobody", "residue <= 0%"),
                    Answer("a few in a hundred", "residue < 10%"),
                    Answer("one in five or six", "residue >= 10%"),
                ),
            ),
        ),
        Step(
            "what it cost",
            "See what it has cost.",
            "updates_per_agent > 0",
            "It was told {updates_per_agent} times for each agent, and {residue} never heard. Less of one is more of "
            "the other.",
            look="metrics",
        ),
    )


COLD = _going_cold(
    "It stops as soon as somebody says “I know”.",
    "{left} of {of} never heard. The first “I know” comes long before everybody does.",
    early=True,
)
PATIENT = _going_cold(
    "It stops once three in a row have said “I know”.",
    "{left} of {of} never heard. Whoever is told “I know” three times in a row can be surer that all do.",
    early=False,
)

CRASH = (
    Step(
        "everybody knows",
        "a-01 has news: watch how long it takes until all 60 know.",
        "coverage >= 100%",
        "It took {took}.",
        look="stage",
    ),
    Step(
        "a third of them crash",
        "Let a-40 to a-59 crash, all at once.",
        "crash 20 times",
        "20 of {agents} are down, and nobody has noticed.",
        command="crash a-4*,a-5*",
        look="messages",
    ),
    Step(
        "the others hear",
        "Give a-01 another piece of news. One call in three reaches nobody.",
        "all-know",
        "All that are up know {key}, {after} after it began. A call in vain costs a moment, and the next one succeeds.",
        keys="own",
        command=NEWS,
        look="stage",
        select="a-01",
        ask=Question(
            "Will the other 40 all hear?",
            (
                Answer("yes, a little later", "coverage >= 100%"),
                Answer("no: links are missing", "coverage < 100%"),
            ),
        ),
    ),
    Step(
        "they catch up",
        "Restart the 20. They were down while it was told.",
        "all-know-again",
        "{took} later they know it too. They asked whomever they called; nobody kept a list of what they missed.",
        command="restart a-4*,a-5*",
        look="stage",
    ),
)

NEWCOMERS = (
    Step(
        "everybody knows",
        "30 agents know one another, and a-01 has news.",
        "coverage >= 100%",
        "{time}: all {agents} know.",
        look="stage",
    ),
    Step(
        "five more join",
        "Let five more join. Nobody is told: only they know whom they are linked with.",
        "newcomer",
        "They said hello to three neighbours each. {who} is the first to hear of one of them from somebody else.",
        command="join 5",
        look="messages",
    ),
    Step(
        "they are known",
        "That they exist is news like any other: it travels with every call.",
        "well-known 5 times",
        "{took} later, half of the agents call each of the five.",
        look="story",
    ),
    Step(
        "they hear like all others",
        "Give a-01 another piece of news.",
        "all-know",
        "All {agents} know, {after} after it began: the newcomers are part of it.",
        keys="own",
        command=NEWS,
        look="stage",
        select="a-01",
        ask=Question(
            "Will it reach the newcomers?",
            (
                Answer("yes, like everybody", "coverage >= 100%"),
                Answer("no, nobody listed them", "coverage < 100%"),
            ),
        ),
    ),
)

SILENT = (
    Step(
        "three fall silent",
        "Let a-10, a-11 and a-12 keep silent: they listen and ask, but answer nobody.",
        "byzantine",
        "From outside, they look as if their answers were lost.",
        command="byzantine a-1* silent",
        look="agents",
    ),
    Step(
        "somebody has enough",
        "The others count who leaves their calls unanswered.",
        "first-distrust",
        "{who} has called one of them in vain, again and again. That can hardly be bad luck: it passes it over now.",
        look="story",
    ),
    Step(
        "all three are passed over",
        "Each agent counts for itself. Watch what is told of them.",
        "shunned 3 times",
        "Half of the agents pass each of the three over. Each found out by itself.",
        look="story",
    ),
    Step(
        "news flows around them",
        "Give a-01 another piece of news.",
        "all-know",
        "All know, {after} after it began. The silent ones as well: they never tell, but they ask.",
        keys="own",
        command=NEWS,
        look="stage",
        select="a-01",
        ask=Question(
            "Will the silent ones hear it?",
            (
                Answer("no, nobody calls them", "coverage < 100%"),
                Answer("yes: they ask", "coverage >= 100%"),
            ),
        ),
    ),
)

LIAR = (
    Step(
        "everybody knows",
        "a-01 has news, and tells it in its own words.",
        "coverage >= 100%",
        "All {agents} know it in the same words: as long as nobody lies, gossip changes nothing.",
        look="stage",
    ),
    Step(
        "a-05 becomes a liar",
        "a-05 is selected. Let it misbehave as a liar: it passes all news on in other words.",
        "byzantine",
        "It changes the words and keeps the version, so nobody sees that they were changed.",
        keys="misbehave",
        command="byzantine a-05 liar",
        look="messages",
        select="a-05",
    ),
    Step(
        "it has news",
        "Let a-05 know something new. What it tells others is something else.",
        "one-text-per-version broken",
        "Two agents hold the same version in different words. You see it in red; they cannot see it.",
        keys="own",
        command="rumour a-05 the bridge is closed",
        look="story",
        select="a-05",
    ),
    Step(
        "the lie spreads",
        "Both look alike to whoever hears them.",
        "coverage >= 100%",
        "Everybody has heard, and the lie with it. Gossip brings news to all; it cannot say whether it is true.",
        look="stage",
        ask=Question(
            "Will the others stop the lie?",
            (
                Answer("yes, they compare", "one-text-per-version holds"),
                Answer("no, they pass it on", "one-text-per-version broken"),
            ),
        ),
    ),
)
