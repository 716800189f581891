"""The timeline: its drawing at any width, and the requests that it posts for the mouse and the keys."""

import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from textual.app import ComposeResult
from textual.events import MouseScrollDown, MouseScrollUp
from textual.message import Message
from textual.pilot import Pilot
from textual.widgets import Static

from engine.base.tone import Tone
from engine.base.viewdata.panes import BranchView, KeyEvent, TimelineView
from tests.support.app import resize
from tests.support.paths import ROOT
from tests.support.widgets import DefaultKeysApp
from widgets.kit.glyphs import POSITION
from widgets.kit.text import line_cells
from widgets.timeline.branch_layout import branch_rows
from widgets.timeline.drawing import TimelineRenderer, key_event_at
from widgets.timeline.marks import RANKS, KeyEventIndex, TimeScale, rank, single_cell
from widgets.timeline.timeline import Timeline

KEY_OF = DefaultKeysApp().key_of
SECOND = 1_000_000
WIDTHS = (60, 80, 120, 200)


def at(seconds: float) -> int:
    return round(seconds * SECOND)


def mark(index: int, seconds: float, glyph: str, kind: str, tone: Tone = "plain") -> KeyEvent:
    return KeyEvent(index, at(seconds), kind, glyph, f"{kind} at {seconds:g}", tone)


FIRST_BRANCH = BranchView(
    1, 0, 0, at(184.2), ((at(31), "partition m-1 | m-2"), (at(80), "crash m-3")),
    (
        mark(10, 31, "✂", "partition", "warn"), mark(200, 80, "✕", "crash", "bad"),
        mark(300, 110, "⑂", "fork", "warn"), mark(400, 150, "⑂", "fork", "warn"),
    ),
)  # fmt: skip
SECOND_BRANCH = BranchView(
    2, 1, at(60), at(120), ((at(60), "crash m-4"), (at(100), "heal")),
    (mark(150, 60, "✕", "crash", "bad"), mark(170, 100, "○", "heal", "good")),
)  # fmt: skip
THIRD_BRANCH = BranchView(3, 2, at(80), at(160), ((at(80), "loss 20%"),), (mark(160, 80, "≈", "link", "accent"),))
FOURTH_BRANCH = BranchView(4, 1, at(20), at(30), (), ())
ALONE = TimelineView(at(184.2), 1, (FIRST_BRANCH,))
TREE = TimelineView(at(140), 3, (FIRST_BRANCH, SECOND_BRANCH, THIRD_BRANCH, FOURTH_BRANCH))


def drawn(view: TimelineView, width: int, max_rows: int = 4, **options: Any) -> list[str]:
    return [
        "".join(text for text, _ in line).rstrip()
        for line in TimelineRenderer(KEY_OF).compose(view, width, max_rows, **options).lines
    ]


# Drawing


def test_a_run_without_branches_takes_one_line() -> None:
    assert [drawn(ALONE, width) for width in WIDTHS] == [
        [" ├━━━━!━━━━━━!━━━━!━━━━!━━━━▌┤ 184.2s"],
        [" ├━━━━━━━!━━━━━━━━━!━━━━━━!━━━━━━━━!━━━━━━▌┤ 184.2s"],
        [" ├━━━━━━━━━━!━━━━━━━━━━━━━━━━!━━━━━━━━━!━━━━━━━━━━━━!━━━━━━━━━━━▌┤ 184.2s"],
        [
            " ├━━━━━━━━━━━━━━━━━━!━━━━━━━━━━━━━━━━━━━━━━━━━━━!━━━━━━━━━━━━━━━━!━━━━━━━━━━━━━━━━━━━━━━!"
            "━━━━━━━━━━━━━━━━━━━▌┤ 184.2s"
        ],
    ]


def test_key_events_have_their_own_glyphs_only_with_the_focus() -> None:
    assert drawn(ALONE, 60, focused=True)[0].startswith(" ├━━━━✂━━━━━━✕━━━━⑂━━━━⑂━━━━▌┤ 184.2s")


def test_the_future_is_a_light_line_and_the_end_time_is_shown() -> None:
    assert drawn(replace(ALONE, now=at(92.1)), 60) == [" ├━━━━!━━━━━━!━▌──!────!─────┤ 92.1s of 184.2s"]
    assert drawn(replace(ALONE, now=0), 60)[0].startswith(" ├▌───!──────!────!────!─────┤ 0.0s of 184.2s")


