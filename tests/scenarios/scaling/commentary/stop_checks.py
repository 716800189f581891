"""Compares each stop of a worker pool with the run at that moment."""

from math import ceil

from engine.base.duration import format_span
from engine.declarations.responses import MAX_STOPS
from scenarios.scaling.commentary.stories.load import Burst
from scenarios.scaling.commentary.stories.network import LostTasks, SlowNetwork
from scenarios.scaling.commentary.stories.outages import Outage
from scenarios.scaling.commentary.stories.workers import MAX_NAMES, LateWorker, SilentWorker, WorkerStory
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.screen import views
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, numbers_in
from tests.support.told_stories import play_through, start_demo

MAX_LAG_INTERVALS = 3  # of the story log, which tells one stop in each


def played(script, seconds, seed=1, **params):
    """Return the run, and its checked stops."""
    driver = start_demo("scaling", seed, script, **params)
    return driver.sim, checked(driver.sim, play_through(driver, seconds))


def checked(sim, arrivals):
    """Yield the stops of the `arrivals`, each after the checks of its stage, its note and its tone."""
    for one in checked_stops(sim, arrivals, STAGE_CHECKS):
        told, note = one.told, one.stop.note
        assert told.number <= MAX_STOPS
        lag = told.time - note.time if note and not told.is_last else 0
        if lag > MAX_LAG_INTERVALS * sim.fault_log.stories.interval:
            assert format_span(lag) in one.text, one
        if note and (check := NOTE_CHECKS.get(type(note.data))):
            check(sim, note.data, one.text)
        if one.stop.tone == "good":
            assert not counters.LOST.value(sim)
            assert all(found["holds"] is not False for found in sim.invariants() if found["kind"] == "safety")
        yield one


# The stops that report a note


def check_scale_up(sim, grows, text):
    assert_gives(text, cluster.coordinator(sim).sizer.desired)
    if len(percents := numbers_in(text, "%")) == 2:  # it has the calculation
        (busy, target), (_, workers, result) = percents, numbers_in(text)[:3]
        assert ceil(round(busy * workers / target, 6)) == result
        assert_gives(views.timelines(sim).caption, f"{busy}%", workers)


def check_hold(sim, held, text):
    assert cluster.coordinator(sim).sizer.desired == held.at > held.recommended
    assert_gives(text, held.at, held.recommended)


def check_scale_down(sim, shrinks, text):
    assert_gives(text, shrinks.before, shrinks.wanted)


def check_shedding(sim, saturated, text):
    limit = int(sim.params.shed * saturated.workers)
    assert saturated.waiting > limit
    assert_gives(text, limit, saturated.workers)


def check_ejection(sim, ejected, text):
    assert sim.ids[ejected.worker] in cluster.coordinator(sim).health.ejected
    assert_gives(text, ejected.worker)


def check_result(sim, done, text):
    assert_gives(text, sim.names[done.worker], done.task)


NOTE_CHECKS = {
    notes.Grows: check_scale_up,
    notes.Held: check_hold,
    notes.Shrinks: check_scale_down,
    notes.Degraded: check_shedding,
    notes.Ejected: check_ejection,
    notes.Done: check_result,
}


# The stops of a stage


def check_lost_work(sim, story, stop):
    if story.task and sim.lifecycle.is_down(story.worker):
        assert story.task in cluster.coordinator(sim).open
        assert_gives(stop.text, story.task)


def check_suspicion(sim, story, stop):
    plan = cluster.coordinator(sim).plans.get(story.worker)  # a short lease expires at the same check
    tasks = plan.tasks if plan else ()
    assert stop.note.data.worker == story.name and story.name in stop.text
    assert len(tasks) > MAX_NAMES or set(numbers_in(stop.text)) <= set(tasks)


def check_decision(sim, story, stop):
    assert_gives(stop.text, cluster.coordinator(sim).sizer.desired)


def check_expiry(sim, story, stop):
    assert story.worker not in cluster.coordinator(sim).records
    tasks = list(stop.note.data.reclaimed) if stop.note else []
    assert numbers_in(stop.text) == ([len(tasks)] if len(tasks) > MAX_NAMES else tasks)


def check_replacement(sim, story, stop):
    if stop.note and isinstance(stop.note.data, notes.Ready):
        decision = [one for one in notes_of(sim, notes.Reconciled) if story.name in one.data.lost][-1]
        assert sim.lifecycle.joined[sim.ids[stop.note.data.worker]] == decision.time
        assert_gives(stop.text, stop.note.data.worker, story.name)


def check_overdue_task(sim, story, stop):
    assert story.task in cluster.coordinator(sim).plans[story.worker].tasks
    assert story.task not in sim.agents[story.worker].finished
    assert_gives(stop.text, story.name, story.task)


def check_new_workers(sim, story, stop):
    assert 0 < numbers_in(stop.text)[0] <= len(cluster.ready_workers(sim))


def check_resend(sim, story, stop):
    assert_gives(stop.text, stop.note.data.task, stop.note.data.worker)


def check_idle_worker(sim, story, stop):
    worker, coordinator = sim.agents[story.worker], cluster.coordinator(sim)
    assert worker.task is None and coordinator.dispatcher.waiting
    assert story.task in coordinator.plans[worker.id].tasks and story.task in worker.finished
    assert_gives(stop.text, worker.name, story.task)
    assert_gives(next(line for line in views.timelines(sim).lines if line.id == worker.id).note, story.task)


def check_kept_task(sim, story, stop):
    [task] = numbers_in(stop.text)
    assert task in cluster.clients(sim).pending


STAGE_CHECKS = {
    (SilentWorker, "open"): check_lost_work,
    (SilentWorker, "suspicion"): check_suspicion,
    (SilentWorker, "decision"): check_decision,
    (SilentWorker, "expiry"): check_expiry,
    (WorkerStory, "replace"): check_replacement,
    (LateWorker, "overdue"): check_overdue_task,
    (Burst, "new_workers"): check_new_workers,
    (LostTasks, "resend"): check_resend,
    (SlowNetwork, "wait"): check_idle_worker,
    (Outage, "resend"): check_kept_task,
}
