"""The analysis of a grid, compared with the rules of Sudoku applied cell by cell."""

import pytest

from engine.base.streams import Stream
from scenarios.blackboard.protocol.entries import Claim
from scenarios.blackboard.protocol.sudoku.grid import Grid, digits_in, grid_of
from scenarios.blackboard.protocol.sudoku.puzzles import (
    BOXES,
    CELLS,
    COLUMNS,
    DIGITS,
    HARD,
    ROWS,
    UNITS,
    UNITS_OF,
    parse_puzzle,
)


def numbered(claims):
    return {number: claim.as_entry(number, 0) for number, claim in enumerate(claims, 1)}


def clues():
    return [Claim("clue", digit, cell) for cell, digit in enumerate(parse_puzzle(HARD)) if digit]


def candidates_of(claims):
    filled = {claim.cell: claim.value for claim in claims if claim.kind != "exclusion"}
    excluded = {(claim.cell, claim.value) for claim in claims if claim.kind == "exclusion"}
    candidates = {}
    for cell in CELLS:
        if cell not in filled:
            seen = {filled.get(other) for index in UNITS_OF[cell] for other in UNITS[index]}
            candidates[cell] = [digit for digit in DIGITS if digit not in seen and (cell, digit) not in excluded]
    return filled, candidates


def places_of(digit, unit, candidates):
    return [cell for cell in unit if digit in candidates.get(cell, ())]


@pytest.mark.parametrize("seed", range(3))
def test_a_growing_grid_has_the_singles_and_contradictions_that_the_rules_give(seed):
    rng, claims = Stream(seed, "grid"), clues()
    while True:
        filled, candidates = candidates_of(claims)
        grid = grid_of(numbered(claims))
        assert {cell: digits_in(mask) for cell, mask in grid.candidates.items()} == candidates
        naked = [(cell, digits[0]) for cell, digits in candidates.items() if len(digits) == 1]
        assert (list(grid.naked_singles().items()), grid.count_naked_singles()) == (naked, len(naked))
        for rule, units in enumerate((ROWS, COLUMNS, BOXES)):
            hidden = {
                cell: (digit, unit)
                for unit in units
                for cell in unit
                for digit in candidates.get(cell, ())
                if places_of(digit, unit, candidates) == [cell]
            }
            assert list(grid.hidden_singles(rule).items()) == list(hidden.items())
            assert grid.count_hidden_singles(rule) == len(hidden)
        is_stuck = not all(candidates.values()) or any(
            digit not in map(filled.get, unit) and not places_of(digit, unit, candidates)
            for unit in UNITS
            for digit in DIGITS
        )
        assert bool(grid.contradiction) == is_stuck
        if is_stuck:
            break
        cell = rng.choice(list(candidates))
        claims.append(Claim(rng.choice(("guess", "exclusion")), rng.choice(candidates[cell]), cell))


def test_the_latest_grid_is_reused_only_for_entries_that_extend_it():
    first = grid_of(numbered([*clues(), Claim("guess", 2, 1)]))
    clashing = grid_of(numbered([*clues(), Claim("guess", 2, 1), Claim("guess", 2, 2)]))
    assert clashing.contradiction
    assert not first.contradiction
    assert 2 not in first.filled
    other = numbered([*clues(), Claim("guess", 5, 1), Claim("guess", 2, 2), Claim("remark")])
    assert grid_of(other).candidates == Grid(other.values()).candidates
    assert not grid_of(other).contradiction
    assert 1 not in grid_of(numbered(clues())).filled
