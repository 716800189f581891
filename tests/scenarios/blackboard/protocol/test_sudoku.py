"""The Sudoku problem: solving, support, retraction, faulty sources and invalid input."""

import pickle

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.base.streams import Stream
from scenarios.blackboard.protocol.entries import with_dependents
from scenarios.blackboard.protocol.params import SUDOKU_SOURCES
from scenarios.blackboard.protocol.sudoku.grid import Grid
from scenarios.blackboard.protocol.sudoku.puzzles import EASY, HARD, duplicate_in, parse_puzzle, shuffled
from scenarios.launch import launch
from tests.scenarios.blackboard.support import EASY_SOLUTION, HARD_SOLUTION, notes_of, run_board
from tests.support.demos import assert_safe, demo, partition_command


def entries_of(sim):
    return sim.agents[0].contents.entries


def test_several_sources_solve_the_default_puzzle_and_each_digit_follows_from_its_support():
    sim = run_board()
    metrics = sim.metrics()
    assert (metrics["solution"], metrics["entries"], metrics["retracted"]) == (EASY_SOLUTION, 51, 0)
    assert metrics["solved_at"] == pytest.approx(sim.seconds, abs=0.1)
    entries = entries_of(sim)
    digits = [entry for entry in entries.values() if entry.kind == "digit"]
    assert len({entry.author for entry in digits}) >= 3
    for entry in digits:
        support = [entries[number] for number in entry.support]
        assert Grid(support).forces(entry.cell, entry.value)
        assert not Grid(support).forces(entry.cell, entry.value % 9 + 1)


@pytest.mark.integration
def test_a_hard_puzzle_is_solved_by_guessing_and_retracting():
    sim = run_board(puzzle=HARD)
    metrics = sim.metrics()
    assert metrics["solution"] == HARD_SOLUTION
    assert metrics["guesses"] > 1 < metrics["retracted"]
    assert metrics["entries"] - metrics["retracted"] == sum(entry.kind != "clue" for entry in entries_of(sim).values())


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
def test_a_shuffled_hard_puzzle_has_the_shuffled_solution(seed):
    puzzle, solution = (
        "".join(map(str, shuffled(parse_puzzle(text), Stream(seed, "test")))) for text in (HARD, HARD_SOLUTION)
    )
    assert run_board(puzzle=puzzle, batch=81).metrics()["solution"] == solution != HARD_SOLUTION


@pytest.mark.integration
def test_an_empty_grid_gets_some_solution_and_a_full_one_needs_no_entry():
    digits = parse_puzzle(run_board(puzzle="0" * 81, batch=81).metrics()["solution"])
    assert 0 not in digits and not duplicate_in(digits)
    metrics = run_board(puzzle=EASY_SOLUTION).metrics()
    assert (metrics["solution"], metrics["entries"]) == (EASY_SOLUTION, 0)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "obstacle"),
    [
        ({"puzzle": f"531{EASY[3:]}"}, "the puzzle has no solution"),
        ({"puzzle": f"12{HARD[2:]}"}, "the puzzle has no solution"),
        ({"puzzle": HARD, "sources": "naked"}, "no source can contribute"),
        ({"puzzle": HARD, "sources": "naked,guesser"}, "no source resolves the contradiction"),
    ],
)
def test_an_unsolved_puzzle_ends_with_the_reason(params, obstacle):
    sim = run_board(**params)
    assert sim.over == f"not solved: {obstacle}"
    assert sim.metrics()["solution"] is sim.metrics()["solved_at"] is None


def test_a_retraction_removes_exactly_what_rests_on_the_entry_and_reopens_the_problem():
    sim = run_board()
    before = dict(entries_of(sim))
    sim.apply("retract 35")
    gone = before.keys() - entries_of(sim).keys()
    assert gone == with_dependents(before, 35).keys() and 1 < len(gone) == sim.metrics()["retracted"] < 47
    assert all(number == 35 or gone & set(before[number].support) for number in gone)
    assert sim.metrics()["solution"] is None
    sim.finish()
    assert sim.metrics()["solution"] == EASY_SOLUTION
    assert not sim.agents[1].strikes


