"""A short run is explained by a list of what happened to the agents that the invariant reads."""

import re

import pytest

from app.runs.cause_search.explainer import Explainer
from engine.tools.explanation.violations import listing, run_log, states
from engine.tools.explanation.violations.plain_text import event_lines
from engine.tools.explanation.violations.symptom import symptom_at
from swarmscope import SECOND, Agent, Message, Role, Scenario, liveness, safety
from tests.engine.tools.explanation.violations.meters import metered
from tests.engine.tools.explanation.violations.queues import Jobs
from tests.support.explanations import assert_tells, checked_report, played

pytestmark = pytest.mark.integration

LOST_READING = "at 6.005s drop reading"


def texts(steps):
    return [text for _, text in steps]


def test_the_list_has_the_irregular_change_between_the_folded_ones():
    report = checked_report(metered(LOST_READING, readings=16), "all-counted")
    assert report.summary_scope.startswith("Includes all events that changed meter, messages it ignored, and faults.")
    assert_tells(
        texts(report.summary),
        "meter receives Reading number=1 ",
        r"meter receives Reading number=5 .* last 4 → 5.* The last of 4 such events since 2\.010s$",
        r".*Reading number=6 .* is dropped by the drop fault \(needed\)",
        "meter receives Reading number=7 .* last 5 → 7; total 25 → 30$",
        r"meter receives Reading number=15 .* The last of 6 such events since 10\.010s$",
        "meter receives Reading number=16 ",
    )
    assert 0 < len(report.selected) < len(report.summary)


def test_ignored_messages_are_listed_and_routine_requests_are_not():
    history = metered("at 3.005s deliver reading in 1.5s")
    report = checked_report(history, "all-counted")
    assert_tells(texts(report.summary), "meter receives Reading number=3 .* State unchanged: last 4")
    assert_tells(texts(report.summary), r"meter receives Ping time=… from sensor, 1\d times since 1\.010s\.")
    assert not any("receives Status" in text for event, text in report.summary if event.index not in report.selected)


def test_a_message_that_only_starts_a_timer_is_listed():
    report = checked_report(played(Jobs, {}, 0, "at 4s drop finish", 20), "all-done")
    listed = [text for event, text in report.summary if event.index not in report.selected]
    assert_tells(listed, "queue receives Add job=1 .* queue sets timer “store 1”", "timer “store 1” of queue expires")


def test_a_stuck_run_has_the_final_state_of_an_agent_that_the_invariant_does_not_read():
    report = checked_report(metered(LOST_READING), "all-counted")
    assert re.findall(r"Final state of (\w+)", report.remark) == ["meter", "sensor"]


class Heartbeat(Message):
    pass


class Monitor(Agent):
    """Counts the heartbeats, and uses up its two slots without finishing."""

    def __init__(self, params):
        self.heartbeats, self.slots, self.is_done = 0, 2, False

    def on_start(self):
        self.ctx.set_timer("take", SECOND)

    def on_timer(self, name):
        self.slots -= 1
        if self.slots:
            self.on_start()

    def on_heartbeat(self, sender, heartbeat):
        self.heartbeats += 1


