"""The reasons that PBFT gives for `W` and `w`, compared with the notes and the state of the run."""

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.events import SENT
from scenarios.pbft import notes
from scenarios.pbft.faults import MISBEHAVIOURS
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

PARTITION = "at 2s partition r0,r1,c-1 | *"


def moment_of(seed, script, until, **params):
    return Moment(history_of("pbft", seed, script, until, params))


def notes_of(moment, kind):
    return [note for note in moment.sim.trace.notes if isinstance(note.data, kind)]


@pytest.mark.parametrize(("seed", "timeout"), [(1, 1.0), (2, 0.6)])
def test_the_delays_after_a_crash_of_the_primary_add_up(seed, timeout):
    moment = moment_of(seed, ["at 2s crash r0"], 8, timeout=timeout)
    resend, change, start = (notes_of(moment, kind)[0] for kind in (notes.AsksAll, notes.ViewChange, notes.NewView))
    wait, names = round(timeout * SECOND), moment.sim.names
    assert "outage" in moment.status().question
    *client, backup, new_view = moment.status().points
    if resend.time < change.time - wait:  # otherwise, the backups knew of a request before the crash
        assert f"after {brief_duration(wait)} without 2 matching replies" in client[0]
        assert (
            f"to r0 at {format_moment(resend.time - wait)}, and had no reply at {format_moment(resend.time)}"
            in client[0]
        )
    assert f"within {brief_duration(wait)}. {names[change.agent]} " in moment.status().text
    assert f"at {format_moment(change.time - wait)}, and gave up at {format_moment(change.time)}" in " ".join(
        [*client, backup]
    )
    assert new_view.endswith(f"at {format_moment(change.time)}, and r1 had them at {format_moment(start.time)}.")
    assert moment.agent("r0").text.endswith(f"r1 replaced it as primary at {format_moment(start.time)}.")


def test_a_request_to_a_crashed_primary_waits_for_the_client():
    moment = moment_of(15764, ["at 5s crash r0"], 6.5)
    client = moment.sim.agents[moment.sim.ids["c-2"]]
    rule, fate, backups = moment.status().points
    assert f"c-2 sent request {client.timestamp} to r0 at {format_moment(client.sent_at)}, and has no reply" in rule
    assert fate.endswith("was lost because r0 was down.")
    assert backups.startswith("The backups cannot suspect the primary")


def test_a_partition_leaves_too_few_votes_until_it_heals():
    moment = moment_of(2, [PARTITION], 4.5)
    assert "3 of the 4 replicas. With the partition, no replica can get more than 2." in moment.status().text
    assert "primary r1 has 3 VIEW-CHANGE messages. It has 2, from r0 and r1." in moment.agent("r0").points[0]
    _, votes, fate = moment.line("r0 timed out").points
    assert votes.endswith("r0 had 2, from r0 and r1.")
    assert "PRE-PREPARE messages from r0 to r2 and r3" in fate and fate.endswith("lost in the partition.")
    healed = moment_of(2, [PARTITION, "at 6s heal"], 9)
    assert healed.status().points[0].endswith("From t=2s to t=6s, only 2 could exchange messages.")
    assert healed.status().text.endswith(f"r1 had them at {format_moment(notes_of(healed, notes.NewView)[0].time)}.")


def test_a_replica_in_a_view_change_names_the_frozen_primary_and_why_it_left():
    moment = moment_of(15833, ["at 5s loss 30%", "at 5s freeze r1"], 15)
    left = [note for note in notes_of(moment, notes.WantsView) if note.agent == 3][-1]
    started = moment.sim.trace.raw_event(left.index)[SENT]
    wait, departure, votes = moment.agent("r3").points
    assert wait.startswith("View 5 starts when its primary r1") and wait.endswith("r1 has been frozen since t=5s.")
    assert f"within {brief_duration(left.time - started)} (doubled after each failed view)" in departure
    assert departure.endswith(f"at {format_moment(started)}, and gave up at {format_moment(left.time)}.")
    assert votes.endswith("r3 had 2, from r2 and r3.")


def test_a_view_with_a_crashed_primary_is_skipped():
    moment = moment_of(4, ["at 1s crash r0,r1"], 7, f=2)
    assert "5 VIEW-CHANGE messages" in moment.status().text
    assert "when view 1 under r1 had timed out" in moment.status().text
    assert "but its primary r1 was not running" in moment.line("view change to view 2").points[0]


