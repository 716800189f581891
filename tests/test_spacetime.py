"""The space-time diagram: lanes, folded silence, names above bursts, causes that are lit, and that it fits anywhere."""

from __future__ import annotations

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from engine.views.passages import Fate, Passage
from engine.views.stage import MessageKind, SpaceTime, TimeLane, TimeMark
from engine.views.tone import Health
from widgets.kit.text import line_cells
from widgets.kit.viewport import Picture, Viewport
from widgets.stage import spacetime
from widgets.stage.folding import FoldedAxis
from widgets.stage.tracks import arrange

MS = 1_000
KINDS = (MessageKind("ask", "◇", "violet"), MessageKind("tell", "○", "blue"), MessageKind("beat", "·", "dim", True))


def lanes(count: int, **more: Any) -> tuple[TimeLane, ...]:
    return tuple([TimeLane(at, f"p{at}", Health.UP, **more) for at in range(count)])


def sent(
    at: int, took: int, source: int, target: int, kind: str = "ask", fate: Fate = "arrived", **more: int
) -> Passage:
    return Passage(at * MS, (at + took) * MS, source, target, kind, fate, **more)


def diagram(*passages: Passage, now: int = 400, **more: Any) -> SpaceTime:
    given: dict[str, Any] = {"lanes": lanes(3), "marks": (), "kinds": KINDS, "now": now * MS, "window": 400 * MS}
    return SpaceTime("messages", passages=passages, **(given | more))


def drawn(part: SpaceTime, width: int = 90, height: int = 14, selected: str = "") -> Picture:
    return spacetime.draw(part, width, height, Viewport(selected=selected))


def text(picture: Picture) -> list[str]:
    return ["".join(words for words, _ in line).rstrip() for line in picture.lines]


def in_ink(picture: Picture, ink: str) -> str:
    return "".join(words for line in picture.lines for words, name in line if name.startswith(ink))


TALK = (
    sent(300, 50, 0, 1, index=5, number=11),
    sent(350, 40, 1, 2, "tell", index=8, cause=5, number=12),
    sent(350, 30, 1, 0, "tell", index=7, cause=5, number=13),
)


def test_each_agent_has_a_lane_and_each_burst_its_name_once() -> None:
    lines = text(drawn(diagram(*TALK)))
    assert [line.split()[0] for line in lines if line.lstrip().startswith("p")] == ["p0", "p1", "p2"]
    assert lines[0].split() == ["◇", "ask", "○", "tell"]
    assert lines[-1].rstrip("─").endswith("now 0.40s")


def test_a_message_grows_until_it_arrives_and_nothing_is_drawn_of_the_time_to_come() -> None:
    moving = sent(350, 100, 0, 2, fate="moving", number=4)
    picture = drawn(diagram(moving))
    [item] = [item for item in picture.items if item.key == "message 4"]
    now = text(picture)[1].index("│")
    assert text(picture)[item.y][item.x] == "◇"
    assert item.x == now
    [top, _, bottom] = [item.y for item in picture.items if item.key.startswith("p")]
    assert abs(item.y - (top + bottom) / 2) <= 1  # half of its time has passed


def test_what_is_on_its_way_for_very_long_has_come_as_far_as_now() -> None:
    late = sent(0, 4_000, 0, 2, fate="moving", number=4)
    picture = drawn(diagram(late, sent(2_900, 50, 0, 1), now=3_000))
    item = next(item for item in picture.items if item.key == "message 4")
    assert item.x == text(picture)[1].index("│")


def test_long_silence_is_folded_and_says_how_long_it_was() -> None:
    part = diagram(sent(0, 50, 0, 1), sent(2_050, 50, 1, 0), now=2_100)
    [fold] = FoldedAxis(part, 160).folds
    assert (fold.start, fold.end) == (50 * MS, 2_050 * MS)
    assert FoldedAxis(part, 160).first == 0
    picture = drawn(part)
    assert " +2s " in text(picture)[-1]
    assert in_ink(picture, "warn!") == " +2s "


