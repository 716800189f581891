"""Finds the agents of a run, for observers and views. Agents must not use these functions."""

from __future__ import annotations

from engine.declarations.decorators import one_of
from scenarios.blackboard.protocol.board import Board
from scenarios.blackboard.protocol.controller import Controller
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER
from scenarios.blackboard.queries.run import BlackboardRun


def board_of(sim: BlackboardRun) -> Board:
    """Return the board of a run."""
    return one_of(Board, sim, BOARD)


def controller_of(sim: BlackboardRun) -> Controller:
    """Return the controller of a run."""
    return one_of(Controller, sim, CONTROLLER)
