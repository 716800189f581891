"""Checks each stop of Raft's stories, and the marks in the main view, against the run."""

import random

import pytest

from engine.base.duration import SECOND
from engine.runtime.stories.opening import Opening
from scenarios.raft.commentary.stories.elections import Disruption, Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.commentary.stories.timeouts import Silence
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered
from scenarios.raft.queries import cluster
from scenarios.raft.screen import views
from tests.scenarios.raft.commentary.stop_checks import true_stops
from tests.support.stop_facts import assert_gives, names_in, play_to
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw

pytestmark = pytest.mark.integration

SUGGESTED = [LeaderStops, Rejoin, LeaderCutOff, Rejoin, SlowNetwork, Election]
FOLLOWER_CRASHES = "at 0.9s crash 1 of state:follower; at 2s crash 2 of state:follower; at 3.5s restart *"
FAULTS_AND_REPAIRS = (
    "crash leader",
    "crash 2 of state:follower",
    "restart *",
    "partition leader,c-1 | *",
    "partition s1,s2 | s3,s4 | s5",
    "partition * > leader",
    "heal",
    "latency 400ms",
    "latency 10ms",
    "freeze leader",
    "thaw *",
    "add-server",
    "loss 60%",
    "latency 200ms",
    "partition * > s2",
    "partition leader > *",
    "freeze 1 of state:follower",
    "crash 1 of client",
    "partition * > c-1",
    "loss 30%",
    "loss 0%",
    "latency 120ms",
    "latency 400ms s1 - *",
    "loss 100% s1 - s2",
    "skew s2 +400%",
    "slow leader 8x",
    "duplicate 30%",
    "reorder 30%",
)
PARAMETERS = (
    {},
    {"servers": 3},
    {"servers": 7},
    {"prevote": True},
    {"check_quorum": True},
    {"prevote": True, "check_quorum": True},
    {"snapshot_every": 2},
)


def finished_stories(driver, arrivals):
    """Check the stops of `arrivals`, and return the stories that have reached their last stop."""
    return [type(one.story) for one in true_stops(driver.sim, arrivals) if one.told.is_last]


def pressed(seed, **params):
    driver = start_demo("raft", seed, **params)
    return finished_stories(driver, press_through(driver))


def played(seed, script, seconds):
    driver = start_demo("raft", seed, script)
    return finished_stories(driver, play_through(driver, seconds))


@pytest.mark.parametrize("seed", [2, 3])
def test_n_tells_every_suggested_story(seed):
    assert pressed(seed) == SUGGESTED


def test_a_majority_commits_and_a_minority_does_not():
    assert played(1, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin]


@pytest.mark.slow
def test_most_seeds_reach_each_last_stop():
    seeds = range(100, 150)
    suggested = sum(pressed(seed) == SUGGESTED for seed in seeds)
    scripted = sum(played(seed, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin] for seed in seeds)
    assert min(suggested, scripted) >= 45


@pytest.mark.parametrize(
    "params",
    [{"servers": 3}, {"servers": 30}, {"prevote": True}, {"check_quorum": True}, {"snapshot_every": 2}],
    ids=str,
)
def test_other_parameters_get_true_stops(params):
    assert pressed(4, **params)[:3] == SUGGESTED[:3]


def random_script(seed):
    """Return four faults or repairs, of which some begin before the cluster has responded to the one before."""
    choices, time, lines = random.Random(seed), 0.5, []
    for _ in range(4):
        time += choices.choice([0.02, 0.2, 1, 1.8]) * choices.uniform(0.5, 1)
        lines.append(f"at {time:.3f}s {choices.choice(FAULTS_AND_REPAIRS)}")
    return "; ".join(lines), time + 2.5


@pytest.mark.parametrize("seed", [*range(14), *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(14, 140)]])
def test_the_stops_of_stacked_faults_are_short_and_true(seed):
    script, seconds = random_script(seed)
    driver = start_demo("raft", seed, script, **PARAMETERS[seed % len(PARAMETERS)])
    assert list(true_stops(driver.sim, play_through(driver, seconds)))


@pytest.mark.parametrize("seed", [0, 1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 6)]])
def test_the_story_is_the_same_after_rewinds(seed):
    check_rewinds_and_replay("raft", seed, FAULTS_AND_REPAIRS)


def shown(seed, script, seconds, **params):
    """Return the run, the class of its last story, and its `true_stops`."""
    driver = start_demo("raft", seed, script, **params)
    stops = list(true_stops(driver.sim, play_through(driver, seconds)))
    return driver.sim, type(stops[-1].story), stops


def stages_of(stops):
    return " ".join(one.source.partition(".")[2] for one in stops)


def times_of(sim, kind):
    return [note.time / SECOND for note in sim.trace.notes if isinstance(note.data, kind)]


