"""The views of the messaging scenario."""

import re
from typing import Any

import pytest

from app.runs.live.pacing.driver import Driver
from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Journey, Journeys, Matrix, Pool
from engine.declarations.stories import obstacle_of
from engine.simulation import Simulation
from engine.views.framing import Framer
from engine.views.messages.sequence import sequence
from scenarios.launch import launch
from scenarios.messaging.scenario import Messaging
from scenarios.messaging.screen.views import DELIVERED, DUPLICATE, SENDER, headlines
from tests.scenarios.messaging.support import play
from tests.support.app import Clock
from tests.support.demos import recorded_demo
from tests.support.headlines import headline

EXPERIMENTS = {spec.name: spec for spec in Messaging.experiments}
TELL = "at 1s tell a-01 a-03 hello"


def run_experiment(name: str, until: float, **changed: Any) -> tuple[Simulation, Journeys]:
    """Run an experiment for `until` seconds, and return the simulation and its view."""
    spec = EXPERIMENTS[name]
    sim = play(until, script=spec.script, **{**spec.params, **changed})
    return sim, journeys(sim)


def journeys(sim: Simulation) -> Journeys:
    part = Framer(sim).main_view().parts[0]
    assert isinstance(part, Journeys)
    return part


def only_row(sim: Simulation) -> Journey:
    [row] = journeys(sim).journeys
    return row


def fates(row: Journey) -> list[str]:
    """Return the fate of each attempt and ack, in sending order."""
    return [f"{'try' if passage.source == row.source else 'ack'} {passage.fate}" for passage in row.passages]


def shares(part: Journeys) -> dict[str, int]:
    return {share.text: share.count for share in part.shares}


# Experiments


def test_the_first_general_cannot_know() -> None:
    sim, part = run_experiment("two-generals", 12)
    row = only_row(sim)
    assert fates(row) == ["try arrived", "ack cut"] * 4
    assert (row.outcome, row.why) == ("delivered, no ack", "a-01 gave up")
    assert row.kept is not None and row.kept.end == round(9.5 * SECOND)
    assert shares(part) == {"delivered (3 duplicates)": 1, "dead letters": 1, "expired": 0, "pending": 0}
    assert [(stay.start, stay.end) for stay in part.outages] == [(SECOND, -1)]


@pytest.mark.integration
def test_a_lost_ack_causes_a_duplicate() -> None:
    sim, part = run_experiment("at-least-once", 20)
    twice = [row for row in part.journeys if row.outcome == "delivered twice"]
    assert twice
    for row in twice:
        assert fates(row).count("try arrived") == 2
        assert "ack lost" in fates(row)
        assert row.why == "ack lost: handled twice"
    duplicates = sim.metrics()["duplicates"]
    assert 0.15 < duplicates / shares(part)[f"delivered ({duplicates} duplicates)"] < 0.35
    _, part = run_experiment("at-least-once", 20, delivery="exactly-once")
    assert "ack lost: handled once" in {row.why for row in part.journeys}
    assert re.fullmatch(r"delivered \([1-9]\d* deduplicated\)", part.shares[0].text)


@pytest.mark.integration
def test_a_slow_worker_holds_its_tasks_longer() -> None:
    _, part = run_experiment("hoarding", 20)
    held = [(stay.text, stay.end - stay.start) for row in part.journeys for stay in row.stays if stay.end > 0]
    slow = [time for name, time in held if name == "a-03"]
    quick = [time for name, time in held if name.startswith("a-") and name != "a-03"]
    assert slow and quick and max(slow) > 3 * max(quick)


@pytest.mark.integration
def test_messages_wait_for_a_broker_that_is_down() -> None:
    _, part = run_experiment("broker-crash", 12)
    assert [(stay.text, stay.end) for stay in part.outages] == [("✕ b-1 is down", -1)]
    waiting = [row for row in part.journeys if row.outcome == "b-1 was down"]
    assert waiting
    assert all(set(fates(row)) <= {"try dropped", "try moving"} for row in waiting)
    _, part = run_experiment("broker-crash", 25)
    assert {row.outcome.partition(" ")[0] for row in part.journeys} <= {"done", "queued", "assigned", "in"}
    assert [(stay.start, stay.end) for stay in part.outages] == [(5 * SECOND, 13 * SECOND)]


# Single messages


def test_a_row_grows_from_the_first_attempt_to_the_ack() -> None:
    params = {"rate": 0, "latency": 0.05, "latency_model": "constant", "script": TELL}
    rows = [only_row(play(until, **params)) for until in (1.02, 1.07, 1.2)]
    assert [fates(row)[-1] for row in rows] == ["try moving", "ack moving", "ack arrived"]
    assert [row.outcome for row in rows] == ["in flight", "delivered", "delivered"]
    assert [row.kept and row.kept.end for row in rows] == [-1, -1, 1_100_000]


