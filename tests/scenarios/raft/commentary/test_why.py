"""The reasons that Raft gives for `W` and `w` agree with the notes and the state of the run.

The words in an expected text only label its names and numbers. `reasons.txt` has the wording.
"""

import pytest

from engine.base.duration import SECOND, format_moment
from engine.base.viewdata.countdown_text import format_remaining
from engine.declarations.stories import obstacle_of
from engine.judge.harms import Measure
from engine.runtime.events import TIME
from engine.runtime.observers.fault_kinds import FaultKind
from scenarios.raft.checks.faults import MISBEHAVIOURS
from scenarios.raft.commentary.why import attacks, elections
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered, Asked
from scenarios.raft.queries import cluster
from tests.scenarios.raft.why_rules_support import CLIENT, S1, about_agent, run_of
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row, past_harm
from tests.support.stop_facts import names_in, numbers_in, values_in

pytestmark = pytest.mark.integration

STEADY = {"latency": 0.01, "heartbeat": 0.07}  # s1 wins at 0.12s, and the first write finds it
WRITE = "at 0.2s put c-1 tea 5"
ROUND_TRIP = 20_000  # µs


def moment_of(seed, script, when, **params):
    return moment_when(history_of("raft", seed, script, 0, params), when)


def tells_of_a_split_vote(answer):
    return elections.ONE_VOTE_RULE in answer.text


# The leader


@pytest.mark.parametrize(
    ("fault", "when", "values"),
    [
        ("partition * > s1", commanded("partition"), "reaches 5/5"),
        ("partition s2,s3,s4 > s1", commanded("partition"), "reaches 5/5, hears 1"),
        ("partition s1 > *", commanded("partition"), "reaches 1/5, needs 3"),
        ("partition s1,s2 | *", commanded("partition"), "reaches 2/5, needs 3"),
        ("latency 400ms", lambda sim: sum(server.term > 1 for server in cluster.servers(sim)) == 4, "4/5 later"),
    ],
)
def test_the_status_line_counts_the_voters_in_the_direction_that_fails(fault, when, values):
    text = obstacle_of(run_until(history_of("raft", 15773, [f"at 2s {fault}"], 1.9), when)).texts()[0]
    assert values_in(text) == values_in(f"s1: {values}")


def test_a_deposed_leader_has_the_entry_that_it_later_deletes():
    script = ["at 1s crash leader", "at 1.19s restart s3", "at 1.19s partition leader | *", "at 1.43s heal"]
    run = history_of("raft", 16251, script, 0)
    conflict = moment_when(run, After(notes.StepsDown, plus=0.01)).agent("s1").facts[0]
    [deletion] = notes_of(run_until(run, After(notes.Overwrites)), notes.Overwrites)
    leader = cluster.current_leader(run.sim)
    assert deletion.agent == S1
    assert_gives_in_a_row(conflict, f"s1, entry {deletion.data.first} of term 2; {leader.name}, term {leader.term}")


def test_an_isolated_leader_learns_of_its_successor_after_the_heal():
    moment = moment_of(5, ["at 1s partition leader | *", "at 2s heal"], After(notes.StepsDown))
    answer, elected = moment.note(notes.StepsDown), notes_of(moment.sim, notes.Elected)[-1]
    successor = moment.sim.names[elected.agent]
    assert_gives_in_a_row(answer.facts[0], f"term 2 from {successor} {format_moment(moment.sim.now)}")
    assert_gives_in_a_row(answer.facts[1], f"{successor}, term 2 since {format_moment(elected.time)}")
    assert answer.faults == {FaultKind.PARTITION}


def test_a_server_that_returns_with_a_high_term_deposes_the_leader():
    moment = moment_of(3, ["at 0.5s partition s1 | *", "at 1.5s heal"], After(notes.Elected, plus=0.6, since=1.5))
    left, point = notes_of(moment.sim, notes.StepsDown)[0], moment.status().facts[0]
    assert_gives_in_a_row(point, f"{moment.sim.names[left.agent]} got term {left.data.term} from s1")
    assert numbers_in(point)[-1] == left.data.term - 1, "the elections without a winner"


def test_a_follower_whose_acknowledgements_are_lost_has_the_ends_of_both_logs():
    moment = moment_of(15871, ["at 1s partition leader > *"], After(notes.Elected, plus=0.7, since=1))
    follower, leader = moment.sim.agents[moment.sim.ids["s5"]], cluster.current_leader(moment.sim)
    answer = moment.agent("s5")
    assert_gives_in_a_row(answer.facts[0], f"s5 at {follower.log.last}, {leader.name} at {leader.log.last}")
    assert_gives_in_a_row(answer.facts[-1], f"from s5 to {leader.name}")
    assert answer.faults == {FaultKind.PARTITION}


# Elections


