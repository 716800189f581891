"""`W` measures the harm in the status line with and without each fault, and names only those that it needs."""

from statistics import median

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.questions.searches import search_for_harm
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from tests.support.guilty_faults import demo_with, finished_search, history_of, warnings_of
from tests.support.headlines import headline
from tests.support.suggested_faults import (
    FEATURED,
    INNOCENT,
    Score,
    follow_suggestions,
    watch_innocent_fault,
)

pytestmark = pytest.mark.integration

SAMPLED = {"mining": "sampled"}


def search_at(history, *, has_control=True):
    """Return the status line and its search. Without a control, the line has only what the run itself shows."""
    line, controls = headline(history.sim, is_playing=True), None
    if has_control:
        controls = ControlRuns(history)
        while not controls.catch_up(1):
            pass
        line = headline(history.sim, is_playing=True, verdict=controls.verdict())
    return line.texts[0], search_for_harm(history, line, controls)


def ask(name, seed, script, until, params=None, *, has_control=True):
    """Return the status line, the commands that the answer names, and the answer."""
    line, search = search_at(history_of(name, seed, script.split("; "), until, params), has_control=has_control)
    for _ in search.steps():
        pass
    return line, [str(fault.command) for fault in search.causes], " ".join(search.answer)


@pytest.mark.parametrize(
    ("seed", "script", "until", "status"),
    [
        (14302, "at 33s partition 50% | 50%; at 95s heal", 135, "a reorg of 6 blocks"),
        (14318, "at 43.6s partition 50% | 50%", 93.6, "branch"),
        (14311, "at 31.7s partition 50% | 50%", 81.7, "branch"),
    ],
    ids=["a later fork is routine", "a rival block is luck", "the fork precedes the fault"],
)
def test_a_long_fork_gets_the_partition(seed, script, until, status):
    line, named, answer = ask("pow", seed, script, until, SAMPLED)
    assert status in line and named == ["partition 50% | 50%"]
    assert "Without it, the longest fork" in answer


def test_the_numbers_are_those_of_plain_runs_with_and_without_the_fault():
    script = ["at 10s partition a-01,a-02,a-03,a-04 | *"]
    done = []
    for commands in (script, []):
        sim = demo_with("gossip", 1, commands)
        sim.run_to(10 * SECOND - 1)
        before = work_of(sim).done
        sim.run_to(25 * SECOND)
        done.append(work_of(sim).done - before)
    _, _, answer = ask("gossip", 1, script[0], 25)
    assert f"Without it: {done[1]} updates received from t=10s to t=25s, instead of {done[0]}." in answer


def test_a_repaired_fault_is_named_beside_an_active_one_and_an_innocent_one_is_not():
    script = "at 9s duplicate 10%; at 10s crash c-*; at 16s restart c-*; at 17.4s crash m-1"
    _, named, answer = ask("auction", 1, script, 24)
    assert named == ["crash c-*", "crash m-1"]
    assert "from t=10s to t=16s" in answer and "since t=17.4s" in answer


def test_two_faults_of_which_each_is_enough_are_both_named():
    _, named, answer = ask("pbft", 1, "at 3s crash r0,r1; at 3s loss 100%; at 3.1s duplicate 10%", 9)
    assert named == ["crash r0,r1", "loss 100%"] and "Each alone is enough" in answer


def test_the_answer_ends_with_the_harm_without_the_cause():
    _, _, answer = ask("pbft", 1, "at 3s crash r0", 8)
    assert answer.startswith("Cause: the crash of r0, since t=3s. Without it, the longest pause in requests")
    assert answer.endswith(" s (not counting idle time).")  # the status line counts from the last reply
    assert answer.count(". ") == 1


def test_the_answer_names_a_delay_as_the_status_line_does():
    line, named, answer = ask("auction", 102, "at 10s latency 200ms", 18)
    assert named == ["latency 200ms"] and "mean wait to start" in line and "the mean wait to start" in answer


def test_a_harm_before_a_warning_about_one_event_gets_its_cause():
    script = (
        "at 5.5s announce leader; at 5.5s crash state:working; at 7.7s restart *; at 12.7s crash leader; "
        "at 21.9s restart m-1; at 26.9s byzantine c-01,c-02 defaulter" + "; at 26.9s announce leader" * 4
    )
    assert "byzantine c-01,c-02 defaulter" in ask("auction", 15103, script, 43.3)[1]


def test_a_short_fork_in_the_status_line_gets_the_cause_of_the_harm_in_metrics():
    script = "at 31s partition miner-[1-4] | *; at 133s heal; at 150s latency 10s"
    assert ask("pow", 15105, script, 202)[1] == ["latency 10s"]