@pytest.mark.parametrize(
    ("params", "outcome", "why"),
    [
        ({"delivery": "at-most-once", "loss": 1.0}, "lost", "not retried"),
        ({"loss": 1.0}, "pending", "try 2 lost"),
        ({"loss": 1.0, "retries": 0}, "dead letter", "gave up after try 1"),
        ({"loss": 1.0, "ttl": 0.2}, "expired", "a-01 stopped retrying"),
    ],
)
def test_outcome_labels(params: dict[str, Any], outcome: str, why: str) -> None:
    row = only_row(play(1.8, rate=0, script=TELL, **params))
    assert (row.outcome, row.why) == (outcome, why)


@pytest.mark.integration
def test_at_most_once_stores_nothing_and_loses_some() -> None:
    sim = play(30, delivery="at-most-once", loss=0.2)
    part = journeys(sim)
    assert {row.kept for row in part.journeys} == {None}
    assert 0.1 < shares(part)["lost"] / sim.metrics()["sent"] < 0.3
    assert sum(shares(part).values()) == sim.metrics()["sent"]


@pytest.mark.integration
def test_the_rows_are_the_same_after_rewinding() -> None:
    driver = Driver(launch("messaging", {"loss": 0.2}, 7, "", record=True), paused=True, clock=Clock())
    driver.go_to_time(6 * SECOND)
    before = journeys(driver.sim)
    driver.go_to_time(15 * SECOND)
    assert journeys(driver.sim) != before
    driver.go_to_time(6 * SECOND)
    assert journeys(driver.sim) == before


def test_a_message_has_details() -> None:
    sim = play(5, rate=0, script=TELL)
    words = sim.scenario.detail(sim, only_row(sim).key)
    assert words is not None
    assert words.title == "a-01's message 1, a-01 to a-03"
    assert [line.partition(": ")[0][6:] for line, _ in words.lines[1:]] == ["letter to a-03", "receipt to a-01"]
    assert sim.scenario.detail(sim, "a-01's message 2, a-01 to a-03") is None


@pytest.mark.integration
def test_under_load_a_stable_sample_is_shown() -> None:
    params = {"agents": 50, "rate": 2.0, "loss": 0.1}
    earlier, later = (journeys(play(until, **params)).journeys for until in (10, 10.5))
    assert 4 < len(earlier) < 25
    assert len({row.key for row in earlier} & {row.key for row in later}) > len(earlier) // 2


def test_under_light_load_up_to_five_messages_are_shown() -> None:
    early = journeys(play(0.35, agents=12))
    assert len(early.journeys) == min(5, sum(shares(early).values())) > 1


def test_a_task_is_shown_as_done_even_if_its_report_is_lost() -> None:
    sim, part = run_experiment("broker-crash", 8)
    assigned = [row for row in part.journeys if any(stay.agent >= 0 for stay in row.stays)]
    assert assigned
    assert all(row.outcome.startswith("done by") for row in assigned)
    pool = Framer(sim).main_view().parts[1]
    assert isinstance(pool, Pool) and {worker.text for worker in pool.workers} == {"0 tasks"}


# The other parts of the main view


def test_a_publication_has_a_delivery_matrix() -> None:
    script = "at 1s subscribe a-03 tea\nat 2s publish a-01 tea hello"
    matrix = Framer(play(5, pattern="pubsub", rate=0, script=script)).main_view().parts[1]
    assert isinstance(matrix, Matrix)
    assert [row[0] for row in matrix.cells][:3] == [SENDER, 0, DELIVERED]
    matrix = (
        Framer(play(5, pattern="pubsub", rate=0, script=f"at 0s byzantine b-1 stammerer\n{script}"))
        .main_view()
        .parts[1]
    )
    assert isinstance(matrix, Matrix) and matrix.cells[2][0] == DUPLICATE


def test_a_publication_shows_its_topic_and_a_subscriber_its_subscriptions() -> None:
    script = "at 1s subscribe a-03 prices/*\nat 2s publish a-01 prices/tea hello"
    rows, matrix = Framer(play(3, pattern="pubsub", rate=0, script=script)).main_view().parts
    assert {row.contents for row in rows.journeys} == {("prices/tea", "")}
    assert (matrix.columns, matrix.rows[2]) == (("tea",), "a-03 news/weather, prices/*")


def test_a_request_and_its_response_show_the_same_id() -> None:
    sim = play(2, rate=0, script="at 1s ask a-01 a-03 tea")
    assert only_row(sim).contents == ("request  a-01#1", "response a-01#1")


def test_a_batched_message_shows_the_size_of_its_batch() -> None:
    sim = play(2, rate=0, batch=5, script=f"{TELL}\n{TELL}\nat 1s tell a-02 a-03 hello")
    assert sorted(row.contents[0] for row in journeys(sim).journeys) == [*["in a batch of 2"] * 2, "sent alone"]