def test_a_wrong_assumption_is_retracted_and_excluded():
    sim = run_board("at 0s assume r6c8 4")
    [retracted] = notes_of(sim, "retracted")
    assert (retracted.text, sim.names[retracted.by]) == ("r6c8 = 4", "checker")
    assert "r6c8 ≠ 4" in [entry.text for entry in entries_of(sim).values()]
    assert sim.metrics()["solution"] == EASY_SOLUTION


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["wrong", "flood"])
@pytest.mark.parametrize("source", SUDOKU_SOURCES)
def test_the_puzzle_is_solved_despite_a_faulty_source(source, mode):
    sim = run_board(f"at 0s byzantine {source} {mode}")
    assert sim.metrics()["solution"] == EASY_SOLUTION
    is_noticed = mode == "flood" or source not in ("guesser", "checker")
    assert [sim.names[note.source] for note in notes_of(sim, "demoted")] == [source] * is_noticed


@pytest.mark.integration
def test_without_strikes_a_flood_starves_the_others_and_fills_the_board():
    sim = run_board("at 0s byzantine checker flood", strikes=0)
    assert {sim.names[note.source] for note in notes_of(sim, "activated")} == {"checker"}
    assert sim.over == "not solved: the board is full (1,000 entries)"


def test_a_problem_is_abandoned_after_too_many_changes(monkeypatch):
    monkeypatch.setattr("scenarios.blackboard.protocol.board.MAX_CHANGES", 5)
    assert run_board().over == "not solved: the limit of 5 changes is reached"


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    [
        "at 0s loss 30%",
        "at 0s duplicate 100%\nat 0s reorder 50%",
        "at 0s latency 2s",
        "at 0s slow naked,rows 20x",
        "at 2s crash *\nat 9s restart *",
        "at 1s join 2",
    ],
)
def test_the_puzzle_is_solved_despite_faults(script):
    assert run_board(script).metrics()["solution"] == EASY_SOLUTION


@pytest.mark.integration
def test_the_demo_goes_on_in_a_partition_with_a_bounded_state():
    sim = demo("blackboard", puzzle=EASY)
    sim.apply(partition_command(sim))
    sim.run(until=150)
    assert sim.metrics()["solved"] >= 5
    assert len(pickle.dumps([agent.state() for agent in sim.agents])) < 20_000
    assert_safe(sim)


def test_a_puzzle_may_have_separators_and_dots():
    rows = [EASY[start : start + 9] for start in range(0, 81, 9)]
    assert parse_puzzle(" ".join(rows)) == parse_puzzle("\r\n".join(rows).replace("0", ".")) == parse_puzzle(EASY)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"puzzle": EASY[1:]}, "it has 80 cells; give 81 digits"),
        ({"puzzle": f"53x{EASY[3:]}"}, "cell 3 is 'x'"),
        ({"puzzle": f"535{EASY[3:]}"}, "r1c1 and r1c3 are both 5"),
        ({"sources": "naked,colums"}, "there is no source 'colums'; did you mean 'columns'"),
        ({"sources": ""}, "choose from naked, rows"),
    ],
)
def test_invalid_parameters_are_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        launch("blackboard", params, 1)


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("retract r1c1", "cannot retract r1c1 = 5: it is a clue"),
        ("retract r1c3", "the cell is empty"),
        ("retract 999", "there is no entry '999' on the board"),
        ("assume r0c3 1", "'r0c3' is not a cell"),
        ("assume r1c3 10", "the digit must be 1 to 9"),
        ("assume r1c1 4", "cannot assume a digit in a filled cell"),
    ],
)
def test_an_invalid_command_is_refused(command, message):
    with pytest.raises(CommandError, match=message):
        run_board(until=0.1).apply(command)
