"""The positions of the live screen's panes for each preset and terminal size, and moving their borders."""

from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from textual.geometry import Region, Size

from app.ui.screens.live.layout.layout_presets import (
    AGENTS,
    EVENTS,
    MAIN_VIEW,
    MESSAGES,
    METRICS,
    PRESETS,
    RowNeeds,
    SizeClass,
    division_for,
    frame_rows,
    pane_numbers,
    path_to_pane,
    size_class,
    widen_messages,
)
from app.ui.screens.live.layout.pane_geometry import (
    MIN_MAIN_VIEW_SIZE,
    MIN_PANE_SIZE,
    Border,
    divide,
    lay_out,
    lengths_after_move,
)

ALL = {AGENTS, MESSAGES, MAIN_VIEW, METRICS, EVENTS}
CLASSES: tuple[SizeClass, ...] = ("small", "medium", "broad", "large")


AREAS = {"small": Size(80, 20), "medium": Size(120, 36), "broad": Size(200, 36), "large": Size(200, 56)}


def planned(preset, size, *, current=MAIN_VIEW, substitute=MAIN_VIEW, area=None, needs=None):
    options = {"current": current, "substitute": substitute, "needs": needs or RowNeeds()}
    return division_for(preset, size, area or AREAS[size], **options)


def shown(preset: str, size: SizeClass, **options: int) -> set[int]:
    return set(pane_numbers(planned(preset, size, **options)))  # type: ignore[arg-type]


def test_terminal_sizes_map_to_size_classes() -> None:
    sizes = [(80, 24), (120, 40), (200, 40), (200, 60)]
    assert tuple([size_class(*size, small=size == (80, 24)) for size in sizes]) == CLASSES


def test_the_overview_has_four_panes_in_a_small_terminal_and_five_in_a_larger_one() -> None:
    assert shown("overview", "small") == ALL - {EVENTS}
    for size in ("medium", "broad", "large"):
        assert shown("overview", size) == ALL


def test_the_overview_at_80x24_and_120x40() -> None:
    assert lay_out(planned("overview", "small"), AREAS["small"].region, {}, 1).regions == {
        MAIN_VIEW: Region(0, 0, 80, 13),
        AGENTS: Region(0, 13, 24, 7),
        MESSAGES: Region(24, 13, 31, 7),
        METRICS: Region(55, 13, 25, 7),
    }
    assert lay_out(planned("overview", "medium"), AREAS["medium"].region, {}, 2).regions == {
        MAIN_VIEW: Region(0, 0, 120, 20),
        AGENTS: Region(0, 20, 35, 11),
        MESSAGES: Region(35, 20, 47, 11),
        METRICS: Region(82, 20, 38, 16),
        EVENTS: Region(0, 31, 82, 5),
    }


def test_a_wide_messages_pane_takes_the_place_of_a_tall_metrics_pane() -> None:
    places = lay_out(widen_messages(planned("overview", "medium")), AREAS["medium"].region, {}, 2).regions
    assert METRICS not in places
    assert (places[MESSAGES], places[EVENTS]) == (Region(36, 20, 84, 11), Region(0, 31, 120, 5))


def test_events_replaces_the_small_panes_only_while_it_has_the_focus() -> None:
    assert shown("overview", "small", current=EVENTS, substitute=EVENTS) == {MAIN_VIEW, EVENTS}
    assert shown("overview", "small", current=AGENTS, substitute=EVENTS) == ALL - {EVENTS}


@pytest.mark.parametrize(
    ("preset", "medium", "large"),
    [
        ("hero", {MAIN_VIEW, EVENTS}, {MAIN_VIEW, EVENTS}),
        ("messages", {MESSAGES, AGENTS, EVENTS}, {MESSAGES, AGENTS, EVENTS, MAIN_VIEW}),
        ("figures", {METRICS, MAIN_VIEW, EVENTS}, {METRICS, MAIN_VIEW, EVENTS}),
    ],
)
def test_the_other_presets_have_few_panes(preset: str, medium: set[int], large: set[int]) -> None:
    first = PRESETS[preset].first
    assert shown(preset, "medium", substitute=first) == medium
    assert shown(preset, "large", substitute=first) == large


@pytest.mark.parametrize("preset", PRESETS)
@pytest.mark.parametrize("size", CLASSES)
def test_the_focused_pane_is_always_shown(preset: str, size: SizeClass) -> None:
    for pane in ALL:
        assert pane in shown(preset, size, current=pane, substitute=pane)


def test_a_terminal_too_small_for_the_overview_shows_one_pane_at_a_time() -> None:
    assert shown("overview", "small", area=Size(70, 20)) == {MAIN_VIEW}
    assert shown("overview", "small", area=Size(80, 13), current=METRICS) == {METRICS}


