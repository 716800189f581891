"""Checks PBFT's stories of faults other than crashes, its rules and its obstacles, against the run."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.views.framing import Framer
from engine.views.verdict import verdict_headline
from scenarios.pbft.commentary.stories.lost_replica import LostPrimary
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.scenarios.pbft.commentary.stop_checks import stops_after
from tests.support.countdowns import drawn_lines
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, names_in, play_to
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

WIDE = (118, 17)


def answers_since(sim, seconds):
    return [note for note in notes_of(sim, notes.Answered) if note.time > seconds * SECOND]


@pytest.mark.parametrize(
    ("seed", "script"),
    [
        (7, "at 3s partition r0,r1,r2 | *"),
        (101, "at 2.5s loss 100% r3 - *; at 3s crash r2"),
        (3, "at 2.9s partition * > r2; at 3s partition r1 > *"),
        (3, "at 2.9s crash r2; at 3s byzantine r1 liar"),
    ],
)
def test_the_live_state_names_the_obstacle_throughout_an_outage(seed, script):
    driver = start_demo("pbft", seed, script)
    for tenths in range(30, 80, 5):
        driver.go_to_time(tenths * SECOND // 10 + 1)
        headline, obstacle = verdict_headline(driver.sim), obstacle_of(driver.sim)
        assert headline.tone in ("warn", "bad") and obstacle.reach >= Reach.SOME
        assert any(text in headline.texts[0] for text in obstacle.texts())
    assert not answers_since(driver.sim, 3.5)


@pytest.mark.parametrize("cut", ["c-1 | *", "* > c-1"])
def test_a_cut_off_client_is_the_conclusion(cut):
    sim, (*_, last) = stops_after(f"at 3s partition {cut}", 6.1)
    client = sim.agents[sim.ids["c-1"]]
    assert last.told.is_last and last.stop.tone == "warn" and names_in(last.text) == ["c-1"]
    assert obstacle_of(sim).agents == (client.id,)
    assert {sim.names[note.agent] for note in answers_since(sim, 3.1)} == {"c-2"}
    assert_gives(drawn_lines(sim, WIDE)[0], client.timestamp, "c-1")


@pytest.mark.parametrize("seed", [1, 2])
def test_lost_votes_lead_to_one_view_change_after_another(seed):
    sim, stops = stops_after("at 3s loss 25%", 20, seed)
    timeout = play_to(stops, "Timeout.time_out")
    client, timestamp = sim.agents[timeout.stop.note.agent].timed_request
    assert timeout.stop.note == notes_of(sim, notes.WantsView)[0] and timeout.story.request == (client, timestamp)
    assert_gives(drawn_lines(sim, WIDE)[0], timestamp, sim.names[client])
    *_, last = stops
    assert (last.source, last.told.label, last.stop.tone) == ("Timeout.repeat", "4/4", "warn")
    assert_gives(last.text, "25%")
    assert len(notes_of(sim, notes.NewView)) > 2


def test_a_slow_network_commits_once_the_timeout_has_doubled():
    sim, (*_, rule, last) = stops_after("at 3s latency 700ms", 13, 20632)
    assert_gives(rule.text, "commit 2.1 s", "timeout 1 s")
    assert last.source == "Timeout.commit" and last.told.is_last and last.story.timeouts[2] == 2 * SECOND
    assert {note.data.view for note in notes_of(sim, notes.Executed) if note.time > 7 * SECOND} == {2}


def test_the_first_stop_of_a_slow_network_compares_a_commit_with_the_timeout():
    first, second, *_ = stops_after("at 1s latency 400ms", 4, 59342)[1]
    assert first.source == "SlowCommits.open" and (second.source, second.told.number) == ("Timeout.time_out", 2)
    for text in (first.text, first.stop.brief):
        assert_gives(text, "commit 1.2 s", "timeout 1 s")


def test_a_new_view_that_nobody_hears_is_the_conclusion():
    sim, (*_, last) = stops_after("at 2s partition r1 > *; at 6s crash r2", 12, 20631)
    assert last.told.is_last and last.stop.note == notes_of(sim, notes.NewView)[0] and last.stop.tone == "warn"
    assert [cluster.last_active_view(one) for one in cluster.replicas(sim)] == [0, 1, 0, 0]


def test_the_split_votes_stay_in_the_picture_while_the_timers_run():
    sim, stops = stops_after("at 3s byzantine r0 equivocator", 9)
    play_to(stops, "Lie.count_votes")
    start = sim.seconds
    while not notes_of(sim, notes.WantsView):
        assert "PREPARE" in "".join(drawn_lines(sim, WIDE)[:4])
        sim.run(until=sim.seconds + 0.1)
    assert sim.seconds - start > 0.6


@pytest.mark.parametrize(
    ("fault", "params", "reach"),
    [("crash c-1", {}, Reach.SOME), ("freeze client", {}, Reach.ALL), ("crash c-1", {"rate": 0}, None)],
)
def test_a_stopped_client_is_an_obstacle_if_it_has_requests_to_send(fault, params, reach):
    driver = start_demo("pbft", 7, f"at 3s {fault}", **params)
    driver.go_to_time(5 * SECOND)
    obstacle = obstacle_of(driver.sim)
    assert (obstacle and obstacle.reach) is reach


@pytest.mark.parametrize("mode", ["unfair", "liar"])
def test_a_primary_that_blocks_requests_is_replaced(mode):
    _, (_, timeout, _, result, last) = stops_after(f"at 3s byzantine r0 {mode}", 9)
    assert timeout.source == "Timeout.time_out" and timeout.story.attack in timeout.text
    assert result.story.execution.data.view == 1 and last.told.label == "5/5"


def test_a_view_change_ends_with_a_client_that_can_get_its_result():
    script = "at 2.994506s byzantine r0 unfair; at 4.745087s partition c-1 | *"
    sim, (*_, result, last) = stops_after(script, 8, 5684)
    assert result.stop.note.agent == sim.ids["c-2"] and last.told.is_last and last.stop.tone == "warn"


def test_a_backup_without_a_link_to_the_primary_gets_no_pre_prepare():
    sim, (*_, last) = stops_after("at 3s loss 100% r0 - r1", 6.1)
    delivered = [event for event in sim.trace.ring if event and event[KIND] == Kind.DELIVER and event[TARGET] == 1]
    proposed = [event[MESSAGE].seq for event in delivered if isinstance(event[MESSAGE], m.PrePrepare)]
    assert names_in(last.text) == ["r1"] and max(proposed) + 3 < sim.agents[0].last_executed


def test_a_thaw_claims_no_resend():
    sim, stops = stops_after("at 5.413s freeze r0; at 5.717s thaw *", 6.5, 75079, checkpoint_interval=0)
    story = play_to(stops, "Recovery.resume").story
    assert story.execution and story.resend is None and not notes_of(sim, notes.AsksAll)


def test_the_diagram_and_its_title_have_the_new_primary_from_its_first_moment():
    driver = start_demo("pbft", 7, "at 3s crash r0")
    driver.go_to_time(4 * SECOND)
    assert Framer(driver.sim).main_view().title == LostPrimary.title
    while not notes_of(driver.sim, notes.NewView):
        driver.sim.run(events=1)
    assert "from r1" in "".join(drawn_lines(driver.sim, WIDE)[:4])
    assert Framer(driver.sim).main_view().title != LostPrimary.title
