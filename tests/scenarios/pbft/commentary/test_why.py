"""The reasons that PBFT gives for `W` and `w`, compared with the notes and the state of the run."""

import re

import pytest

from engine.base.duration import MILLISECOND, brief_duration, format_moment
from engine.declarations.stories import obstacle_of
from engine.runtime.events import SENT
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pbft.checks.faults import MISBEHAVIOURS
from scenarios.pbft.commentary.why import requests
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import observed, waiting
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row

pytestmark = pytest.mark.integration

PARTITION = "at 2s partition r0,r1,c-1 | *"
CRASH = ["at 3s crash primary", "at 3s pay c-1 c-2 5"]


def moment_of(seed, script, when, **params):
    return moment_when(history_of("pbft", seed, script, 0, params), when)


def has_violation(sim):
    return bool(sim.invariant_checker.broken)


def assert_names_both_timeouts(moment, client, backup):
    """Compare the points about the waits of a `client` and of a `backup` with the timers that expired in the run."""
    for point, kind in ((client, notes.AsksAll), (backup, notes.WantsView)):
        note = next(one for one in notes_of(moment.sim, kind) if f" {moment.sim.names[one.agent]} " in point)
        start = moment.sim.trace.raw_event(note.index)[SENT]
        assert f" {brief_duration(note.time - start)}" in point
        assert re.findall(r"t=[\d.]+s", point) == [format_moment(start), format_moment(note.time)]


@pytest.mark.parametrize(("seed", "timeout"), [(16230, 1.0), (2, 0.6)])
def test_the_delays_after_a_crash_of_the_primary_add_up(seed, timeout):
    moment = moment_of(seed, CRASH, After(notes.NewView, plus=3), timeout=timeout)
    start = format_moment(notes_of(moment.sim, notes.NewView)[0].time)
    assert "outage" in moment.status().question
    client, backup, new_view = moment.status().points
    assert_names_both_timeouts(moment, client, backup)
    assert_gives_in_a_row(new_view, f"r1 reached that quorum for view 1 at {start}.")
    assert_gives_in_a_row(moment.agent("r0").text, f"r1 replaced r0 as primary at {start}.")


@pytest.mark.parametrize(("seed", "time"), [(16230, 3), (16730, 4)])
def test_an_outage_in_progress_names_its_two_timeouts_before_the_pending_step(seed, time):
    script = [f"at {time}s crash primary", f"at {time}s pay c-1 c-2 5"]
    moment = moment_of(seed, script, After(notes.NewView, plus=0.06))
    client, backup, step = moment.status().points
    assert_names_both_timeouts(moment, client, backup)
    assert re.match(r"Seq \d+ |A replica enters view 1", step)


def test_a_backup_with_a_fast_clock_has_also_waited_for_the_resend():
    script = ["at 0s skew r1,r2,r3 +20%", *CRASH]
    client, backup, *_ = moment_of(1, script, After(notes.Answered), rate=0.0).line("completed after").points
    assert client.startswith("A client resends its request") and "waited for c-1's request" in backup


def test_a_liar_outside_the_group_cannot_return_a_result():
    script = ["at 0.1s join replica", "at 0.2s byzantine r3,r4 liar"]
    moment = moment_of(1, script, commanded("byzantine"))
    text = moment.agent("r3").text
    assert "A client needs 2 matching replies." in text and "r4" not in text
    assert_gives_in_a_row(
        moment.agent("r4").text, "The group of 4 replicas is fixed. r4 joined later, so it takes no part."
    )


def test_a_running_timer_has_the_figure_of_the_obstacle():
    moment = moment_of(16230, CRASH, After(notes.AsksAll, plus=0.5555))
    assert f"its timer has {obstacle_of(moment.sim).texts()[0].split()[-1]} left." in moment.status().text


def test_an_answer_that_names_the_crash_needs_no_line_about_its_cause():
    moment = moment_of(16230, CRASH, After(notes.AsksAll, plus=0.5))
    [crash] = moment.sim.fault_log.spans.active()
    reason = moment.questions.about_status(moment.headline)
    assert_gives_in_a_row(reason.points[-1].facts, "r0 has been down since t=3s.")
    assert reason.faults == {crash.start.event}


def test_a_new_partition_says_nothing_about_the_earlier_crash():
    script = [*CRASH, "at 5.2s restart r0", "at 5.2s partition r0,r1,c-1 | *", "at 5.2s pay c-1 c-2 5"]
    text = moment_of(16002, script, After(observed.TransferRequested, count=2)).status().text
    assert "With the partition, no replica can get more than 2." in text and "r0" not in text


