"""The default main view's sequence diagram, as it is drawn: repeats, work, and agents that have left."""

import re

import pytest

from engine.declarations.describe import kind_of
from engine.runtime.events import KIND, MESSAGE
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from engine.views.messages.traffic import FATES
from engine.views.parts.default_diagram import default_diagram
from scenarios.launch import launch
from swarmscope import SECOND, Agent, Message, Role, Scenario
from widgets.main_view.layout import compose


class Poll(Message):
    pass


class Job(Message):
    number: int  # 0 if there is none


class Done(Message):
    pass


class Queue(Agent):
    """Has a job for the 40th poll."""

    def __init__(self, params):
        self.polls = 0

    def answer(self):
        self.polls += 1
        return Job(int(self.polls == 40))

    def on_poll(self, sender, poll):
        self.ctx.send(sender, self.answer())

    def on_request(self, sender, poll, request):
        self.ctx.reply(request, self.answer())


class Poller(Agent):
    def on_start(self):
        self.ctx.set_timer("poll", SECOND + self.rng.below(SECOND // 2))

    def on_timer(self, name):
        self.ctx.send(0, Poll())
        self.on_start()

    def on_job(self, sender, job):
        pass


class Requester(Poller):
    def on_timer(self, name):
        self.ctx.request(0, Poll(), timeout=SECOND)
        self.on_start()

    def on_reply(self, *reply):
        pass


class BusyPoller(Poller):
    def on_timer(self, name):
        self.ctx.send(0, Poll())

    def on_job(self, sender, job):
        self.ctx.send(0, Poll())


class Parent(Agent):
    def on_start(self):
        self.ctx.spawn("child")

    def on_done(self, sender, done):
        self.on_start()


class Child(Agent):
    def on_start(self):
        self.ctx.set_timer("reminder", SECOND)
        self.ctx.work("tool", 4 * SECOND)

    def on_timer(self, name):
        if name == "tool":
            self.ctx.send(0, Done())
            self.ctx.retire()


class Spawning(Scenario):
    """A parent starts one child after another."""

    name, title = "spawning", "Spawning"
    roles = (Role("parent", Parent, 1), Role("child{}", Child, 0))


def polling(poller=Poller):
    class Polling(Scenario):
        """Two agents poll a queue."""

        name, title = "polling", "Polling"
        roles = (Role("queue", Queue, 1), Role("p{}", poller, 2))

    return Polling


def run(scenario, until, script="", seed=1):
    sim = launch(scenario, {}, seed, script, record=True)
    sim.run(until=until)
    return sim


def drawn(sim, width=200, height=16):
    view = Framer(sim).main_view(inputs=FrameInputs(main_view_size=(width, height)))
    return ["".join([text for text, _ in line]) for line in compose(view.parts, width, height).lines]


def lane(lines, name):
    return next((line for line in lines if line[3:].startswith(f"{name} ")), None)


def counts(diagram):
    """Return how many messages each drawn one stands for."""
    folded = {number: count for fold in diagram.folds for number, count in fold.counts}
    return [(passage, folded.get(passage.number, 1)) for passage in diagram.passages]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("poller", [Poller, Requester, BusyPoller])
@pytest.mark.parametrize("script", ["", "at 3s loss 20%\nat 5s loss 0%", "at 4s crash queue\nat 9s restart queue"])
def test_folded_polling_accounts_for_every_message_with_its_outcome(poller, script, seed):
    sim = run(polling(poller), 20, script, seed)
    diagram = default_diagram(sim)
    ended = [(kind_of(event[MESSAGE]), FATES[event[KIND]]) for event in sim.trace.ring if event[KIND] in FATES]
    shown = [(one.kind, one.fate) for one, count in counts(diagram) if one.index for _ in range(count)]
    assert sorted(shown) == sorted(ended)
    assert diagram.folds


def test_the_drawn_counts_add_up_to_the_polls_of_the_run():
    sim = run(polling(), 20)
    labels = drawn(sim)[1]
    polls = sum([int(count or 1) for count in re.findall(r"Poll(?: ×(\d+))?", labels)])
    assert "×" in labels and polls == sim.agents[0].polls


@pytest.mark.parametrize("poller", [Poller, Requester])
def test_an_exchange_with_another_reply_is_drawn_alone_and_no_fold_spans_it(poller):
    sim = run(polling(poller), 90)
    diagram = default_diagram(sim)
    bodies = {one.number: sim.trace.event(one.index).message for one in diagram.passages if one.index}
    [(job, count)] = [(one, count) for one, count in counts(diagram) if bodies.get(one.number) == Job(1)]
    assert count == 1
    assert [count for one, count in counts(diagram) if one.index == job.cause] == [1]
    assert [(fold.end < job.sent, fold.start > job.sent) for fold in diagram.folds] == [(True, False), (False, True)]


@pytest.mark.integration(everywhere=True)
def test_the_count_of_a_long_fold_is_true_for_the_period_that_it_names():
    sim = run(polling(), 700)
    [fold] = default_diagram(sim).folds
    polls = [event for event in sim.trace.events() if event.message == Poll() and fold.start <= event.sent <= fold.end]
    assert fold.start > 300 * SECOND and sum(dict(fold.counts).values()) == 2 * len(polls)


def test_no_fold_spans_a_fault():
    diagram = default_diagram(run(polling(), 20, "at 10s latency 5ms"))
    assert [fold.start >= 10 * SECOND for fold in diagram.folds] == [False, True]
    assert diagram.folds[0].end < 10.2 * SECOND


def test_a_traced_message_is_not_folded():
    sim = run(polling(), 20)
    hidden = [event.number for event in sim.trace.events() if event.is_message][20]
    assert hidden not in [one.number for one in default_diagram(sim).passages]
    assert hidden in [one.number for one in default_diagram(sim, {hidden}).passages]


def test_work_in_progress_is_a_bar_up_to_now():
    line = lane(drawn(run(Spawning, 2.5)), "child2")
    assert "▇tool (2.5s so far)▇" in line and line.rstrip().endswith("▇")


def test_finished_work_is_a_bar_up_to_its_result_and_a_timer_is_not():
    sim = run(Spawning, 6)
    assert re.search(r"▇+tool \(4s\)▇+●", lane(drawn(sim), "child2"))
    assert [span.label for span in default_diagram(sim).work] == ["tool", "tool"]


def test_a_crash_ends_a_bar():
    [span] = default_diagram(run(Spawning, 6, "at 3s crash child2")).work
    assert (span.start, span.end, span.is_done) == (0, 3 * SECOND, False)


@pytest.mark.parametrize("width", [79, 119, 199])
def test_an_agent_that_has_left_has_a_lane_exactly_while_it_has_something_in_view(width):
    sim = run(Spawning, 90)
    lines = drawn(sim, width, 20)
    departed = [line for line in lines if line.startswith(" ▽ ")]
    assert 2 <= len(departed) < len(sim.lifecycle.left)
    assert all("●" in line or "▇" in line for line in departed)
    assert all("▇●" in line for line in departed[1:] if "●" in line)
    assert sum([line.count("●") for line in departed]) == lines[1].count("Done") == lane(lines, "parent").count("▶")
    assert departed[-1].split()[1] == sim.names[max(sim.lifecycle.left)]


def test_more_agents_that_have_left_than_rows_share_a_lane():
    lines = drawn(run(Spawning, 90), 199, 8)
    assert sum([line.count("●") for line in lines[2:]]) == lines[1].count("Done") > 5
    assert any(line.startswith(" ⋯ ") for line in lines)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("scenario", [Spawning, polling()])
def test_drawing_changes_no_run_and_a_rewound_run_looks_the_same(scenario):
    sim = run(scenario, 13)
    checkpoint, picture = sim.checkpoint(), drawn(sim)
    sim.run(until=30)
    unwatched = launch(scenario, {}, 1)
    unwatched.run(until=30)
    assert sim.digest == unwatched.digest
    sim.restore(checkpoint)
    assert drawn(sim) == picture


def test_a_small_pane_has_the_attributes_below_the_lanes():
    sim = run(polling(), 10)
    assert any(line.split() == ["queue", "polls", str(sim.agents[0].polls)] for line in drawn(sim, 79, 10))
