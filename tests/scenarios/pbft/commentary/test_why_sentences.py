"""Each number in the reasons of PBFT is the right quantity in the right place.

The group has 7 replicas, so f is 2, f+1 is 3 and a quorum is 5. Clients send only on command, and every message takes
20ms, so each time follows from the script. A request that is sent at t reaches the primary at t+20ms. It is
pre-prepared at t+40ms, prepared at t+60ms, executed at t+80ms and answered at t+100ms.
"""

from functools import lru_cache

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.base.viewdata.countdown_text import format_remaining
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import SENT, TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pbft.commentary.why import status, view_changes
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, observed
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, notes_of, run_until
from tests.support.questions import Moment
from tests.support.stated_rules import assert_gives_in_a_row

PARAMS = {"f": 2, "rate": 0.0, "latency": 0.02, "latency_model": "constant", "timeout": 0.8, "checkpoint_interval": 4}
STATUS = "W"


def pay(time, count=1):
    return [f"at {time}s pay c-1 c-2 5"] * count


def run(*script, **params):
    return list(script), PARAMS | params


RUNS = {
    "healthy": run(*pay(0.1, 8)),
    # c-1 resends at 1.8s. The backups get that at 1.82s, and ask for view 1 at 2.62s. It starts at 2.64s.
    "primary down": run(*pay(0.1), "at 0.5s crash r0", *pay(1)),
    # The replicas have a quorum for view 1 at 2.64s, and give up on it at 3.44s.
    "two primaries down": run("at 0.5s crash r0,r1", *pay(1)),
    # They then wait longer for view 2.
    "three primaries down": run("at 0.5s crash r0,r1,r2", *pay(1), f=3),
    "r6 joins": run("at 0.5s crash r0", "at 0.5s partition c-1 > r6", *pay(1)),
    "r6 misses the view change": run("at 0.5s crash r0", "at 0.5s partition * > r6", *pay(1)),
    "r1 skips its view": run(
        "at 0.5s crash r0", *pay(1), "at 2.61s partition * > r1", "at 2.61s partition * > r6", "at 3.43s heal * > r1"
    ),
    "empty new-view": run(
        "at 0.5s crash r0", "at 0.5s edit new-view r1 > r6 changes=[]", *pay(1), authentication="none"
    ),
    # Each primary gives up 800ms after it has learned of the request. View 1 starts at 0.96s, and view 2 at 1.8s.
    "commits held": run("at 0.05s hold commit", *pay(0.1), "at 2s unhold"),
    "pre-prepares held": run("at 0.05s hold pre-prepare", *pay(0.1)),
    # r0 gives up on the request at 0.92s.
    "pre-prepares withheld": run(
        "at 0.05s byzantine r0 withhold:pre-prepare", *pay(0.1), "at 0.2s fire c-1 retransmit"
    ),
    "primary deaf": run("at 0.05s partition * > r0", *pay(0.1)),
    "no quorum": run("at 0.5s crash r4,r5,r6", *pay(1), "at 2s restart r4"),
    "partition": run("at 0.5s partition r4,r5,r6 | *", *pay(1)),
    "slow network": run("at 0.5s latency 300ms", *pay(1)),
    "votes lost": run("at 0.05s loss 100% r4,r5,r6 > *", *pay(0.1), "at 0.3s loss 0% r4,r5,r6 > *"),
    "spare votes lost": run("at 0.05s loss 100% r5,r6 > *", *pay(0.1)),
    "r6 cut off": run("at 0.05s partition r6 | *", *pay(0.1, 2)),
    # r6 executes the first of 9 requests. The others have a stable checkpoint at 8.
    "r6 restarts": run(*pay(0.1), "at 0.3s crash r6", *pay(0.4, 8), "at 1.5s restart r6"),
    "light loss": run("at 0.05s loss 1%"),
    "three modes": run("at 0.05s byzantine r4 silent", "at 0.05s byzantine r5 replayer", "at 0.05s byzantine r6 liar"),
    # The liars block every view until r4 is the primary, and only then reply.
    "three liars": run("at 0.05s byzantine r4,r5,r6 liar", *pay(0.1)),
}

