"""Checks each stop of gossip's stories against the agents' state and the trace."""

import random
import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.stories.opening import Opening
from engine.views.framing import Framer
from engine.views.messages.traffic import recent_messages
from scenarios.gossip.commentary.stories.faults import Absence, Delay, Loss, Partition
from scenarios.gossip.commentary.stories.lies import Invention, Lie, LieEnded
from scenarios.gossip.commentary.stories.repairs import Heal, Repair, Restart
from scenarios.gossip.protocol import notes
from scenarios.gossip.queries import propagation
from scenarios.gossip.screen import views
from scenarios.gossip.screen.activities import activities
from tests.support import stop_rules
from tests.support.fault_coverage import fault_and_repair, faults_of, second_fault_for
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw

pytestmark = pytest.mark.integration

SEEDS = [pytest.param(range(3), id="short"), pytest.param(range(100, 150), id="long", marks=pytest.mark.slow)]
ROW_CELLS = 102  # that a stop has at 120 columns
HALVES = "partition a-0[1-8] | *"
COMMANDS = [
    *(HALVES, "partition a-03 | *", "heal", "crash a-01", "crash 25%", "restart *", "loss 80%", "loss 0%"),
    *("byzantine a-05 liar", "byzantine a-05 honest", "rumour a-09 hello", "freeze a-02", "thaw *"),
    *("partition a-04 > *", "partition * > a-06", "loss 100% a-07 - *", "latency 2s", "byzantine a-08 silent"),
]


def live(sim):
    return [agent for agent in sim.agents if sim.lifecycle.is_alive(agent.id)]


def running(sim):
    return [agent for agent in sim.agents if sim.lifecycle.is_up(agent.id)]


def entry_of(agent, key):
    """Return the agent's entry, even if it takes effect only in the next round."""
    return agent.deferred.get(key) or agent.facts.get(key)


def holders(sim, key, version):
    return [agent for agent in live(sim) if (entry := entry_of(agent, key)) and entry.version >= int(version)]


def receipts(sim, key, version):
    heard = [note for note in sim.trace.notes if isinstance(note.data, notes.Heard)]
    return [note for note in heard if note.data.key == key and note.data.version >= int(version)]


def count_misled(sim, key, version=1):
    return sum(", says" in entry_of(agent, key).text for agent in holders(sim, key, version) if agent.mode == "honest")


def check_words(told, story):
    """Check the rules for a stop's words. The engine's own sentences about a fault or a violation may be longer."""
    stop = told.stop
    is_generic = isinstance(story, Opening) and (told.is_opening or stop.invariant)
    stop_rules.check_stop(stop)
    assert len(stop.text) <= ROW_CELLS or is_generic, stop.text


