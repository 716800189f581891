"""The lines that a full Events pane keeps after a fault."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.panes import NarrationLine
from engine.base.viewdata.story_lines import StoryLine, as_story_line, brief_text
from tests.support.app import open_live_screen, press, screen_text, settle, within
from widgets.event_folding import fold


def lines_of(*texts):
    """Return a line for each text, whose first word is its role, or `summary` or `routine`."""
    words = [text.split()[0] for text in texts]
    return [
        NarrationLine(index, text, "plain", index, word == "summary", "" if word in ("summary", "routine") else word)
        for index, (text, word) in enumerate(zip(texts, words, strict=True), 1)
    ]


def shown(lines, rows, width=40):
    """Return the text of each row, with a bar between the sentences that share one."""
    folded = fold(lines, rows, width).values()
    return [" | ".join([row, *[brief_text(lines[one]) for one in later]]) for texts, later in folded for row in texts]


STORY = ("routine 1", "fault", "routine 2", "detection", "notable", "recovery", "routine 3", "routine 4")


def test_nothing_folds_without_a_fault_or_while_its_lines_fit():
    assert not fold(lines_of(*["routine"] * 9), 3, 40)
    assert not fold(lines_of(*STORY), 7, 40)


def test_the_story_comes_before_the_newest_lines():
    assert shown(lines_of(*STORY), 3) == ["fault", "detection", "recovery"]
    assert shown(lines_of(*STORY), 4) == ["fault", "detection", "recovery", "routine 4"]
    assert shown(lines_of(*STORY), 6) == list(STORY[1:2] + STORY[3:])


def test_a_violation_and_the_latest_command_are_shown():
    assert shown(lines_of(*STORY, "command 1", "command 2", "routine"), 3) == ["fault", "detection", "command 2"]
    assert shown(lines_of("fault", "failure", *STORY[2:]), 3) == ["fault", "failure", "recovery"]


def test_the_latest_summary_gets_the_rows_that_the_detection_leaves():
    assert shown(lines_of(*STORY, "command", "summary", "routine"), 3) == ["fault", "detection", "summary"]
    long = lines_of(*STORY, "summary of the cost")
    assert shown(long, 3, 12) == ["fault", "detection", "summary of…"]
    assert shown(long, 4, 12) == ["fault", "detection", "summary of", "the cost"]
    summaries = [f"summary {number}" for number in range(4)]
    assert shown(lines_of(*STORY, *summaries), 3) == ["fault", "detection", "summary 3"]


def test_the_newest_line_and_a_violation_come_before_the_active_faults():
    lines = lines_of("fault 1", "failure", "fault 2", "detection", "notable", "routine")
    assert shown(lines, 2) == ["failure", "notable"]
    assert shown(lines, 4) == ["fault 1", "failure", "fault 2", "notable"]


def test_a_fault_that_has_ended_is_shown_only_with_its_repair():
    lines = lines_of("fault", "ended", "repair", "routine", "notable")
    assert shown(lines, 3) == ["fault", "repair", "notable"]
    assert shown(lines, 4) == ["fault", "ended", "repair", "notable"]


def test_a_summary_from_before_the_latest_repair_is_not_kept():
    lines = lines_of("fault", "detection", "summary", "ended", "repair", "routine")
    assert shown(lines, 3) == ["fault", "repair", "routine"]


def test_long_lines_are_cut_to_keep_the_story():
    lines = lines_of("fault with many words", "detection with many words", "recovery", "routine")
    assert shown(lines, 3, 16) == ["fault with…", "detection with…", "recovery"]


def test_the_fault_of_a_group_has_one_row():
    crashes = [StoryLine(0, f"a{number} crashed.", "bad", 1, role="fault", folded="5 crashed.") for number in range(5)]
    assert shown([*crashes, *lines_of(*STORY)[3:]], 3) == ["5 crashed.", "detection", "recovery"]


@pytest.mark.integration
async def test_the_pane_lists_every_line_while_the_user_reads_it():
    async with open_live_screen(scenario="pbft", size=(120, 40)) as (screen, pilot):
        pane = screen.panes.events

        def text():
            return "\n".join(within(pane, screen_text(pilot.app).splitlines()))

        await press(pilot, ":", *"crash r0", "enter")
        screen.driver.history.advance(8_000_000, 10**9)
        screen.draw(everything=True)
        await settle(pilot)
        assert "r0 crashed" in text() and "5 Show all" in text()

        await press(pilot, "5")
        assert "r0 crashed" not in text() and "earlier" in text()
        await press(pilot, "2")
        assert "r0 crashed" in text()

        await pilot.click(pane.children[0], offset=(20, 0))
        await settle(pilot)
        assert pane.has_focus_within and "Show all" not in text()
        assert "r0 crashed" in pane.children[0].selected_line.text
        assert "r0 crashed" in pane.children[0].line_text(0)


def test_an_outcome_takes_the_place_of_the_newest_notable_line():
    lines = lines_of("fault", "detection", "outcome", "notable", "routine")
    assert shown(lines, 3) == ["fault", "detection", "outcome"]
    assert shown(lines, 4) == ["fault", "detection", "outcome", "notable"]


def staged(*texts):
    """Return the lines of a scenario with stages. A first word such as `Response` names a declared stage."""
    lines = lines_of(*[f"routine {text}" if text[0].isupper() else text for text in texts])
    for position, (line, text) in enumerate(zip(lines, texts, strict=True)):
        if text[0].isupper():
            lines[position] = replace(as_story_line(line), text=text, stage=text.split()[0].lower())
        elif line.role in ("fault", "ended", "repair"):
            lines[position] = replace(as_story_line(line), stage="change")
    return lines


STAGES = ("fault", "detection", "Detection", "routine 1", "Response", "Work", "recovery", "notable", "routine 2")
NARROW = 12  # no two sentences fit into a row


def test_few_rows_keep_the_fault_the_response_and_the_newest_stage():
    assert shown(staged(*STAGES), 3, NARROW) == ["fault", "Response", "Work"]
    assert shown(staged(*STAGES, "summary"), 3, NARROW) == ["fault", "Response", "summary"]
    assert shown(staged(*STAGES), 4, NARROW) == ["fault", "Detection", "Response", "Work"]


def test_a_violation_and_an_outcome_come_before_the_stages():
    lines = staged("fault", "Response", "failure", "outcome", "Work", "routine")
    assert shown(lines, 2, NARROW) == ["failure", "outcome"]
    assert shown(lines, 4, NARROW) == ["fault", "failure", "outcome", "Work"]


def test_the_oldest_stages_share_a_row_before_any_is_hidden():
    lines = staged("fault", "Detection", "routine", "Response", "Work", "notable", "routine")
    assert shown(lines, 3) == ["fault | Detection", "Response", "Work"]
    assert shown(lines, 2) == ["fault | Detection", "Response | Work"]


def test_other_lines_get_only_the_rows_that_the_stages_leave():
    lines = staged("fault", "Detection", "routine 1", "Response", "Work", "routine 2", "routine 3")
    assert shown(lines, 5) == ["fault", "Detection", "Response", "Work", "routine 3"]


def test_a_long_stage_is_wrapped_instead_of_cut():
    lines = staged("fault", "Detection", "Response", "summary of a cost that is longer than one row", "routine")
    assert shown(lines, 3) == ["fault | Response", "summary of a cost that is longer than", "one row"]


def test_a_violation_is_not_cut_to_make_room_for_the_cost():
    lines = staged("fault", "failure of an invariant, with more details than fit", "routine", "summary " + "s" * 30)
    assert shown(lines, 3) == ["fault", "failure of an invariant, with more", "details than fit"]


def test_a_repair_becomes_a_remark_on_its_fault_if_that_makes_room_for_a_stage():
    lines = staged("ended", "Detection", "Response with a sentence that fills its row", "repair", "Work " + "w" * 40)
    assert shown(lines, 3, 46) == ["ended; repaired at 0.000s. | Detection", lines[2].text, lines[4].text]


def test_a_second_fault_is_shown_before_the_detection():
    lines = staged("fault 1", "Detection", "Response", "fault 2", "Work", "routine")
    assert shown(lines, 4, NARROW) == ["fault 1", "Response", "fault 2", "Work"]
