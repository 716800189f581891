"""Each rule that a reason of Raft states has the numbers that a run shows."""

from itertools import pairwise

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import MESSAGE
from scenarios.raft import messages, notes
from scenarios.raft.reconfiguration import MAX_CATCH_UP_ROUNDS
from scenarios.raft.why import clients
from tests.support.guilty_faults import history_of
from tests.support.moments import run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration

PARAMS = {
    "clients": 1,
    "rate": 0.0,
    "latency": 0.002,
    "latency_model": "constant",
    "election_timeout": "400ms-600ms",
    "heartbeat": 0.02,
}
HEARTBEAT = 20 * MILLISECOND  # a leader checks its deadlines at each heartbeat
OWN = 1  # a server counts its own vote and its own copy


def run_of(*script, **params):
    return history_of("raft", 1, ["at 0.1s campaign s1", *script], 0, PARAMS | params)


def test_the_range_of_the_election_timeout():
    run = run_of("at 0s crash s2,s3,s4,s5")
    campaigns = [next_note(run, notes.Stands) for _ in range(100)]
    waits = [later.time - earlier.time for earlier, later in pairwise(campaigns)]
    rule = "tries again if it has not won within a random {} to {}"
    assert_states(rule_of(run.sim, campaigns[-1]), rule, min(waits), max(waits), within=15 * MILLISECOND)


def test_the_votes_that_elect_a_leader():
    run = run_of()
    elected = next_note(run, notes.Elected)
    votes = OWN + count_senders(run.sim, messages.Vote, elected.agent)
    assert_states(rule_of(run.sim, elected), "A candidate needs the votes of {} of the 5 voters", votes)


def test_the_copies_that_commit_an_entry():
    run = run_of("at 0.2s put c-1 tea 5")
    appended = next_note(run, notes.Received, lambda note: note.data.entry == 2)
    rule = rule_of(run.sim, appended)
    sim = run_until(run, lambda sim: sim.agents[appended.agent].commit_index == 2)
    copies = OWN + sum([event[MESSAGE].index == 2 for event in arrivals(sim, messages.Appended, appended.agent)])
    assert_states(rule, "commits an entry once it is stored on {} of the 5 voters", copies)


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


def test_the_rounds_in_which_a_learner_must_catch_up():
    run = run_of("at 0.4s add-server", "at 0.401s partition s1 > s6")
    added, stalled = next_note(run, notes.Changes), next_note(run, notes.LearnerStalled)
    rule = f"A leader waits {MAX_CATCH_UP_ROUNDS} rounds of {{}} for a learner"
    assert_states(rule_of(run.sim, stalled), rule, (stalled.time - added.time) / MAX_CATCH_UP_ROUNDS, within=HEARTBEAT)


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