def test_each_translator_shows_a_line_before_and_after() -> None:
    _, translations = Framer(play(2, steps=True)).main_view().parts
    for (line, _), product in zip(translations.lines, ("tea", "coffee"), strict=True):
        assert re.fullmatch(rf"“(\d) {product}” is routed to {product}-words, .* into “{product} x\1”", line)


def test_a_cache_shows_its_topics() -> None:
    _, caches = Framer(play(2, pattern="request", cache=2, rate=0, script="at 1s ask a-01 a-03 tea")).main_view().parts
    assert [text for text, _ in caches.lines[:2]] == ["a-01: tea", "a-02: empty"]


def test_the_status_line_answers_a_change_of_subscription() -> None:
    script = "at 1s subscribe a-02 tea\nat 2s unsubscribe a-02 tea"
    sim = launch("messaging", {"rate": 0.001}, 1, script, record=True)
    sim.run(until=1.1)
    assert "a-02 subscribes to tea" in headline(sim).texts[0]
    sim.run(until=2.1)
    assert "a-02 unsubscribes from tea" in headline(sim).texts[0]


def test_a_full_pool_shows_its_latest_connections() -> None:
    script = "\n".join([f"at {number}s tell a-01 a-0{number} hello" for number in (2, 3, 4)])
    _, pools = Framer(play(5, rate=0, pool=2, script=script)).main_view().parts
    assert pools.lines == (("a-01 → a-03, a-04", "plain"),)


@pytest.mark.parametrize(
    ("params", "label"),
    [
        ({}, "throughput"),
        ({"pattern": "request", "cache": 4}, "cache hits"),
        ({"pool": 2}, "connections"),
        ({"ttl": 1}, "expired"),
    ],
)
def test_metrics_start_with_the_option_in_use(params: dict[str, Any], label: str) -> None:
    sim = play(1, **params)
    assert sim.scenario.metric_views(sim)[0].label == label


def test_the_summary_bar_counts_expired_messages_apart_from_dead_letters() -> None:
    sim = play(10, ttl=1, loss=0.4)
    counts = {share.text: share.count for share in journeys(sim).shares}
    assert counts["expired"] == sim.metrics()["expired"] > 0
    assert counts["dead letters"] == sim.metrics()["dead_lettered"] == 0
    undelivered = [id for agent in sim.agents for to, id in agent.unacked if id not in sim.agents[to].received]
    assert counts["pending"] == len(undelivered) > 0


def test_a_queue_shows_its_workers() -> None:
    sim = play(5, pattern="queue", rate=5)
    main_view = Framer(sim).main_view()
    assert [part.title for part in main_view.parts] == ["Message delivery", "Workers"]
    assert isinstance(main_view.parts[1], Pool) and main_view.parts[1].queue > 20
    words = sim.scenario.detail(sim, "a-01")
    assert words is not None and words.lines[0][0].endswith("from b-1")


def test_the_formulas_are_withheld_after_a_crash() -> None:
    sim = launch("messaging", {}, 1)
    assert sim.scenario.theories(sim, {}) is None
    sim.apply("crash a-02")
    assert (sim.scenario.theories(sim, {}) or {})["transmissions"].withheld.startswith("crash since")


def test_timers_and_messages_name_agents_in_the_sequence() -> None:
    sim = launch("messaging", {"rate": 0}, 1, "at 0s crash a-04\nat 0s tell a-01 a-04 tea", record=True)
    sim.run(until=1)
    text = repr(sequence(sim, 0).items)
    assert "ack timeout of a-01#1" in text and "to=a-04" in text


def test_the_longest_unacked_message_is_shown_first() -> None:
    oldest, newest, *_ = journeys(play(5, script="at 1s partition a-01,a-02,a-03,a-04 | *")).journeys
    assert fates(oldest) == ["try cut"] * 4 and len(newest.passages) < 3


def test_a_retry_is_not_reported_before_it_happens() -> None:
    row = only_row(run_experiment("two-generals", 2.4)[0])
    assert (fates(row), row.why) == (["try arrived", "ack cut"], "ack lost")


def test_the_status_line_counts_the_retries() -> None:
    sim = launch(Messaging, Messaging.presets["demo"], 83)
    sim.run(until=6)
    assert sum(note.kind == "retried" for note in sim.trace.notes) == 1
    assert " · 1 retry, " in list(headlines(sim))[-1].texts[0]


def test_the_bar_counts_no_duplicates_and_only_the_obstacle_reports_a_crashed_receiver() -> None:
    [sim] = recorded_demo("messaging", 1500, "at 3.65s crash a-01")
    sim.run(until=8.5)
    assert sim.metrics()["duplicates"] > 0
    assert sum(shares(journeys(sim)).values()) == sim.metrics()["sent"]
    assert "a-01" in obstacle_of(sim).texts()[0]
    assert not [one for one in headlines(sim) if one.tone == "warn"]
