"""Tutorials and experiments for the workflow scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

WORKER_CRASH = Experiment(
    name="worker-crash",
    title="A worker dies during its task",
    watch=(
        "w-2 crashes after it has charged the customer, and before it reports that. The orchestrator notices the "
        "missing heartbeats and gives Charge to another worker. The service recognizes the idempotency key and "
        "returns the stored result, so the customer pays once."
    ),
    script="at 1.8s crash w-2",
    keys="● marks the state that an execution is in; the heavy line is the critical path",
    strict=True,
    steps=(
        Step(
            goal="start an order",
            text="Each box is a state, and ●1 marks where order e-1 is. Workers run its tasks by calling a service.",
            when="effects >= 2",
            seen="w-2 has called the service, which charged the customer. The orchestrator does not know that yet.",
        ),
        Step(
            goal="crash the worker",
            text="Crash w-2 before it reports its result.",
            command="crash w-2",
            when="worker-lost",
            seen="After {took} without a heartbeat, the orchestrator gives Charge to another worker.",
        ),
        Step(
            goal="retry the task",
            text="The new worker calls the service with the same idempotency key.",
            when="task-completed",
            ask=Question(
                text="How often is the customer charged?", answers={"once": "effects = 2", "twice": "effects > 2"}
            ),
            seen="The service returned its stored result. The task ran twice, and its effect happened once.",
        ),
        Step(
            goal="finish the order",
            text="Pick and Bill now run in parallel. Pick and Pack take longer, so they are on the critical path.",
            when="execution-succeeded",
            seen="The order succeeded after {makespan}, with {effects} effects for its six tasks.",
        ),
    ),
    then="What if the orchestrator itself crashes? See “Recovery by replay”.",
)

REPLAY = Experiment(
    name="replay",
    title="Recovery by replay",
    watch=(
        "The orchestrator crashes in the middle of an order and loses everything but its event history. After the "
        "restart it replays that history, asks the workers for the results that it missed, and continues. No task "
        "has its effect twice."
    ),
    script="at 3s crash orchestrator\nat 6s restart orchestrator",
    keys="{inspect} on the orchestrator shows its durable history",
    strict=True,
    steps=(
        Step(
            goal="write a history",
            text="The orchestrator appends each event to a durable history. Its other state is only in memory.",
            when="effects >= 4",
            seen="Reserve and Charge are in the history. Two workers are running Pick and Bill.",
        ),
        Step(
            goal="crash the orchestrator",
            text="Crash the orchestrator.",
            command="crash orchestrator",
            when="crash",
            seen="It has lost its executions, timers and leases. Only the history is on its disk.",
        ),
        Step(
            goal="restart it",
            text="Restart the orchestrator.",
            command="restart orchestrator",
            when="task-completed 2 times",
            ask=Question(
                text="Where does the order continue?",
                answers={
                    "at Pick and Bill": "started = 1 and deduplicated = 0",
                    "from the start": "started > 1 or deduplicated > 0",
                },
            ),
            seen="The replay rebuilt the execution without running a task again. Pick and Bill are now complete.",
        ),
        Step(
            goal="finish the order",
            text="Watch the remaining states.",
            when="execution-succeeded",
            seen="The order succeeded with {effects} effects, as it does without a crash.",
        ),
    ),
    then="What if a step keeps failing? See “A saga and a declined shipment”.",
)

SAGA = Experiment(
    name="saga",
    title="A saga and a declined shipment",
    watch=(
        "An order is reserved, charged and packed, and then the carrier declines the shipment. No transaction spans "
        "these steps, so the definition catches the error and runs a compensation for each of them, in reverse "
        "order: Unpack, Refund and Release."
    ),
    params={"definition": "order-v2", "callback_time": 20.0},
    script="at 8s send-task-failure e-1 Declined",
    keys="dashed arrows are Catch transitions",
    strict=True,
    steps=(
        Step(
            goal="wait for the courier",
            text="Each step of this order commits on its own. The last one waits for a courier to call back.",
            when="awaiting-callback",
            seen="The stock is reserved, the customer has paid and the parcel is packed. No rollback can undo that.",
        ),
        Step(
            goal="decline the shipment",
            text="Send a failure as the courier's callback.",
            command="send-task-failure e-1 Declined",
            when="caught",
            seen="{state} failed with {error}. Its Catch follows the dashed arrow to {handler}.",
        ),
        Step(
            goal="follow the Catch",
            text="Each Task in the lower row undoes one earlier step.",
            when="execution-failed",
            ask=Question(
                text="How does the execution end?",
                answers={
                    "it succeeds": "succeeded > 0",
                    "it fails, compensated": "compensated = 1 and failed = 1",
                },
            ),
            seen="Unpack, Refund and Release undid the steps in reverse order. The execution then failed with {error}.",
        ),
    ),
    then="Can several agents decide on a step together? See “Approval by a quorum”.",
)

QUORUM = Experiment(
    name="quorum",
    title="Approval by a quorum",
    watch=(
        "A release needs the votes of three of the five workers within ten seconds. The first release is approved. "
        "Then a partition cuts off three workers, the second release gets only two votes, and its deadline expires."
    ),
    params={"definition": "approval", "workers": 5, "executions": 2, "rate": 0.2},
    script="at 4.5s partition w-1,w-2,w-5 | *",
    keys="the list of executions counts the votes",
    strict=True,
    steps=(
        Step(
            goal="approve a release",
            text="The state Approve is a vote among five workers. It needs three yes votes within ten seconds.",
            when="execution-succeeded",
            seen="The release continued as soon as the third vote arrived.",
        ),
        Step(
            goal="cut off three workers",
            text="Separate w-1, w-2 and w-5 from the other agents.",
            command="partition w-1,w-2,w-5 | *",
            when="voted 2 times",
            seen="The second release is built, and the two reachable workers vote yes.",
        ),
        Step(
            goal="keep asking",
            text="The orchestrator keeps asking the other three.",
            when="succeeded > 1 or failed > 0",
            ask=Question(
                text="What happens to the release?",
                answers={"it is deployed": "succeeded > 1", "it expires": "failed > 0"},
            ),
            seen="A missing vote is not a yes. At the deadline, Approve timed out and its Catch led to Expired.",
        ),
    ),
    then="Can a definition change while executions run? See “Changing a running workflow”.",
)

REDEFINE = Experiment(
    name="redefine",
    title="Changing a running workflow",
    watch=(
        "Three orders are running when the definition changes: it gains a fraud check, and Courier replaces Ship. Two "
        "orders move to the new definition. The first is in Ship, which no longer exists, so it stays on the old one."
    ),
    params={"executions": 3, "rate": 0.4},
    script="at 5.4s redefine order-v2",
    keys="{own}, then redefine, changes the definition",
    strict=True,
    steps=(
        Step(
            goal="run three orders",
            text="A new order starts every 2.5 seconds.",
            when="time > 5.4s",
            seen="e-1 is in Ship, e-2 is being fulfilled, and e-3 is in Reserve.",
        ),
        Step(
            goal="change the definition",
            text="Switch to order-v2. It adds Screen after Reserve, and replaces Ship with Courier.",
            command="redefine order-v2",
            when="redefined",
            seen="{moved} of {running} executions moved. e-1 is in a state that order-v2 lacks, so it stays on order.",
        ),
        Step(
            goal="finish the orders",
            text="An execution that has moved follows the new transitions from its current state.",
            when="running = 0",
            ask=Question(
                text="Which orders go through Screen?",
                answers={"none": "effects = 18", "only e-3": "effects = 19", "e-2 and e-3": "effects = 20"},
            ),
            seen="Only e-3 was screened. e-2 had already passed that point, and a move does not go back.",
        ),
    ),
    then="Run a definition of your own with -p definition=FILE.",
)

MAP = Experiment(
    name="map",
    title="A Map with limited concurrency",
    watch=(
        "A Map runs twelve items, at most three at a time, so it takes ⌈12/3⌉ = 4 seconds although there are eight "
        "workers. Reduce adds one second. Set concurrency in the input to change the limit."
    ),
    params={"definition": "map-reduce", "workers": 8, "latency": 0.0},
    keys="zoom Metrics, then press {face}, to compare the makespan with its theory",
)

INCIDENT = Experiment(
    name="incident",
    title="A timer that lasts two days",
    watch=(
        "The page is not answered in five minutes, so the incident is escalated and fixed. The execution then waits "
        "two days. The orchestrator is down for an hour of that time, and the review still starts on schedule."
    ),
    params={"definition": "incident", "callback_time": 600.0},
    script="at 24h crash orchestrator\nat 25h restart orchestrator",
    keys="{go} goes to a time, such as 49h; send-task-success e-1 answers the page",
)

EXPERIMENTS = (WORKER_CRASH, REPLAY, SAGA, QUORUM, REDEFINE, MAP, INCIDENT)
