"""Tutorials for the autoscaling scenario."""

from engine.base.duration import SECOND
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.scaling.protocol.autoscaler.policies import Stabiliser
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.params import ScalingParams

STEADY = {"arrivals": "poisson", "arrival_rate": 3.0, "horizon": 120.0}
FIXED = {**STEADY, "policy": "fixed"}

DEFAULT_RULE = SilenceRule(ScalingParams())
TIMEOUT_S = 2.0  # of the detector in the tutorial `suspicion`
TIMEOUT_RULE = SilenceRule(ScalingParams(timeout=TIMEOUT_S))

STARTUP = Experiment(
    name="startup",
    title="A spike and slow startup",
    watch=(
        "At 20 s the arrival rate quadruples. The Kubernetes autoscaling rule reacts within seconds, but each new "
        "worker takes ten seconds to start, and meanwhile the queue grows past 40 tasks. The queue is empty by 90 s. "
        f"The pool stays large for a while, because {Stabiliser.SUMMARY}. "
        "With a startup time of 500 ms, the queue stays much shorter."
    ),
    params={**STEADY, "workers": 5, "startup": 10.0},
    script="at 20s spike x4 for 30s",
    keys="desired workers lead ready workers by the startup time; ◌ is a starting worker",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="steady load",
            text="About 3 tasks arrive per second. Five workers each complete about one per second. Watch the queue.",
            when="time > 8s",
            seen="Done: {done}. Queued: {queue}. The workers keep up.",
        ),
        Step(
            goal="start a spike",
            text="Start a load spike: four times as many tasks for 30 seconds.",
            when="spike",
            seen="Tasks now arrive much faster than {workers} can complete them.",
            command="spike x4 for 30s",
        ),
        Step(
            goal="the pool scales up",
            text="Every 2 seconds, the coordinator measures utilization, the fraction of time that workers are busy.",
            when="grows",
            seen=(
                "After {took}, it scales from {before} to {wanted} workers. Each new worker takes 10 seconds to start."
            ),
        ),
        Step(
            goal="a new worker is ready",
            text="◌ marks a starting worker. It takes no tasks until it is ready.",
            when="ready",
            seen=(
                "The queue grew to {queue}. The coordinator reacted quickly, but the first worker was ready only "
                "{took} later."
            ),
            ask=Question(
                text="What does the queue do meanwhile?",
                answers={
                    "it stays short": "queue > 0 and queue <= 20",
                    "it keeps growing": "queue > 20",
                    "it empties": "queue = 0",
                },
            ),
        ),
        Step(
            goal="more workers are ready",
            text="More workers become ready. Watch the queue drain.",
            when="queue = 0",
            seen="That took {took}. The spike is over, and the pool has {workers} for 3 tasks per second.",
        ),
    ),
    then="Can workers be ready before the load arrives? See “Predictive scaling”.",
)

CHOICES = Experiment(
    name="choices",
    title="One choice or two",
    watch=(
        "Fifty workers run at 90% utilization, each with its own queue. Each task samples two random workers and joins "
        "the shorter queue. Few queues exceed five tasks, and the mean time in system is below 4 seconds. With random "
        "routing it is more than twice as long, because some workers are idle while others have a dozen tasks."
    ),
    params={**FIXED, "workers": 50, "arrival_rate": 45.0, "routing": "two-choices", "horizon": 300.0},
    keys="{own}, then routing random, removes the choice; zoom Metrics to compare the mean sojourn with theory",
    speed=4.0,
    strict=True,
    steps=(
        Step(
            goal="two choices",
            text="Each of 50 workers has its own queue. A new task samples two queues and joins the shorter one.",
            when="time > 20s",
            seen="The 50 queues hold {queue} in total. Remember this number.",
        ),
        Step(
            goal="route at random",
            text="Set the routing to “random”, so that each task joins a random queue.",
            when="routing",
            seen="The load and the workers are unchanged. Only the comparison of two queues is gone.",
            command="routing random",
        ),
        Step(
            goal="watch the queues",
            text="By chance, some workers will get more tasks than others.",
            when="queue > 200",
            seen="After {took}, {queue} are queued. Some workers have long queues while others are idle.",
            ask=Question(
                text="How many tasks will be queued?",
                answers={"far more than now": "queue > 200", "the same: it evens out": "queue < 150"},
            ),
        ),
        Step(
            goal="restore two choices",
            text="Set the routing back to “two-choices”.",
            when="routing",
            seen="Tasks again avoid the longer of two queues.",
            command="routing two-choices",
        ),
        Step(
            goal="compare the queues",
            text="Watch the long queues drain.",
            when="queue < 130",
            seen=(
                "After {took}, {queue} are queued. With the same load and workers, one more sample makes the "
                "difference: the power of two choices."
            ),
        ),
    ),
    then="What if workers die without warning? See “Workers die during their tasks”.",
)