def test_a_message_on_its_way_is_no_silence_and_upkeep_is() -> None:
    talk = sent(0, 30, 0, 1), sent(330, 60, 1, 0)
    assert FoldedAxis(diagram(*talk, sent(30, 95, 1, 2), sent(125, 95, 2, 1), sent(220, 95, 1, 2)), 160).folds == []
    assert len(FoldedAxis(diagram(*talk, sent(150, 50, 1, 2, "beat")), 160).folds) == 1


@given(st.lists(st.tuples(st.integers(0, 5_000), st.integers(1, 900)), max_size=12), st.integers(10, 400))
def test_later_moments_stand_further_to_the_right(spans: list[tuple[int, int]], across: int) -> None:
    axis = FoldedAxis(diagram(*[sent(at, took, 0, 1) for at, took in spans], now=5_000), across)
    places = [axis.at(moment * 100 * MS) for moment in range(60)]
    assert places == sorted(places)
    assert axis.at(5_000 * MS) == across


def test_a_selected_message_is_lit_with_all_that_led_to_it_numbered_at_the_senders() -> None:
    picture = drawn(diagram(*TALK), selected="message 12")
    rows = {item.key: item.y for item in picture.items}
    numbers = {words: y for y, line in enumerate(picture.lines) for words, ink in line if ink == "chosen!/turned"}
    assert numbers == {"1": rows["p0"], "2": rows["p1"]}
    assert "blue~2" in {ink for line in picture.lines for _, ink in line}  # the others fade
    assert not in_ink(drawn(diagram(*TALK)), "chosen")


def test_the_newest_message_is_the_first_to_be_selected_and_every_one_can_be() -> None:
    keys = [item.key for item in drawn(diagram(*TALK)).items]
    assert keys == ["message 12", "message 13", "message 11", "p0", "p1", "p2"]


def test_a_partition_pulls_its_sides_apart_and_messages_end_at_the_gap() -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=at % 2) for at in range(4)])
    part = diagram(sent(300, 50, 0, 1, fate="cut", number=3), lanes=sides, cut=100 * MS)
    picture = drawn(part, height=20)
    rows = {item.key: item.y for item in picture.items}
    assert rows["p0"] < rows["p2"] < rows["p1"] < rows["p3"]
    hatched = [y for y, line in enumerate(text(picture)) if "╱" in line]
    assert rows["p2"] < min(hatched) and max(hatched) < rows["p1"]
    assert rows["p2"] < rows["message 3"] < min(hatched)
    assert text(picture)[rows["message 3"]].count("✕") == 1


def test_with_too_many_agents_the_rest_share_a_lane() -> None:
    many = tuple([TimeLane(at, f"p{at}", Health.UP, leads=at == 20) for at in range(40)])
    lines = text(drawn(diagram(*TALK, lanes=many), height=20, selected="p33"))
    named = [line.split("p")[1].split()[0] for line in lines[1:-1] if "p" in line]
    assert len(named) == 9 and {"0", "20", "21", "33"} <= set(named)
    assert any("⋯ 31 more" in line for line in lines)


