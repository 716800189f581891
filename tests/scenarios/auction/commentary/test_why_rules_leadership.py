"""Each rule that a reason states about the leader of a market has the numbers that a run shows."""

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import MESSAGE, SENT, TARGET, TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.commentary.why.agents import stopped_agent
from scenarios.auction.commentary.why.leadership import no_leader
from scenarios.auction.protocol import messages, notes
from scenarios.auction.queries import cluster
from tests.scenarios.auction.small_market import SHORT, next_arrival, rules_at, run_of
from tests.support.moments import commanded, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of, text_of

pytestmark = pytest.mark.integration


def last_arrival(run, kind, to):
    return arrivals(run.sim, kind, run.sim.ids[to])[-1]


def test_the_length_of_the_leadership_lease():
    # The leader renews the lease on the task at each report, for as long as it leads.
    run = run_of("at 1s announce m-1 8 weld", "at 1.2s crash s-1,w-1", lease=0.1, latency=0.001)
    run_until(run, commanded("crash"))
    rule, heartbeat = rules_at(run, "m-1"), last_arrival(run, messages.Heartbeat, "w-1")[SENT]
    stop = next_note(run, notes.GaveUp)
    *_, previous, last = [event[SENT] for event in arrivals(run.sim, messages.Renewed, stop.agent)]
    assert_states(rule, "A manager leads for {} from each heartbeat", last - heartbeat, within=last - previous)
    assert_states(rule, "The lease of m-1 lasts until t={}", last, within=last - previous)


@pytest.mark.parametrize("voter", ["s-1", "w-1"])
def test_the_acks_of_one_voter_renew_the_lease(voter):
    run = run_of(f"at 0.2s crash {voter}", "at 8s announce m-1 1 weld")
    sim = run_until(run, commanded("crash"))
    rule = text_of(stopped_agent(RunEvidence(sim), sim.agents[sim.ids[voter]]))
    assert notes_of(run_until(run, commanded("announce")), notes.Announced), rule


def test_the_election_timeout():
    run = run_of("at 1.2s crash m-1")
    run_until(run, commanded("crash"))
    rule = rules_at(run, "s-1")
    silence = next_arrival(run, messages.Claim)[SENT] - last_arrival(run, messages.Heartbeat, "s-1")[TIME]
    assert_states(rule, "requests it after {} without a heartbeat", silence)


def test_the_silence_after_which_the_witness_votes():
    # With its fast clock, the standby requests a vote many times a second.
    run = run_of("at 0.2s crash m-1", "at 0.2s skew s-1 +2000%", latency=0.001)
    run_until(run, commanded("crash"))
    rule = rules_at(run, "w-1")
    takeover = next_note(run, notes.TookOver)
    *_, refused, granted = [event[TIME] for event in arrivals(run.sim, messages.Claim, run.sim.ids["w-1"])]
    silence, error = granted - last_arrival(run, messages.Heartbeat, "w-1")[TIME], granted - refused
    assert_states(rule, "The witness votes for a standby only after {} without a heartbeat", silence, within=error)
    assert_states(rule_of(run.sim, takeover), "can take over after {} without a heartbeat; s-1", silence, within=error)


def test_the_votes_that_a_leader_needs():
    run = run_of("at 0.2s crash m-1,w-1", "at 2s restart w-1")
    sim = run_until(run, commanded("restart"))
    rule = text_of(no_leader(RunEvidence(sim), list(cluster.managers(sim))))
    votes = count_senders(sim, messages.Grant, next_note(run, notes.TookOver).agent)
    asked = {event[TARGET] for event in sim.trace.ring if isinstance(event[MESSAGE], messages.Claim)}
    assert_states(rule, "A leader needs {} of the {} votes", 1 + votes, 1 + len(asked))
    assert votes == 1, rule


def test_the_time_after_which_a_leader_stops_renewing():
    run = run_of("at 1.2s partition * > m-1")
    stop = next_note(run, notes.StoppedRenewing)
    acked = last_arrival(run, messages.HeartbeatAck, "m-1")[MESSAGE].sent
    assert_states(rule_of(run.sim, stop), "stops renewing its lease after {} without an ack", stop.time - acked)


def test_the_time_for_which_a_payment_waits_for_the_standby():
    run = run_of(SHORT, "at 1.2s crash s-1", latency=0.001, window=0.05)
    run_until(run, commanded("crash"))
    heard = last_arrival(run, messages.HeartbeatAck, "m-1")[TIME]
    next_arrival(run, messages.Result)
    rule = rules_at(run, "m-1")
    delivered = len(notes_of(run.sim, notes.Delivered))
    assert_states(rule, "m-1 has waited since t={}, and holds back {} payment", heard, delivered)
    silence = next_note(run, notes.Paid).time - heard
    assert_states(
        rule, "or after waiting {} for its ack; m-1", silence, within=50 * MILLISECOND
    )  # it checks once per window


def test_a_new_leader_waits_for_its_partner_from_the_takeover():
    run = run_of(SHORT, "at 1.9s crash m-1", latency=0.001, window=0.05)
    takeover = next_note(run, notes.TookOver)
    next_arrival(run, messages.Result, to="s-1")
    rule = rules_at(run, "s-1")
    assert_states(rule, "s-1 has waited since t={}", takeover.time)
    wait = next_note(run, notes.Paid).time - takeover.time
    assert_states(rule, "or after waiting {} for its ack", wait, within=50 * MILLISECOND)


def test_the_time_for_which_a_new_leader_holds_back_old_tasks():
    run = run_of("at 0.2s crash m-1", "at 1s announce s-1 1 weld")
    takeover = next_note(run, notes.TookOver)
    rule = rule_of(run.sim, takeover)
    assert_states(rule, "announces no old task for {}", next_note(run, notes.Announced).time - takeover.time)
