"""The task timeline shows the task that the story follows."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.main_view import Lifelines
from engine.runtime.events import MESSAGE, SENT
from engine.views.framing import Framer
from scenarios.auction.protocol.messages import Renewed
from scenarios.auction.screen import lifelines
from tests.support.told_stories import play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw, owner_of

pytestmark = pytest.mark.integration

SIZES = [(76, 10), (116, 17)]


def picture(part, size):
    return draw(part, *size, DEFAULT_VIEWPORT)


def row(part, size, agent):
    name = next(line.name for line in part.lines if line.id == agent)
    return next(line for line in text_lines(picture(part, size)) if line.startswith(name))


def timelines(title, seed):
    driver = start_demo("auction", seed)
    return driver.sim, ((lifelines.task_timeline(driver.sim), one.story) for one in press_through(driver, title))


@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("seed", range(3))
def test_a_lost_task_has_its_lease_its_hand_over_and_its_bids(seed, size):
    sim, stops = timelines("Crash a busy contractor", seed)
    part, story = next(stops)
    task, crashed = story.task, story.contractor
    renewals = [
        event[SENT] for event in sim.trace.ring if isinstance(event[MESSAGE], Renewed) and event[MESSAGE].task == task
    ]
    assert list(part.leases[0].renewals) == renewals != []
    assert "wins" not in row(part, size, crashed)

    part, _ = next(stops)
    assert all(mark in row(part, size, crashed) for mark in ("░", "↯", "down; trust 50%"))

    part, _ = next(stops)
    record = sim.agents[sim.ids["m-1"]].tasks[task]
    assert part.head == f"Bids for task {task}" and f"█ task {task}" in text_lines(picture(part, size))[0]
    assert "█" in row(part, size, record.winner) and f"gets {record.price:.2f}" in row(part, size, record.winner)

    part, _ = next(stops)
    assert part.head == f"Bids for task {task}" and owner_of(part, task) in (crashed, record.winner)
    assert task in [item.key for item in picture(part, size).items]


@pytest.mark.parametrize("size", SIZES)
def test_the_marks_of_a_lease_cut_no_label_or_bar(size):
    driver = start_demo("auction", 3, "at 10s crash 1 of state:working")
    tips = 0
    for tenth in range(101, 220, 3):
        list(play_through(driver, tenth / 10))
        part = lifelines.task_timeline(driver.sim)
        plain = replace(part, leases=())
        marked, unmarked = (
            "".join(line.ljust(size[0]) for line in text_lines(picture(one, size))[2:10]) for one in (part, plain)
        )
        assert {old for new, old in zip(marked, unmarked, strict=True) if new != old} <= set(" ▁·█")
        tips += "▶" in marked
    assert tips


def test_fake_work_differs_from_real_work_with_and_without_a_story():
    sim, stops = timelines("Add a cheat", 1)
    (_, _), (_, story), (part, _) = next(stops), next(stops), next(stops)
    assert "╱" in row(part, SIZES[1], story.cheat)
    sim.apply("loss 1%")
    part = lifelines.task_timeline(sim)
    fake = {(line.id, span.name) for line in part.lines for span in line.stretches if span.state == lifelines.FAKE}
    assert type(part) is Lifelines and fake == {(story.cheat, story.task)}


def test_running_and_ended_tasks_differ():
    sim = start_demo("auction", 1).sim
    sim.run(until=10)
    spans = [(line.id, span) for line in lifelines.task_timeline(sim).lines for span in line.stretches if span.name]
    assert {span.state for _, span in spans} == {lifelines.WORKING, lifelines.FINISHED}
    assert all((span.state == lifelines.WORKING) == (span.name in sim.agents[agent].jobs) for agent, span in spans)


def stop_with(phrase, seed, script):
    """Return the run and its timeline at the first stop that has `phrase`, and the stop's story."""
    driver = start_demo("auction", seed, script)
    story = next(one.story for one in play_through(driver, 60) if phrase in one.told.stop.text)
    return driver.sim, lifelines.task_timeline(driver.sim), story


@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize(
    ("phrase", "mark"),
    [("the network lost", "trust 50%"), ("barred", "barred"), ("did not", "no reply in time")],
)
def test_a_response_to_a_faulty_network_shows_its_contractor(phrase, mark, size):
    script = "at 2s partition * > c-01" if mark == "no reply in time" else "at 10s loss 30%"
    _, part, story = stop_with(phrase, 5, script)
    contractor = story.subject.leases[0].holder if mark == "barred" else story.contractor
    assert part.task == story.task != "" and mark in row(part, size, contractor)


def test_a_cut_off_manager_is_shown_without_its_lease():
    sim, part, _ = stop_with("stopped awarding", 5, "at 5s partition m-1 | *")
    assert "no lease, so no awards" in row(part, SIZES[1], sim.ids["m-1"])


@pytest.mark.parametrize("size", SIZES)
def test_an_election_shows_the_witness_the_silence_and_the_votes(size):
    sim, part, story = stop_with("took over", 1, "at 10s crash m-1")
    standby, witness = sim.ids["s-1"], sim.ids["w-1"]
    assert all(mark in row(part, size, standby) for mark in ("♥", "?", "won term 2"))
    assert all(mark in row(part, size, witness) for mark in ("♥", "▲", "voted for s-1"))
    beats = [span.start for line in part.lines for span in line.stretches if span.state == lifelines.HEARTBEAT]
    assert max(beats) < story.start + 100_000 and not part.head


def test_a_refusal_agrees_with_the_row_of_its_contractor():
    driver, reasons = start_demo("auction", 19702, "at 1s crash c-05"), set()
    for tenth in range(20, 200, 3):
        driver.go_to_time(tenth * 100_000)
        for line in lifelines.task_timeline(driver.sim).lines:
            reason, _, task = line.note.partition(" t-")
            reasons.add(reason)
            assert reason != "refused, was doing" or f"t-{task}" in [span.name for span in line.stretches]
    assert {one for one in reasons if "refused," in one} == {"refused, was doing", "refused, had another bid"}


@pytest.mark.parametrize("key", ["t-04", "task t-04"])
def test_a_selected_task_replaces_the_task_of_the_story(key):
    sim, part, story = stop_with("crashed while", 19702, "at 9s crash 1 of state:working")
    view, record = Framer(sim).main_view(key), sim.agents[sim.ids["m-1"]].tasks["t-04"]
    assert part.task == story.task != "t-04" and "selected task t-04" in view.title
    assert view.parts[0].head == "Bids for task t-04"
    assert all(mark in row(view.parts[0], SIZES[1], record.winner) for mark in ("█", f"gets {record.price:.2f}"))
    assert Framer(sim).main_view("task t-99").parts[0].task == story.task
