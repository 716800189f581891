"""Checks each stop of gossip's stories against the agents' state and the trace."""

import random
import re

import pytest

from engine.base.duration import SECOND, format_span
from scenarios.gossip.commentary.stories.faults import Crash, Loss, Partition
from scenarios.gossip.commentary.stories.lies import Lie, LieEnded
from scenarios.gossip.commentary.stories.repairs import Heal, LossEnded, Restart
from scenarios.gossip.protocol import notes
from scenarios.gossip.queries import propagation
from scenarios.gossip.screen import views
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration

SEEDS = [pytest.param(range(3), id="short"), pytest.param(range(100, 150), id="long", marks=pytest.mark.slow)]
HALVES = "partition a-0[1-8] | *"
COMMANDS = [
    *(HALVES, "partition a-03 | *", "heal", "crash a-01", "crash 25%", "restart *", "loss 80%", "loss 0%"),
    *("byzantine a-05 liar", "byzantine a-05 honest", "rumour a-09 hello", "freeze a-02", "thaw *"),
]


def live(sim):
    return [agent for agent in sim.agents if sim.lifecycle.is_alive(agent.id)]


def holders(sim, key, version):
    return [agent for agent in live(sim) if key in agent.facts and agent.facts[key].version >= int(version)]


def receipts(sim, key, version):
    heard = [note for note in sim.trace.notes if isinstance(note.data, notes.Heard)]
    return [note for note in heard if note.data.key == key and note.data.version >= int(version)]


def check_stop(sim, told, story):
    """Check the counts, names and times in a stop's text. Return the number of claims that it has checked."""
    text, claims = re.sub(r"(the newer )?[Uu]pdate (?=f\d)", "", told.stop.text), []
    if found := re.search(r"(\d+) of (\d+) agents ha(?:s|ve|d) (f\d+) v(\d+)", text):
        claims.append((len(holders(sim, found[3], found[4])), len(live(sim))) == (int(found[1]), int(found[2])))
    if found := re.search(r"All (\d+) (?:live )?agents had (f\d+) v(\d+).* within (.+ s) of (its|the)", text):
        claims.append(len(holders(sim, found[2], found[3])) == len(live(sim)) == int(found[1]))
        times = {}
        for note in receipts(sim, found[2], found[3]):
            times.setdefault(note.agent, note.time)
        start = min(times.values()) if found[5] == "its" else story.start
        claims.append(found[4] == format_span(max(times.get(agent.id, 0) for agent in live(sim)) - start))
    if found := re.search(r"(f\d+) v(\d+)(?: or later)? reached (\d+) of \d+ agents and stopped", text):
        reached = {agent.id for agent in holders(sim, found[1], found[2])}
        others = [agent for agent in live(sim) if agent.id not in reached]
        claims.append(len(reached) == int(found[3]))
        claims.append(not any(sim.reachability().reaches(one, other.id) for one in reached for other in others))
        if kept := re.search(r"kept v(\d+)", text):
            claims.append({agent.facts[found[1]].version for agent in others} == {int(kept[1])})
    if found := re.search(r"(\S+) publishes (f\d+) v(\d+)", text):
        claims.append(sim.names[receipts(sim, found[2], found[3])[0].agent] == found[1])
    if found := re.search(r"carried (f\d+) v(\d+) across, from (\S+) to (\S+), (.+ s) after", text):
        sender, receiver = sim.ids[found[3]], sim.ids[found[4]]
        note = next(note for note in receipts(sim, found[1], found[2]) if note.agent == receiver)
        claims.append(any(cut.blocks(sender, receiver) for cut in story.cuts))
        claims.append(found[5] == format_span(note.time - story.start))
    if found := re.search(r"(a-\d+) restarted .*without (f\d+) v(\d+)", text):
        claims.append(found[1] not in [agent.name for agent in holders(sim, found[2], found[3])])
    if found := re.search(r"(\S+) received (f\d+) v(\d+) from (\S+)", text):
        claims.append({found[1], found[4]} <= {agent.name for agent in holders(sim, found[2], found[3])})
    if found := re.search(r"(\d+) of \d+ honest agents accepted a false text for (f\d+) v(\d+)", text):
        lies = [note for note in receipts(sim, found[2], found[3]) if note.data.version == int(found[3])]
        misled = {note.agent for note in lies if ", says" in note.data.text} - {sim.ids["a-05"]}
        claims.append(len(misled & {agent.id for agent in live(sim)}) == int(found[1]))
    if found := re.search(r"(\S+) accepted “(.+)” for (f\d+) v(\d+)\. The true text is “(.+)”", text):
        heard = [note for note in receipts(sim, found[3], found[4]) if note.data.version == int(found[4])]
        claims.append(found[2] in [note.data.text for note in heard if sim.names[note.agent] == found[1]])
        claims.append(found[5] == heard[0].data.text)
    if "violat" in text:
        claims.append(not next(one for one in sim.invariants() if one["name"] == "one-text-per-version")["holds"])
    if "hold the same updates" in text:
        claims.append(all(agent.facts == live(sim)[0].facts for agent in live(sim)))
    if story.update and story.keeps_view:
        claims.append(propagation.followed_update(sim) == story.update.version)
    assert all(claims), (text, claims, sim.commands)
    return len(claims)


