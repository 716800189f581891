"""The course of news, made of the agents that have heard it."""

from __future__ import annotations

import re

import pytest

from engine.views.stage import Curve, Hearing, Spread
from widgets.kit.text import Line
from widgets.kit.viewport import AT_EASE, Picture, Viewport
from widgets.stage.spread import draw

SECOND = 1_000_000


def text(line: Line) -> str:
    return "".join(part for part, _ in line)


def lines(picture: Picture) -> list[str]:
    return [text(line) for line in picture.lines]


def inks(picture: Picture, glyph: str) -> set[str]:
    """The inks in which a glyph is drawn."""
    return {ink for line in picture.lines for part, ink in line if glyph in part}


def doubling(heard: int, agents: int, now: float = 0.0, **given: object) -> Spread:
    """Each that knows tells one more in each second, one after another."""
    hearings = [Hearing(0, "a-1", 0)]
    for one in range(1, heard):
        time = round((one.bit_length() + one / 1000) * SECOND)
        hearings.append(Hearing(one, f"a-{one + 1}", time, one - (1 << one.bit_length() - 1), time - SECOND // 20))
    end = round(now * SECOND) or hearings[-1].time
    return Spread("who told whom", tuple(hearings), agents, end, **given)  # type: ignore[arg-type]


@pytest.mark.parametrize("size", [(40, 6), (66, 24), (118, 20), (198, 32), (12, 4), (3, 2)])
@pytest.mark.parametrize("agents", [1, 8, 40, 3000])
def test_it_fits_any_size(agents: int, size: tuple[int, int]) -> None:
    for heard in {1, (agents + 1) // 2, agents}:
        cuts = ((SECOND // 2, SECOND), (2 * SECOND, -1))
        picture = draw(doubling(heard, agents, cuts=cuts), *size, Viewport(selected=f"a-{heard}"))
        assert [len(line) for line in lines(picture)] == [size[0]] * size[1]
        assert all(0 <= item.x < size[0] and 0 <= item.y < size[1] for item in picture.items)


def test_before_anybody_has_heard_there_is_only_the_ground() -> None:
    picture = draw(Spread("", (), 40, 0), 66, 24, AT_EASE)
    assert not picture.items and "now 0 of 40" in "\n".join(lines(picture))


def test_who_hears_later_stands_further_to_the_right_and_higher() -> None:
    items = {item.key: item for item in draw(doubling(16, 16), 118, 20, AT_EASE).items}
    assert len(items) == 16
    for one in range(1, 16):
        before, after = items[f"a-{one}"], items[f"a-{one + 1}"]
        assert after.x >= before.x and after.y <= before.y
    assert (items["a-1"].y, items["a-16"].y) == (17, 0)


def test_it_says_how_many_have_heard_and_in_the_end_how_long_it_took() -> None:
    assert "now 5 of 16" in "\n".join(lines(draw(doubling(5, 16), 66, 24, AT_EASE)))
    for now in (4.1, 90.0):
        assert "all 16 after 4.01s" in "\n".join(lines(draw(doubling(16, 16, now), 66, 24, AT_EASE)))
    for width in range(40, 70):
        assert "now 1,500 of 3,000" in "\n".join(lines(draw(doubling(1500, 3000), width, 12, AT_EASE))), width


def test_the_selected_agent_shows_over_whom_it_heard() -> None:
    picture = draw(doubling(16, 16), 118, 20, Viewport(selected="a-16"))
    chosen = " ".join(part for line in picture.lines for part, ink in line if ink.startswith("chosen!"))
    assert set(re.findall(r"a-\d+", chosen)) == {"a-16", "a-8", "a-4", "a-2", "a-1"}
    assert not inks(draw(doubling(16, 16), 118, 20, AT_EASE), "a-")


def test_a_cut_is_to_be_seen_without_colours() -> None:
    part = doubling(8, 16, 8.0, cuts=((2 * SECOND, 6 * SECOND),))
    picture = draw(part, 118, 20, AT_EASE)
    top, axis = lines(picture)[0], lines(picture)[18]
    assert "╱╱ cut" in top and "✓ heal" in top
    assert top.index("╱") == axis.index("╱") and top.index("✓") == axis.rindex("╱") + 1
    assert "✓" not in lines(draw(doubling(8, 16, 8.0, cuts=((2 * SECOND, -1),)), 118, 20, AT_EASE))[0]


def test_who_is_down_is_crossed_out() -> None:
    part = Spread("", (Hearing(0, "a", 0), Hearing(1, "b", SECOND, 0, SECOND // 2, down=True)), 3, 2 * SECOND)
    assert inks(draw(part, 66, 24, AT_EASE), "✕") == {"bad!"}


def test_theory_is_drawn_ahead_of_now() -> None:
    theory = Curve("theory", (0.0, 10.0), (0.0, 1.0), theory=True)
    without, beside = (draw(doubling(4, 16, theory=one), 118, 20, AT_EASE) for one in (None, theory))
    now = lines(without)[8].index("│")
    ahead = [line[now + 1 :] for line in lines(beside)]
    assert any("⠀" < char <= "⣿" for line in ahead for char in line)
    assert not any("⠀" < char <= "⣿" for line in lines(without) for char in line[now + 1 :])


def test_of_a_crowd_one_at_each_rise_can_be_selected() -> None:
    picture = draw(doubling(3000, 3000), 118, 20, Viewport(selected="a-1500"))
    offered = [item.key for item in draw(doubling(3000, 3000), 118, 20, Viewport()).items]
    assert len(offered) == len(set(offered)) >= 12, "one for each doubling, and none twice"
    assert "a-1500" in {item.key for item in picture.items}
    assert len({(item.y, item.x) for item in picture.items}) == len(picture.items)


def test_who_has_heard_and_is_down_is_not_counted() -> None:
    hearings = Hearing(0, "a-1", 0, down=True), Hearing(1, "a-2", SECOND, 0, SECOND)
    assert "now 1 of 7" in "".join(lines(draw(Spread("", hearings, 8, SECOND), 66, 24, AT_EASE)))


def test_no_name_covers_an_agent() -> None:
    part = doubling(40, 40)
    for one in part.hearings:
        picture = draw(part, 42, 12, Viewport(selected=one.name))
        assert {lines(picture)[item.y][item.x] for item in picture.items} <= set("•●◉"), one.name
