"""Each number in the reasons of Raft is the right quantity in the right place.

Clients send only on command, and every message takes 10ms, so most times follow from the script. s1 campaigns at 0.1s,
wins term 1 at 0.12s, and sends a heartbeat every 70ms from then on. Entry 1 is its empty entry, so write n is entry
n+1. Only the election timeouts are random, and the tests read those from the run.
"""

from functools import lru_cache

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.events import TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from scenarios.raft import cluster, notes
from scenarios.raft.views import election_timer
from scenarios.raft.why.hooks import REASONS
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

PARAMS = {
    "clients": 1,
    "rate": 0.0,
    "latency": 0.01,
    "latency_model": "constant",
    "election_timeout": "400ms-600ms",
    "heartbeat": 0.07,
}
STATUS = "W"
ROUND_TRIP = 20_000  # µs
TIMEOUT_RULE = "A follower starts an election after a random 400ms to 600ms without a message from a leader."


def put(time, count=1, client="c-1"):
    return [f"at {time}s put {client} tea 5"] * count


def run(*script, **params):
    return ["at 0.1s campaign s1", *script], PARAMS | params


RUNS = {
    # The first write finds the leader. The next three reach it at 0.31s, 0.35s and 0.39s.
    "healthy": run(*put(0.2), *put(0.3, 3)),
    # s1 commits entry 4 at 0.43s. It has sent entry 5 at 0.425s, with the commit index 3.
    "two clients": run(*put(0.2), *put(0.2, client="c-2"), *put(0.4), *put(0.415, client="c-2"), clients=2),
    "prevote": run(prevote=True),
    # The last heartbeat arrives at 0.48s.
    "leader down": run(*put(0.2), "at 0.5s crash s1", *put(0.55)),
    "majority down": run(*put(0.2), "at 0.5s crash s1,s2,s3", *put(0.55)),
    # s2 wins term 2 at 0.62s. The first heartbeat of s1 after the heal is sent at 1.03s, and that of s2 at 1.04s.
    "leader cut off": run(
        *put(0.2), "at 0.4s partition s1,c-1 | *", *put(0.45), "at 0.6s campaign s2", "at 1.02s heal"
    ),
    "check quorum": run("at 0.4s partition * > s1", check_quorum=True),
    "slow leader": run("at 0.3s slow s1 4x"),
    "slow votes": run("at 0s latency 250ms"),
    "slow entries": run(*put(0.2), "at 0.4s latency 150ms s1 > server", *put(0.5)),
    # s5 has the first of 4 writes. s2 appends entry 6 as the new leader, and s5 rejects that.
    "s5 lags": run(*put(0.2), "at 0.3s crash s5", *put(0.4, 3), "at 0.6s campaign s2", "at 0.605s restart s5"),
    "full pipeline": run(*put(0.2), "at 0.3s partition s1 > s5", *put(0.35, 3), pipeline=3),
    "snapshot": run(*put(0.2), "at 0.3s crash s5", *put(0.4, 7), "at 1s restart s5", snapshot_every=4),
    # The leader aborts at its first heartbeat after 1.2s.
    "transfer": run(*put(0.2), "at 0.3s partition s5 | *", *put(0.4, 3), "at 0.6s transfer s5"),
    # Entry 5 adds the learner.
    "learner cut off": run(*put(0.2, 3), "at 0.4s add-server", "at 0.405s partition s1 > s6"),
    "removal": run("at 0.4s remove-server s5", servers=6),
}

