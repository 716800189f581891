"""Each number in the reasons of Raft is the right quantity in the right place.

Clients send only on command, and every message takes 10ms, so most times follow from the script. s1 campaigns at 0.1s,
wins term 1 at 0.12s, and sends a heartbeat every 70ms from then on. Entry 1 is its empty entry, so write n is entry
n+1. Only the election timeouts are random, and the tests read those from the run.
"""

from functools import lru_cache

import pytest

from engine.base.duration import SECOND, format_moment
from engine.base.viewdata.countdown_text import format_remaining
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.statements import Statement
from scenarios.raft.commentary.why.hooks import REASONS
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered, Asked
from scenarios.raft.queries import cluster
from tests.scenarios.raft.why_rules_support import about_agent
from tests.support.guilty_faults import history_of
from tests.support.moments import After, moment_when, notes_of
from tests.support.stated_rules import assert_gives_in_a_row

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
    # s1 and s2 each get one other vote in term 1.
    "prevote split": run("at 0s latency 5ms s2 > s4", "at 0.1s campaign s2", prevote=True, servers=4),
    "slow read": run(*put(0.2), "at 0.4s latency 150ms s1 > server", "at 0.5s get c-1 tea", reads="read-index"),
    "replies lost": run("at 0.3s partition s5 > s1"),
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
    "snapshot": run(*put(0.2), "at 0.3s crash s5", *put(0.4, 7), "at 1s restart s5", snapshot_every=4),
    # The leader aborts at its first heartbeat after 1.2s.
    "transfer": run(*put(0.2), "at 0.3s partition s5 | *", *put(0.4, 3), "at 0.6s transfer s5"),
    # Entry 5 adds the learner.
    "learner cut off": run(*put(0.2, 3), "at 0.4s add-server", "at 0.405s partition s1 > s6"),
}

