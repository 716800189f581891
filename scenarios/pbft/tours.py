"""The experiments of PBFT as lessons: what to do, what to watch, and what the run has shown by then."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

CRASH = (
    Step(
        "requests are answered",
        "Clients ask r0 ♛, the primary. It gives each request ◇ a number ▲. All vote on it twice, ○ ●, and answer ◆.",
        "answered 4 times",
        "Half of the answers came within {commit_latency_p50}. 3 of the 4 replicas had to agree, so one may fail.",
        look="stage",
    ),
    Step(
        "crash the primary",
        "Crash r0. Only the primary may give numbers.",
        "r0 crashed",
        "r0 is down. From now on requests get no number, and clients no answer.",
        keys="crash",
        command="crash r0",
        look="stage",
        select="r0",
    ),
    Step(
        "another primary",
        "Clients wait for a second, then ask all replicas. These give r0 a second, too.",
        "new-view",
        "{who} took over {took} later. Each replica has its turn, called a view; 3 of 4 only had to say that r0's is "
        "over.",
        look="stage",
        ask=Question(
            "Who will be the next primary?",
            (
                Answer("whoever they elect", "r2 primary or r3 primary"),
                Answer("r1, next in line", "r1 primary"),
                Answer("none, until r0 is back", "view = 0"),
            ),
        ),
    ),
    Step(
        "nothing was lost",
        "r1 numbers the requests that have waited.",
        "answered 2 times",
        "They are answered. What r0 had numbered keeps its number, and no number is used twice.",
        look="stage",
    ),
    Step(
        "restart r0",
        "Restart r0. Will it be primary again?",
        "r0 up and r0 view > 0",
        "No. It heard that view {view} has begun, and is one of the others from now on.",
        keys="restart",
        command="restart r0",
        look="stage",
        select="r0",
    ),
)

TWO_STORIES = (
    Step(
        "a number is final",
        "r0 ♛ is the primary: it gives each request a number. That counts once 3 of the 4 replicas vote for it.",
        "final",
        "Number {seq} is final: {count} of {of} replicas have carried out the same.",
        look="stage",
    ),
    Step(
        "r0 tells two stories",
        "Let r0 misbehave as an equivocator: it will give one number to two requests.",
        "equivocates",
        "Number {seq} means one request for r1 and r2, and another one for r3.",
        keys="misbehave",
        command="byzantine r0 equivocator",
        look="stage",
        select="r0",
    ),
    Step(
        "what comes of the lie",
        "The replicas tell one another what they were told. Watch the votes.",
        "new-view",
        "Neither story got 3 votes twice, so neither was carried out under r0. After {took} {who} took over.",
        look="stage",
        ask=Question(
            "Which story is believed?",
            (
                Answer("both, one by each half", "agreement broken"),
                Answer("none; r0 is replaced", "view > 0"),
                Answer("that of r1 and r2", "view = 0"),
            ),
        ),
    ),
    Step(
        "all agree again",
        "r1 is primary now, and numbers what has waited.",
        "answered 2 times",
        "Clients have their answers, and no two honest replicas ever did different things under one number.",
        look="stage",
    ),
)

ONE_LIAR = (
    Step(
        "all are honest",
        "Four replicas vote on each request. 3 equal votes are enough to carry it out.",
        "answered 3 times",
        "Half of the answers came within {commit_latency_p50}. Keep that in mind.",
        look="stage",
    ),
    Step(
        "r2 lies",
        "Let r2 misbehave as a liar: its votes are wrong, and it tells clients that nothing was paid.",
        "r2 mode = liar",
        "r2 lies from now on, to everybody.",
        keys="misbehave",
        command="byzantine r2 liar",
        look="stage",
        select="r2",
    ),
    Step(
        "five more answers",
        "The clients go on asking, and r2 answers them, too.",
        "answered 5 times",
        "Hardly any: half of the answers came within {commit_latency_p50}. 3 honest votes are enough, and clients "
        "believe what 2 say alike.",
        look="stage",
        ask=Question(
            "What harm does the liar do?",
            (
                Answer("clients believe lies", "true-answers broken"),
                Answer("answers take longer", "commit_latency_p50 > 500ms"),
                Answer("hardly any", "true-answers holds"),
            ),
        ),
    ),
    Step(
        "one more fails",
        "How much more does the group bear? Crash r3 as well.",
        "asks-all",
        "{who} gets no answer. r0 and r1 are 2, and it takes 3. The group waits, but tells nobody a lie.",
        keys="crash",
        command="crash r3",
        look="stage",
        select="r3",
    ),
    Step(
        "it goes on",
        "Restart r3.",
        "answered",
        "{who} has its answer. Four replicas bear one that fails, whether it is down or lies; seven would bear two.",
        keys="restart",
        command="restart r3",
        look="stage",
        select="r3",
    ),
)

ONE_TOO_MANY = (
    Step(
        "all are honest",
        "r0 ♛, the primary, gives each request a number. It is carried out once 3 of the 4 replicas vote for it.",
        "final 2 times",
        "Number {seq} is final. Whoever is asked what it means will say the same.",
        look="stage",
    ),
    Step(
        "one liar",
        "Let r0 misbehave as a colluder: it gives one number to two requests, and votes for both.",
        "equivocates",
        "Number {seq} means one request for r1 and r2, and another one for r3.",
        keys="misbehave",
        command="byzantine r0 colluder",
        look="stage",
        select="r0",
    ),
    Step(
        "one story wins",
        "Each of the two needs 3 votes. Watch who gets them.",
        "final 2 times",
        "r0, r1 and r2 are 3, so their story wins. The other one has 2 votes, and r3 has to give in.",
        look="stage",
    ),
    Step(
        "two liars",
        "Let r1 misbehave as a colluder, too. The two help each other.",
        "r0 mode = colluder and r1 mode = colluder",
        "Two liars now, and two honest replicas: r2 and r3.",
        keys="misbehave",
        command="byzantine r1 colluder",
        look="stage",
        select="r1",
    ),
    Step(
        "the chain forks",
        "r0 tells r2 one story, and r3 the other. Watch the votes.",
        "agreement broken",
        "Agreement is broken: r2 and r3 carried out different requests under one number. Each saw 3 votes, two of "
        "them by liars.",
        look="stage",
        ask=Question(
            "Which story is believed?",
            (
                Answer("one of them, as before", "agreement holds"),
                Answer("none: votes are equal", "view > 0"),
                Answer("both", "agreement broken"),
            ),
        ),
    ),
)

BOTH_ASK = "(r0 view > 0 or r1 view > 0) and (r2 view > 0 or r3 view > 0)"

HALVES = (
    Step(
        "all agree",
        "A request is carried out once 3 of the 4 replicas vote for it.",
        "final 2 times",
        "Number {seq} is final: {count} of {of} replicas have carried it out.",
        look="stage",
    ),
    Step(
        "cut the network",
        "Cut it in two halves: r0 ♛, r1 and the client c-1 on one side, all others on the other.",
        "partition",
        "Two replicas here, two there. Nothing gets across.",
        keys="partition",
        command="partition r0,r1,c-1 | *",
        look="messages",
    ),
    Step(
        "both sides want to go on",
        "c-1 asks here, and c-2 there. Each side has two votes.",
        BOTH_ASK,
        "Neither side has 3 votes, so both stand still. They ask for another primary, but that takes 3 votes as well.",
        look="stage",
        ask=Question(
            "Which side goes on?",
            (
                Answer("that of the primary r0", "r0 view = 0 and r1 view = 0"),
                Answer("both", "agreement broken"),
                Answer("neither", BOTH_ASK),
            ),
        ),
    ),
    Step(
        "heal the network",
        "Heal it. What was waiting on both sides?",
        "new-view",
        "Their votes met: {who} is primary, {took} after you healed it.",
        keys="heal",
        command="heal",
        look="stage",
    ),
    Step(
        "both clients are answered",
        "Now for the requests that have waited.",
        "c-1 answered and c-2 answered",
        "Both have their answers, and nothing has to be undone: while nobody could be sure, nobody did anything.",
        look="stage",
    ),
)

SLOW_PRIMARY = (
    Step(
        "how long it takes",
        "r0 ♛ is the primary: it gives each request a number. Watch how long answers take.",
        "answered 5 times",
        "Half of the answers came within {commit_latency_p50}. Keep that in mind.",
        look="stage",
    ),
    Step(
        "r0 dawdles",
        "Let r0 misbehave as slow: it sits on each request for 0.8 s. After 1 s the others would replace it.",
        "r0 mode = slow",
        "r0 takes its time from now on.",
        keys="misbehave",
        command="byzantine r0 slow",
        look="stage",
        select="r0",
    ),
    Step(
        "five more answers",
        "How long do clients wait now? Each ! is one that has waited for a second.",
        "answered 5 times",
        "Answers take about {commit_latency_p95}, and r0 is still primary. It's never late enough to be blamed.",
        look="stage",
        ask=Question(
            "What will the others do?",
            (
                Answer("replace r0", "view > 0"),
                Answer("go on without r0", "r0 crashed"),
                Answer("nothing", "view = 0"),
            ),
        ),
    ),
    Step(
        "too slow",
        "r0 overdoes it: make it silent.",
        "new-view",
        "{took} later {who} is primary. One that is silent for too long is replaced; one that is merely slow stays.",
        keys="misbehave",
        command="byzantine r0 silent",
        look="stage",
        select="r0",
    ),
)

UNFAIR_PRIMARY = (
    Step(
        "all are served",
        "Three clients send requests. r0 ♛, the primary, gives each a number, and all are answered.",
        "c-1 answered and c-2 answered and c-3 answered",
        "c-1, c-2 and c-3 have had answers, after {commit_latency_p50} or so.",
        look="stage",
    ),
    Step(
        "r0 is unfair",
        "Let r0 misbehave as unfair: it leaves out c-1, and serves the others.",
        "unfair",
        "c-1 has asked, and r0 gives it no number.",
        keys="misbehave",
        command="byzantine r0 unfair",
        look="stage",
        select="r0",
    ),
    Step(
        "will anybody mind",
        "c-2 and c-3 are answered all the time. c-1 waits.",
        "new-view",
        "After a second c-1 asked all replicas; they gave r0 a second for that very request, and then {who} took over.",
        look="stage",
        ask=Question(
            "What becomes of c-1?",
            (
                Answer("it waits for ever", "view = 0"),
                Answer("all replicas help it", "view > 0"),
                Answer("it is served last", "view = 0"),
            ),
        ),
    ),
    Step(
        "c-1 is served",
        "r1 is the primary now.",
        "c-1 answered",
        "c-1 has its answer. Each replica minds the request that has waited longest, however busy the rest is.",
        look="stage",
    ),
)

BEHIND = (
    Step(
        "crash r3",
        "Four replicas keep the same accounts. Crash r3: the others go on without it.",
        "r3 crashed",
        "r3 is down, and will miss a lot.",
        keys="crash",
        command="crash r3",
        look="stage",
        select="r3",
    ),
    Step(
        "old news is thrown away",
        "Every 5 numbers the others compare what they have. If they agree, they throw away how they got there.",
        "stable 2 times",
        "All votes up to number {seq} are gone; only what came of them is kept.",
        look="story",
    ),
    Step(
        "restart r3",
        "Restart r3. The votes that it missed are gone.",
        "catches-up",
        "r3 had got to number {before}, and took over all accounts as they were after number {seq}. 3 replicas vouch "
        "for them.",
        keys="restart",
        command="restart r3",
        look="stage",
        select="r3",
        ask=Question(
            "How will r3 catch up?",
            (
                Answer("it votes on all again", "state_transfers = 0"),
                Answer("it copies the accounts", "state_transfers > 0"),
                Answer("not at all", "r3 crashed"),
            ),
        ),
    ),
    Step(
        "r3 is level",
        "What came since, it hears from the others.",
        "r3 executed",
        "r3 carries out number {seq} with all others.",
        look="stage",
    ),
)

FORGER = (
    Step(
        "requests are answered",
        "Replicas vote on what clients ask for. How do they know that a vote is from whom it says?",
        "answered 3 times",
        "Each message carries a code that only its true sender can make.",
        look="stage",
    ),
    Step(
        "r3 forges",
        "Let r3 misbehave as a forger: it speaks in the names of other replicas, and of clients.",
        "r3 mode = forger",
        "r3 puts words into other people's mouths now. It has no codes but its own.",
        keys="misbehave",
        command="byzantine r3 forger",
        look="stage",
        select="r3",
    ),
    Step(
        "who believes it",
        "Forged votes, forged answers, forged requests: there are dozens for each request.",
        "rejected_messages >= 100",
        "All {rejected_messages} forged messages so far were thrown away, and nothing else came of them.",
        look="stage",
        ask=Question(
            "Who believes the forger?",
            (
                Answer("clients", "true-answers broken"),
                Answer("some replicas", "validity broken"),
                Answer("nobody", "validity holds"),
            ),
        ),
    ),
    Step(
        "the work goes on",
        "Are clients still served?",
        "answered 3 times",
        "Yes, and as fast as before: half of the answers came within {commit_latency_p50}.",
        look="stage",
    ),
)

NO_PROOF = (
    Step(
        "requests are answered",
        "Here no message proves who sent it. r0 ♛ numbers what clients ask for, and the others vote.",
        "answered 3 times",
        "All is well, as long as everybody is honest. And the group bears one liar of four, doesn't it?",
        look="stage",
    ),
    Step(
        "r3 forges",
        "Let r3 misbehave as a forger: it speaks in the names of other replicas, and of clients.",
        "r3 mode = forger",
        "r3 puts words into other people's mouths now.",
        keys="misbehave",
        command="byzantine r3 forger",
        look="stage",
        select="r3",
    ),
    Step(
        "what a forger can do",
        "r3 is only one of four. Watch the second line.",
        "validity broken",
        "A payment was carried out that no client asked for. r3 made it up, and the honest replicas believed it.",
        ask=Question(
            "What can one forger do?",
            (
                Answer("nothing: 3 are honest", "validity holds"),
                Answer("stop the group", "view > 0"),
                Answer("spend others' money", "validity broken"),
            ),
        ),
    ),
    Step(
        "clients are deceived",
        "A client believes what two replicas say alike. r3 can be all of them.",
        "true-answers broken",
        "A client was told that nothing was paid, though it was. Whoever can be anybody counts for more than one.",
        look="story",
    ),
)
