"""Tours of messaging: the steps of its experiments as lessons, one idea each."""

from __future__ import annotations

from engine.tours import Answer, Question, Step

PLAN = 'tell a-01 a-02 "we attack at dawn"'

TWO_GENERALS = (
    Step(
        "cut the way back",
        "Two generals must attack together. Cut the way back: nothing that a-02 sends gets through.",
        "partition",
        "Letters still get from a-01 to a-02. No answer gets back. (b-1, a broker, has no part in this.)",
        keys="partition",
        command="partition a-02 > *",
        look="messages",
    ),
    Step(
        "the letter comes",
        "Let a-01 tell a-02 the plan.",
        "delivered and transmission 2 times",
        "a-02 has read it, and has sent a receipt. That died at the cut: ✕.",
        keys="own",
        command=PLAN,
        look="stage",
        select="a-01",
    ),
    Step(
        "a-01 gives up",
        "a-01 waits for the receipt, and sends its letter again, later each time.",
        "given-up",
        "{tries} tries, and no receipt: it gives up. The letter was there all the time, and a-01 cannot know it.",
        look="stage",
        ask=Question(
            "What will a-01 know in the end?",
            (
                Answer("that its letter came", "dead_lettered = 0"),
                Answer("that it was lost", "delivered = 0"),
                Answer("neither", "dead_lettered > 0 and delivered > 0"),
            ),
        ),
    ),
    Step(
        "heal the line",
        "Heal the line.",
        "heal",
        "From now on everything gets through; but neither of them can be sure of that.",
        keys="heal",
        command="heal",
        look="messages",
    ),
    Step(
        "once more",
        "Let a-01 tell a-02 the plan again.",
        "delivered and not a-01 state:waits",
        "Now the receipt is back. But a-02 cannot know that it did: whoever speaks last is never sure.",
        keys="own",
        command=PLAN,
        look="stage",
        select="a-01",
    ),
)

AT_LEAST_ONCE = (
    Step(
        "letters are lost",
        "12 agents write to one another, and one message in five is lost. Whoever gets no receipt sends again.",
        "delivered >= 50",
        "{delivered} have come, after {transmissions} tries; {duplicates} came again.",
        look="stage",
        ask=Question(
            "What comes of that?",
            (
                Answer("some letters never come", "dead_lettered > 0"),
                Answer("some come twice", "duplicates > 0"),
            ),
        ),
    ),
    Step(
        "copies come",
        "Why is a letter sent again that has come already? Watch for “receipt lost”.",
        "duplicates >= 20",
        "{duplicates} came again. Their receipts were lost, not they: from outside, that looks the same.",
        look="stage",
    ),
    Step(
        "lose more",
        "Now lose half of all messages.",
        "link",
        "Half of the letters are lost, and half of the receipts.",
        keys="links",
        command="loss 50%",
        look="messages",
    ),
    Step(
        "it still comes",
        "Watch how much is sent for each letter that comes.",
        "duplicate 100 times",
        "{transmissions} tries for {delivered}, and {duplicates} came again: that is the price of “at least once”.",
        look="metrics",
    ),
)

EXACTLY_ONCE = (
    Step(
        "letters are lost",
        "Letters are sent again until there is a receipt. Here each agent remembers which ones it has had.",
        "delivered >= 50",
        "{delivered} have come, after {transmissions} tries; {duplicates} came again.",
        look="stage",
        ask=Question(
            "Does anything still come twice?",
            (
                Answer("no, never", "duplicates = 0"),
                Answer("yes, but nobody acts on it", "duplicates > 0 and nothing-twice holds"),
            ),
        ),
    ),
    Step(
        "copies come",
        "Watch the count of those that came again: they are “passed over”.",
        "duplicates >= 20",
        "{duplicates} came again: no network can prevent it. Whoever had them already threw them away.",
        look="stage",
    ),
    Step(
        "lose more",
        "Now lose half of all messages.",
        "link",
        "Half of the letters are lost, and half of the receipts.",
        keys="links",
        command="loss 50%",
        look="messages",
    ),
    Step(
        "it still holds",
        "Let a hundred copies more come.",
        "duplicate 100 times",
        "{duplicates} copies, and nobody has acted twice: “exactly once” is “at least once” with a memory.",
        look="metrics",
    ),
)


