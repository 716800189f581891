"""The blackboard scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.errors import CommandError, abbreviate
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command
from engine.declarations.partitions import ProposedPartition
from scenarios.blackboard import screen
from scenarios.blackboard.checks import theory
from scenarios.blackboard.checks.faults import MISBEHAVIOURS
from scenarios.blackboard.checks.invariants import BlackboardInvariants
from scenarios.blackboard.checks.metrics import BlackboardMetrics
from scenarios.blackboard.commentary import headlines, stories
from scenarios.blackboard.commentary.guide import GUIDE
from scenarios.blackboard.commentary.tutorials import EXPERIMENTS
from scenarios.blackboard.protocol.board import MAX_CHANGES, PAUSE_S, Board
from scenarios.blackboard.protocol.controller import Controller
from scenarios.blackboard.protocol.entries import Claim, Entry, Proposal
from scenarios.blackboard.protocol.identification import Fuser, IdentificationBoard, Sensor
from scenarios.blackboard.protocol.messages import BOARD
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.protocol.source import Source
from scenarios.blackboard.protocol.spec import PROTOCOL
from scenarios.blackboard.protocol.sudoku.agents import SudokuBoard, new_source
from scenarios.blackboard.protocol.sudoku.grid import grid_of
from scenarios.blackboard.protocol.sudoku.puzzles import DIGITS, HARD, cell_name, parse_cell, parse_puzzle
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.catalog import introduction_of
from scenarios.common.outcomes import list_outcomes

HORIZON_MARGIN = 4  # faults and retractions may stretch an identification by this factor


class BlackboardSystem(BlackboardMetrics, BlackboardInvariants):
    """The parts of `blackboard`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("blackboard")
    sources = (
        "L. Erman, F. Hayes-Roth, V. Lesser and R. Reddy, The Hearsay-II Speech-Understanding System, ACM CSUR, 1980",
        "J. Doyle, A Truth Maintenance System, Artificial Intelligence 12(3), 1979",
        "R. Stallman and G. Sussman, Forward Reasoning and Dependency-Directed Backtracking, 1977",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"puzzle": HARD, "problems": 0},
        "naked-singles": {"sources": "naked", "batch": 81},
    }
    preview_at = 5.0

    # protocol/ (`create` picks the board and the sources for the problem)
    Params = BlackboardParams
    protocol_spec = PROTOCOL
    phases = "change", "offer", "activation", "contribution"
    roles = (Role("board", Board, count=1), Role("controller", Controller, count=1), Role("source-{}", Source, count=0))

    # checks/ (the base classes have the metrics and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_params: ClassVar[Mapping[str, Any]] = {
        "puzzle": "530078912672195348198342567859760420426850790713924856961537284287419635345286170",
        "sources": "naked,guesser,checker",
        "sensors": 2,
        "work": 0.1,
    }
    hunt_variations = ("problem", "sources=rows", "batch=1,81", "problems=2")
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    headlines = staticmethod(headlines.headlines)
    stories = stories.STORIES

    # screen.py
    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    agent_row = staticmethod(screen.agent_row)
    columns = screen.COLUMNS
    message_kinds = screen.MESSAGE_KINDS

    def __init__(self, params: BlackboardParams | None = None) -> None:
        super().__init__(params)
        self._evidence = self.params.observations()
        if self.params.problem == "sudoku":
            parse_puzzle(self.params.puzzle)
            self._source_names = self.params.sudoku_sources()
            changes = MAX_CHANGES
        else:
            self.params = replace(self.params, sensors=len(self._evidence) or self.params.sensors)
            self._source_names = ("fuser", *[f"sensor-{number + 1}" for number in range(self.params.sensors)])
            changes = HORIZON_MARGIN * 2 * self.params.sensors
        cycle_s = self.params.with_round_trips(self.params.work) / SECOND
        self.horizon = max(self.horizon, self.params.problems * (changes * cycle_s + PAUSE_S))

    # Agents

    def population(self) -> Sequence[tuple[str, str]]:
        return [*super().population(), *[(name, "source") for name in self._source_names]]

    def next_name(self, role: str, number: int) -> str:
        """Name a source that joins: another sensor, or another source of naked singles."""
        count = number - len(super().population())
        return f"naked-{count}" if self.params.problem == "sudoku" else f"sensor-{count - 1}"

    def create(self, name: str, role: str) -> Agent:
        """Create the board for the problem, and each source from its name."""
        params = self.params
        kind, _, number = name.partition("-")
        if role == "board":
            return SudokuBoard(params) if params.problem == "sudoku" else IdentificationBoard(params)
        if role == "controller":
            return Controller(params)
        if kind == "sensor":
            return Sensor(params, self._evidence[int(number) - 1] if int(number) <= len(self._evidence) else None)
        return Fuser(params) if kind == "fuser" else new_source(kind, params)

    @property
    def is_endless(self) -> bool:
        return not self.params.problems

    def finished(self, sim: BlackboardRun) -> str:
        """End the run when the last problem is closed, and all subscribers know it."""
        board = board_of(sim)
        outcome = board.contents.outcome
        if outcome is None or not board.is_finished or self.subscribers_catch_up(sim):
            return ""
        if self.params.problems > 1:
            solved = self.solved(sim)
            counts = list_outcomes({"solved": solved, "not solved": self.params.problems - solved})
            return f"all {self.params.problems:,} problems are closed: {counts}"
        if not outcome.solution:
            return f"not solved: {outcome.obstacle}"
        return "the Sudoku is solved" if self.params.problem == "sudoku" else f"the solution is {outcome.solution}"

    # Commands

    def default_partition(self, sim: BlackboardRun) -> ProposedPartition:
        """Cut off half of the sources, but not those without which the others cannot finish."""
        sources = [agent for agent in sim.present() if isinstance(sim.agents[agent], Source)]
        dispensable = [agent for agent in sources if not isinstance(sim.agents[agent], Fuser)]
        return ProposedPartition(dispensable[: max(1, len(sources) // 2)], "half of the sources cannot reach the board")

    @command("retract last", entry=arg("text", "the number of an entry, last for the newest, or a cell of the Sudoku"))
    def retract(self, sim: BlackboardRun, entry: str) -> None:
        """Retract an entry, and all entries that rest on it."""
        board = self._running_board(sim)
        target = self._find_entry(board, entry)
        if target.kind == "clue":
            raise CommandError(f"cannot retract {target.text}: it is a clue of the puzzle")
        board.change(BOARD, Proposal(retracts=target.number))

    @command("assume r1c3 2", cell=arg("word", "an empty cell, by row and column"), digit=arg("int", "1 to 9"))
    def assume(self, sim: BlackboardRun, cell: str, digit: int) -> None:
        """Post a guess in a Sudoku."""
        if self.params.problem != "sudoku":
            raise CommandError("assume needs problem=sudoku")
        board = self._running_board(sim)
        index = parse_cell(cell)
        if index is None:
            raise CommandError(f"{abbreviate(cell)!r} is not a cell; write r1c3 for row 1 and column 3")
        if digit not in DIGITS:
            raise CommandError(f"the digit must be 1 to 9, not {digit}")
        if occupant := grid_of(board.contents.entries).filled.get(index):
            raise CommandError(f"cannot assume a digit in a filled cell ({occupant.text}); choose an empty one")
        board.change(BOARD, Proposal((Claim("guess", digit, index),)))

    def _running_board(self, sim: BlackboardRun) -> Board:
        """Return the board for a command, with the first problem on it even if the run has not started."""
        sim.lifecycle.require_up(BOARD)
        board = board_of(sim)
        if board.contents.problem is None:
            board.pose()
        return board

    def _find_entry(self, board: Board, name: str) -> Entry:
        entries = board.contents.entries
        cell = parse_cell(name) if self.params.problem == "sudoku" else None
        if cell is not None:
            if entry := grid_of(entries).filled.get(cell):
                return entry
            raise CommandError(f"cannot retract {cell_name(cell)}: the cell is empty")
        if name == "last" and entries:
            return entries[max(entries)]
        if entry := next((entry for number, entry in entries.items() if str(number) == name), None):
            return entry
        raise CommandError(f"there is no entry {abbreviate(name)!r} on the board; give a number from the main view")
