"""Checks each stop of the scaling stories, and the marks in the main view, against the run at that moment."""

import re
from math import ceil

import pytest

from engine.base.duration import SECOND
from engine.declarations.responses import MAX_STOPS
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from scenarios.scaling.commentary.stories.load import Burst, Overload
from scenarios.scaling.commentary.stories.network import FalseRemoval, LostTasks, NetworkRepair, SlowNetwork
from scenarios.scaling.commentary.stories.outages import Outage
from scenarios.scaling.commentary.stories.workers import LateWorker, ReturningWorker, SilentWorker
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import arrivals, cluster, counters
from scenarios.scaling.screen import views
from tests.support.stop_rules import broken_rules
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw, owner_of

pytestmark = pytest.mark.integration

MAX_LAG_INTERVALS = 3  # of the story log, which tells one stop in each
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


def latest(sim, kind, test=bool):
    return next(note for note in reversed(sim.trace.notes) if isinstance(note.data, kind) and test(note.data))


def check_claims(sim, text):
    """Compare each claim in `text` with the run. Return the number of claims."""
    coordinator, claims = cluster.coordinator(sim), []

    def claim(pattern):
        found = re.search(pattern, text)
        claims.append(found)
        return found

    if found := claim(r"silence, (w-\d+) .*kept tasks? ([\d, and]+) in case"):
        assert set(map(int, re.findall(r"\d+", found[2]))) <= set(coordinator.plans[sim.ids[found[1]]].tasks)
    if claim("removes surplus workers"):
        assert len(cluster.ready_workers(sim)) > coordinator.sizer.desired
    if found := claim(r"scaled up to (\d+):.* ([\d.]+)% × (\d+) workers? ÷ target (\d+)% rounds up to (\d+)"):
        assert ceil(round(float(found[2]) * int(found[3]) / int(found[4]), 6)) == int(found[5])
        assert int(found[1]) == coordinator.sizer.desired
        assert f"{found[2]}% busy × {found[3]} worker" in views.timelines(sim).caption
    if found := claim(r"(w-\d+) idled while tasks were queued, because its result of task (\d+)"):
        worker = sim.agents[sim.ids[found[1]]]
        assert worker.task is None and coordinator.dispatcher.waiting
        assert int(found[2]) in coordinator.plans[worker.id].tasks and int(found[2]) in worker.finished
        assert next(line for line in views.timelines(sim).lines if line.id == worker.id).note.endswith(found[2])
    if found := claim(r"resent task (\d+) to (w-\d+), because its (assignment|result) was lost"):
        assert (int(found[1]) in sim.agents[sim.ids[found[2]]].finished) == (found[3] == "result")
    if found := claim(r"autoscaler chose (\d+) worker"):
        assert int(found[1]) == coordinator.sizer.desired
    if found := claim(r"Task (\d+) became overdue, because (w-\d+) had not (received|finished) it"):
        assert (int(found[1]) in sim.agents[sim.ids[found[2]]].held) == (found[3] == "finished")
    if found := claim(r"(\d+) new workers? became ready (after|during)"):
        story = sim.fault_log.stories.latest
        assert int(found[1]) <= len(cluster.ready_workers(sim)) and (found[2] == "during") == (sim.now <= story.end + 1)
    if found := claim(r"kept (\d+) workers? although it needed (\d+)"):
        assert coordinator.sizer.desired == int(found[1]) > int(found[2])
    if found := claim(r"caled down from (\d+) to (\d+)"):
        assert latest(sim, notes.Shrinks, lambda note: (note.before, note.wanted) == (int(found[1]), int(found[2])))
    if found := claim(r"over (\d+) were queued, and the pool had a limit of (\d+)"):
        saturated = latest(sim, notes.Degraded).data
        assert saturated.workers == int(found[2]) and saturated.waiting > int(found[1])
    if found := claim(r"(w-\d+) crashed, losing the work on task (\d+)"):
        assert int(found[2]) in coordinator.open
    if found := claim(r"(?:suspected|of silence,) (w-\d+)"):
        assert latest(sim, notes.Suspected, lambda note: note.worker == found[1])
    if found := claim(r"declared (?:the live )?(w-\d+) dead and took back tasks? (\d+)"):
        assert int(found[2]) in latest(sim, notes.Dead, lambda note: note.worker == found[1]).data.reclaimed
    if found := claim(r"(w-\d+) retried task (\d+)"):
        assert latest(sim, notes.Done, lambda note: note.task == int(found[2])).data.worker == sim.ids[found[1]]
    if found := claim(r"(w-\d+) replaced (w-\d+)"):
        assert (
            sim.lifecycle.joined[sim.ids[found[1]]] == latest(sim, notes.Reconciled, lambda n: found[2] in n.lost).time
        )
    if found := claim(r"ejected (?:the live )?(w-\d+)"):
        assert sim.ids[found[1]] in coordinator.health.ejected
    if found := claim(r"clients kept task (\d+)"):
        assert int(found[1]) in cluster.clients(sim).pending
    if claim("[Nn]o accepted task was lost"):
        assert not counters.LOST.value(sim)
        assert all(one["holds"] is not False for one in sim.invariants() if one["kind"] == "safety")
    return sum(map(bool, claims))