def test_a_request_to_a_crashed_primary_waits_for_the_client():
    moment = moment_of(16230, CRASH, After(notes.Asked, plus=0.5, since=3))
    client = requests.longest_waiting(waiting.late_clients(moment.sim))
    rule, fate, backups = moment.status().points
    assert_gives_in_a_row(
        rule, f"sent request {client.timestamp} to r0 at {format_moment(client.sent_at)}, and has no reply"
    )
    assert fate.endswith("was lost because r0 was down.")
    assert backups == requests.SUSPICION_RULE


def test_a_new_crash_of_the_primary_predicts_no_view_change():
    """A backup's timer runs for a request that is about to execute."""
    text = moment_of(16230, CRASH, commanded("pay")).agent("r0").text
    assert "only timeouts replace it" in text and "view 1" not in text


def test_a_partition_leaves_too_few_votes_until_it_heals():
    moment = moment_of(2, [PARTITION], After(notes.WantsView, plus=0.5))
    assert_gives_in_a_row(
        moment.status().text, "3 of the 4 replicas. With the partition, no replica can get more than 2."
    )
    assert_gives_in_a_row(
        moment.agent("r0").points[0], "primary r1 has 3 VIEW-CHANGE messages. It has 2, from r0 and r1."
    )
    _, votes, fate = moment.line("r0 timed out").points
    assert_gives_in_a_row(votes, "r0 had 2, from r0 and r1.")
    assert_gives_in_a_row(fate, "PRE-PREPARE messages from r0 to r2 and r3")
    assert fate.endswith("lost in the partition.")
    healed = moment_of(2, [PARTITION, "at 6s heal"], After(notes.NewView, plus=3))
    lost, start, *_ = healed.status().points
    assert_gives_in_a_row(lost, "From t=2s to t=6s, only 2 could exchange messages.")
    assert_gives_in_a_row(start, f"for view 1 at {format_moment(notes_of(healed.sim, notes.NewView)[0].time)}.")


def test_a_replica_in_a_view_change_names_the_frozen_primary_and_why_it_left():
    moment = moment_of(15833, ["at 5s loss 30%", "at 5s freeze r1"], After(notes.WantsView, plus=0.2, count=15))
    left = [note for note in notes_of(moment.sim, notes.WantsView) if not note.data.joins][-1]
    started = moment.sim.trace.raw_event(left.index)[SENT]
    wait, departure, _ = moment.agent(moment.sim.names[left.agent]).points
    assert_gives_in_a_row(wait, "View 5 starts when its primary r1")
    assert_gives_in_a_row(wait, "r1 has been frozen since t=5s.")
    assert f"within {brief_duration(left.time - started)}." in departure
    assert_gives_in_a_row(departure, f"from {format_moment(started)}, and timed out at {format_moment(left.time)}.")


def test_a_view_with_a_crashed_primary_is_skipped():
    moment = moment_of(4, ["at 1s crash r0,r1"], After(notes.NewView, plus=2), f=2)
    waits, timeout, primary = moment.status().points
    assert_gives_in_a_row(
        waits, f"a client's timeout at {format_moment(notes_of(moment.sim, notes.AsksAll)[0].time)} and 2 view changes"
    )
    assert timeout.startswith("Once 5 replicas have asked for a view") and "waited for view 1" in timeout
    assert_gives_in_a_row(primary, "r1 had been down since t=1s.")


def test_a_thawed_replica_acts_on_its_expired_timer():
    script = ["at 0.93s latency 1.5s r3 - *", "at 1.77s freeze r3", "at 3.34s thaw r3"]
    rule, timer = moment_of(11, script, After(notes.WantsView), authentication="none").line("r3 timed out").points
    assert "within its timeout." in rule
    assert_gives_in_a_row(rule, "timed out at t=3.34s. r3 was frozen from t=1.77s to t=3.34s.")
    assert timer.startswith("The timer had expired during the freeze")


def test_latency_counts_once_for_each_step():
    text = (
        moment_of(4, ["at 2s latency 300ms"], After(notes.Answered, waited=5 * 300 * MILLISECOND))
        .line("completed after 1.5s")
        .text
    )
    assert "5 message delays in a row" in text and "had a delay of 300ms" in text


def test_a_restarted_replica_says_how_it_catches_up():
    script = ["at 3s crash r2", "at 9s restart r2"]
    moment = moment_of(16761, script, commanded("restart"))
    own, furthest = moment.sim.agents[2].last_executed, max(one.last_executed for one in moment.sim.agents[:4])
    assert "must fetch that state" in moment.agent("r2").text
    assert_gives_in_a_row(moment.agent("r2").text, f"r2 is at seq {own}, and the furthest replica at seq {furthest}.")
    moment = moment_of(16761, script, After(notes.CatchesUp, plus=0.4))
    rule, fate = moment.line("State transfer").points
    assert f"only up to seq {own} " in rule and fate.endswith("lost because r2 was down.")
    assert rule in moment.agent("r2").points
    later = run_until(
        history_of("pbft", 16761, script, 0), After(observed.Final, count=moment.sim.params.log_size + 1, since=9)
    )
    assert not any(isinstance(point, Noted) for point in REASONS.agent(RunEvidence(later), later.agents[2]))


