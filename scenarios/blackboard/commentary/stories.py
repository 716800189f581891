"""The story of a wrong digit, from its posting to its retraction with all the entries that rest on it."""

from typing import Any

from engine.base.plural import plural
from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from scenarios.blackboard.checks.faults import Wrong
from scenarios.blackboard.commentary.headlines import obstacles
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.entries import Claim, Entries, Entry, with_dependents
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER, Change
from scenarios.blackboard.protocol.sudoku.agents import RULE_BY_SOURCE, Checker, Guesser
from scenarios.blackboard.protocol.sudoku.backtracking import follows_from_support, resolve_contradiction
from scenarios.blackboard.protocol.sudoku.grid import Grid, grid_of
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.silence import can_exchange
from scenarios.common.stops import fitting_stop

MIN_CONSEQUENCES = 5  # of the guess for which `N` waits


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


def _is_refutable(entry: Entry, entries: Entries) -> bool:
    """Return whether deductions lead to a contradiction, and `entry` is a guess or does not follow from its support."""
    is_suspect = entry.kind == "guess" or (entry.kind == "digit" and not follows_from_support(entry, entries))
    return is_suspect and _steps_to_contradiction([*entries.values()]) is not None


def _takes_part(sim: BlackboardRun, source: int) -> bool:
    return can_exchange(sim, source, BOARD) and can_exchange(sim, source, CONTROLLER)


class WrongEntry(Story):
    """Follows the first `entry` of a lying source that deductions can refute, and the `dependents` that rest on it."""

    cues = hears = (notes.Guessed, notes.Posted)
    usual_plan = ("posting", "contradiction", "retraction", "verdict")

    def __init__(self, sim: BlackboardRun, source: int) -> None:
        super().__init__(sim)
        self.source, self.name = source, sim.names[source]
        self.entry: Entry | None = None
        self.dependents: tuple[int, ...] = ()

    @classmethod
    def at_change(cls, sim: BlackboardRun, change: FaultOrRepair) -> Story | None:
        """Begin the story when a guesser begins to lie, and continue it while the checker can work."""
        if has_obstacle(sim) or not any(_takes_part(sim, checker.id) for checker in sim.alive(Checker)):
            return None
        if isinstance(change.previous, cls) and change.previous.entry and not change.previous.is_over:
            return change.previous
        faulty = [one.id for one in sim.alive(Guesser) if one.id in change.agents and one.mode == Wrong().name]
        return cls(sim, faulty[0]) if faulty and change.effect is Effect.LIES and _takes_part(sim, faulty[0]) else None

    @classmethod
    def at_cue(
        cls, sim: BlackboardRun, change: FaultOrRepair, cue: Noted[notes.Guessed | notes.Posted]
    ) -> Story | None:
        is_checked = any(_takes_part(sim, checker.id) for checker in sim.alive(Checker))
        return cls(sim, cue.data.author) if is_checked and sim.agents[cue.data.author].mode == Wrong().name else None

    def open(self, sim: BlackboardRun) -> StoryStop:
        return fitting_stop(
            f"{self.name} began to falsify its guesses. The board does not check an entry, but records the earlier "
            "entries that it rests on.",
            f"{self.name} began to falsify guesses; the board checks none.",
        )

    def follow(self, sim: BlackboardRun) -> None:
        entries = board_of(sim).contents.entries
        if self.entry is not None and self.entry.number in entries:
            self.dependents = tuple(with_dependents(entries, self.entry.number))[1:]

    @stage("Wait for a wrong guess", "No guess of {name} could be refuted")
    def posting(self, sim: BlackboardRun) -> StoryStop | None:
        entries = board_of(sim).contents.entries
        postings: list[Noted[Any]] = [*self.take(notes.Guessed), *self.take(notes.Posted)]
        for noted in postings:
            entry = entries.get(noted.data.entry)
            if entry and entry.author == self.source and _is_refutable(entry, entries):
                self.entry = entry
                posted = f"{self.name} posted the wrong {entry.kind} {entry.text}"
                return fitting_stop(
                    f"{posted} as entry {entry.number}. The other sources trust the board, so they deduce further "
                    "digits from it.",
                    f"{posted}; others trust the board.",
                    f"{posted}, unchecked.",
                    note=noted,
                    tone="warn",
                )
        return None

    @stage("Wait for a contradiction", "The wrong entry caused no contradiction")
    def contradiction(self, sim: BlackboardRun) -> StoryStop | None:
        assert self.entry is not None
        contents, text = board_of(sim).contents, self.entry.text
        if self.entry.number not in contents.entries or not contents.is_open:
            return self.pass_on(sim)
        conflict = grid_of(contents.entries).conflict
        blame = resolve_contradiction(contents.entries) if conflict else None
        if blame is None or blame.retracts != self.entry.number:
            return None
        built = f"{plural(len(self.dependents), 'entry')} built on {text}" if self.dependents else text
        culprit = "latest guess" if self.entry.kind == "guess" else "first unproven digit"
        fact = f"With {built}, some entries (!) came to {conflict}."
        return fitting_stop(
            f"{fact} The checker blames their {culprit}.", fact, f"A contradiction (!) arose from {built}.", tone="warn"
        )

    @stage("Wait for the retraction", "The wrong entry was not retracted")
    def retraction(self, sim: BlackboardRun) -> StoryStop | None:
        assert self.entry is not None
        board, text = board_of(sim), self.entry.text
        if self.entry.number in board.contents.entries and board.contents.is_open:
            return None
        changes = [one for one in board.topic.records if isinstance(one, Change) and self.entry in one.retracted]
        if not changes:
            return StoryStop(f"The problem was closed with {text} on the board.", tone="warn", is_ending=True)
        root, by = changes[0].retracted[0], sim.names[changes[0].author]
        retracted = {entry.number: entry for entry in changes[0].retracted}
        self.dependents = tuple(with_dependents(retracted, self.entry.number))[1:]
        self.heard = {}
        rule = "The board removes every entry that rests on a retracted one, directly or not."
        cascade = f" and {plural(len(self.dependents), 'entry')} built on it" if self.dependents else ""
        brief = f"{by} retracted {text}{cascade}."
        if root != self.entry:
            brief = f"{by} retracted {root.text}, and with it the wrong {text}."
        return fitting_stop(f"{brief} {rule}", brief)

    @stage("Wait for the next entry", "No source posted another entry")
    def verdict(self, sim: BlackboardRun) -> StoryStop | None:
        assert self.entry is not None
        posted: Noted[Any] | None = self.first(notes.Posted) or self.first(notes.Guessed)
        if posted is None:
            return None
        return violation_stop(sim) or fitting_stop(
            f"The new entry {posted.data.text} followed. Nothing rested on the wrong {self.entry.text}, "
            "because the board tracks each entry's support.",
            f"Nothing rested on {self.entry.text}: the board tracks each support.",
            tone="good",
        )


STORIES = Stories(responses=(WrongEntry,), obstacles=obstacles)
