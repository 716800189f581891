"""The reasons that PBFT gives for `W` and `w` agree with the notes and the state of the run.

The words in an expected text only label its names and numbers. `reasons.txt` has the wording.
"""

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.base.viewdata.countdown_text import format_remaining
from engine.declarations.stories import obstacle_of
from engine.judge.harms import Measure
from engine.runtime.events import SENT, TIME
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pbft.checks.faults import MISBEHAVIOURS
from scenarios.pbft.commentary.why import requests, status, view_changes
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, observed, waiting
from tests.scenarios.pbft.rule_runs import PAY, about_fault, run_of, text_of
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row, next_note, past_harm, rule_of
from tests.support.stop_facts import names_in, numbers_in, values_in

pytestmark = pytest.mark.integration

PARTITION = "at 2s partition r0,r1,c-1 | *"
CRASH = ["at 3s crash primary", "at 3s pay c-1 c-2 5"]


def moment_of(seed, script, when, **params):
    return moment_when(history_of("pbft", seed, script, 0, params), when)


def assert_gives_the_wait(sim, point, note):
    """Assert that `point` gives the length, the start and the end of the timer that led to `note`."""
    start = sim.trace.raw_event(note.index)[SENT]
    times = [value for value in values_in(point) if not isinstance(value, str) and value.unit]
    assert times[:3] == values_in(
        f"{brief_duration(note.time - start)} {format_moment(start)} {format_moment(note.time)}"
    )


def assert_names_both_timeouts(sim, client, backup):
    """Compare the points about the waits of a `client` and of a `backup` with the timers that expired in the run."""
    for point, kind in ((client, notes.AsksAll), (backup, notes.WantsView)):
        note = next(one for one in notes_of(sim, kind) if sim.names[one.agent] in names_in(point))
        assert_gives_the_wait(sim, point, note)


# Timeouts


@pytest.mark.parametrize(("seed", "timeout"), [(16230, 1.0), (2, 0.6)])
def test_the_delays_after_a_crash_of_the_primary_add_up_during_the_outage_and_after_it(seed, timeout):
    run = history_of("pbft", seed, CRASH, 0, {"timeout": timeout})
    client, backup, _ = moment_when(run, After(notes.NewView, plus=0.06)).status().points
    assert_names_both_timeouts(run.sim, client, backup)
    start = format_moment(notes_of(run.sim, notes.NewView)[0].time)
    moment = moment_when(run, run.sim.seconds + 3)
    client, backup, new_view = moment.status().points
    assert_names_both_timeouts(run.sim, client, backup)
    assert_gives_in_a_row(new_view, f"r1 started view 1 {start}")
    assert_gives_in_a_row(moment.agent("r0").text, f"r1 replaced r0 {start}")


def test_a_request_to_a_crashed_primary_waits_for_the_client_and_then_for_the_timer_of_the_obstacle():
    run = history_of("pbft", 16230, CRASH, 0)
    answer = moment_when(run, After(notes.Asked, plus=0.5, since=3)).status()
    client = requests.longest_waiting(waiting.late_clients(run.sim))
    assert_gives_in_a_row(answer.facts[0], f"request {client.timestamp} to r0 {format_moment(client.sent_at)}")
    assert answer.points[2] == requests.SUSPICION_RULE and answer.faults == {FaultKind.CRASH}
    answer = moment_when(run, After(notes.AsksAll, plus=0.5555)).status()
    assert values_in(answer.facts[1])[-1] == values_in(obstacle_of(run.sim).texts()[0])[-1]
    assert_gives_in_a_row(answer.facts[-1], "r0 down t=3s")
    assert answer.faults == {FaultKind.CRASH}


def test_an_idle_client_has_the_time_until_its_next_request():
    moment = moment_when(run_of(rate=0.25), 0.001)
    due = cluster.clients(moment.sim)[0].ctx.timers["ask"][TIME] - moment.sim.now
    assert_gives_in_a_row(moment.agent("c-1").text, f"c-1 in {format_remaining(due)}")