def test_a_gap_that_other_seeds_close_sooner_is_measured_where_it_was_largest():
    assert ask("scaling", 15127, "at 8s loss 45%; at 20s loss 0%", 28)[1] == ["loss 45%"]


def test_a_replay_that_keeps_another_fault_says_so():
    script = "at 22s freeze miner-[1-5]; at 30s skew miner-7 +500ms; at 40s pay miner-6 miner-1 9"
    _, named, answer = ask("pow", 15131, script, 83)
    assert named == ["freeze miner-[1-5]"] and "Without it, but with the other faults: 4 blocks" in answer


@pytest.mark.parametrize(
    ("name", "script", "until", "status"),
    [("pbft", "at 3s crash r0,r1", 9, "no request answered"), ("scaling", "at 10s spike x10 for 40s", 25, "sheds")],
    ids=["outage", "backlog"],
)
def test_a_harm_is_explained_without_a_control_run(name, script, until, status):
    line, named, _ = ask(name, 1, script, until, has_control=False)
    assert status in line and named == [script.partition("s ")[2]]


def test_a_warning_about_the_present_is_not_blamed_on_an_earlier_fault():
    script = "at 10s crash c-02,c-03; at 12.2s restart c-02,c-03; at 40s crash c-01,c-04,c-05"
    history = history_of("auction", 4, script.split("; "), 41)
    _, search = search_at(history, has_control=False)
    for _ in search.steps():
        pass
    assert [str(fault.command) for fault in search.causes] == ["crash c-01,c-04,c-05"]


def test_a_fork_that_other_seeds_have_without_the_fault_is_not_blamed_on_it():
    history = history_of("pow", 1, ["at 20s duplicate 10%"], 20, SAMPLED | {"latency": 3.0})
    while (work_of(history.sim).fork_length or 0) < 3 or not search_at(history, has_control=False)[1]:
        history.advance(history.sim.now + SECOND, 10_000)
    _, search = search_at(history, has_control=False)
    for _ in search.steps():
        pass
    assert search.causes == [] and search.answer[0].startswith(("With other seeds", "The run is no better without"))


def test_a_reorg_after_a_heal_gets_the_cause_of_its_fork():
    history = history_of("pow", 4, ["at 20s partition 50% | 50%", "at 70s heal"], 80, SAMPLED)
    note, line = next(pair for pair in warnings_of(history.sim, 70) if "depth 4" in pair[1].text)
    answer = finished_search(history, note, line).answer[0]
    assert answer.startswith("Cause: the partition") and "from t=20s to t=70s. Without it, the longest fork" in answer


def test_a_fault_that_is_too_old_to_replay_is_reported_as_not_tested(monkeypatch):
    monkeypatch.setattr("app.runs.cause_search.replays.MAX_EVENTS", 90)
    _, named, answer = ask("pbft", 1, "at 3s crash r0", 8)
    assert named == [] and answer.startswith("The cause is unknown. Not tested: 1 fault")


def test_the_search_leaves_the_run_as_it_was_and_ignores_what_it_does_meanwhile():
    history = history_of("pbft", 1, ["at 3s crash r0"], 8)
    _, search = search_at(history)
    before = history.position, history.sim.digest, list(history.tree.saved), list(history.branch.given)
    for _ in search.steps():
        pass
    assert (history.position, history.sim.digest, list(history.tree.saved), list(history.branch.given)) == before
    _, later = search_at(history)
    history.advance(9 * SECOND, 10_000)
    for _ in later.steps():
        pass
    assert later.answer == search.answer


def assert_meets_targets(score):
    report = f"{dict(score.counts)}, median {median(score.cpu_seconds):.2f} CPU seconds\n" + "\n".join(score.mistakes)
    print(report)
    assert score.counts["guilty"] >= 0.95 * score.counts["harms"] > 0, report
    assert score.counts["innocent"] <= 0.01 * score.counts["answers"], report


@pytest.mark.parametrize("name", ["gossip", "pbft", "scaling"])
def test_the_suggested_faults_are_named_in_a_sample(name):
    score = Score()
    follow_suggestions(name, 2, score, with_innocent=True)
    assert_meets_targets(score)


@pytest.mark.slow
@pytest.mark.timeout(3_600)
def test_the_suggested_faults_are_named_in_the_featured_demos():
    score = Score()
    for name in FEATURED:
        for seed in range(101, 111):
            follow_suggestions(name, seed, score, with_innocent=seed % 2)
        for seed, fault in enumerate(INNOCENT, 101):
            watch_innocent_fault(name, seed, fault, score)
    assert_meets_targets(score)
