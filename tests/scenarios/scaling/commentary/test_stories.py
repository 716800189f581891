"""The stories of a worker pool. `stop_checks.py` compares each stop with the run, and stories.txt has the wording."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.responses import MAX_STOPS
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from scenarios.scaling.commentary.stories.load import Burst, Overload
from scenarios.scaling.commentary.stories.outages import Outage
from scenarios.scaling.commentary.stories.pool import GUARANTEE
from scenarios.scaling.commentary.stories.workers import LateWorker, ReturningWorker, SilentWorker
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import arrivals, cluster, counters
from scenarios.scaling.screen import views
from tests.scenarios.scaling.commentary.stop_checks import checked, played
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, numbers_in, play_to
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw, owner_of

pytestmark = pytest.mark.integration

STORIES = [Burst, SilentWorker, ReturningWorker, LateWorker, Overload]
FAULTS_AND_REPAIRS = (
    "spike x3 for 10s",
    "spike x10 for 5s",
    "crash 1 of state:busy",
    "crash 1 of state:idle",
    "kill 2",
    "restart *",
    "byzantine 1 of state:busy slow",
    "crash coordinator",
    "partition w-1 | *",
    "heal",
    "freeze 1 of worker",
    "thaw *",
    "loss 30%",
)


def finished_stories(seed):
    """Press `N` to the end, and return the stories that have reached the guarantee."""
    driver = start_demo("scaling", seed)
    stops = checked(driver.sim, press_through(driver))
    return [type(one.story) for one in stops if one.told.is_last and one.stop.tone == "good" and one.told.total > 2]


def stops_of(script, seconds, seed=1, **params):
    return list(played(script, seconds, seed, **params)[1])


def test_n_tells_every_story():
    assert sorted(finished_stories(2), key=STORIES.index) == STORIES


@pytest.mark.slow
def test_most_seeds_reach_each_last_stop():
    finished = [story for seed in range(100, 150) for story in finished_stories(seed)]
    counts = {story.__name__: finished.count(story) for story in STORIES}
    print(counts)
    assert min(counts.values()) >= 45, counts


@pytest.mark.parametrize("seed", [1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3)]])
def test_the_story_is_the_same_after_rewinds(seed):
    check_rewinds_and_replay("scaling", seed, FAULTS_AND_REPAIRS)


def test_a_thawed_worker_has_no_task_to_redo():
    _, stops = played("at 4.05s freeze 1 of state:busy; at 9.8s thaw *", 20, seed=18268)
    story = play_to(stops, "ReturningWorker.open").story
    assert not story.task and "retry" not in story.plan


def test_a_restart_keeps_the_task_of_the_crash():
    _, stops = played("at 8s crash w-1; at 8.5s restart w-1", 40)
    task = play_to(stops, "SilentWorker.open").story.task
    assert play_to(stops, "ReturningWorker.retry").stop.note.data.task == task


@pytest.mark.parametrize(("script", "seed"), [("at 8s crash w-1", 1), ("at 10s crash w-2; at 30s restart w-2", 101)])
def test_a_run_with_a_dead_letter_is_not_reported_as_safe(script, seed):
    sim, stops = played(script, 36, seed, retries=0)
    *_, last = stops
    assert counters.LOST.value(sim) and last.told.is_last
    assert (last.stop.tone, last.stop.brief) == ("warn", GUARANTEE)


def test_the_crash_of_the_coordinator_ends_a_story():
    driver = start_demo("scaling", 1, "at 8s crash w-1; at 9s crash coordinator")
    driver.go_to_time(10 * SECOND)
    assert not isinstance(driver.sim.fault_log.stories.current, SilentWorker)


@pytest.mark.parametrize(("params", "factor"), [({}, 3), ({"arrivals": "poisson"}, 1)])
def test_the_rate_of_a_burst_includes_a_periodic_spike_only_if_it_meets_one(params, factor):
    sim, stops = played("at 6s spike x2 for 3s", 7, **params)
    assert_gives(next(stops).text, "2×", 2 * factor * sim.params.arrival_rate)


@pytest.mark.parametrize(
    "params",
    [
        {"policy": "queue-length"},
        {"policy": "budget"},
        *[
            pytest.param(params, marks=pytest.mark.slow)
            for params in (
                {"policy": "fixed"},
                {"policy": "predictive"},
                {"routing": "two-choices"},
                {"startup": 0.0, "stabilisation": 0.0},
                {"lease": 1.5},
                {"workers": 300},
            )
        ],
    ],
    ids=str,
)
def test_other_parameters_get_true_stops(params):
    script = "at 20s spike x3 for 10s; at 70s kill 1; at 90s restart *; at 110s spike x12 for 15s"
    assert len(stops_of(script, 170, **params)) > 8


def test_the_measured_rate_counts_the_tasks_that_arrived():
    driver, counts = start_demo("scaling", 1), []
    for seconds in (5.76, 9.6, 10.5):
        driver.go_to_time(round(seconds * SECOND))
        counts.append(cluster.clients(driver.sim).arrived)
    assert arrivals.measured_rate(driver.sim) == (pytest.approx((counts[1] - counts[0]) / 3.84), 3_840_000)


@pytest.mark.parametrize("size", [(76, 12), (116, 19)])
def test_the_view_marks_the_task_and_its_workers(size):
    driver = start_demo("scaling", 1, "at 36s spike x3 for 10s; at 72s crash w-1")
    driver.go_to_time(84 * SECOND)
    story, part = driver.sim.fault_log.stories.current, views.timelines(driver.sim)
    picture = draw(part, *size, DEFAULT_VIEWPORT)
    lines = text_lines(picture)
    rows = {line.split()[0]: line for line in lines if line.startswith("w-")}
    finisher = story.result.data.worker
    assert rows["w-1"].endswith(f"lost task {story.task}") and "✕" in rows["w-1"]
    assert rows[driver.sim.names[finisher]].endswith(f"finished task {story.task}")
    assert any(row.endswith("replaces w-1") for row in rows.values())
    assert re.match(r"Autoscaler: \d+% busy", lines[1])
    assert all(lines[item.y].startswith(item.key) for item in picture.items if item.key in rows)
    assert owner_of(part, f"task {story.task}") == driver.sim.ids["w-1"]


def test_only_a_full_pool_warns_that_it_will_shed_tasks():
    driver, sizes = start_demo("scaling", 1, "at 36s spike x3 for 10s"), set()
    for half_seconds in range(240):
        driver.go_to_time(half_seconds * SECOND // 2)
        if any("refuses some tasks if over 16 wait" in text for text, _ in views.timelines(driver.sim).notes):
            sizes.add(cluster.pool_size(driver.sim))
    assert sizes == {driver.sim.params.max_workers}


def test_a_full_pool_that_the_autoscaler_finds_large_enough_does_not_warn_of_shedding():
    driver, queues = start_demo("scaling", 57126, "at 121s spike x9 for 4s"), []
    for tenths in range(1210, 1280):
        driver.go_to_time(tenths * SECOND // 10)
        queues.append(cluster.count_queued(driver.sim))
        if any("refuses some tasks" in text for text, _ in views.timelines(driver.sim).notes):
            assert queues[-1] <= 16 and cluster.coordinator(driver.sim).sizer.is_capped
    assert max(queues) > 16


def test_the_tasks_sent_to_a_crashed_idle_worker_are_named():
    crash, suspicion, expiry, *_ = stops_of("at 4.088s crash w-1", 12, seed=78305)
    assert not numbers_in(crash.text) and len(expiry.stop.note.data.reclaimed) > 1
    assert numbers_in(suspicion.text) == numbers_in(expiry.text) == list(expiry.stop.note.data.reclaimed)


def test_the_story_of_a_fixed_pool_ends_with_a_warning_instead_of_a_scale_up():
    *_, last = stops_of("at 1s spike x10 for 40s", 10, policy="fixed")
    assert (last.source, last.stop.tone, last.stop.note) == ("Burst.scale_up", "warn", None) and last.told.is_last


def test_a_burst_that_sheds_tasks_tells_that_instead_of_the_hold():
    stops = stops_of("at 6s spike x20 for 5s", 90, arrivals="poisson", max_workers=5)
    sources = [one.source for one in stops]
    assert "Burst.shedding" in sources and "Burst.hold" not in sources and stops[-1].told.is_last


@pytest.mark.parametrize(
    ("fault", "story", "instance"), [("loss 30%", "LostTasks", "resend"), ("latency 500ms", "SlowNetwork", "wait")]
)
def test_a_lasting_fault_is_told_as_one_instance_and_its_rule(fault, story, instance):
    stops = stops_of(f"at 10s {fault}", 20, seed=3)
    assert [one.source for one in stops] == [f"{story}.{stage}" for stage in ("open", instance, "repetition")]


def test_lasting_loss_tells_the_ejection_of_a_live_worker_and_its_repair_tells_the_scale_up():
    _, stops = played("at 4s loss 40%; at 18s loss 0%", 40, seed=74126)
    assert isinstance(play_to(stops, "FalseRemoval.tell_removal").stop.note.data, notes.Ejected)
    assert isinstance(play_to(stops, "NetworkRepair.growth").stop.note.data, notes.Grows)


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("teams", [1, 2])
def test_a_pool_sheds_tasks_only_at_its_maximum_and_not_at_the_rate_limit(seed, teams):
    params = with_preset(find("scaling"), DEMO, {"policy": "queue-length", "max_workers": 20, "teams": teams})
    sim = launch("scaling", params, seed, "at 5s spike x8 for 20s", record=True)
    sizes = []
    sim.note_listeners.append(lambda note: isinstance(note.data, notes.Shed) and sizes.append(cluster.pool_size(sim)))
    sim.run_to(25 * SECOND)
    assert set(sizes) == {20}
    if teams == 1:  # teams have no story
        reported = [one.stop.note.data for one in sim.fault_log.stories.stops if one.stop.note]
        assert 20 in [note.workers for note in reported if isinstance(note, notes.Degraded)]


@pytest.mark.parametrize(
    ("script", "sources"),
    [
        ("at 10s freeze w-2", ["SilentWorker.suspicion", "SilentWorker.expiry", "SilentWorker.retry"]),
        ("at 10s partition w-2 > *", ["SilentWorker.expiry", "SilentWorker.retry"]),
        ("at 10s partition * > w-2", ["LateWorker.overdue", "LateWorker.removal"]),
        ("at 10s byzantine w-2 hoarder", ["LateWorker.open", "LateWorker.removal"]),
        ("at 10s partition w-1,w-2,w-3 | *", ["SilentWorker.decision"]),
        ("at 10s latency 2s coordinator - w-1", ["LateWorker.removal"]),
        ("at 10s crash coordinator; at 20s restart *", ["Outage.open", "Outage.resend", "CatchUp.open"]),
        ("at 10s loss 5%; at 10s partition clients | *; at 20s heal; at 20s loss 0%", ["CatchUp.submission"]),
        ("at 10s freeze w-2; at 12.5s thaw *", ["ReturningWorker.registration"]),
    ],
)
def test_a_fault_is_told_by_the_response_to_it_and_ends_with_the_guarantee(script, sources):
    _, stops = played(script, 65, seed=3)
    for source in sources:
        stop = play_to(stops, source).stop
        assert not source.endswith("removal") or isinstance(stop.note.data, notes.Ejected)
    assert next(one for one in stops if one.told.is_last).stop.tone == "good"


@pytest.mark.parametrize(
    "fault", ["freeze coordinator", "partition coordinator > *", "loss 100%", "crash clients", "partition clients > *"]
)
def test_an_outage_gets_its_reason_at_once(fault):
    driver = start_demo("scaling", 1, f"at 20s {fault}")
    first, *later = play_through(driver, 40)
    assert isinstance(first.story, Outage) and first.told.time == 20 * SECOND and first.told.stop.tone == "warn"
    assert not any(one.told.is_missed or one.told.stop.tone == "good" for one in later)


def test_a_burst_ends_with_the_scale_down_if_no_periodic_spike_comes_first():
    *_, last = stops_of("at 6s spike x12 for 3s", 60, arrivals="poisson")
    assert last.told.is_last and isinstance(last.stop.note.data, notes.Shrinks)


@pytest.mark.parametrize(
    "seed", [2, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (19705, 35726, 77, *range(3, 12))]]
)
def test_the_suggested_burst_is_what_makes_the_pool_grow(seed):
    driver = start_demo("scaling", seed)
    sim, stops = driver.sim, press_through(driver, "Send a burst of tasks")
    states = [(len(cluster.ready_workers(sim)), cluster.count_queued(sim)) for _ in stops]
    ready, queued = zip(*states, strict=True)
    story = sim.fault_log.stories.latest
    sizer = cluster.coordinator(sim).sizer
    stays_large = arrivals.has_periodic_spike(sim, sim.now, sizer.window.expiry_of(sim.now + sizer.interval))
    assert len(states) == MAX_STOPS or (stays_large and len(states) == MAX_STOPS - 1)
    assert not arrivals.has_periodic_spike(sim, story.start, story.end)
    assert story.first(notes.Grows).data.before == ready[0] == ready[1] == ready[2] < max(ready)
    control, control_queue = launch("scaling", with_preset(find("scaling"), DEMO, {}), seed), 0
    for time in range(max(0, story.start - views.TIMELINE_WINDOW_US), sim.now, SECOND // 2):
        control.run_to(time)
        control_queue = max(control_queue, cluster.count_queued(control))
    assert max(queued) > control_queue


def test_a_selected_task_replaces_the_task_of_the_story():
    driver = start_demo("scaling", 1, "at 8s crash w-1")
    driver.go_to_time(10 * SECOND)
    done = notes_of(driver.sim, notes.Done)[-1].data
    view = Framer(driver.sim).main_view(f"task {done.task}")
    marked = {(line.id, span.name) for line in view.parts[0].lines for span in line.stretches if span.name}
    assert marked == {(done.worker, f"task {done.task}")} and f"selected task {done.task}" in view.title


def test_the_story_of_a_slowdown_beyond_the_limit_waits_for_the_ejection():
    driver = start_demo("scaling", 19684, "at 4s slow w-1 5x")
    driver.go_to_time(25 * SECOND)
    stops = driver.sim.fault_log.stories.stops
    assert_gives(stops[0].stop.brief, "w-1", "5×", "4×")
    assert [told.is_last for told in stops].count(True) == 1
    assert any(told.stop.note and isinstance(told.stop.note.data, notes.Ejected) for told in stops)


def test_an_injected_spike_is_told_from_the_periodic_one_that_it_multiplies():
    driver = start_demo("scaling", 92731, "at 8s spike x5 for 10s")
    driver.go_to_time(12 * SECOND)
    assert numbers_in(views.timelines(driver.sim).periods[-1].words, "×") == [5, 3]


def test_the_capacity_counts_slow_and_unreachable_workers():
    driver = start_demo("scaling", 1, "at 1s byzantine w-1 slow; at 1s partition * > w-2", policy="fixed", workers=8)
    driver.go_to_time(SECOND + 1)
    assert arrivals.capacity(driver.sim) == 6 + 1 / 8


def test_the_present_utilization_is_told_from_that_of_the_last_decision():
    driver, captions = start_demo("scaling", 3, "at 10s loss 30%"), []
    for seconds in range(50, 75):
        driver.go_to_time(seconds * SECOND)
        if any("heartbeats averaged" in line.texts[0] for line in driver.sim.scenario.headlines(driver.sim)):
            captions.append(views.timelines(driver.sim).caption)
    assert captions and all(caption.startswith("Last decision: ") for caption in captions)


def test_the_picture_ends_the_attempt_of_a_frozen_worker_at_the_freeze():
    driver = start_demo("scaling", 19485, "at 14s freeze 1 of state:busy")
    *_, last = play_through(driver, 20)
    own = [attempt for attempt in last.story.attempts if attempt.worker == last.story.worker]
    assert [attempt.end for attempt in own] == [14_000_000]


@pytest.mark.parametrize(("fault", "repair", "is_told"), [("freeze", "thaw", True), ("crash", "restart", False)])
def test_the_story_says_why_a_thawed_coordinator_suspects_running_workers(fault, repair, is_told):
    driver = start_demo("scaling", 31985, f"at 5s {fault} coordinator; at 10s {repair} coordinator")
    reported = [one.told.stop.note.data for one in play_through(driver, 15) if one.told.stop.note]
    assert any(isinstance(note, notes.Suspected) for note in reported) == is_told
