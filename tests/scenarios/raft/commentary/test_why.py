"""The reasons that Raft gives for `W` and `w`, compared with the notes and the state of the run."""

import re

import pytest

from engine.base.duration import SECOND, format_moment
from engine.base.viewdata.countdown_text import format_remaining
from engine.declarations.stories import obstacle_of
from engine.runtime.events import TIME
from scenarios.raft.checks.faults import MISBEHAVIOURS
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered, Asked
from scenarios.raft.queries import cluster
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row

pytestmark = pytest.mark.integration


def moment_of(seed, script, when, **params):
    return moment_when(history_of("raft", seed, script, 0, params), when)


def agent_of(moment, name):
    return moment.sim.agents[moment.sim.ids[name]]


@pytest.mark.parametrize(
    ("fault", "when", "cause"),
    [
        ("partition * > s1", commanded("partition"), "it reaches 5/5 voters, but hears from none"),
        ("partition s2,s3,s4 > s1", commanded("partition"), "it reaches 5/5 voters, but hears from only 1"),
        ("partition s1 > *", commanded("partition"), "it reaches 1/5 voters and needs 3"),
        ("partition s1,s2 | *", commanded("partition"), "it reaches 2/5 voters and needs 3"),
        (
            "latency 400ms",
            lambda sim: sum(server.term > 1 for server in cluster.servers(sim)) == 4,
            "4/5 voters are in a later term",
        ),
    ],
)
def test_the_status_line_names_the_direction_that_fails(fault, when, cause):
    text = obstacle_of(run_until(history_of("raft", 15773, [f"at 2s {fault}"], 1.9), when)).texts()[0]
    assert text == f"Leader s1 cannot commit: {cause}"


def test_a_leader_that_hears_nothing_is_not_replaced():
    _, fate, election = moment_of(15773, ["at 2s partition * > s1"], After(Asked, plus=1, since=2)).status().points
    assert_gives_in_a_row(fate, "heartbeat reply messages from s2, s3, s4 and s5 to s1")
    assert "lost in the partition" in fate
    assert "The heartbeats of s1 were still arriving at" in election
    healed = moment_of(15773, ["at 2s partition * > s1", "at 4s heal"], After(Answered, plus=0.5, since=4))
    assert "The heartbeats of s1 were still arriving at" in healed.status().text
    assert len(notes_of(healed.sim, notes.Elected)) == 1


def test_delayed_heartbeats_are_not_said_to_prevent_an_election():
    script = ["at 0.5s partition * > leader", "at 0.5s latency 1s"]
    campaign = moment_of(16379, script, After(notes.Stands, since=0.5)).sim.now
    text = moment_of(16379, script, campaign / SECOND - 0.05).agent("s1").text
    assert "still arriving" not in text and "in flight with a delay of 1s" in text
    assert text.endswith("and its timer has 50ms left.")


def test_a_narrow_range_of_timeouts_splits_the_vote():
    moment = moment_of(16253, [], After(notes.Stands, plus=0.1, since=2.8), election_timeout="150ms-152ms")
    term = notes_of(moment.sim, notes.Stands)[-1].data.term
    assert all(server.voted_for == server.id for server in cluster.servers(moment.sim))
    assert re.fullmatch(
        rf"A server votes only once in each term\. s1, s2, s3 and 2 more became candidates for term {term} .*, and "
        r"split the vote: each voted for itself\.",
        moment.status().points[0],
    )


def test_two_candidates_have_not_split_the_vote_while_their_requests_are_in_flight():
    moment = moment_of(17305, [], After(notes.Stands, count=2))
    assert len(cluster.running_candidates(moment.sim)) == 2
    assert not any("split" in answer.text for answer in moment.everything())


def test_an_election_after_a_split_vote_names_it():
    script = ["at 1s crash leader", *[f"at 1.05s campaign {name}" for name in ("s1", "s3", "s4", "s5")]]
    moment = moment_of(5, script, After(notes.Elected, since=1))
    term, election = cluster.current_leader(moment.sim).term, moment.line("is elected").points[0]
    assert f"candidates for term {term - 1} " in election and "split the vote: each voted for itself." in election


