"""The text beside a lane is true, and depends only on the run, the moment and the speed."""

import re
from collections import Counter
from itertools import groupby

import pytest

from engine.base.duration import SECOND
from engine.declarations.labels import label_of
from engine.views.framing import Framer
from tests.support.demos import demo, watch
from tests.support.traffic import broadcast, drawn_lines, lane_texts, message, network
from widgets.messages.traffic.readings import FORGET_S, WINDOW_S

SMALL, TALL = (28, 6), (71, 40)
FAULTS = [
    ("gossip", "loss 30%"),
    ("auction", "crash c-04"),
    ("pbft", "crash r3"),
    ("pow", "partition miner-[1-4] | *"),
    ("scaling", "partition w-1 | *"),
]


def reading(*messages, now, size=SMALL, **options):
    return lane_texts(drawn_lines(network(*messages, now=now), size, **options))[0].reading


def mixed(lost, total, fate="lost"):
    return [message(number, 0, 1, at=number, fate=fate if number < lost else "arrived") for number in range(total)]


@pytest.mark.parametrize(
    ("lost", "total", "text"),
    [
        (0, 20, ""),
        (1, 3, "1/3 lost"),
        (4, 12, "33% lost"),
        (12, 12, "all lost"),
        (1, 300, "<1% lost"),
        (299, 300, "99% lost"),
    ],
)
def test_a_lane_tells_some_from_all(lost, total, text):
    assert reading(*mixed(lost, total), now=1_000) == text


def test_a_wide_lane_counts_a_few_messages_in_words():
    assert reading(*mixed(1, 3, "held"), now=1_000, size=(50, 2)) == "1 of 3 held"


def test_a_silent_lane_says_for_how_long():
    assert [reading(message(1, 0, 1), now=now) for now in (2_500, 7_000, 7_900, 200_000)] == [
        "",
        "idle 6s",
        "idle 6s",
        "idle 3m",
    ]
    assert reading(message(1, 0, 1), message(2, 0, 1, at=7_500, fate="moving"), now=7_505) == ""


def test_a_single_loss_is_forgotten():
    steady = [message(second, 0, 1, at=1_000 * second, fate="arrived" if second else "lost") for second in range(12)]
    assert reading(*steady[:FORGET_S], now=1_000 * FORGET_S) == "10% lost"
    assert reading(*steady[: FORGET_S + 1], now=1_000 * (FORGET_S + 1)) == ""


def test_a_broadcast_counts_once_all_its_messages_have_ended():
    first = [message(1, 0, 1, fate="dropped"), *broadcast(2, 0, (2, 3))]
    second = [message(4, 0, 1, at=980, fate="dropped"), *broadcast(5, 0, (2, 3), at=980, took=50)]
    assert [reading(*first, *second, now=now) for now in (1_500, 2_000)] == ["1/3 lost", "2/6 lost"]


@pytest.mark.parametrize("speed", [None, 8.0])
def test_a_lane_shows_its_rate_at_high_speeds(speed):
    steady = [message(number, 0, 1, at=25 * number) for number in range(320)]
    assert reading(*steady, now=8_000, speed=speed) == "40/s"
    assert reading(*steady[::80], now=8_000, speed=speed) == "30/min"
    assert reading(*steady, now=8_000, speed=speed, is_paused=True) == ""


@pytest.mark.integration
@pytest.mark.parametrize("seed", [84, 5])
@pytest.mark.parametrize(("name", "fault"), FAULTS)
def test_the_share_is_that_of_the_trace(name, fault, seed):
    sim = demo(name, seed)
    second = sim.scenario.default_speed * SECOND
    watch(sim, 4)
    sim.apply(fault)
    start, framer, checked = sim.now, Framer(sim), 0
    for seconds in (5, 8, 17):
        watch(sim, seconds)
        since = max(start, sim.now - WINDOW_S * second)
        fates = Counter(
            (label_of(event.message), event.kind == "deliver")
            for event in sim.trace.events()
            if event.kind in ("deliver", "lost", "cut", "dropped") and event.sent >= since
        )
        texts = lane_texts(drawn_lines(framer.network(), TALL))
        for label, reading in [(text.label.partition(" (")[0], text.reading) for text in texts]:
            lost, total = fates[label, False], fates[label, False] + fates[label, True]
            if total >= 40 and lost >= 10:
                # The lane leaves out a broadcast in flight, and in a busy run the oldest messages.
                assert int(re.fullmatch(r"(\d+)% lost", reading)[1]) == pytest.approx(100 * lost / total, abs=3)
                checked += 1
            assert lost or "lost" not in reading
    assert checked


def test_a_share_starts_at_a_hold_and_ends_with_it():
    sim = demo("gossip")
    framer, readings = Framer(sim), []
    for command in ("hold push", "unhold"):
        watch(sim, 2.5)
        sim.apply(command)
        watch(sim, 2)
        readings.append(lane_texts(drawn_lines(framer.network(), SMALL))[0].reading)
    assert readings == ["all held", ""]


@pytest.mark.integration
def test_each_phase_of_pbft_loses_a_third_with_one_replica_down():
    sim = demo("pbft", 84)
    sim.schedule("at 2s crash r3")
    sim.run(until=4)
    framer = Framer(sim)
    for _ in range(30):
        watch(sim, 0.7)
        readings = {text.label: text.reading for text in lane_texts(drawn_lines(framer.network(), (28, 9)))}
        assert [readings[label] for label in ("PRE-PREPARE", "PREPARE", "COMMIT")] == ["33% lost"] * 3


@pytest.mark.integration
@pytest.mark.parametrize(("name", "fault"), FAULTS)
def test_the_text_stays_for_a_second_and_a_pause_or_a_rewind_shows_the_same(name, fault):
    sim = demo(name, 84)
    sim.apply(fault)
    watch(sim, 21)
    framer, frames = Framer(sim), []
    for _ in range(16):
        watch(sim, 0.24)
        frames.append((sim.checkpoint(), lane_texts(drawn_lines(framer.network(), TALL))))
    for shares in zip(*[[text.reading for text in texts] for _, texts in frames], strict=False):
        assert len(list(groupby(shares))) <= 4 or "idle" in "".join(shares)
    assert any("lost" in text.reading for text in frames[0][1])
    for checkpoint, texts in frames[::-5]:
        sim.restore(checkpoint)
        for source in framer, Framer(sim):
            assert lane_texts(drawn_lines(source.network(), TALL, is_paused=True)) == texts