@pytest.mark.parametrize("seed", [19706, 2])
def test_the_first_crash_waits_for_served_clients_and_ends_with_the_first_commit(seed):
    driver = start_demo("raft", seed)
    arrivals = press_through(driver, "Crash the leader", start_s=0)
    crash = next(arrivals).told.time / SECOND
    assert len(times_of(driver.sim, Answered)) >= 4
    last = next(one.told for one in arrivals if one.told.is_last)
    assert 0 < last.time - driver.sim.fault_log.stories.stops[-2].time <= driver.sim.fault_log.stories.interval
    control = start_demo("raft", seed)
    control.go_to_time(last.time)
    assert max(times_of(control.sim, notes.Elected)) < crash


@pytest.mark.parametrize(("fault", "label"), [("loss 30%", "resent"), ("duplicate 30%", "duplicated"), ("", "")])
def test_the_diagram_labels_the_entries_that_a_follower_is_sent_again(fault, label):
    driver = start_demo("raft", 101, fault and f"at 0.8s {fault}")
    driver.go_to_time(round(1.4 * SECOND))
    passages = views.main_view(driver.sim).parts[1].passages
    repeats = [one for one in passages if one.label.startswith("entry ")]
    assert any(one.label.endswith(label) for one in repeats) == bool(fault)
    for one in repeats:
        earlier = [other for other in passages[: passages.index(one)] if other.target == one.target]
        assert any(other.sent == one.sent for other in earlier) == one.label.endswith("duplicated")


def test_the_vote_names_the_cut_off_leader_whose_entry_stays_uncommitted():
    sim, story, stops = shown(101, "at 0.6s partition leader,c-1 | *", 2.5)
    assert story is LeaderCutOff and stages_of(stops) == "open timeout vote commit old_leader outcome"
    old = sim.agents[stops[0].story.old]
    assert_gives(stops[2].text, old.name, old.term)
    assert old.raft_state == "leader" and old.commit_index < stops[4].story.entry


def test_a_heal_before_any_timeout_needs_no_step_down_and_no_repair():
    _, story, stops = shown(1, "at 0.6s partition leader | *; at 0.61s heal", 1)
    assert story is Rejoin and stages_of(stops[1:]) == "open outcome"


def test_a_leader_whose_heartbeats_still_arrive_prevents_an_election():
    sim, story, (_, last) = shown(3, "at 0.6s partition * > leader", 1.5)
    assert story is Opening and last.stop.tone == "warn" and max(times_of(sim, notes.Stands)) < 0.6


def test_with_check_quorum_that_leader_steps_down_and_is_replaced():
    _, story, stops = shown(3, "at 0.6s partition * > leader", 2.5, check_quorum=True, prevote=True)
    assert story is LeaderCutOff and stops[-1].stop.tone == "good"
    assert stages_of(stops) == "open step_down timeout vote commit outcome"


def test_the_heal_of_that_leader_blames_no_follower():
    sim, _, stops = shown(3, "at 0.6s partition * > leader; at 1.5s heal", 2.5)
    assert {name for one in stops[2:] for name in names_in(one.text)} == {cluster.current_leader(sim).name}


def test_a_majority_that_no_client_reaches_is_no_good_news():
    sim, story, stops = shown(101, "at 0.8s partition s1,s2,s3 | *", 2)
    assert story is FollowerLoss and max(times_of(sim, Answered)) < 0.85 and stops[-1].stop.tone == "warn"


@pytest.mark.parametrize("cut", ["c-1 | *", "* > c-1"])
def test_a_cut_off_client_is_the_subject_until_the_heal(cut):
    sim, _, stops = shown(101, f"at 0.8s partition {cut}; at 1.6s heal", 2.4)
    assert stops[1].stop.tone == "warn" and all("c-1" in names_in(one.text) for one in (stops[1], stops[-1]))
    answers = [note for note in sim.trace.notes if isinstance(note.data, Answered) and note.agent == sim.ids["c-1"]]
    assert min(note.time for note in answers if note.time > 0.85 * SECOND) > 1.6 * SECOND


@pytest.mark.parametrize(("prevote", "expected"), [(False, Disruption), (True, FollowerLoss)])
def test_a_follower_that_cannot_hear_the_leader_deposes_it_without_prevote(prevote, expected):
    sim, story, stops = shown(101, "at 0.8s partition * > 1 of state:follower", 3, prevote=prevote)
    assert story is expected and (len(times_of(sim, notes.StepsDown)) > 2) != prevote
    assert stops[-1].stop.tone == ("good" if prevote else "warn")


def test_an_election_does_not_interrupt_the_return_that_causes_it():
    _, story, stops = shown(101, "at 0.6s partition s2 | *; at 1.6s heal", 3)
    assert story is Rejoin and stages_of(stops[3:]) == "open step_down refusal repair outcome"


