"""The search names the fault that caused a warning, and never guesses."""

from statistics import median

import pytest

from app.runs.cause_search.event_search import UNKNOWN_CAUSE, search_for_event
from engine.base.duration import SECOND
from tests.support.guilty_faults import (
    demo_with,
    finished_search,
    has_outcome,
    history_of,
    lines_of,
    score_of,
    script_with_repair,
    warnings_of,
)
from tests.support.scenarios import NAMES

pytestmark = pytest.mark.integration

FEATURED_AND_RAFT = ("gossip", "auction", "pow", "pbft", "scaling", "raft")
LOST_REPORTS = "at 3.6s crash s-1; at 3.6s loss 100% c-03 > m-1"


def search_of(name, seed, script, until, words, params=None):
    """Return the history of a demo, and the search for the first line with these `words`."""
    history = history_of(name, seed, script.split("; ") if script else [], until, params)
    note, _ = next(pair for pair in lines_of(history.sim) if words in pair[1].text)
    return history, note, search_for_event(history, note.index, note.serial)


def finish(search):
    for _ in search.steps():
        pass
    return " ".join(search.answer)


@pytest.mark.parametrize(
    ("name", "seed", "script", "until", "words", "answer"),
    [
        (
            "auction", 22, LOST_REPORTS, 9, "Lease on t-04 expired",
            "Cause: loss on the link from c-03 to m-1, since t=3.6s. c-03's progress report did not reach m-1. "
            "A replay that repairs the link at t=6.5s does not have this event by t=7.8s.",
        ),
        (
            "auction", 23, "at 4s latency 600ms", 10, "re-announces t-05",
            "Cause: latency 600ms on all links, since t=4s. "
            "A replay without that fault does not have this event by t=7.4s.",
        ),
        (
            "pow", 32, "at 20s latency 5s", 50, "'s #4: the",
            "Cause: latency 5s on all links, since t=20s. miner-3's block needed 5s to reach miner-7. "
            "A replay that repairs the links at t=43s does not have this event by t=50.4s.",
        ),
        (
            "pbft", 44, "at 2s loss 100% r0 - r2", 8, "r2 fetched checkpoint 20",
            "Cause: loss on the link between r0 and r2, since t=2s. r0's PRE-PREPARE did not reach r2. "
            "A replay without that fault does not have this event by t=9.7s.",
        ),
        (
            "scaling", 3, "at 2s duplicate 10%; at 10s freeze w-1; at 18s thaw w-1", 30, "declares w-1 dead",
            "Cause: the freeze of w-1, from t=10s to t=18s. w-1 sent no heartbeat to coordinator in that time. "
            "A replay without that fault does not have this event by t=19s.",
        ),
    ],
    ids=["lost report", "late bids", "late block", "lost pre-prepare", "frozen worker"],
)  # fmt: skip
def test_the_answer_names_the_fault_the_message_and_the_replay(name, seed, script, until, words, answer):
    assert finish(search_of(name, seed, script, until, words)[2]) == answer


@pytest.mark.parametrize(
    ("name", "seed", "script", "until", "words", "start"),
    [
        (
            "scaling", 14222, "at 11.6s freeze coordinator; at 19.4s thaw coordinator", 19.41, "suspects w-5",
            "Cause: the freeze of coordinator, from t=11.6s to t=19.4s. "
            "w-5's heartbeat waited in the queue of coordinator, which was frozen.",
        ),
        (
            "scaling", 1, "at 10s leave w-1", 15, "suspects w-1",
            "Cause: the departure of w-1, at t=10s. w-1 sent no heartbeat to coordinator",
        ),
        (
            "pbft", 1, "at 5s crash r0,r1", 9, "r2 timed out waiting",
            "Cause: the crash of r0, r1, since t=5s. r0 sent no PRE-PREPARE to r2",
        ),
        (
            "auction", 14201, "at 7.6s slow c-02,c-04,c-05 20x", 10.11, "Lease on t-05",
            "Cause: the slowdown of c-02, c-04, c-05, since t=7.6s. A replay",
        ),
        (
            "pbft", 14334, "at 1.5s latency 80ms c-1 - r3; at 3s byzantine r0 silent", 5.6, "timed out",
            "Cause: the attack of r0, since t=3s. r0 sent no PRE-PREPARE",
        ),
        (
            "pbft", 1, "at 3s hold pre-prepare", 5, "c-1 timed out",
            "Cause: the command “hold pre-prepare”, since t=3s. r0's PRE-PREPARE to r2 was held.",
        ),
        (
            "scaling", 3, "at 10s spike x10 for 20s", 25, "saturated",
            "Cause: the command “spike x10 for 20s”, since t=10s.",
        ),
        (
            "auction", 7301, "at 9.417s partition c-04,c-05 | *; at 10.673s freeze c-05", 16, "re-announces t-14",
            "Cause: the partition {c-04, c-05} | {c-01…c-03, c-06, m-1, s-1, w-1}, since t=9.42s. A replay",
        ),
    ],
    ids=["frozen receiver", "departure", "down receiver", "bystander", "silent", "hold", "spike", "other task"],
)  # fmt: skip
def test_the_answer_names_the_message_that_mattered_or_none(name, seed, script, until, words, start):
    assert finish(search_of(name, seed, script, until, words)[2]).startswith(start)


