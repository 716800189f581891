"""Checks PBFT's stories of faults other than crashes, its rules and its obstacles, against the run."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.views.framing import Framer
from engine.views.verdict import verdict_headline
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.scenarios.pbft.story_claims import agent, checked_stops, noted, transcript
from tests.support.countdowns import drawn_lines
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

WIDE = (118, 17)


def answers_since(sim, seconds):
    return [note for note in noted(sim, notes.Answered) if note.time > seconds * SECOND]


@pytest.mark.parametrize(
    ("seed", "script", "harm"),
    [
        (7, "at 3s partition r0,r1,r2 | *", "The clients are cut off from the quorum"),
        (101, "at 2.5s loss 100% r3 - *; at 3s crash r2", "No quorum"),
        (
            3,
            "at 2.9s partition * > r2; at 3s partition r1 > *",
            "No quorum",
        ),
        (3, "at 2.9s crash r2; at 3s byzantine r1 liar", "2 replicas faulty"),
    ],
)
def test_the_live_state_names_the_obstacle_throughout_an_outage(seed, script, harm):
    driver = start_demo("pbft", seed, script)
    for tenths in range(30, 80, 5):
        driver.go_to_time(tenths * SECOND // 10 + 1)
        headline = verdict_headline(driver.sim)
        assert headline.tone in ("warn", "bad") and re.search(harm, headline.texts[0]), headline
    assert not answers_since(driver.sim, 3.5)


@pytest.mark.parametrize(
    ("fault", "cause"), [("c-1 | *", "can reach no replica"), ("* > c-1", "hears from no replica")]
)
def test_a_cut_off_client_is_the_conclusion(fault, cause):
    *_, (sim, told) = checked_stops(f"at 3s partition {fault}", 6.1)
    assert told.is_last and told.stop.tone == "warn" and told.stop.text.startswith("c-1 could not get")
    assert obstacle_of(sim).texts()[0] == f"c-1 {cause}, so it gets no result"
    assert {sim.names[note.agent] for note in answers_since(sim, 3.1)} == {"c-2"}
    assert f"request {agent(sim, 'c-1').timestamp} of c-1" in drawn_lines(sim, WIDE)[0]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_lost_votes_lead_to_one_view_change_after_another(seed):
    texts = []
    for sim, told in checked_stops("at 3s loss 25%", 20, seed):
        text, picture = told.stop.text, drawn_lines(sim, WIDE)
        texts.append(text)
        if match := re.match(r"(r\d) timed out on (request \d+ of c-\d)(?: with (\d) of 3 (\w+))?", text):
            replica, (vote, *_) = agent(sim, match[1]), noted(sim, notes.WantsView)
            client, timestamp = replica.timed_request
            assert vote.agent == replica.id and match[2] == f"request {timestamp} of {sim.names[client]}"
            assert match[2] in picture[0]
            if match[3]:
                slots = [one for one in replica.log.values() if one.pre_prepare]
                (slot,) = [one for one in slots if (one.batch[0].client, one.batch[0].timestamp) == (client, timestamp)]
                votes = slot.commits if match[4] == "commits" else slot.prepares
                assert int(match[3]) == votes.count(*slot.vote_key()) + (match[4] == "prepare")
    assert len(texts) == 4 and "timed out on" in texts[1] and texts[3].startswith("With 25% loss")
    assert told.stop.tone == "warn" and len(noted(sim, notes.NewView)) > 2


def test_a_slow_network_commits_once_the_timeout_has_doubled():
    *_, (_, rule), (sim, told) = checked_stops("at 3s latency 700ms", 13, 20632)
    assert "about 2.1 s, but the timeout is 1 s" in rule.stop.text
    assert told.is_last and re.match("View 2 committed .* doubled the timeout to 2 s", told.stop.text)
    assert {note.data.view for note in noted(sim, notes.Executed) if note.time > 7 * SECOND} == {2}


def test_the_first_stop_of_a_slow_network_compares_a_commit_with_the_timeout():
    first, second, *_ = [told for _, told in checked_stops("at 1s latency 400ms", 4, 59342)]
    assert first.time == SECOND and second.number == 2 and isinstance(second.stop.note.data, notes.WantsView)
    assert all("1.2 s, but the timeout is 1 s" in text for text in (first.stop.text, first.stop.brief))


def test_a_new_view_that_nobody_hears_is_the_conclusion():
    *_, (sim, told) = checked_stops("at 2s partition r1 > *; at 6s crash r2", 12, 20631)
    assert told.is_last and told.stop.note == noted(sim, notes.NewView)[0] and "no backup could hear" in told.stop.text
    assert [cluster.last_active_view(one) for one in cluster.replicas(sim)] == [0, 1, 0, 0]


def test_the_split_votes_stay_in_the_picture_while_the_timers_run():
    sim = next(sim for sim, told in checked_stops("at 3s byzantine r0 equivocator", 9) if told.number == 3)
    start = sim.seconds
    while not noted(sim, notes.WantsView):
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


@pytest.mark.parametrize(("mode", "attack"), [("unfair", "An unfair primary"), ("liar", "a liar")])
def test_a_primary_that_blocks_requests_is_replaced(mode, attack):
    texts = transcript(f"at 3s byzantine r0 {mode}", 9)
    assert [text[:3] for text in texts] == ["1/…", "2/…", "3/…", "4/…", "5/5"]
    assert attack in texts[1] and "r1's turn" in texts[2] and "committed it in view 1" in texts[3]


@pytest.mark.parametrize(
    ("fault", "rule"),
    [
        ("duplicate 30%", "counts each vote once"),
        ("skew r0 +1s", "never by a clock"),
        ("latency 200ms", "Only a wait of 1 s"),
        ("loss 30% r1 - r2", "asks for missing ones"),
        ("loss 100% r1 - r2", "The other links could carry enough"),
        ("partition c-1 > r0", "c-1 could not reach the primary"),
        ("crash c-1", "No replica waited for c-1"),
        ("byzantine r0 slow", "held each request for 0.8 s"),
        ("byzantine r2 liar", "Only matching votes"),
        ("byzantine r2 forger", "lacks a valid MAC"),
        ("byzantine r2 unfair", "in that role it follows the protocol"),
        ("byzantine c-2 two-faced", "one request for each timestamp"),
    ],
)
def test_a_fault_without_a_view_change_has_its_rule(fault, rule):
    *_, (sim, told) = checked_stops(f"at 3s {fault}", 7)
    assert told.is_last and told.number <= 2 and rule in told.stop.text
    assert answers_since(sim, 4) and not noted(sim, notes.WantsView)


def test_a_view_change_ends_with_a_client_that_can_get_its_result():
    *_, (_, told), (_, last) = checked_stops(
        "at 2.994506s byzantine r0 unfair; at 4.745087s partition c-1 | *", 8, 5684
    )
    assert told.stop.text.startswith("c-2 got the result") and last.is_last and last.stop.tone == "warn"


def test_a_backup_without_a_link_to_the_primary_gets_no_pre_prepare():
    *_, (sim, told) = checked_stops("at 3s loss 100% r0 - r1", 6.1)
    delivered = [event for event in sim.trace.ring if event and event[KIND] == Kind.DELIVER and event[TARGET] == 1]
    proposed = [event[MESSAGE].seq for event in delivered if isinstance(event[MESSAGE], m.PrePrepare)]
    assert "No pre-prepare reached r1" in told.stop.text and max(proposed) + 3 < agent(sim, "r0").last_executed


def test_a_thaw_claims_no_resend():
    told = list(checked_stops("at 5.413s freeze r0; at 5.717s thaw *", 6.5, 75079, checkpoint_interval=0))
    assert "needed no further resend" in told[-3][1].stop.text and not noted(told[-1][0], notes.AsksAll)


def test_the_diagram_and_its_title_have_the_new_primary_from_its_first_moment():
    driver = start_demo("pbft", 7, "at 3s crash r0")
    driver.go_to_time(4 * SECOND)
    assert Framer(driver.sim).main_view().title == "The primary is missing"
    while not noted(driver.sim, notes.NewView):
        driver.sim.run(events=1)
    assert "from r1" in "".join(drawn_lines(driver.sim, WIDE)[:4])
    assert Framer(driver.sim).main_view().title == "A new primary"