@pytest.mark.parametrize("preset", PRESETS)
@pytest.mark.parametrize(
    ("width", "height"), [(60, 18), (80, 24), (100, 30), (120, 40), (160, 44), (200, 60), (300, 100)]
)
def test_panes_fill_the_screen_without_overlap(preset: str, width: int, height: int) -> None:
    size = size_class(width, height, small=width < 100 or height < 30)
    whole = Region(0, 0, width, height - 5)
    division = planned(preset, size, area=whole.size, substitute=PRESETS[preset].first)
    places = lay_out(division, whole, {}, frame_rows(size)).regions
    assert sum(place.area for place in places.values()) == whole.area
    assert not any(one.overlaps(other) for one, other in combinations(places.values(), 2))
    for number, place in places.items():
        least = MIN_MAIN_VIEW_SIZE if number == MAIN_VIEW else MIN_PANE_SIZE
        assert place.width >= min(least[0], width * 2 // 5) and place.height >= least[1] + frame_rows(size), number


@pytest.mark.integration
@given(st.integers(40, 400), st.lists(st.integers(1, 100), min_size=1, max_size=5))
def test_parts_get_their_shares_but_at_least_their_minimum(whole: int, shares: list[int]) -> None:
    lengths = divide(whole, shares, [8] * len(shares))
    assert sum(lengths) == whole
    assert min(lengths) >= 8
    fair = [whole * share / sum(shares) for share in shares]
    if min(fair) >= 9:
        assert all(abs(length - share) <= 1 for length, share in zip(lengths, fair, strict=True))


def test_all_parts_shrink_when_the_minimums_do_not_fit() -> None:
    assert divide(10, [90, 10], [8, 8]) == [5, 5]


def test_a_border_moves_as_far_as_both_sides_allow() -> None:
    border = Border("", 0, Region(0, 30, 80, 1), False, (30, 10), (7, 4))
    assert lengths_after_move(border, 3) == (33, 7)
    assert lengths_after_move(border, 99) == (36, 4)
    assert lengths_after_move(border, -99) == (7, 33)


def test_stored_sizes_that_do_not_match_the_division_are_ignored() -> None:
    division = planned("overview", "medium")
    whole = Region(0, 0, 120, 36)
    assert lay_out(division, whole, {"": (1, 2, 3), "7": (5,)}, 2) == lay_out(division, whole, {}, 2)
    assert lay_out(division, whole, {"": (18, 18)}, 2).regions[MAIN_VIEW].height == 18
    assert path_to_pane(division, METRICS) == "11"


def test_stored_sizes_keep_the_main_view_height_but_not_the_widths_of_other_panes() -> None:
    """Release 71bdb66 stored the widths of Messages, Metrics and Events under the path "1"."""
    stored = {"": (16, 20), "1": (20, 20, 80)}
    places = lay_out(planned("overview", "medium"), AREAS["medium"].region, stored, 2).regions
    assert places[MAIN_VIEW].height == 16
    assert [places[pane].width for pane in (AGENTS, MESSAGES, METRICS)] == [35, 47, 38]


@pytest.mark.parametrize(
    ("rows", "needs", "expected"),
    [
        (32, RowNeeds(), (17, 10, 5)),
        (36, RowNeeds(sides=3), (21, 10, 5)),
        (32, RowNeeds((11,), 10), (13, 13, 6)),
        (32, RowNeeds((12, 17), 7), (14, 11, 7)),
        (36, RowNeeds((12, 17), 7), (19, 11, 6)),
        (36, RowNeeds((12, 17), 16), (14, 17, 5)),
        (36, RowNeeds((12,), 7), (14, 13, 9)),
        (32, RowNeeds(tuple(range(12, 99)), 3), (16, 11, 5)),
        (32, RowNeeds((50,), 3), (17, 10, 5)),
        (56, RowNeeds((8,), 1000), (28, 19, 9)),
    ],
)
def test_the_boxes_below_get_the_rows_that_the_main_view_does_not_need(rows, needs, expected):
    area = Size(120, rows)
    regions = lay_out(planned("overview", "medium", area=area, needs=needs), area.region, {}, 2).regions
    assert tuple([regions[pane].height for pane in (MAIN_VIEW, AGENTS, EVENTS)]) == expected


@pytest.mark.parametrize(("needs", "expected"), [(RowNeeds((9,), 6), (10, 10)), (RowNeeds((1,), 6), (7, 13))])
def test_in_a_small_terminal_a_frame_takes_only_one_row(needs, expected):
    regions = lay_out(planned("overview", "small", needs=needs), AREAS["small"].region, {}, 1).regions
    assert (regions[MAIN_VIEW].height, regions[AGENTS].height) == expected
