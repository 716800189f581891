"""The reasons that Raft gives for `W` and `w`, compared with the notes and the state of the run."""

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.runtime.events import TIME
from scenarios.raft import cluster, notes
from scenarios.raft.faults import MISBEHAVIOURS
from scenarios.raft.headlines import headlines
from scenarios.raft.stores import Answered
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration


def moment_of(seed, script, until, **params):
    return Moment(history_of("raft", seed, script, until, params))


def notes_of(moment, kind):
    return [note for note in moment.sim.trace.notes if isinstance(note.data, kind)]


def agent_of(moment, name):
    return moment.sim.agents[moment.sim.ids[name]]


@pytest.mark.parametrize(
    ("fault", "until", "cause"),
    [
        ("partition * > s1", 2.1, "it reaches 5/5 voters, but hears from none"),
        ("partition s2,s3,s4 > s1", 2.1, "it reaches 5/5 voters, but hears from only 1"),
        ("partition s1 > *", 2.05, "it reaches 1/5 voters and needs 3"),
        ("partition s1,s2 | *", 2.05, "it reaches 2/5 voters and needs 3"),
        ("latency 400ms", 2.35, "4/5 voters are in a later term"),
    ],
)
def test_the_status_line_names_the_direction_that_fails(fault, until, cause):
    [headline] = headlines(history_of("raft", 15773, [f"at 2s {fault}"], until).sim)
    assert headline.texts[0].startswith("leader s1 cannot commit") and headline.texts[0].endswith(f": {cause}")


def test_a_leader_that_hears_nothing_is_not_replaced():
    _, fate, election = moment_of(15773, ["at 2s partition * > s1"], 3.5).status().points
    assert "HeartbeatReply messages from s2, s3, s4 and s5 to s1 since t=2s" in fate and "lost in the partition" in fate
    assert election.startswith("The heartbeats of s1 still reach the running followers")
    healed = moment_of(15773, ["at 2s partition * > s1", "at 4s heal"], 4.6)
    assert healed.status().text.endswith("Those of s1 kept arriving, so it stayed the leader.")
    assert len(notes_of(healed, notes.Elected)) == 1


def test_a_follower_whose_acknowledgements_are_lost_is_not_said_to_conflict():
    moment = moment_of(15871, ["at 1s partition leader > *"], 2)
    follower, leader = agent_of(moment, "s5"), cluster.current_leader(moment.sim)
    rule, fate, _ = moment.agent("s5").points
    assert rule.startswith("A leader sends no more entries to a follower that has not acknowledged its last request.")
    assert rule.endswith(f"s5's log ends at index {follower.log.last}, and {leader.name}'s at {leader.log.last}.")
    assert f"from s5 to {leader.name}" in fate and fate.endswith("were lost in the partition.")


def test_a_client_that_wrote_to_a_crashed_leader_waits_for_its_timeout():
    script = ["at 0.35s crash leader"]
    moment = moment_of(15870, script, 0.6)
    client = agent_of(moment, "c-1")
    remaining = client.ctx.timers["retry"][TIME] - moment.sim.now
    rule, fate, _ = moment.status().points
    assert rule.endswith(
        f"c-1 tried s2 at {format_moment(client.issued_at)}, and retries in {brief_duration(remaining)}."
    )
    assert fate.endswith("was lost because s2 was down.")
    assert f"c-1 tried s2 at {format_moment(client.issued_at)}" in moment_of(15870, script, 1.2).status().text


@pytest.mark.parametrize(("seed", "fault"), [(5, "crash leader"), (6, "freeze leader"), (7, "partition leader | *")])
def test_an_outage_passes_through_the_timeout_the_election_and_the_retry(seed, fault):
    moment = moment_of(seed, [f"at 1s {fault}"], 1.8, election_timeout="200ms-350ms")
    campaign = next(note for note in notes_of(moment, notes.Stands) if note.time > 1_000_000)
    elected, leader = notes_of(moment, notes.Elected)[-1], cluster.current_leader(moment.sim)
    timeout, election, retry = moment.status().points
    assert (
        f"after a random 200ms to 350ms without a message from a leader. {moment.sim.names[campaign.agent]} " in timeout
    )
    assert timeout.endswith(f"timed out at {format_moment(campaign.time)}.")
    assert f"{leader.name} asked at" in election and election.endswith(f" at {format_moment(elected.time)}.")
    assert retry.startswith("A client waits 350ms for a reply")
    assert any(retry.endswith(f"reply at {format_moment(note.time)}.") for note in notes_of(moment, Answered))


