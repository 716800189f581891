"""The board of a Sudoku, and its knowledge sources.

Four sources deduce digits, and the guesser assumes one when they cannot. After a contradiction, the checker retracts
the first entry behind it that does not follow from its support. If all do, it retracts the latest guess behind it and
excludes that digit. Retracting an entry also retracts every entry that rests on it.

If the contradiction rests only on clues, the run reports that the puzzle has no solution. A puzzle with several
solutions gets one of them. `puzzle` may have spaces or line breaks, and dots for empty cells.

Naked singles alone solve the default puzzle with 51 entries, in rounds of 4, 5, 7, 6, 5, 3, 2, 7, 10 and 2.
"""

from itertools import islice

from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol.board import Board
from scenarios.blackboard.protocol.entries import Claim, Proposal, support_numbers
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.protocol.source import Source
from scenarios.blackboard.protocol.sudoku.backtracking import resolve_contradiction
from scenarios.blackboard.protocol.sudoku.grid import digits_in, grid_of
from scenarios.blackboard.protocol.sudoku.puzzles import parse_puzzle, shuffled

# A contradiction is resolved before anything is built on it, and a guess is the last resort.
CHECKER_RATING = 90
DEDUCTION_RATINGS = range(40, 81, 2)  # by the number of digits that a source has found
GUESSER_RATING = 10

RULE_BY_SOURCE = {"rows": 0, "columns": 1, "boxes": 2}  # indexes in `UNIT_RULES`


class SudokuBoard(Board):
    """A board whose solution is a full grid."""

    def new_problem(self, number: int) -> m.Problem:
        digits = parse_puzzle(self._params.puzzle)
        if number > 1:
            digits = shuffled(digits, self.rng)
        clues = [Claim("clue", digit, cell) for cell, digit in enumerate(digits) if digit]
        return m.Problem(number, self.number_claims(clues, self.id))

    def solution(self) -> str:
        return grid_of(self.contents.entries).solution()

    def obstacle(self) -> str:
        entries = self.contents.entries
        if not grid_of(entries).contradiction:
            return super().obstacle()
        return (
            "no source resolves the contradiction" if resolve_contradiction(entries) else "the puzzle has no solution"
        )


def _deduction_rating(found: int) -> int:
    return DEDUCTION_RATINGS[min(found, len(DEDUCTION_RATINGS) - 1)] if found else 0


class NakedSingles(Source):
    """Fills the cells that only one digit fits."""

    def rate(self) -> int:
        return _deduction_rating(grid_of(self.replica.entries).count_naked_singles())

    def propose(self) -> Proposal | None:
        grid = grid_of(self.replica.entries)
        claims = [
            Claim("digit", digit, cell, support_numbers(grid.against_other_digits(cell, digit)))
            for cell, digit in islice(grid.naked_singles().items(), self._params.batch)
        ]
        return Proposal(tuple(claims)) if claims else None


class HiddenSingles(Source):
    """Places the digits that fit only one cell of a unit. `rule` selects the rows, the columns or the boxes."""

    def __init__(self, params: BlackboardParams, rule: int) -> None:
        super().__init__(params)
        self._rule = rule

    def rate(self) -> int:
        return _deduction_rating(grid_of(self.replica.entries).count_hidden_singles(self._rule))

    def propose(self) -> Proposal | None:
        grid = grid_of(self.replica.entries)
        claims = [
            Claim("digit", digit, cell, support_numbers(grid.against_other_cells(cell, digit, unit)))
            for cell, (digit, unit) in islice(grid.hidden_singles(self._rule).items(), self._params.batch)
        ]
        return Proposal(tuple(claims)) if claims else None


class Guesser(Source):
    """Assumes the lowest candidate of a cell with the fewest candidates."""

    def rate(self) -> int:
        grid = grid_of(self.replica.entries)
        return 0 if grid.is_full or grid.contradiction else GUESSER_RATING

    def propose(self) -> Proposal | None:
        if not self.rate():
            return None
        cell, mask = min(grid_of(self.replica.entries).candidates.items(), key=lambda item: item[1].bit_count())
        return Proposal((Claim("guess", digits_in(mask)[0], cell),))


class Checker(Source):
    """Retracts the cause of a contradiction."""

    def rate(self) -> int:
        return CHECKER_RATING if grid_of(self.replica.entries).contradiction and self.propose() else 0

    def propose(self) -> Proposal | None:
        return resolve_contradiction(self.replica.entries)


def new_source(kind: str, params: BlackboardParams) -> Source:
    """Return the source that `kind` names in the parameter `sources`."""
    if kind in RULE_BY_SOURCE:
        return HiddenSingles(params, RULE_BY_SOURCE[kind])
    classes: dict[str, type[Source]] = {"naked": NakedSingles, "guesser": Guesser, "checker": Checker}
    return classes[kind](params)