# Each case has a run, a moment, a question and a part of its answer, of which only the names and numbers count. A
# question is STATUS, the name of an agent, or words from a line of Events.
RESENT = After(notes.AsksAll, plus=0.3)
ASKED_FOR_VIEW = After(notes.WantsView, plus=0.01)
VIEW_STARTED = After(notes.NewView, plus=0.03)
ANSWERED = After(notes.Answered)
STATUS_LINES = [
    (
        "primary down", RESENT, STATUS,
        "A client resends its request to all replicas after 800ms without 3 matching replies. c-1 sent request 2 to "
        "r0 at t=1s, and had no reply at t=1.8s. A replica asks for a new view if a request that it knows of has not "
        "executed within 800ms. r1 has waited for c-1's request since t=1.82s, and its timer has 520ms left. Only the "
        "primary r0 can order a request in view 0. r0 has been down since t=0.5s.",
    ),
    (
        "primary down", ASKED_FOR_VIEW, STATUS,
        "had no reply at t=1.8s. A replica asks for a new view if a request that it knows of has not executed within "
        "800ms. r1 waited for c-1's request from t=1.82s, and timed out at t=2.62s. View 1 starts when its primary r1 "
        "has 5 VIEW-CHANGE messages. It has 1, from r1.",
    ),
    (
        "two primaries down", After(notes.WantsView, plus=0.3), STATUS,
        "View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. r1 has been down since t=0.5s.",
    ),
    (
        "pre-prepares held", After(notes.WantsView, plus=0.3), STATUS,
        "A replica asks only after its own timeout, or once it has the VIEW-CHANGE of 3 others. r1, r2, r3 and 3 more "
        "have not asked for view 1.",
    ),
    (
        "no quorum", After(notes.AsksAll, plus=0.1), STATUS,
        "A request needs matching votes from 5 of the 7 replicas. r4, r5 and r6 have been down since t=0.5s. A view "
        "change cannot help, because it also needs 5 replicas.",
    ),
    (
        "partition", RESENT, STATUS,
        "A request needs matching votes from 5 of the 7 replicas. With the partition, no replica can get more than 4.",
    ),
    (
        "primary deaf", RESENT, STATUS,
        "Only the primary r0 can order a request in view 0. r0 has no copy of c-1's request.",
    ),
    (
        "light loss", commanded("loss"), STATUS,
        "A request needs matching votes from 5 of the 7 replicas. A replica asks the others for missing messages "
        "after 400ms without progress.",
    ),
]  # fmt: skip
AGENTS = [
    (
        "healthy", After(notes.Accepts, plus=0.03), "r1",
        "Seq 1 needs 5 matching prepare votes, counting the PRE-PREPARE. r1 has 2, from r0 and r1.",
    ),
    (
        "healthy", After(notes.Answered, plus=0.07), "r1",
        "Seq 2 executes after 5 matching COMMIT messages. r1 has only its own.",
    ),
    (
        "healthy", After(notes.Answered, plus=0.1, count=8), "r1",
        "View 0 is the turn of r0. r1 has executed up to seq 8, and knows of no other request.",
    ),
    (
        "primary down", After(notes.Asked, plus=0.3, count=2), "c-1",
        "A client resends its request to all replicas after 800ms without 3 matching replies. c-1 sent request 2 to "
        "r0 at t=1s, and has no reply.",
    ),
    ("primary down", VIEW_STARTED, "r1", "r1 reached that quorum for view 1 at t=2.64s."),
    (
        "primary down", VIEW_STARTED, "r0",
        "A request needs matching votes from 5 of the 7 replicas. 6 are running. r1 replaced r0 as primary at t=2.64s.",
    ),
    (
        "two primaries down", After(notes.WantsView, plus=0.3), "r1",
        "the others must time out and skip it. r1 is the primary of the view that they ask for.",
    ),
    (
        "r6 joins", After(notes.NewView, plus=0.01), "r6",
        "A replica joins a view change once 3 others have asked for a later view. So r6 left view 0 at t=2.64s.",
    ),
    (
        "r6 misses the view change", VIEW_STARTED, "r6",
        "r6 has not accepted one. The NEW-VIEW from r1 to r6 for view 1 was lost in the partition.",
    ),
    (
        "r1 skips its view", After(notes.WantsView, lambda note: note.agent == 1, view=2), "r6",
        "its primary r1 has 5 VIEW-CHANGE messages. r1 has given up on it, and asked for view 2.",
    ),
    (
        "pre-prepares withheld", After(notes.AsksAll, plus=0.1), "r1",
        "Only the primary r0 can order a request in view 0. r1 has accepted no PRE-PREPARE for seq 1.",
    ),
    (
        "pre-prepares withheld", ASKED_FOR_VIEW, "r1",
        "Only the primary r0 can order a request in view 0. r0 is not in that view.",
    ),
    (
        "no quorum", After(notes.Asked, plus=0.3), "r4",
        "A request needs matching votes from 5 of the 7 replicas. No replica can get more than 4.",
    ),
    (
        "slow network", After(notes.Accepts, plus=0.4), "c-1",
        "A request takes 5 message delays in a row, including its reply. Since t=1s, a typical message has needed "
        "300ms.",
    ),
    (
        "r6 cut off", After(notes.Answered, plus=0.3, count=2), "r6",
        "executes each batch that 3 of them report. r6 is at seq 0, and the furthest replica at seq 2.",
    ),
    (
        "r6 restarts", commanded("restart"), "r6",
        "because the log is gone. r6 is at seq 1, and the furthest replica at seq 9.",
    ),
]  # fmt: skip
LINES = [
    (
        "healthy", ANSWERED, "Seq 1 executed",
        "A replica executes a batch after 5 matching votes in each of two rounds, or when 3 others report it. r0, r1, "
        "r2 and 2 more had reached seq 1 at t=0.18s.",
    ),
    (
        "healthy", After(notes.Answered, plus=0.1, count=8), "Checkpoint 8",  # seq 8 executes at 0.88s
        "Replicas take a checkpoint every 4 sequence numbers, and it is stable with 5 matching digests. r4 had those "
        "for seq 8 at t=0.9s.",
    ),
    ("primary down", RESENT, "c-1 timed out", "c-1 sent request 2 to r0 at t=1s, and had no reply at t=1.8s."),
    (
        "primary down", VIEW_STARTED, "View 1 started",
        "A view starts when its primary has 5 VIEW-CHANGE messages. r1 reached that quorum for view 1 at t=2.64s.",
    ),
    (
        "two primaries down", VIEW_STARTED, "View 2 started",
        "Once 5 replicas have asked for a view, it must start within 800ms. r6 waited for view 1 from t=2.64s, and "
        "timed out at t=3.44s. View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. r1 had been down",
    ),
    (
        "commits held", ANSWERED, "completed after",
        "From t=0.1s, a request waited through 2 view changes, which began between t=0.92s and t=1.76s.",
    ),
    (
        "no quorum", ANSWERED, "completed after",
        "A request needs matching votes from 5 of the 7 replicas. From t=0.5s to t=2s, only 4 were running.",
    ),
    (
        "slow network", ANSWERED, "completed after",  # 5 delays of 300ms
        "c-1 sent request 1 at t=1s, and had 3 matching replies at t=2.5s.",
    ),
    (
        "r6 restarts", After(notes.CatchesUp), "State transfer",  # two round trips take 80ms
        "once 3 others report the same digest. r6 had executed only up to seq 1 when it got checkpoint 8 from r1 at "
        "t=1.58s. All 42 COMMIT messages to r6 for seq 2 to 8 were lost",
    ),
    (
        "empty new-view", After(observed.Rejected), "r6 rejected",
        "A NEW-VIEW must follow from the 5 valid VIEW-CHANGE messages that it contains. r6 got this NEW-VIEW from r1 "
        "at t=2.66s.",
    ),
]  # fmt: skip
# The questions about one run are neighbours.
CASES = sorted([*STATUS_LINES, *AGENTS, *LINES], key=lambda case: case[0])


