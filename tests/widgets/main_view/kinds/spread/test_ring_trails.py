"""The messages in the ring of a propagation."""

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Hearing, RingMember, Spread
from engine.base.viewdata.passages import Cause, Passage
from tests.support.demos import demo
from widgets.kit.viewport import CAUSE_INK, DEFAULT_VIEWPORT, Picture, Viewport, item_at
from widgets.main_view.kinds.spread.view import RENDERER, draw
from widgets.main_view.shared.navigation import Shown

FLIGHT = SECOND // 10
LEFT, RIGHT = 3, 12  # two agents in one row
RING_WIDTH = 52


def message(source: int, target: int, now: float, fate: str = "arrived") -> Passage:
    """Return message 7, which is sent at 1 s, as it is at `now` seconds."""
    has_ended = now * SECOND >= SECOND + FLIGHT
    shown_fate = "moving" if fate == "arrived" and not has_ended else fate
    return Passage(SECOND, SECOND + FLIGHT, source, target, "push", shown_fate, index=int(has_ended), number=7)


def spread(now: float, passage: Passage, *, infects: bool = False, split: int = 0) -> Spread:
    hearings = [Hearing(passage.source, f"a-{passage.source}", 0)]
    if infects and passage.index:
        hearings.append(Hearing(passage.target, f"a-{passage.target}", passage.due, passage.source, passage.sent))
    members = tuple([RingMember(agent, f"a-{agent}", group=int(agent < split)) for agent in range(16)])
    infecting = frozenset([passage.number] if infects and not passage.index else [])
    return Spread(
        "", tuple(hearings), 16, round(now * SECOND), members=members, messages=(passage,), infecting=infecting
    )


def picture(part: Spread, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    return draw(part, 116, 17, viewport)


def ring_cells(drawn: Picture) -> dict[tuple[int, int], tuple[str, str]]:
    """Return the glyph and ink of each cell of the ring, by column and row."""
    rows = [[(glyph, ink) for text, ink in line for glyph in text][:RING_WIDTH] for line in drawn.lines]
    return {(x, y): cell for y, row in enumerate(rows) for x, cell in enumerate(row) if y and cell[0] != " "}


def trail(part: Spread, viewport: Viewport = DEFAULT_VIEWPORT) -> list[tuple[int, str, str]]:
    """Return the column, glyph and ink of each cell of the trails, from the left."""
    cells = ring_cells(picture(part, viewport)).items()
    return sorted((x, glyph, ink) for (x, _), (glyph, ink) in cells if "⠁" <= glyph <= "⣿" or glyph in "▶◀▲▼▷◁△▽✕")


def column_of(agent: int) -> int:
    return next(item.x for item in picture(spread(9, message(0, 1, 9))).items if item.key == f"a-{agent}")


@pytest.mark.parametrize(("infects", "head", "ink"), [(True, "▶", "good"), (False, "▷", "dim")])
def test_a_message_moves_to_its_receiver_and_is_bright_only_if_it_infects(infects: bool, head: str, ink: str) -> None:
    frames = [trail(spread(now, message(LEFT, RIGHT, now), infects=infects)) for now in (1.02, 1.06, 1.1, 1.4)]
    heads, tails = [frame[-1][0] for frame in frames], [frame[0][0] for frame in frames]
    assert column_of(LEFT) < heads[0] < heads[1] < heads[2] == heads[3] == column_of(RIGHT) - 1
    assert tails == sorted(set(tails))
    assert {frame[-1][1] for frame in frames} == {head}
    assert {cell[2].rstrip("!") for frame in frames for cell in frame} == {ink}


def test_the_speed_sets_how_long_a_trail_remains() -> None:
    part = spread(1.7, message(LEFT, RIGHT, 1.7), infects=True)
    assert not trail(part) and trail(part, Viewport(glow=SECOND))


@pytest.mark.parametrize(("source", "target"), [(LEFT, RIGHT), (RIGHT, LEFT), (0, 8), (9, 2)])
def test_a_message_stops_at_the_partition(source: int, target: int) -> None:
    part = spread(1.1, message(source, target, 1.1, "cut"), split=8)
    cells = ring_cells(picture(part))
    [wall] = {x for (x, _), (glyph, _) in cells.items() if glyph == "╱"}
    [(x, y)] = [cell for cell, (glyph, _) in cells.items() if glyph == "✕"]
    assert abs(x - wall) == 2 and (x + 1, y) not in cells
    assert {column < wall for column, _, _ in trail(part)} == {source < 8}


def test_without_motion_only_infections_are_drawn_and_they_stay_still() -> None:
    still = Viewport(has_motion=False)
    early, late = (trail(spread(now, message(LEFT, RIGHT, now), infects=True), still) for now in (1.1, 1.5))
    assert early == late and early[0][0] == column_of(LEFT) + 1
    assert not trail(spread(1.2, message(LEFT, RIGHT, 1.2)), still)


def test_a_click_selects_a_message_and_the_keys_select_only_agents() -> None:
    part = spread(1.2, message(LEFT, RIGHT, 1.2))
    items = picture(part).items
    row = next(item.y for item in items if item.key == f"a-{LEFT}")
    assert {item_at(items, x, row).key for x, _, _ in trail(part)} == {"message 7"}
    assert RENDERER.owner_of(part, "message 7") == RIGHT
    assert {ink.rstrip("!") for _, _, ink in trail(part, Viewport(selected="message 7"))} == {"chosen"}
    shown = Shown(Viewport(selected=f"a-{LEFT}"), items, "", False, 0)
    assert RENDERER.primary.navigator.move(part, shown, 1, 0).selected == f"a-{RIGHT}"
    assert RENDERER.primary.navigator.match(part, shown, "message", 1) is None


def test_a_causal_trace_numbers_its_steps_in_place_of_the_messages() -> None:
    causes = Cause(0, (0,), 0), Cause(1, (0, 1), 0), Cause(2, (1, 9), 1), Cause(3, (9, 1), 2)
    cells = ring_cells(picture(spread(1.2, message(LEFT, RIGHT, 1.2)), Viewport(causes=causes))).values()
    assert sorted(glyph for glyph, ink in cells if ink == CAUSE_INK) == ["1", "2", "3", "4"]
    assert "▷" not in [glyph for glyph, _ in cells]


@pytest.mark.integration
def test_in_a_gossip_run_exactly_the_messages_that_infect_are_bright_before_they_arrive() -> None:
    sim = demo("gossip", 84, latency_model="constant", loss=0.2)
    announced = set()
    for step in range(1, 250):
        sim.run(until=step / 50)
        part = sim.scenario.stage(sim).parts[0]
        announced |= {(one.source, one.target, one.due) for one in part.messages if one.number in part.infecting}
    infections = {(one.teller, one.agent, one.time) for one in part.hearings[1:]}
    assert len(infections) > 8 and {one for one in announced if one[2] <= sim.now} == infections