def test_branches_connect_to_their_parent_at_the_fork() -> None:
    assert drawn(TREE, 61) == [
        "  1 ├━━┯━!━━┯━─!───!─────!────┤ 140.0s of 160.0s      3 of 4",
        "  2    │    ╰!┯━──┿───┤         from 60.0s: crash m-4, heal",
        " ▸3    │      ╰┿ loss 2▌%──┤    from 80.0s: loss 20%",
        "  4    ╰──┤                     from 20.0s",
    ]
    assert drawn(TREE, 121) == [
        "  1 ├━━━━━━┯━━━!━━━━━━━━┯━─────!─────────!────────────!───────────┤ 140.0s of 160.0s"
        "                       branch 3 of 4",
        "  2        │            ╰!━━━━┯━──────┿ heal─┤                      from 60.0s: crash m-4, heal",
        " ▸3        │                  ╰┿ loss 20%━━━━━━━━━━▌──────┤         from 80.0s: loss 20%",
        "  4        ╰────┤                                                   from 20.0s",
    ]


def test_commands_are_written_where_there_is_room_between_the_glyphs() -> None:
    pair = replace(TREE, current=2, now=at(70), branches=TREE.branches[:2])
    assert [line.split("┤")[0] for line in drawn(pair, 201)] == [
        "  1 ├━━━━━━━━━━━━━━━━━━!━━━━━━━━━━━━━━┯━──────────! crash m-3──────!──────────────────────!"
        "───────────────────",
        " ▸2                                   ╰! cras▌ m-4───────────┿ heal───────",
    ]
    assert drawn(pair, 61)[1] == " ▸2         ╰!▌───┿───┤         from 60.0s: crash m-4, heal"


def test_a_command_that_left_no_key_event_has_a_glyph_of_its_own() -> None:
    view = replace(TREE, branches=(FIRST_BRANCH, replace(SECOND_BRANCH, key_events=())), current=1, now=at(184.2))
    assert "╰› crash m-4" in drawn(view, 200)[1]


def test_a_drawing_leaves_no_garbage_that_holds_the_key_events() -> None:
    """A long run has a new tuple of thousands in each frame, and the application rarely collects garbage."""
    references = sys.getrefcount(FIRST_BRANCH)
    drawn(TREE, 80)
    assert sys.getrefcount(FIRST_BRANCH) <= references


def test_the_current_branch_its_ancestors_and_the_newest_get_rows_first() -> None:
    assert [row.number for row in branch_rows(TREE, 4)] == [1, 2, 3, 4]
    assert [row.number for row in branch_rows(TREE, 3)] == [1, 2, 3]
    assert [row.number for row in branch_rows(replace(TREE, current=1, now=0), 3)] == [1, 3, 4]
    assert [row.number for row in branch_rows(replace(TREE, current=4, now=0), 1)] == [4]
    assert drawn(TREE, 120, 3)[2].endswith("… 1 more")
    assert drawn(TREE, 120, 1)[0].endswith("branch 3 of 4  … 3 more")


def test_a_branch_with_a_hidden_parent_shows_their_shared_history() -> None:
    assert drawn(TREE, 61, 1)[0].startswith(" ▸3 ├━━━━━!━━━!━━┿ loss 20▌───┤ 140.0s of 160.0s")
    picture = TimelineRenderer(KEY_OF).compose(TREE, 60, 1)
    assert [mark.index for _, mark in sorted(picture.bars[0].marks.items())] == [10, 150, 160]


def test_before_the_fork_the_position_is_on_the_parent() -> None:
    lines = drawn(replace(TREE, now=at(40)), 60)
    assert [POSITION in line for line in lines] == [True, False, False, False]
    assert [line[1] for line in lines] == [" ", " ", "▸", " "]


def test_the_most_important_key_event_of_a_column_is_drawn() -> None:
    kinds: tuple[Tone, ...] = ("plain", "good", "accent", "warn", "bad")
    crowd = tuple(mark(i, 50 + i / 1000, str(i), kind, kind) for i, kind in enumerate(kinds * 2))
    for count in (10, 8, 6, 5):
        view = TimelineView(at(100), 1, (BranchView(1, 0, 0, at(100), (), crowd[:count]),))
        best = max(crowd[:count], key=lambda item: (-rank(item.tone), item.index))
        assert list(TimelineRenderer(KEY_OF).compose(view, 80, 1).bars[0].marks.values()) == [best]


