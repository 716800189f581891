"""Checks each stop of the story of a lead's crash against the run at that moment."""

from collections import Counter

import pytest

from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.jobs import value_of
from scenarios.hierarchy.protocol.worker import Worker
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.hierarchy.screen import org_chart
from tests.support.first_story import whole_story
from tests.support.sole_crashes import SEEDS, first_story, notes_since, read
from tests.support.told_stories import check_rewinds_and_replay, start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_team_to_the_end_of_its_job(seed, monkeypatch):
    runs, finish_task = Counter(), Worker.finish_task
    stops = first_story("hierarchy", seed, "Crash a lead")
    sim, text = next(stops)
    finished, total = map(int, read(r"finished (\d+) of (\d+) tasks", text))
    crash, job, team = sim.now, root_of(sim).job, [sim.agents[sim.ids[f"w-{one}"]] for one in (1, 2, 3)]
    tasks = {task for worker in team for task in worker.tasks}
    runs.update([task for worker in team for task in worker.values])
    assert (finished, total) == (len(runs), len(tasks)) and finished

    def count_run(worker):
        runs[worker.running] += 1
        finish_task(worker)

    monkeypatch.setattr(Worker, "finish_task", count_run)
    _, text = next(stops)
    assert "so w-1 moved up and reported to root" in text and team[0].lead == 0

    _, text = next(stops)
    (results,) = read(rf"^w-1 replaced lead-1 .* got (\d+) of {total} results", text)
    assert team[0].is_acting_lead and [worker.lead for worker in team[1:]] == [team[0].id] * 2
    assert len(team[0].values) == int(results) >= finished
    assert [node.name for node in org_chart(sim).nodes[1:] if not node.is_linked] == ["lead-1"]

    _, text = next(stops)
    number = job.number
    assert text.startswith(f"Job {number} ended") and "no finished task ran again" in text
    [done] = notes_since(sim, crash, notes.JobDone)
    assert done.data.total == sum(map(value_of, job.tasks)) and {runs[task] for task in tasks} == {1}
    assert org_chart(sim).title == f"job {number} is done; root prepares job {number + 1}"
    assert org_chart(sim).nodes[0].text == f"{len(job.tasks)}/{len(job.tasks)}"


def test_the_tree_has_no_bars_of_a_job_that_is_over():
    sim = start_demo("hierarchy", 1).sim
    sim.run(until=10.5)
    assert root_of(sim).jobs.started == 2 and sim.agents[-1].values
    assert {node.progress for node in org_chart(sim).nodes[1:]} == {None}


@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 14.2s freeze lead-1", "its team had finished 3 of 9"),
        ("at 14.2s partition lead-1 > *", "so the team worked on"),
        ("at 10.2s partition lead-1 | *", "replaced lead-1 as the lead of w-2 and w-3"),
        ("at 14.2s crash lead-1; at 15s crash w-1", "replaced lead-1 as the lead of w-3"),
    ],
)
def test_other_faults_make_a_team_replace_its_lead_too(script, phrase):
    sim, text = whole_story("hierarchy", script, 40)
    successor, job = read(r"(w-\d) (?:replaced|got no heartbeats).* Job (\d) ended", text)
    assert phrase in text and "crashed" not in text
    assert [sim.names[note.agent] for note in notes_since(sim, 0, notes.TookOver)] == [successor]
    assert notes_since(sim, 0, notes.JobDone)[-1].data.job == int(job)


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("hierarchy", 1, ("crash lead-1", "crash lead-2", "restart *"))