def test_in_a_crowd_only_the_messages_of_one_agent_are_drawn() -> None:
    crowd = [sent(at // 2, 40, at % 3, (at + 1) % 3, number=at + 1) for at in range(700)]
    part = diagram(
        *crowd, lanes=(TimeLane(0, "p0", Health.UP), TimeLane(1, "p1", Health.UP, leads=True), *lanes(3)[2:])
    )
    ends = {one.number: (one.source, one.target) for one in crowd}
    for selected, agent in (("", 1), ("p2", 2)):
        picture = drawn(part, selected=selected)
        assert text(picture)[0].startswith(f" p{agent}'s")
        shown = [ends[int(item.key.split()[1])] for item in picture.items if item.key.startswith("message")]
        assert shown and all(agent in pair for pair in shown)


@given(
    st.integers(1, 30), st.integers(0, 130), st.integers(0, 32),
    st.lists(st.tuples(st.integers(0, 420), st.integers(0, 600), st.integers(0, 29), st.integers(0, 29),
                       st.sampled_from(["ask", "beat", "other"]),
                       st.sampled_from(["arrived", "moving", "lost", "cut", "dropped", "held"])), max_size=20),
    st.integers(1, 4),
)  # fmt: skip
def test_any_diagram_fits_any_size(agents: int, width: int, height: int, talk: list[Any], groups: int) -> None:
    tracks = tuple([TimeLane(at, f"agent-{at}", Health.UP, "view 1", group=at % groups) for at in range(agents)])
    marks = (TimeMark(100 * MS, 0, "✓", "good"),)
    passages = [
        Passage(at * MS, (at + took) * MS, a, b, kind, fate, n, n - 1, n)
        for n, (at, took, a, b, kind, fate) in enumerate(talk, 1)
    ]
    picture = drawn(diagram(*passages, lanes=tracks, marks=marks, cut=50 * MS), width, height, "message 3")
    assert len(picture.lines) == height
    assert all(line_cells(line) <= width for line in picture.lines)
    assert all(0 <= item.y < height and 0 <= item.x < width for item in picture.items)


@given(st.integers(2, 14), st.integers(0, 7), st.integers(5, 20))
def test_no_two_lanes_have_one_row_and_nobody_is_folded_alone(agents: int, apart: int, rows: int) -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=int(at < apart)) for at in range(agents)])
    shown, _, torn = arrange(diagram(lanes=sides), rows, "")
    assert len({one.row for one in shown}) == len(shown)
    assert all(one.rest != 1 for one in shown)
    assert torn is None or torn[0] < torn[1]


def test_a_name_stands_above_its_own_burst_or_nowhere() -> None:
    talk = [sent(200 + 20 * at, 20, 0, 1, f"kind-{at}", number=at) for at in range(9)]
    picture = drawn(diagram(*talk))
    ends, names = {item.key: item.x for item in picture.items}, text(picture)[0]
    offsets = [ends[f"message {at}"] - names.index(f"kind-{at}") for at in range(9) if f"kind-{at}" in names]
    assert len(offsets) > 3 and all(-2 <= one <= len("kind-0") for one in offsets)


def test_the_silence_up_to_now_says_its_length_in_a_narrow_picture_too() -> None:
    assert " +1.65s " in text(drawn(diagram(sent(300, 50, 0, 1), now=2_000), width=44))[-1]


def test_upkeep_in_a_long_silence_is_no_crowd() -> None:
    beats = [sent(400 + at, 10, 0, 1, "beat") for at in range(700)]
    assert "message 12" in {item.key for item in drawn(diagram(*TALK, *beats, now=2_000)).items}


def test_no_line_goes_on_into_the_gap() -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=at // 3) for at in range(6)])
    talk = [sent(9 * at, 10 + at, at % 6, 5 - at % 6, fate="cut") for at in range(36)]
    gap = [line for line in text(drawn(diagram(*talk, lanes=sides, cut=0), height=26)) if "╱" in line]
    assert set("".join(gap)) == set(" cut╱│")


def test_no_message_that_a_cut_stops_ends_on_a_lane() -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=at // 3) for at in range(6)])
    part = diagram(sent(200, 50, 0, 5, fate="cut"), sent(300, 50, 5, 0, fate="cut"), lanes=sides, cut=0)
    for height in range(10, 24):
        assert sum(line.count("✕") for line in text(drawn(part, height=height)) if "p" not in line) == 2


def test_a_lane_is_double_only_since_its_agent_leads() -> None:
    part = diagram(lanes=lanes(1, leads=True), marks=(TimeMark(300 * MS, 0, "♛"),))
    _, before, after = next(line for line in text(drawn(part)) if "p0" in line).split("♛")
    assert "⠶" not in before and "⠶⠶⠶" in after


def test_who_was_never_up_has_no_living_lane() -> None:
    [line] = [line for line in text(drawn(diagram(lanes=lanes(1, down=0), now=100))) if "p0" in line]
    assert "⠂⠂" not in line
