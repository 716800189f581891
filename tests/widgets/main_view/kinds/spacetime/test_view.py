"""The sequence diagram of the main view: lanes, labelled arrows, faults, traces and size limits."""

import re
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from app.base.reports.glyphs import to_ascii
from engine.base.tone import Health
from engine.base.viewdata.main_view import Convergence, MessageKind, SpaceTime, TimeLane, TimeMark, Words
from engine.base.viewdata.passages import Fate, Passage
from engine.views.framing import Framer
from scenarios.launch import launch
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.kinds.spacetime import view as spacetime
from widgets.main_view.kinds.spacetime.lanes import arrange
from widgets.main_view.layout import compose

MS = 1_000
KINDS = (MessageKind("ask", "◇", "violet"), MessageKind("tell", "○", "blue"), MessageKind("beat", "·", "dim", True))


def lanes(count: int, **fields: Any) -> tuple[TimeLane, ...]:
    return tuple([TimeLane(at, f"p{at}", Health.UP, **fields) for at in range(count)])


def sent(
    time: int, latency: int, source: int, target: int, kind: str = "ask", fate: Fate = "arrived", **fields: int
) -> Passage:
    return Passage(time * MS, (time + latency) * MS, source, target, kind, fate, **fields)


def diagram(*passages: Passage, now: int = 400, **fields: Any) -> SpaceTime:
    defaults: dict[str, Any] = {"lanes": lanes(3), "marks": (), "kinds": KINDS, "now": now * MS, "window": 400 * MS}
    return SpaceTime("Sequence diagram", passages=passages, **(defaults | fields))


def drawn(part: SpaceTime, width: int = 90, height: int = 14, selected: str = "") -> Picture:
    return spacetime.draw(part, width, height, Viewport(selected=selected))


def in_ink(picture: Picture, ink: str) -> str:
    return "".join(piece for line in picture.lines for piece, name in line if name.startswith(ink))


MESSAGES = (
    sent(300, 50, 0, 1, index=5, number=11),
    sent(350, 40, 1, 2, "tell", index=8, cause=5, number=12),
    sent(350, 30, 1, 0, "tell", index=7, cause=5, number=13),
)


def test_a_message_and_a_broadcast_are_labelled_arrows() -> None:
    assert [line[:24] for line in text_lines(drawn(diagram(*MESSAGES), height=8))[1:]] == [
        "     ask tell",
        "  p0 ●╮┈┈┈╭▶┈┈┈┈┈┈┈┈┈┈┈┈",
        "      │   │",
        "  p1 ┈╰▶┈●┤┈┈┈┈┈┈┈┈┈┈┈┈┈",
        "          │",
        "  p2 ┈┈┈┈┈╰▶┈┈┈┈┈┈┈┈┈┈┈┈",
        "time ┴0.300s────────────",
    ]


def test_the_diagram_has_a_title_a_legend_and_the_current_time() -> None:
    lines = text_lines(drawn(diagram(*MESSAGES, marks=(TimeMark(390 * MS, 2, "✓", "good", "executed"),)), height=6))
    assert lines[0].startswith("Sequence diagram ")
    assert lines[0].endswith("  ✓ executed  ● sent  ▶ delivered  ▷ in flight")
    assert re.search("╰▶✓", lines[4])
    assert lines[5].endswith("now 0.40s")


@pytest.mark.parametrize("width", [56, 76])
def test_the_legend_is_whole_in_a_narrow_diagram_and_has_only_the_symbols_in_view(width: int) -> None:
    tracks = (TimeLane(0, "p0", Health.UP, leads=True), *lanes(3)[1:])
    part = diagram(*MESSAGES, sent(360, 20, 2, 0, fate="lost", number=14), lanes=tracks, leader_title="primary")
    legend = text_lines(drawn(part, width))[0]
    assert legend.endswith("✕ dropped  ♛ primary  ● sent  ▶ delivered  ▷ in flight")
    assert legend.startswith("Sequence diagram") == (width == 76)


def test_an_overtaken_message_runs_along_the_lane_to_its_arrival() -> None:
    slow, fast = sent(300, 90, 0, 2, index=6, number=1), sent(310, 20, 1, 2, "tell", index=5, number=2)
    assert text_lines(drawn(diagram(fast, slow), height=6))[4].startswith("  p2 ┈╰───╰▶▶┈")


