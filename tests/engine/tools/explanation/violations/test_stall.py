"""A pending liveness invariant is explained from the entry that it waits for."""

import pytest

from engine.tools.explanation.violations import run_log
from swarmscope import SECOND, Agent, Message, Role, Scenario, hunt, liveness
from tests.engine.tools.explanation.violations.queues import explained
from tests.support.explanations import assert_tells, checked_report, played

LOST_RESULT = "at 4s drop finish"


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("wording", ["names", "count", "constant"])
def test_the_events_are_about_the_unfinished_entry_whatever_the_invariant_says(wording):
    sentences = explained(LOST_RESULT, wording=wording)
    assert_tells(
        sentences,
        r"queue receives Poll .*jobs\[2\] \(status queued → running, deadline 0 → 8.01s\).* queue spawns runner4",
        r"runner4's Finish job=2 to queue is dropped by the drop fault \(needed\). No retry was found",
        r"Final state of queue \(no timer\): .*jobs includes \[2: \(status running, deadline 8.01s\)\]",
    )
    assert not any("job=1" in text or "job=3" in text or text.startswith("Fault") for text in sentences)


def test_no_entry_is_guessed_from_its_status_if_the_invariant_reads_only_a_counter():
    sentences = explained(LOST_RESULT, wording="counter")
    assert_tells(sentences, r"Final state of queue .*jobs \[1: \(status done.* 2: \(status running.* 3: \(status done")
    assert not any("includes" in text for text in sentences)


def test_a_crash_lists_the_timer_that_would_have_added_the_missing_entry():
    assert_tells(
        explained("at 2.05s crash queue; at 2.06s restart queue"),
        r"queue receives Add job=2 .* queue sets timer “store 2” \(100ms\)",
        "Fault: crash queue.* queue loses timer “store 2”, and the restart does not set it again",
        "Final state of queue .*jobs has no entry for 2",
    )


def test_a_crash_shows_the_state_that_it_erased():
    assert_tells(
        explained("at 2.2s crash queue; at 2.3s restart queue"),
        r"timer “store 2” of queue expires. State: .*waiting none → \[2\]",
        r"Fault: crash queue.* State of queue: waiting \[2\] → none",
        "queue receives Poll .* times since .* None of them changes .* At the last: waiting none. queue sends nothing",
    )


def test_the_message_that_changed_the_state_is_not_counted_among_its_ignored_copies():
    assert_tells(
        explained("", bug="withdraw-hangs", seconds=10),
        r"queue receives Withdraw job=2 from producer. State: waiting \[2\] → none",
        "queue receives Withdraw job=2 from producer, 4 times since 4.510s. None of them changes the state",
    )


class Ball(Message):
    pass


class Player(Agent):
    """Passes the ball on after a second, `passes` times."""

    passes = 1_000

    def __init__(self, params):
        self.has_ball, self.left = False, self.passes

    def on_start(self):
        if self.name == "p1":
            self.on_ball(self.id, Ball())

    def on_ball(self, sender, ball):
        self.has_ball = True
        if self.left:
            self.ctx.set_timer("pass", SECOND)

    def on_timer(self, name):
        self.has_ball, self.left = False, self.left - 1
        self.ctx.send(self.ctx.peers()[0], Ball())


class Rally(Scenario):
    name, title = "rally", "Rally"
    roles = (Role("p{}", Player, 2),)

    @liveness
    def rests(self, sim):
        """The ball ends up at p2."""
        return "" if sim.agents[1].has_ball else "p2 lacks the ball"


class TiredPlayer(Player):
    passes = 4


class ShortRally(Rally):
    roles = (Role("p{}", TiredPlayer, 2),)


def rally(scenario):
    report = checked_report(played(scenario, {"latency": 0.01, "latency_model": "constant"}, 0, "", 8.5), "rests")
    return [*[text for _, text in report.summary], report.remark]


def test_an_invariant_that_keeps_failing_again_shows_its_last_cycle():
    assert_tells(
        rally(Rally),
        "timer “pass” of p2 expires.* The invariant fails$",
        "p1 receives Ball",
        "timer “pass” of p1 expires",
        "p2 receives Ball .* The invariant holds$",
        "timer “pass” of p2 expires.* The invariant fails again$",
        "The invariant has held and failed again 4 times since 2.010s. The last cycle lasted from 6.050s to 8.070s.",
    )


def test_a_run_that_is_stuck_after_the_same_failures_is_not_a_cycle():
    sentences = rally(ShortRally)
    assert not any("The invariant" in text for text in sentences)
    assert "Final state of p1 (no timer)" in sentences[-1]


def test_an_explanation_says_when_the_last_change_may_be_too_old_to_see(monkeypatch):
    monkeypatch.setattr(run_log, "MAX_OVERDUE_STATE_EVENTS", 4)
    assert "Changes of state before 16.510s were not examined." in explained(LOST_RESULT)[-1]


class Job(Message):
    pass


class Asker(Agent):
    def __init__(self, params):
        self.is_answered = False

    def on_start(self):
        self.ctx.request(self.ctx.spawn("helper"), Job(), timeout=SECOND, retries=1)


class Helper(Agent):
    def on_request(self, sender, message, request):
        self.ctx.retire()


class GivingUp(Scenario):
    name = "giving-up"
    roles = (Role("asker", Asker, 1), Role("helper{}", Helper, 0))

    @liveness
    def answered(self, sim):
        return "" if sim.agents[0].is_answered else "no answer"


def test_an_agent_without_timers_shows_the_timeout_at_which_it_gave_up():
    [find] = hunt(GivingUp, budget=1, jobs=1, faults=["loss"])
    assert_tells(
        [step["text"] for step in find["explanation"]["steps"]],
        "timer .*timeout.* of asker expires.* asker sends nothing",
    )