def test_the_followers_of_a_crashed_leader_have_their_last_contact_and_their_timers():
    moment = moment_when(run_of("at 0.5s crash s1", **STEADY), 0.7)
    left = {one.name: cluster.election_timer(moment.sim, one).remaining for one in cluster.servers(moment.sim)[1:]}
    for name, point in (("s2", moment.agent("s2").points[0]), (min(left, key=left.get), moment.agent("s1").points[1])):
        assert_gives_in_a_row(point, f"400ms to 600ms; {name} heard s1 t=0.48s; {format_remaining(left[name])} left")


def test_an_outage_has_the_times_of_the_timeout_the_election_and_each_attempt():
    run = run_of(WRITE, "at 0.5s crash s1", "at 0.55s put c-1 tea 5", **STEADY)
    moment = moment_when(run, After(Answered, count=2))
    campaign = notes_of(moment.sim, notes.Stands)[1]
    name, asked, won = (
        moment.sim.names[campaign.agent],
        *map(format_moment, (campaign.time, campaign.time + ROUND_TRIP)),
    )
    assert_gives_in_a_row(moment.note(notes.Stands, term=2).facts[0], f"{name} heard s1 t=0.48s; timeout {asked}")
    assert_gives_in_a_row(moment.note(notes.Elected, term=2).facts[0], f"{name} won term 2 {won}")
    # The retry is redirected after one round trip, and the write takes two more.
    attempts = "timeout 600ms; c-1 tried s1 t=0.55s, s2 t=1.15s, s3 t=1.17s; reply t=1.21s"
    assert_gives_in_a_row(" ".join(past_harm(moment.sim, Measure.DELAY, 0.5)), attempts)


@pytest.mark.parametrize(
    ("seed", "fault", "wait"), [(5, "crash leader", 0.8), (6, "freeze leader", 0.8), (7, "partition leader | *", 1.3)]
)
def test_an_outage_passes_through_the_timeout_the_election_and_the_retry(seed, fault, wait):
    """After `wait` seconds, the status line reports the outage that has ended."""
    when = After(notes.Elected, plus=wait, since=1)
    moment = moment_of(seed, [f"at 1s {fault}"], when, election_timeout="200ms-350ms")
    campaign = next(note for note in notes_of(moment.sim, notes.Stands) if note.time > SECOND)
    elected, leader = notes_of(moment.sim, notes.Elected)[-1], cluster.current_leader(moment.sim)
    timeout, election, retry = moment.status().points
    assert_gives_in_a_row(timeout, f"200ms to 350ms; {moment.sim.names[campaign.agent]}")
    assert values_in(timeout)[-1:] == values_in(format_moment(campaign.time))
    assert_gives_in_a_row(election, f"{leader.name} won term {leader.term} {format_moment(elected.time)}")
    assert numbers_in(retry, "ms") == [350]
    assert values_in(retry)[-1:] in [values_in(format_moment(note.time)) for note in notes_of(moment.sim, Answered)]


def test_an_election_in_progress_starts_with_the_timeout_that_came_before_it():
    moment = moment_of(16251, ["at 1s crash leader"], After(notes.Stands, plus=0.002, since=1))
    campaign = notes_of(moment.sim, notes.Stands)[-1]
    timeout, votes, *_ = moment.status().facts
    assert values_in(timeout)[-1:] == values_in(format_moment(campaign.time))
    assert values_in(votes) == [moment.sim.names[campaign.agent]]


def test_a_repeated_campaign_has_the_term_and_the_time_of_the_previous_one():
    moment = moment_when(run_of("at 0s partition s1 | *"), After(notes.Stands, lambda note: note.agent == S1, count=2))
    expected = f"400ms to 600ms; s1, term 1, t=0.1s; timeout {format_moment(moment.sim.now)}"
    assert_gives_in_a_row(moment.note(notes.Stands, by="s1", term=2).points[0], expected)


def test_delayed_heartbeats_are_not_said_to_prevent_an_election():
    script = ["at 0.5s partition * > leader", "at 0.5s latency 1s"]
    campaign = run_until(history_of("raft", 16379, script, 0), After(notes.Stands, since=0.5)).seconds
    assert values_in(moment_of(16379, script, campaign - 0.05).agent("s1").text)[-1:] == values_in("50ms left")


def test_a_narrow_range_of_timeouts_splits_the_vote():
    moment = moment_of(16253, [], After(notes.Stands, plus=0.1, since=2.8), election_timeout="150ms-152ms")
    answer, term = moment.status(), notes_of(moment.sim, notes.Stands)[-1].data.term
    assert all(server.voted_for == server.id for server in cluster.servers(moment.sim))
    assert tells_of_a_split_vote(answer)
    assert_gives_in_a_row(answer.facts[0], f"s1, s2, s3 and 2 more, term {term}")


def test_two_candidates_have_not_split_the_vote_while_their_requests_are_in_flight():
    moment = moment_of(17305, [], After(notes.Stands, count=2))
    assert len(cluster.running_candidates(moment.sim)) == 2
    assert not any(map(tells_of_a_split_vote, moment.everything()))