def test_a_winner_that_is_deposed_before_its_first_commit_gets_a_stop():
    script = "at 0.3s partition s1,s2 | *; at 0.5s freeze s3; at 1s heal; at 1s thaw *"
    sim, _, stops = shown(57341, script, 1.5)
    won, deposed, committed = [one.stop.note for one in stops[-4:-1]]
    assert [type(note.data) for note in (won, deposed, committed)] == [notes.Elected, notes.StepsDown, notes.Committed]
    assert won.agent == deposed.agent != committed.agent
    assert_gives(stops[-2].stop.brief, sim.names[committed.agent], committed.data.term)


def test_votes_that_arrive_after_the_timeout_are_the_story_of_a_slow_network():
    sim, story, stops = shown(101, "at 0.6s latency 200ms", 3)
    assert story is SlowNetwork and stages_of(stops) == "open timeout second_timeout outcome"
    for text in (stops[-1].text, stops[-1].stop.brief):
        assert_gives(text, "round trip 0.4 s", "longest timeout 0.3 s")
    assert max(times_of(sim, notes.Elected)) < 0.6 and stops[-1].stop.tone == "warn"
    assert max(times_of(sim, notes.Stands)) > stops[-1].told.time / SECOND


@pytest.mark.parametrize(
    ("fault", "silence", "figure"),
    [
        ("loss 45%", Silence.LOST, "45%"),
        ("loss 60% leader - *", Silence.LOST, "60%"),
        ("loss 95%", Silence.LOST, "95%"),
        ("latency 400ms s1 - *", Silence.LATE, "s1 0.8 s"),
    ],
)
def test_a_lasting_fault_is_told_as_its_first_election_and_the_rule_that_repeats_it(fault, silence, figure):
    sim, story, (*_, last) = shown(101, f"at 0.6s {fault}", 6)
    assert story is Election and last.story.silence is silence and last.stop.tone == "warn"
    assert_gives(last.text, figure)
    assert max(times_of(sim, notes.Stands)) > last.told.time / SECOND


def test_a_majority_that_needs_every_vote_under_loss_is_told_by_its_failed_elections():
    sim, story, stops = shown(63094, "at 0.3s loss 40%; at 0.6s partition s1,s2 | *", 1.5)
    assert story is LeaderCutOff and stages_of(stops[-2:]) == "timeout vote" and stops[-1].stop.tone == "warn"
    for text in (stops[-1].text, stops[-1].stop.brief):
        assert_gives(text, 3, "40%")
    assert max(times_of(sim, notes.Elected)) < 0.3


@pytest.mark.parametrize("fault", ["slow leader 10x", "skew s2 +500%"])
def test_an_election_that_ends_the_harm_does_not_claim_to_repeat(fault):
    _, story, stops = shown(101, f"at 0.6s {fault}", 4)
    assert story is Election and stops[-1].stop.tone == "good"


@pytest.mark.parametrize("command", ["campaign s2", "transfer s2"])
def test_no_fault_is_blamed_for_an_election_on_command(command):
    sim, story, _ = shown(101, f"at 0.6s loss 1%; at 0.8s {command}", 2)
    assert story is not Election and max(times_of(sim, notes.Elected)) > 0.8


def test_a_leader_that_clings_to_power_does_not_step_down_after_a_heal():
    script = "at 0.6s byzantine s3 clings-to-power; at 0.7s partition s3 | *; at 1.6s heal"
    sim, _, stops = shown(101, script, 2.5)
    assert stops[-1].source == "Rejoin.step_down" and stops[-1].stop.is_ending and stops[-1].stop.note is None
    assert sim.agents[sim.ids["s3"]].raft_state == "leader"


def test_the_view_marks_the_server_of_a_rule():
    sim, _, _ = shown(101, "at 0.6s skew s2 +1s", 1.3)
    assert views.logs_view(sim).server == sim.ids["s2"]


@pytest.mark.parametrize("size", [(76, 12), (116, 7)])
def test_the_view_marks_the_server_and_the_entry_of_the_stop(size):
    driver = start_demo("raft", 1, "at 0.5s crash leader")
    commit = play_to(true_stops(driver.sim, play_through(driver, 2)), "LeaderStops.commit")
    name, index = driver.sim.names[commit.stop.note.agent], commit.stop.note.data.last
    picture = draw(views.logs_view(driver.sim), *size, DEFAULT_VIEWPORT)
    lines = text_lines(picture)
    row = next(y for y, line in enumerate(lines) if f"♛[{name}]" in line)
    tile = next(item for item in picture.items if (item.y, item.key) == (row, f"entry {index}"))
    assert lines[row][tile.x - 1] + lines[row][tile.x + tile.width] == "[]"
    assert lines[-1][tile.x] == "▲" and f"entry {index}: {commit.story.entry_label}" in lines[-1]


def test_a_fast_clock_is_not_blamed_for_the_crash_of_the_leader():
    driver = start_demo("raft", 1, "at 1s skew * +1%; at 2s crash leader")
    list(true_stops(driver.sim, play_through(driver, 2.5)))
    assert driver.sim.fault_log.stories.latest.silence is Silence.NO_LEADER
