"""Tutorials for the scheduling scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

DEADLINES = Experiment(
    name="deadlines",
    title="Rate-monotonic or EDF",
    watch=(
        "Three periodic tasks need 89% of one worker. Rate-monotonic scheduling always prefers the shorter period, so "
        "the first job of T3 misses its deadline at 10 s. From 20 s on, earliest deadline first runs the same tasks "
        "and misses no deadline."
    ),
    params={"workload": "periodic", "periodic": "1/4,2/6,3.1/10", "policy": "rate-monotonic"},
    script="at 20s policy edf",
    keys="{own} switches the policy; ▴ is a deadline, and ✗ a missed one",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="pre-emption",
            text="Three periodic tasks share one worker. The shorter its period, the higher a task's priority.",
            when="preempted",
            seen="{by} pre-empted {task}, which resumes when no more urgent job is ready.",
        ),
        Step(
            goal="the first deadline of T3",
            text="T3 needs 3.1 s in every 10 s. Together, the tasks need only 89% of the worker.",
            when="time > 13.5s",
            seen="T1 and T2 left it 3 s of the first 10. With three tasks, deadlines are guaranteed only up to 78%.",
            ask=Question(
                text="Does T3 meet its deadline at 10 s?",
                answers={"yes, 11% is spare": "missed_deadlines = 0", "no": "missed_deadlines > 0"},
            ),
        ),
        Step(
            goal="switch to EDF",
            text="Switch the policy to “edf”, which runs the job with the earliest deadline first.",
            when="policy-changed",
            seen="A job's priority now rises as its deadline approaches.",
            command="policy edf",
        ),
        Step(
            goal="the same situation again",
            text="At 60 s, all three tasks are released together, as they were at the start.",
            when="time > 74s",
            seen="EDF missed no deadline. On one worker, it meets all deadlines up to 100% utilization.",
            ask=Question(
                text="Is another deadline missed?",
                answers={
                    "yes, at 70 s": "missed_deadlines > {start.missed_deadlines}",
                    "no": "missed_deadlines = {start.missed_deadlines}",
                },
            ),
        ),
    ),
    then="What if a worker fails? See “A worker crashes”.",
)

CRASH = Experiment(
    name="crash",
    title="A worker crashes",
    watch=(
        "HEFT plans a graph of 24 tasks on four workers. w-1 crashes at 3 s. After three missed heartbeats, the "
        "scheduler declares it dead and plans its tasks on the other workers. The work that w-1 had begun is lost, "
        "but every task is completed once."
    ),
    params={"workload": "dag", "policy": "heft", "capabilities": "none"},
    script="at 3s crash w-1",
    keys="{crash} crashes the selected worker; ░ is planned work, and ▞ lost work",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="the plan",
            text="24 tasks depend on each other. HEFT plans each on the worker where it would finish first.",
            when="time > 3s",
            seen="░ is the plan. A gap means that a task waits for the output of another.",
        ),
        Step(
            goal="crash a worker",
            text="Crash w-1. The scheduler is not told; it only stops receiving heartbeats.",
            when="worker-dead",
            seen="After {took}, the scheduler declared w-1 dead and planned {rebalanced} on other workers.",
            command="crash w-1",
        ),
        Step(
            goal="run to the end",
            text="Three workers are left, and other tasks depend on those that w-1 had.",
            when="all-done",
            seen="All {done} were completed once. The crash cost time: the makespan is {makespan}.",
            ask=Question(
                text="How many tasks get done?",
                answers={"all 24": "done = 24", "fewer than 24": "done < 24"},
            ),
        ),
    ),
    then="What if a worker is alive but slow? See “A straggler”.",
)

STRAGGLER = Experiment(
    name="straggler",
    title="A straggler",
    watch=(
        "At 5 s, w-2 becomes five times slower but keeps sending heartbeats, so no timeout expires. The heartbeats "
        "report too little progress, however. The scheduler moves the task to another worker and suspends w-2 for ten "
        "seconds, after which w-2 gets another chance."
    ),
    params={"continuous": True, "load": 0.7, "capabilities": "none"},
    script="at 5s byzantine w-2 straggler",
    keys="{misbehave} makes the selected worker a straggler; its row then says suspended",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="steady load",
            text="Tasks arrive at random. Each worker's heartbeat reports how far it is with its task.",
            when="time > 5s",
            seen="The scheduler compares that progress with the task's size.",
        ),
        Step(
            goal="slow a worker down",
            text="Make w-2 a straggler. Its tasks take five times as long, but its heartbeats stay on time.",
            when="byzantine",
            seen="A failure detector that only waits for heartbeats cannot see this fault.",
            command="byzantine w-2 straggler",
        ),
        Step(
            goal="watch its next task",
            text="Watch the row of w-2 when it has a task.",
            when="worker-slow or time > 100s",
            seen="The scheduler saw too little progress. It took the task back and suspended w-2 for 10 seconds.",
            ask=Question(
                text="What happens to that task?",
                answers={"it is reassigned": "rebalanced > 0", "it stays on w-2": "rebalanced = 0"},
            ),
        ),
    ),
    then="Can idle workers find work themselves? See “Workers of unequal speed”.",
)

STEALING = Experiment(
    name="stealing",
    title="Workers of unequal speed",
    watch=(
        "Forty tasks are dealt in turn to four workers, but w-1 is four times as fast as the others. When its own "
        "queue is empty, it steals the oldest task of another worker, so all four stay busy until near the end. A "
        "worker that joins at 9 s gets a share of the queued tasks."
    ),
    params={"policy": "work-stealing", "count": 40, "load": 100.0, "speeds": "4,1,1,1", "capabilities": "none"},
    script="at 9s join 1",
    keys="░ is a worker's own queue; the Events pane lists each steal",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="a queue per worker",
            text="Forty tasks are dealt in turn to four workers. w-1 is four times as fast as the others.",
            when="time > 2s",
            seen="░ is each worker's queue, which it runs newest first. That of w-1 will be empty before the rest.",
        ),
        Step(
            goal="w-1 runs out of work",
            text="Watch what w-1 does when its own queue is empty.",
            when="stole or all-done",
            seen=(
                "It took the oldest task of a random worker. This is work stealing, which needs no estimate of speeds "
                "or sizes."
            ),
            ask=Question(
                text="What does w-1 do then?",
                answers={"it stays idle": "stolen = 0", "it takes another's task": "stolen > 0"},
            ),
        ),
        Step(
            goal="add a worker",
            text="Let one more worker join, and watch the queues until they are empty.",
            when="all-done",
            seen="Stolen: {stolen}. No worker was idle while a task was queued.",
            command="join 1",
        ),
    ),
    then="Does one scheduler have to decide everything? See the scenario “Hierarchy”.",
)

EXPERIMENTS = (DEADLINES, CRASH, STRAGGLER, STEALING)
