"""The invariants of the blackboard scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.trace.trace import Noted
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.board import MAX_CHANGES, MAX_ENTRIES, Board
from scenarios.blackboard.protocol.contents import Contents
from scenarios.blackboard.protocol.entries import FILLS_CELL, hypothesis_name
from scenarios.blackboard.protocol.identification import observations_in, posterior
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.protocol.source import Source
from scenarios.blackboard.protocol.sudoku.puzzles import cell_name, duplicate_in
from scenarios.blackboard.queries import counters
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.topics import lagging_subscriber


def measure_work(sim: BlackboardRun) -> Work:
    """Count the posted entries, including retracted ones. The sources have work until the last problem ends."""
    waiting = 0 if board_of(sim).is_finished else None
    harms = (
        Harm("problem", "abandoned", counters.ABANDONED.value(sim)),
        Harm("entry", "posted by a Byzantine source", counters.BYZANTINE_ENTRIES.value(sim)),
        Harm("entry", "retracted", counters.RETRACTED.value(sim)),
    )
    gap = LONGEST_EXPONENTIAL * sim.params.work
    return Work("entry", "posted", counters.ENTRIES.value(sim), waiting, gap, harms)


class BlackboardInvariants(Scenario):
    """The guarantees of the board."""

    params: BlackboardParams

    @safety(notes.Posted, notes.Retracted)
    def entries_supported(
        self, sim: BlackboardRun, noted: Noted[notes.Posted | notes.Retracted], memory: dict[Any, Any]
    ) -> str:
        """Every entry's support is on the board."""
        entries = board_of(sim).contents.entries
        for entry in entries.values() if noted.kind == "retracted" else [entries[noted.data.entry]]:
            for number in entry.support:
                if number not in entries:
                    return f"entry {entry.number} ({entry.text}) rests on entry {number}, which is not on the board"
        return ""

    @safety(notes.Posted, notes.Guessed)
    def no_duplicate_entries(
        self, sim: BlackboardRun, noted: Noted[notes.Posted | notes.Guessed], memory: dict[Any, Any]
    ) -> str:
        """The board has at most one digit for each cell, and one observation from each sensor."""
        entries = board_of(sim).contents.entries
        new = entries[noted.data.entry]
        if new.kind in FILLS_CELL:
            digits = [entry for entry in entries.values() if entry.cell == new.cell and entry.kind in FILLS_CELL]
            return f"{cell_name(new.cell)} has {len(digits)} digits" if len(digits) > 1 else ""
        if new.kind == "observation" and sum([entry.author == new.author for entry in observations_in(entries)]) > 1:
            return f"{sim.names[new.author]} has two observations on the board"
        return ""

    @safety(notes.Contributed)
    def replicas_agree(self, sim: BlackboardRun, noted: Noted[notes.Contributed], memory: dict[Any, Any]) -> str:
        """A source that has received all records sees the same entries as the board."""
        source, board = one_of(Source, sim, noted.agent), board_of(sim)
        if source.position != board.topic.end or source.replica.entries == board.contents.entries:
            return ""
        return (
            f"{source.name} is up to date, but its {len(source.replica.entries)} entries differ from the board's "
            f"{len(board.contents.entries)}"
        )

    @safety(notes.Solved)
    def valid_solution(self, sim: BlackboardRun, noted: Noted[notes.Solved], memory: dict[Any, Any]) -> str:
        """A solved Sudoku obeys the rules and its clues; an identified hypothesis best fits the observations."""
        contents, solution = board_of(sim).contents, noted.data.solution
        if self.params.problem == "sudoku":
            return _sudoku_error(contents, solution)
        observed = [entry.value for entry in observations_in(contents.entries)]
        probabilities = posterior(observed, self.params.hypotheses, self.params.accuracy)
        best = [hypothesis_name(index) for index, value in enumerate(probabilities) if value == max(probabilities)]
        return "" if solution in best else f"the solution is {solution}, but the observations favour {best[0]}"

    @safety(notes.Given, notes.Posted, notes.Guessed)
    def unique_entry_numbers(
        self, sim: BlackboardRun, noted: Noted[notes.Given | notes.Posted | notes.Guessed], memory: dict[Any, Any]
    ) -> str:
        """The board never gives two entries the same number, so no entry overwrites another."""
        previous, memory["latest"] = memory.get("latest", 0), noted.data.entry
        return "" if noted.data.entry > previous else f"entry {noted.data.entry} is posted after entry {previous}"

    @safety(notes.Posed, notes.Solved, notes.Abandoned)
    def no_problem_dropped(
        self, sim: BlackboardRun, noted: Noted[notes.Posed | notes.Solved | notes.Abandoned], memory: dict[Any, Any]
    ) -> str:
        """Problems are posed once and in turn, and abandoned only at a limit or if no source can contribute."""
        number = noted.data.problem
        if isinstance(noted.data, notes.Posed):
            ended = memory.get("ended", 0)
            return "" if number == ended + 1 else f"problem {number} is posed after {plural(ended, 'problem')} ended"
        memory["ended"] = number
        board = board_of(sim)
        is_at_limit = len(board.contents.entries) >= MAX_ENTRIES or len(board.topic.records) > MAX_CHANGES
        if isinstance(noted.data, notes.Solved) or is_at_limit or "join" in sim.disturbed:
            return ""
        for source in sim.alive(Source):
            is_current = source.replica.is_open and source.replica.entries == board.contents.entries
            if is_current and source.id not in sim.lifecycle.misbehaved and source.rate():
                return f"problem {number} is abandoned, although {source.name} can contribute"
        return ""

    @durability
    def state_is_durable(self, sim: BlackboardRun, agent: Agent) -> Iterator[str]:
        """The board keeps its entries and its published records in a crash."""
        if isinstance(agent, Board):
            yield f"problem {agent.topic.epoch} and its {len(agent.topic.records):,} records"
            yield from [f"entry {entry.number} ({entry.text})" for entry in agent.contents.entries.values()]

    @liveness(work=measure_work)
    def run_completes(self, sim: BlackboardRun) -> str:
        """Every problem is eventually solved, or abandoned for a stated reason."""
        board = board_of(sim)
        if self.is_endless or board.is_finished:
            return ""
        return f"problem {board.topic.epoch} has {len(board.contents.entries):,} entries"

    @liveness
    def subscribers_catch_up(self, sim: BlackboardRun) -> str:
        """The controller and every running source eventually receive all changes."""
        return lagging_subscriber(sim, board_of(sim).topic)


def _sudoku_error(contents: Contents, solution: str) -> str:
    digits = [int(digit) for digit in solution]
    if 0 in digits:
        return f"the solution leaves {cell_name(digits.index(0))} empty"
    if pair := duplicate_in(digits):
        return f"the solution has {digits[pair[0]]} in both {cell_name(pair[0])} and {cell_name(pair[1])}"
    for clue in contents.problem.clues if contents.problem else ():
        if digits[clue.cell] != clue.value:
            return f"the solution contradicts the clue {clue.text}"
    return ""