def test_an_attack_and_the_hash_power_that_it_needed_are_both_named():
    script = "at 20s hashpower miner-1 0.51; at 20s double-spend miner-1 miner-2 2"
    _, _, search = search_of("pow", 4, script, 45, "Double spend succeeded", {"mining": "sampled", "transactions": 0})
    finish(search)
    assert {fault.command.name for fault in search.causes} == {"hashpower", "double-spend"}


def ask_about_reorg_after_heal(seed, params):
    """Return whether the deepest reorg after a heal gets the partition. Assert any claim about a repair."""
    script = ["at 20s partition miner-[1-4] | *", "at 70s heal"]
    history = history_of("pow", seed, script, 95, params)
    reorgs = [(note, line) for note, line in warnings_of(history.sim, 70) if note.kind == "reorg"]
    if not reorgs:
        return None
    note, line = max(reorgs, key=lambda pair: pair[0].data.depth)
    search = search_for_event(history, note.index, note.serial)
    finish(search)
    if evidence := search.repair_evidence:
        repaired = demo_with("pow", seed, script_with_repair(script, evidence, "heal"), params)
        repaired.run_to(evidence.until)
        assert has_outcome(history.sim, note, evidence.repaired_at)
        assert not has_outcome(repaired, note, evidence.repaired_at), search.answer
    return [fault.first_span.noun for fault in finished_search(history, note, line).causes] == ["partition"]


@pytest.mark.parametrize("seed", [4, 14])
def test_a_reorg_after_a_heal_gets_the_partition_and_no_false_claim(seed):
    assert ask_about_reorg_after_heal(seed, {"mining": "sampled"})


@pytest.mark.slow
def test_reorgs_after_a_heal_get_the_partition_with_real_mining():
    answers = [ask_about_reorg_after_heal(seed, {}) for seed in range(101, 113)]
    assert answers.count(True) >= 11, answers


def test_the_same_reorg_on_another_miner_has_not_gone():
    script = "at 20s partition 50% | 50%; at 70s heal"
    history = history_of("pow", 14, script.split("; "), 90, {"mining": "sampled"})
    note, _ = next(pair for pair in warnings_of(history.sim, 70) if "on miner-2: miner-8's #6" in pair[1].text)
    earlier = demo_with("pow", 14, ["at 20s partition 50% | 50%", "at 67s heal"], {"mining": "sampled"})
    earlier.run(until=90)
    assert has_outcome(earlier, note, 67 * SECOND)
    answer = finish(search_for_event(history, note.index, note.serial))
    assert answer.startswith("Cause: the partition") and "t=67s" not in answer


def test_a_search_ends_at_its_limit_of_events(monkeypatch):
    monkeypatch.setattr("app.runs.cause_search.replays.MAX_EVENTS", 100)
    _, _, search = search_of("auction", 22, LOST_REPORTS, 9, "Lease on t-04 expired")
    assert finish(search) == UNKNOWN_CAUSE and search.replays.events_left > -50


def test_a_user_who_gives_the_repair_at_the_stated_time_gets_no_such_event():
    _, _, search = search_of("auction", 22, LOST_REPORTS, 9, "Lease on t-04 expired")
    finish(search)
    repair = f"at {search.repair_evidence.repaired_at / SECOND}s loss 0% c-03 > m-1"
    repaired = history_of("auction", 22, [*LOST_REPORTS.split("; "), repair], 9).sim
    assert len(repaired.commands) == 3
    assert not [line.text for _, line in lines_of(repaired) if "Lease on t-04 expired" in line.text]


@pytest.mark.parametrize(
    "script",
    ["at 10s crash w-2", "at 10s crash w-2; at 10s duplicate 5%", "at 10s duplicate 5%; at 10s crash w-2"],
    ids=["alone", "before another", "after another"],
)
def test_a_fault_that_was_typed_after_other_events_of_its_time_is_found(script):
    history = history_of("scaling", 47, script.split("; "), 18, is_typed=True)
    crash = next(span for span in history.sim.fault_log.spans.active() if span.agent is not None)
    assert history.event(crash.start.event - 1).time == crash.start.time
    note, _ = next(pair for pair in lines_of(history.sim) if "declares w-2 dead" in pair[1].text)
    assert finish(search_for_event(history, note.index, note.serial)).startswith(
        "Cause: the crash of w-2, since t=10s."
    )


