"""The course: the order of tutorials, the user's progress, and how the menu continues from there."""

from pathlib import Path

import pytest

from app.runs.live.tutorials.progress import completed_tutorials, mark_completed
from app.ui.screens.menu.course import course_progress
from app.ui.screens.menu.tutorials_tab import CourseSource
from scenarios.course import COURSE, Chapter
from scenarios.registry import find, names
from tests.support.app import NARROW, WIDE, live, open_live_screen, open_menu, press, screen_text, until

SHORT = (Chapter("One", "gossip", ("partition", "last")), Chapter("Two", "pow", ("fork",)))


@pytest.mark.parametrize("chapter", COURSE, ids=lambda chapter: chapter.title)
def test_each_tutorial_is_an_experiment_of_its_scenario(chapter: Chapter) -> None:
    known = [one.name for one in find(chapter.scenario).experiments]
    assert chapter.tutorials and all(one in known for one in chapter.tutorials)


@pytest.mark.uses()
def test_a_scenario_has_one_fraction_and_its_experiments_are_not_counted() -> None:
    entries = [entry for section in CourseSource().sections("") for entry in section.entries]
    assert [entry.note[0] for entry in entries if entry.label == "Raft"] == ["0/4", "4 tutorials"]


@pytest.mark.integration
@pytest.mark.parametrize("with_mouse", [False, True])
async def test_the_menu_offers_the_first_tutorial_until_it_is_completed(with_mouse: bool) -> None:
    async with open_menu(size=NARROW, scenario="raft") as (_, pilot):
        await press(pilot, "tab", "down", "down", "shift+tab")
        offer = screen_text(pilot.app).splitlines()[1]
        assert "Press tab, then enter, for the tutorial “Your first five minutes”" in offer
        if with_mouse:
            await pilot.click(offset=(offer.index("Your"), 1))
        await press(pilot, *["tab", "enter"] * (not with_mouse))
        await until(pilot, lambda: "Course" not in screen_text(pilot.app))
        assert (live(pilot.app).session.scenario, live(pilot.app).session.tutorial) == ("gossip", "first")
        assert find("gossip").experiments[0].title in offer
    mark_completed("gossip", "first")
    async with open_menu(size=NARROW) as (_, pilot):
        assert screen_text(pilot.app).splitlines()[1] == ""


def test_every_scenario_has_a_chapter() -> None:
    assert {chapter.scenario for chapter in COURSE} == set(names())


@pytest.mark.parametrize(
    ("done", "where"),
    [
        ((), [(0, "partition", True), (0, "fork", False)]),
        (("gossip partition",), [(1, "last", True), (0, "fork", False)]),
        (("gossip last", "gossip partition"), [(2, "partition", False), (0, "fork", True)]),
        (("pow fork",), [(0, "partition", True), (1, "fork", False)]),
        (("gossip last", "gossip partition", "pow fork"), [(2, "partition", False), (1, "fork", False)]),
    ],
)
def test_the_course_continues_with_the_first_unfinished_tutorial(
    done: tuple[str, ...], where: list[tuple[int, str, bool]]
) -> None:
    assert [(one.completed, one.next_tutorial, one.is_current) for one in course_progress(done, SHORT)] == where


def test_completed_tutorials_are_stored_and_a_damaged_file_is_tolerated() -> None:
    assert completed_tutorials() == frozenset()
    mark_completed("gossip", "partition")
    mark_completed("pow", "fork")
    assert completed_tutorials() == {"gossip partition", "pow fork"}
    [file] = Path.home().rglob("progress.json")
    file.write_text('{"not": "a list"', encoding="utf-8")
    assert completed_tutorials() == frozenset()
    file.mkdir()
    mark_completed("pow", "fork")
    assert completed_tutorials() == frozenset()


@pytest.mark.integration
async def test_a_tutorial_is_done_at_its_last_step() -> None:
    async with open_live_screen({"agents": 40}, tutorial="partition") as (screen, _):
        [tutorial] = [one for one in find("gossip").experiments if one.name == "partition"]
        assert screen.tutorial is not None
        for _ in tutorial.steps:
            screen.draw()
            assert not completed_tutorials()
            screen.tutorial.runner.next_step()
        screen.draw()
        assert completed_tutorials() == {"gossip partition"}


@pytest.mark.integration
async def test_the_progress_of_the_course_fits_in_80_columns() -> None:
    for tutorial in COURSE[0].tutorials:
        mark_completed(COURSE[0].scenario, tutorial)
    async with open_menu(size=NARROW) as (menu, _):
        assert f"Course: 1 of {len(COURSE)} chapters" in screen_text(menu.app).splitlines()[0]


@pytest.mark.integration
async def test_enter_continues_the_course() -> None:
    for lesson in COURSE[0].tutorials:
        mark_completed(COURSE[0].scenario, lesson)
    async with open_menu() as (menu, pilot):
        await press(pilot, "tab")
        text = " ".join(screen_text(menu.app).split())
        assert f"Course: 1 of {len(COURSE)} chapters" in text
        assert "✓ 1 First steps 1/1" in text and "→ 2 Message delivery" in text and "→ 3" not in text
        await press(pilot, "enter")
        assert (live(menu.app).session.scenario, live(menu.app).session.tutorial) == ("messaging", "two-generals")
        for lesson in COURSE[1].tutorials:
            mark_completed("messaging", lesson)
        await press(pilot, "m")
        assert "→ 3 Partitions and joins" in " ".join(screen_text(menu.app).split())
        await press(pilot, "enter")
        assert live(menu.app).session.experiment == "partition"


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_the_first_tutorial_counts_and_a_key_starts_the_next(size) -> None:
    async with open_menu(size=size) as (menu, pilot):
        await press(pilot, "tab", "enter")
        first = live(menu.app)
        assert first.session.tutorial == "first"
        while first.tutorial.runner.attempt:
            await press(pilot, "T")
        following = next(one for one in find("messaging").experiments if one.name == "two-generals")
        assert f"start “{following.title[:10]}" in screen_text(menu.app)
        await press(pilot, "T")
        assert live(menu.app).tutorial.runner.tutorial == following
        await press(pilot, "m")
        assert f"Course: 1 of {len(COURSE)}" in screen_text(menu.app)