# Each case has a run, a moment, a question and a part of its answer, of which only the names and numbers count. A
# question is STATUS, the name of an agent, or words from a line of Events.
ENTRY_4 = After(notes.Received, plus=0.005, count=4)
SUCCEEDED = After(notes.Elected, plus=0.3, count=2)
FOURTH_ATTEMPT = After(Asked, plus=2.05, count=2)  # every 600ms from 0.55s on
STATUS_LINES = [
    (
        "healthy", After(Answered, plus=0.08, count=4), STATUS,
        "A leader commits an entry once it is stored on 3 of the 5 voters. s1 has committed all its entries, up to "
        "index 5.",
    ),
    (
        "majority down", FOURTH_ATTEMPT, STATUS,
        "A candidate needs the votes of 3 of the 5 voters. Only s4 and s5 can vote. s1, s2 and s3 have been down since "
        "t=0.5s.",
    ),
]  # fmt: skip
AGENTS = [
    (
        "healthy", After(notes.Stands, plus=0.015), "s1",
        "A candidate needs the votes of 3 of the 5 voters. s1 has only its own.",
    ),
    (
        "healthy", ENTRY_4, "s1",
        "A leader commits an entry once it is stored on 3 of the 5 voters. For entry 4, s1 knows of only its own copy. "
        "A candidate needs the votes of 3 of the 5 voters. s1 won term 1 at t=0.12s, with those of s1, s2 and s3.",
    ),
    ("healthy", ENTRY_4, "s2", "s2's log ends at index 3, and s1's at 4."),
    (
        "healthy", ENTRY_4, "c-1",
        "A client waits 600ms for a reply, and then tries a random server. c-1 tried s1 at t=0.34s, and its timer has "
        "585ms left.",
    ),
    (
        "two clients", After(notes.Received, plus=0.015, count=5), "s2",
        "s2 has committed up to index 3 of 5, and s1 up to 4.",
    ),
    (
        "majority down", FOURTH_ATTEMPT, "c-1",
        "c-1 began at t=0.55s, last tried s4 at t=2.35s, and its timer has 350ms left.",
    ),
    ("leader cut off", SUCCEEDED, "s1", "s1 is still in term 1, although s2 leads term 2."),
    (
        "leader cut off", SUCCEEDED, "s1",
        "s1's entry 3 was never committed. It is from term 1, and that of the leader s2 is from term 2.",
    ),
    (
        "slow leader", After(notes.Elected, plus=0.5), "s2",
        "A leader sends a heartbeat every 70ms by its own timer. s1 has been 4× slower since t=0.3s.",
    ),
    (
        "slow votes", After(notes.Stands, plus=0.1), "s1",
        "the election timeout, which is at most 600ms. The last election's messages had a delay of 250ms one way.",
    ),
    (
        "s5 lags", After(notes.Elected, plus=0.025, count=2), "s5",
        "s5's log ends at index 2, and s2's at 6. So s2 resends from index 3.",
    ),
    (
        "transfer", After(notes.HandsOver, plus=0.05), "s1",
        "A leader refuses requests for up to 600ms while the target catches up and starts an election. s5 has "
        "acknowledged index 2 of 5.",
    ),
    ("snapshot", After(notes.Installed, plus=0.2), "s5", "so it got the snapshot at t=1.06s."),
]  # fmt: skip
LINES = [
    ("healthy", ENTRY_4, "appends an entry", "stored on 3 of the 5 voters. s1 appended entry 4 at t=0.35s."),
    (
        "prevote", After(notes.Elected), "becomes a candidate",
        "With PreVote, a server raises its term only if 3 of the 5 voters would vote for it. s1 had those at t=0.12s.",
    ),
    (
        "leader cut off", After(notes.Overwrites), "s1 steps down",
        "s1 got term 2 in the heartbeat from s2 at t=1.05s. s2 had led term 2 since t=0.62s.",
    ),
    (
        "leader cut off", After(notes.Overwrites), "s1 deletes",
        "At index 3, s2 had another entry of term 2. s1 had appended its entry as leader at t=0.46s,",
    ),
    (
        "check quorum", After(notes.StepsDown), "s1 steps down",  # the last replies are from 0.35s
        "With CheckQuorum, a leader steps down after 600ms without replies from 3 of the 5 voters, counting itself. "
        "s1 did so at t=0.96s.",
    ),
    (
        "snapshot", After(notes.Installed, plus=0.2), "installs a snapshot",  # s5 rejects the heartbeat of 1.03s
        "A server compacts its log every 4 entries. s5 needed entries that s1 had discarded, so it got the snapshot "
        "at t=1.06s.",
    ),
    (
        "transfer", After(notes.TransferAborted), "aborts",
        "A leader aborts a transfer after 600ms. s5 had not replaced s1 by t=1.24s.",
    ),
    (
        "learner cut off", After(notes.LearnerStalled), "stops waiting",
        "A leader waits 4 rounds of 600ms for a learner to catch up. s6 had acknowledged index 0, and s1 had "
        "committed 5.",
    ),
]  # fmt: skip
# The questions about one run are neighbours.
CASES = sorted([*STATUS_LINES, *AGENTS, *LINES], key=lambda case: case[0])


@lru_cache(maxsize=1)
def moment_at(name, when):
    script, params = RUNS[name]
    return moment_when(history_of("raft", 1, script, 0, params), when)


def sentences_about_delay(moment, start):
    """Return the sentences that explain the slowest request from `start` seconds on."""
    sim = moment.sim
    period = HarmPeriod(
        ReportedHarm(Measure.DELAY), round(start * SECOND), sim.now, sim.fault_log.spans.active(), is_over=True
    )
    return [point.text for point in REASONS.harm(RunEvidence(sim), period) if isinstance(point, Statement)]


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


def test_the_followers_of_a_crashed_leader_have_their_last_contact_and_their_timers():
    moment = moment_at("leader down", After(Asked, plus=0.15, count=2))
    left = {one.name: cluster.election_timer(moment.sim, one).remaining for one in cluster.servers(moment.sim)[1:]}
    for name, point in (("s2", moment.agent("s2").points[0]), (min(left, key=left.get), moment.agent("s1").points[1])):
        timer = format_remaining(left[name])
        assert_gives_in_a_row(
            point, f"{TIMEOUT_RULE} {name} last heard from s1 at t=0.48s, and its timer has {timer} left."
        )