def test_a_longer_timeout_is_the_one_that_the_replica_has_waited():
    moment = moment_when(run_of("at 0.5s crash r0,r1,r2", PAY, f=3), After(notes.NewView, plus=0.03))
    left = next(note for note in notes_of(moment.sim, notes.WantsView) if note.data.view == 3)
    assert left.time - moment.sim.trace.raw_event(left.index)[SENT] > moment.sim.params.timeout_us
    point = moment.note(notes.NewView, view=3).points[1]
    assert_gives_the_wait(moment.sim, point, left)
    assert_gives_in_a_row(point, f"{moment.sim.names[left.agent]}, view 2")
    assert_gives_in_a_row(point, f"{format_moment(left.time)}; raised from 800ms")


# View changes


def test_a_new_partition_says_nothing_about_the_earlier_crash():
    script = [*CRASH, "at 5.2s restart r0", "at 5.2s partition r0,r1,c-1 | *", "at 5.2s pay c-1 c-2 5"]
    answer = moment_of(16002, script, After(observed.TransferRequested, count=2)).status()
    assert numbers_in(answer.points[0]) == [3, 4, 2] and "r0" not in names_in(answer.text)


def test_a_healed_partition_has_its_period_and_the_start_of_the_new_view():
    moment = moment_of(2, [PARTITION, "at 6s heal"], After(notes.NewView, plus=3))
    lost, start, *_ = moment.status().facts
    assert_gives_in_a_row(lost, "t=2s to t=6s, only 2")
    assert_gives_in_a_row(start, f"view 1 {format_moment(notes_of(moment.sim, notes.NewView)[0].time)}")


def test_a_replica_in_a_view_change_names_the_frozen_primary_and_why_it_left():
    moment = moment_of(15833, ["at 5s loss 30%", "at 5s freeze r1"], After(notes.WantsView, plus=0.2, count=15))
    left = [note for note in notes_of(moment.sim, notes.WantsView) if not note.data.joins][-1]
    wait, departure, _ = moment.agent(moment.sim.names[left.agent]).points
    assert_gives_in_a_row(wait, f"view {left.data.view}, primary r1")
    assert_gives_in_a_row(wait, "r1 frozen t=5s")
    assert_gives_the_wait(moment.sim, departure, left)


def test_a_view_with_a_crashed_primary_is_skipped():
    moment = moment_of(4, ["at 1s crash r0,r1"], After(notes.NewView, plus=2), f=2)
    waits, timeout, primary = moment.status().points
    assert_gives_in_a_row(waits, f"{format_moment(notes_of(moment.sim, notes.AsksAll)[0].time)}, 2 view changes")
    assert numbers_in(timeout) == [5, 1]
    assert_gives_in_a_row(primary, "r1 down t=1s")


def test_a_primary_that_cannot_decide_is_not_said_to_lack_view_changes():
    sim = run_until(run_of("at 0.5s crash r0", PAY), After(notes.WantsView, plus=0.01))
    _, primary, *backups = cluster.replicas(sim)
    primary.view_changes.update({backup.id: backup.view_changes[backup.id] for backup in backups})
    wait = next(iter(view_changes.new_view_wait(RunEvidence(sim), 1, primary)))
    assert wait.facts and not values_in(wait.facts)


# Quorums


def test_a_tolerated_partition_has_the_quorum_and_the_replicas_that_remain():
    assert values_in(about_fault("partition r6 | *")) == values_in("quorum 5 of 7; r0 can get 6")


@pytest.mark.parametrize("fault", ["crash r0", "partition * > r0"])
def test_a_missing_primary_is_not_blamed_on_a_lost_quorum(fault):
    first, *_ = REASONS.no_harm(RunEvidence(run_of(f"at 0s {fault}").sim))
    assert values_in(first.text) == values_in("quorum 5 of 7; primary r0")