@pytest.mark.parametrize("rival", ["s3", "s4"])
def test_candidates_that_a_partition_keeps_from_a_majority_have_not_split_the_vote(rival):
    script = ["at 1s crash s2", "at 1s partition s1,s3 | *", "at 1.05s campaign s1", f"at 1.05s campaign {rival}"]
    moment = moment_of(5, script, After(notes.Stands, plus=0.05, since=1))
    assert "split" not in moment.status().text and "lost in the partition" in moment.agent("s1").text


def test_a_deposed_leader_has_its_conflicting_entry_and_its_step_down():
    script = ["at 1s crash leader", "at 1.19s restart s3", "at 1.19s partition leader | *", "at 1.43s heal"]
    moment = moment_of(16251, script, After(notes.StepsDown, plus=0.01))
    conflict, step_down, _ = moment.agent("s1").points
    assert_gives_in_a_row(
        conflict, "s1's entry 13 was never committed. It is from term 2, and that of the leader s5 is from term 3"
    )
    assert step_down.startswith("A leader steps down when any message has a higher term")
    [deletion] = notes_of(moment_of(16251, script, After(notes.Overwrites)).sim, notes.Overwrites)
    assert (deletion.agent, deletion.data.first) == (moment.sim.ids["s1"], 13)


def test_a_follower_whose_acknowledgements_are_lost_is_not_said_to_conflict():
    moment = moment_of(15871, ["at 1s partition leader > *"], After(notes.Elected, plus=0.7, since=1))
    follower, leader = agent_of(moment, "s5"), cluster.current_leader(moment.sim)
    rule, *_, fate = moment.agent("s5").points
    assert rule.startswith("A leader sends no more entries to a follower that has not acknowledged its last request.")
    assert_gives_in_a_row(
        rule, f"s5's log ends at index {follower.log.last}, and {leader.name}'s at {leader.log.last}."
    )
    assert_gives_in_a_row(fate, f"from s5 to {leader.name}")
    assert fate.endswith("were lost in the partition.")


def test_a_client_that_wrote_to_a_crashed_leader_waits_for_its_timeout():
    moment = moment_of(15870, ["at 0.35s crash leader"], After(Asked, plus=0.1, since=0.35))
    asked = notes_of(moment.sim, Asked)[-1]
    client = moment.sim.agents[asked.agent]
    remaining = format_remaining(client.ctx.timers["retry"][TIME] - moment.sim.now)
    rule, fate, *_ = moment.agent(client.name).points
    assert_gives_in_a_row(rule, f" tried s2 at {format_moment(asked.time)}, and its timer has {remaining} left.")
    assert fate.endswith("was lost because s2 was down.")


def test_an_election_in_progress_starts_with_the_timeout_that_came_before_it():
    moment = moment_of(16251, ["at 1s crash leader"], After(notes.Stands, plus=0.002, since=1))
    timeout, votes, *_ = moment.status().points
    assert timeout.endswith(f"timed out at {format_moment(notes_of(moment.sim, notes.Stands)[-1].time)}.")
    assert votes.endswith("has only its own.")


@pytest.mark.parametrize(
    ("seed", "fault", "wait"), [(5, "crash leader", 0.8), (6, "freeze leader", 0.8), (7, "partition leader | *", 1.3)]
)
def test_an_outage_passes_through_the_timeout_the_election_and_the_retry(seed, fault, wait):
    """After `wait` seconds, the status line reports the outage that has ended."""
    moment = moment_of(
        seed, [f"at 1s {fault}"], After(notes.Elected, plus=wait, since=1), election_timeout="200ms-350ms"
    )
    campaign = next(note for note in notes_of(moment.sim, notes.Stands) if note.time > SECOND)
    elected, leader = notes_of(moment.sim, notes.Elected)[-1], cluster.current_leader(moment.sim)
    timeout, election, retry = moment.status().points
    assert_gives_in_a_row(
        timeout, f"after a random 200ms to 350ms without a message from a leader. {moment.sim.names[campaign.agent]} "
    )
    assert timeout.endswith(f"timed out at {format_moment(campaign.time)}.")
    assert_gives_in_a_row(election, f"{leader.name} won term {leader.term} at {format_moment(elected.time)},")
    assert retry.startswith("A client waits 350ms for a reply")
    assert any(retry.endswith(f"reply at {format_moment(note.time)}.") for note in notes_of(moment.sim, Answered))


