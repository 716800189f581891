"""The stories of a silent member, checked against the run."""

import pytest

from engine.base.duration import SECOND
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.member import Member
from scenarios.membership.screen.views import main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_crashed_member_is_probed_suspected_and_declared_dead(seed, start_s):
    driver = start_demo("membership", seed)
    sim, stops = driver.sim, press_through(driver, "Crash a member", start_s)
    victim = sim.ids["m3"]

    def statuses():
        return {member.view[victim].status for member in sim.alive(Member)}

    crash = next(stops).told
    assert "every view had m3 as alive" in crash.stop.text and statuses() == {"alive"}
    assert all(one.status != "suspect" for member in sim.alive(Member) for one in member.view.changes.values())

    prober = sim.agents[sim.ids[next(stops).told.stop.text.split()[0]]]
    assert (prober.probe.target.member, prober.probe.helpers, statuses()) == (victim, 1, {"alive"})
    assert main_view(sim).parts[0].rows[victim][-1].pieces[-1][0] == f"; {prober.name} probes it"

    suspicion = next(stops).told.stop
    assert suspicion.text.startswith(f"{sim.names[suspicion.note.agent]} got no ack from m3")
    assert "suspected m3" in suspicion.text and "gets 9 s" in suspicion.text
    assert "suspect" in statuses() and "dead" not in statuses()

    last = next(stops).told
    death = next(
        note
        for note in sim.trace.notes
        if isinstance(note.data, notes.DeclaredDead) and note.data.member == victim and note.time > crash.time
    )
    assert death.time - suspicion.note.time == 9 * SECOND
    assert last.stop.text.startswith(f"{sim.names[death.agent]} heard no refutation in 9 s, declared m3 dead and")
    assert last.is_last and statuses() == {"dead"}
    assert "all 7 views" in last.stop.text

    text = next(stops).told.stop.text
    assert f"announced incarnation {sim.agents[victim].incarnation}." in text
    text = next(stops).told.stop.text
    assert text.startswith("m3 was alive in all 8 views") and statuses() == {"alive"}
    assert not list(stops)


@pytest.mark.integration
def test_an_early_restart_ends_the_story():
    _, stops = responses_to("membership", "at 0.5s crash m3; at 3s restart m3", 20)
    assert not [stop for stop in stops if "dead" in stop.text]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("freeze m3", "thaw m3"),
        ("partition m3 | *", "heal"),
        ("partition m3 > *", "heal"),
        ("freeze m3; at 3s crash client-1", "thaw m3"),
    ],
)
def test_any_fault_that_silences_a_member_leads_to_its_death(fault, repair):
    sim, stops = responses_to("membership", f"at 0.5s {fault}; at 25s {repair}", 45)
    victim = sim.ids["m3"]
    text = stop_with(stops, "all 7 views" if "freeze" in fault else " dead in ").text
    assert {one.view[victim].status for one in sim.alive(Member) if one.id != victim} == {"dead"}
    assert ("was running" in text) == sim.lifecycle.is_up(victim)
    stop_with(stops, "m3 was alive in all 8 views")
    assert {one.view[victim].status for one in sim.alive(Member)} == {"alive"}


@pytest.mark.integration
def test_a_member_that_is_suspected_under_loss_refutes_that():
    sim, stops = responses_to("membership", "at 0.5s loss 30%", 30)
    suspicion = stop_with(stops, "so it suspected").note
    stop_with(stops, f"{sim.names[suspicion.data.member]} refuted")
    record = sim.agents[suspicion.agent].view[suspicion.data.member]
    assert record.status == "alive" and record.incarnation > 0


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("membership", 1, ["crash m3", "restart m3", "crash m3", "restart m3", "freeze m1"])


@pytest.mark.integration
def test_a_usual_suspicion_is_not_blamed_on_a_member_that_only_serves_slowly():
    assert not list(responses_to("membership", "at 1s byzantine m3 degrading", 15.9)[1])
