"""Tutorials for the hierarchy scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

AMDAHL = Experiment(
    name="amdahl",
    title="Amdahl's law",
    watch=(
        "Sixteen workers share a job that is 90% parallel. They wait while the root does the serial 10%, which takes "
        "longer than all the rest. The speedup stays below Amdahl's limit of 6.4, because orders and results also "
        "take time."
    ),
    params={"span": 4, "parallel_share": 0.9, "work": 3.0, "latency": 0.2, "order_cost": 0.1},
    keys="▼ is an order and ▲ a result; zoom Metrics to compare the speedup with theory",
    strict=True,
    steps=(
        Step(
            goal="the serial part",
            text="One worker would need 48 s for this job. A tenth of it cannot be divided, so the root does it first.",
            when="ordered",
            seen="All 16 workers were idle for {took}. Now the root sends an order (▼) to each lead.",
        ),
        Step(
            goal="the parallel part",
            text="The leads pass the tasks on. Each combines its team's results (▲) into one message.",
            when="job-done",
            seen="The speedup is {speedup}. Amdahl's law allows 6.4 here, and at most 10 with any number of workers.",
            ask=Question(
                text="What speedup do 16 workers give?",
                answers={"about 14": "speedup > 10", "less than 7": "speedup < 7"},
            ),
        ),
    ),
    then="What if a lead fails? See “A team replaces its lead”.",
)

FAILOVER = Experiment(
    name="failover",
    title="A team replaces its lead",
    watch=(
        "lead-1 crashes at 3 s. Its workers continue, and after three missed heartbeats the oldest, w-1, moves up and "
        "leads the others. The root transfers the team's tasks to w-1, so no work is repeated. When lead-1 restarts "
        "at 16 s, the team returns to it."
    ),
    params={"work": 12.0, "jobs": 2},
    script="at 3s crash lead-1\nat 16s restart lead-1",
    keys="{crash} crashes the selected lead, and {restart} restarts it; ♛ marks an acting lead",
    strict=True,
    steps=(
        Step(
            goal="three teams",
            text="Each of nine workers gets one task of 12 s. They send their lead a progress report every second.",
            when="time > 3s",
            seen="A lead answers each report, so its team knows that it is alive.",
        ),
        Step(
            goal="crash a lead",
            text="Crash lead-1, and watch its team.",
            when="took-over",
            seen="After {took} without an answer, the oldest member, {who}, moved up and became the acting lead (♛).",
            command="crash lead-1",
        ),
        Step(
            goal="the job finishes",
            text="Without the crash, the job would take about 13 s.",
            when="job-done",
            seen="It took {makespan}. The workers kept their tasks, and only the path of their results changed.",
            ask=Question(
                text="How long does it take now?",
                answers={"about the same": "makespan < 16", "the tasks start again": "makespan >= 16"},
            ),
        ),
        Step(
            goal="restart the lead",
            text="Restart lead-1. Its former members still probe it once a second.",
            when="stepped-down",
            seen="{who} handed the team back. The tree has its original shape again.",
            command="restart lead-1",
        ),
    ),
    then="What if a lead is alive but slow? See “A slow lead”.",
)

SLOW_LEAD = Experiment(
    name="slow-lead",
    title="A slow lead",
    watch=(
        "lead-1 needs 2 s for each order, so its last worker starts 6 s late. Its reports are on time, and nobody "
        "replaces it. Each worker has six small tasks, however, so siblings that finish early take over tasks that "
        "have not started."
    ),
    params={"subtasks": 6, "jobs": 2},
    script="at 0s byzantine lead-1 slow-lead",
    keys="{misbehave} makes the selected lead slow; the Events pane lists the tasks that siblings share",
    strict=True,
    steps=(
        Step(
            goal="slow a lead down",
            text="Make lead-1 a slow lead. It will need 2 s for each order instead of 0.2 s.",
            when="time > 5s",
            seen="A lead sends its orders one after another, so w-3 has not even started.",
            command="byzantine lead-1 slow-lead",
        ),
        Step(
            goal="the other teams finish",
            text="The other teams will finish long before that of lead-1, whose reports are still on time.",
            when="shared or job-done",
            seen="An idle member took tasks that its sibling had not started. Reassigned so far: {reassigned}.",
            ask=Question(
                text="What happens to its waiting tasks?",
                answers={"some move to siblings": "reassigned > 0", "they stay": "reassigned = 0"},
            ),
        ),
    ),
    then="Can a lead trust its team? See “A worker that miscalculates”.",
)

WRONG_RESULT = Experiment(
    name="wrong-result",
    title="A worker that miscalculates",
    watch=(
        "w-5 returns a wrong value. Its lead combines it with the correct ones, and so does the root, because neither "
        "can check a result without repeating the work. One faulty worker of nine makes the result of the whole job "
        "wrong."
    ),
    params={"latency": 0.2},
    script="at 2s byzantine w-5 wrong-results",
    keys="✗ marks each agent that holds a wrong value",
    strict=True,
    steps=(
        Step(
            goal="corrupt a worker",
            text="The result of the job is the sum of nine values. Make w-5 return wrong results.",
            when="time > 4s",
            seen="w-5 works and reports like the others, so its lead notices nothing.",
            command="byzantine w-5 wrong-results",
        ),
        Step(
            goal="the results go up",
            text="Eight of the nine workers are correct. Watch the results go up the tree.",
            when="job-done",
            seen="The wrong value went into every sum above it. Combining results saves messages, but checks nothing.",
            ask=Question(
                text="Is the job's result correct?",
                answers={"yes, 8 outvote 1": "correct-result holds", "no": "correct-result broken"},
            ),
        ),
    ),
    then="Is a hierarchy better than one scheduler? See the scenario “Central or delegated”.",
)

EXPERIMENTS = (AMDAHL, FAILOVER, SLOW_LEAD, WRONG_RESULT)
