"""Each number in the reasons of PBFT is the right quantity in the right place.

The group has 7 replicas, so f is 2, f+1 is 3 and a quorum is 5. Clients send only on command, and every message takes
20ms, so each time follows from the script. A request that is sent at t reaches the primary at t+20ms. It is
pre-prepared at t+40ms, prepared at t+60ms, executed at t+80ms and answered at t+100ms.
"""

from functools import lru_cache

import pytest
from msgspec.structs import replace

from engine.base.duration import brief_duration
from engine.runtime.events import TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from scenarios.pbft import cluster, notes
from scenarios.pbft.why import status, view_changes
from scenarios.pbft.why.hooks import REASONS
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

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
    # They then wait twice as long for view 2, from 3.46s to 5.06s.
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
    "commits held, primary down": run("at 0.05s hold commit", *pay(0.1), "at 2s crash r2"),
    "pre-prepares held": run("at 0.05s hold pre-prepare", *pay(0.1)),
    # r0 gives up on the request at 0.92s.
    "pre-prepares withheld": run(
        "at 0.05s byzantine r0 withhold:pre-prepare", *pay(0.1), "at 0.2s fire c-1 retransmit"
    ),
    "checkpoints held": run("at 0.05s hold checkpoint", *pay(0.1, 17)),
    "primary deaf": run("at 0.05s partition * > r0", *pay(0.1)),
    "no quorum": run("at 0.5s crash r4,r5,r6", *pay(1), "at 2s restart r4"),
    "partition": run("at 0.5s partition r4,r5,r6 | *", *pay(1)),
    "slow quorum": run("at 0.5s crash r5,r6", "at 0.6s slow r4 20x", *pay(1)),
    "slow network": run("at 0.5s latency 300ms", *pay(1)),
    "votes lost": run("at 0.05s loss 100% r4,r5,r6 > *", *pay(0.1), "at 0.3s loss 0% r4,r5,r6 > *"),
    "spare votes lost": run("at 0.05s loss 100% r5,r6 > *", *pay(0.1)),
    "r6 cut off": run("at 0.05s partition r6 | *", *pay(0.1, 2)),
    # r6 executes the first of 9 requests. The others have a stable checkpoint at 8.
    "r6 restarts": run(*pay(0.1), "at 0.3s crash r6", *pay(0.4, 8), "at 1.5s restart r6"),
    "tolerated": run("at 0.05s slow r3 2x", "at 0.05s loss 1%"),
    "three modes": run("at 0.05s byzantine r4 silent", "at 0.05s byzantine r5 replayer", "at 0.05s byzantine r6 liar"),
    # The liars block every view until r4 is the primary, and only then reply.
    "three liars": run("at 0.05s byzantine r4,r5,r6 liar", *pay(0.1)),
    "three colluders": run("at 0.05s byzantine r4,r5,r6 colluder"),
    **{f"{mode} primary": run(f"at 0.05s byzantine r0 {mode}") for mode in ("slow", "silent", "equivocator")},
}

