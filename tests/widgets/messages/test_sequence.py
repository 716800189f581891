"""The sequence diagram: its view data, lanes, rows and navigation."""

from collections.abc import Sequence
from itertools import product

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import SequenceArrow, SequenceItem, SequenceLane, SequenceMark, SequenceView
from engine.base.viewdata.passages import Fate
from engine.runtime.events import Kind
from engine.simulation import Simulation
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from engine.views.messages.sequence import ITEMS, LANES, sequence
from tests.support.app import resize
from tests.support.engine import MS, S, busy_run, puppet_run
from tests.support.views import summary
from tests.support.widgets import bench, posted, screen
from widgets.kit.text import cells, shorten
from widgets.messages.pane import MessagesPane
from widgets.messages.sequence import SequencePane
from widgets.messages.sequence_drawing import draw_header, draw_row
from widgets.messages.sequence_layout import (
    MIN_LANE_PITCH,
    SequenceLayout,
    choose_lanes,
    first_lane_column,
    max_lanes,
    message_label,
)

# View data


def send(sim: Simulation, source: int, target: int, message: object) -> None:
    sim.agent(source).ctx.send(target, message)


def arrows(view: SequenceView) -> list[SequenceArrow]:
    return [item for item in view.items if isinstance(item, SequenceArrow)]


def marks(view: SequenceView) -> list[SequenceMark]:
    return [item for item in view.items if isinstance(item, SequenceMark)]


def test_a_message_is_an_arrow_from_its_sender_to_its_receiver() -> None:
    sim = puppet_run(3)
    send(sim, 0, 2, ("vote", 7))
    in_flight = arrows(sequence(sim, 0))
    assert [(item.fate, item.index) for item in in_flight] == [("moving", 0)]
    sim.run(until=1)
    [item] = arrows(sequence(sim, 0))
    assert (item.sender, item.receiver, item.label, item.summary.text) == ("p-1", "p-3", "vote", "vote 7")
    assert item.fate == "arrived" and item.sent < item.time and item.number == in_flight[0].number


def test_a_lost_message_says_why() -> None:
    sim = puppet_run(3)
    sim.apply("crash p-2")
    send(sim, 0, 1, "hello")
    sim.apply("partition p-1,p-2 | p-3")
    send(sim, 0, 2, "hello")
    sim.run(until=1)
    outcomes = {item.receiver: (item.fate, item.reason) for item in arrows(sequence(sim, 0))}
    assert outcomes == {"p-2": ("dropped", "p-2 is down since 0.0s"), "p-3": ("cut", "blocked by a partition")}


def test_a_lane_is_down_from_the_crash_to_the_restart() -> None:
    sim = puppet_run(2)
    sim.apply("crash p-2")
    crash = sim.events
    [_, lane] = sorted(sequence(sim).lanes, key=lambda item: item.id)
    assert lane.down == ((crash, 0),) and lane.health == Health.CRASHED
    sim.apply("restart p-2")
    [_, lane] = sorted(sequence(sim).lanes, key=lambda item: item.id)
    assert lane.down == ((crash, sim.events),)


def test_starts_timers_commands_and_notes_are_marks() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tick", MS)
    sim.run(until=1)
    sim.apply("crash p-1")
    happened = [(mark.kind, mark.agent) for mark in marks(sequence(sim))]
    assert ("start", 0) in happened and ("start", 1) in happened and ("timer", 0) in happened
    assert happened[-2:] == [("command", -1), ("crash", 0)]


@pytest.mark.integration
def test_the_view_is_bounded_and_in_order() -> None:
    sim = busy_run(6)
    sim.run(events=6_000)
    view = sequence(sim, 0)
    happened = [(item.index, item.serial if isinstance(item, SequenceMark) else 0) for item in view.items if item.index]
    assert happened == sorted(happened)
    assert len(happened) == ITEMS
    assert happened[-1][0] == sim.events


