"""The numbers of the table are those of the trace, and depend only on the run, the moment and the speed."""

from collections import Counter
from itertools import groupby

import pytest
from msgspec.structs import replace

from app.base.reports.glyphs import to_ascii
from engine.base.duration import NEVER, SECOND
from engine.base.streams import Stream
from engine.base.viewdata.passages import DeliveryFaults
from engine.declarations.message_words import words_of
from engine.views.framing import Framer
from tests.support.demos import demo, partition_command, watch
from tests.support.traffic import MS, drawn_lines, loss_sentence, message, network, table_rows, texts
from widgets.messages.traffic.composition import Composition
from widgets.messages.traffic.playback import Playback

MEDIUM, TALL = (58, 9), (102, 40)
CAUSES = {"cut": "partition", "lost": "loss", "dropped": "down"}


def rows(*messages, size=MEDIUM, **fields):
    return table_rows(drawn_lines(network(*messages, **fields), size))


def steady(seconds, kind="inv", per_second=4, **options):
    times = range(1_000 * seconds.start, 1_000 * seconds.stop, 1_000 // per_second)
    return [message(at, 0, 1, kind, at=at, **options) for at in times]


@pytest.mark.parametrize(
    ("lost", "total", "text", "bar"),
    [
        (0, 20, "", "▇"),
        (1, 1, "", "×"),
        (2, 6, "33% lost", "▇"),
        (12, 12, "all lost", "×"),
        (1, 300, "<1% lost", "▇"),
        (299, 300, "99% lost", "▇"),
    ],
)
def test_partial_loss_differs_from_total_loss(lost, total, text, bar):
    row = rows(*[message(at, 0, 1, at=at, fate="lost" if at < lost else "arrived") for at in range(total)])[1]
    assert (row.share, row.history) == (text, bar)


def test_lanes_share_a_scale_on_which_any_traffic_is_visible():
    messages = [*steady(range(2), "a", 40), *steady(range(2), "b", 10), *steady(range(2), "c", 1)]
    histories = [row.history for row in rows(*messages, now=3_000)[1:]]
    assert histories == ["▇▇·", "▂▂·", "▁▁·"] and len(set(to_ascii("".join(histories)))) == 4


def test_time_that_is_not_retained_is_blank_and_does_not_lower_the_rate():
    total = rows(*steady(range(15, 20)), now=20_000, retained_from=15_300 * MS)[0]
    assert (total.history, total.amount) == ("▇▇▇▇", "4.0/s")


@pytest.mark.parametrize(("last_second", "total"), [(16, "0"), (10, "stopped")])
def test_the_empty_window_of_a_second_fault_does_not_stop_the_total(last_second, total):
    view = network(*steady(range(10), "commit"), *steady(range(last_second), "ping"), now=16_000)
    view = replace(view, faults=DeliveryFaults(changed_at=16 * SECOND, active_since=10 * SECOND))
    assert [row.amount for row in table_rows(drawn_lines(view, MEDIUM))] == [total, "stopped", total]


def test_a_short_window_gives_counts():
    amounts = [rows(*steady(range(now)), now=1_000 * now, changed_at=5_000)[0].amount for now in (5, 6, 7)]
    assert amounts == ["0", "4", "4.0/s"]


def test_a_lane_is_seen_to_stop_or_appear_after_a_fault():
    messages = [*steady(range(12), "commit"), *steady(range(12, 16), "retry")]
    *total, stopped, new = rows(*messages, now=16_000, changed_at=10_000)
    assert stopped.amount == "stopped" and (new.history, new.amount) == ("new···▇▇▇▇", "4.0/s")
    assert all(row.amount == new.amount for row in total)


@pytest.mark.parametrize("messages", [steady(range(4)), steady(range(10))[::16]], ids=["ended earlier", "rare"])
def test_a_silence_that_the_fault_does_not_explain_is_not_a_stop(messages):
    assert rows(*messages, now=15_000, changed_at=10_000)[1].amount == "0/s"


@pytest.mark.integration
def test_a_run_that_retains_less_than_a_bar_has_a_rate():
    sim = demo("gossip", agents=1_000)
    sim.run(until=2.5)
    assert table_rows(drawn_lines(Framer(sim).network(), MEDIUM))[0].amount == "2k/s"


def check_against_trace(sim, view, changed_at):
    """Count the trace in the window that the title names. Return the number of causes of loss in it."""
    composition = Composition(view, *TALL)
    lines = texts(composition.lines(view, None, Playback(view.default_speed, is_playing=True)))
    seconds = float(composition.captions[0].split()[-1].removesuffix("s"))
    start = sim.now - round(seconds * SECOND)
    assert start >= changed_at
    events = [
        one for one in sim.trace.events() if one.is_message and start <= one.time < sim.now and one.sent >= changed_at
    ]
    lost = [one for one in events if one.kind != "deliver" and one.agent_id not in sim.lifecycle.left]
    drawn = table_rows(lines)
    for row in drawn:
        if sum(other.label == row.label for other in drawn) > 1 or drawn[0].amount == "stopped":
            continue
        own = [one for one in events if row.label.partition(" (")[0] in ("total", words_of(one.message))]
        rate = 0 if row.amount == "stopped" else float(row.amount[:-2]) / (3600 if "h" in row.amount else 1)
        assert rate == pytest.approx(len(own) / seconds, abs=0.501 if rate >= 10 else 0.051), "\n".join(lines)
        percent = int(row.share.replace("all", "100").strip("<% lost") or 0)
        assert len(own) < 5 or percent == pytest.approx(100 * sum(one in lost for one in own) / max(1, len(own)), abs=1)
    causes, sentence = Counter(CAUSES[one.kind] for one in lost), loss_sentence(lines)
    assert bool(sentence) == bool(causes)
    if causes:
        assert sentence.startswith(drawn[0].share.removesuffix("lost"))
        assert {cause for cause in CAUSES.values() if cause in sentence} == set(causes)
    return len(causes)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "auction", "pbft", "pow", "scaling"])
