"""Checks PBFT's stories of faults other than crashes, its rules and its obstacles, against the run."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.views.framing import Framer
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.scenarios.pbft.story_claims import agent, arrival_of, check_claims, noted, transcript
from tests.support.countdowns import drawn_lines
from tests.support.told_stories import play_through, start_demo

pytestmark = pytest.mark.integration

WIDE = (118, 17)


def stops(script, seconds, seed=4, **params):
    """Yield the run and each stop, while the run stands there."""
    driver = start_demo("pbft", seed, script, **params)
    for told, _, _ in play_through(driver, seconds):
        check_claims(driver.sim, told.stop.text)
        yield driver.sim, told


def answers_since(sim, seconds):
    return [note for note in noted(sim, notes.Answered) if note.time > seconds * SECOND]


@pytest.mark.parametrize(
    ("seed", "script", "harm"),
    [
        (7, "at 3s partition r0,r1,r2 | *", "The clients are cut off from the quorum"),
        (101, "at 2.5s loss 100% r3 - *; at 3s crash r2", "No 3 replicas can all exchange|has only"),
        (
            3,
            "at 2.9s partition * > r2; at 3s partition r1 > *",
            "No 3 replicas can all exchange|has only|no pre-prepare",
        ),
        (3, "at 2.9s crash r2; at 3s byzantine r1 liar", "2 replicas faulty"),
    ],
)
def test_no_stop_reassures_during_an_outage(seed, script, harm):
    driver = start_demo("pbft", seed, script)
    for tenths in range(30, 80, 5):
        driver.go_to_time(tenths * SECOND // 10 + 1)
        headline = Framer(driver.sim).headline()
        assert headline.tone in ("warn", "bad") and re.search(harm, headline.texts[0]), headline
    assert not answers_since(driver.sim, 3.5)


@pytest.mark.parametrize(
    ("fault", "cause"), [("c-1 | *", "can reach no replica"), ("* > c-1", "hears from no replica")]
)
def test_a_cut_off_client_is_the_conclusion(fault, cause):
    *_, (sim, told) = stops(f"at 3s partition {fault}", 6.1)
    assert told.is_last and told.stop.tone == "warn" and told.stop.text.startswith(f"c-1 {cause}, so it gets no result")
    assert {sim.names[note.agent] for note in answers_since(sim, 3.1)} == {"c-2"}
    assert f"request {agent(sim, 'c-1').timestamp} of c-1" in drawn_lines(sim, WIDE)[0]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_lost_votes_lead_to_one_view_change_after_another(seed):
    texts = []
    for sim, told in stops("at 3s loss 25%", 20, seed):
        text, picture = told.stop.text, drawn_lines(sim, WIDE)
        texts.append(text)
        if match := re.match(r"(r\d) timed out on (request \d+ of c-\d)(?: with (\d) of the 3 (\w+))?", text):
            replica, (vote, *_) = agent(sim, match[1]), noted(sim, notes.WantsView)
            client, timestamp = replica.timed_request
            assert vote.agent == replica.id and match[2] == f"request {timestamp} of {sim.names[client]}"
            assert match[2] in picture[0]
            if match[3]:
                slots = [one for one in replica.log.values() if one.pre_prepare]
                (slot,) = [one for one in slots if (one.batch[0].client, one.batch[0].timestamp) == (client, timestamp)]
                votes = slot.commits if match[4] == "commits" else slot.prepares
                assert int(match[3]) == votes.count(*slot.vote_key()) + (match[4] == "prepare")
        if match := re.match(r"View (\d) timed out too, within ([\d.]+ s)", text):
            first, last = noted(sim, notes.NewView)[-2:]
            assert (first.data.view, format_span(last.time - first.time)) == (int(match[1]), match[2])
            assert f"from {sim.names[last.agent]}" in "".join(picture[:4]) and told.stop.tone == "warn"
    assert len(texts) == 4 and "timed out on" in texts[1] and "one view change follows another" in texts[3]


@pytest.mark.parametrize(("mode", "attack"), [("unfair", "An unfair primary"), ("liar", "A liar")])
def test_a_primary_that_blocks_requests_is_replaced(mode, attack):
    texts = transcript(f"at 3s byzantine r0 {mode}", 9)
    assert [text[:3] for text in texts] == ["1/0", "2/4", "3/4", "4/4"]
    assert attack in texts[1] and "made r1 the primary" in texts[2] and "It committed in view 1" in texts[3]


@pytest.mark.parametrize(
    ("fault", "rule"),
    [
        ("duplicate 30%", "counts each vote once"),
        ("skew r0 +1s", "never by a clock"),
        ("latency 200ms", "No replica's 1 s timer has run out"),
        ("loss 30% r1 - r2", "asks for them again"),
        ("loss 100% r1 - r2", "The other links carry enough"),
        ("partition c-1 > r0", "c-1 cannot reach the primary"),
        ("crash c-1", "No replica waits for c-1"),
        ("byzantine r0 slow", "r0 holds each request for 0.8 s"),
        ("byzantine r2 liar", "counts only matching votes"),
        ("byzantine r2 forger", "lacks a valid MAC"),
        ("byzantine r2 unfair", "r2 is a backup, so it follows the protocol"),
        ("byzantine c-2 two-faced", "one request for each timestamp"),
    ],
)
def test_a_fault_without_a_view_change_has_its_rule(fault, rule):
    *_, (sim, told) = stops(f"at 3s {fault}", 7)
    assert told.is_last and told.number <= 2 and rule in told.stop.text
    assert answers_since(sim, 4) and not noted(sim, notes.WantsView)


def test_a_view_change_ends_with_a_client_that_can_get_its_result():
    *_, (_, told) = stops("at 2.994506s byzantine r0 unfair; at 4.745087s partition c-1 | *", 8, 5684)
    assert told.is_last and told.stop.text.startswith("c-2 has the result") and told.stop.tone == "warn"


def test_a_backup_without_a_link_to_the_primary_gets_no_pre_prepare():
    *_, (sim, told) = stops("at 3s loss 100% r0 - r1", 6.1)
    delivered = [event for event in sim.trace.ring if event and event[KIND] == Kind.DELIVER and event[TARGET] == 1]
    proposed = [event[MESSAGE].seq for event in delivered if isinstance(event[MESSAGE], m.PrePrepare)]
    assert "No pre-prepare reaches r1" in told.stop.text and max(proposed) + 3 < agent(sim, "r0").last_executed


def test_the_repair_of_a_slow_primary_names_the_queue():
    script = "at 3s byzantine r0 slow; at 9s byzantine r0 honest"
    sim, told = next((sim, told) for sim, told in stops(script, 10, 101) if "honest again" in told.stop.text)
    queued = sum(len(client.backlog) for client in cluster.clients(sim))
    assert told.stop.tone != "good" and f"still waits, and {queued} more are queued" in told.stop.text


def test_a_thaw_claims_no_resend():
    told = list(stops("at 5.413s freeze r0; at 5.717s thaw *", 6.5, 75079, checkpoint_interval=0))
    assert "needed no further resend" in told[-3][1].stop.text and not noted(told[-1][0], notes.AsksAll)


def test_the_latency_counts_from_the_arrival():
    *_, (sim, told) = stops("at 5s crash r0,r1; at 20s restart r0,r1; at 23s crash r3", 23.5, 1)
    assert "request 24 after 2.5 s, including 2.2 s in its queue" in told.stop.text
    assert arrival_of(sim, agent(sim, "c-2").id, 24) == pytest.approx(20.8 * SECOND, abs=SECOND / 100)
    assert "0.24 s after sending" in drawn_lines(sim, (138, 17))[0]


def test_two_quorums_share_an_honest_replica():
    assert "share an honest replica" in transcript("at 5s partition r0,r1,c-1 | r2,r3,c-2", 5.05, 1)[0]


def test_the_diagram_and_its_title_have_the_new_primary_from_its_first_moment():
    driver = start_demo("pbft", 7, "at 3s crash r0")
    driver.go_to_time(4 * SECOND)
    assert Framer(driver.sim).main_view().title == "The primary is missing"
    while not noted(driver.sim, notes.NewView):
        driver.sim.run(events=1)
    assert "from r1" in "".join(drawn_lines(driver.sim, WIDE)[:4])
    assert Framer(driver.sim).main_view().title == "A new primary"