def test_the_selected_agent_and_its_peers_get_lanes_first() -> None:
    sim = puppet_run(60)
    sim.run(until=1)
    for _ in range(3):
        send(sim, 40, 50, "often")
    send(sim, 55, 40, "once")
    send(sim, 2, 3, "elsewhere")
    sim.run(until=2)
    view = sequence(sim, 40)
    assert len(view.lanes) == LANES and view.agents == 60
    assert [lane.id for lane in view.lanes[:3]] == [40, 50, 55]
    assert view.chosen == (40,)


def test_a_filter_leaves_lanes_only_to_agents_with_the_text() -> None:
    sim = puppet_run(30)
    send(sim, 10, 3, "hello")
    sim.run(until=1)
    view = sequence(sim, 0, "P-1")
    names = {lane.name for lane in view.lanes}
    assert names == {"p-1", *(f"p-{number}" for number in range(10, 20))}
    assert [item.receiver for item in arrows(view)] == ["p-4"]  # from p-11, whose every message is shown
    assert sequence(sim, 0, "nobody").lanes == ()


def test_the_framer_builds_the_sequence_only_on_request() -> None:
    framer = Framer(puppet_run(2))
    assert framer.frame({"log"}).sequence is None
    view = framer.frame({"sequence"}, FrameInputs(watched=1)).sequence
    assert view is not None and view.chosen == (1,)


def test_a_held_message_waits() -> None:
    sim = puppet_run(2)
    sim.apply("freeze p-2")
    send(sim, 0, 1, "hello")
    sim.run(until=1)
    [item] = arrows(sequence(sim))
    assert (item.fate, item.reason) == ("held", "p-2 is frozen, so it is queued")
    assert {event[4] for event in sim.trace.ring if event and event[5] == "hello"} == {Kind.HELD}


# Lanes and rows


def lane(number: int, name: str = "", **more: object) -> SequenceLane:
    return SequenceLane(number, name or f"r{number}", Health.UP, **more)  # type: ignore[arg-type]


def arrow(
    index: int, source: int, target: int, *, time: int = 0, cause: int | None = None, fate: Fate = "arrived"
) -> SequenceArrow:
    return SequenceArrow(
        index=index,
        time=time or index * S,
        number=index or 99,
        source=source,
        target=target,
        sender=f"r{source}",
        receiver=f"r{target}",
        label="vote",
        summary=summary("vote", "view=0", f"seq={index}"),
        sent=(time or index * S) - 12 * MS,
        cause=cause,
        fate=fate,
        reason="lost on the link" if fate == "lost" else "",
    )


def timer(index: int, agent: int, cause: int | None = None) -> SequenceMark:
    return SequenceMark(index, 0, index * S, agent, f"r{agent}", "timer", "tick", cause)


def view(
    items: Sequence[SequenceItem], lanes: Sequence[SequenceLane] | int = 4, chosen: tuple[int, ...] = (), now: int = 0
) -> SequenceView:
    lanes = [lane(number) for number in range(lanes)] if isinstance(lanes, int) else lanes
    last = max((item.index for item in items), default=0)
    return SequenceView(tuple(lanes), tuple(items), chosen, len(lanes), last, now or last * S)


def layout_of(shown: SequenceView, width: int = 80) -> SequenceLayout:
    return SequenceLayout(shown, choose_lanes(shown, width), width)


def texts(layout: SequenceLayout, path: Sequence[int] = ()) -> list[str]:
    emphasis = layout.emphasis(path)
    return ["".join(text for text, _ in draw_row(layout, row, emphasis)).rstrip() for row in range(len(layout.rows))]


def test_arrows_connect_lanes_and_show_their_latency() -> None:
    shown = layout_of(view([arrow(1, 0, 2), arrow(2, 3, 0)]))
    first, second = texts(shown)
    assert first.index("▶") == shown.column[2] - 1 and first[shown.column[0]] == "├" and "12ms" in first
    assert second.index("◀") == shown.column[0] + 1 and second[shown.column[3]] == "┤"


