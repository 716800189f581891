"""The tutorial panel's layout, and what the screen hides while a question is open."""

import pytest
from msgspec.structs import replace

from app.runs.live.tutorials.presenter import tutorial_view
from engine.base.viewdata.main_view import Spread
from engine.base.viewdata.tutorial import Choice, TutorialView
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.registry import find, names
from tests.support.app import NARROW, open_live_screen
from widgets.kit.text import Line
from widgets.tutorial import COMPACT_HEIGHT, PANEL_WIDTH, STRIP_HEIGHT, lay_out_panel, lay_out_strip

KEYS = (("⌫", "back"), ("T", "on"))
ASKING = TutorialView(
    "Cut it",
    2,
    4,
    ("One knew, all know.",),
    text="It spreads where it can.",
    goal="it stops",
    progress=3,
    target=18,
    question="Where will it stop?",
    choices=(Choice("at 100 %"), Choice("near half")),
    later_goals=("heal it",),
)


def text(lines: list[Line]) -> list[str]:
    return ["".join(part for part, _ in line).rstrip() for line in lines]


def test_the_panel_joins_the_steps_and_ends_with_its_keys() -> None:
    top, *rows, bottom = text(lay_out_panel(ASKING, KEYS, PANEL_WIDTH, 30))
    assert (top, bottom) == ("╭─ ●─◉─○─○ ─────────────── 2 of 4 ─╮", f"╰{'─' * 34}╯")
    assert len(rows) == 28 and {(row[:2], row[34:]) for row in rows} == {("│ ", " │")}
    lines = [row[2:34].rstrip() for row in rows]
    assert lines[0] == "Cut it" and " 1  at 100 %" in lines and " 2  near half" in lines
    assert lines[-3:] == ["○ heal it", "", " ⌫  back   T  on"]


def test_earlier_steps_follow_the_instruction_and_do_not_move_it() -> None:
    first, late = (
        text(lay_out_panel(replace(ASKING, earlier_results=results), KEYS, PANEL_WIDTH, 30))
        for results in ((), tuple(f"Result {number}." for number in range(40)))
    )
    assert "It spreads where it can." in first[3] and late[3] == first[3]
    shown = " ".join(late)
    assert shown.index("near half") < shown.index("Result 39.") < shown.index("Result 38.")


def test_progress_appears_only_after_the_question_is_answered() -> None:
    assert not any("3 of 18" in line for line in text(lay_out_panel(ASKING, KEYS, PANEL_WIDTH, 30)))
    answered = TutorialView(
        "Cut it", 2, 4, goal="it stops", progress=3, target=18, question="?", choices=(Choice("a", "", True),)
    )
    assert any("3 of 18" in line for line in text(lay_out_panel(answered, KEYS, PANEL_WIDTH, 30)))


def test_a_strip_has_the_question_beside_the_text() -> None:
    lines = text(lay_out_strip(ASKING, KEYS, 80, STRIP_HEIGHT))
    assert len(lines) == STRIP_HEIGHT
    assert lines[2].split("  ")[0].strip() == "It spreads where it can."
    assert lines[2].endswith("Where will it stop?")


@pytest.mark.parametrize("scenario", names())
def test_in_the_smallest_terminal_no_question_loses_an_answer(scenario: str) -> None:
    for tutorial in find(scenario).experiments:
        for step in tutorial.steps:
            if step.ask is not None:
                choices = tuple([Choice(answer) for answer in step.ask.answers])
                view = TutorialView(tutorial.title, 1, 3, text=step.text, question=step.ask.text, choices=choices)
                lines = text(lay_out_strip(view, KEYS, 60, COMPACT_HEIGHT))
                shown = " ".join(lines)
                assert len(lines) <= COMPACT_HEIGHT and max(map(len, lines)) <= 60
                assert all(choice.text in shown for choice in choices) and step.ask.text.split()[-1] in shown


def test_theory_is_hidden_while_a_question_is_open() -> None:
    framer = Framer(launch("gossip", {"agents": 20}, 7, "", record=True))
    framer.sim.run(until=1.0)

    def theories(inputs: FrameInputs) -> list[object]:
        frame = framer.frame(("main_view", "metrics"), inputs)
        assert frame.main_view is not None and frame.metrics is not None
        drawn = [part.theory for part in frame.main_view.parts if isinstance(part, Spread) and part.theory]
        return [*drawn, *[one.theory for one in frame.metrics if one.theory]]

    assert theories(FrameInputs())
    assert not theories(FrameInputs(hides_theory=True))


@pytest.mark.integration
async def test_a_question_holds_the_run_until_it_is_answered() -> None:
    async with open_live_screen({"agents": 40}, tutorial="partition") as (screen, pilot):
        controller = screen.tutorial
        assert controller is not None
        while not controller.runner.is_asking:
            controller.advance(screen.commands.run)
        screen.draw()
        assert screen.driver.paused and screen.run.frame_inputs.hides_theory
        await pilot.press("2")
        assert not screen.driver.paused
        assert tutorial_view(controller.runner).choices[1].is_chosen


@pytest.mark.integration
async def test_the_strip_is_below_the_panes_and_covers_no_pane() -> None:
    async with open_live_screen({"agents": 40}, tutorial="partition", size=NARROW) as (screen, _):
        assert screen.tutorial is not None
        top = screen.tutorial.pane.region.y
        assert top == NARROW[1] - 6
        assert all(pane.region.bottom <= top for pane in screen.panes.by_number.values() if pane.display)


def test_the_instruction_stays_above_the_explanation():
    view = TutorialView("T", 1, 2, text="It rose.", instruction="Watch the curve.", is_step_complete=True)
    for lines in (lay_out_panel(view, KEYS, PANEL_WIDTH, 30), lay_out_strip(view, KEYS, 80, STRIP_HEIGHT)):
        shown = " ".join(text(lines))
        assert shown.index("Watch the curve.") < shown.index("It rose.")


def test_a_problem_replaces_the_instruction_and_the_question():
    view = replace(ASKING, problem="You ran heal.", keys=(("⌫", "retry this step"),))
    for lines in (lay_out_panel(view, KEYS, PANEL_WIDTH, 30), lay_out_strip(view, KEYS, 80, COMPACT_HEIGHT)):
        shown = " ".join(text(lines))
        assert "You ran heal." in shown and "retry this step" in shown
        assert "It spreads" not in shown and "near half" not in shown