def history_at(name, when):
    script, params = RUNS[name]
    history = history_of("pbft", 1, script, 0, params)
    run_until(history, when)
    return history


@lru_cache(maxsize=1)
def moment_at(name, when):
    return Moment(history_at(name, when))


def evidence_at(name, when):
    return RunEvidence(history_at(name, when).sim)


def texts(points):
    return [point.text for point in points]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "when", "question", "expected"), CASES, ids=[f"{case[0]}-{case[2]}" for case in CASES]
)
def test_an_answer_has_the_numbers_of_its_run(name, when, question, expected):
    moment = moment_at(name, when)
    if question == STATUS:
        answer = moment.status()
    else:
        answer = moment.agent(question) if question in moment.sim.ids else moment.line(question)
    assert_gives_in_a_row(answer.text, expected)


def test_an_idle_client_has_the_time_until_its_next_request():
    moment = Moment(history_of("pbft", 1, [], 0.001, PARAMS | {"rate": 0.25}))
    due = cluster.clients(moment.sim)[0].ctx.timers["ask"][TIME] - moment.sim.now
    assert_gives_in_a_row(
        moment.agent("c-1").text, f"c-1 has none pending, and its timer has {format_remaining(due)} left."
    )


@pytest.mark.integration
def test_a_longer_timeout_is_the_one_that_the_replica_has_waited():
    moment = moment_at("three primaries down", VIEW_STARTED)
    left = next(note for note in notes_of(moment.sim, notes.WantsView) if note.data.view == 3)
    start = moment.sim.trace.raw_event(left.index)[SENT]
    assert left.time - start > moment.sim.params.timeout_us
    assert_gives_in_a_row(
        moment.line("View 3 started").points[1],
        f"Once 7 replicas have asked for a view, it must start within {brief_duration(left.time - start)}. "
        f"{moment.sim.names[left.agent]} waited for view 2 from {format_moment(start)}, and timed out at "
        f"{format_moment(left.time)}. Failed view changes had raised that timeout from 800ms.",
    )


