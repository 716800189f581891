"""Checks each stop of Raft's stories, and the marks in the main view, against the run."""

import random
import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.responses import MAX_STOPS
from scenarios.raft.commentary.stories.elections import Disruption, Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered
from scenarios.raft.queries import cluster
from scenarios.raft.screen import views
from tests.scenarios.raft.stop_claims import check_claims, check_history
from tests.support.fault_coverage import fault_and_repair, faults_of, second_fault_for
from tests.support.stop_rules import check_stop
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


def checked(driver, arrivals):
    """Return the `arrivals`. Check each stop when it is told, and again when the run has gone on to its end."""
    told = []
    for arrival in arrivals:
        assert arrival.told.number <= MAX_STOPS and not arrival.told.is_missed and len(arrival.offer) <= 27
        check_stop(arrival.told.stop, is_main_demo=True)
        check_claims(driver.sim, arrival.told)
        told.append(arrival)
    for arrival in told:
        check_history(driver.sim, arrival.told)
    return told


def finished_stories(driver, arrivals):
    """Check the stops of `arrivals`, and return the stories that have reached their last stop."""
    return [type(story) for told, story, _ in checked(driver, arrivals) if told.is_last]


def pressed(seed, **params):
    driver = start_demo("raft", seed, **params)
    return finished_stories(driver, press_through(driver))


def played(seed, script, seconds):
    driver = start_demo("raft", seed, script)
    return finished_stories(driver, play_through(driver, seconds))


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_n_tells_every_suggested_story(seed):
    assert pressed(seed) == SUGGESTED


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_majority_commits_and_a_minority_does_not(seed):
    assert played(seed, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin]


@pytest.mark.slow
def test_most_seeds_reach_each_last_stop():
    seeds = range(100, 150)
    suggested = sum(pressed(seed) == SUGGESTED for seed in seeds)
    scripted = sum(played(seed, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin] for seed in seeds)
    print(suggested, scripted)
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
def test_the_stops_of_stacked_faults_are_short_and_stay_true(seed):
    script, seconds = random_script(seed)
    driver = start_demo("raft", seed, script, **PARAMETERS[seed % len(PARAMETERS)])
    assert checked(driver, play_through(driver, seconds))


@pytest.mark.parametrize("seed", range(6))
def test_the_story_is_the_same_after_rewinds(seed):
    check_rewinds_and_replay("raft", seed, FAULTS_AND_REPAIRS)


def shown(seed, script, seconds, **params):
    """Return the run, the class of its last story, and its stops, whose claims are checked."""
    driver = start_demo("raft", seed, script, **params)
    arrivals = checked(driver, play_through(driver, seconds))
    return driver.sim, type(arrivals[-1].story), [arrival.told.stop for arrival in arrivals]


def notes_of(stops):
    """Return the class of the note of each stop, or None for a stop without one."""
    return [stop.note and type(stop.note.data) for stop in stops]


def times_of(sim, kind):
    return [note.time / SECOND for note in sim.trace.notes if isinstance(note.data, kind)]


@pytest.mark.parametrize("seed", [19706, 1, 2, 3])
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
    assert story is LeaderCutOff and notes_of(stops) == [None, notes.Stands, notes.Elected, notes.Committed, None, None]
    assert "while s3 led the old term 1" in stops[2].text and "s3 could not commit entry" in stops[4].brief
    assert sim.agents[sim.ids["s3"]].raft_state == "leader"


def test_a_heal_before_any_timeout_needs_no_step_down_and_no_repair():
    _, story, stops = shown(59127, "at 0.28s partition leader,s1 | *; at 0.29s heal", 1)
    assert story is Rejoin and len(stops) == 3 and stops[1].text.startswith("s3 reached 5 of 5 servers")


def test_a_leader_whose_heartbeats_still_arrive_prevents_an_election():
    sim, _, (_, last) = shown(3, "at 0.6s partition * > leader", 1.5)
    assert "its heartbeats prevented an election" in last.text and last.tone == "warn"
    assert max(times_of(sim, notes.Stands)) < 0.6


def test_with_check_quorum_that_leader_steps_down_and_is_replaced():
    _, story, stops = shown(3, "at 0.6s partition * > leader", 2.5, check_quorum=True, prevote=True)
    assert story is LeaderCutOff and stops[-1].tone == "good"
    assert notes_of(stops[1:-1]) == [notes.StepsDown, notes.Stands, notes.Elected, notes.Committed]


def test_the_heal_of_that_leader_blames_no_follower():
    sim, _, stops = shown(3, "at 0.6s partition * > leader; at 1.5s heal", 2.5)
    assert set(re.findall(r"\bs\d", " ".join(stop.text for stop in stops[2:]))) == {cluster.current_leader(sim).name}