# Each case has a run, a time in seconds, a question and a part of its answer. A question is STATUS, the name of an
# agent, or words from a line of Events.
STATUS_LINES = [
    (
        "healthy", 0.5, STATUS,
        "A leader commits an entry once it is stored on 3 of the 5 voters. s1 has committed all its entries, up to "
        "index 5.",
    ),
    (
        "majority down", 2.6, STATUS,
        "A candidate needs the votes of 3 of the 5 voters. s1, s2 and s3 have been down since t=0.5s.",
    ),
]  # fmt: skip
AGENTS = [
    (
        "healthy", 0.115, "s1",
        "A candidate needs the votes of 3 of the 5 voters. s1 asked at t=0.1s, and has only its own.",
    ),
    (
        "healthy", 0.355, "s1",
        "A leader commits an entry once it is stored on 3 of the 5 voters. For entry 4, s1 knows of only its own copy.",
    ),
    (
        "healthy", 0.355, "s1",
        "s1 has led term 1 since t=0.12s, and sends a heartbeat every 70ms to prevent an election.",
    ),
    ("healthy", 0.355, "s2", "s2's log ends at index 3, and s1's at 4."),
    (
        "healthy", 0.355, "c-1",
        "A client waits 600ms for a reply, and then tries a random server. c-1 tried s1 at t=0.34s, and retries in "
        "585ms.",
    ),
    ("two clients", 0.44, "s2", "s2 has committed up to index 3 of 5, and s1 up to 4."),
    (
        "majority down", 2.6, "c-1",  # every 600ms from 0.55s on
        "c-1 sent its request 4 times from t=0.55s on, last to s4 at t=2.35s, and retries in 350ms.",
    ),
    ("leader cut off", 0.9, "s1", "s1 is still in term 1, although s2 leads term 2."),
    (
        "slow leader", 0.6, "s2",
        "A leader sends a heartbeat every 70ms by its own timer. s1 has been 4× slower since t=0.3s.",
    ),
    ("slow votes", 0.2, "s1", "the election timeout, which is at most 600ms. A message takes 250ms one way."),
    ("s5 lags", 0.645, "s5", "goes back and resends from index 3. s5's log ends at index 2, and s2's at 6."),
    (
        "full pipeline", 0.5, "s5",
        "has not acknowledged its last 3 requests. s5's log ends at index 2, and s1's at 5.",
    ),
    (
        "transfer", 0.65, "s1",
        "A leader refuses requests for up to 600ms while the target catches up and starts an election. s5 has "
        "acknowledged index 2 of 5.",
    ),
]  # fmt: skip
LINES = [
    (
        "healthy", 0.5, "is elected",
        "A candidate needs the votes of 3 of the 5 voters. s1 asked at t=0.1s, and had those of s1, s2 and s3 at "
        "t=0.12s.",
    ),
    (
        "healthy", 0.355, "appends an entry",
        "commits it once it is stored on 3 of the 5 voters. s1 appended entry 4 at t=0.35s.",
    ),
    (
        "prevote", 0.2, "becomes a candidate",
        "With PreVote, a server raises its term only if 3 of the 5 voters would vote for it. s1 had those at t=0.12s.",
    ),
    (
        "leader cut off", 1.2, "s1 steps down",
        "s1 got term 2 in the Heartbeat of s2 at t=1.05s. s2 had led term 2 since t=0.62s.",
    ),
    (
        "leader cut off", 1.2, "s1 deletes",
        "At index 3, s2 had another entry of term 2. s1 had appended its entry as leader at t=0.46s,",
    ),
    (
        "check quorum", 1, "s1 steps down",  # the first heartbeat that is 600ms after the last replies, at 0.35s
        "With CheckQuorum, a leader steps down if its requests of the last 600ms have not reached 3 of the 5 voters "
        "and been answered. s1 found that at t=0.96s.",
    ),
    (
        "snapshot", 1.1, "installs a snapshot",  # s5 rejects the heartbeat that is sent at 1.03s
        "A server compacts its log every 4 entries. s5 needed entries that s1 had discarded, so it got the snapshot "
        "at t=1.06s.",
    ),
    ("transfer", 1.3, "aborts", "A leader aborts a transfer after 600ms. s5 had not replaced s1 by t=1.24s."),
    (
        "learner cut off", 3.6, "stops waiting",
        "A leader waits 4 rounds of 600ms for a learner to catch up. s6 had acknowledged index 0, and s1 had "
        "committed 5.",
    ),
    ("removal", 0.5, "changes the configuration", "From t=0.4s on, a quorum needed 3 of the 5 voters."),
]  # fmt: skip
CASES = sorted([*STATUS_LINES, *AGENTS, *LINES])  # the questions about one moment are neighbours