def test_a_thawed_replica_acts_on_its_expired_timer():
    script = ["at 0.93s latency 1.5s r3 - *", "at 1.77s freeze r3", "at 3.34s thaw r3"]
    rule, timer = moment_of(11, script, 3.5, authentication="none").line("r3 timed out").points
    assert rule.endswith("gave up at t=3.34s. r3 was frozen from t=1.77s to t=3.34s.")
    assert timer.startswith("The timer had expired during the freeze")


def test_latency_counts_once_for_each_step():
    text = moment_of(4, ["at 2s latency 300ms"], 5).line("completed after 1.5s").text
    assert "5 message delays in a row" in text and "had a delay of 300ms" in text


def test_a_restarted_replica_says_how_it_catches_up():
    script = ["at 1s crash r3", "at 9s restart r3"]
    moment = moment_of(3, script, 9.02)
    own, furthest = moment.sim.agents[3].last_executed, max(one.last_executed for one in moment.sim.agents[:3])
    assert "must fetch that state" in moment.agent("r3").text
    assert f"r3 is at seq {own}, and the furthest replica at seq {furthest}." in moment.agent("r3").text
    rule, fate = moment_of(3, script, 10).line("State transfer").points
    assert f"only up to seq {own} " in rule and fate.endswith("lost because r3 was down.")


def test_a_quorum_that_needs_a_slow_replica_waits_for_it():
    rule = moment_of(34404, ["at 2s crash r2", "at 3s slow r3 20x"], 12).status().points[0]
    assert "needs 3 of the 4 replicas, so it waits for a slow one." in rule and "r2" in rule and "r3" in rule
    assert "waits for a slow one" not in moment_of(34404, ["at 3s slow r3 20x"], 12).status().text


def test_an_equivocating_primary_splits_the_votes_and_is_replaced():
    script = ["at 2s byzantine r0 equivocator"]
    attack, votes, _ = moment_of(3, script, 3).status().points
    assert votes.endswith("3 matching COMMIT messages. r1 has 2, from r1 and r2.")
    assert attack.startswith("As the primary, r0 sends different batches")
    later = moment_of(3, script, 6)
    assert later.status().text.startswith("As a backup, r0")
    assert (
        f"r1 replaced it as primary at {format_moment(notes_of(later, notes.NewView)[0].time)}" in later.status().text
    )


@pytest.mark.parametrize(
    ("command", "params", "words"),
    [
        ("r0,r1 colluder", {}, "Two quorums of 3 may share only 2 replicas"),
        ("r0,r1,r2 colluder", {"f": 2}, "Two quorums of 5 may share only 3 replicas"),
        ("r2 forger", {"authentication": "none"}, "r2 could forge the 2 matching replies"),
        ("r2 forger", {}, "the forgeries fail authentication"),
        ("r0 slow", {"timeout": 2.0}, "holds each request for 1.6s"),
    ],
)
def test_an_attack_names_the_rule_that_stops_it_or_fails_to(command, params, words):
    assert words in moment_of(1, [f"at 1s byzantine {command}"], 3, **params).status().text


@pytest.mark.parametrize("mode", MISBEHAVIOURS, ids=lambda mode: mode.name)
def test_every_mode_has_an_action_and_a_defence(mode):
    name = "r0" if mode.role == "replica" else "c-1"
    action, defence, *_ = moment_of(1, [f"at 0.1s byzantine {name} {mode.name}"], 0.2).agent(name).points
    assert name in action and not defence.startswith(("The replicas take turns", "A client makes", "Seq"))


def test_a_view_change_without_a_quorum_names_the_crash_and_the_partition():
    answer = moment_of(40403, ["at 3s crash r2", "at 4s partition r3 | *"], 8.2).agent("r0").text
    assert "With the partition, no replica can get more than 2." in answer and "r2 has been down" in answer


def test_a_stall_during_a_view_change_starts_with_the_timeout_of_a_backup():
    assert moment_of(40401, ["at 3.75s crash r0"], 5.85).status().text.startswith("A replica asks for a new view")


def test_an_outage_under_loss_has_the_votes_that_were_missing():
    moment = moment_of(40404, ["at 3s loss 40%", "at 9s loss 0%"], 14, timeout=2)
    assert "needs 3 matching prepare votes" in moment.status().points[1]