def test_simultaneous_arrows_share_a_row_and_the_time_is_not_repeated() -> None:
    at = 5 * S
    shown = texts(layout_of(view([arrow(1, 0, 1, time=at), arrow(2, 2, 3, time=at), arrow(3, 0, 1, time=at)])))
    assert len(shown) == 2
    assert shown[0].count("▶") == 2 and shown[0].strip().startswith("5.000")
    assert "5.000" not in shown[1]


def test_an_effect_is_below_its_simultaneous_cause() -> None:
    at = 5 * S
    shown = texts(layout_of(view([arrow(1, 0, 1, time=at), arrow(2, 2, 3, time=at, cause=1)])))
    assert len(shown) == 2


def test_a_lost_message_ends_in_a_cross_with_the_reason() -> None:
    [row] = texts(layout_of(view([arrow(1, 0, 1, fate="lost")])))
    assert "✕" in row and "▶" not in row and "│ lost on the link" in row


def test_a_lane_is_dashed_while_its_agent_is_down() -> None:
    lanes = [lane(0), lane(1, down=((2, 4),)), lane(2)]
    layout = layout_of(view([timer(index, 0) for index in range(1, 6)], lanes))
    assert [row[layout.column[1]] for row in texts(layout)] == ["│", "╎", "╎", "│", "│"]


def test_an_agent_has_no_lane_before_it_joins() -> None:
    layout = layout_of(view([timer(index, 0) for index in range(1, 4)], [lane(0), lane(1, born=2)]))
    assert [row.ljust(80)[layout.column[1]] for row in texts(layout)] == [" ", "│", "│"]


def test_an_arrow_to_an_agent_without_a_lane_names_it() -> None:
    lanes = [lane(0), lane(1)]
    shown = texts(layout_of(view([arrow(1, 0, 9), arrow(2, 9, 0), arrow(3, 1, 9)], lanes, chosen=(0,))))
    assert len(shown) == 2  # the third does not involve the selected agent
    assert shown[0].rstrip(" │").endswith("▶ r9")
    assert "◀" in shown[1] and "r9" in shown[1]


def test_a_causal_path_is_heavy_from_its_first_lane() -> None:
    items = [timer(1, 0), arrow(2, 1, 2), arrow(3, 0, 2, cause=1), arrow(4, 2, 3, cause=3)]
    layout = layout_of(view(items))
    shown = texts(layout, path=(1, 3, 4))
    assert shown[1][layout.column[0]] == "┃"  # down the sender's lane
    assert "━" in shown[2] and "━" in shown[3] and "━" not in shown[1]
    assert shown[3][layout.column[2]] == "┣"
    assert not any(set("━┃┣") & set(row) for row in texts(layout))


def test_a_narrow_pane_gives_the_time_column_to_a_lane() -> None:
    many_lanes = replace(view([]), lanes=tuple(lane(number) for number in range(8)))
    assert [len(choose_lanes(many_lanes, width)) for width in (29, 45)] == [3, 4]


def test_as_many_lanes_as_fit_and_those_shown_stay() -> None:
    lanes = tuple(lane(number) for number in (9, 8, 7, 6, 5, 4, 3, 2, 1, 0))
    many_lanes, width = replace(view([]), lanes=lanes), 45
    assert max_lanes(width, first_lane_column(many_lanes, width)) == 4
    assert [item.id for item in choose_lanes(many_lanes, width)] == [6, 7, 8, 9]
    assert [item.id for item in choose_lanes(many_lanes, width, shown=(5, 4, 3, 0))] == [4, 5, 8, 9]


@pytest.mark.parametrize("seconds", [1, 999, 1_000, 97_110, 1_000_000])
def test_the_time_is_never_truncated(seconds: int) -> None:
    moment = seconds * S
    layout = layout_of(replace(view([replace(timer(1, 0), time=moment)]), now=moment))
    (row,) = texts(layout, path=(1,))
    assert row.split("▐")[0] == f" {seconds:,}.000".rjust(max(9, len(f"{seconds:,}.000") + 1))
    assert row[0] == " "  # the cursor's column