def test_a_majority_that_no_client_reaches_is_no_good_news():
    sim, story, stops = shown(101, "at 0.8s partition s1,s2,s3 | *", 2)
    assert story is FollowerLoss and max(times_of(sim, Answered)) < 0.85 and stops[-1].tone == "warn"


@pytest.mark.parametrize(("cut", "rule"), [("c-1 | *", "random"), ("c-1 > *", "random"), ("* > c-1", "only once")])
def test_a_cut_off_client_gets_the_rule_for_its_retries(cut, rule):
    sim, _, stops = shown(101, f"at 0.8s partition {cut}; at 2s heal", 3)
    assert stops[1].tone == "warn" and rule in stops[1].text and stops[-1].text.startswith("c-1 regained")
    answers = [note for note in sim.trace.notes if isinstance(note.data, Answered) and note.agent == sim.ids["c-1"]]
    assert min(note.time for note in answers if note.time > 0.85 * SECOND) > 2 * SECOND


@pytest.mark.parametrize(("prevote", "expected"), [(False, Disruption), (True, FollowerLoss)])
def test_a_follower_that_cannot_hear_the_leader_deposes_it_without_prevote(prevote, expected):
    sim, story, stops = shown(101, "at 0.8s partition * > 1 of state:follower", 3, prevote=prevote)
    assert story is expected and (len(times_of(sim, notes.StepsDown)) > 2) != prevote
    assert stops[-1].tone == ("good" if prevote else "warn") and ("PreVote" in stops[-1].text) != prevote


def test_an_election_does_not_interrupt_the_return_that_causes_it():
    sim, story, stops = shown(101, "at 0.6s partition s2 | *; at 1.6s heal", 3)
    assert story is Rejoin and notes_of(stops[3:]) == [None, notes.StepsDown, None, None, None]
    assert f"from {cluster.current_leader(sim).name}" in stops[6].text


def test_a_returning_candidate_is_refused_for_its_outdated_log():
    _, story, stops = shown(64029, "at 0.3s partition s1,s2 | *; at 0.9s heal", 1.5)
    assert story is Rejoin and "3 servers refused" in stops[-3].brief and "outdated" in stops[-3].brief
    assert "s1 copied entries 2 to 6" in stops[-2].text


def test_a_winner_that_is_deposed_before_its_first_commit_gets_a_stop():
    script = "at 0.3s partition s1,s2 | *; at 0.5s freeze s3; at 1s heal; at 1s thaw *"
    sim, _, stops = shown(57341, script, 1.5)
    assert notes_of(stops[-4:]) == [notes.Elected, notes.StepsDown, notes.Committed, None]
    assert [sim.names[stop.note.agent] for stop in stops[-4:-1]] == ["s4", "s4", "s1"] and "s1 won" in stops[-2].brief


def test_votes_that_arrive_after_the_timeout_are_the_story_of_a_slow_network():
    sim, story, stops = shown(101, "at 0.6s latency 200ms", 3)
    assert story is SlowNetwork and notes_of(stops) == [None, notes.Stands, notes.Stands, None]
    assert all("0.4 s" in text and "0.3 s" in text for text in (stops[-1].text, stops[-1].brief))
    assert max(times_of(sim, notes.Elected)) < 0.6 and stops[-1].tone == "warn"


@pytest.mark.parametrize(
    ("fault", "cause", "rule"),
    [
        ("loss 45%", "lost heartbeats", "45% loss"),
        ("loss 60% leader - *", "lost heartbeats", "60% loss"),
        ("loss 95%", "lost heartbeats", "95% loss"),
        ("latency 400ms s1 - *", "late heartbeats", "s1 needs a round trip of 0.8 s"),
    ],
)
def test_a_lasting_fault_is_told_as_its_first_election_and_the_rule_that_repeats_it(fault, cause, rule):
    sim, story, stops = shown(101, f"at 0.6s {fault}", 6)
    first = next(stop for stop in stops if stop.note)
    assert story is Election and cause in first.text and cause in first.brief
    assert rule in stops[-1].text and stops[-1].tone == "warn"
    assert max(times_of(sim, notes.Stands)) > sim.fault_log.stories.stops[-1].time / SECOND


def test_a_majority_that_needs_every_vote_under_loss_is_told_by_its_failed_elections():
    sim, story, stops = shown(63094, "at 0.3s loss 40%; at 0.6s partition s1,s2 | *", 1.5)
    assert story is LeaderCutOff and notes_of(stops[-2:]) == [notes.Stands, None] and stops[-1].tone == "warn"
    assert all("all 3 votes" in text and "40% loss" in text for text in (stops[-1].text, stops[-1].brief))
    assert max(times_of(sim, notes.Elected)) < 0.3


