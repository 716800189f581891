"""Each number in the reasons of a scaling run is the right quantity in the right place.

Tasks arrive only on command, each takes 2s, and every message takes 10ms, so most numbers follow from the script. A
task that is submitted at 1s is assigned at 1.01s, starts at 1.02s, and is due at 3.01s. The slack is 100ms, the health
checks run every 500ms, and the autoscaler decides every 4s. Only the phase of each worker's heartbeats is random. The
last tests compare the numbers that depend on it with the run.
"""

import pytest

from engine.base.duration import SECOND, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, SOURCE, TIME, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.scaling.commentary.why.hooks import REASONS
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.support import scripted_run
from tests.support.moments import After, run_until
from tests.support.questions import Moment
from tests.support.stop_facts import assert_gives_in_order, values_in

pytestmark = pytest.mark.integration

UTILIZATION = {"policy": "target-utilisation", "target": 0.6}  # the tolerance is a tenth of the target
STATUS = "W"


def run(*script, **params):
    return list(script), params


def have_reported_twice(sim):
    return all(len(record.delays) >= 2 for record in cluster.coordinator(sim).plans.values())


RUNS = {
    "busy": run("at 1s submit 14"),
    # w-1 gets every third task.
    "round robin": run("at 1s submit 15", routing="round-robin"),
    "closed loop": run(loop="closed", users=7, arrival_rate=3.0),
    "impatient clients": run("at 1s submit 7", client_timeout=3.5, client_retries=2),
    # The only heartbeat of w-1 arrives at 0.74s. It gets task 1 at 1.01s, and task 4 at 2.99s.
    "crash": run("at 1s submit 4", "at 1.5s crash w-1"),
    "crash under load": run("at 1s submit 16", "at 1.5s crash w-1"),
    "crash without retries": run("at 1s submit 4", "at 1.5s crash w-1", retries=0),
    "crash in a team": run("at 1s submit 4", "at 1.5s crash w-1", teams=2, workers=4, retries=0),
    "restart": run("at 1s submit 4", "at 1.5s crash w-1", "at 2.8s restart w-1"),
    "replacement crashes": run("at 1.5s crash w-1", "at 9s crash w-4"),
    "late return": run("at 1.5s partition w-1 | *", "at 11s heal"),
    "short freeze": run("at 1s submit 3", "at 1.5s freeze w-1", "at 2.5s thaw w-1"),
    "frozen coordinator": run("at 1.5s freeze coordinator", "at 2s submit 4", "at 5.5s thaw coordinator"),
    "rare heartbeats": run("at 0.5s slow w-1 20x"),
    "lost assignment": run("at 0.5s drop assign coordinator > w-2", "at 1s submit 3"),
    "lost assignments": run(
        "at 0.5s loss 100% coordinator > worker", "at 1s submit 30", "at 1.5s loss 0% coordinator > worker"
    ),
    "lost delegation": run("at 0.5s drop assign coordinator > lead-1", "at 1s submit 4", teams=2, workers=4),
    # The network loses the submissions of each task at 1s, 2s and 3s.
    "lost submissions": run("at 0.5s loss 100% clients > *", "at 1s submit 4", "at 3.5s loss 0% clients > *"),
    "slow network": run("at 0.5s latency 300ms", "at 1s submit 30"),
    "slow link": run("at 0.5s latency 400ms w-2 - coordinator", "at 1s submit 30"),
    # The pace is the mean of its last value and the latest slowdown.
    "slow worker": run("at 0.5s slow w-2 2x", "at 1s submit 9"),
    "briefly slow worker": run("at 0.5s slow w-2 2x", "at 1s submit 3", "at 2s slow w-2 1x"),
    # A task of 250ms takes 2s, so the pace is 4.5 at 3.03s, and 6.25 at 5.03s.
    "slow mode": run("at 0.5s byzantine w-1,w-2 slow", "at 1s submit 60", service_rate=4.0),
    # w-2 gets tasks 2 and 5, which are due at 3.01s and 5.01s.
    "hoarder": run("at 0.5s byzantine w-2 hoarder", "at 1s submit 9"),
    "liar": run("at 0.01s byzantine w-1 liar", **UTILIZATION),
    # The pool grows to its limit at 4s. By 8s, 9 tasks are done and 5 run, and by 16s, none waits.
    "overload": run("at 1s submit 30", max_workers=5, shed=1.5, **UTILIZATION),
    "overloaded teams": run("at 1s submit 30", teams=2, workers=4, max_workers=4, shed=1.5, **UTILIZATION),
    "spike": run("at 1s spike x6 for 5s", arrival_rate=1.25, max_workers=9, **UTILIZATION),
    "idle pool": run("at 8.5s submit 20", workers=5, stabilisation=7.0, **UTILIZATION),
    "queue length": run("at 1s submit 14", policy="queue-length", target=6.0),
    "budget": run("at 1s submit 40", policy="budget", budget=85.0, horizon=40.0),
}