def test_an_agent_that_has_left_is_not_taken_for_one_that_has_crashed() -> None:
    gone = replace(view([timer(1, 0)]), lanes=(replace(lane(0), health=Health.CRASHED, gone=True),))
    line = draw_header(SequenceLayout(gone, gone.lanes, 60))
    text = "".join(words for words, _ in line)
    assert "▽" in text and "✕" not in text


def test_names_keep_the_number_that_tells_them_apart() -> None:
    assert shorten("contractor-12", 8) == "contr…12"
    assert shorten("c-12", 8) == "c-12"


def test_a_label_has_as_many_whole_fields_as_fit() -> None:
    labels = [message_label(arrow(7, 0, 1), room) for room in (17, 16, 10, 3)]
    assert labels == ["vote view=0 seq=7", "vote view=0", "vote", ""]


def test_fields_that_do_not_fit_on_an_arrow_are_drawn_beside_it() -> None:
    [row] = texts(layout_of(view([arrow(7, 0, 1)])))
    assert row.count("view=0") == row.count("seq=7") == 1


@pytest.mark.parametrize("width", [32, 36, 46, 57, 77])
@pytest.mark.parametrize("fate", ["arrived", "lost", "moving"])
def test_the_message_kind_is_never_truncated(width: int, fate: Fate) -> None:
    for source, target, kind in product(range(8), range(8), ("vote", "receipt", "append-entries")):
        item = replace(arrow(1, source, target, fate=fate), label=kind)
        shown = "".join(texts(layout_of(view([item], 8, chosen=tuple(range(8)), now=S - 6 * MS), width)))
        assert not shown or (shown.count(kind) == 1 and "…" not in shown and set(shown) & set("▶◀▹◃✕↻"))


def test_a_label_on_the_last_lane_goes_to_its_left() -> None:
    assert "election ◷" in texts(layout_of(view([replace(timer(1, 2), text="election")], 3), 36))[0]


def test_a_lost_message_ends_before_its_receivers_lane() -> None:
    layout = layout_of(view([arrow(1, 0, 3, fate="lost")]))
    assert layout.column[2] < texts(layout)[0].index("✕") < layout.column[3]