KILLED = Experiment(
    name="killed",
    title="Workers die during their tasks",
    watch=(
        "Two of six workers are killed at 10 s, without warning. Their heartbeats stop, and within two seconds "
        "they get no new tasks. When their leases expire, their tasks are retried on other workers and two "
        "replacements start. No task is lost or completed twice."
    ),
    params={**FIXED, "workers": 6, "arrival_rate": 4.0, "service_rate": 1.0, "horizon": 60.0},
    script="at 10s kill 2",
    keys="{crash} crashes the selected worker; a countdown shows when its lease expires",
    strict=True,
    steps=(
        Step(
            goal="heartbeats",
            text=(
                "Six workers process tasks. Each sends the coordinator a heartbeat once a second, to show that it is "
                "alive."
            ),
            when="time > 6s and worker state:works",
            seen="Done: {done}. The coordinator gets heartbeats from all six.",
            look="messages",
        ),
        Step(
            goal="kill two workers",
            text="All six workers are busy. Kill two of them in the middle of their tasks.",
            when="crash 2 times",
            seen="Two workers are down. The coordinator does not know yet, so it still assigns tasks to them.",
            command="kill 2",
        ),
        Step(
            goal="they are suspected",
            text="The coordinator can only notice that their heartbeats have stopped.",
            when="suspected 2 times",
            seen=(
                "After {took}, both are suspected, because their heartbeats are unusually late. They get no new tasks."
            ),
        ),
        Step(
            goal="they are declared dead",
            text=(
                f"They might only be slow, so the coordinator {DEFAULT_RULE.describe_wait()} before it declares them "
                "dead."
            ),
            when="dead 2 times",
            seen="Retried on other workers: {retried}. Lost: {lost}.",
            ask=Question(
                text="What happens to their tasks?",
                answers={
                    "others retry them": "lost = 0 and retried > 0",
                    "they are lost": "lost > 0",
                    "they wait for the two": "lost = 0 and retried = 0",
                },
            ),
        ),
        Step(
            goal="replacements start",
            text="The coordinator starts two replacements.",
            when="ready 2 times",
            seen="The pool is back at six workers, without an operator.",
        ),
    ),
    then="What if a faulty worker keeps sending heartbeats? See “Gray failures”.",
)