# Each case has a run, a moment, a question and the names and numbers in its answer, whose words are only labels.
# A question is STATUS, the name of an agent, or words from a line of Events.
STATUS_LINES = [
    ("crash", After(notes.Suspected, plus=1), STATUS, "lease 5s; w-1 heard t=0.74s"),
    ("crash under load", After(notes.Ready, plus=0.5), STATUS, "decision t=8s; w-4 ready t=10.51s"),
    # The limit is the lease and the slack.
    ("lost assignment", After(notes.Done, plus=0.25), STATUS, "limit 5.1s; task 2 due from w-2 t=3.01s"),
    ("lost assignments", After(notes.Resent, plus=2.7), STATUS, "3 resends since t=3.29s"),
    ("lost submissions", After(notes.Done, plus=1), STATUS, "resend after 1s; 12 lost since t=1s"),
    ("slow network", After(notes.Done, count=7, plus=0.001), STATUS, "slack 100ms, delay 300ms"),
    (
        "overload",
        After(notes.Grows, plus=1),
        STATUS,
        "limit 5, 2 starting; since t=1s, 30 in, 3 done; start-up 2.5s of w-4, w-5 at t=4s",
    ),
    # Only 3 of the 5 workers report.
    ("spike", After(notes.Grows, plus=0.9), STATUS, "limit 66%; w-4, w-5 idle: 90% to 54%"),
    (
        "spike",
        After(notes.Ready, plus=0.5),
        STATUS,
        "load 6×; since t=1.2s, 38 in, 7 done; start-up 2.5s; 5 wanted t=4s",
    ),
    # The pool has had 3 workers for 5s.
    ("budget", After(notes.Submitted, plus=4), STATUS, "until t=40s; 15 of 85 used"),
]
AGENTS = [
    ("busy", After(notes.Done), "coordinator", "3 workers"),
    ("round robin", After(notes.Submitted, plus=0.5), "w-1", "w-1 began task 3 t=1.02s; 4 queued"),
    ("closed loop", 1, "clients", "7 users, 3 wait"),
    ("crash", After(notes.Dead), "w-1", "w-1 t=0.74s to t=6s; every 4s, size 3; next t=8s; 2 of 3"),
    ("restart", After(notes.Suspected), "w-1", "start-up 2.5s; w-1 restarted t=2.8s"),
    ("frozen coordinator", After(notes.Submitted, plus=1.2), "coordinator", "0 open; resend after 1s; 4 wait"),
    ("frozen coordinator", After(notes.Submitted, plus=1.2), "clients", "resend after 1s; 4 wait"),
    ("slow worker", After(notes.Done, task=2), "w-2", "limit 3.5×; w-2 pace 1.5×; w-2 2× since t=0.5s"),
    ("overload", After(notes.Submitted, plus=0.1), "coordinator", "limit 66%, mean 0%"),
    ("overload", After(notes.Degraded), "coordinator", "limits 1.5, 4.5 and 0.75; t=8s, 16 queued"),
    ("idle pool", After(notes.Submitted, plus=0.5), "coordinator", "t=8s, 5 to 2; minimum 2; 0% of 5 ÷ 60% = 0"),
]
LINES = [
    ("impatient clients", After(notes.TimedOut, task=7), "times out", "timeout 3.5s; t=4.5s, task 7"),
    ("crash", After(notes.Suspected), "suspects w-1", "timeout 3s; w-1 t=0.74s to t=4s"),
    ("crash", After(notes.Dead), "declares w-1 dead", "lease 5s; w-1 t=0.74s to t=6s"),
    ("crash under load", After(notes.Ready), "registers w-4", "start-up 2.5s; w-4 t=8s to t=10.51s"),
    ("crash in a team", After(notes.DeadLetter), "dead-letters", "lead-1 returned task 1 t=6.01s"),
    ("restart", After(notes.Suspected), "suspects w-1", "t=0.74s to t=4s"),
    ("restart", After(notes.Retry), "retries task 4", "w-1 registered t=5.31s"),
    ("restart", After(notes.Ready), "registers w-1", "start-up 2.5s; w-1 t=2.8s to t=5.31s"),
    # The health check follows the start-up, a lease and 4 heartbeats.
    ("replacement crashes", After(notes.Dead, worker="w-4"), "declares w-4 dead", "w-4 t=8s to t=20s"),
    # That is a round trip after the heartbeat that arrives at 11.74s.
    ("late return", After(notes.Unwanted), "rejects w-1", "t=11.76s, full at 3"),
    ("frozen coordinator", After(notes.Trusted), "is frozen", "t=1.5s to t=5.5s"),
    ("frozen coordinator", After(notes.Suspected), "suspects w-1, silent", "w-1 unread since t=0.74s"),
    # It registers again at 5.47s.
    ("rare heartbeats", After(notes.Ejected), "ejects w-1", "2 leases; w-1 dead t=5s, t=10.5s"),
    ("lost assignment", After(notes.Resent), "resends task 2", "task 2 sent t=1.01s, t=3.42s"),
    ("lost delegation", After(notes.Retry), "retries task 1", "lease 5s; lead-1, task 1 until t=6.48s"),
    ("slow link", After(notes.Ejected), "ejects w-2", "5 heartbeats, limit 3.5×; w-2 400ms against 10ms"),
    ("overload", After(notes.Grows), "scales up", "every 4s; target 60%, 54% to 66%"),
    ("overload", After(notes.Degraded), "is saturated", "limits 1.5 and 4.5; t=8s, 5 workers, 16 queued"),
    ("overload", After(notes.Relieved), "stops shedding", "limit 0.75; t=16s, 0 queued, 5 workers"),
    ("overloaded teams", After(notes.Relieved, count=3), "coordinator is saturated", "limit 1.5; t=5s"),
    ("overloaded teams", After(notes.Relieved, count=3), "coordinator stops shedding", "limit 0.75; t=16.5s"),
    ("idle pool", After(notes.Held), "holds at", "window 7s; t=0s, size 5; 0 wanted t=4s"),
]
ATTACKS = [
    ("slow mode", After(notes.Done, task=2), "w-2", "w-2 pace 4.5×"),
    ("slow mode", After(notes.Ejected, plus=0.2), "w-2", "1 at a time; w-2 pace 6.2×"),
    ("slow mode", After(notes.Ejected), "ejects w-1", "limit 3.5×; w-1 pace 6.2× t=5.03s"),
    ("hoarder", After(notes.Retry), "retries task 2", "limit 5.1s; task 2, w-2, t=1.01s to t=8.5s"),
    ("hoarder", After(notes.Ejected), "ejects w-2", "2 tasks, 5.1s overdue; w-2 t=10.5s"),
    ("liar", have_reported_twice, "w-1", "33% with the lie, 0% without"),
]
CASES = [*STATUS_LINES, *AGENTS, *LINES, *ATTACKS]