@pytest.mark.integration
@settings(max_examples=60, deadline=None)
@given(st.data())
def test_every_row_is_exactly_as_wide_as_the_pane(data: st.DataObject) -> None:
    agents = data.draw(st.integers(1, 12))
    fates = st.sampled_from(["arrived", "lost", "cut", "dropped", "held"])
    ends = st.integers(0, agents + 1)
    items: list[SequenceItem] = []
    time = 0
    for index in range(1, data.draw(st.integers(1, 20))):
        time += data.draw(st.sampled_from([0, 1, S]))
        if data.draw(st.booleans()):
            items.append(arrow(index, data.draw(ends), data.draw(ends), time=time or 1, fate=data.draw(fates)))
        else:
            items.append(SequenceMark(index, 0, time, data.draw(st.integers(-1, agents - 1)), "r", "timer", "語" * 9))
    items.append(arrow(0, data.draw(ends), data.draw(ends), time=time + S, fate="moving"))
    width = data.draw(st.integers(12, 130))
    layout = layout_of(view(items, agents, chosen=(0,), now=time + S // 2), width)
    emphasis = layout.emphasis(range(20), None)
    for row in range(len(layout.rows)):
        assert sum(cells(text) for text, _ in draw_row(layout, row, emphasis)) == width
    assert sum(cells(text) for text, _ in draw_header(layout)) == width
    assert all(
        b - a >= MIN_LANE_PITCH for a, b in zip(layout.column.values(), list(layout.column.values())[1:], strict=False)
    )


# The pane


def many(first: int, last: int) -> SequenceView:
    return view([arrow(index, index % 4, (index + 1) % 4, cause=index - 1 or None) for index in range(first, last)])


def drawn(pane: SequencePane) -> str:
    return "\n".join(screen(pane))


@pytest.mark.integration
async def test_the_diagram_follows_new_events_until_the_user_scrolls_up() -> None:
    pane = SequencePane()
    async with bench(pane) as (_, pilot):
        pane.focus()
        pane.show(many(1, 100))
        await pilot.pause()
        assert "99.000" in drawn(pane)
        pane.show(many(50, 150))
        assert "149.000" in drawn(pane)
        await pilot.press("pageup", "pageup")
        held = screen(pane)[1]
        pane.show(many(60, 160))
        assert screen(pane)[1] == held
        pane.show(many(600, 700))  # holds none of the visible items
        assert screen(pane)[1] == held
        await pilot.press("escape")
        pane.show(many(601, 701))
        assert "700.000" in drawn(pane)


@pytest.mark.integration
async def test_arrows_select_a_message_and_the_footer_describes_it() -> None:
    pane = SequencePane()
    async with bench(pane, size=(100, 24)) as (app, pilot):
        pane.focus()
        pane.show(many(1, 10))
        await pilot.pause()
        await pilot.press("up", "up", "down", "up")
        assert pane.selected_event == 8
        assert [event.index for event in posted(app, SequencePane.Selected)] == [9, 8, 9, 8]
        line = screen(pane)[-1]
        for word in ("#8", "vote", "r0 → r1", "sent 7.988s", "arrived 8.000s", "12ms", "caused by #7"):
            assert word in line
        assert "━" in drawn(pane)
        await pilot.press("escape")
        assert pane.selected_event is None
        assert "━" not in drawn(pane)


@pytest.mark.integration
async def test_a_click_selects_the_nearest_item() -> None:
    pane = SequencePane()
    async with bench(pane) as (_, pilot):
        pane.show(view([arrow(1, 0, 1, time=S), arrow(2, 2, 3, time=S)]))
        await pilot.pause()
        await pilot.click(SequencePane, offset=(pane._diagram.column[3], 1))
        assert pane.selected_event == 2


@pytest.mark.integration
async def test_a_path_stays_heavy_until_escape() -> None:
    pane = SequencePane()
    async with bench(pane) as (_, pilot):
        pane.focus()
        pane.show(many(1, 10))
        await pilot.pause()
        pane.causal_path = (4, 5)
        assert drawn(pane).count("▶") and "━" in drawn(pane)
        pane.show(many(1, 12))
        assert "━" in drawn(pane)
        await pilot.press("escape")
        assert "━" not in drawn(pane)


@pytest.mark.integration
async def test_the_pane_says_how_many_agents_have_a_lane() -> None:
    pane = MessagesPane()
    async with bench(pane, size=(50, 20)) as (_, pilot):
        pane.show_sequence(view([arrow(1, 0, 1)], 12))
        pane.view_name = "sequence"
        await pilot.pause()
        lanes = len(pane.sequence.render_line(0).text.split()) - 1  # the first column is the time
        assert pane.corner == f"{lanes} of 12 agents"
        assert 1 < lanes < 12
        await resize(pilot, 140, 20)
        assert pane.corner == ""


async def test_home_and_end_are_left_to_the_timeline() -> None:
    keys = {key for binding in SequencePane.BINDINGS for key in binding.key.split(",")}  # type: ignore[union-attr]
    assert not keys & {"home", "end"}
    assert not {"home", "end"} & set(SequencePane()._bindings.key_to_bindings)


@pytest.mark.parametrize(("only", "words"), [("x", 'No agents match "x".'), ("", "No events yet.")])
async def test_an_empty_diagram_says_why(only: str, words: str) -> None:
    pane = SequencePane()
    async with bench(pane):
        pane.show(SequenceView((), (), (), 0, 0, 0, only))
        assert words in drawn(pane)
