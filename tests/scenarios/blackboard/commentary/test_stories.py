"""The story of a wrong guess agrees with the board and the trace."""

import re

import pytest

from engine.views.framing import Framer
from scenarios.blackboard.protocol.entries import Claim, with_dependents
from scenarios.blackboard.protocol.sudoku.grid import Grid, grid_of
from scenarios.blackboard.queries.cluster import board_of
from tests.support.first_story import SEEDS, drawn, first_story, notes_of, told_by, whole_story
from tests.support.stories import stories
from tests.support.told_stories import check_rewinds_and_replay, start_demo


@pytest.mark.parametrize("seed", SEEDS)
def test_a_wrong_guess_is_retracted_with_its_dependents(seed):
    sim, stops = first_story("blackboard", seed)
    assert "began to falsify" in next(stops).text
    start = sim.now

    stop = next(stops)
    (guess,) = [note.data for note in notes_of(sim, "guessed", start)]
    assert f"wrong guess {guess.text} as entry {guess.entry}" in stop.text
    assert f"[{guess.text[-1]}]" in "".join(drawn(sim))

    stop = next(stops)
    entries = board_of(sim).contents.entries
    doomed = with_dependents(entries, guess.entry)
    assert grid_of(entries).contradiction and len(doomed) > 2
    assert f"With {len(doomed) - 1} entries built on {guess.text}" in stop.text

    stop = next(stops)
    (retracted,) = [note.data for note in notes_of(sim, "retracted", start)]
    assert (retracted.entry, retracted.dependents) == (guess.entry, len(doomed) - 1)
    assert stop.brief == f"checker retracted {guess.text} and {retracted.dependents} entries built on it."
    assert "[✗]" in "".join(drawn(sim))

    stop = next(stops)
    entries = board_of(sim).contents.entries
    assert not doomed.keys() & entries.keys()
    assert all(number in entries for entry in entries.values() for number in entry.support)
    assert f"new entry {notes_of(sim, 'posted')[-1].data.text} " in stop.text
    assert stop.tone == "good"
    assert len(list(stops)) == 1  # the repair


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 2s byzantine boxes wrong", "boxes posted the wrong digit"),
        ("at 1s crash rows; at 2s byzantine guesser wrong", "guesser posted the wrong guess"),
        ("at 2s byzantine guesser wrong; at 3s loss 5%", "guesser posted the wrong guess"),
    ],
)
def test_other_faults_end_in_a_retraction_too(script, phrase):
    sim, text = whole_story("blackboard", script, 90)
    number = int(re.search(r"as entry (\d+)", text)[1])
    assert phrase in text and "checker retracted" in text and " 0 " not in text
    assert number in [note.data.entry for note in notes_of(sim, "retracted")]
    assert number not in board_of(sim).contents.entries


@pytest.mark.integration
@pytest.mark.parametrize("script", ["at 2s crash rows", "at 1s crash checker;at 2s byzantine guesser wrong"])
def test_other_faults_have_no_story(script):
    assert told_by("blackboard", script, 5) == []


@pytest.mark.integration
def test_a_selected_entry_replaces_the_wrong_guess():
    sim, stops = first_story("blackboard", 1)
    next(stop for stop in stops if "(!)" in stop.text)
    usual = Framer(sim).main_view().parts[0]
    chosen = usual.dependents[0]
    view = Framer(sim).main_view(f"entry {chosen}")
    assert view.title.endswith(f"following the selected entry {chosen}") and view.parts[0].subject == chosen
    assert (chosen, *view.parts[0].dependents) == tuple(with_dependents(board_of(sim).contents.entries, chosen))
    assert Framer(sim).main_view("naked").parts[0].subject == usual.subject


@pytest.mark.slow
async def test_an_early_effect_replaces_the_first_stop():
    _, flood, controller = [[stop.status for stop in stops] for stops in await stories("blackboard", seed=7)]
    assert "Byzantine (flood)" in flood[0] and "The guesser claims every turn" in flood[1]
    assert any("Work resumes" in status for status in controller)


@pytest.mark.integration
def test_the_title_numbers_each_further_puzzle():
    sim = start_demo("blackboard", 1).sim
    while board_of(sim).topic.epoch < 2:
        assert "Sudoku 2" not in drawn(sim)[0]
        sim.run(until=sim.seconds + 10)
    assert drawn(sim)[0].startswith("Sudoku 2")


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("blackboard", 1, ["byzantine guesser wrong", "byzantine guesser honest", "retract last"])


@pytest.mark.parametrize(
    ("digits", "conflict"),
    [
        ({0: 7, 5: 7}, "repeat the digit 7"),
        ({**{cell: cell for cell in range(1, 9)}, 27: 9}, "leave no digit for r1c1"),
        ({12: 1, 24: 1, 0: 2, 1: 3, 2: 4}, "leave no place for 1 in the row of r1c1"),
    ],
)
def test_each_kind_of_contradiction_is_named(digits, conflict):
    entries = [Claim("digit", digit, cell).as_entry(cell + 1, 0) for cell, digit in digits.items()]
    assert Grid(entries).conflict == conflict