def test_the_focused_timeline_shows_key_hints() -> None:
    wide, usual = drawn(ALONE, 240, focused=True)[0], drawn(TREE, 120, focused=True)[0]
    assert wide.endswith("←→ move in time · [ ] key events · ↑↓ branches · n new branch · d compare · esc")
    assert usual.endswith("←→ time · [ ] events       3 of 4")
    assert "crash" not in wide


def test_control_and_wide_characters_are_replaced() -> None:
    hostile = BranchView(
        2, 1, at(60), at(120), ((at(60), "say \x1b[31m日本\n"),), (KeyEvent(1, at(90), "a\nb", "日", "\x1b", "bad"),)
    )
    for line in drawn(TimelineView(at(100), 2, (FIRST_BRANCH, hostile)), 120):
        assert line.isprintable()
        assert "日" not in line.split("from")[0]


def test_a_run_that_has_not_started() -> None:
    assert drawn(TimelineView(0, 1, (BranchView(1, 0, 0, 0, (), ()),)), 60) == [" ├▌┤                           0.0s"]
    assert drawn(TimelineView(0, 0, ()), 60) == [""]


# Properties

GLYPHS = st.sampled_from(["✕", "✂", "⑂", "○", "x", "", "日", "\x1b", "🎉", "ab"])
TEXTS = st.sampled_from(["crash m-3", "heal", "partition 50% | 50%", "日本", "\x1b[0m", ""]) | st.text(max_size=30)


@st.composite
def key_events(draw: st.DrawFn, start: int, end: int) -> tuple[KeyEvent, ...]:
    times = sorted(draw(st.lists(st.integers(start, end), max_size=40)))
    return tuple(
        KeyEvent(i, time, draw(TEXTS), draw(GLYPHS), "", draw(st.sampled_from(RANKS))) for i, time in enumerate(times)
    )


@st.composite
def timelines(draw: st.DrawFn) -> TimelineView:
    branches: list[BranchView] = []
    for number in range(1, draw(st.integers(1, 7)) + 1):
        parent = draw(st.sampled_from(branches)) if branches else None
        start = draw(st.integers(parent.start, parent.end)) if parent else 0
        end = start + draw(st.sampled_from([0, 1, 7]) | st.integers(0, 10**9))
        commands = tuple((time, draw(TEXTS)) for time in sorted(draw(st.lists(st.integers(start, end), max_size=4))))
        branches.append(
            BranchView(number, parent.number if parent else 0, start, end, commands, draw(key_events(start, end)))
        )
    current = draw(st.sampled_from(branches))
    return TimelineView(draw(st.integers(0, current.end)), current.number, tuple(branches))


@pytest.mark.integration
@settings(deadline=None)
@given(timelines(), st.integers(20, 220), st.integers(1, 5), st.booleans())
def test_any_timeline_fits_any_width(view: TimelineView, width: int, max_rows: int, focused: bool) -> None:
    picture = TimelineRenderer(KEY_OF).compose(view, width, max_rows, focused=focused)
    assert len(picture.lines) == len(picture.bars) == min(max_rows, len(view.branches))
    assert [line_cells(line) for line in picture.lines] == [width] * len(picture.lines)
    assert view.current in [bar.row.number for bar in picture.bars]
    texts = ["".join(text for text, _ in line) for line in picture.lines]
    bars = [text[: picture.left + picture.scale.width] for text in texts]
    assert sum(bar.count(POSITION) for bar in bars) == 1
    here = next(bar for bar in bars if POSITION in bar).index(POSITION)
    assert here - picture.left == picture.scale.column(view.now)
    for y, bar in enumerate(picture.bars):
        for column, mark in bar.marks.items():
            plain = "!" if mark.tone in ("bad", "warn") else "┿"
            assert bars[y][picture.left + column] in (single_cell(mark.glyph) if focused else plain, POSITION)
            assert key_event_at(picture, y, column) is mark