def check_stop(sim, told, story):
    """Check the words, counts and names in a stop's text. Return the number of claims that it has checked."""
    check_words(told, story)
    text, claims = re.sub(r"([Uu]pdate|[Rr]umour) (?=f\d|a-\d+'s)", "", told.stop.text), []
    if found := re.search(r"(\d+) of (\d+) (?:agents )?had (f\d+) v(\d+)", text):
        claims.append((len(holders(sim, found[3], found[4])), len(live(sim))) == (int(found[1]), int(found[2])))
    if found := re.search(r"All (\d+) (?:live |running )?(?:agents )?had (f\d+) v(\d+)", text):
        claims.append(set(holders(sim, found[2], found[3])) >= set(running(sim)) and len(running(sim)) == int(found[1]))
    if found := re.search(r"(f\d+) v(\d+)(?: or later)? (?:stopped|died out) at (\d+) of \d+", text):
        reached = {agent.id for agent in holders(sim, found[1], found[2])}
        if publisher := re.match(r"(a-\d+)'s", text):
            reached = {one for one in reached if sim.agents[one].facts[found[1]].origin == sim.ids[publisher[1]]}
        others = [agent for agent in running(sim) if agent.id not in reached]
        senders = [agent for agent in running(sim) if agent.id in reached and agent.mode != "silent"]
        claims.append(others and len(reached) == int(found[3]))
        if "cross a partition" in text:
            links = [(one.id, other.id) for one in senders for other in others]
            claims.append(all(sim.network.blocks(*link) for link in links if sim.topology.connected(*link)))
        if "lose interest" in text:
            claims.append(not any(found[1] in agent.hot for agent in senders))
    if found := re.search(r"(\S+) published (?:a second )?(f\d+) v(\d+)", text):
        published = [note for note in sim.trace.notes if isinstance(note.data, notes.Rumour)]
        claims.append(found.groups() in [(sim.names[n.agent], n.data.key, str(n.data.version)) for n in published])
    if found := re.search(r"(f\d+) v(\d+) crossed from (\S+) to (\S+)", text):
        sender, receiver = sim.ids[found[3]], sim.ids[found[4]]
        claims.append(
            receiver in [note.agent for note in receipts(sim, found[1], found[2]) if note.time >= story.start]
        )
        claims.append(story.change.reconnects(sender, receiver))
    if found := re.search(r"(a-\d+) (?:restarted without|thawed without|missed) (f\d+) v(\d+)", text):
        claims.append(sim.ids[found[1]] not in story.update.receipts)
    if found := re.search(r"(a-\d+) missed .* because (a-\d+)'s", text):
        lost = [(one.source, one.target) for one in recent_messages(sim, story.start) if one.fate == "lost"]
        claims.append((sim.ids[found[2]], sim.ids[found[1]]) in lost)
    if found := re.search(r"(\S+) got (f\d+) v(\d+)(?: or later)? from (a-\d+)", text):
        claims.append({found[1], found[4]} <= {sim.names[note.agent] for note in receipts(sim, found[2], found[3])})
    if found := re.search(r"(\d+) of \d+ held a false (f\d+) v(\d+)", text):
        claims.append(count_misled(sim, found[2], found[3]) == int(found[1]))
    if found := re.search(r"(\S+) accepted (f\d+) v(\d+) with “(.+)” added", text):
        heard = [note for note in receipts(sim, found[2], found[3]) if sim.names[note.agent] == found[1]]
        claims.append(any(note.data.text.endswith(found[4]) for note in heard))
    if found := re.search(r"(\d+) of \d+ held the invented", text):
        fooled = [agent for agent in holders(sim, story.update.version.key, 1) if agent.mode == "honest"]
        claims.append(len(fooled) == int(found[1]))
    if found := re.search(r"Only (a-\d+) had (f\d+) v(\d+)", text):
        claims.append(list(story.update.receipts) == [sim.ids[found[1]]])
    if told.stop.invariant:
        claims.append(told.stop.invariant in sim.invariant_checker.broken)
    if "had the same updates" in text:
        claims.append(all(agent.facts == running(sim)[0].facts for agent in running(sim)))
    if getattr(story, "update", None) and story.keeps_view:
        claims.append(propagation.followed_update(sim) == story.update.version)
    assert all(claims), (text, claims, sim.commands)
    return len(claims)


def check_stops(sim, arrivals):
    """Check each stop, and return the classes of the stories that reached their last stop in time."""
    finished, number = [], 0
    for told, story, _ in arrivals:
        assert told.number in (1, number + 1)
        number = told.number
        assert check_stop(sim, told, story) or number == 1 or told.is_missed
        if told.is_last and not told.is_missed:
            finished.append(type(story))
    return finished


@pytest.mark.parametrize("seeds", SEEDS)
def test_the_suggested_faults_and_their_repairs_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed) for seed in seeds)
    finished = [kind for driver in drivers for kind in check_stops(driver.sim, press_through(driver))]
    for kind in (Partition, Heal, Loss, Repair, Lie, LieEnded):
        assert finished.count(kind) >= 0.9 * len(seeds), kind


@pytest.mark.parametrize("seeds", SEEDS)
def test_a_crash_and_its_restart_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed, f"at {3 + seed % 5}s crash a-01; at 20s restart a-01") for seed in seeds)
    finished = [kind for driver in drivers for kind in check_stops(driver.sim, play_through(driver, 28))]
    for kind in (Absence, Restart):
        assert finished.count(kind) >= 0.9 * len(seeds), kind


@pytest.mark.parametrize("seeds", SEEDS)
def test_stacked_faults_get_true_stops_with_other_parameters_too(seeds):
    variants = [{}, {"mode": "push", "interval": 0.5}, {"fanout": 2, "timing": "poisson"}, {"update_interval": 2.0}]
    variants += [{"mode": "pull"}, {"topology": "ring"}, {"topology": "tree"}, {"agents": 40}, {"timing": "rounds"}]
    variants = [{"protocol": "rumour"}, *variants, {"protocol": "rumour", "k": 1, "feedback": False}]
    for seed in seeds:
        choices = random.Random(seed)
        script = ";".join(
            f"at {3.33 + 4 * turn:.2f}s {choices.choice([one for one in COMMANDS if 'rumour' not in one])}"
            for turn in range(7)
        )
        driver = start_demo("gossip", seed, script, **variants[seed % len(variants)])
        for told, story, _ in play_through(driver, 34):
            check_words(told, story)
            if told.number > 1:  # a script's first stop is seen up to one interval late
                check_stop(driver.sim, told, story)