@lru_cache(maxsize=1)
def moment_at(name, until):
    script, params = RUNS[name]
    return Moment(history_of("raft", 1, script, until, params))


def notes_of(moment, kind):
    return RunEvidence(moment.sim).notes(kind)


def sentences_about_delay(moment, start):
    """Return the sentences that explain the slowest request from `start` seconds on."""
    sim = moment.sim
    period = HarmPeriod(
        ReportedHarm(Measure.DELAY), round(start * SECOND), sim.now, sim.fault_log.spans.active(), is_over=True
    )
    return [point for point in REASONS.harm(RunEvidence(sim), period) if isinstance(point, str)]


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


def test_the_followers_of_a_crashed_leader_have_their_last_contact_and_their_timers():
    moment = moment_at("leader down", 0.7)
    left = {one.name: election_timer(moment.sim, one).remaining for one in cluster.servers(moment.sim)[1:]}
    first = min(left, key=left.get)
    assert moment.agent("s2").points[0] == (
        f"{TIMEOUT_RULE} s2 last heard from s1 at t=0.48s, and its timer has {brief_duration(left['s2'])} left."
    )
    assert moment.agent("s1").points[1] == (
        f"{TIMEOUT_RULE} {first} last heard from s1 at t=0.48s, and times out first, in {brief_duration(left[first])}."
    )


def test_an_outage_has_the_times_of_the_timeout_the_election_and_each_attempt():
    moment = moment_at("leader down", 1.3)
    campaign = notes_of(moment, notes.Stands)[1]
    name, asked = moment.sim.names[campaign.agent], format_moment(campaign.time)
    assert moment.line("candidate for term 2").points[0] == (
        f"{TIMEOUT_RULE} {name} last heard from s1 at t=0.48s, and timed out at {asked}."
    )
    victory = moment.line("leader of term 2").points[0]
    assert f"{name} asked at {asked}, and had those of" in victory
    assert victory.endswith(f" at {format_moment(campaign.time + ROUND_TRIP)}.")
    # The retry is redirected after one round trip, and the write takes two more.
    assert sentences_about_delay(moment, 0.5) == [
        "A client waits 600ms for a reply, and then tries a random server. c-1 tried s1 at t=0.55s, s2 at t=1.15s and "
        "s3 at t=1.17s, and had its reply at t=1.21s."
    ]


def test_a_repeated_campaign_has_the_term_and_the_time_of_the_previous_one():
    moment = Moment(history_of("raft", 1, ["at 0s partition s1 | *", "at 0.1s campaign s1"], 0.71, PARAMS))
    [_, second] = [note for note in notes_of(moment, notes.Stands) if note.agent == moment.sim.ids["s1"]]
    assert moment.line("s1 becomes a candidate for term 2").points[0] == (
        "A server tries again if it has not won within a random 400ms to 600ms. s1 asked for votes for term 1 at "
        f"t=0.1s, and timed out at {format_moment(second.time)}."
    )


def test_a_slow_commit_has_its_entry_and_the_latency_of_its_request():
    # The entry takes 150ms to the followers. The request, the acknowledgements and the reply take 10ms each.
    assert sentences_about_delay(moment_at("slow entries", 0.7), 0.4) == [
        "A leader commits an entry once a majority has acknowledged it. s1 appended entry 3 at t=0.51s, and committed "
        "it 160ms later.",
        "A client sends one request at a time, and waits for the leader's reply. c-1 sent one at t=0.5s, and had the "
        "reply after 180ms.",
    ]


def test_an_idle_client_has_its_mean_pause_and_the_time_until_its_next_request():
    moment = Moment(history_of("raft", 1, [], 0.001, PARAMS | {"rate": 0.25}))
    due = moment.sim.agents[moment.sim.ids["c-1"]].ctx.timers["next"][TIME] - moment.sim.now
    assert moment.agent("c-1").text == (
        "After each reply, a client pauses for a random time, 4s on average. c-1 has no request pending, and its next "
        f"is due in {brief_duration(due)}."
    )