@pytest.mark.parametrize("fault", ["slow leader 10x", "skew s2 +500%"])
def test_an_election_that_ends_the_harm_does_not_claim_to_repeat(fault):
    _, story, stops = shown(101, f"at 0.6s {fault}", 4)
    assert story is Election and stops[-1].tone == "good"


@pytest.mark.parametrize("command", ["campaign s2", "transfer s2"])
def test_no_fault_is_blamed_for_an_election_on_command(command):
    sim, story, _ = shown(101, f"at 0.6s loss 1%; at 0.8s {command}", 2)
    assert story is not Election and max(times_of(sim, notes.Elected)) > 0.8


def test_a_restart_says_what_a_faulty_disk_has_lost():
    _, _, stops = shown(101, "at 0.7s byzantine s2 forgets-log; at 0.8s crash s2; at 1.2s restart s2", 1.21)
    assert "s2 restarted from a faulty disk (forgets-log), in term 1 and with 0 entries" in stops[-1].text


def test_a_leader_that_clings_to_power_does_not_step_down_after_a_heal():
    script = "at 0.6s byzantine s3 clings-to-power; at 0.7s partition s3 | *; at 1.6s heal"
    sim, _, stops = shown(101, script, 2.5)
    assert "s3 did not step down" in stops[-1].text and sim.agents[sim.ids["s3"]].raft_state == "leader"


def test_a_single_server_elects_itself():
    _, story, stops = shown(1, "at 0.6s crash s1; at 1.5s restart s1", 2.5, servers=1)
    texts = " ".join(stop.text for stop in stops)
    assert story is Election and "s1 was the only voter" in texts and not re.search(r"\b1 (votes|servers)", texts)


@pytest.mark.parametrize(
    ("fault", "params", "rule", "tone"),
    [
        ("crash c-1", {}, "a client has no vote", "warn"),
        ("crash client", {}, "a client has no vote", "warn"),
        ("loss 100% s1 - s2", {}, "Only the leader's links", "plain"),
        ("loss 5%", {}, "retries after 0.3 s", "warn"),
        ("latency 30ms", {}, "round trip took 0.06 s", "plain"),
        ("latency 400ms", {"prevote": True}, "round trip took 0.8 s", "warn"),
        ("duplicate 30%", {}, "A duplicate changes nothing", "plain"),
        ("skew leader +1s", {"reads": "lease"}, "monotonic clock", "plain"),
        ("skew leader +10%", {"reads": "lease"}, "a read can be stale", "warn"),
        ("byzantine s2 forgets-vote", {}, "s2 had not broken", "warn"),
        ("byzantine leader answers-alone", {}, "s3 ignores the rule: a read is current", "warn"),
    ],
)
def test_a_fault_without_an_election_ends_with_its_rule(fault, params, rule, tone):
    sim, _, (_, last) = shown(101, f"at 0.6s {fault}", 3.2, **params)
    assert rule in last.text and last.tone == tone
    assert max(times_of(sim, notes.Elected)) < 0.6


@pytest.mark.slow
@pytest.mark.parametrize("is_stacked", [False, True])
def test_each_fault_and_its_repair_reach_a_conclusion(is_stacked):
    for fault in [one for one in faults_of("raft") if not one.startswith("byzantine 1 of client")]:
        second = second_fault_for("raft", 7, fault) if is_stacked else ""
        for transcript in fault_and_repair("raft", 7, fault, second)[is_stacked:]:
            assert transcript.is_concluded or not transcript.stops, str(transcript)
            assert not any(one.tone == "good" and one.has_stopped_work for one in transcript.stops), str(transcript)


def test_the_view_marks_the_server_of_a_rule():
    sim, _, _ = shown(101, "at 0.6s skew s2 +1s", 1.3)
    assert views.logs_view(sim).server == sim.ids["s2"]


@pytest.mark.parametrize("size", [(76, 12), (116, 7)])
def test_the_view_marks_the_server_and_the_entry_of_the_stop(size):
    driver = start_demo("raft", 1, "at 0.5s crash leader")
    text = next(one.told.stop.text for one in play_through(driver, 2) if "committed entry" in one.told.stop.text)
    name, index = re.match(r"(s\d+) committed entry (\d+)", text).groups()
    picture = draw(views.logs_view(driver.sim), *size, DEFAULT_VIEWPORT)
    lines = text_lines(picture)
    row = next(y for y, line in enumerate(lines) if f"♛[{name}]" in line)
    tile = next(item for item in picture.items if (item.y, item.key) == (row, f"entry {index}"))
    assert lines[row][tile.x - 1] + lines[row][tile.x + tile.width] == "[]"
    assert lines[-1][tile.x] == "▲" and f"entry {index}: first commit of term" in lines[-1]