# Each case has a run, a time in seconds, a question and a part of its answer. A question is STATUS, the name of an
# agent, or words from a line of Events.
STATUS_LINES = [
    (
        "primary down", 2.1, STATUS,
        "Only the primary r0 can order a request in view 0. r0 has been down since t=0.5s. A replica asks for a new "
        "view if a request that it knows of has not executed within 800ms. r1 has waited for c-1's request since "
        "t=1.82s, and gives up in 520ms.",
    ),
    ("primary down", 2.63, STATUS, "r1 learned of c-1's request at t=1.82s, and gave up at t=2.62s."),
    (
        "primary down", 2.63, STATUS,
        "View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. It has 1, from r1.",
    ),
    (
        "two primaries down", 2.9, STATUS,
        "View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. r1 has been down since t=0.5s.",
    ),
    (
        "pre-prepares held", 1.2, STATUS,
        "r1, r2, r3 and 3 more have not asked for view 1. A replica asks only after its own timeout, or once it has "
        "the VIEW-CHANGE of 3 others.",
    ),
    (
        "no quorum", 1.9, STATUS,
        "A request needs matching votes from 5 of the 7 replicas. r4, r5 and r6 have been down since t=0.5s. A view "
        "change cannot help, because it also needs 5 replicas.",
    ),
    ("no quorum", 3, STATUS, "A request needs matching votes from 5 of the 7 replicas. 5 can still send theirs."),
    (
        "partition", 2.1, STATUS,
        "A request needs matching votes from 5 of the 7 replicas. With the partition, no replica can get more than 4.",
    ),
    (
        "primary deaf", 1.2, STATUS,
        "Only the primary r0 can order a request in view 0. r0 has no copy of c-1's request.",
    ),
    (
        "checkpoints held", 2, STATUS,  # the log holds 16 sequence numbers
        "A primary assigns no sequence number above its high watermark of 16 until 5 replicas confirm a later "
        "checkpoint.",
    ),
    (
        "tolerated", 0.5, STATUS,  # STATUS is sent after half of the timeout
        "A replica waits only for the first 5 of 7 votes. Clients and backups time out only after 800ms. A request "
        "needs matching votes from 5 of the 7 replicas. A replica asks the others for missing messages after 400ms "
        "without progress.",
    ),
]  # fmt: skip
AGENTS = [
    (
        "healthy", 0.15, "r1",
        "Seq 1 needs 5 matching prepare votes, counting the PRE-PREPARE. r1 has 2, from r0 and r1.",
    ),
    ("healthy", 0.27, "r1", "Seq 2 executes after 5 matching COMMIT messages. r1 has 1, from r1."),
    ("healthy", 1, "r1", "view 0 is the turn of r0. r1 has executed up to seq 8, and knows of no other request."),
    (
        "primary down", 1.3, "c-1",
        "A client resends its request to all replicas after 800ms without 3 matching replies. c-1 sent request 2 to "
        "r0 at t=1s, and has no reply.",
    ),
    ("primary down", 2.1, "r0", "Next, r1 requests view 1 in 520ms."),
    ("primary down", 2.67, "r1", "to r1 for seq 2 in view 1 are still in flight."),
    (
        "primary down", 2.67, "r0",
        "A request needs matching votes from 5 of the 7 replicas. 6 remain. r1 replaced it as primary at t=2.64s.",
    ),
    (
        "commits held, primary down", 2.1, "r2",  # two views have failed, so only the replicas' timeout has doubled
        "A client resends to all replicas after 800ms, and a backup asks for a new view if it then waits for 1.6s.",
    ),
    ("two primaries down", 2.9, "r2", "Without a NEW-VIEW, r2 asks for view 2 in 540ms."),
    (
        "r6 joins", 2.65, "r6",
        "A replica joins a view change once 3 others have asked for a later view. So r6 left view 0 at t=2.64s.",
    ),
    ("r6 misses the view change", 2.7, "r6", "r6 is still in view 0. It enters view 1 when the NEW-VIEW arrives"),
    (
        "r1 skips its view", 3.5, "r6",
        "View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. r1 has already moved on to view 2.",
    ),
    (
        "pre-prepares withheld", 0.3, "r1",
        "Only the primary r0 can order a request in view 0. r1 has accepted no PRE-PREPARE for seq 1.",
    ),
    (
        "pre-prepares withheld", 0.93, "r1",
        "Only the primary r0 can order a request in view 0. r0 has left that view for view 1.",
    ),
    (
        "no quorum", 1.3, "r4",
        "A request needs matching votes from 5 of the 7 replicas. No replica can get more than 4 now.",
    ),
    (
        "slow quorum", 1.05, "c-1",
        "Each round of votes and each view change needs 5 of the 7 replicas, so it waits for a slow one.",
    ),
    (
        "slow network", 1.7, "c-1",
        "A request takes 5 message delays in a row, from REQUEST to REPLY. Since t=1s, a typical message has needed "
        "300ms, against a timeout of 800ms.",
    ),
    (
        "r6 cut off", 0.6, "r6",
        "executes each batch that 3 others report. r6 is at seq 0, and the furthest replica at seq 2.",
    ),
    ("r6 restarts", 1.51, "r6", "because the log is gone. r6 is at seq 1, and the furthest replica at seq 9."),
]  # fmt: skip
LINES = [
    (
        "healthy", 1, "Seq 1 executed",
        "A replica executes a batch after 5 matching votes in each of two rounds, or when 3 others report it. r0, r1, "
        "r2 and 2 more had reached seq 1 at t=0.18s.",
    ),
    (
        "healthy", 1, "Checkpoint 8",  # seq 8 executes at 0.88s
        "Replicas take a checkpoint every 4 sequence numbers, and it is stable with 5 matching digests. r4 had those "
        "for seq 8 at t=0.9s.",
    ),
    ("primary down", 2.1, "c-1 timed out", "c-1 sent request 2 to r0 at t=1s, and had no reply at t=1.8s."),
    (
        "primary down", 2.67, "View 1 started",
        "A view starts when its primary has 5 VIEW-CHANGE messages. r1 asked for view 1 at t=2.62s, and r1 had them "
        "at t=2.64s.",
    ),
    (
        "two primaries down", 3.5, "View 2 started",
        "asked for view 2 at t=3.44s, when view 1 under r1 had timed out, and r2 had them at t=3.46s. Once 5 replicas "
        "have asked for a view, it must start within 800ms. r6 waited for view 1 from t=2.64s to t=3.44s,",
    ),
    (
        "three primaries down", 5.1, "View 3 started",
        "asked for view 3 at t=5.06s, when 2 other views had timed out, and r3 had them at t=5.08s. Once 7 replicas "
        "have asked for a view, it must start within 1.6s (doubled after each failed view).",
    ),
    ("commits held", 2.1, "completed after", "2 views started between t=0.96s and t=1.8s."),
    (
        "no quorum", 3, "completed after",
        "A request needs matching votes from 5 of the 7 replicas. From t=0.5s to t=2s, only 4 were running.",
    ),
    (
        "slow network", 2.6, "completed after",  # 5 delays of 300ms
        "c-1 sent request 1 at t=1s, and had 3 matching replies at t=2.5s.",
    ),
    (
        "r6 restarts", 1.6, "State transfer",  # STATUS, CHECKPOINT, FETCH and STATE-TRANSFER take 80ms
        "A replica fetches a later checkpoint once 3 replicas have reported the same digest for it. r6 had executed "
        "only up to seq 1 when checkpoint 8 arrived at t=1.58s. All 42 COMMIT messages to r6 for seq 2 to 8 were lost",
    ),
    (
        "empty new-view", 2.7, "r6 rejected",
        "A NEW-VIEW must follow from the 5 valid VIEW-CHANGE messages that it contains. r6 got this NEW-VIEW from r1 "
        "at t=2.66s.",
    ),
]  # fmt: skip
ATTACKS = [
    ("slow primary", 0.1, "r0", "r0 holds each request for 640ms, just under the timeout of 800ms."),
    (
        "silent primary", 0.1, "r0",
        "A client resends its request to all replicas after 800ms. A backup asks for a new view if a request that it "
        "knows of waits for 800ms.",
    ),
    (
        "equivocator primary", 0.1, "r0",
        "so neither gets 5 COMMIT messages. A backup asks for a new view if a request that it knows of waits for "
        "800ms.",
    ),
    (
        "three modes", 0.1, "r6",
        "A quorum needs only 5 of the 7 replicas, and counts only matching votes. A client needs 3 matching replies.",
    ),
    ("three colluders", 0.1, "r4", "Two quorums of 5 may share only 3 replicas"),
    (
        "three liars", 0.5, "r4",  # no replica has replied yet
        "A client trusts 3 matching replies, because at most 2 may be false. r4, r5 and r6 can all return the same "
        "false result.",
    ),
    (
        "three liars", 6.85, "returned: forged",
        "A client accepts any result that 3 replicas return. c-1 had that many for “forged” at t=6.76s. A client "
        "trusts 3 matching replies, because at most 2 may be false. r4, r5 and r6 all returned the same false result.",
    ),
    (
        "three liars", 6.85, "r0 rejected",
        "A replica installs a state only if 3 replicas have reported its digest. r0 got this STATE-TRANSFER from r5 "
        "at t=6.8s.",
    ),
]  # fmt: skip
CASES = sorted([*STATUS_LINES, *AGENTS, *LINES, *ATTACKS])  # the questions about one moment are neighbours