def check_stop(sim, told):
    """Check the rules of all stops, and that the stop has the time of its note. Return the number of its claims."""
    assert broken_rules(told.stop, is_main_demo=True) == [], told.stop
    if told.stop.note and not told.is_last:
        assert told.time - told.stop.note.time <= MAX_LAG_INTERVALS * sim.fault_log.stories.interval, told.stop
    return check_claims(sim, told.stop.text)


def finished_stories(seed):
    """Press `N` to the end, and return the stories that have reached the guarantee."""
    driver, finished, claims = start_demo("scaling", seed), [], 0
    for told, story, offer in press_through(driver):
        assert told.number == story.stops <= MAX_STOPS and len(offer) <= 26
        claims += check_stop(driver.sim, told)
        if told.is_last and told.stop.tone == "good" and told.total > 2:
            finished.append(type(story))
    assert claims >= 2 * len(finished)
    return finished


def stops_of(script, seconds, seed=1, **params):
    driver, texts = start_demo("scaling", seed, script, **params), []
    for arrival in play_through(driver, seconds):
        check_stop(driver.sim, arrival.told)
        texts.append(arrival.told.stop.text)
    return texts


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_n_tells_every_story(seed):
    assert sorted(finished_stories(seed), key=STORIES.index) == STORIES


@pytest.mark.slow
def test_most_seeds_reach_each_last_stop():
    finished = [story for seed in range(100, 150) for story in finished_stories(seed)]
    counts = {story.__name__: finished.count(story) for story in STORIES}
    print(counts)
    assert min(counts.values()) >= 45, counts


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_story_is_the_same_after_rewinds(seed):
    check_rewinds_and_replay("scaling", seed, FAULTS_AND_REPAIRS)


def test_a_thawed_worker_is_not_said_to_redo_its_task():
    story = " ".join(stops_of("at 4.05s freeze 1 of state:busy; at 9.8s thaw *", 20, seed=18268))
    assert "came back" in story and not re.search(rf"{story.split()[0]} retried|crash|restart", story)


def test_a_restart_keeps_the_task_of_the_crash():
    crash, *_, retry, _ = stops_of("at 8s crash w-1; at 8.5s restart w-1", 40)
    task = re.search(r"task (\d+)", crash)[1]
    assert f"retried task {task} " in retry


def test_a_task_without_retries_is_not_reported_as_safe():
    *_, outcome = stops_of("at 8s crash w-1", 40, retries=0)
    assert "dead-lettered" in outcome and "No accepted task was lost" not in outcome


def test_the_crash_of_the_coordinator_ends_a_story():
    driver = start_demo("scaling", 1, "at 8s crash w-1; at 9s crash coordinator")
    driver.go_to_time(10 * SECOND)
    assert not isinstance(driver.sim.fault_log.stories.current, SilentWorker)


def test_a_burst_names_a_periodic_spike_only_if_it_meets_one():
    assert "periodic spike" in stops_of("at 6s spike x1.2 for 3s", 7)[0]
    assert not any("periodic" in text for text in stops_of("at 6s spike x3 for 10s", 70, arrivals="poisson"))