def _hoarding(ahead: str, question: Question, seen: str, until: str) -> tuple[Step, ...]:
    """What one slow worker does to a queue where each is given so much ahead; looked at `until` the figures show it."""
    return (
        Step(
            "they share a queue",
            f"Six workers share a queue. {ahead}",
            "delivered >= 40",
            "Half of the tasks are done within {latency_p50}, 19 of 20 within {latency_p95}.",
            look="stage",
        ),
        Step(
            "one slows down",
            "Let a-03 take ten times as long for everything.",
            "slowed",
            "It does not say so. Its next tasks are given to it as before.",
            command="slow a-03 x10",
            look="agents",
            select="a-03",
        ),
        Step(
            "tasks wait",
            "While 100 more are done, watch the bars of a-03: so long its tasks take.",
            "delivered 100 times",
            seen,
            look="stage",
            ask=question,
        ),
        Step(
            "what it costs",
            "Let it go on: one by one, the tasks that a-03 has are done as well.",
            until,
            "Now half of the tasks are done within {latency_p50}, 19 of 20 within {latency_p95}.",
            look="metrics",
        ),
    )


HOARDING = _hoarding(
    "Each is given up to ten tasks ahead, so that it never has to wait for one.",
    Question(
        "Who has to wait for a-03?",
        (
            Answer("every task, a little", "latency_p50 >= 1s"),
            Answer("only those that it has", "latency_p50 < 1s"),
        ),
    ),
    "a-03 sits on tasks that others would have done long ago. They are free, but they do not have them.",
    "delivered 50 times and latency_p95 >= 2s",
)
ONE_AHEAD = _hoarding(
    "Each is given its next task only when it has done the last one.",
    Question(
        "How many tasks wait at a-03?",
        (
            Answer("one at a time", "latency_p95 < 3s"),
            Answer("more and more", "latency_p95 >= 3s"),
        ),
    ),
    "a-03 holds up one task at a time. All others go to whoever is free.",
    "delivered 50 times",
)


def _without_a_broker(promise: str, seen: str) -> tuple[Step, ...]:
    """What becomes of tasks while there is no broker, by what was promised."""
    return (
        Step(
            "tasks get done",
            "Whoever has a task gives it to the broker b-1, which gives it to a worker that is free.",
            "delivered >= 20",
            "Each task is a letter to b-1, and its bar is the work on it. {delivered} are done.",
            look="stage",
        ),
        Step(
            "the broker crashes",
            "b-1 is selected. Crash it.",
            "crash",
            "Nobody is told. The workers finish what they have, and nothing new comes.",
            keys="crash",
            command="crash b-1",
            look="messages",
            select="b-1",
        ),
        Step(
            "tasks pile up",
            f"New tasks come up all the time. {promise}",
            "sent 40 times",
            "40 more tasks have come up, and there is no broker to take them.",
            look="stage",
            ask=Question(
                "What becomes of them without a broker?",
                (
                    Answer("they are lost", "not any a-* state:waits"),
                    Answer("their senders keep them", "any a-* state:waits"),
                ),
            ),
        ),
        Step(
            "it is back",
            "Restart b-1. What was in its queue is still there.",
            "delivered 60 times",
            seen,
            keys="restart",
            command="restart b-1",
            look="stage",
            select="b-1",
        ),
    )


BROKER_CRASH = _without_a_broker(
    "For each of them, its sender wants a receipt.",
    "{delivered} are done by now, and none was given up: whoever had one kept it until b-1 was back.",
)
SENT_ONCE = _without_a_broker(
    "Here each is sent once, and nobody waits for a receipt.",
    "{sent} had come up, and {delivered} are done. What was sent while b-1 was down is gone: nobody has noticed.",
)