def test_an_outage_has_the_times_of_the_timeout_the_election_and_each_attempt():
    moment = moment_at("leader down", After(Answered, count=2))
    campaign = notes_of(moment.sim, notes.Stands)[1]
    name, asked = moment.sim.names[campaign.agent], format_moment(campaign.time)
    assert_gives_in_a_row(
        moment.line("candidate for term 2").points[0],
        f"{TIMEOUT_RULE} {name} last heard from s1 at t=0.48s, and timed out at {asked}.",
    )
    victory = moment.line("leader of term 2").points[0]
    assert_gives_in_a_row(victory, f"{name} won term 2 at {format_moment(campaign.time + ROUND_TRIP)}, with those of")
    # The retry is redirected after one round trip, and the write takes two more.
    assert_gives_in_a_row(
        " ".join(sentences_about_delay(moment, 0.5)),
        "A client waits 600ms for a reply, and then tries a random server. c-1 tried s1 at t=0.55s, s2 at t=1.15s and "
        "s3 at t=1.17s, and had its reply at t=1.21s.",
    )


def test_a_repeated_campaign_has_the_term_and_the_time_of_the_previous_one():
    history = history_of("raft", 1, ["at 0s partition s1 | *", "at 0.1s campaign s1"], 0, PARAMS)
    moment = moment_when(history, After(notes.Stands, lambda note: note.agent == history.sim.ids["s1"], count=2))
    [_, second] = [note for note in notes_of(moment.sim, notes.Stands) if note.agent == moment.sim.ids["s1"]]
    assert_gives_in_a_row(
        moment.line("s1 becomes a candidate for term 2").points[0],
        "A server tries again if it has not won within a random 400ms to 600ms. s1 asked for votes for term 1 at "
        f"t=0.1s, and timed out at {format_moment(second.time)}.",
    )


def test_a_slow_commit_has_the_latency_of_its_request_and_the_rule_that_it_waited_for():
    # The entry takes 150ms to the followers. The request, the acknowledgements and the reply take 10ms each.
    assert_gives_in_a_row(
        " ".join(sentences_about_delay(moment_at("slow entries", After(Answered, count=2)), 0.4)),
        "A client sends one request at a time, and waits for the leader's reply. c-1 sent one at t=0.5s, and had its "
        "reply at t=0.68s. "
        "A leader replies only once a majority has acknowledged the entry.",
    )


def test_an_idle_client_has_the_time_until_its_next_request():
    moment = moment_when(
        history_of("raft", 1, [], 0, PARAMS | {"rate": 0.25}), lambda sim: sim.agents[sim.ids["c-1"]].ctx.timers
    )
    due = moment.sim.agents[moment.sim.ids["c-1"]].ctx.timers["next"][TIME] - moment.sim.now
    assert_gives_in_a_row(
        moment.agent("c-1").text, f"c-1 has none pending, and its timer has {format_remaining(due)} left."
    )


@pytest.mark.parametrize("name", ["s1", "s3"])
def test_a_pre_vote_names_the_split_vote_before_it(name):
    script, params = RUNS["prevote split"]
    others = ",".join([other for other in ("s1", "s2", "s3", "s4") if other != name])
    history = history_of("raft", 1, [f"at 0s hold timers {others}", *script], 0, params)
    moment = moment_when(history, After(notes.Stands, term=2))
    split = "s1 and s2 became candidates for term 1 at t=0.12s, and split the vote"
    assert split in moment.line("pre-vote for term 2").text
    assert split in about_agent(moment.sim, moment.sim.ids[name])


def test_a_slow_read_without_a_log_entry_has_the_rule_for_reads():
    _, rule = sentences_about_delay(moment_at("slow read", After(Answered, count=2)), 0.4)
    assert_gives_in_a_row(rule, "A leader answers a read only when 3 of the 5 voters have confirmed that it leads")


def test_a_count_of_recent_messages_has_the_length_of_its_period():
    text = moment_at("replies lost", After(notes.Elected, plus=1)).agent("s5").text
    assert_gives_in_a_row(text, "from s5 to s1 in the last 600ms were lost")