@pytest.mark.parametrize(
    "params",
    [{"policy": policy} for policy in ("fixed", "queue-length", "predictive", "budget")]
    + [{"routing": "two-choices"}, {"startup": 0.0, "stabilisation": 0.0}, {"lease": 1.5}, {"workers": 300}],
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
    finisher = latest(driver.sim, notes.Done, lambda note: note.task == story.task).data.worker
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
    assert "task" not in crash and "tasks 11, 13 and 15" in suspicion and "tasks 11, 13 and 15" in expiry


def test_the_story_of_a_fixed_pool_ends_with_the_rule_that_keeps_its_queue():
    driver = start_demo("scaling", 1, "at 1s spike x10 for 40s", policy="fixed")
    *_, last = play_through(driver, 10)
    assert last.told.is_last and last.told.stop.tone == "warn" and "fixed policy" in last.told.stop.text


def test_a_burst_that_sheds_tasks_says_so_at_the_time_and_at_its_end():
    driver = start_demo("scaling", 1, "at 6s spike x20 for 5s", arrivals="poisson", max_workers=5)
    stops = [arrival.told.stop for arrival in play_through(driver, 90)]
    assert isinstance(driver.sim.fault_log.stories.latest, Burst) and len(stops) <= MAX_STOPS
    assert any(stop.note and isinstance(stop.note.data, notes.Degraded) for stop in stops)
    assert "shed" in stops[-1].text


@pytest.mark.parametrize(("fault", "story"), [("loss 30%", LostTasks), ("latency 500ms", SlowNetwork)])
def test_a_lasting_fault_is_told_as_one_instance_and_its_rule(fault, story):
    driver = start_demo("scaling", 3, f"at 10s {fault}")
    stops = [(one, check_stop(driver.sim, one.told)) for one in play_through(driver, 20)]
    assert [(type(one.story), claims) for one, claims in stops] == [(story, 0), (story, 1), (story, 0)]
    last, _ = stops[-1]
    assert last.told.is_last


def test_lasting_loss_tells_the_ejection_of_a_live_worker_and_its_repair_tells_the_scale_up():
    driver = start_demo("scaling", 74126, "at 4s loss 40%; at 18s loss 0%")
    noted = []
    for told, story, _ in play_through(driver, 40):
        check_stop(driver.sim, told)
        noted.append((type(story), told.stop.note and type(told.stop.note.data)))
    assert noted.index((FalseRemoval, notes.Ejected)) < noted.index((NetworkRepair, notes.Grows))


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("teams", [1, 2])
def test_a_pool_sheds_tasks_only_at_its_maximum_and_not_at_the_rate_limit(seed, teams):
    params = with_preset(find("scaling"), DEMO, {"policy": "queue-length", "max_workers": 20, "teams": teams})
    sim = launch("scaling", params, seed, "at 5s spike x8 for 20s", record=True)
    sizes = []
    sim.note_listeners.append(lambda note: isinstance(note.data, notes.Shed) and sizes.append(cluster.pool_size(sim)))
    sim.run_to(25 * SECOND)
    assert set(sizes) == {20}
    if teams == 1:  # teams have no story
        assert any("a limit of 20 workers" in one.stop.text for one in sim.fault_log.stories.stops)


@pytest.mark.parametrize(
    ("script", "phrases"),
    [
        ("at 10s freeze w-2", ["froze", "Suspected", "declared w-2 dead", "side effects can occur twice"]),
        ("at 10s partition w-2 > *", ["declared the live w-2 dead", "retried task"]),
        ("at 10s partition * > w-2", ["stopped receiving tasks", "had not received it", "ejected w-2"]),
        ("at 10s byzantine w-2 hoarder", ["began to hoard", "ejected w-2"]),
        ("at 10s partition w-1,w-2,w-3 | *", ["sees only heartbeats"]),
        ("at 10s latency 2s coordinator - w-1", ["ejected w-1", "4× as long"]),
        ("at 10s crash coordinator; at 20s restart *", ["no standby", "clients kept task", "are on disk"]),
        ("at 10s loss 5%; at 10s partition clients | *; at 20s heal; at 20s loss 0%", ["held-up tasks arrived"]),
        ("at 10s freeze w-2; at 12.5s thaw *", ["renewed its lease in time"]),
    ],
)
def test_a_fault_is_told_by_the_response_to_it(script, phrases):
    stops = stops_of(script, 65, seed=3)
    assert [phrase for phrase in phrases if phrase not in " ".join(stops)] == [], stops
    assert "counted twice" in stops[-1]


@pytest.mark.parametrize(
    "fault", ["freeze coordinator", "partition coordinator > *", "loss 100%", "crash clients", "partition clients > *"]
)
def test_an_outage_gets_its_reason_at_once(fault):
    driver = start_demo("scaling", 1, f"at 20s {fault}")
    first, *later = play_through(driver, 40)
    assert isinstance(first.story, Outage) and first.told.time == 20 * SECOND and first.told.stop.tone == "warn"
    assert not any(one.told.is_missed or one.told.stop.tone == "good" for one in later)


def test_a_burst_ends_with_the_scale_down_if_no_periodic_spike_comes_first():
    last = stops_of("at 6s spike x12 for 3s", 60, arrivals="poisson")[-1]
    assert "caled down from" in last


@pytest.mark.parametrize(
    "seed", [2, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (19705, 35726, 77, *range(3, 12))]]
)
def test_the_suggested_burst_is_what_makes_the_pool_grow(seed):
    driver = start_demo("scaling", seed)
    sim, stops = driver.sim, press_through(driver, "Send a burst of tasks")
    states = [(len(cluster.ready_workers(sim)), cluster.count_queued(sim)) for _ in stops]
    ready, queued = zip(*states, strict=True)
    story = sim.fault_log.stories.latest
    assert len(states) == MAX_STOPS and not arrivals.has_periodic_spike(sim, story.start, story.end)
    assert story.first(notes.Grows).data.before == ready[0] == ready[1] == ready[2] < max(ready)
    control, control_queue = launch("scaling", with_preset(find("scaling"), DEMO, {}), seed), 0
    for time in range(max(0, story.start - views.TIMELINE_WINDOW_US), sim.now, SECOND // 2):
        control.run_to(time)
        control_queue = max(control_queue, cluster.count_queued(control))
    assert max(queued) > control_queue


def test_a_selected_task_replaces_the_task_of_the_story():
    driver = start_demo("scaling", 1, "at 8s crash w-1")
    driver.go_to_time(10 * SECOND)
    done = latest(driver.sim, notes.Done).data
    view = Framer(driver.sim).main_view(f"task {done.task}")
    marked = {(line.id, span.name) for line in view.parts[0].lines for span in line.stretches if span.name}
    assert marked == {(done.worker, f"task {done.task}")} and f"selected task {done.task}" in view.title


def test_a_conclusion_considers_the_dead_letters_of_the_whole_run():
    *_, outcome = stops_of("at 10s crash w-2; at 30s restart w-2", 36, seed=101, retries=0)
    assert "dead-lettered" in outcome and "was lost" not in outcome


def test_the_story_of_a_slowdown_beyond_the_limit_waits_for_the_ejection():
    driver = start_demo("scaling", 19684, "at 4s slow w-1 5x")
    driver.go_to_time(25 * SECOND)
    stops = driver.sim.fault_log.stories.stops
    assert "4×" in stops[0].stop.brief
    assert [told.is_last for told in stops].count(True) == 1
    assert any(told.stop.note and isinstance(told.stop.note.data, notes.Ejected) for told in stops)


def test_an_injected_spike_is_told_from_the_periodic_one_that_it_multiplies():
    driver = start_demo("scaling", 92731, "at 8s spike x5 for 10s")
    driver.go_to_time(12 * SECOND)
    assert views.timelines(driver.sim).periods[-1].words == "injected 5× on top of 3×"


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


@pytest.mark.integration
@pytest.mark.parametrize(("fault", "repair", "is_told"), [("freeze", "thaw", True), ("crash", "restart", False)])
def test_the_story_says_why_a_thawed_coordinator_suspects_running_workers(fault, repair, is_told):
    driver = start_demo("scaling", 31985, f"at 5s {fault} coordinator; at 10s {repair} coordinator")
    reported = [one.told.stop.note.data for one in play_through(driver, 15) if one.told.stop.note]
    assert any(isinstance(note, notes.Suspected) for note in reported) == is_told
