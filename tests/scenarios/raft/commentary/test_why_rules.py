"""Each timeout and limit that a reason of Raft states has the numbers that a run shows."""

from itertools import pairwise

import pytest

from engine.base.duration import MILLISECOND
from engine.judge.harms import Measure
from engine.runtime.events import MESSAGE, SENT, TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.raft.commentary.why import clients, elections
from scenarios.raft.protocol import messages, notes
from scenarios.raft.protocol.client import Answered, Redirect
from tests.scenarios.raft.why_rules_support import (
    CLIENT,
    HEARTBEAT,
    S1,
    S2,
    S3,
    S5,
    about_agent,
    about_faults,
    about_harm,
    run_of,
)
from tests.support.moments import After, commanded, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration


def test_the_range_of_the_election_timeout():
    run = run_of("at 0s crash s2", servers=2)
    campaigns = [next_note(run, notes.Stands) for _ in range(100)]
    waits = [later.time - earlier.time for earlier, later in pairwise(campaigns)]
    rule = "tries again if it has not won within a random {} to {}"
    assert_states(rule_of(run.sim, campaigns[-1]), rule, min(waits), max(waits), within=15 * MILLISECOND)
    text = elections.round_trip_rule(run.sim.agents[S1])
    assert_states(text, "the election timeout, which is at most {}", max(waits), within=15 * MILLISECOND)


def test_the_silence_after_which_a_follower_starts_an_election():
    run = run_of("at 0.2s crash s1", election_timeout="400ms-400ms")
    campaign = next_note(run, notes.Stands, lambda note: note.agent != S1)
    silence = campaign.time - arrivals(run.sim, messages.Heartbeat, campaign.agent)[-1][TIME]
    assert_states(rule_of(run.sim, campaign), "starts an election after {} without a message from a leader", silence)


def test_the_time_for_which_a_server_ignores_a_candidate():
    campaigns = [f"at {time}ms campaign s2" for time in range(300, 900, 10)]
    run = run_of("at 0.2s crash s1", "at 0.2s hold timers", *campaigns, servers=3, prevote=True)
    text = about_agent(run_until(run, After(notes.Stands, term=2, plus=0.005)), S2)
    sim = run_until(run, After(notes.Stands, term=2, tentative=False))
    silence = arrivals(sim, messages.Vote, S2)[0][SENT] - arrivals(sim, messages.Heartbeat, S3)[-1][TIME]
    assert_states(text, "may ignore a candidate for {} after it hears from a leader", silence, within=10 * MILLISECOND)


@pytest.mark.parametrize(
    ("faults", "heartbeat", "rule"),
    [(["at 0.55s slow s1 4x"], 0.2, "a heartbeat every {} by its own timer"), ([], 0.45, "a heartbeat only every {}")],
)
def test_the_time_between_two_heartbeats(faults, heartbeat, rule):
    run = run_of("at 0s hold timers s2,s3,s4,s5", *faults, heartbeat=heartbeat)
    sim = run_until(run, lambda sim: len(arrivals(sim, messages.Heartbeat, S2)) == 5)
    first, second, *_ = arrivals(sim, messages.Heartbeat, S2)
    assert_states(about_agent(sim, S2), rule, second[SENT] - first[SENT])


def test_the_length_of_a_lease():
    reads = ["at 0.55s get c-1 tea"] * 80  # each takes 4ms
    script = ["at 0s skew s5 +1%", "at 0.2s put c-1 tea 5", "at 0.3s partition s2,s3,s4,s5 > s1", *reads]
    sim = run_until(run_of(*script, reads="lease"), lambda sim: sim.agents[S1].pending_reads)
    lease = sim.now - arrivals(sim, messages.Heard, S1)[-1][MESSAGE].sent
    assert_states(about_harm(sim, Measure.FAILURES), "answers reads alone for {}", lease, within=4 * MILLISECOND)


def test_the_silence_after_which_a_leader_steps_down():
    run = run_of("at 0.4s partition * > s1", check_quorum=True)
    left = next_note(run, notes.StepsDown)
    silence = left.time - arrivals(run.sim, messages.Heard, left.agent)[-1][MESSAGE].sent
    assert_states(rule_of(run.sim, left), "a leader steps down after {} without replies", silence, within=HEARTBEAT)


