"""The part of the orchestrator that collects the workers' votes for a `swarmscope:approve` Task."""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from engine.base.duration import SECOND
from engine.base.plural import plural
from scenarios.workflow import messages, notes
from scenarios.workflow.asl.errors import RUNTIME
from scenarios.workflow.asl.execution import TaskRequest
from scenarios.workflow.asl.resources import QUORUM
from scenarios.workflow.asl.values import describe, is_integer
from scenarios.workflow.capabilities import Capabilities
from scenarios.workflow.dispatcher import Dispatcher
from scenarios.workflow.mocks import Outcome
from scenarios.workflow.params import WorkflowParams

REJECTED = "Approval.Rejected"
MAX_REMINDER_DELAY = 16 * SECOND


class Poll(Struct):
    """An open vote. `votes` has an entry for each voter, which is None until it has voted."""

    task: TaskRequest
    quorum: int
    votes: dict[int, bool | None]
    reminder_delay: int
    yes: int = 0
    no: int = 0


class VoteCollector(Dispatcher):
    """Holds votes. The tally is not durable: after a restart, it asks again and the workers repeat their votes."""

    def __init__(self, params: WorkflowParams, capabilities: Capabilities) -> None:
        super().__init__(params, capabilities)
        self.polls: dict[str, Poll] = {}  # by token
        self._first_reminder = min(round(params.task_time * SECOND) + self._interval, MAX_REMINDER_DELAY)

    def on_timer(self, name: Any) -> None:
        match name:
            case "open poll", token:
                self.open_poll(token)
            case "request votes", token:
                self.request_votes(token)
            case _:
                super().on_timer(name)

    def open_poll(self, token: str) -> None:
        """Ask all workers to vote. The quorum is the Task's parameter `Quorum`, by default a majority."""
        task = self.open_task(token)
        assert task is not None
        voters = self.ctx.peers("worker")
        quorum = len(voters) // 2 + 1
        if isinstance(task.arguments, dict):
            quorum = task.arguments.get(QUORUM, quorum)
        if not is_integer(quorum) or quorum < 1:
            cause = f"the Quorum of {task.state} must be a whole number from 1, not {describe(quorum)}"
            self.record_outcome(task, Outcome(error=RUNTIME, cause=cause))
            self.dispatch()
            return
        self.record_start(task, self.id)
        self.polls[token] = poll = Poll(task, int(quorum), dict.fromkeys(voters), self._first_reminder)
        self.request_votes(token)
        self.count_votes(poll)

    def request_votes(self, token: str) -> None:
        """Ask the workers that have not voted, and repeat this with exponential backoff."""
        poll = self.polls[token]
        for voter, vote in poll.votes.items():
            if vote is None:
                self.ctx.send(voter, messages.RequestVote(token, poll.task.execution))
        self.ctx.set_timer(("request votes", token), poll.reminder_delay)
        poll.reminder_delay = min(2 * poll.reminder_delay, MAX_REMINDER_DELAY)

    def on_vote(self, sender: int, vote: messages.Vote) -> None:
        poll = self.polls.get(vote.token)
        if poll is not None and sender in poll.votes and poll.votes[sender] is None:
            poll.votes[sender] = vote.approves
            poll.yes += vote.approves
            poll.no += not vote.approves
            self.count_votes(poll)

    def count_votes(self, poll: Poll) -> None:
        """Approve as soon as a quorum has voted yes, and reject as soon as that is impossible."""
        task, voters = poll.task, len(poll.votes)
        if poll.yes >= poll.quorum:
            self.ctx.note(notes.Approved(task.execution, task.token, poll.yes, voters, poll.quorum))
            self.record_outcome(task, Outcome({"Approved": True, "Yes": poll.yes, "No": poll.no}))
        elif voters - poll.no < poll.quorum:
            reason = f"{poll.no} of {plural(voters, 'worker')} voted no, and the quorum is {poll.quorum}"
            self.ctx.note(notes.Rejected(task.execution, reason))
            self.record_outcome(task, Outcome(error=REJECTED, cause=reason))
        self.dispatch()

    def close_poll(self, token: str) -> None:
        self.polls.pop(token, None)
        self.ctx.cancel_timer(("open poll", token))
        self.ctx.cancel_timer(("request votes", token))