@pytest.mark.integration
@given(key_events(0, 1000), st.integers(1, 60), st.integers(0, 1000), st.integers(0, 1000))
def test_each_column_shows_the_most_important_of_its_key_events(
    marks: tuple[KeyEvent, ...], width: int, start: int, end: int
) -> None:
    scale = TimeScale(width, 1000)
    expected: dict[int, KeyEvent] = {}
    for item in marks:
        column = scale.column(item.time)
        if start <= item.time <= end and (column not in expected or rank(item.tone) <= rank(expected[column].tone)):
            expected[column] = item
    assert KeyEventIndex(marks).by_column(scale, start, end) == expected


@pytest.mark.integration
@given(st.integers(2, 300), st.integers(1, 10**12), st.data())
def test_columns_and_times_round_trip(width: int, span: int, data: st.DataObject) -> None:
    scale = TimeScale(width, span)
    column = data.draw(st.integers(0, width - 1))
    time = data.draw(st.integers(0, span))
    if span >= width:
        assert scale.column(scale.time(column)) == column
    assert (scale.column(0), scale.column(span)) == (0, width - 1)
    assert (time >= scale.first_time(column)) == (scale.column(time) >= column)


@pytest.mark.integration
@settings(deadline=None)
@given(timelines(), timelines(), st.integers(20, 120))
def test_the_cache_does_not_affect_the_result(earlier: TimelineView, later: TimelineView, width: int) -> None:
    renderer = TimelineRenderer(KEY_OF)
    renderer.compose(earlier, width, 4)
    assert renderer.compose(later, width, 4) == TimelineRenderer(KEY_OF).compose(later, width, 4)


# Mouse and keys


REQUEST_FIELDS: dict[type[Message], tuple[str, ...]] = {
    Timeline.SeekRequested: ("branch", "moment", "index"),
    Timeline.StepRequested: ("by",),
    Timeline.BranchSelected: ("branch",),
}


class Host(DefaultKeysApp):
    CSS_PATH = ROOT / "styles" / "panes.tcss"
    ENABLE_COMMAND_PALETTE = False
    AUTO_FOCUS = None

    def __init__(self, view: TimelineView) -> None:
        super().__init__()
        self.timeline = Timeline()
        self.timeline.show(view)
        self.messages: list[Message] = []

    def compose(self) -> ComposeResult:
        yield Static("above")
        yield self.timeline

    def on_timeline_seek_requested(self, event: Message) -> None:
        self.messages.append(event)

    on_timeline_step_requested = on_timeline_branch_selected = on_timeline_dismissed = on_timeline_seek_requested

    @property
    def requests(self) -> list[tuple[Any, ...]]:
        """The requests since the last access, as tuples."""
        requests = [
            (type(item).__name__, *[getattr(item, name) for name in REQUEST_FIELDS.get(type(item), ())])
            for item in self.messages
        ]
        self.messages.clear()
        return requests


@asynccontextmanager
async def host(view: TimelineView, width: int = 120) -> AsyncIterator[tuple[Host, Pilot[None]]]:
    app = Host(view)
    async with app.run_test(size=(width, 24)) as pilot:
        await pilot.pause()
        yield app, pilot


def lines(app: Host) -> list[str]:
    return [app.timeline.render_line(y).text.rstrip() for y in range(app.timeline.size.height)]


@pytest.mark.integration
async def test_the_widget_takes_one_line_per_branch() -> None:
    async with host(ALONE) as (app, pilot):
        assert lines(app) == drawn(ALONE, 120)
        app.timeline.show(TREE)
        await pilot.pause()
        assert lines(app) == drawn(TREE, 120)
        app.timeline.max_rows = 2
        await pilot.pause()
        assert lines(app) == drawn(TREE, 120, 2)
        await resize(pilot, 60, 24)
        assert lines(app) == drawn(TREE, 60, 2)


@pytest.mark.integration(everywhere=True)
async def test_only_changed_lines_are_repainted(monkeypatch: pytest.MonkeyPatch) -> None:
    async with host(TREE) as (app, _):
        lines(app)
        asked: list[list[int]] = []
        monkeypatch.setattr(app.timeline, "refresh_lines", lambda dirty: asked.append(list(dirty)))
        app.timeline.show(replace(TREE, now=at(150)))
        app.timeline.show(replace(TREE, now=at(150)))
        assert asked == [[0, 2]]
        assert lines(app) == drawn(replace(TREE, now=at(150)), 120)