def test_an_isolated_leader_learns_of_its_successor_after_the_heal():
    script = ["at 1s partition leader | *", "at 2s heal"]
    isolated = moment_of(5, script, After(notes.Elected, plus=0.3, since=1))
    assert_gives_in_a_row(isolated.agent("s2").text, "s2 is still in term 1, although s5 leads term 2")
    moment = moment_of(5, script, After(notes.StepsDown))
    rule, successor, fate = moment.line("s2 steps down").points
    assert_gives_in_a_row(rule, f"term 2 in the heartbeat from s5 at {format_moment(moment.sim.now)}.")
    assert_gives_in_a_row(
        successor, f"s5 had led term 2 since {format_moment(notes_of(moment.sim, notes.Elected)[-1].time)}."
    )
    assert "lost in the partition" in fate


def test_a_slow_network_lets_no_election_finish():
    moment = moment_of(6, ["at 1s latency 400ms"], After(notes.Stands, plus=0.01, since=3))
    candidate = cluster.leading_candidate(cluster.running_candidates(moment.sim))
    round_trip, votes = moment.status().points
    assert_gives_in_a_row(round_trip, "at most 300ms. The last election's messages had a delay of 400ms one way.")
    assert_gives_in_a_row(votes, f"3 of the 5 voters. {candidate.name} has only its own.")


def test_a_new_latency_says_nothing_about_older_faults():
    script = ["at 0.3s byzantine s1 forgets-log", "at 1s crash leader", "at 1.3s latency 400ms"]
    answer = moment_of(16251, script, commanded("latency")).status()
    assert "latency 400ms" in answer.question and answer.text.startswith("An election needs a round trip")
    assert not re.search(r"forgets|down|c-\d", answer.text)


def test_a_server_that_returns_with_a_high_term_deposes_the_leader():
    script = ["at 0.5s partition s1 | *", "at 1.5s heal"]
    refused = moment_of(3, script, After(notes.Stands, plus=0.05, since=1.5))
    assert_gives_in_a_row(
        refused.agent("s1").text, "log is less up-to-date than its own. s2, s3, s4 and s5 gave it no vote."
    )
    moment = moment_of(3, script, After(notes.Elected, plus=0.6, since=1.5))
    term = notes_of(moment.sim, notes.StepsDown)[0].data.term
    assert_gives_in_a_row(moment.status().points[0], f"s5 got term {term} in the heartbeat reply from s1")
    assert moment.status().points[0].endswith(f"{term - 1} elections without a winner had raised the term.")


def test_an_outage_without_a_majority_blames_no_earlier_election():
    moment = moment_of(1, ["at 0.5s crash s1,s2,s3", "at 1.5s restart s1"], After(Answered, plus=0.5, since=1.5))
    assert_gives_in_a_row(moment.status().points[0], "3 of the 5 voters. From t=0.5s to t=1.5s, only 2 were running.")
    assert "candidate" not in moment.status().text


def test_check_quorum_makes_a_leader_step_down():
    moment = moment_of(4, ["at 0.5s partition * > leader"], After(notes.StepsDown), check_quorum=True)
    rule, fate = moment.line("steps down").points
    assert rule.startswith("With CheckQuorum, a leader steps down after 300ms") and moment.sim.now > 0.75 * SECOND
    assert "heartbeat reply" in fate and fate.endswith("lost in the partition.")


def test_a_restarted_follower_gets_a_snapshot():
    script = ["at 0.5s crash s1", "at 2s restart s1"]
    moment = moment_of(4, script, After(notes.Installed), snapshot_every=4)
    rule, fate = moment.line("installs a snapshot").points
    assert "every 4 entries" in rule and fate.endswith("lost because s1 was down.")
    before = moment_of(4, script, moment.sim.now / SECOND - 0.001, snapshot_every=4)
    assert before.agent("s1").text.startswith("A leader sends its snapshot")


def test_a_stale_read_names_the_server_that_answered_alone():
    script = ["at 0.4s byzantine s1 answers-alone", "at 0.4s partition s1,c-1 | *"]
    moment = moment_of(2, script, lambda sim: sim.invariant_checker.broken, rate=30.0, keys=1, write_share=0.1)
    assert "s1 answers reads from its own state" in moment.status().points[0]


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_names_the_rule_that_it_breaks(mode):
    first = moment_of(1, [f"at 0.01s byzantine s1 {mode.name}"], commanded("byzantine")).agent("s1").points[0]
    assert "s1" in first and not first.startswith("A follower starts")