def history_at(name, until):
    script, params = RUNS[name]
    return history_of("pbft", 1, script, until, params)


@lru_cache(maxsize=1)
def moment_at(name, until):
    return Moment(history_at(name, until))


def evidence_at(name, until):
    return RunEvidence(history_at(name, until).sim)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "until", "question", "expected"), CASES, ids=[f"{case[0]}-{case[1]}-{case[2]}" for case in CASES]
)
def test_an_answer_has_the_numbers_of_its_run(name, until, question, expected):
    moment = moment_at(name, until)
    if question == STATUS:
        answer = moment.status()
    else:
        answer = moment.agent(question) if question in moment.sim.ids else moment.line(question)
    assert expected in answer.text


def test_an_idle_client_has_its_rate_and_the_time_until_its_next_request():
    moment = Moment(history_of("pbft", 1, [], 0.001, PARAMS | {"rate": 0.25}))
    due = cluster.clients(moment.sim)[0].ctx.timers["ask"][TIME] - moment.sim.now
    assert moment.agent("c-1").text == (
        "A client makes requests at random times, 0.25 a second on average. c-1 has none pending, and its next is due "
        f"in {brief_duration(due)}."
    )


def test_a_tolerated_partition_has_the_quorum_and_the_replicas_that_remain():
    assert list(REASONS.no_harm(evidence_at("r6 cut off", 0.06))) == [
        "A request needs matching votes from 5 of the 7 replicas. 6 can still send theirs."
    ]


