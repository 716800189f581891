"""The story of a wrong guess, from its posting to its retraction with all the entries that rest on it."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change as FaultChange
from scenarios.blackboard.checks.faults import Wrong
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.entries import Claim, Entry, with_dependents
from scenarios.blackboard.protocol.messages import BOARD, Change
from scenarios.blackboard.protocol.sudoku.agents import RULE_BY_SOURCE, Checker, Guesser
from scenarios.blackboard.protocol.sudoku.backtracking import resolve_contradiction
from scenarios.blackboard.protocol.sudoku.grid import Grid, grid_of
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.sole_fault import sole_fault

MIN_CONSEQUENCES = 5  # of the guess for which `N` waits


def choose(sim: BlackboardRun, trigger: FaultChange) -> Story | None:
    """Return the story of a guesser that falsifies its guesses, if the run has a checker and no other fault."""
    fault = sole_fault(sim, trigger, FaultKind.BYZANTINE)
    if fault is None or fault.value != Wrong().name or not sim.alive(Checker):
        return None
    return WrongGuess(sim, fault.target) if isinstance(sim.agents[fault.target], Guesser) else None


def can_mislead(sim: BlackboardRun) -> bool:
    """Return whether a guesser is at work on a guess that, if falsified, is refuted only after several deductions."""
    for guesser in sim.alive(Guesser):
        if guesser.is_working and (proposal := Wrong().choose(guesser, "proposal", guesser.propose())):
            guess = proposal.claims[0].as_entry(board_of(sim).last_entry + 1, guesser.id)
            return (_steps_to_contradiction([*guesser.replica.entries.values(), guess]) or 0) >= MIN_CONSEQUENCES
    return False


def _steps_to_contradiction(entries: list[Entry]) -> int | None:
    """Return how many naked and hidden singles lead from `entries` to a contradiction, or None if they lead to none."""
    deduced: list[Entry] = []
    while not (grid := Grid([*entries, *deduced])).contradiction:
        hidden = [
            (cell, digit) for rule in RULE_BY_SOURCE.values() for cell, (digit, _) in grid.hidden_singles(rule).items()
        ]
        singles = [*grid.naked_singles().items(), *hidden]
        if not singles:
            return None
        cell, digit = singles[0]
        deduced.append(Claim("digit", digit, cell).as_entry(entries[-1].number + len(deduced) + 1, BOARD))
    return len(deduced)


class WrongGuess(Story):
    """Follows the first `entry` of a guesser that deductions can refute, and the `dependents` that rest on it."""

    hears = (notes.Guessed,)
    usual_plan = ("posting", "contradiction", "retraction", "verdict")

    def __init__(self, sim: BlackboardRun, source: int) -> None:
        super().__init__(sim)
        self.source, self.name = source, sim.names[source]
        self.entry: Entry | None = None
        self.dependents: tuple[int, ...] = ()
        self.posted_at = self.lifetime = 0

    def open(self, sim: BlackboardRun) -> StoryStop:
        return StoryStop(
            f"{self.name} now changes the digit of each guess. The board does not check an entry, but records which "
            "entries support it.",
            f"{self.name} now falsifies its guesses; the board checks none.",
        )

    def follow(self, sim: BlackboardRun) -> None:
        entries = board_of(sim).contents.entries
        if self.entry is not None and self.entry.number in entries:
            self.dependents = tuple(with_dependents(entries, self.entry.number))[1:]

    @stage("Wait for a wrong guess", "No guess of {name} could be refuted")
    def posting(self, sim: BlackboardRun) -> StoryStop | None:
        entries = board_of(sim).contents.entries
        for noted in self.take(notes.Guessed):
            entry = entries.get(noted.data.entry)
            if entry and entry.author == self.source and _steps_to_contradiction([*entries.values()]) is not None:
                self.entry, self.posted_at = entry, noted.time
                return StoryStop(
                    f"{self.name} posted the wrong guess {entry.text} as entry {entry.number}. The other sources trust "
                    "the board, so they deduce further digits from it.",
                    f"{self.name} posted the wrong guess {entry.text}; others trust it.",
                    noted,
                    "warn",
                )
        return None

    @stage("Wait for a contradiction", "The wrong entry caused no contradiction")
    def contradiction(self, sim: BlackboardRun) -> StoryStop | None:
        assert self.entry is not None
        contents, text = board_of(sim).contents, self.entry.text
        if self.entry.number not in contents.entries or not contents.is_open:
            return self.pass_on(sim)
        blame = resolve_contradiction(contents.entries) if grid_of(contents.entries).contradiction else None
        if blame is None or blame.retracts != self.entry.number:
            return None
        built = f"{plural(len(self.dependents), 'entry')} built on {text}"
        return StoryStop(
            f"With {built}, the grid reached a contradiction (!). The checker traces its support back, and blames "
            "the latest guess behind it.",
            f"Contradiction (!), with {built}.",
            tone="warn",
        )

    @stage("Wait for the retraction", "The wrong entry was not retracted")
    def retraction(self, sim: BlackboardRun) -> StoryStop | None:
        assert self.entry is not None
        board, text = board_of(sim), self.entry.text
        if self.entry.number in board.contents.entries and board.contents.is_open:
            return None
        changes = [one for one in board.topic.records if isinstance(one, Change) and self.entry in one.retracted]
        if not changes:
            return StoryStop(f"The problem was closed with {text} still on the board.", tone="warn", is_ending=True)
        root, by = changes[0].retracted[0], sim.names[changes[0].author]
        retracted = {entry.number: entry for entry in changes[0].retracted}
        self.dependents = tuple(with_dependents(retracted, self.entry.number))[1:]
        self.lifetime = sim.now + 1 - self.posted_at
        rule = "The board removes every entry that rests on a retracted one, directly or not."
        brief = f"{by} retracted {text} and {plural(len(self.dependents), 'dependent entry')}."
        if root != self.entry:
            brief = f"{by} retracted {root.text}, and with it the wrong {text}."
        return StoryStop(f"{brief} {rule}", brief)

    @stage("Check the board", "The board was not checked")
    def verdict(self, sim: BlackboardRun) -> StoryStop:
        assert self.entry is not None
        lost = plural(len(self.dependents), "entry")
        cost = f"In {format_span(self.lifetime)} on the board, it wasted {lost} of other work."
        return violation_stop(sim, cost) or StoryStop(
            f"No entry rests on {self.entry.text} any more: each remaining entry has all its support on the board. "
            f"{cost}",
            f"Nothing rests on {self.entry.text} any more; it wasted {lost}.",
            tone="good",
        )
