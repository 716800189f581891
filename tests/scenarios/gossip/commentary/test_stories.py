"""Checks each stop of gossip's stories against the agents' state and the trace."""

import random

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.stories.harm import has_stopped_work
from engine.views.framing import Framer
from scenarios.gossip.commentary.stories.faults import Absence, Delay, Loss, Partition
from scenarios.gossip.commentary.stories.lies import Invention, Lie, LieEnded
from scenarios.gossip.commentary.stories.repairs import Heal, Repair, Restart
from scenarios.gossip.protocol import notes
from scenarios.gossip.queries import propagation
from scenarios.gossip.screen import views
from scenarios.gossip.screen.activities import activities
from tests.scenarios.gossip.commentary.stop_checks import count_misled, holders, receipts, running, true_stops
from tests.support.stop_facts import assert_gives, play_to
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

SEEDS = [pytest.param(range(3), id="short"), pytest.param(range(100, 150), id="long", marks=pytest.mark.slow)]
HALVES = "partition a-0[1-8] | *"
COMMANDS = [
    *(HALVES, "partition a-03 | *", "heal", "crash a-01", "crash 25%", "restart *", "loss 80%", "loss 0%"),
    *("byzantine a-05 liar", "byzantine a-05 honest", "rumour a-09 hello", "freeze a-02", "thaw *"),
    *("partition a-04 > *", "partition * > a-06", "loss 100% a-07 - *", "latency 2s", "byzantine a-08 silent"),
]


def finished_stories(sim, arrivals):
    """Check each stop, and return the classes of the stories that reached their last stop in time."""
    return [type(one.story) for one in true_stops(sim, arrivals) if one.told.is_last and not one.told.is_missed]


def stops_of(script, until, seed=101, **params):
    """Return the run at its end, and its `true_stops`."""
    driver = start_demo("gossip", seed, script, **params)
    stops = list(true_stops(driver.sim, play_through(driver, until)))
    assert not any(one.told.is_missed for one in stops)
    return driver.sim, stops


def first_story_of(script, seed=101, **params):
    """Return the run at the last stop of its first story, and the `true_stops` up to there."""
    driver, stops = start_demo("gossip", seed, script, **params), []
    for one in true_stops(driver.sim, play_through(driver, 58)):
        assert not one.told.is_missed
        stops.append(one)
        if one.told.is_last:
            return driver.sim, stops
    raise AssertionError("the story has not ended")


@pytest.mark.parametrize("seeds", SEEDS)
def test_the_suggested_faults_and_their_repairs_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed) for seed in seeds)
    finished = [kind for driver in drivers for kind in finished_stories(driver.sim, press_through(driver))]
    for kind in (Partition, Heal, Loss, Repair, Lie, LieEnded):
        assert finished.count(kind) >= 0.9 * len(seeds), kind


@pytest.mark.parametrize("seeds", SEEDS)
def test_a_crash_and_its_restart_reach_their_last_stops(seeds):
    drivers = (start_demo("gossip", seed, f"at {3 + seed % 5}s crash a-01; at 20s restart a-01") for seed in seeds)
    finished = [kind for driver in drivers for kind in finished_stories(driver.sim, play_through(driver, 28))]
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
        assert list(true_stops(driver.sim, play_through(driver, 34)))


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
    assert extinction.source == "Partition.outcome" and heal.told.is_last and heal.stop.tone == "warn"
    assert_gives(heal.text, "f1 v1", 2)
    assert obstacle_of(sim).agents == (sim.ids["a-05"], sim.ids["a-06"])


@pytest.mark.parametrize(("fault", "instance", "rule"), [("loss 80%", "f1", "20%"), ("latency 2s", "2 s", "f1")])
def test_a_lasting_fault_of_the_links_is_told_as_its_first_instance_and_its_rule(fault, instance, rule):
    _, (_, _, first, half, ending) = first_story_of(f"at 5s {fault}", seed=1)
    assert first.source.endswith(".instance") and half.source.endswith(".half") and ending.stop.tone == "good"
    assert_gives(first.text, instance)
    assert_gives(half.text, rule)