def test_replies_join_in_one_arrow_whose_second_head_says_that_one_is_in_flight() -> None:
    replies = sent(300, 50, 1, 0, index=3, number=1), sent(310, 150, 2, 0, fate="moving", number=2)
    assert [line[5:9] for line in text_lines(drawn(diagram(*replies), height=6))[2:5]] == ["┈╭▶▷", "●┤┈┈", "●╯┈┈"]


def test_a_long_silence_shows_its_length_despite_background_traffic() -> None:
    beats = [sent(100 + 10 * at, 5, 0, 1, "beat") for at in range(100)]
    part = diagram(sent(0, 50, 0, 1), *beats, sent(2_050, 50, 1, 0), now=2_100)
    assert text_lines(drawn(part))[1].split() == ["ask", "2s", "later", "ask"]
    assert set(text_lines(drawn(diagram(*beats)))[1].split()) == {"beat"}


@pytest.mark.integration
def test_the_diagram_scrolls_in_jumps_and_always_shows_the_newest_message() -> None:
    messages = [sent(20 * at, 10, at % 2, 1 - at % 2, number=at, index=at) for at in range(1, 120)]
    firsts = []
    for count in range(30, 120):
        keys = [item.key for item in drawn(diagram(*messages[:count])).items if item.key.startswith("message")]
        assert keys[0] == f"message {messages[:count][-1].number}" and len(keys) >= 14
        firsts.append(keys[-1])
    assert len(set(firsts)) < len(firsts) / 3


def test_a_selected_message_is_highlighted_and_its_causes_are_numbered() -> None:
    picture = drawn(diagram(*MESSAGES), selected="message 12")
    rows = {item.key: item.y for item in picture.items}
    numbers = {piece: y for y, line in enumerate(picture.lines) for piece, ink in line if ink == "chosen!/reverse"}
    assert numbers == {"1": rows["p0"], "2": rows["p1"]}
    assert "blue~3" in {ink for line in picture.lines for _, ink in line}  # the others fade
    assert not in_ink(drawn(diagram(*MESSAGES)), "chosen")


def test_the_newest_message_is_the_first_to_be_selected_and_every_one_can_be() -> None:
    keys = [item.key for item in drawn(diagram(*MESSAGES)).items]
    assert keys == ["message 12", "message 13", "message 11", "p0", "p1", "p2"]


def test_a_partition_separates_its_sides_and_messages_end_at_the_gap() -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=at % 2) for at in range(4)])
    part = diagram(sent(300, 50, 0, 1, fate="cut", number=3), lanes=sides, cut=100 * MS)
    picture = drawn(part, height=20)
    rows = {item.key: item.y for item in picture.items}
    assert rows["p0"] < rows["p2"] < rows["p1"] < rows["p3"]
    [hatched] = [y for y, line in enumerate(text_lines(picture)) if "╱ ╱" in line]
    assert rows["p2"] < hatched == rows["message 3"] < rows["p1"]
    assert re.fullmatch(" +╱╰✕[╱ ]+partition", text_lines(picture)[hatched])


def test_a_crash_is_labelled_and_breaks_the_lane_until_the_restart() -> None:
    tracks = (TimeLane(0, "p0", Health.UP), TimeLane(1, "p1", Health.UP, outages=((100 * MS, 200 * MS),)))
    marks = TimeMark(100 * MS, 1, "✕", "bad", "crash"), TimeMark(200 * MS, 1, "↻", "good", "restart")
    messages = sent(10, 20, 0, 1), sent(150, 20, 0, 1, fate="dropped"), sent(250, 20, 0, 1)
    lines = text_lines(drawn(diagram(*messages, lanes=tracks, marks=marks), height=5))
    assert lines[1].split() == ["ask", "crash", "ask", "restart", "ask"]
    assert re.fullmatch("  p1 ┈╰▶┈✕ ╌+╰✕ ╌↻┈+╰▶┈+", lines[3])


def test_with_too_many_agents_the_rest_share_a_lane() -> None:
    count = tuple([TimeLane(at, f"p{at}", Health.UP, leads=at == 20) for at in range(40)])
    lines = text_lines(drawn(diagram(*MESSAGES, lanes=count), height=13, selected="p33"))
    named = [line.split("p")[1].split()[0] for line in lines[2:-1] if "p" in line]
    assert len(named) == 9 and {"0", "20", "21", "33"} <= set(named)
    assert any("⋯ 31 more" in line for line in lines)