def test_a_quorum_that_needs_a_slow_replica_waits_for_it():
    moment = moment_of(34404, ["at 2s crash r2", "at 3s slow r3 20x"], After(notes.AsksAll, plus=0.1))
    rule = moment.agent(requests.longest_waiting(waiting.late_clients(moment.sim)).name).text
    assert_gives_in_a_row(rule, "needs 3 of the 4 replicas, so it waits for a slow one. r2 has been down")
    assert (
        "waits for a slow one"
        not in moment_of(34404, ["at 3s slow r3 20x"], After(notes.Asked, plus=0.05, since=4)).agent("c-1").text
    )


def test_an_equivocating_primary_splits_the_votes_and_is_replaced():
    script = ["at 2s byzantine r0 equivocator"]
    attack, votes, *_ = moment_of(3, script, After(observed.Equivocates, plus=0.6)).agent("r1").points
    assert attack.startswith("r0 is the primary, and Byzantine. An equivocating primary sends")
    assert_gives_in_a_row(votes, "3 matching COMMIT messages. r1 has 2, from r1 and r2.")
    later = moment_of(3, script, After(notes.NewView, plus=2))
    assert later.agent("r0").text.startswith("r0 is a backup")
    assert_gives_in_a_row(
        later.agent("r0").text,
        f"r1 replaced r0 as primary at {format_moment(notes_of(later.sim, notes.NewView)[0].time)}",
    )


def test_an_attack_that_has_ended_is_in_the_past_tense():
    script = ["at 1.24s byzantine r0 equivocator", "at 2.77s byzantine r0 honest"]
    moment = moment_of(16339, script, After(notes.NewView, plus=1.1))
    for answer in moment.everything():
        assert "r0 is the primary" not in answer.text and "r0 sends" not in answer.text
    assert_gives_in_a_row(moment.line("completed after").text, "r0 had been Byzantine (equivocator) since t=1.24s.")


def test_a_bare_quorum_names_the_votes_that_are_lost():
    script = ["at 0.5s loss 100% r1 > *", "at 0.6s crash r2"]
    votes = moment_of(16381, script, After(notes.Asked, plus=0.4, since=0.6)).agent("r2").points[-1]
    assert_gives_in_a_row(votes, " from r1 to r0 and r3 ")
    assert votes.endswith("were lost.")


@pytest.mark.parametrize(
    ("command", "params", "when", "words"),
    [
        ("r0,r1 colluder", {}, has_violation, "Two quorums of 3 may share only 2 replicas"),
        ("r2 forger", {"authentication": "none"}, has_violation, "r2 could forge the 2 matching replies"),
        ("r2 forger", {}, After(observed.Rejected), "lacks a valid MAC or signature"),
        ("r0 slow", {}, waiting.late_clients, "holds each request until just before the timeout"),
    ],
)
def test_an_attack_names_the_rule_that_stops_it_or_fails_to(command, params, when, words):
    assert words in moment_of(1, [f"at 1s byzantine {command}"], when, **params).status().text


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_has_an_action_and_a_defence(mode):
    name = "r0" if mode.role == "replica" else "c-1"
    moment = moment_of(1, [f"at 0.1s byzantine {name} {mode.name}"], commanded("byzantine"))
    action, defence, *_ = moment.agent(name).points
    assert name in action and not defence.startswith(("The replicas take turns", "A client makes", "Seq"))


def test_a_view_change_without_a_quorum_names_the_crash_and_the_partition():
    script = ["at 3s crash r2", "at 4s partition r3 | *"]
    answer = moment_of(40403, script, After(notes.WantsView, lambda note: note.agent == 0)).agent("r0").text
    assert "With the partition, no replica can get more than 2." in answer and "r2 has been down" in answer


def test_an_outage_under_loss_has_the_votes_that_were_missing():
    script = ["at 3s loss 40%", "at 9s loss 0%"]
    text = moment_of(40404, script, After(notes.Answered, plus=4, since=9), timeout=2).status().text
    assert re.search(r"Seq \d+ (needs|executes after) 3 matching", text)


def test_a_request_that_has_been_executed_says_where_its_replies_are():
    script = ["at 2s byzantine r0 slow", "at 3s freeze r2"]
    text = moment_of(31015, script, After(observed.Final, since=8)).status().text
    assert re.search(r"executed the request\. .*REPLY.* in flight", text)