def test_a_message_that_had_arrived_by_the_warning_is_not_named_as_late():
    script = "at 4s slow c-01,c-02,c-03 6x; at 5s skew w-1 +100ms"
    answer = finish(search_of("auction", 15116, script, 20, "Lease on t-09")[2])
    assert answer.startswith("Cause: the slowdown of c-01, c-02, c-03, since t=4s. A replay")


def test_a_one_way_partition_is_named_by_its_direction():
    answer = finish(search_of("pbft", 1, "at 3s partition r0 > r1,r2,r3", 6, "c-1 timed out")[2])
    assert answer.startswith("Cause: the one-way partition from r0 to r1…r3, since t=3s.")


def test_repairing_all_links_keeps_the_fault_of_a_single_link():
    script = "at 1s loss 1%; at 3.6s loss 100% c-03 > m-1"
    answer = finish(search_of("auction", 22, script, 12, "c-03 did not renew it in time")[2])
    assert answer.startswith("Cause: loss on the link from c-03 to m-1")


def test_the_cause_is_unknown_if_either_of_two_faults_is_enough():
    script = "at 10s crash w-1; at 10s loss 100% w-1 - coordinator"
    _, _, search = search_of("scaling", 3, script, 20, "suspects w-1")
    assert (finish(search), search.causes) == (UNKNOWN_CAUSE, [])


def test_each_of_two_needed_faults_is_named():
    script = "at 1s crash r1; at 2s crash r2"
    for alone in script.split("; "):
        assert not [line for _, line in lines_of(history_of("pbft", 1, [alone], 5).sim) if "timed out" in line.text]
    answer = finish(search_of("pbft", 1, script, 5, "timed out")[2])
    assert "Cause: the crash of r1, since t=1s" in answer and "Cause: the crash of r2, since t=2s" in answer


def test_a_fork_is_not_blamed_on_a_fault_that_only_changed_the_miners_luck():
    _, _, search = search_of("pow", 8, "at 20s freeze miner-2", 35, "'s #7: the")
    assert (finish(search), search.causes) == ("", [])  # such forks are routine


@pytest.mark.parametrize(
    ("script", "words"),
    [(LOST_REPORTS, "the result of t-0"), (LOST_REPORTS, "t-06 awarded"), ("", "awarded")],
    ids=["good news", "a usual highlight", "no fault"],
)
def test_a_routine_event_has_no_search(script, words):
    history = history_of("auction", 22, script.split("; ") if script else [], 12)
    lines = [pair for pair in lines_of(history.sim, since=4) if words in pair[1].text]
    assert lines and not any(search_for_event(history, note.index, note.serial) for note, line in lines)


def test_the_search_leaves_the_run_and_its_branches_as_they_were():
    history, _, search = search_of("auction", 22, LOST_REPORTS, 9, "Lease on t-04 expired")

    def state():
        branch = history.branch
        lists = (branch.given, branch.executed, branch.key_events, history.tree.saved, history.tree.branches)
        return history.position, history.sim.digest, branch.events, branch.now, [list(one) for one in lists]

    before = state()
    assert finish(search) and state() == before


def assert_meets_targets(score, guilty_share):
    report = f"{dict(score.counts)}\n" + "\n".join(score.mistakes)
    print(report, f"median: {median(score.cpu_seconds):.2f} CPU seconds", sep="\n")
    assert score.counts["guilty"] >= guilty_share * score.warnings, report
    assert score.counts["true claim"] and not score.counts["false claim"], report
    assert score.counts["innocent"] <= 0.01 * score.warnings, report
    assert score.counts["routine blamed"] <= 0.01 * score.routine_lines, report


@pytest.mark.parametrize("name", ["auction", "pbft", "scaling"])
def test_the_guilty_fault_is_named_in_a_sample(name):
    score = score_of([name], seeds=[1])
    assert score.warnings >= 5 and score.routine_lines >= 20
    assert_meets_targets(score, guilty_share=0.85)


@pytest.mark.slow
@pytest.mark.timeout(1_200)
def test_the_guilty_fault_is_named_in_the_featured_demos_and_raft():
    score = score_of(FEATURED_AND_RAFT, seeds=[15, 16, 17])
    assert score.warnings >= 100
    assert_meets_targets(score, guilty_share=0.95)


@pytest.mark.slow
@pytest.mark.timeout(1_200)
def test_no_innocent_fault_is_named_in_the_other_demos():
    score = score_of([name for name in NAMES if name not in FEATURED_AND_RAFT], seeds=[11])
    assert score.warnings >= 50
    assert_meets_targets(score, guilty_share=0.5)
