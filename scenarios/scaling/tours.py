"""The experiments of scaling as lessons: what to do, what to watch, and what the run has shown by then."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

STARTUP = (
    Step(
        "workers keep up",
        "Tasks come, 3 a second. Five workers do them, each about one a second. Watch how many wait.",
        "time > 8s",
        "{done} done, {queue} in the queue: the workers keep up.",
        look="stage",
    ),
    Step(
        "a rush",
        "Now a rush, a “spike”: let four times as many tasks come for half a minute.",
        "spike",
        "Far more tasks come now than {workers} can do.",
        keys="own",
        command="spike x4 for 30s",
        look="stage",
    ),
    Step(
        "more workers are called",
        "The coordinator looks every 2 seconds how busy the workers are.",
        "grows",
        "After {took} it wants {wanted} workers instead of {before}. But each needs 10 seconds to start.",
        look="stage",
    ),
    Step(
        "the first one is ready",
        "╱ is a worker that starts. Until it's ready, it does nothing.",
        "ready",
        "It grew to {queue}. Help was called at once, and came {took} later.",
        look="stage",
        ask=Question(
            "And the queue meanwhile?",
            (
                Answer("stays short", "queue <= 20"),
                Answer("grows all the time", "queue > 20"),
                Answer("shrinks: help is near", "queue = 0"),
            ),
        ),
    ),
    Step(
        "nothing waits",
        "More and more workers are ready. Watch the queue melt.",
        "queue = 0",
        "That took {took}. The rush was over long before: {workers} are there or on their way, for 3 tasks a second.",
        look="stage",
    ),
)

CHOICES = (
    Step(
        "look at two queues",
        "50 workers, each with a queue of its own. Every task looks at two of them, and joins the shorter queue.",
        "time > 20s",
        "{queue} wait in 50 queues. Keep that in mind.",
        look="stage",
    ),
    Step(
        "look at none",
        "Now let every task join any queue, without a look: routing “random”.",
        "routing",
        "As many tasks as before, and as many workers. Only the look is left out.",
        keys="own",
        command="routing random",
        look="stage",
    ),
    Step(
        "queues without a look",
        "Some workers will get more tasks than others, by chance.",
        "queue > 200",
        "After {took} {queue} wait: long queues at some workers, while others have nothing to do.",
        look="stage",
        ask=Question(
            "How many tasks will wait?",
            (
                Answer("as many: it evens out", "queue < 150"),
                Answer("far more than now", "queue > 200"),
            ),
        ),
    ),
    Step(
        "look at two again",
        "Let them look at two queues again: routing “two-choices”.",
        "routing",
        "From now on tasks avoid the longer one of two queues.",
        keys="own",
        command="routing two-choices",
        look="stage",
    ),
    Step(
        "short queues again",
        "Watch how the long queues melt.",
        "queue < 130",
        "{took} later {queue} wait. The same tasks, the same workers: all it takes is a look at one more queue.",
        look="stage",
    ),
)

KILLED = (
    Step(
        "all are well",
        "Six workers do tasks. Once a second each says that it's alive: that's its heartbeat.",
        "time > 6s and worker state:works",
        "{done} done. The coordinator hears from all six.",
        look="messages",
    ),
    Step(
        "kill two",
        "All six are at work. Kill two of them in the middle of their tasks.",
        "crash 2 times",
        "Two are down. They could tell nobody, so they still get tasks.",
        keys="own",
        command="kill 2",
        look="stage",
    ),
    Step(
        "somebody notices",
        "All that the coordinator can notice is silence.",
        "suspected 2 times",
        "After {took} both are suspected: they were silent for unusually long. They get nothing new.",
        look="stage",
    ),
    Step(
        "they are given up",
        "They might only be slow. So the coordinator waits for 6 seconds before it gives them up.",
        "dead 2 times",
        "Given out again: {retried}. Lost: {lost}.",
        look="stage",
        ask=Question(
            "What becomes of their tasks?",
            (
                Answer("they are lost", "lost > 0"),
                Answer("others do them", "lost = 0 and retried > 0"),
                Answer("they wait for the two", "retried = 0"),
            ),
        ),
    ),
    Step(
        "six again",
        "Two others are started in their place.",
        "ready 2 times",
        "Six workers again, without anybody's help.",
        look="stage",
    ),
)

SUSPICION = (
    Step(
        "all are heard",
        "Ten workers send a heartbeat every second. Whoever is silent for 2 seconds is suspected, and gets no tasks.",
        "time > 10s",
        "All are heard in time, and nobody is suspected.",
        look="messages",
    ),
    Step(
        "a slow network",
        "Make the network slow: let messages take anything from 10 ms to 2.5 s.",
        "link",
        "The workers are as well as before. Only their messages take longer.",
        keys="links",
        command="latency 10ms..2.5s",
        look="messages",
    ),
    Step(
        "ten suspicions",
        "Watch the lines of the workers: ? is one that is suspected.",
        "suspected 10 times",
        "Ten times within {took}, and every time it was a healthy worker whose heartbeat was late.",
        look="stage",
        ask=Question(
            "Who will be suspected?",
            (
                Answer("nobody: all are up", "any worker crashed"),
                Answer("healthy workers", "not any worker crashed"),
            ),
        ),
    ),
    Step(
        "a detector that learns",
        "Take the detector “phi”: φ learns how late heartbeats usually are.",
        "detector",
        "It suspects only those that are silent for unusually long.",
        keys="own",
        command="detector phi",
        look="stage",
    ),
    Step(
        "a hundred tasks",
        "Messages are as slow as before. Watch whom φ suspects.",
        "done 100 times",
        "Hardly anybody, once it has learned. A fixed limit would go on making mistakes.",
        look="stage",
    ),
)
WAVE = (
    Step(
        "the first wave",
        "Tasks come in waves, one a minute, and a worker needs 8 seconds to start. Watch what waits.",
        "queue > 30",
        "{queue} wait. The pool called for workers when it saw the wave, and that's too late.",
        look="stage",
    ),
    Step(
        "the third wave",
        "The pool remembers the last minute, and makes a forecast of the next. Let two more waves come.",
        "time > 135s",
        "{queue} in the queue at the height of the wave: {workers} are there, called before it came.",
        look="stage",
        ask=Question(
            "How long will the queue be?",
            (
                Answer("as long as before", "queue > 30"),
                Answer("hardly a task waits", "queue <= 30"),
            ),
        ),
    ),
    Step(
        "no forecast",
        "Take the forecast away. The policy “target-utilisation” goes by how busy the workers are.",
        "policy",
        "From now on the pool calls for workers when those that it has are busy.",
        keys="own",
        command="policy target-utilisation",
        look="stage",
    ),
    Step(
        "the next wave",
        "The next wave comes within a minute.",
        "queue > 80",
        "{queue} wait, and more to come: each worker is called when it's needed, and starts 8 seconds later.",
        look="stage",
    ),
)

OVERLOAD = (
    Step(
        "a rush",
        "Four workers, and there may be six at most. Begin a “spike”: four times as many tasks for 40 seconds.",
        "spike",
        "More tasks come now than six workers could do.",
        keys="own",
        command="spike x4 for 40s",
        look="stage",
    ),
    Step(
        "too much waits",
        "The pool grows to six workers, and the queue grows faster.",
        "degraded and shed > 0",
        "{waiting} tasks waited for {workers}. So tasks of low priority are turned away.",
        look="stage",
        ask=Question(
            "What about all those tasks?",
            (
                Answer("a seventh worker helps", "workers > 6"),
                Answer("all wait for their turn", "shed = 0"),
                Answer("some are turned away", "shed > 0"),
            ),
        ),
    ),
    Step(
        "all are welcome again",
        "If that's not enough, normal priority is turned away, too; high priority never. Wait for the end of the rush.",
        "relieved",
        "{shed} were turned away. That kept the queue short for those that matter most.",
        look="stage",
    ),
)

GREY = (
    Step(
        "w-2 gets slow",
        "Let w-2 misbehave as slow: it takes 8 times as long for each task, but says that it's alive as ever.",
        "w-2 mode = slow",
        "w-2 is slow from now on. It's neither dead nor well.",
        keys="misbehave",
        command="byzantine w-2 slow",
        look="agents",
        select="w-2",
    ),
    Step(
        "w-2 is found out",
        "A worker that falls silent is suspected. But w-2 isn't silent.",
        "w-2 left",
        "After {took} w-2 was replaced. Its tasks took far longer than planned; that gave it away.",
        look="stage",
        ask=Question(
            "What becomes of w-2?",
            (
                Answer("nothing: it's alive", "not w-2 left"),
                Answer("it is replaced", "w-2 left"),
            ),
        ),
    ),
    Step(
        "w-3 does nothing",
        "It gets worse: let w-3 misbehave as a hoarder. It takes tasks, and does none.",
        "w-3 mode = hoarder",
        "It never reports a slow task, since it never reports any.",
        keys="misbehave",
        command="byzantine w-3 hoarder",
        look="agents",
        select="w-3",
    ),
    Step(
        "w-3 is found out",
        "The coordinator knows when each task should be done. Those of w-3 are overdue.",
        "w-3 left",
        "After {took} w-3 is gone, and others do its tasks. Lost: {lost}. A dead worker is found much sooner.",
        look="stage",
    ),
)

TEAMS = (
    Step(
        "three teams",
        "Tasks go to three leads, and each lead has workers of its own.",
        "time > 8s",
        "{done} done by three teams.",
        look="agents",
    ),
    Step(
        "a lead dies",
        "Crash lead-2. Its workers are as well as before.",
        "lead-2 crashed",
        "Its workers have nobody now who gives them tasks, or takes their results.",
        keys="crash",
        command="crash lead-2",
        look="messages",
        select="lead-2",
    ),
    Step(
        "lead-2 is given up",
        "The coordinator waits for 6 seconds for a sign of life.",
        "coordinator dead",
        "Other teams do them. Given out again: {retried}. Lost: {lost}.",
        look="stage",
        ask=Question(
            "What becomes of its tasks?",
            (
                Answer("they wait for lead-2", "retried = 0"),
                Answer("other teams do them", "retried > 0 and lost = 0"),
                Answer("they are lost", "lost > 0"),
            ),
        ),
    ),
    Step(
        "lead-2 is back",
        "Restart lead-2.",
        "coordinator trusted",
        "{took} later it gets tasks again. Its workers had waited, and its books were on disk.",
        keys="restart",
        command="restart lead-2",
        look="stage",
        select="lead-2",
    ),
)