def test_the_view_leaves_a_finished_story_for_the_next_version():
    sim, stops = stops_of("at 6.9s crash a-01", 13, seed=505256)
    assert stops[-1].story.update.version.name == "f1 v2" and sim.fault_log.stories.current
    assert views.spread_view(sim).subject == "f1 v3"


def test_a_heal_follows_the_blocked_version():
    _, (*_, crossing, _) = stops_of(f"at 4.06s {HALVES}; at 10.712s crash a-01; at 12.1s heal", 17, seed=76641)
    update = crossing.story.update
    assert crossing.source == "Heal.crossing" and update.version.name == "f1 v2" and update.is_superseded


def test_a_version_from_the_other_side_does_not_hide_the_partition():
    driver = start_demo("gossip", 1, f"at 4s {HALVES}; at 4.5s update a-01 f1 one", update_interval=600.0)
    sim = driver.sim
    driver.go_to_time(5 * SECOND)
    assert views.spread_view(sim).subject == "f1 v2"
    driver = start_demo("gossip", 1, "\n".join([*sim.commands, "at 5s update a-16 f1 two"]), update_interval=600.0)
    *_, last = true_stops(driver.sim, play_through(driver, 12))
    assert last.story.rival == ("f1", 2, sim.ids["a-16"]) and last.stop.tone == "warn"
    assert propagation.count_informed(driver.sim) == 8


def test_the_picture_has_each_agents_version_and_marks_the_exchange_that_crossed():
    driver = start_demo("gossip", 18131, f"at 10s {HALVES}; at 14s heal")
    sim = driver.sim
    crossing = play_to(true_stops(sim, play_through(driver, 18)), "Heal.crossing")
    part = views.spread_view(sim)
    assert_gives(crossing.text, part.subject, sim.names[part.marked.teller], part.marked.name)
    assert part.versions == tuple(f"v{agent.facts['f1'].version}" for agent in sim.agents)
    assert set(part.versions) == {"v2", "v3"}


@pytest.mark.parametrize("seed", [19701, 2])
def test_the_suggested_partition_stops_an_update_after_a_plateau_and_the_control_run_does_not(seed):
    driver = start_demo("gossip", seed)
    sim, stops = driver.sim, true_stops(driver.sim, press_through(driver, "Partition the network", start_s=0))
    play_to(stops, "Partition.outcome")
    hearings = views.spread_view(sim).hearings
    assert len(hearings) == 8 and sim.now - hearings[-1].time >= 1.9 * SECOND
    control = start_demo("gossip", seed, "\n".join([one for one in sim.commands if "partition" not in one]))
    control.go_to_time(sim.now)
    assert len(holders(control.sim, "f2", 1)) == 16
    *_, last = stops
    assert last.stop.tone == "good" and last.story.update.version.name == "f2 v1"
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
    assert view.parts[0].subject == "f1 v2" and "f1 v2" in view.title
    heard = [note for note in receipts(sim, "f1", 2) if note.data.version == 2]
    assert [(one.agent, one.time) for one in view.parts[0].hearings] == [(one.agent, one.time) for one in heard]
    assert views.main_view(sim).parts[0].subject == "f1 v3"
    assert "not in the trace" in Framer(sim).main_view("update f1 v9").title


@pytest.mark.parametrize(
    ("fault", "params", "kind", "reached", "tone"),
    [
        ("freeze a-02", {}, Absence, 15, "warn"),
        ("byzantine a-02 silent", {}, Absence, 16, "good"),
        ("crash a-02", {"topology": "star"}, Absence, 15, "good"),
        ("crash a-01", {"topology": "star"}, Absence, 1, "warn"),
        ("partition a-02 > *", {}, Partition, 16, "warn"),
        ("partition a-02 > *", {"mode": "pull"}, Partition, 15, "warn"),
        ("partition * > a-02", {}, Partition, 15, "warn"),
        ("loss 100% a-02 - *", {}, Partition, 15, "warn"),
        ("loss 30% a-01 - a-02", {"topology": "star"}, Loss, 16, "good"),
        ("latency 1s", {}, Delay, 16, "good"),
        ("byzantine a-02 fabricator", {}, Invention, 16, "bad"),
    ],
    ids=str,
)
def test_each_fault_ends_with_what_the_update_has_reached(fault, params, kind, reached, tone):
    sim, (*_, last) = first_story_of(f"at 29.9s {fault}", seed=1, update_interval=30.0, **params)
    assert type(last.story) is kind and last.stop.tone == tone
    assert len(holders(sim, "f1", 2)) == reached
    assert reached >= len(running(sim)) or has_stopped_work(sim)