def test_the_time_that_a_transfer_may_take():
    run = run_of("at 0.3s crash s5", "at 0.4s transfer s5")
    started, aborted = next_note(run, notes.HandsOver), next_note(run, notes.TransferAborted)
    waited = aborted.time - started.time
    assert_states(rule_of(run.sim, aborted), "A leader aborts a transfer after {}", waited, within=HEARTBEAT)


def test_the_time_for_which_a_transfer_blocks_requests():
    # Each client sends one write, so the leader gets one every 20ms. Redirects to it take 4ms.
    writes = [f"at {900 + 20 * number}ms put c-{number} tea 5" for number in range(1, 10)]
    run = run_of("at 0.3s hold timeout-now", "at 0.4s transfer s5", *writes, clients=9)
    started = next_note(run, notes.HandsOver)
    text = rule_of(run.sim, started)
    waited = next_note(run, notes.Received).time - started.time
    assert_states(text, "A leader refuses requests for up to {}", waited, within=20 * MILLISECOND)


def test_the_rounds_in_which_a_learner_must_catch_up():
    run = run_of("at 0.4s add-server", "at 0.401s partition s1 > s4", servers=3, heartbeat=0.1)
    starts = set()

    def has_stalled(sim):
        starts.update(one.started_at for one in sim.agents[S1].catch_up.values())
        return notes_of(sim, notes.LearnerStalled)

    [stalled] = notes_of(run_until(run, has_stalled), notes.LearnerStalled)
    rounds = [end - start for start, end in pairwise(sorted(starts))]
    assert_states(rule_of(run.sim, stalled), "A leader waits {} rounds of {} for a learner", len(rounds), rounds[-1])


def test_the_requests_that_a_follower_may_leave_unacknowledged():
    run = run_of("at 0.2s hold append-entries s1 > s5", *["at 0.2s put c-1 tea 5"] * 6, pipeline=3, heartbeat=0.3)
    sim = run_until(run, After(Answered, count=6))
    sent = RunEvidence(sim).fates(messages.AppendEntries, since=200 * MILLISECOND, to=S5).messages
    assert_states(about_agent(sim, S5), "has not acknowledged its last {} requests", len(sent))


def test_the_requests_that_a_new_leader_sends_to_a_silent_follower():
    run = run_of("at 0s partition s1 > s5", *["at 0.2s put c-1 tea 5"] * 3, heartbeat=0.3)
    sim = run_until(run, After(Answered, count=3))
    sent = RunEvidence(sim).fates(messages.AppendEntries, since=0, to=S5, where=lambda one: one.entries).messages
    assert len(sent) == 1, about_agent(sim, S5)


def test_the_entries_between_two_snapshots():
    run = run_of("at 0.2s crash s5", *["at 0.3s put c-1 tea 5"] * 7, "at 1s restart s5", snapshot_every=4)
    first = run_until(run, lambda sim: sim.agents[0].snapshot.index).agents[0].snapshot.index
    assert_states(rule_of(run.sim, next_note(run, notes.Installed)), "compacts its log every {} entries", first)


def test_the_time_for_which_a_client_waits():
    run = run_of("at 0.2s partition * > c-1", "at 0.3s put c-1 tea 5")
    client = run.sim.agents[run.sim.ids["c-1"]]
    sent = run_until(run, lambda sim: client.command).now
    first = client.ctx.timers["retry"]
    resent = run_until(run, lambda sim: client.ctx.timers["retry"] is not first).now
    assert_states(clients.retry_rule(client), "A client waits {} for a reply", resent - sent)


def test_the_entries_that_a_faulty_disk_loses():
    run = run_of(
        *["at 0.2s put c-1 tea 5"] * 5, "at 0.3s byzantine s5 loses-writes", "at 0.3s crash s5", "at 0.31s restart s5"
    )
    stored = run_until(run, commanded("byzantine")).agents[S5].log.last
    kept = run_until(run, commanded("restart")).agents[S5].log.last
    assert_states(about_faults(run.sim), "loses its last {} entries in a restart", stored - kept)


def test_a_redirect_does_not_restart_the_timer_of_a_client():
    run = run_of("at 0.2s partition c-1 > s1", "at 0.3s put c-1 tea 5")
    sim = run_until(run, lambda sim: arrivals(sim, Redirect, CLIENT))
    text, [redirect] = about_agent(sim, CLIENT), arrivals(sim, Redirect, CLIENT)
    timer_start = sim.agents[CLIENT].ctx.timers["retry"][SENT]
    assert timer_start < redirect[TIME], text