def test_too_many_faults_are_compared_with_the_quorum_and_with_the_bound():
    sim = run_of("at 0s byzantine r4 silent", "at 0s byzantine r5 replayer", "at 0s byzantine r6 liar").sim
    stall = text_of(status.excess_faults, sim, cluster.replicas(sim)[4:])
    assert_gives_in_a_row(stall, "quorum 5 of 7; without r4, r5, r6 only 4")
    violation = " ".join(past_harm(sim, Measure.VIOLATION, 0, invariant="agreement"))
    assert_gives_in_a_row(violation, "at most 2 of 7; r4, r5, r6")


def test_a_request_is_explained_by_the_retransmission_only_if_it_needed_the_lost_votes():
    needed = run_of("at 0s loss 100% r4,r5,r6 > *", PAY, "at 1.2s loss 0% r4,r5,r6 > *")
    answered = next_note(needed, notes.Answered)
    expected = f"asks after 400ms; c-1, request 1, t=1s; 3 replies {format_moment(answered.time)}"
    assert_gives_in_a_row(rule_of(needed.sim, answered), expected)
    spare = run_of("at 0s loss 100% r5,r6 > *", PAY)
    assert rule_of(spare.sim, next_note(spare, notes.Answered)).startswith(requests.DELAY_RULE)


def test_a_restarted_replica_says_how_it_catches_up():
    run = history_of("pbft", 16761, ["at 3s crash r2", "at 9s restart r2"], 0)
    moment, sim = moment_when(run, commanded("restart")), run.sim
    own, furthest = sim.agents[2].last_executed, max(one.last_executed for one in cluster.replicas(sim))
    assert_gives_in_a_row(moment.agent("r2").text, f"r2 at {own}, furthest {furthest}")
    moment = moment_when(run, After(notes.CatchesUp, plus=0.4))
    transfer = moment.note(notes.CatchesUp)
    assert_gives_in_a_row(transfer.facts[0], f"r2 at {own}")
    assert transfer.faults == {FaultKind.CRASH} and transfer.points[0] in moment.agent("r2").points
    later = run_until(run, After(observed.Final, count=sim.params.log_size + 1))
    assert not any(isinstance(point, Noted) for point in REASONS.agent(RunEvidence(later), later.agents[2]))


@pytest.mark.parametrize(("others", "is_needed"), [(["at 2s crash r2"], True), ([], False)])
def test_a_slow_replica_is_named_only_if_the_quorum_needs_it(others, is_needed):
    when = After(notes.AsksAll, plus=0.1) if is_needed else After(notes.Asked, plus=0.05, since=4)
    moment = moment_of(34404, [*others, "at 3s slow r3 20x"], when)
    client = requests.longest_waiting(waiting.late_clients(moment.sim)).name if is_needed else "c-1"
    assert (FaultKind.SLOWDOWN in moment.agent(client).faults) == is_needed


# Attacks


def test_an_equivocating_primary_has_the_time_of_its_replacement():
    moment = moment_of(3, ["at 2s byzantine r0 equivocator"], After(notes.NewView, plus=2))
    start = format_moment(notes_of(moment.sim, notes.NewView)[0].time)
    assert_gives_in_a_row(moment.agent("r0").text, f"r1 replaced r0 {start}")


def test_a_forged_result_has_the_time_of_its_last_reply():
    moment = moment_when(run_of("at 0s byzantine r4,r5,r6 liar", PAY), After(notes.Answered))
    assert_gives_in_a_row(moment.note(notes.Answered).points[0], f"3 replies; c-1 {format_moment(moment.sim.now)}")


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_has_an_action_and_a_defence(mode):
    name = "r0" if mode.role == "replica" else "c-1"
    sim = history_of("pbft", 1, [f"at 0s byzantine {name} {mode.name}"], 0).sim
    action, defence, *_ = REASONS.attack(RunEvidence(sim), sim.agents[sim.ids[name]])
    assert names_in(action)[0] == name and getattr(defence, "text", defence)