@pytest.mark.parametrize("seed", range(3))
def test_a_story_is_the_same_after_rewinds_and_in_a_replay(seed):
    check_rewinds_and_replay("gossip", seed, COMMANDS)


@pytest.mark.parametrize(
    ("fault", "repair"),
    [(HALVES, "heal"), ("partition a-02 > *", "heal"), ("loss 100%", "loss 0%"), ("freeze a-02", "thaw *")],
)
def test_a_barrier_is_an_obstacle_before_any_update_is_missing_and_until_its_repair(fault, repair):
    driver = start_demo("gossip", 1, f"at 10s {fault}; at 12s {repair}", update_interval=600.0)
    sim = driver.sim
    driver.go_to_time(9 * SECOND)
    assert obstacle_of(sim) is None
    driver.go_to_time(10 * SECOND + 1)
    assert len(holders(sim, "f1", 1)) == 16 and obstacle_of(sim).reach is Reach.SOME
    driver.go_to_time(12 * SECOND + 1)
    assert obstacle_of(sim) is None


@pytest.mark.parametrize("fault", ["partition a-01 | a-02", "crash a-02", "byzantine a-02 silent", "loss 80%"])
def test_a_fault_that_updates_can_pass_is_no_obstacle(fault):
    driver = start_demo("gossip", 1, f"at 10s {fault}", update_interval=600.0)
    driver.go_to_time(11 * SECOND)
    assert obstacle_of(driver.sim) is None


@pytest.mark.parametrize("seed", [1, 2])
def test_false_texts_are_an_obstacle_after_the_attack_until_a_new_version_replaces_them(seed):
    driver = start_demo("gossip", seed, "at 3s byzantine a-02 liar; at 10s byzantine a-02 honest")
    sim = driver.sim
    driver.go_to_time(11 * SECOND)
    misled = tuple([agent.id for agent in sim.agents if "says a-02" in agent.facts["f1"].text])
    assert misled and obstacle_of(sim).agents == misled
    driver.go_to_time(17 * SECOND)
    assert obstacle_of(sim) is None


def test_a_heal_does_not_revive_a_rumour_that_has_died_out():
    script = "at 0.1s partition a-05,a-06 | *; at 20s heal"
    sim, (_, extinction, heal) = stops_of(script, 30, seed=1, protocol="rumour", update_interval=0.0)
    assert "f1 v1 died out at 14 of 16" in extinction.text
    assert "f1 v1 had died out without reaching 2 agents" in heal.text and heal.tone == "warn"
    assert obstacle_of(sim).agents == (sim.ids["a-05"], sim.ids["a-06"])


@pytest.mark.parametrize(
    ("fault", "instance", "rule"),
    [("loss 80%", "message was lost", "chance to arrive is 20%"), ("latency 2s", "after 2 s in flight", "each hop")],
)
def test_a_lasting_fault_of_the_links_is_told_as_its_first_instance_and_its_rule(fault, instance, rule):
    _, (_, _, first, pattern, ending) = stops_of(f"at 5s {fault}", 40, seed=1)
    assert instance in first.text and rule in pattern.text and ending.tone == "good"


def test_the_view_leaves_a_finished_story_for_the_next_version():
    sim, stops = stops_of("at 6.9s crash a-01", 13, seed=505256)
    assert "f1 v2" in stops[-1].text and sim.fault_log.stories.current
    assert views.spread_view(sim).subject == "f1 v3"


def test_a_heal_follows_the_blocked_version():
    driver = start_demo("gossip", 76641, f"at 4.06s {HALVES}; at 10.712s crash a-01; at 12.1s heal")
    texts = [told.stop.text for told, _, _ in play_through(driver, 17)]
    assert "8 of 15 agents had f1 v2 or later" in texts[-3]
    assert "crossed" in texts[-2]


def test_a_version_from_the_other_side_does_not_hide_the_partition():
    driver = start_demo("gossip", 1, f"at 4s {HALVES}; at 4.5s update a-01 f1 one", update_interval=600.0)
    sim = driver.sim
    driver.go_to_time(5 * SECOND)
    assert views.main_view(sim).title == "Propagation of update f1, version 2"
    driver = start_demo("gossip", 1, "\n".join([*sim.commands, "at 5s update a-16 f1 two"]), update_interval=600.0)
    *_, (told, _, _) = play_through(driver, 12)
    assert "a-16 published a second f1 v2" in told.stop.text
    assert propagation.count_informed(driver.sim) == 8