class Peer(Agent):
    def on_start(self):
        self.ctx.set_timer("beat", SECOND // 4 + self.rng.below(SECOND // 4))

    def on_timer(self, name):
        self.ctx.send(0, Heartbeat())
        self.on_start()


class Monitoring(Scenario):
    name = "monitoring"
    roles = (Role("monitor", Monitor, 1), Role("p{}", Peer, 4))

    @liveness
    def done(self, sim):
        """The monitor finishes."""
        return "" if sim.agents[0].is_done else "the monitor"


def test_the_heartbeats_after_a_stall_are_folded_before_they_count_against_the_limits():
    history = played(Monitoring, {}, 0, "", 60)
    assert history.sim.agents[0].heartbeats > listing.MAX_DETAILED_LINES
    report = checked_report(history, "done")
    assert report.summary_scope.startswith("Includes all events that changed monitor, and")
    assert_tells(texts(report.summary), ".*slots 2 → 1", ".*slots 1 → 0", r".*The last of \d{3} such events")


class Answer(Message):
    number: int


class Server(Agent):
    """Answers with its own id, after that many seconds."""

    def __init__(self, params):
        self.number = 0

    def on_start(self):
        self.ctx.set_timer("prepare", SECOND // 2)

    def on_timer(self, name):
        if name == "prepare":
            self.number = self.id
            self.ctx.set_timer("answer", self.id * SECOND)
        else:
            self.ctx.send(0, Answer(self.number))


class Asker(Agent):
    def __init__(self, params):
        self.answers = []

    def on_answer(self, sender, answer):
        self.answers.append(answer.number)


class Answering(Scenario):
    name = "answering"
    roles = (Role("client", Asker, 1), Role("s{}", Server, 2))

    @safety()
    def one_answer(self, sim, event, memory):
        """All answers are equal."""
        return "the answers differ" if len(set(sim.agents[0].answers)) > 1 else ""


def test_the_list_has_the_sender_of_the_violating_message():
    report = checked_report(played(Answering, {}, 0, "", 5), "one-answer")
    assert report.summary_scope.startswith("Includes all events that changed client and s2,")
    assert_tells(texts(report.summary), "timer “prepare” of s2 expires. State: number 0 → 2")


def test_a_safety_invariant_lists_the_other_agents_that_it_reads():
    report = checked_report(metered("at 2.005s drop reading", readings=4), "same-total")
    assert report.summary_scope.startswith("Includes all events that changed meter and sensor,")
    assert_tells(texts(report.summary), "meter receives Reading number=3 .* last 1 → 3")


def test_if_those_agents_change_too_often_the_list_has_the_violating_agent():
    report = checked_report(metered(LOST_READING, readings=20, is_noisy=True), "same-total")
    assert report.summary_scope.startswith("Includes all events that changed sensor,")
    assert sum("timer “read” of sensor expires. State:" in text for text in texts(report.summary)) == 20


def test_a_long_list_is_replaced_by_a_selection_and_the_details_have_all_agents():
    report = checked_report(metered(LOST_READING, readings=50, is_noisy=True), "all-counted")
    assert report.summary_scope.startswith("This is a selection from ") and len(report.summary) < 12
    assert sum("meter receives Reading" in text for text in texts(report.details)) == 49
    assert sum("timer “read” of sensor" in text for text in texts(report.details)) == 50


def test_a_list_that_lacks_the_start_of_the_run_says_so(monkeypatch):
    monkeypatch.setattr(run_log, "MAX_OVERDUE_STATE_EVENTS", 20)
    report = checked_report(metered(LOST_READING), "all-counted")
    assert_tells([report.details_scope], r"Includes all events that changed meter after [89]\.")
    assert_tells(texts(report.details), "meter receives Reading number=9 ")


def test_a_step_with_several_messages_names_the_first_and_counts_the_others():
    report = checked_report(metered(LOST_READING), "all-counted")
    assert_tells(texts(report.details), r".* sends Reading number=10 value=5 to meter \(and 2 other messages\)")


def test_there_is_only_a_selection_if_the_states_are_unknown(monkeypatch):
    monkeypatch.setattr(states, "MAX_BYTES", -1)
    report = checked_report(metered(LOST_READING), "all-counted")
    assert report.summary_scope.startswith("This is a selection from ")
    assert not any("State" in text for text in texts(report.details))


def test_the_list_has_every_fault_so_none_is_called_omitted():
    skews = "; ".join(f"at {second}s skew meter +{second}ms" for second in range(1, 6))
    report = checked_report(metered(f"{skews}; {LOST_READING}"), "all-counted")
    assert sum(text.startswith("Fault: skew") for text in texts(report.summary)) == 5
    assert "omits" not in report.remark


def test_plain_text_marks_the_selected_events_with_a_word_and_explains_it():
    assert event_lines([(9.5, "one", False), (10, "two", True)], "Includes all.") == [
        "Includes all.",
        "Start with the events marked “main”; the cause may be among the others.",
        "       9.500s  one",
        "main  10.000s  two",
    ]
    assert event_lines([(10, "two", True)], "") == ["10.000s  two"]


class Hello(Message):
    pass


class Goodbye(Message):
    pass


class Orphan(Agent):
    """Sends two messages to its parent, although it has none."""

    def __init__(self, params):
        self.parent = None

    def on_start(self):
        self.ctx.set_timer("greet", SECOND)

    def on_timer(self, name):
        self.ctx.send(self.parent, Hello())
        self.ctx.send(self.parent, Goodbye())


class Divider(Orphan):
    def on_timer(self, name):
        self.ctx.set_timer("greet", SECOND // len(self.parent or ()))


def explained_failure(agent):
    class Failing(Scenario):
        name = "failing"
        roles = (Role("child", agent, 1),)

    history = played(Failing, {}, 0, "", 2)
    return texts(Explainer(history, symptom_at(history.sim, history.sim.failures[0].event)).finish().summary)


def test_an_exception_is_told_with_its_event_and_the_state_that_the_handler_read():
    assert_tells(
        explained_failure(Divider), "timer “greet” of child expires. State unchanged: parent None. child fails: ZeroDiv"
    )


def test_a_message_to_an_invalid_id_is_told_with_the_event_that_sent_it():
    assert_tells(
        explained_failure(Orphan),
        r"timer “greet” of child expires. State unchanged: parent None. child sends \w+ to an invalid id",
        r"child's \w+ is dropped, because its receiver is not an agent. child fails: .*sent a message to None",
    )


class Sender(Agent):
    """Uses up its credits, and never gets new ones."""

    def __init__(self, params):
        self.credits, self.is_idle = 9, False

    def on_start(self):
        self.ctx.set_timer("send", SECOND)

    def on_timer(self, name):
        if self.credits:
            self.credits -= 1
            self.ctx.send(0, Heartbeat())
            self.on_start()
        else:
            self.is_idle = True


class Starving(Monitoring):
    roles = (Role("monitor", Monitor, 1), Role("sender", Sender, 1))


def test_spare_lines_show_the_last_changes_of_an_agent_that_the_invariant_does_not_read():
    report = checked_report(played(Starving, {}, 0, "", 60), "done")
    assert "late changes of other agents" in report.summary_scope
    assert_tells(texts(report.summary), ".*credits 2 → 1", ".*credits 1 → 0", ".*is_idle no → yes")