@pytest.mark.integration
def test_a_forged_result_has_the_time_of_its_last_reply():
    moment = moment_at("three liars", ANSWERED)
    assert_gives_in_a_row(
        moment.line("returned: forged").points[0],
        f"A client accepts any result that 3 replicas return. c-1 had that many for “forged” at "
        f"{format_moment(moment.sim.now)}.",
    )


def test_a_tolerated_partition_has_the_quorum_and_the_replicas_that_remain():
    assert_gives_in_a_row(
        " ".join(texts(REASONS.no_harm(evidence_at("r6 cut off", commanded("partition"))))),
        "A request needs matching votes from 5 of the 7 replicas. The primary r0 can still get 6.",
    )


@pytest.mark.parametrize(
    ("name", "command", "problem"),
    [("primary down", "crash", "r0 is down"), ("primary deaf", "partition", "r0 reaches too few of them")],
)
def test_a_missing_primary_is_not_blamed_on_a_lost_quorum(name, command, problem):
    assert texts(REASONS.no_harm(evidence_at(name, commanded(command))))[0] == (
        "A request needs matching votes from 5 of the 7 replicas. Enough replicas are left, but only the primary "
        f"orders requests, and {problem}."
    )


def test_a_stall_with_too_many_faults_counts_the_correct_replicas():
    evidence = evidence_at("three modes", commanded("liar"))
    assert_gives_in_a_row(
        " ".join(texts(status.excess_faults(evidence, cluster.replicas(evidence.sim)[4:]))),
        "A request needs matching votes from 5 of the 7 replicas. With r4, r5 and r6 faulty, the correct ones have "
        "only 4.",
    )


def test_a_violation_with_too_many_faults_has_the_bound_and_the_size_of_the_group():
    evidence = evidence_at("three modes", commanded("liar"))
    sim, harm = evidence.sim, ReportedHarm(Measure.VIOLATION, invariant="agreement")
    period = HarmPeriod(harm, 0, sim.now, sim.fault_log.spans.active(), is_over=True)
    assert_gives_in_a_row(
        " ".join(texts(REASONS.harm(evidence, period))),
        "PBFT is safe only if at most 2 of the 7 replicas have been Byzantine. In this run, r4, r5 and r6 have.",
    )


def test_a_request_whose_votes_were_lost_waits_for_the_retransmission():
    evidence = evidence_at("votes lost", ANSWERED)
    [answer] = evidence.notes(notes.Answered)
    # The backups have the request from 0.14s and ask at 0.54s. That, the resent votes and the replies take 60ms.
    assert_gives_in_a_row(
        next(iter(REASONS.rules[notes.Answered](evidence, answer))).text,
        "A replica asks the others for missing messages after 400ms without progress. c-1 sent request 1 at t=0.1s, "
        "and had 3 matching replies at t=0.6s.",
    )


def test_a_request_that_did_not_need_the_lost_votes_blames_no_retransmission():
    evidence = evidence_at("spare votes lost", ANSWERED)
    [answer] = evidence.notes(notes.Answered)
    assert next(iter(REASONS.rules[notes.Answered](evidence, answer))).rule.startswith("A request takes 5 message")


def test_a_primary_that_cannot_decide_has_enough_view_changes():
    evidence = evidence_at("primary down", ASKED_FOR_VIEW)
    _, primary, *backups = cluster.replicas(evidence.sim)
    primary.view_changes.update({backup.id: backup.view_changes[backup.id] for backup in backups})
    wait = next(iter(view_changes.new_view_wait(evidence, 1, primary)))
    assert wait.facts == "It has enough, but they leave open which batches to keep."
