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

# Each case has a run, a moment, a question and a part of its answer. A question is STATUS, the name of an
# agent, or words from a line of Events.
STATUS_LINES = [
    (
        "crash", After(notes.Suspected, plus=1), STATUS,
        "A suspected worker gets no new task, but keeps its tasks until its lease of 5s expires. No heartbeat of w-1 "
        "has arrived since t=0.74s, because of its crash.",
    ),
    (
        "crash under load", After(notes.Ready, plus=0.5), STATUS,
        "A replacement waits for the next scaling decision, and then for its start-up. That decision was at t=8s, and "
        "w-4 was ready at t=10.51s.",
    ),
    (
        "lost assignment", After(notes.Done, plus=0.25), STATUS,  # the lease and the slack
        "A worker gets no new task while a result is overdue, and loses that task after 5.1s. Task 2 was due from w-2 "
        "at t=3.01s.",
    ),
    ("lost assignments", After(notes.Resent, plus=2.7), STATUS, "That happened 3 times from t=3.29s on."),
    (
        "lost submissions", After(notes.Done, plus=1), STATUS,
        "The clients resend a task after 1s, until the coordinator acks it. The network lost 12 new task "
        "messages from t=1s on.",
    ),
    (
        "slow network", After(notes.Done, count=7, plus=0.001), STATUS,
        "A worker gets no new task while its result is over 100ms late. Assigned tasks and results took up to 300ms.",
    ),
    (
        "overload", After(notes.Grows, plus=1), STATUS,
        "The pool never grows beyond its maximum of 5 workers. It has that many, including 2 starting or suspected. "
        "Since t=1s, the clients submitted 30 tasks, and the pool completed 3. A worker takes no task during its "
        "start-up of 2.5s. w-4 and w-5 were started at t=4s.",
    ),
    (
        "spike", After(notes.Grows, plus=0.9), STATUS,  # 3 of the 5 workers report
        "The autoscaler ignores the queue, and scales up only above 66% utilization. Without a report, w-4, w-5 count "
        "as idle, which lowers the mean from 90% to 54%.",
    ),
    (
        "spike", After(notes.Ready, plus=0.5), STATUS,
        "The oldest waiting task arrived at 6× the usual load. Since t=1.2s, the clients submitted 38 tasks, and the "
        "pool completed 7. A worker takes no task during its start-up of 2.5s. The autoscaler asked for 5 workers at "
        "t=4s.",
    ),
    (
        "budget", After(notes.Submitted, plus=4), STATUS,  # 3 workers for 5s
        "The budget policy saves enough for the minimum pool until t=40s, and spends only the rest. The pool has used "
        "15 of 85 worker-seconds.",
    ),
]  # fmt: skip
AGENTS = [
    (
        "busy", After(notes.Done), "coordinator",
        "The fixed policy ignores the load. It only replaces lost workers, to keep 3.",
    ),
    (
        "round robin", After(notes.Submitted, plus=0.5), "w-1",
        "w-1 started task 3 at t=1.02s, and has 4 more queued.",
    ),
    ("closed loop", 1, "clients", "Of 7 users, 3 wait now."),
    (
        "crash", After(notes.Dead), "w-1",
        "No heartbeat of w-1 arrived from t=0.74s to t=6s, because of its crash. Every 4s, the autoscaler restores "
        "the fixed size of 3. Its next decision is at t=8s. The pool has 2 of 3 desired workers.",
    ),
    (
        "restart", After(notes.Suspected), "w-1",
        "A worker takes no task during its start-up of 2.5s. w-1 restarted at t=2.8s.",
    ),
    (
        "frozen coordinator", After(notes.Submitted, plus=1.2), "coordinator",
        "It holds 0 open tasks. The clients resend a task after 1s, until the coordinator acks it. It has yet to "
        "accept 4 tasks.",
    ),
    (
        "frozen coordinator", After(notes.Submitted, plus=1.2), "clients",
        "The clients resend a task after 1s, until the coordinator acks it. They wait for 4 tasks.",
    ),
    (
        "slow worker", After(notes.Done, task=2), "w-2",
        "A worker is ejected when a result brings its average to 3.5× the expected time. The tasks of w-2 take 1.5× "
        "the expected time. w-2 has been 2× slower since t=0.5s.",
    ),
    (
        "overload", After(notes.Submitted, plus=0.1), "coordinator",
        "The autoscaler ignores the queue, and scales up only above 66% utilization. The heartbeats of the ready "
        "workers report a mean of 0%.",
    ),
    (
        "overload", After(notes.Degraded), "coordinator",
        "above 1.5 queued tasks per worker, and normal ones above 4.5. It stops at 0.75 per worker. It began at t=8s, "
        "with 16 queued.",
    ),
    (
        "idle pool", After(notes.Submitted, plus=0.5), "coordinator",
        "At t=8s, the autoscaler shrank the pool from 5 to 2 (the minimum is 2; reported utilization 0% × 5 workers ÷ "
        "target 60% rounds up to 0).",
    ),
]  # fmt: skip
LINES = [
    (
        "impatient clients", After(notes.TimedOut, task=7), "times out",
        "A client waits 3.5s for a result. At t=4.5s, task 7 was still queued.",
    ),
    (
        "crash", After(notes.Suspected), "suspects w-1",
        "The coordinator suspects a worker after 3s without a heartbeat. No heartbeat of w-1 arrived from t=0.74s to "
        "t=4s, because of its crash.",
    ),
    (
        "crash", After(notes.Dead), "declares w-1 dead",
        "After 5s without a heartbeat, the next health check declares a worker dead and retries its tasks. No "
        "heartbeat of w-1 arrived from t=0.74s to t=6s, because of its crash.",
    ),
    (
        "crash under load", After(notes.Ready), "registers w-4",
        "A worker takes no task during its start-up of 2.5s. w-4 was started at t=8s, and registered at t=10.51s.",
    ),
    ("crash in a team", After(notes.DeadLetter), "dead-letters", "lead-1 returned task 1 at t=6.01s."),
    (
        "restart", After(notes.Suspected), "suspects w-1",
        "from t=0.74s to t=4s, because of its crash and the start-up after it.",
    ),
    (
        "restart", After(notes.Retry), "retries task 4",
        "A crash loses the tasks of a worker. w-1 registered after a restart at t=5.31s.",
    ),
    (
        "restart", After(notes.Ready), "registers w-1",
        "start-up of 2.5s. w-1 restarted at t=2.8s, and registered at t=5.31s.",
    ),
    (
        "replacement crashes", After(notes.Dead, worker="w-4"), "declares w-4 dead",
        # The health check follows the start-up, a lease and 4 heartbeats.
        "w-4 was started at t=8s, and had not registered by t=20s.",
    ),
    (
        "late return", After(notes.Unwanted), "rejects w-1",  # a round trip after the heartbeat that arrives at 11.74s
        "At t=11.76s, the pool was full at 3.",
    ),
    ("frozen coordinator", After(notes.Trusted), "is frozen", "Its freeze lasted from t=1.5s to t=5.5s."),
    (
        "frozen coordinator", After(notes.Suspected), "suspects w-1, silent",
        "At its thaw, the coordinator had yet to read the heartbeats of w-1 since t=0.74s.",
    ),
    (
        "rare heartbeats", After(notes.Ejected), "ejects w-1",  # it registers again at 5.47s
        "A worker may not register again after 2 leases in a row have expired unrenewed. w-1 was declared dead at "
        "t=5s and t=10.5s.",
    ),
    (
        "lost assignment", After(notes.Resent), "resends task 2",
        "Task 2 was assigned at t=1.01s, and resent at t=3.42s.",
    ),
    (
        "lost delegation", After(notes.Retry), "retries task 1",
        "The coordinator takes a task back after 5s if the heartbeats of its team omit it. Those of lead-1 omitted "
        "task 1 until t=6.48s.",
    ),
    (
        "slow link", After(notes.Ejected), "ejects w-2",
        "While tasks wait, a worker is ejected if 5 heartbeats in a row take 3.5× as long as another worker's. Those "
        "of w-2 took at least 400ms, and another's at most 10ms.",
    ),
    (
        "overload", After(notes.Grows), "scales up",
        "Every 4s, the autoscaler sizes the pool for 60% utilization. It tolerates 54% to 66%.",
    ),
    (
        "overload", After(notes.Degraded), "is saturated",
        "A pool that may not grow sheds low priorities above 1.5 queued tasks per worker, and normal ones above 4.5. "
        "At t=8s, it was at its limit of 5 workers, with 16 queued.",
    ),
    (
        "overload", After(notes.Relieved), "stops shedding",
        "A pool stops shedding at 0.75 queued per worker. At t=16s, its queue was 0 for 5 workers.",
    ),
    (
        "overloaded teams", After(notes.Relieved, count=3), "coordinator is saturated",
        "A pool that may not grow sheds low priorities above 1.5 queued tasks per worker. "
        "Every team had reported that state by t=5s.",
    ),
    (
        "overloaded teams", After(notes.Relieved, count=3), "coordinator stops shedding",
        "A pool stops shedding at 0.75 queued per worker. A team had reported that by t=16.5s.",
    ),
    (
        "idle pool", After(notes.Held), "holds at",
        "The stabilization window keeps the highest recommendation of the last 7s. The autoscaler started at t=0s, "
        "and counted its size of 5 as a recommendation. It recommended 0 at t=4s.",
    ),
]  # fmt: skip
ATTACKS = [
    (
        "slow mode", After(notes.Done, task=2), "w-2",
        "The tasks of w-2 take 4.5× the expected time.",
    ),
    (
        "slow mode", After(notes.Ejected, plus=0.2), "w-2",
        "The coordinator replaces at most 1 slow worker at a time. The tasks of w-2 take 6.2× the expected time. An "
        "earlier replacement is not ready yet.",
    ),
    (
        "slow mode", After(notes.Ejected), "ejects w-1",
        "A worker is ejected when a result brings its average to 3.5× the expected time. w-1 reached 6.2× at t=5.03s.",
    ),
    (
        "hoarder", After(notes.Retry), "retries task 2",
        "A task is reclaimed once its result is 5.1s overdue. Task 2 was sent to w-2 at t=1.01s, and reclaimed at "
        "t=8.5s.",
    ),
    (
        "hoarder", After(notes.Ejected), "ejects w-2",
        "A worker that sends heartbeats is ejected after 2 tasks in a row that are 5.1s overdue. w-2 reached that at "
        "t=10.5s.",
    ),
    (
        "liar", have_reported_twice, "w-1",
        "The mean is 33% with the false reports, and 0% without them.",
    ),
]  # fmt: skip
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
    assert expected in answer.text


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("queue length", "14 tasks in the system need only 3 workers"),
        ("overload", "utilization over the last few heartbeats averaged 0%, not above 66%"),
    ],
)
def test_the_status_line_has_the_numbers_that_keep_the_pool_at_its_size(name, expected):
    [headline] = REASONS.plain_headlines(history_at(name, After(notes.Submitted, plus=0.1)).sim)
    assert headline.texts[0].endswith(f"Not scaling up: {expected}")


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        (
            "briefly slow worker",
            "A worker is ejected when a result brings its average to 3.5× the expected time. w-2 was 2× slower from "
            "t=0.5s to t=2s.",
        ),
        (
            "short freeze",
            "After 5s without a heartbeat, the next health check declares a worker dead and retries its tasks. w-1 "
            "was frozen from t=1.5s to t=2.5s.",
        ),
    ],
)
def test_a_delay_without_a_verdict_has_the_fault_and_the_threshold_that_it_stayed_below(name, expected):
    sim = history_at(name, After(notes.Done, count=3)).sim
    faults = sim.fault_log.spans.between(0, sim.now)
    period = HarmPeriod(ReportedHarm(Measure.DELAY), 0, sim.now, faults, is_over=True)
    assert [point.text for point in REASONS.harm(RunEvidence(sim), period)] == [expected]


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