def test_rates_shares_and_causes_match_the_trace_under_overlapping_faults_and_after_a_rewind(name):
    sim, random = demo(name, 5), Stream(5, name)
    framer, moments, causes = Framer(sim), [], []
    watch(sim, 4.013)
    agent = sim.names[random.choice(sim.present()[1:4])]
    for command in ("loss 20%", f"crash {agent}", "partition", "loss 40%", "heal", "loss 0%"):
        sim.apply(partition_command(sim) if command == "partition" else command)
        changed_at = sim.now
        watch(sim, random.choice([2, 3, 5]))
        causes.append(check_against_trace(sim, framer.network(), changed_at))
        moments.append((sim.checkpoint(), changed_at))
    assert max(causes) > 1
    for checkpoint, changed_at in moments[::-2]:
        sim.restore(checkpoint)
        check_against_trace(sim, framer.network(), changed_at)


def test_the_table_of_a_playing_run_changes_once_a_second():
    sim = demo("auction")
    sim.apply("crash c-04")
    watch(sim, 12)
    framer, frames = Framer(sim), []
    for _ in range(12):
        watch(sim, 0.24)
        frames.append(table_rows(drawn_lines(framer.network(), MEDIUM)))
    assert len(list(groupby(frames))) == 3


@pytest.mark.parametrize(
    ("changed_at", "is_minor", "amount"), [(38_000, False, "stopped"), (38_000, True, "0/s"), (5_000, False, "0/s")]
)
def test_only_a_main_type_stops_and_only_soon_after_a_fault(changed_at, is_minor, amount):
    view = network(*steady(range(30, 40)), now=52_000, changed_at=changed_at)
    view = replace(view, lanes=(replace(view.lanes[0], is_minor=is_minor),))
    assert table_rows(drawn_lines(view, MEDIUM))[1].amount == amount


@pytest.mark.parametrize(("speed", "amounts"), [(5, ["0.4/s", ".02/s"]), (60, ["120/h", "6.0/h"])])
def test_all_rates_have_one_unit(speed, amounts):
    messages = [*steady(range(5), "a"), *steady(range(1), "b", 1)]
    assert [row.amount for row in rows(*messages, now=10_000 * speed, default_speed=speed)[1:]] == amounts


@pytest.mark.parametrize("active_since", [NEVER, 10 * SECOND], ids=["all repaired", "one fault remains"])
def test_a_repair_marks_neither_the_normal_traffic_nor_the_end_of_the_retries(active_since):
    messages = [*steady(range(10), "commit"), *steady(range(11, 25), "retry"), *steady(range(25, 30), "commit")]
    view = replace(network(*messages, now=30_000), faults=DeliveryFaults(25 * SECOND, active_since))
    _, commit, retry = table_rows(drawn_lines(view, MEDIUM))
    assert (commit.history, retry.amount) == ("·····▇▇▇▇▇", "0/s")
