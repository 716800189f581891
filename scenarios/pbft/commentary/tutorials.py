"""Tutorials for the PBFT scenario. They take their numbers from the rules, for the default group."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.pbft.protocol import rules
from scenarios.pbft.protocol.params import PbftParams

NEEDS = PbftParams().quorums
QUORUM = f"{NEEDS.request} of the {NEEDS.replicas} replicas"

BOTH_SIDES_CHANGE_VIEW = "(r0 view > 0 or r1 view > 0) and (r2 view > 0 or r3 view > 0)"

LONG_RUN = {"requests": 300}  # enough requests to keep experimenting after a tutorial

CRASH = Experiment(
    name="crash",
    title="Crash the primary",
    watch=(
        "Progress stops when the primary r0 crashes at 3 s. After one second the clients retransmit to all replicas, "
        f"and after another the backups request view 1. With {rules.VIEW_CHANGE} view-change messages, r1 starts that "
        "view and carries over every prepared request, so no sequence number is reused. At 12 s, r0 restarts, learns "
        "the new view and catches up as a backup."
    ),
    params=LONG_RUN,
    script="at 3s crash r0\nat 12s restart r0",
    keys="{crash} crashes the selected replica earlier; the crown moves from r0 to r1",
    strict=True,
    steps=(
        Step(
            goal="the normal case",
            text=(
                "The primary r0 ♛ gives each request a sequence number (seq). The replicas vote ■ twice, prepare and "
                "commit, then execute it."
            ),
            when="answered 4 times",
            seen=(
                "The median latency is {commit_latency_p50}. Each vote needs a quorum of "
                f"{NEEDS.describe_rounds()} of the {NEEDS.replicas} replicas, so one replica may fail."
            ),
        ),
        Step(
            goal="crash the primary",
            text="Crash r0. Only the primary can assign sequence numbers.",
            when="r0 crashed",
            seen="r0 is down. New requests get no sequence number, and clients get no reply.",
            command="crash r0",
        ),
        Step(
            goal="the timers expire",
            text="After 1 s, clients retransmit to all replicas. The backups then wait 1 s for r0. Watch the timers.",
            when="new-view",
            seen=(
                f"{{who}} took over after {{took}}, when {NEEDS.view_change} of {NEEDS.replicas} replicas voted to end "
                f"view 0, r0's turn. The primary of view v is replica {rules.PRIMARY}."
            ),
            ask=Question(
                text="Which replica becomes primary?",
                answers={
                    "whichever they elect": "r2 primary or r3 primary",
                    "r1, next in order": "r1 primary",
                    "none, until r0 restarts": "view = 0",
                },
            ),
        ),
        Step(
            goal="the waiting requests",
            text="r1 assigns sequence numbers to the waiting requests.",
            when="answered 2 times",
            seen=(
                "The clients have their replies. A request prepared under r0 keeps its sequence number in the new view."
            ),
        ),
        Step(
            goal="restart r0",
            text="Restart r0. Will it be the primary again?",
            when="r0 up and r0 view > 0",
            seen="No. It learned that view {view} has started, and it rejoins as a backup.",
            command="restart r0",
        ),
    ),
    then="What if the primary lies instead of crashing? See “An equivocating primary”.",
)

EQUIVOCATION = Experiment(
    name="two-stories",
    title="An equivocating primary",
    watch=(
        "From 2 s, r0 equivocates: it assigns each sequence number to request A for r1 and r2, and to request B for "
        f"r3. It withholds its own commit, so no backup gets {rules.COMMIT} commits, and the backups time out and "
        "change the view. A, which r1 and r2 prepared, keeps its sequence number. B is discarded or ordered later."
    ),
    params=LONG_RUN,
    script="at 2s byzantine r0 equivocator",
    keys="the main view gives each version a letter; select a seq to see each replica's vote",
    strict=True,
    steps=(
        Step(
            goal="execute a request",
            text=f"The primary r0 ♛ gives each request a sequence number (seq). It executes once {QUORUM} vote for it.",
            when="final",
            seen="{count} of {of} replicas executed the same request at seq {seq}.",
        ),
        Step(
            goal="make r0 equivocate",
            text="Give r0 the Byzantine fault “equivocator”. It will assign one seq to two different requests.",
            when="equivocates",
            seen="For seq {seq}, r0 sent request A to r1 and r2, and a different request, B, to r3.",
            command="byzantine r0 equivocator",
        ),
        Step(
            goal="the backups vote",
            text="Each backup votes for the request that r0 sent it. r0 withholds its own votes. Watch the letters.",
            when="new-view",
            seen=(
                f"No backup got {NEEDS.commit} commits, so {{who}} took over. But r1 and r2 had prepared A, so A keeps "
                "its seq in the new view."
            ),
            ask=Question(
                text="Which request will execute at that seq?",
                answers={
                    "A, that of r1 and r2": "agreement holds and view > 0",
                    "both, one on each side": "agreement broken",
                    "neither: the group stalls": "agreement holds and view = 0",
                },
            ),
        ),
        Step(
            goal="watch the clients",
            text="The new primary r1 proposes A again, then the waiting ones.",
            when="answered 2 times",
            seen="The clients have their replies. The honest replicas executed requests in the same order.",
        ),
    ),
    then="What if another replica helps the primary? See “Two Byzantine replicas”.",
)

ONE_LIAR = Experiment(
    name="one-liar",
    title="One Byzantine replica",
    watch=(
        "Replica r2 votes for wrong digests in every phase, takes wrong checkpoints and sends false replies. The other "
        f"three replicas are a quorum of {rules.ROUNDS}, and a client needs {rules.REPLY} matching replies. Every "
        "request gets the correct reply in view 0, as fast as before."
    ),
    params=LONG_RUN,
    script="at 1s byzantine r2 liar",
    keys="{misbehave} makes another replica Byzantine; with two of four, clients accept false replies",
    strict=True,
    steps=(
        Step(
            goal="measure the latency",
            text=f"Four replicas vote on each request. It executes with {NEEDS.request} matching votes.",
            when="answered 3 times",
            seen="The median latency is {commit_latency_p50}. Remember this number.",
        ),
        Step(
            goal="make r2 lie",
            text=(
                "Give r2 the Byzantine fault “liar”. It will send wrong votes, and tell clients that their transfers "
                "failed."
            ),
            when="r2 mode = liar",
            seen="r2 now lies to every replica and client.",
            command="byzantine r2 liar",
        ),
        Step(
            goal="five more replies",
            text="The clients keep sending requests, and r2 replies too.",
            when="answered 5 times",
            seen=(
                "The median latency is {commit_latency_p50}. The 3 honest votes are a quorum, and a client waits for "
                f"{NEEDS.reply} matching replies."
            ),
            ask=Question(
                text="What harm does the Byzantine replica do?",
                answers={
                    "almost none": "true-answers holds and commit_latency_p50 <= 500ms",
                    "replies are much slower": "commit_latency_p50 > 500ms",
                    "clients accept its lies": "true-answers broken",
                },
            ),
        ),
        Step(
            goal="a second fault",
            text="Can the group tolerate a second fault? Crash r3.",
            when="asks-all",
            seen=(
                f"{{who}} gets no reply. Only r0 and r1 vote correctly, and a quorum is {NEEDS.request}. The group "
                "stalls, but gives no wrong result."
            ),
            command="crash r3",
        ),
        Step(
            goal="restart r3",
            text="Restart r3.",
            when="answered",
            seen=(
                f"{{who}} has its reply. Tolerating f faults takes {rules.GROUP} replicas: four tolerate one faulty "
                "replica, and seven tolerate two."
            ),
            command="restart r3",
        ),
    ),
    then="What if two replicas lie? See “Two Byzantine replicas”.",
)

ONE_TOO_MANY = Experiment(
    name="one-too-many",
    title="Two Byzantine replicas",
    watch=(
        "With f=1, PBFT tolerates one Byzantine replica, but here there are two. From 2 s, r0 equivocates and r1 votes "
        "for both requests. r2 and r3 each see a quorum, and execute different requests at one sequence number. The "
        "chain forks, which violates the invariant agreement. One colluder alone cannot cause this."
    ),
    params=LONG_RUN,
    script="at 2s byzantine r0,r1 colluder",
    keys="the chain forks; the status line names the violated invariants",
    strict=True,
    steps=(
        Step(
            goal="execute requests",
            text=f"The primary r0 ♛ gives each request a sequence number (seq). It executes once {QUORUM} vote for it.",
            when="final 2 times",
            seen="Seq {seq} is executed. It holds the same request on every replica.",
        ),
        Step(
            goal="one colluder",
            text="Give r0 the Byzantine fault “colluder”. It will assign one seq to two requests, and vote for both.",
            when="equivocates",
            seen="For seq {seq}, r0 sent request A to r1 and r2, and a different request, B, to r3.",
            command="byzantine r0 colluder",
        ),
        Step(
            goal="count the votes",
            text=f"Each of the two requests needs {NEEDS.request} votes. Watch which one gets them.",
            when="final 2 times",
            seen=("r0, r1 and r2 are a quorum, so A executes. B has only 2 votes, so r3 cannot execute it."),
        ),
        Step(
            goal="two colluders",
            text="Make r1 a colluder too. The two will support each other.",
            when="r0 mode = colluder and r1 mode = colluder",
            seen="Two replicas are Byzantine. Only r2 and r3 are honest.",
            command="byzantine r1 colluder",
        ),
        Step(
            goal="count the votes again",
            text="r0 sends one request to r2 and another to r3. Watch the votes.",
            when="agreement broken",
            seen=(
                "Agreement is violated: r2 and r3 executed different requests at one seq. Each saw "
                f"{NEEDS.request} votes, two of them Byzantine."
            ),
            ask=Question(
                text="Which request will execute?",
                answers={
                    "one of them, as before": "agreement holds and view = 0",
                    "both": "agreement broken",
                    "neither: the vote is tied": "agreement holds and view > 0",
                },
            ),
        ),
    ),
    then="With f=2 there are seven replicas, which tolerate two colluders. Set f in the menu.",
)

HALVES = Experiment(
    name="halves",
    title="A partition into halves",
    watch=(
        "From 4 s to 12 s, the replicas are partitioned two against two. Neither side has "
        f"{rules.ROUNDS} replicas, so the chain stops growing but does not fork. Both sides request a view change, "
        "which also needs a quorum. After the heal, the new view starts and the waiting requests execute."
    ),
    params=LONG_RUN,
    script="at 4s partition r0,r1,c-1 | r2,r3,c-2\nat 12s heal",
    keys="{heal} heals earlier; in proof of work, both sides would continue",
    strict=True,
    steps=(
        Step(
            goal="execute requests",
            text=f"A request executes once a quorum, {QUORUM}, votes for it.",
            when="final 2 times",
            seen="{count} of {of} replicas executed seq {seq}.",
        ),
        Step(
            goal="partition the network",
            text="Split the network: r0 ♛, r1 and client c-1 on one side, and the rest on the other.",
            when="partition",
            seen="Each side has two replicas, and cannot reach the other side.",
            command="partition r0,r1,c-1 | *",
            look="messages",
        ),
        Step(
            goal="count the votes",
            text="Each side has one client and two votes.",
            when=BOTH_SIDES_CHANGE_VIEW,
            seen=(
                f"Neither side has {NEEDS.request} votes, so both stall. They request a view change, but that also "
                f"needs {NEEDS.view_change} votes."
            ),
            ask=Question(
                text="Which side makes progress?",
                answers={
                    "the side of the primary": "r0 view = 0 and r1 view = 0",
                    "both": "agreement broken",
                    "neither": BOTH_SIDES_CHANGE_VIEW,
                },
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network, so that the view-change messages can get through.",
            when="new-view",
            seen="The view change reached a quorum. {who} became primary {took} after the heal.",
            command="heal",
        ),
        Step(
            goal="watch the clients",
            text="The new primary orders the waiting requests.",
            when="c-1 answered and c-2 answered",
            seen=(
                "Both clients have their replies, and nothing is rolled back. PBFT gave up availability to stay "
                "consistent."
            ),
        ),
    ),
    then="In proof of work, both sides continue. See its tutorial “A partition forks the chain”.",
)

SLOW_PRIMARY = Experiment(
    name="slow-primary",
    title="A slow primary",
    watch=(
        "From 3 s, r0 delays each request for 80% of the view-change timeout. No backup times out, so r0 stays primary "
        "while the latency grows at least fourfold. PBFT guarantees a reply, but not a fast one. Protocols such as "
        "Prime were designed to resist this attack."
    ),
    params=LONG_RUN,
    script="at 3s byzantine r0 slow",
    keys="compare the latency before and after",
    strict=True,
    steps=(
        Step(
            goal="measure the latency",
            text="The primary r0 ♛ gives each request a sequence number. Watch how long replies take.",
            when="answered 5 times",
            seen="The median latency is {commit_latency_p50}. Remember this number.",
        ),
        Step(
            goal="slow r0 down",
            text=(
                "Give r0 the Byzantine fault “slow”. It will delay each request by 0.8 s. The backups time out after 1 "
                "s."
            ),
            when="r0 mode = slow",
            seen="r0 now delays every request.",
            command="byzantine r0 slow",
        ),
        Step(
            goal="five more replies",
            text="Watch the latency. The time below REQUEST is how long r0 holds the request.",
            when="answered 5 times",
            seen=(
                "Replies take about {commit_latency_p95}, and r0 is still primary. It is never late enough to cause a "
                "view change."
            ),
            ask=Question(
                text="What will the backups do?",
                answers={"nothing": "view = 0", "replace r0": "view > 0"},
            ),
        ),
        Step(
            goal="silence r0",
            text="Now change the fault of r0 to “silent”.",
            when="new-view",
            seen=(
                "{who} became primary after {took}. A view change replaces a silent primary, but not a merely slow one."
            ),
            command="byzantine r0 silent",
        ),
    ),
    then="A shorter timeout limits this attack, but then a slow network looks like a faulty primary.",
)

UNFAIR_PRIMARY = Experiment(
    name="unfair-primary",
    title="A primary that ignores a client",
    watch=(
        "From 2 s, r0 orders the requests of c-2 and c-3 but ignores c-1. The group keeps executing requests. However, "
        "each backup times its oldest waiting request. Once c-1 has retransmitted to all replicas, r0 has one second "
        "to order it. Then view 1 starts, and c-1 is served again."
    ),
    params={"requests": 900, "clients": 3, "rate": 3.0},
    script="at 2s byzantine r0 unfair",
    keys="the agents table shows how long the replicas and c-1 have waited",
    strict=True,
    steps=(
        Step(
            goal="all clients are served",
            text="Three clients send requests. The primary r0 ♛ gives each request a sequence number.",
            when="c-1 answered and c-2 answered and c-3 answered",
            seen="c-1, c-2 and c-3 all have replies. The median latency is {commit_latency_p50}.",
        ),
        Step(
            goal="make r0 unfair",
            text="Give r0 the Byzantine fault “unfair”. It will ignore c-1 and serve the others.",
            when="unfair",
            seen="c-1 sent a request, and r0 gave it no sequence number.",
            command="byzantine r0 unfair",
        ),
        Step(
            goal="watch c-1",
            text="c-2 and c-3 keep getting replies while c-1 waits.",
            when="new-view",
            seen=(
                "After 1 s, c-1 retransmitted to all replicas. They timed that request for 1 s, and then {who} took "
                "over."
            ),
            ask=Question(
                text="What happens to c-1?",
                answers={"it waits forever": "view = 0", "the backups replace r0": "view > 0"},
            ),
        ),
        Step(
            goal="the next replies",
            text="r1 is the new primary.",
            when="c-1 answered",
            seen=(
                "c-1 has its reply. Each backup times its oldest waiting request, so progress on other requests cannot "
                "hide it."
            ),
        ),
    ),
    then="Can a primary do harm without being replaced? See “A slow primary”.",
)

STATE_TRANSFER = Experiment(
    name="behind",
    title="A replica falls behind",
    watch=(
        "Replica r3 is down from 2 s to 14 s, while the other three continue. When it restarts, they have truncated "
        "their logs at the last stable checkpoint. r3 fetches the state of that checkpoint, whose digest "
        f"{rules.CHECKPOINT} replicas confirm. It takes the later requests from {rules.REPORT} replicas that agree on "
        "them."
    ),
    params={**LONG_RUN, "checkpoint_interval": 5},
    script="at 2s crash r3\nat 14s restart r3",
    keys="{restart} restarts it earlier; the agents table shows each replica's stable checkpoint",
    strict=True,
    steps=(
        Step(
            goal="crash r3",
            text="Four replicas store the same accounts. Crash r3. The others can continue without it.",
            when="r3 crashed",
            seen="r3 is down, and will miss many requests.",
            command="crash r3",
        ),
        Step(
            goal="checkpoints",
            text=(
                "Every 5 sequence numbers, the replicas compare a digest of their state. This is a checkpoint. With "
                f"{NEEDS.checkpoint} matching digests it is stable."
            ),
            when="stable 2 times",
            seen="The checkpoint at seq {seq} is stable. The replicas keep that state and discard the log up to it.",
            look="story",
        ),
        Step(
            goal="restart r3",
            text="Restart r3. The messages that it missed have been discarded.",
            when="catches-up",
            seen=(
                f"r3 was at seq {{before}}. It fetched the state at seq {{seq}}, which {NEEDS.checkpoint} replicas "
                "confirm. This is a state transfer."
            ),
            command="restart r3",
            ask=Question(
                text="How will r3 catch up?",
                answers={"it repeats every vote": "state_transfers = 0", "it copies the state": "state_transfers > 0"},
            ),
        ),
        Step(
            goal="r3 catches up",
            text="r3 gets the requests after the checkpoint from the other replicas.",
            when="r3 executed",
            seen="r3 executed seq {seq} and takes part again.",
        ),
    ),
    then="Crash r3 again, but only briefly. It then catches up from retransmitted messages.",
)

FORGER = Experiment(
    name="forger",
    title="Forged messages",
    watch=(
        "From 2 s, r3 forges votes and replies from other replicas, and requests from clients. Every forgery fails "
        "authentication and is rejected. Nothing else changes."
    ),
    params=LONG_RUN,
    script="at 2s byzantine r3 forger",
    keys="the metric rejected counts messages that failed authentication",
    strict=True,
    steps=(
        Step(
            goal="the normal case",
            text="Replicas vote on client requests. How does a replica know who sent a vote?",
            when="answered 3 times",
            seen="Each message carries an authenticator, a code that only its real sender can compute.",
        ),
        Step(
            goal="make r3 forge",
            text="Give r3 the Byzantine fault “forger”. It will impersonate other replicas and clients.",
            when="r3 mode = forger",
            seen="r3 now sends forged messages, but it has only its own keys.",
            command="byzantine r3 forger",
        ),
        Step(
            goal="forgeries arrive",
            text="r3 sends dozens of forged votes, replies and requests for each real request.",
            when="rejected_messages >= 100",
            seen="All {rejected_messages} forged messages so far failed authentication and were rejected.",
            ask=Question(
                text="Who accepts the forgeries?",
                answers={
                    "nobody": "validity holds and true-answers holds",
                    "some replicas": "validity broken",
                    "clients": "true-answers broken",
                },
            ),
        ),
        Step(
            goal="watch the clients",
            text="Are the clients still served?",
            when="answered 3 times",
            seen="Yes, as fast as before. The median latency is {commit_latency_p50}.",
        ),
    ),
    then="What if messages are not authenticated? See “No authentication”.",
)

NO_AUTHENTICATION = Experiment(
    name="no-proof",
    title="No authentication",
    watch=(
        "The same forger, but messages are not authenticated. PBFT tolerates one faulty replica of four, but this one "
        "can impersonate all of them. The replicas execute a request that no client sent, and clients accept false "
        "replies. This violates the invariants validity and true-answers."
    ),
    params={**LONG_RUN, "authentication": "none"},
    script="at 2s byzantine r3 forger",
    keys="the status line names the violated invariants; compare “Forged messages”",
    strict=True,
    steps=(
        Step(
            goal="the normal case",
            text="Here messages are not authenticated. The primary r0 ♛ orders the requests, and the replicas vote.",
            when="answered 3 times",
            seen="This works while all replicas are honest. Does the group still tolerate one Byzantine replica?",
        ),
        Step(
            goal="make r3 forge",
            text="Give r3 the Byzantine fault “forger”. It will impersonate other replicas and clients.",
            when="r3 mode = forger",
            seen="r3 now sends forged messages.",
            command="byzantine r3 forger",
        ),
        Step(
            goal="forgeries arrive",
            text="r3 is only one replica of four. Watch the status line.",
            when="validity broken",
            seen="The honest replicas executed a transfer that no client requested. r3 forged it.",
            ask=Question(
                text="What can one forger do?",
                answers={
                    "nothing: 3 are honest": "validity holds and view = 0",
                    "stall the group": "validity holds and view > 0",
                    "spend a client's money": "validity broken",
                },
            ),
            look="",
        ),
        Step(
            goal="forged replies",
            text="A client accepts two matching replies, and r3 can forge both.",
            when="true-answers broken",
            seen=(
                "A client was told that its transfer failed, although it succeeded. Without authentication, one "
                "replica can fake a quorum."
            ),
            look="story",
        ),
    ),
    then="Compare “Forged messages”, where authentication stops the same forger.",
)

EXPERIMENTS = (
    CRASH,
    EQUIVOCATION,
    ONE_LIAR,
    ONE_TOO_MANY,
    HALVES,
    SLOW_PRIMARY,
    UNFAIR_PRIMARY,
    STATE_TRANSFER,
    FORGER,
    NO_AUTHENTICATION,
)
