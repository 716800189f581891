"""Checks each stop of the story of an expiring lease against the run at that moment."""

import re

import pytest

from engine.base.duration import SECOND
from scenarios.negotiation.protocol import notes
from tests.support.first_story import whole_story
from tests.support.sole_crashes import SEEDS, first_story, main_view_text, notes_since, read, safety_holds
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_job_that_waits_for_the_crashed_holder(seed):
    stops = first_story("negotiation", seed, "Crash a holder")
    sim, text = next(stops)
    *names, job = read(r"(p\d) .* while it held \d (\w+), .* so (p\d) had to wait with (job \d+)", text)
    holder, owner, waiter = (sim.agents[sim.ids[name]] for name in names)
    crash, table = sim.now, owner.table
    assert sim.lifecycle.is_down(holder.id) and table.sessions[holder.id].held == owner.capacity
    assert (table.queue[0], waiter.job.name) == (waiter.id, job)
    assert f"following {waiter.name}" in main_view_text(sim)

    _, text = next(stops)
    assert f"{sim.params.lease:g} s lease on {owner.name}" in text and f"{waiter.name} kept waiting" in text
    (remaining,) = read(rf"queue: {waiter.name}.*! lease.* ([\d.]+) s", main_view_text(sim))
    assert (table.leases.held[holder.id].expires - sim.now) / SECOND == pytest.approx(float(remaining), abs=0.1)
    assert holder.id in table.sessions and waiter.pending.owner == owner.id

    _, text = next(stops)
    (amount,) = read(rf"^The lease of {holder.name} expired .* {waiter.name} acquired (\d) {owner.name}", text)
    assert holder.id not in table.sessions and waiter.held[owner.name] == 1000 * int(amount)
    acquired = next(note for note in notes_since(sim, crash, notes.Acquired) if note.agent == waiter.id)
    control = start_demo("negotiation", seed).sim
    control.run_to(acquired.time - SECOND)
    assert [note for note in notes_since(control, crash, notes.Acquired) if owner.name in note.data.amounts]

    _, text = next(stops)
    assert text.startswith(f"{waiter.name} finished {job}.")
    assert [note.data.job for note in notes_since(sim, crash, notes.Finished) if note.agent == waiter.id] == [job]
    assert safety_holds(sim)


@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 5.1s freeze p3", "while it held 2 gpu"),
        ("at 5.1s partition p3 > *", "p2 had to wait"),
        ("at 5.1s loss 100% p3 - gpu", "p3 held 2 gpu"),
        ("at 5.1s crash p3; at 6s duplicate 10%", "beyond its capacity"),
    ],
)
def test_other_faults_let_a_lease_expire_too(script, phrase):
    sim, text = whole_story("negotiation", script, 30)
    owner, waiter, job = read(r"lease of p3 expired .* took (\w+) back, and (p\d) acquired .*? for (job \d+)", text)
    expired = [(note.agent, note.data.process) for note in notes_since(sim, 0, notes.LeaseExpired)]
    finished = [(note.agent, note.data.job) for note in notes_since(sim, 0, notes.Finished)]
    assert phrase in text and f"{waiter} finished {job}" in text
    assert (sim.ids[owner], sim.ids["p3"]) in expired and (sim.ids[waiter], job) in finished


@pytest.mark.parametrize("seed", SEEDS)
def test_a_holder_that_is_cut_off_has_a_whole_story_before_the_heal(seed):
    *stops, heal = [told for told, _, _ in press_through(start_demo("negotiation", seed), "Cut off a holder")]
    assert [told.number for told in stops] == [1, 2, 3, 4] and "healed" in heal.stop.text


def test_a_holder_never_gains_from_the_expiry_of_its_own_lease():
    driver = start_demo(
        "negotiation", 19721, "at 5.5s crash p0; at 10.5s restart p0; at 12.2s partition p1,p3 | *; at 15.9s heal"
    )
    text = " ".join(told.stop.text for told, _, _ in play_through(driver, 30))
    pairs = re.findall(r"lease of (p\d) expired .*? and (p\d) acquired", text)
    assert len(pairs) > 1 and all(holder != gainer for holder, gainer in pairs)


def test_the_story_says_so_if_the_job_stops_waiting():
    driver = start_demo("negotiation", 1, "at 5.1s crash p3; at 6s release p2")
    *_, last = [told for told, _, _ in play_through(driver, 15)]
    assert last.is_last and last.stop.text == "p2 withdrew its request before it got gpu."


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("negotiation", 1, ("crash 1 of state:working", "restart *", "release p2"))
