"""Finds the agents of a run and the contradiction on its board, for observers and views."""

from engine.declarations.decorators import one_of
from scenarios.blackboard.protocol.board import Board
from scenarios.blackboard.protocol.controller import Controller
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER
from scenarios.blackboard.protocol.sudoku.grid import grid_of
from scenarios.blackboard.queries.run import BlackboardRun


def board_of(sim: BlackboardRun) -> Board:
    """Return the board of a run."""
    return one_of(Board, sim, BOARD)


def controller_of(sim: BlackboardRun) -> Controller:
    """Return the controller of a run."""
    return one_of(Controller, sim, CONTROLLER)


def conflicting_entries(sim: BlackboardRun) -> tuple[int, ...]:
    """Return the numbers of the entries that contradict each other in a Sudoku."""
    return grid_of(board_of(sim).contents.entries).contradiction if sim.params.problem == "sudoku" else ()