def test_a_stall_with_too_many_faults_counts_the_correct_replicas():
    evidence = evidence_at("three modes", 0.1)
    assert list(status.excess_faults(evidence, cluster.replicas(evidence.sim)[4:])) == [
        "A request needs matching votes from 5 of the 7 replicas. With r4, r5 and r6 faulty, the correct ones have "
        "only 4."
    ]


def test_a_violation_with_too_many_faults_has_the_bound_and_the_size_of_the_group():
    evidence = evidence_at("three modes", 0.1)
    sim, harm = evidence.sim, ReportedHarm(Measure.VIOLATION, invariant="agreement")
    period = HarmPeriod(harm, 0, sim.now, sim.fault_log.spans.active(), is_over=True)
    assert list(REASONS.harm(evidence, period)) == [
        "PBFT is safe only while at most 2 of the 7 replicas have been Byzantine. In this run, r4, r5 and r6 have."
    ]


def test_a_request_whose_votes_were_lost_waits_for_the_retransmission():
    evidence = evidence_at("votes lost", 0.7)
    [answer] = evidence.notes(notes.Answered)
    # The backups have the request from 0.14s and send STATUS at 0.54s. It, the resent votes and the replies take 60ms.
    assert next(iter(REASONS.rules[notes.Answered](evidence, answer))) == (
        "A replica asks the others for missing messages after 400ms without progress. c-1 sent request 1 at t=0.1s, "
        "and had 3 matching replies at t=0.6s."
    )


def test_a_request_that_did_not_need_the_lost_votes_blames_no_retransmission():
    evidence = evidence_at("spare votes lost", 0.7)
    [answer] = evidence.notes(notes.Answered)
    assert next(iter(REASONS.rules[notes.Answered](evidence, answer))).startswith("A request takes 5 message delays")


def test_a_view_whose_first_request_is_not_in_the_trace_has_only_the_time_of_its_quorum():
    evidence = evidence_at("primary down", 2.64)
    [start] = evidence.notes(notes.NewView)
    assert list(REASONS.rules[notes.NewView](evidence, replace(start, data=notes.NewView(view=8, kept=0)))) == [
        "A view starts when its primary has 5 VIEW-CHANGE messages. r1 had them at t=2.64s."
    ]


def test_a_primary_that_cannot_decide_has_more_view_changes_than_the_quorum():
    evidence = evidence_at("primary down", 2.63)
    _, primary, *backups = cluster.replicas(evidence.sim)
    primary.view_changes.update({backup.id: backup.view_changes[backup.id] for backup in backups})
    assert next(iter(view_changes.new_view_wait(evidence, 1, primary))) == (
        "View 1 starts when its primary r1 has 5 VIEW-CHANGE messages. It has 6, from r1, r2, r3 and 3 more, but they "
        "leave open which batches to keep."
    )
