"""Message deliveries: attempts go down, acks go up, and a lost message has a cross."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.viewdata.main_view import Journey, Journeys, Share, Stay
from engine.base.viewdata.passages import Fate, Passage
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Picture, Viewport
from widgets.main_view.kinds.journeys import draw

NOW = 20 * SECOND


def message(sent_ms: int, fate: Fate = "arrived", *, is_ack: bool = False, latency_ms: int = 50) -> Passage:
    """Return a message from agent 0 to 1, or an ack from 1 to 0, sent `sent_ms` after the first attempt."""
    sent = 10 * SECOND + sent_ms * MILLISECOND
    return Passage(sent, sent + latency_ms * MILLISECOND, int(is_ack), int(not is_ack), "data", fate)


def journey(*passages: Passage, key: str = "one", begun: int = 10 * SECOND, stays: tuple[Stay, ...] = ()) -> Journey:
    awaiting_ack = Stay(begun, begun + SECOND)
    outcome, why = "delivered twice", "ack lost: processed twice"
    return Journey(key, 0, "a-01", "a-02", begun, passages, outcome, why, "warn", awaiting_ack, stays)


TWICE = journey(message(0), message(50, "lost", is_ack=True), message(500), message(550, is_ack=True))


def view(*journeys: Journey, outages: tuple[Stay, ...] = ()) -> Journeys:
    shares = (Share("delivered", 3, "good", "█"), Share("duplicate", 1, "warn", "▓"), Share("lost", 0, "bad", "▒"))
    return Journeys("messages", journeys, shares, NOW, 2 * SECOND, outages)


def texts(picture: Picture) -> list[str]:
    return ["".join(text for text, _ in line) for line in picture.lines]


def inks(picture: Picture, y: int) -> str:
    return " ".join(ink for _, ink in picture.lines[y])


def test_a_message_whose_ack_was_lost_is_delivered_again() -> None:
    lines = texts(draw(view(TWICE), 118, 10, DEFAULT_VIEWPORT))
    sender, receiver = (next(line for line in lines if line.startswith(name)) for name in ("a-01", "a-02"))
    assert "delivered twice" in sender and "✕" in sender and "✓" in sender
    assert receiver.index("1", 5) < sender.index("✕") < receiver.index("2", 5) < sender.index("✓")
    assert any("ack lost: processed twice" in line for line in lines)
    assert "╰─" in receiver and "▶1╯" in receiver and "▶✓" in sender


def test_a_lost_attempt_has_no_delivery_number() -> None:
    lost = journey(message(0, "lost"), message(500))
    receiver = next(line for line in texts(draw(view(lost), 118, 10, DEFAULT_VIEWPORT)) if line.startswith("a-02"))
    assert receiver.index("✕") < receiver.index("1", 5)
    assert "2" not in receiver[5:]


def test_a_message_in_flight_has_no_result_mark() -> None:
    moving = journey(Passage(NOW - 10, NOW + 40 * MILLISECOND, 0, 1, "data", "moving"), begun=NOW - 10)
    receiver = next(line for line in texts(draw(view(moving), 118, 10, DEFAULT_VIEWPORT)) if line.startswith("a-02"))
    assert not set("1✕✓") & set(receiver[5:90])


def test_the_bar_shows_the_share_of_each_outcome() -> None:
    lines = texts(draw(view(TWICE), 80, 14, DEFAULT_VIEWPORT))
    assert lines[0] == "█" * 60 + "▓" * 20
    assert lines[1].startswith("█ 3 delivered   ▓ 1 duplicate  ")


def test_processing_after_delivery_is_drawn_as_a_bar() -> None:
    start = 10 * SECOND + 100 * MILLISECOND
    stays = (Stay(start, start + 100 * MILLISECOND, "waits"), Stay(start + 100 * MILLISECOND, -1, "w-3", "plain", 3))
    receiver = next(
        line
        for line in texts(draw(view(journey(message(0), stays=stays)), 118, 10, DEFAULT_VIEWPORT))
        if line.startswith("a-02")
    )
    assert "░" in receiver and "w-3 ▄▄▄▄▄▄" in receiver


def test_an_outage_tints_the_part_of_the_journey_that_it_overlaps() -> None:
    down = Stay(10 * SECOND, 10 * SECOND + 300 * MILLISECOND, "✕ b-1 is down", "bad")
    picture = draw(view(TWICE, outages=(down,)), 118, 10, DEFAULT_VIEWPORT)
    assert "/bad~4" in inks(picture, 1)
    later = Stay(15 * SECOND, -1, "✕ b-1 is down", "bad")
    assert "/bad~4" not in inks(draw(view(TWICE, outages=(later,)), 118, 10, DEFAULT_VIEWPORT), 1)


def test_journeys_are_selectable_and_the_latest_is_on_top() -> None:
    late = journey(message(600), key="two", begun=10 * SECOND + 600 * MILLISECOND)
    picture = draw(view(TWICE, late), 118, 12, Viewport(selected="one"))
    assert [item.key for item in picture.items] == ["two", "one"]
    assert "chosen!" in inks(picture, picture.items[1].y)
    assert "chosen!" not in inks(picture, picture.items[0].y)


@pytest.mark.parametrize(("width", "height"), [(40, 6), (78, 12), (118, 20), (198, 32), (20, 3), (5, 1)])
@pytest.mark.parametrize("count", [0, 1, 4, 30])
def test_any_number_of_journeys_fits_any_size(width: int, height: int, count: int) -> None:
    journeys = [
        journey(message(index), key=str(index), begun=10 * SECOND + index * MILLISECOND) for index in range(count)
    ]
    picture = draw(view(*journeys), width, height, DEFAULT_VIEWPORT)
    assert len(picture.lines) == height
    assert {line_cells(line) for line in picture.lines} == {width}
    assert all(item.y < height for item in picture.items)


@pytest.mark.parametrize("size", [(56, 12), (56, 20), (76, 11)])
def test_a_small_picture_has_the_whole_legend_and_counts_the_visible_journeys(size: tuple[int, int]) -> None:
    text = "".join(texts(draw(view(TWICE), *size, DEFAULT_VIEWPORT)))
    assert "╰─▶1" in text and "✕ lost" in text and "1 shown" in text


@pytest.mark.parametrize("name", ["a-01", "a-02"])
def test_the_selected_agent_is_highlighted_at_either_end(name: str) -> None:
    picture = draw(view(TWICE), 118, 12, Viewport(selected=name))
    assert [text.strip() for line in picture.lines for text, ink in line if ink == "chosen!"] == [name]