@pytest.mark.integration
@given(
    st.integers(1, 30),
    st.integers(0, 130),
    st.integers(0, 32),
    st.lists(
        st.tuples(
            st.integers(0, 420),
            st.integers(0, 600),
            st.integers(0, 29),
            st.integers(0, 29),
            st.sampled_from(["ask", "beat", "other"]),
            st.sampled_from(["arrived", "moving", "lost", "cut", "dropped", "held"]),
        ),
        max_size=20,
    ),
    st.integers(1, 4),
)
def test_any_diagram_fits_any_size(agents: int, width: int, height: int, messages: list[Any], groups: int) -> None:
    tracks = tuple([TimeLane(at, f"agent-{at}", Health.UP, "view 1", group=at % groups) for at in range(agents)])
    marks = (TimeMark(100 * MS, 0, "✓", "good"),)
    passages = [
        Passage(at * MS, (at + latency) * MS, a, b, kind, fate, n, n - 1, n)
        for n, (at, latency, a, b, kind, fate) in enumerate(messages, 1)
    ]
    picture = drawn(diagram(*passages, lanes=tracks, marks=marks, cut=50 * MS), width, height, "message 3")
    assert len(picture.lines) == height
    assert all(line_cells(line) <= width for line in picture.lines)
    assert all(0 <= item.y < height and 0 <= item.x < width for item in picture.items)


@pytest.mark.integration
@given(st.integers(2, 14), st.integers(0, 7), st.integers(5, 20))
def test_lanes_have_distinct_rows_and_a_shared_lane_has_several_agents(agents: int, split: int, rows: int) -> None:
    sides = tuple([TimeLane(at, f"p{at}", Health.UP, group=int(at < split)) for at in range(agents)])
    shown, _, gap = arrange(diagram(lanes=sides), rows, "")
    assert len({entry.row for entry in shown}) == len(shown)
    assert all(entry.merged_count != 1 for entry in shown)
    assert gap not in {entry.row for entry in shown}
    assert shown[-1].row < rows


def test_every_label_is_above_its_own_arrow() -> None:
    messages = [sent(200 + 20 * at, 20, 0, 1, f"kind-{at}", number=at) for at in range(9)]
    picture = drawn(diagram(*messages))
    heads, labels = {item.key: item.x for item in picture.items}, text_lines(picture)[1]
    assert [heads[f"message {at}"] - labels.index(f"kind-{at}") for at in range(9)] == [2] * 9


def test_an_agent_that_was_never_up_has_a_dashed_lane() -> None:
    [line] = [line for line in text_lines(drawn(diagram(lanes=lanes(1, down=0), now=100))) if "p0" in line]
    assert "╌╌" in line and "┈" not in line


@pytest.mark.parametrize("scenario", ["pbft", "raft", "paxos", "generals", "voting"])
def test_the_diagrams_of_the_scenarios_are_labelled_box_drawings(scenario: str) -> None:
    sim = launch(scenario, {}, 7, record=True)
    sim.run(until=sim.scenario.preview_at)
    parts = Framer(sim).main_view().zoomed().parts
    [part] = [entry for entry in parts if isinstance(entry, SpaceTime)]
    assert "● sent" in "".join(text_lines(compose(parts, 118, 19)))
    lines = text_lines(drawn(part, 116, 10))
    assert not re.search("[⠁-⣿]", "".join(lines))
    assert set(lines[1].split()) & {entry.label for entry in part.passages}
    assert re.search("[╭╰├][▶▷]", "".join(lines))
    assert re.search(r"\+>", to_ascii("".join(lines)))


def lane_names(picture: Picture) -> list[str]:
    """Return the name of each lane of the diagram in a main view."""
    return [line.partition("┈")[0].strip(" ●╭╮╯╰├┤│▶▷") for line in text_lines(picture) if "┈" in line]


@pytest.mark.parametrize("count", [2, 3, 4, 9])
@pytest.mark.parametrize(
    "primary", [Convergence("replicas", (), (), ()), Words("text " * 20, ())], ids=["below", "stacked"]
)
def test_a_diagram_below_another_part_has_enough_lanes_or_is_left_out(primary: Any, count: int) -> None:
    part = replace(diagram(), lanes=lanes(count), agents=count)
    shown = {len(lane_names(compose((primary, part), 60, height))) for height in range(8, 30)}
    assert min(shown - {0}) >= min(count, 4)


def test_a_diagram_counts_the_lines_that_the_part_above_leaves_unused() -> None:
    part = replace(diagram(), lanes=lanes(4), agents=4)
    assert len(lane_names(compose((Convergence("replicas", (), (), ()), part), 60, 15))) == 4