def test_an_isolated_leader_learns_of_its_successor_after_the_heal():
    script = ["at 1s partition leader | *", "at 2s heal"]
    assert "s2 is still in term 1, although s5 leads term 2" in moment_of(5, script, 1.8).agent("s2").text
    moment = moment_of(5, script, 2.3)
    rule, successor, fate = moment.line("s2 steps down").points
    assert rule.endswith(
        f"term 2 in the Heartbeat of s5 at {format_moment(notes_of(moment, notes.StepsDown)[0].time)}."
    )
    assert successor == f"s5 had led term 2 since {format_moment(notes_of(moment, notes.Elected)[-1].time)}."
    assert "lost in the partition" in fate


def test_a_slow_network_lets_no_election_finish():
    moment = moment_of(6, ["at 1s latency 400ms"], 3)
    candidate = cluster.leading_candidate(cluster.running_candidates(moment.sim))
    votes, round_trip, fate = moment.status().points
    assert f"3 of the 5 voters. {candidate.name} asked at" in votes and votes.endswith("has only its own.")
    assert round_trip.endswith("at most 300ms. A message takes 400ms one way.")
    assert f"for term {candidate.term} are still in flight" in fate


def test_a_server_that_returns_with_a_high_term_deposes_the_leader():
    script = ["at 0.5s partition s1 | *", "at 1.5s heal"]
    assert "log is less up-to-date than its own. So s2, s3, s4 and s5" in moment_of(3, script, 1.6).agent("s1").text
    moment = moment_of(3, script, 2.4)
    term = notes_of(moment, notes.StepsDown)[0].data.term
    assert f"s5 got term {term} in the HeartbeatReply of s1" in moment.status().points[0]
    assert moment.status().points[0].endswith(f"{term - 1} elections without a winner had raised the term.")


def test_an_outage_without_a_majority_blames_no_earlier_election():
    moment = moment_of(1, ["at 0.5s crash s1,s2,s3", "at 1.5s restart s1"], 2.4)
    assert moment.status().points[0].endswith("3 of the 5 voters. From t=0.5s to t=1.5s, only 2 were running.")
    assert "candidate" not in moment.status().text


def test_check_quorum_makes_a_leader_step_down():
    rule, fate = moment_of(4, ["at 0.5s partition * > leader"], 1, check_quorum=True).line("steps down").points
    assert rule.startswith("With CheckQuorum") and "300ms" in rule
    assert "HeartbeatReply" in fate and fate.endswith("lost in the partition.")


def test_a_restarted_follower_gets_a_snapshot():
    script = ["at 0.5s crash s1", "at 2s restart s1"]
    assert moment_of(4, script, 2.05, snapshot_every=4).agent("s1").text.startswith("A leader sends its snapshot")
    rule, stop, _ = moment_of(4, script, 2.3, snapshot_every=4).line("installs a snapshot").points
    assert "every 4 entries" in rule and stop == "s1 was down from t=0.5s to t=2s."


def test_a_stale_read_names_the_server_that_answered_alone():
    script = ["at 0.4s byzantine s1 answers-alone", "at 0.4s partition s1,c-1 | *"]
    moment = moment_of(2, script, 6, rate=30.0, keys=1, write_share=0.1)
    assert moment.sim.invariant_checker.broken
    assert "s1 answers reads from its own state" in moment.status().points[0]


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_names_the_rule_that_it_breaks(mode):
    first = moment_of(1, [f"at 0.01s byzantine s1 {mode.name}"], 0.02).agent("s1").points[0]
    assert "s1" in first and not first.startswith("A follower starts")