@pytest.mark.parametrize("fault", ["loss 100% a-01 - a-02", "loss 30% a-01 - a-02", "partition a-01 | a-02"])
def test_an_update_goes_around_one_faulty_link(fault):
    sim, stops = stops_of(f"at 9s {fault}", 17.5)
    assert [(one.source, one.stop.tone) for one in stops] == [("Opening.conclude", "good")]
    assert len(holders(sim, "f1", 3)) == 16


def test_a_crash_follows_the_update_that_only_the_crashed_agent_has():
    sim, stops = stops_of("at 10s rumour a-03 closed; at 10s crash a-03", 40)
    assert list(stops[-1].story.update.receipts) == [sim.ids["a-03"]] and stops[-1].stop.tone == "warn"
    assert_gives(Framer(sim).headline().texts[0], 15, "f2 v1")


def test_a_later_crash_does_not_hide_an_update_that_only_a_crashed_agent_has():
    _, stops = stops_of("at 10s rumour a-03 closed; at 10s crash a-03; at 22s crash a-04", 35)
    assert stops[-1].stop.tone == "warn"


@pytest.mark.parametrize("order", [1, -1])
def test_a_heal_says_which_concurrent_text_was_overwritten(order):
    updates = ["at 11s update a-01 f1 left", "at 11s update a-16 f1 right"][::order]
    sim, stops = stops_of(";".join([f"at 10s {HALVES}", *updates, "at 17s heal"]), 25, update_interval=600.0)
    assert_gives(stops[-3].text, 8, 16, "a-16 f1 v2")
    assert_gives(stops[-1].text, 8, "a-16 f1 v2")
    assert "“left”" in stops[-1].text and stops[-1].stop.tone == "warn"
    assert {agent.facts["f1"].text for agent in sim.agents} == {"right"}


def test_the_first_stop_of_a_loss_depends_on_whether_agents_avoid_a_peer():
    texts = {True: set(), False: set()}
    for trust, mode in [(True, "push-pull"), (True, "push"), (False, "push-pull")]:
        sim, stops = stops_of("at 6.1s loss 80%", 20, trust=trust, mode=mode)
        texts[trust and any(isinstance(note.data, notes.Distrusts) for note in sim.trace.notes)].add(stops[0].text)
    assert len(texts[True]) == len(texts[False]) == 1 and texts[True] != texts[False]


def test_duplicates_are_not_blamed_for_an_update_that_is_still_spreading():
    sim, stops = stops_of("at 10.2s duplicate 30%", 18.5)
    assert len(holders(sim, "f1", 4)) < 8
    assert stops[-1].source == "Opening.conclude" and stops[-1].stop.tone == "good"


@pytest.mark.parametrize("fault", ["crash a-02", "loss 30%", "duplicate 30%"])
def test_rumour_mongering_is_never_promised_to_reach_every_agent(fault):
    _, stops = first_story_of(f"at 5s {fault}", protocol="rumour")
    assert stops[-1].stop.tone != "good"


def test_a_partition_of_a_large_run_is_an_obstacle():
    sim, stops = stops_of(
        "at 0s partition a-00[1-9] | *; at 0.1s skew a-001 +1s", 8.3, agents=101, update_interval=60.0
    )
    assert stops[-1].stop.tone == "warn"
    assert_gives(Framer(sim).headline().texts[0], 92, "f1 v1")