def test_the_picture_has_each_agents_version_and_marks_the_exchange_that_crossed():
    driver = start_demo("gossip", 18131, f"at 10s {HALVES}; at 14s heal")
    sim = driver.sim
    told = next(told for told, _, _ in play_through(driver, 18) if "crossed" in told.stop.text)
    part = views.spread_view(sim)
    assert f"{part.subject} crossed from {sim.names[part.marked.teller]} to {part.marked.name}" in told.stop.text
    assert part.versions == tuple(f"v{agent.facts['f1'].version}" for agent in sim.agents)
    assert set(part.versions) == {"v2", "v3"}


@pytest.mark.parametrize("seed", [19701, 1, 2, 3])
def test_the_suggested_partition_stops_an_update_after_a_plateau_and_the_control_run_does_not(seed):
    driver = start_demo("gossip", seed)
    sim, arrivals = driver.sim, press_through(driver, "Partition the network", start_s=0)
    assert "stopped at 8 of 16" in next(one.told.stop.text for one in arrivals if one.told.is_last)
    hearings = views.spread_view(sim).hearings
    assert len(hearings) == 8 and sim.now - hearings[-1].time >= 1.9 * SECOND
    control = start_demo("gossip", seed, "\n".join([one for one in sim.commands if "partition" not in one]))
    control.go_to_time(sim.now)
    assert len(holders(control.sim, "f2", 1)) == 16
    *_, last = arrivals
    assert last.told.stop.text.startswith("All 16 agents had f2 v1")
    assert {activity.texts[0] for activity in activities(sim).values()} == {"has f2"}


def test_the_chart_of_a_lie_counts_the_present_false_texts():
    driver = start_demo("gossip", 19701, "at 10.5s byzantine a-05 liar")
    sim, counts = driver.sim, set()
    start = next(one.told.time for one in play_through(driver, 40) if one.told.is_last)
    for second in range(9):
        driver.go_to_time(start + second * SECOND)
        counts.add(count_misled(sim, "f1"))
        part = views.spread_view(sim)
        assert len(part.misled_at) == len(part.misled & {one.agent for one in part.hearings})
        picture = "".join(text_lines(draw(part, 136, 17, DEFAULT_VIEWPORT)))
        assert not part.misled_at or f"{len(part.misled)} of 16 with a false text" in picture
    assert len(counts) > 2


def test_a_selected_version_replaces_the_update_of_the_story():
    driver = start_demo("gossip", 1, f"at 11s {HALVES}")
    driver.go_to_time(14 * SECOND)
    sim = driver.sim
    view = Framer(sim).main_view("update f1 v2")
    assert view.title == "Propagation · following the selected update f1 v2"
    heard = [note for note in receipts(sim, "f1", 2) if note.data.version == 2]
    assert [(one.agent, one.time) for one in view.parts[0].hearings] == [(one.agent, one.time) for one in heard]
    assert views.main_view(sim).parts[0].subject == "f1 v3"
    assert "not in the trace" in Framer(sim).main_view("update f1 v9").title


def stops_of(script, until, seed=101, **params):
    """Return the run, and its stops after checking each that follows the first of its story."""
    driver = start_demo("gossip", seed, script, **params)
    for told, story, _ in play_through(driver, until):
        assert not told.is_missed
        check_words(told, story)
        if told.number > 1:
            check_stop(driver.sim, told, story)
    return driver.sim, [told.stop for told in driver.sim.fault_log.stories.stops]


@pytest.mark.parametrize(
    ("fault", "params", "kind", "ending", "tone"),
    [
        ("freeze a-02", {}, Absence, "All 15 running agents had f1 v2", "warn"),
        ("byzantine a-02 silent", {}, Absence, "All 16 agents had f1 v2", "good"),
        ("crash a-02", {"topology": "star"}, Absence, "All 15 live agents had f1 v2", "good"),
        ("crash a-01", {"topology": "star"}, Absence, "1 of 15 .* led to a stopped or silent agent", "warn"),
        ("partition a-02 > *", {}, Partition, "All 16 .* an open path", "warn"),
        ("partition a-02 > *", {"mode": "pull"}, Partition, "15 of 16 .* a request and a reply", "warn"),
        ("partition * > a-02", {}, Partition, "15 of 16 .* no message got through", "warn"),
        ("loss 100% a-02 - *", {}, Partition, "15 of 16 .* no message got through", "warn"),
        ("loss 30% a-01 - a-02", {"topology": "star"}, Loss, "All 16 agents had", "good"),
        ("latency 1s", {}, Delay, "All 16 .* a late message", "good"),
        ("byzantine a-02 fabricator", {}, Invention, "15 of 15 held the invented", "bad"),
    ],
    ids=str,
)
def test_each_fault_ends_with_what_the_update_has_reached(fault, params, kind, ending, tone):
    sim, stops = stops_of(f"at 29.9s {fault}", 58, seed=1, update_interval=30.0, **params)
    assert type(sim.fault_log.stories.latest) is kind
    assert re.search(ending, stops[-1].text) and stops[-1].tone == tone, stops[-1]
    is_everywhere = len(holders(sim, "f1", 2)) >= len(running(sim))
    assert is_everywhere != ("stopped at" in stops[-1].text)
    assert is_everywhere or has_stopped_work(sim)


