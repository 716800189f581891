"""Each rule that a reason of PBFT states about requests, checkpoints and recovery has the numbers that a run shows."""

import pytest

from engine.protocols.replicated import Request
from engine.runtime.events import MESSAGE, SENT, TIME
from scenarios.pbft.protocol import messages, notes
from scenarios.pbft.queries import cluster, observed
from tests.scenarios.pbft.rule_runs import OWN, PAY, about_agent, about_fault, run_of, sent_by
from tests.scenarios.pbft.support import receive_all, snapshot_at
from tests.support.moments import commanded, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration


def test_the_timeout_and_the_replies_of_a_client():
    run = run_of("at 0s crash r0", PAY)
    asked, resent = next_note(run, notes.Asked), next_note(run, notes.AsksAll)
    rule = rule_of(run.sim, resent)
    replies = count_senders(run.sim, messages.Reply, next_note(run, notes.Answered).agent)
    assert_states(rule, "to all replicas after {} without {} matching replies", resent.time - asked.time, replies)
    assert_states(about_fault("crash r0"), "r0 is down; a client resends after {}", resent.time - asked.time)
    assert_states(about_fault("latency 1s"), "a client resends after {}", resent.time - asked.time)


def test_the_message_delays_and_the_replies_of_a_request():
    run = run_of(PAY)
    asked, answered = next_note(run, notes.Asked), next_note(run, notes.Answered)
    [request] = arrivals(run.sim, Request, 0)
    delays = (answered.time - asked.time) / (request[TIME] - request[SENT])
    replies = count_senders(run.sim, messages.Reply, answered.agent)
    assert_states(rule_of(run.sim, answered), "A request takes {} message delays in a row", delays)
    assert_states(rule_of(run.sim, answered), "and had {} matching replies", replies)
    assert_states(about_fault("byzantine r6 liar"), "A client needs {} matching replies", replies)


def test_the_votes_that_prepare_and_commit_a_batch():
    run = run_of(PAY)
    backup = 1
    run_until(run, lambda sim: any(slot.prepared for slot in sim.agents[backup].log.values()))
    prepares = OWN + count_senders(run.sim, (messages.PrePrepare, messages.Prepare), backup)
    commits = OWN + count_senders(run.sim, messages.Commit, next_note(run, notes.Executed).agent)
    rule = rule_of(run.sim, next_note(run, observed.Final))
    for votes in (prepares, commits):
        assert_states(rule, "executes a batch after {} matching votes in each of two rounds", votes)


@pytest.mark.parametrize(
    ("phase", "kinds", "words"),
    [
        ("prepared", (messages.PrePrepare, messages.Prepare), "Seq 1 needs {} matching prepare votes"),
        ("committed", messages.Commit, "Seq 1 executes after {} matching COMMIT messages"),
    ],
)
def test_the_votes_that_a_backup_waits_for(phase, kinds, words):
    run = run_of(PAY)
    rule = about_agent(run_until(run, lambda sim: arrivals(sim, kinds, 1)), "r1")
    run_until(run, lambda sim: getattr(sim.agents[1].log[1], phase))
    assert_states(rule, words, OWN + count_senders(run.sim, kinds, 1))


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("crash r6", "A request needs matching votes from {} of the {} replicas"),
        ("latency 1s", "Each round of votes waits for the first {} of {}"),
        ("byzantine r6 silent", "A quorum needs only {} of the {} replicas"),
    ],
)
def test_the_quorum_that_tolerates_a_fault(fault, words):
    run = run_of(PAY)
    first = next_note(run, notes.Executed).agent
    needed = OWN + count_senders(run.sim, messages.Commit, first)
    next_note(run, notes.Answered)
    assert_states(about_fault(fault), words, needed, OWN + count_senders(run.sim, messages.Commit, first))


def test_the_wait_before_a_replica_asks_for_missing_messages():
    run = run_of("at 0s hold prepare", PAY)
    accepted = next_note(run, notes.Accepts)
    asked, *_ = sent_by(run_until(run, lambda sim: sent_by(sim, "r0", messages.Status)), "r0", messages.Status)
    assert_states(about_fault("loss 1%"), "missing messages after {} without progress", asked[SENT] - accepted.time)


def test_the_reports_from_which_a_lagging_replica_executes():
    run = run_of("at 0s crash r6", PAY, "at 2s restart r6")
    rule = rule_of(run.sim, next_note(run, observed.Final))
    lag = about_agent(run_until(run, commanded("restart")), "r6")
    next_note(run, notes.Executed, lambda note: note.agent == 6)
    reports = count_senders(run.sim, messages.Committed, 6)
    assert_states(rule, "or when {} others report it", reports)
    assert_states(lag, "executes each batch that {} of them report", reports)


def test_the_interval_and_the_quorum_of_a_checkpoint():
    run = run_of(*[PAY] * 4)
    stable = next_note(run, observed.Stable)
    assert_states(
        rule_of(run.sim, stable),
        "a checkpoint every {} sequence numbers, and it is stable with {} matching digests",
        stable.data.seq,
        OWN + count_senders(run.sim, messages.Checkpoint, stable.agent),
    )


def test_the_high_watermark_and_the_checkpoint_that_raises_it():
    script = ["at 0s hold checkpoint", *[PAY] * 20, "at 20s unhold"]
    run = run_of(*script, f=1, timeout=60, checkpoint_interval=9, authentication="none")
    rule = about_agent(run_until(run, commanded("unhold")), "r0")
    highest = sent_by(run.sim, "r0", messages.PrePrepare)[-1][MESSAGE].seq
    next_note(run, notes.Accepts, lambda note: note.data.number > highest)
    confirmations = OWN + count_senders(run.sim, messages.Checkpoint, 0)
    assert_states(rule, "above its high watermark of {} until {} replicas confirm", highest, confirmations)


def test_the_reports_after_which_a_replica_fetches_a_state():
    run = run_of("at 0s crash r6", *[PAY] * 4, "at 3s restart r6")
    reports = count_senders(run_until(run, lambda sim: sim.agents[6].fetch_target), messages.Checkpoint, 6)
    rule = rule_of(run.sim, next_note(run, notes.CatchesUp))
    assert_states(rule, "fetches the state of a checkpoint once {} others report the same digest; r6", reports)


def test_the_reports_without_which_a_replica_rejects_a_state():
    run, snapshot = run_of(authentication="none"), snapshot_at(3)
    *others, lagging = cluster.replicas(run.sim)
    state = messages.State(snapshot, 0)
    others[0].ctx.send(lagging.id, state)
    rule = rule_of(run.sim, next_note(run, observed.Rejected))
    reports = 0
    while not notes_of(run.sim, notes.CatchesUp):
        receive_all(lagging, messages.Checkpoint(snapshot.seq, snapshot.digest(), others[reports].id), state)
        reports += 1
    assert_states(rule, "installs a state only if {} replicas have reported its digest", reports)