SUSPICION = Experiment(
    name="suspicion",
    title="Failure detectors on a slow network",
    watch=(
        f"From 20 s, messages take up to 2.5 seconds. A fixed {TIMEOUT_RULE.timeout / SECOND:g}-second timeout "
        "mistakes late heartbeats for crashes, so it suspects healthy workers dozens of times and gives them no tasks "
        "meanwhile. The phi accrual detector raises a few false alarms while it learns the new heartbeat intervals, "
        "and then almost none."
    ),
    params={**FIXED, "workers": 10, "detector": "timeout", "timeout": TIMEOUT_S, "lease": 20.0, "horizon": 150.0},
    script="at 20s latency 10ms..2.5s",
    keys="{own}, then detector phi, switches the detector; Events reports each suspicion",
    speed=3.0,
    strict=True,
    steps=(
        Step(
            goal="a fixed timeout",
            text=(
                f"Ten workers send a heartbeat every second. After {TIMEOUT_RULE.timeout / SECOND:g} seconds without "
                "one, a worker is suspected and gets no tasks."
            ),
            when="time > 10s",
            seen="Every heartbeat arrives in time, so no worker is suspected.",
            look="messages",
        ),
        Step(
            goal="slow the network",
            text="Make the latency vary between 10 ms and 2.5 s.",
            when="link",
            seen="The workers are still healthy. Only their messages are slower.",
            command="latency 10ms..2.5s",
            look="messages",
        ),
        Step(
            goal="watch the detector",
            text="Watch the workers. A ? marks a suspected worker.",
            when="suspected 10 times",
            seen="There were ten suspicions in {took}. Each was a healthy worker whose heartbeat was late.",
            ask=Question(
                text="Which workers will be suspected?",
                answers={"none: all are up": "not suspected", "healthy ones": "suspected and not any worker crashed"},
            ),
        ),
        Step(
            goal="an adaptive detector",
            text="Switch to the detector “phi”. Phi accrual learns how much the heartbeat intervals vary.",
            when="detector",
            seen="It suspects a worker only when a heartbeat is unusually late for this network.",
            command="detector phi",
        ),
        Step(
            goal="100 more tasks",
            text="The network is as slow as before. Watch which workers are suspected now.",
            when="done 100 times",
            seen=(
                "Once it has adapted, phi accrual suspects almost none. A fixed timeout would keep raising false "
                "alarms."
            ),
        ),
    ),
    then="Inspect a worker to see its suspicion level. Then crash it.",
)

WAVE = Experiment(
    name="wave",
    title="Predictive scaling",
    watch=(
        "The load rises and falls once a minute, and workers take eight seconds to start. A Holt-Winters forecast "
        "learns the first minute, and then starts workers before they are needed. The policy target-utilisation scales "
        "only after the load has risen, so its p95 latency is at least a third higher."
    ),
    params={
        "workers": 8,
        "max_workers": 40,
        "arrivals": "diurnal",
        "arrival_rate": 10.0,
        "policy": "predictive",
        "startup": 8.0,
        "horizon": 300.0,
    },
    keys="the lower chart shows the forecast; {own}, then policy target-utilisation, turns it off",
    speed=4.0,
    strict=True,
    steps=(
        Step(
            goal="the first wave",
            text="The load peaks once a minute, and a worker takes 8 seconds to start. Watch the queue.",
            when="queue > 30",
            seen="{queue} are queued. The pool scaled up only when the load rose, which is too late.",
        ),
        Step(
            goal="the third wave",
            text="The predictive policy forecasts the load from the previous minute. Wait for two more waves.",
            when="time > 135s",
            seen="At the peak, the queue holds {queue}. The pool has {workers}, started ahead of the load.",
            ask=Question(
                text="How long will the queue be?",
                answers={"much shorter": "queue <= 30", "as long as before": "queue > 30"},
            ),
        ),
        Step(
            goal="turn the forecast off",
            text="Switch to the policy “target-utilisation”. It scales by how busy the workers are now.",
            when="policy",
            seen="The pool now scales up only after its workers have become busy.",
            command="policy target-utilisation",
        ),
        Step(
            goal="the next wave",
            text="The next wave arrives within a minute.",
            when="queue > 80",
            seen="{queue} are queued. Each worker is requested when it is needed, and is ready 8 seconds too late.",
        ),
    ),
    then="What if the load exceeds the largest pool? See “Overload”.",
)

