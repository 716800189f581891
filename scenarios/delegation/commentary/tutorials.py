"""Tutorials for the delegation scenario. A condition that starts with `Hierarchy: ` applies to that run."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

SAME_TASKS = Step(
    goal="the same tasks",
    text="Nine workers run the same 54 tasks twice: under one scheduler, and in three teams below a root.",
    when="time > 4s",
    seen="The scheduler assigns one task at a time. The root has already given each team a third of the work.",
)

CRASH = Experiment(
    name="crash",
    title="The same crash on both sides",
    watch=(
        "w-2 crashes at 4 s on both sides. The scheduler reassigns the one task that w-2 was running. In the "
        "hierarchy, w-2 held a ninth of the batch, so lead-1 divides those tasks within its team, and idle siblings "
        "later take some over. Both sides finish all 54 tasks."
    ),
    script="at 4s crash w-2",
    keys="{crash} crashes the selected worker on both sides; compare the metrics of the two runs",
    speed=2.0,
    strict=True,
    steps=(
        SAME_TASKS,
        Step(
            goal="crash a worker",
            text="Crash w-2. The command applies to both sides.",
            when="worker-dead",
            seen="The scheduler reassigned {rebalanced}: a worker never holds more than one.",
            command="crash w-2",
        ),
        Step(
            goal="the hierarchy recovers",
            text="In the hierarchy, lead-1 handles the failure without asking the root.",
            when="Hierarchy: job-done",
            seen="The hierarchy reassigned {reassigned}, because w-2 held a whole share. Its makespan is {makespan}.",
            ask=Question(
                text="How many tasks does it reassign?",
                answers={"several": "Hierarchy: reassigned > 1", "also one": "Hierarchy: reassigned <= 1"},
            ),
        ),
    ),
    then="What if the top fails? See “The top crashes”.",
)

OUTAGE = Experiment(
    name="outage",
    title="The top crashes",
    watch=(
        "The scheduler and the root are down from 4 s to 20 s. The scheduler's workers finish one task each and then "
        "wait. The teams have their orders and keep working, so the root collects nearly all results as soon as it "
        "restarts."
    ),
    script="at 4s crash scheduler,root\nat 20s restart scheduler,root",
    keys="the scheduler's workers become idle, while the teams keep working through their tasks",
    speed=2.0,
    strict=True,
    steps=(
        SAME_TASKS,
        Step(
            goal="crash the top",
            text="Crash the scheduler and the root.",
            when="time > 20s",
            seen="The scheduler's workers finished one task each and stopped. The teams had their orders and went on.",
            command="crash scheduler,root",
            keys="command",
        ),
        Step(
            goal="restart both",
            text="Restart both. Each has kept its tasks on disk.",
            when="restart",
            seen="Reports and heartbeats will now deliver the results that could not be sent.",
            command="restart scheduler,root",
            keys="command",
        ),
        Step(
            goal="the results arrive",
            text="Watch how many of the 54 results reach the top of each side in three seconds.",
            when="time > 23s",
            seen="The scheduler has only {done}. The hierarchy has all or nearly all of them.",
            ask=Question(
                text="How far is the hierarchy?",
                answers={"40 or more": "Hierarchy: done >= 40", "under 40 tasks": "Hierarchy: done < 40"},
            ),
        ),
    ),
    then="What if the network is slow? See “A slow network”.",
)

LATENCY = Experiment(
    name="latency",
    title="A slow network",
    watch=(
        "From 4 s on, a message takes 1 s. The scheduler assigns a task only when it has the previous result, so its "
        "workers are idle for a round trip after each task. The workers of the hierarchy already hold their next "
        "tasks, and it finishes first."
    ),
    script="at 4s latency 1s",
    keys="the scheduler's workers are idle between tasks; {stage}, {zoom} and {face} show the gaps in a Gantt chart",
    speed=2.0,
    strict=True,
    steps=(
        SAME_TASKS,
        Step(
            goal="slow the network",
            text="Set the latency to 1 s on both sides.",
            when="time > 12s",
            seen="Central workers are idle for a round trip: the result goes up, and the next task comes down.",
            command="latency 1s",
        ),
        Step(
            goal="compare the utilization",
            text="In the hierarchy, each worker has a queue of its own.",
            when="Hierarchy: time > 15s",
            seen="Its workers are busy {utilisation} of the time. Delegating in advance hides the latency.",
            ask=Question(
                text="Are its workers often idle too?",
                answers={"yes": "Hierarchy: utilisation < 0.88", "no": "Hierarchy: utilisation >= 0.88"},
            ),
        ),
    ),
    then="Run your own tasks on both sides with -p tasks=FILE.",
)

EXPERIMENTS = (CRASH, OUTAGE, LATENCY)