def test_an_election_after_a_split_vote_names_its_term():
    script = ["at 1s crash leader", *[f"at 1.05s campaign {name}" for name in ("s1", "s3", "s4", "s5")]]
    moment = moment_of(5, script, After(notes.Elected, since=1))
    term = cluster.current_leader(moment.sim).term
    assert_gives_in_a_row(moment.note(notes.Elected).points[0], f"s1 and s3, term {term - 1}")
    assert tells_of_a_split_vote(moment.note(notes.Elected))


@pytest.mark.parametrize("rival", ["s3", "s4"])
def test_candidates_that_a_partition_keeps_from_a_majority_have_not_split_the_vote(rival):
    script = ["at 1s crash s2", "at 1s partition s1,s3 | *", "at 1.05s campaign s1", f"at 1.05s campaign {rival}"]
    moment = moment_of(5, script, After(notes.Stands, plus=0.05, since=1))
    assert not tells_of_a_split_vote(moment.status()) and FaultKind.PARTITION in moment.agent("s1").faults


@pytest.mark.parametrize("name", ["s1", "s3"])
def test_a_pre_vote_names_the_split_vote_before_it(name):
    # s1 and s2 each get one other vote in term 1.
    others = ",".join([other for other in ("s1", "s2", "s3", "s4") if other != name])
    script = f"at 0s hold timers {others}", "at 0s latency 5ms s2 > s4", "at 0.1s campaign s2"
    moment = moment_when(run_of(*script, prevote=True, servers=4, **STEADY), After(notes.Stands, term=2))
    for text in moment.note(notes.Stands, term=2).text, about_agent(moment.sim, moment.sim.ids[name]):
        assert_gives_in_a_row(text, "s1 and s2, term 1, t=0.12s")


def test_a_slow_network_lets_no_election_finish():
    moment = moment_of(6, ["at 1s latency 400ms"], After(notes.Stands, plus=0.01, since=3))
    candidate = cluster.leading_candidate(cluster.running_candidates(moment.sim))
    round_trip, votes = moment.status().points
    assert_gives_in_a_row(round_trip, "timeout 300ms, delay 400ms")
    assert_gives_in_a_row(votes, f"3 of 5; {candidate.name}")


# Faults


def test_a_new_latency_says_nothing_about_older_faults():
    script = ["at 0.3s byzantine s1 forgets-log", "at 1s crash leader", "at 1.3s latency 400ms"]
    moment = moment_of(16251, script, commanded("latency"))
    answer = moment.status()
    assert answer.rules[0] == elections.round_trip_rule(moment.sim.agents[S1])
    assert answer.faults <= {FaultKind.LATENCY} and not names_in(answer.text)


def test_an_outage_without_a_majority_blames_no_earlier_election():
    moment = moment_of(1, ["at 0.5s crash s1,s2,s3", "at 1.5s restart s1"], After(Answered, plus=0.5, since=1.5))
    answer = moment.status()
    assert_gives_in_a_row(answer.points[0], "3 of 5; t=0.5s to t=1.5s, only 2")
    first_election = notes_of(moment.sim, notes.Elected)[0]
    assert min(numbers_in(answer.text, "s")) > first_election.time / SECOND


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_names_the_rule_that_it_breaks(mode):
    answer = moment_of(1, [f"at 0.01s byzantine s1 {mode.name}"], commanded("byzantine")).agent("s1")
    assert "s1" in names_in(answer.points[0]) and answer.points[0] == attacks.broken_rule("s1", mode.name).text


# Clients


def test_a_client_that_wrote_to_a_crashed_leader_waits_for_its_timeout():
    moment = moment_of(15870, ["at 0.35s crash leader"], After(Asked, plus=0.1, since=0.35))
    asked = notes_of(moment.sim, Asked)[-1]
    client = moment.sim.agents[asked.agent]
    remaining, answer = format_remaining(client.ctx.timers["retry"][TIME] - moment.sim.now), moment.agent(client.name)
    assert_gives_in_a_row(answer.facts[0], f"tried s2 {format_moment(asked.time)}; {remaining} left")
    assert answer.faults == {FaultKind.CRASH}


def test_an_idle_client_has_the_time_until_its_next_request():
    moment = moment_when(run_of(rate=0.25), lambda sim: sim.agents[CLIENT].ctx.timers)
    due = moment.sim.agents[CLIENT].ctx.timers["next"][TIME] - moment.sim.now
    assert_gives_in_a_row(moment.agent("c-1").text, f"c-1 in {format_remaining(due)}")


def test_a_slow_request_has_its_latency_and_the_rule_for_a_write_or_for_a_read():
    def delay_of(request):
        run = run_of(WRITE, "at 0.4s latency 150ms s1 > server", f"at 0.5s {request}", reads="read-index", **STEADY)
        return past_harm(run_until(run, After(Answered, count=2)), Measure.DELAY, 0.4)

    (latency, write_rule), (_, read_rule) = delay_of("put c-1 tea 5"), delay_of("get c-1 tea")
    # The entry takes 150ms to the followers. The request, the acknowledgements and the reply take 10ms each.
    assert_gives_in_a_row(latency, "c-1, t=0.5s to t=0.68s")
    assert_gives_in_a_row(read_rule, "confirmed by 3 of 5")
    assert write_rule != read_rule