@pytest.mark.integration
async def test_a_click_on_the_bar_seeks_to_that_time_or_key_event() -> None:
    async with host(ALONE) as (app, pilot):
        line = lines(app)[0]
        await pilot.click(Timeline, offset=(line.index("!━━━━━━━━━!"), 0))
        assert app.requests == [("SeekRequested", 1, at(80), 200)]
        await pilot.click(Timeline, offset=(2, 0))
        assert app.requests == [("SeekRequested", 1, 0, None)]
        await pilot.click(Timeline, offset=(line.index("┤"), 0))
        assert app.requests == [("SeekRequested", 1, at(184.2), None)]
        await pilot.click(Timeline, offset=(line.index("s") + 4, 0))
        assert app.requests == []


@pytest.mark.integration
async def test_a_press_stays_within_the_bar_of_its_branch() -> None:
    async with host(TREE) as (app, pilot):
        await pilot.click(Timeline, offset=(5, 3))
        assert app.requests == [("SeekRequested", 4, at(20), None)]
        await pilot.click(Timeline, offset=(50, 3))
        assert app.requests == [("SeekRequested", 4, at(30), None)]
        await pilot.click(Timeline, offset=(1, 3))
        assert app.requests == [("BranchSelected", 4)]


@pytest.mark.integration
async def test_dragging_seeks_once_per_column() -> None:
    async with host(ALONE) as (app, pilot):
        scale = TimeScale(63, at(184.2))
        await pilot.mouse_down(Timeline, offset=(4, 0))
        await pilot.hover(Timeline, offset=(4, 0))
        await pilot.hover(Timeline, offset=(6, 0))
        await pilot.hover(app.query_one(Static), offset=(8, 0))
        await pilot.mouse_up(Timeline, offset=(8, 0))
        await pilot.hover(Timeline, offset=(12, 0))
        asked = [time for _, _, time, _ in app.requests]
        assert asked == [scale.time(2), scale.time(4), scale.time(6)]


@pytest.mark.integration
async def test_the_wheel_steps_through_the_key_events() -> None:
    async with host(ALONE) as (app, pilot):
        for kind in (MouseScrollUp, MouseScrollDown):
            app.timeline.post_message(kind(app.timeline, 5, 0, 0, 0, 0, False, False, False))
        await pilot.pause()
        assert app.requests == [("StepRequested", -1), ("StepRequested", 1)]


@pytest.mark.integration
async def test_the_tooltip_describes_the_cell_under_the_pointer() -> None:
    async with host(TREE) as (app, pilot):
        await pilot.hover(Timeline, offset=(lines(app)[0].index("─!") + 1, 0))
        assert str(app.timeline.tooltip) == "80.0s  crash at 80"
        await pilot.hover(Timeline, offset=(4, 0))
        assert str(app.timeline.tooltip) == "at 0.0s"
        await pilot.hover(Timeline, offset=(1, 1))
        assert str(app.timeline.tooltip) == "Switch to branch 2"
        await pilot.hover(Timeline, offset=(100, 1))
        assert app.timeline.tooltip is None


@pytest.mark.integration
async def test_arrows_seek_and_switch_branches() -> None:
    async with host(replace(TREE, current=2, now=at(100))) as (app, pilot):
        app.timeline.focus()
        await pilot.pause()
        assert "←→ time" in lines(app)[0]
        step = TimeScale(60, at(184.2)).step
        await pilot.press("left", "right", "shift+left")
        assert [time for *_, time, _ in app.requests] == [at(100) - step, at(100) + step, at(100) - 10 * step]
        await pilot.press("shift+right", "up", "down", "escape")
        assert app.requests == [
            ("SeekRequested", 2, at(120), None),
            ("BranchSelected", 1),
            ("BranchSelected", 3),
            ("Dismissed",),
        ]
        app.timeline.blur()
        await pilot.pause()
        assert "←→ time" not in lines(app)[0]


@pytest.mark.integration
async def test_arrows_do_nothing_at_the_ends() -> None:
    async with host(ALONE) as (app, pilot):
        app.timeline.focus()
        await pilot.press("right", "up", "down")
        assert app.requests == []
        app.timeline.show(replace(ALONE, now=0))
        await pilot.press("left")
        assert app.requests == []
