"""The board: it stores the entries, and publishes every change on its topic."""

from collections.abc import Iterable
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.contents import Contents
from scenarios.blackboard.protocol.entries import Claim, Entry, Proposal, with_dependents
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.common.timers import unknown_timer
from scenarios.common.topics import Fetch, Topic

MAX_ENTRIES = 1000  # on the board at one time
MAX_CHANGES = 10_000  # per problem
PAUSE_S = 2.0  # between two problems


class Board(Agent):
    """Poses the problems, and applies the sources' contributions. A subclass defines the kind of problem."""

    durable = ("topic", "contents", "last_entry")
    display = AgentDisplay(
        Field("problem", "the number of the current problem", "topic.epoch"),
        Field("entries", "the hypotheses and facts on the board", "contents.entries", count=True),
        Field(
            "latestEntry",
            "the newest entry on the board",
            lambda agent: next(reversed(agent.contents.entries.values()), None),
        ),
        Field("open", "whether the problem is still being solved", "contents.is_open"),
        Field("version", "problem number:changes made so far", "topic.end"),
        timers={"pose": "next problem"},
    )

    def __init__(self, params: BlackboardParams) -> None:
        self._params = params
        self.topic = Topic(m.BOARD_TOPIC)
        self.contents = Contents()
        self.last_entry = 0

    def new_problem(self, number: int) -> m.Problem:
        """Return the problem `number`, counted from 1."""
        raise NotImplementedError

    def solution(self) -> str:
        """Return the solution that the entries amount to, or "" if they are incomplete."""
        raise NotImplementedError

    def obstacle(self) -> str:
        """Return why the entries are incomplete although no source can add to them."""
        return "no source can contribute"

    @property
    def is_finished(self) -> bool:
        """Whether the last problem is closed."""
        return self.contents.outcome is not None and self.topic.epoch == self._params.problems

    def on_start(self) -> None:
        if not (self.contents.is_open or self.is_finished):
            self.ctx.set_timer("pose", 0)

    def on_timer(self, name: Any) -> None:
        match name:
            case "pose":
                self.pose()
            case _:
                raise unknown_timer(self, name)

    def on_fetch(self, sender: int, fetch: Fetch) -> None:
        self.topic.serve(self.ctx, sender, fetch)

    def pose(self) -> None:
        """Clear the board and put the next problem on it."""
        self.ctx.cancel_timer("pose")  # a command at the start of the run poses the first problem early
        problem = self.new_problem(self.topic.epoch + 1)
        self.contents.apply(problem)
        self.topic.begin_epoch(self.ctx, problem)
        self.ctx.note(notes.Posed(problem.number))
        for clue in problem.clues:
            self.ctx.note(notes.Given(clue.number))

    def number_claims(self, claims: Iterable[Claim], author: int) -> tuple[Entry, ...]:
        """Return `claims` as entries with the next numbers."""
        entries = tuple([claim.as_entry(number, author) for number, claim in enumerate(claims, self.last_entry + 1)])
        self.last_entry += len(entries)
        return entries

    def on_contribution(self, sender: int, contribution: m.Contribution) -> None:
        """Apply a contribution only to the state that its source has seen.

        This discards duplicates, and claims whose support has been retracted since. The source offers again when it
        has caught up.
        """
        if contribution.position == self.topic.end and self.contents.is_open:
            self.change(sender, contribution.proposal)

    def change(self, author: int, proposal: Proposal) -> None:
        """Retract the entry that `proposal` names with all that rests on it, and post its claims."""
        retracted = () if proposal.retracts is None else self.cascade(proposal.retracts)
        posted = self.number_claims(proposal.claims, author)
        self.ctx.cancel_timer("pose")  # a command can reopen a closed problem
        self.append(m.Change(author, retracted, posted))
        if retracted:
            root = retracted[0]
            self.ctx.note(notes.Retracted(root.number, author, root.author, root.text, len(retracted) - 1))
        for entry in posted:
            note = notes.Guessed if entry.kind == "guess" else notes.Posted
            self.ctx.note(note(entry.number, author, entry.text))
        if len(self.contents.entries) >= MAX_ENTRIES:
            self.close(m.Outcome("", f"the board is full ({MAX_ENTRIES:,} entries)"))
        elif len(self.topic.records) > MAX_CHANGES:
            self.close(m.Outcome("", f"the limit of {MAX_CHANGES:,} changes is reached"))

    def cascade(self, number: int) -> tuple[Entry, ...]:
        """Return the entries that fall with the entry `number`, starting with itself."""
        return tuple(with_dependents(self.contents.entries, number).values())

    def on_idle(self, sender: int, idle: m.Idle) -> None:
        """Close the problem if it is solved. Give up only if every source has said that it has nothing to add."""
        if idle.position != self.topic.end or not self.contents.is_open:
            return
        if solution := self.solution():
            self.close(m.Outcome(solution))
        elif idle.is_unanimous:
            self.close(m.Outcome("", self.obstacle()))

    def close(self, outcome: m.Outcome) -> None:
        """Publish the outcome, and schedule the next problem if there is one."""
        problem = self.topic.epoch
        self.append(outcome)
        self.ctx.note(
            notes.Solved(problem, outcome.solution) if outcome.solution else notes.Abandoned(problem, outcome.obstacle)
        )
        if not self.is_finished:
            self.ctx.set_timer("pose", round(PAUSE_S * SECOND))

    def append(self, record: m.Change | m.Outcome) -> None:
        """Apply `record` to the board's own contents, and publish it."""
        self.contents.apply(record)
        self.topic.append(self.ctx, record)