def check_stops(sim, arrivals):
    """Check each stop, and return the classes of the stories that reached their last stop in time."""
    finished, number, texts = [], 0, ""
    for told, story, _ in arrivals:
        texts = f"{texts if told.number > 1 else ''} {told.stop.text}"
        assert texts.lower().find("update f1") + len("update ") == texts.find("f1") or "f1" not in texts, texts
        assert told.number in (1, number + 1)
        number = told.number
        assert check_stop(sim, told, story) or number == 1 or "within" in told.stop.text or story.rival
        if told.is_last and not re.search(r"(did not|^No ).* within", told.stop.text):
            finished.append(type(story))
    return finished


@pytest.mark.parametrize("seeds", SEEDS)
def test_the_suggested_faults_and_their_repairs_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed) for seed in seeds)
    finished = [kind for driver in drivers for kind in check_stops(driver.sim, press_through(driver))]
    for kind in (Partition, Heal, Loss, LossEnded, Lie, LieEnded):
        assert finished.count(kind) >= 0.9 * len(seeds), kind


@pytest.mark.parametrize("seeds", SEEDS)
def test_a_crash_and_its_restart_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed, f"at {3 + seed % 5}s crash a-01; at 20s restart a-01") for seed in seeds)
    finished = [kind for driver in drivers for kind in check_stops(driver.sim, play_through(driver, 28))]
    for kind in (Crash, Restart):
        assert finished.count(kind) >= 0.9 * len(seeds), kind


@pytest.mark.parametrize("seeds", SEEDS)
def test_stacked_faults_get_true_stops_with_other_parameters_too(seeds):
    variants = [{}, {"mode": "push", "interval": 0.5}, {"fanout": 2, "timing": "poisson"}, {"update_interval": 2.0}]
    for seed in seeds:
        choices = random.Random(seed)
        script = ";".join(f"at {3.33 + 4 * turn:.2f}s {choices.choice(COMMANDS[:10])}" for turn in range(7))
        driver = start_demo("gossip", seed, script, **variants[seed % len(variants)])
        for told, story, _ in play_through(driver, 34):
            if told.number > 1:  # a script's first stop is seen up to one interval late
                check_stop(driver.sim, told, story)


@pytest.mark.parametrize("seed", range(3))
def test_a_story_is_the_same_after_rewinds_and_in_a_replay(seed):
    check_rewinds_and_replay("gossip", seed, COMMANDS)


def test_the_cost_of_a_heal_names_its_version_and_leaves_out_the_partition():
    driver = start_demo("gossip", 18131, f"at 4s {HALVES}; at 23s heal")
    *_, (told, story, _) = play_through(driver, 26)
    assert type(story) is Heal
    assert re.match(r"All 16 agents had update f1 v4( or later)? within 1\.\d+ s of the heal", told.stop.text)


def test_a_heal_follows_the_blocked_version_and_the_rule_is_told_once():
    driver = start_demo("gossip", 76641, f"at 4.06s {HALVES}; at 10.712s crash a-01; at 12.1s heal")
    texts = [told.stop.text for told, _, _ in play_through(driver, 17)]
    assert "8 of 15 agents have update f1 v2 or later" in texts[-3]
    assert "across" in texts[-2]
    assert sum("random peer" in text for text in texts) == 1


def test_a_version_from_the_other_side_does_not_hide_the_partition():
    driver = start_demo("gossip", 1, f"at 4s {HALVES}; at 4.5s update a-01 f1 one", update_interval=600.0)
    sim = driver.sim
    driver.go_to_time(5 * SECOND)
    assert views.main_view(sim).title == "Propagation of update f1, version 2"
    driver = start_demo("gossip", 1, "\n".join([*sim.commands, "at 5s update a-16 f1 two"]), update_interval=600.0)
    *_, (told, _, _) = play_through(driver, 12)
    assert "a-16 has since published its own v2" in told.stop.text
    assert propagation.count_informed(driver.sim) == 8


def test_the_picture_has_each_agents_version_and_marks_the_exchange_that_crossed():
    driver = start_demo("gossip", 18131, f"at 10s {HALVES}; at 14s heal")
    sim = driver.sim
    told = next(told for told, _, _ in play_through(driver, 18) if "across" in told.stop.text)
    part = views.spread_view(sim)
    assert (
        f"carried {part.subject} across, from {sim.names[part.marked.teller]} to {part.marked.name}" in told.stop.text
    )
    assert part.versions == tuple(f"v{agent.facts['f1'].version}" for agent in sim.agents)
    assert set(part.versions) == {"v2", "v3"}


@pytest.mark.parametrize("params", [{"protocol": "rumour"}, {"topology": "ring"}, {"agents": 200}], ids=str)
def test_a_run_that_the_stories_do_not_describe_has_none(params):
    assert not list(play_through(start_demo("gossip", 1, "at 0.5s crash a-*1; at 1s restart *", **params), 1.5))