def history_at(name, when):
    script, params = RUNS[name]
    history = scripted_run(*script, **params)
    run_until(history, when)
    return history


@pytest.mark.parametrize(
    ("name", "when", "question", "expected"), CASES, ids=[f"{case[0]}-{case[2]}" for case in CASES]
)
def test_an_answer_has_the_numbers_of_its_run(name, when, question, expected):
    moment = Moment(history_at(name, when))
    if question == STATUS:
        answer = moment.status()
    else:
        answer = moment.agent(question) if question in moment.sim.ids else moment.line(question)
    assert_gives_in_order(answer.text, expected)


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("queue length", "14 tasks, 3 workers"),
        ("overload", "mean 0%, limit 66%"),
    ],
)
def test_the_status_line_has_the_numbers_that_keep_the_pool_at_its_size(name, expected):
    [headline] = REASONS.plain_headlines(history_at(name, After(notes.Submitted, plus=0.1)).sim)
    assert_gives_in_order(headline.texts[0], expected)


@pytest.mark.parametrize(
    ("name", "expected"),
    [("briefly slow worker", "limit 3.5×; w-2 2×, t=0.5s to t=2s"), ("short freeze", "lease 5s; w-1 t=1.5s to t=2.5s")],
)
def test_a_delay_without_a_verdict_has_the_fault_and_the_threshold_that_it_stayed_below(name, expected):
    sim = history_at(name, After(notes.Done, count=3)).sim
    faults = sim.fault_log.spans.between(0, sim.now)
    period = HarmPeriod(ReportedHarm(Measure.DELAY), 0, sim.now, faults, is_over=True)
    [point] = REASONS.harm(RunEvidence(sim), period)
    assert values_in(point.text) == values_in(expected)


# The numbers in the cases that depend on random times


@pytest.mark.parametrize(
    ("name", "sender", "after", "expected"),
    [
        ("crash", "w-1", 0, "t=0.74s"),
        ("lost assignments", "w-3", 3.11, "t=3.29s"),  # a heartbeat causes the resend once the slack has passed
        ("lost assignment", "w-2", 3.11, "t=3.42s"),
        ("lost delegation", "lead-1", 6.01, "t=6.48s"),  # or once the lease has passed
    ],
)
def test_a_time_is_that_of_the_next_heartbeat(name, sender, after, expected):
    sim = history_at(name, after + 1).sim
    arrivals = [
        event[TIME]
        for event in sim.trace.ring
        if (event[KIND], event[SOURCE]) == (Kind.DELIVER, sim.ids[sender])
        and isinstance(event[MESSAGE], messages.Heartbeat)
    ]
    assert format_moment(min(time for time in arrivals if time > after * SECOND)) == expected


def test_a_utilization_is_that_in_the_records_of_the_coordinator():
    records = cluster.records_in_state(history_at("spike", After(notes.Grows, plus=0.9)).sim, "ready")
    assert f"{sum([record.busy for record in records]) / 3000:.0%}" == "90%"


def test_a_count_is_that_of_the_clients_and_the_results():
    earlier, sim = (history_at("spike", when).sim for when in (1.199, After(notes.Ready, plus=0.5)))
    done = RunEvidence(sim).notes(notes.Done, since=earlier.now)
    assert (cluster.clients(sim).arrived - cluster.clients(earlier).arrived, len(done)) == (38, 7)
    assert len(cluster.clients(history_at("closed loop", 1).sim).pending) == 3