OVERLOAD = Experiment(
    name="overload",
    title="Overload",
    watch=(
        "The pool is limited to six workers, and from 20 s to 60 s the load needs twelve. Once the pool is full and "
        "the queue is too long, the coordinator sheds low-priority tasks, and then normal-priority tasks if necessary. "
        "It never sheds high-priority tasks. The queue stays bounded, and shedding ends after the spike."
    ),
    params={**STEADY, "workers": 4, "max_workers": 6},
    script="at 20s spike x4 for 40s",
    keys="watch the metric tasks shed; with shed=0, the queue grows until the spike ends",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="start a spike",
            text=(
                "The pool has four workers and a limit of six. Start a spike: four times as many tasks for 40 seconds."
            ),
            when="spike",
            seen="Tasks now arrive faster than six workers can complete them.",
            command="spike x4 for 40s",
        ),
        Step(
            goal="the pool at its limit",
            text="The pool grows to six workers, but the queue grows faster.",
            when="degraded and shed > 0",
            seen=(
                "{waiting} tasks were waiting for {workers} workers, so low-priority tasks are rejected. This is load "
                "shedding."
            ),
            ask=Question(
                text="What happens to the extra tasks?",
                answers={
                    "a seventh worker starts": "workers > 6",
                    "they all wait": "shed = 0",
                    "some are rejected": "shed > 0",
                },
            ),
        ),
        Step(
            goal="the spike ends",
            text=(
                "If necessary, normal-priority tasks are shed too, but never high-priority ones. Wait for the spike to "
                "end."
            ),
            when="relieved",
            seen="Shed: {shed}. That kept the queue short for the most important tasks.",
        ),
    ),
    then="Start another spike, with x2. Are any tasks shed?",
)

GREY = Experiment(
    name="grey",
    title="Gray failures",
    watch=(
        "At 10 s, w-2 becomes eight times slower. Its heartbeats stay regular, so no failure detector suspects it, but "
        "its tasks take longer than expected. It gets no new tasks while it is behind, and after two slow tasks it is "
        "drained and replaced. From 60 s, w-3 accepts tasks and completes none. Its overdue tasks are reassigned, and "
        "it is replaced too."
    ),
    params={**FIXED, "workers": 5, "arrival_rate": 3.5, "lease": 12.0},
    script="at 10s byzantine w-2 slow\nat 60s byzantine w-3 hoarder",
    keys="the agents table shows each worker's pace; {misbehave} makes another worker Byzantine",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="slow w-2 down",
            text=(
                "Give w-2 the Byzantine fault “slow”. Its tasks will take 8 times as long, but its heartbeats stay "
                "regular."
            ),
            when="w-2 mode = slow",
            seen="w-2 is now neither dead nor healthy. This is called a gray failure.",
            command="byzantine w-2 slow",
            look="agents",
        ),
        Step(
            goal="watch w-2",
            text="The failure detector looks for missing heartbeats, and w-2 misses none.",
            when="w-2 left",
            seen="w-2 was replaced after {took}. The coordinator noticed that its tasks took far longer than expected.",
            ask=Question(
                text="What happens to w-2?",
                answers={"nothing: it is alive": "not w-2 left", "it is replaced": "w-2 left"},
            ),
        ),
        Step(
            goal="make w-3 hoard",
            text="Give w-3 the Byzantine fault “hoarder”. It will accept tasks and complete none.",
            when="w-3 mode = hoarder",
            seen="It never reports a slow task, because it never reports any task.",
            command="byzantine w-3 hoarder",
            look="agents",
        ),
        Step(
            goal="watch w-3",
            text="The coordinator knows when each task is due, and the tasks of w-3 are overdue.",
            when="w-3 left",
            seen=(
                "w-3 was removed after {took}, and other workers retry its tasks. Lost: {lost}. A crash is detected "
                "much sooner."
            ),
        ),
    ),
    then="Give a worker the fault “liar”, so that it always reports being busy. Watch what the pool does.",
)