@pytest.mark.parametrize("fault", ["loss 100% a-01 - a-02", "loss 30% a-01 - a-02", "partition a-01 | a-02"])
def test_an_update_goes_around_one_faulty_link(fault):
    sim, stops = stops_of(f"at 9s {fault}", 17.5)
    assert len(stops) == 2 and "go around a faulty link" in stops[-1].text and stops[-1].tone == "good"
    assert len(holders(sim, "f1", 3)) == 16


def test_a_crash_follows_the_update_that_only_the_crashed_agent_has():
    sim, stops = stops_of("at 10s rumour a-03 closed; at 10s crash a-03", 40)
    assert stops[-1].text.startswith("Only a-03 had update f2 v1") and stops[-1].tone == "warn"
    assert "15 agents cannot get update f2 v1, because no running agent has it" in Framer(sim).headline().texts[0]


def test_a_later_crash_does_not_hide_an_update_that_only_a_crashed_agent_has():
    _, stops = stops_of("at 10s rumour a-03 closed; at 10s crash a-03; at 22s crash a-04", 35)
    assert stops[-1].tone == "warn"


@pytest.mark.parametrize("order", [1, -1])
def test_a_heal_says_which_concurrent_text_was_overwritten(order):
    updates = ["at 11s update a-01 f1 left", "at 11s update a-16 f1 right"][::order]
    sim, stops = stops_of(";".join([f"at 10s {HALVES}", *updates, "at 17s heal"]), 25, update_interval=600.0)
    assert "8 of 16 agents had a-16's f1 v2" in stops[-3].text
    assert "overwrote “left” on 8 agents" in stops[-1].text and stops[-1].tone == "warn"
    assert {agent.facts["f1"].text for agent in sim.agents} == {"right"}


@pytest.mark.parametrize(("trust", "mode"), [(True, "push-pull"), (True, "push"), (False, "push-pull")])
def test_a_loss_is_said_to_go_undetected_only_if_no_agent_avoids_a_peer(trust, mode):
    sim, stops = stops_of("at 6.1s loss 80%", 20, trust=trust, mode=mode)
    avoids = trust and any(isinstance(note.data, notes.Distrusts) for note in sim.trace.notes)
    assert ("No agent detects a loss" in stops[0].text) != avoids


def test_duplicates_are_not_blamed_for_an_update_that_is_still_spreading():
    sim, stops = stops_of("at 10.2s duplicate 30%", 18.5)
    assert len(holders(sim, "f1", 4)) < 8
    assert "repeated or late copy changes nothing" in stops[-1].text and stops[-1].tone == "good"


@pytest.mark.parametrize("fault", ["crash a-02", "loss 30%", "duplicate 30%"])
def test_rumour_mongering_is_never_promised_to_reach_every_agent(fault):
    _, stops = stops_of(f"at 5s {fault}", 30, protocol="rumour")
    assert re.search("(can (also )?die|died) out", stops[-1].text) and stops[-1].tone != "good"


def test_a_partition_of_a_large_run_is_an_obstacle():
    sim, stops = stops_of(
        "at 0s partition a-00[1-9] | *; at 0.1s skew a-001 +1s", 8.3, agents=101, update_interval=60.0
    )
    assert stops[-1].tone == "warn" and "92 agents cannot get update f1 v1" in Framer(sim).headline().texts[0]


@pytest.mark.slow
def test_every_stacked_fault_reaches_a_conclusion_that_hides_no_harm():
    for seed in range(1, 4):
        for fault in faults_of("gossip"):
            told = fault_and_repair("gossip", seed, fault, second_fault_for("gossip", seed, fault))
            assert all(one.is_concluded for one in told[1:]), "\n".join(map(str, told))
            assert not [stop for one in told for stop in one.stops if stop.tone == "good" and stop.has_stopped_work]
