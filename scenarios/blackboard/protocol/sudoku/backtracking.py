"""Dependency-directed backtracking (Stallman and Sussman 1977): which entry to retract after a contradiction."""

from scenarios.blackboard.protocol.entries import Claim, Entries, Entry, Proposal, with_dependents, with_support
from scenarios.blackboard.protocol.sudoku.grid import Grid, grid_of


def resolve_contradiction(entries: Entries) -> Proposal | None:
    """Return the retraction that removes the contradiction in `entries`.

    It blames the first deduction that does not follow from its support, or else the latest guess that the contradiction
    rests on. Return None if there is no contradiction, or if it follows from the clues alone.
    """
    contradiction = grid_of(entries).contradiction
    suspects = with_support(entries, contradiction)
    for entry in suspects.values():
        if entry.kind == "digit" and not follows_from_support(entry, entries):
            return Proposal(retracts=entry.number)
    guesses = [entry for entry in suspects.values() if entry.kind == "guess"]
    if not guesses:
        return None
    culprit = guesses[-1]
    # The exclusion rests on what the argument took from outside the culprit's consequences. It falls when they do.
    consequences = with_dependents(suspects, culprit.number)
    premises = {*contradiction, *[number for entry in consequences.values() for number in entry.support]}
    exclusion = Claim("exclusion", culprit.value, culprit.cell, tuple(sorted(premises - consequences.keys())))
    return Proposal((exclusion,), retracts=culprit.number)


def follows_from_support(entry: Entry, entries: Entries) -> bool:
    return Grid([entries[number] for number in entry.support]).forces(entry.cell, entry.value)