TEAMS = Experiment(
    name="teams",
    title="A team lead crashes",
    watch=(
        "The coordinator distributes tasks to three leads, each with its own workers, queue and autoscaler. lead-2 "
        "crashes at 15 s, which leaves its workers idle. When its lease expires, its tasks go to the other teams, "
        "which scale up. At 45 s, lead-2 restarts from disk. No task is lost. A few tasks that its team had completed "
        "but not reported run twice, but each result is accepted only once."
    ),
    params={
        **STEADY,
        "teams": 3,
        "workers": 9,
        "arrival_rate": 5.0,
        "min_workers": 6,
        "max_workers": 30,
        "horizon": 90.0,
    },
    script="at 15s crash lead-2\nat 45s restart lead-2",
    keys="the workers are grouped by team",
    strict=True,
    steps=(
        Step(
            goal="three teams",
            text="The coordinator sends tasks to three leads. Each lead has its own workers.",
            when="time > 8s",
            seen="The three teams have completed {done}.",
            look="agents",
        ),
        Step(
            goal="crash a lead",
            text="Crash lead-2. Its workers stay up.",
            when="lead-2 crashed",
            seen="Its workers have no lead to assign them tasks or accept their results.",
            command="crash lead-2",
            look="messages",
        ),
        Step(
            goal="lead-2 is declared dead",
            text=f"The coordinator {DEFAULT_RULE.describe_wait()} for a heartbeat from lead-2.",
            when="coordinator dead",
            seen="The other teams take over its tasks. Retried: {retried}. Lost: {lost}.",
            ask=Question(
                text="What happens to its tasks?",
                answers={
                    "they wait for lead-2": "retried = 0 and lost = 0",
                    "they are lost": "lost > 0",
                    "the others retry them": "retried > 0 and lost = 0",
                },
            ),
        ),
        Step(
            goal="restart lead-2",
            text="Restart lead-2.",
            when="coordinator trusted",
            seen="After {took}, it gets tasks again. Its workers were still up, and its state was on disk.",
            command="restart lead-2",
        ),
    ),
    then="Crash the coordinator, and restart it. Is any task lost?",
)

RETRIES = Experiment(
    name="retries",
    title="Timeouts and retries",
    watch=(
        "Three workers can complete 30 tasks per second, and get 28. Clients wait one second for a result, and then "
        "retry once. From 10 s to 20 s they cannot reach the coordinator. After that, every task waits for longer "
        "than the timeout, so every task is retried. The load stays at 56 per second, and no result arrives in time."
    ),
    params={
        "policy": "fixed",
        "workers": 3,
        "arrivals": "steady",
        "arrival_rate": 28.0,
        "service": "deterministic",
        "service_rate": 10.0,
        "client_timeout": 1.0,
        "horizon": 60.0,
    },
    script="at 10s partition clients | *\nat 20s heal",
    keys="goodput counts the results that arrive in time; load includes the retries",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="a load of 93%",
            text=(
                "Three workers can complete 30 tasks per second, and get 28. A client waits one second for its "
                "result, and then retries once."
            ),
            when="time > 8s",
            seen="Queued: {queue}. Timeouts: {timeouts}. The workers keep up.",
        ),
        Step(
            goal="cut off the clients",
            text="Partition the clients from the pool.",
            when="partition",
            seen="The clients keep submitting tasks, and resend them until they are acked.",
            command="partition clients | *",
        ),
        Step(
            goal="wait for ten seconds",
            text="No result reaches the clients, so each task times out and is submitted again as a new one.",
            when="timeouts > 500",
            seen="Timeouts: {timeouts}. The coordinator has seen none of these tasks yet.",
        ),
        Step(
            goal="heal the network",
            text="Heal the partition.",
            when="heal",
            seen="The tasks and their retries now reach the coordinator.",
            command="heal",
        ),
        Step(
            goal="after the repair",
            text="Nothing is broken any more, and new work still arrives at 28 tasks per second.",
            when="time > 45s",
            seen=(
                "Queued: {queue}. Every task waits past its timeout and is retried, so the load stays doubled. "
                "This is a metastable failure."
            ),
            ask=Question(
                text="What is the queue like at 45 s?",
                answers={
                    "still growing": "queue > 600",
                    "long, but shrinking": "queue >= 30 and queue <= 600",
                    "empty again": "queue < 30",
                },
            ),
        ),
    ),
    then="With `-p client_retries=0`, the queue shrinks by 2 tasks per second. How long does recovery take?",
)

EXPERIMENTS = (STARTUP, CHOICES, KILLED, SUSPICION, WAVE, OVERLOAD, GREY, TEAMS, RETRIES)
