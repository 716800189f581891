"""The worker, which runs one task at a time and votes on approvals."""

from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.workflow.protocol import messages, notes
from scenarios.workflow.protocol.messages import ORCHESTRATOR, SERVICE
from scenarios.workflow.protocol.outcome import Outcome
from scenarios.workflow.protocol.params import WorkflowParams

MAX_STORED_VOTES = 256
WORK = "finish task"  # the name of the timer that runs while the worker processes a task


class Worker(Agent):
    """A worker. A task is one call to the service, followed by `task_time` of work.

    The effect comes first, so a worker that crashes during a task leaves an effect that the orchestrator does not know.
    """

    durable = ("votes",)
    display = AgentDisplay(
        Field(
            "currentTask",
            "the state that it runs, and the task token",
            lambda agent: agent.assignment and agent.assignment.task,
        ),
        Field(
            "serviceOutcome",
            "the service's response for this task",
            lambda agent: agent.outcome and (agent.outcome.error or "success"),
        ),
        Field(
            "lastReported",
            "the token of the last task it finished",
            lambda agent: agent.last_result and agent.last_result.token,
        ),
        Field("approvalVotes", "stored votes, so that it never changes one", "votes", count=True),
        Field("taskTime", "how long it works on each task", "task_time"),
        timers={WORK: "task work", "send heartbeat": "heartbeat interval", "cast vote": "review of approval {}"},
        formats={"duration": "interval timeout heartbeat task_time"},
    )

    def __init__(self, params: WorkflowParams) -> None:
        self.votes: Recent[str, bool] = Recent(MAX_STORED_VOTES)  # by token; a worker never changes its vote
        self.assignment: messages.Assign | None = None
        self.outcome: Outcome | None = None  # of the current task, once the service has responded
        self.last_result: messages.Result | None = None
        self.task_time = round(params.task_time * SECOND)
        self._failure_rate = params.failure_rate

    def on_start(self) -> None:
        if self.ctx.now:  # the orchestrator knows the initial workers
            self.ctx.send(ORCHESTRATOR, messages.Ready())

    def on_restart(self) -> None:
        self.ctx.send(ORCHESTRATOR, messages.Ready(has_restarted=True))

    def on_timer(self, name: Any) -> None:
        match name:
            case "send heartbeat":
                self.send_heartbeat()
            case _ if name == WORK:
                self.finish_task()
            case "cast vote", token, execution:
                self.cast_vote(token, execution)
            case _:
                raise unknown_timer(self, name)

    def on_ping(self, sender: int, ping: messages.Ping) -> None:
        if self.assignment is None:
            self.ctx.send(ORCHESTRATOR, messages.Ready())

    # Tasks

    def is_running(self, token: str) -> bool:
        """Return whether `token` identifies the current task."""
        return self.assignment is not None and self.assignment.task.token == token

    def on_assign(self, sender: int, assignment: messages.Assign) -> None:
        """Start a task in place of the current one. The orchestrator repeats an assignment if it hears nothing."""
        token = assignment.task.token
        if self.last_result is not None and self.last_result.token == token:
            self.ctx.send(ORCHESTRATOR, self.last_result)
        elif self.is_running(token):
            self.ctx.send(ORCHESTRATOR, messages.Heartbeat(token))
        else:
            if self.assignment is not None:
                self.drop_task()
            self.assignment = assignment
            self.call_service(assignment)
            self.ctx.set_timer("send heartbeat", assignment.interval)

    def call_service(self, assignment: messages.Assign) -> None:
        """Call the service. The key is the same on every worker and in every attempt of this visit to the state."""
        self.ctx.send(SERVICE, messages.Call(assignment.task, f"visit {assignment.task.visit}", assignment.oldest))

    def send_heartbeat(self) -> None:
        """Send a heartbeat, and repeat the call if the service has not responded."""
        assignment = self.assignment
        assert assignment is not None
        self.ctx.send(ORCHESTRATOR, messages.Heartbeat(assignment.task.token))
        if self.outcome is None:
            self.call_service(assignment)
        self.ctx.set_timer("send heartbeat", assignment.interval)

    def on_response(self, sender: int, response: messages.Response) -> None:
        if self.outcome is None and self.is_running(response.token):
            self.outcome = response.outcome
            self.ctx.work(WORK, self.task_time)

    def finish_task(self) -> None:
        assert self.assignment is not None and self.outcome is not None
        self.last_result = messages.Result(self.assignment.task.token, self.outcome)
        self.ctx.send(ORCHESTRATOR, self.last_result)
        self.drop_task()

    def on_revoke(self, sender: int, revoke: messages.Revoke) -> None:
        if self.is_running(revoke.token):
            self.drop_task()

    def drop_task(self) -> None:
        self.assignment = self.outcome = None
        self.ctx.cancel_timer(WORK)
        self.ctx.cancel_timer("send heartbeat")

    # Votes

    def on_request_vote(self, sender: int, request: messages.RequestVote) -> None:
        """Repeat an earlier vote, or start the review. A review does not occupy the worker."""
        review = "cast vote", request.token, request.execution
        if request.token in self.votes:
            self.ctx.send(ORCHESTRATOR, messages.Vote(request.token, self.votes[request.token]))
        elif review not in self.ctx.timers:
            self.ctx.work(review, self.task_time)

    def cast_vote(self, token: str, execution: int) -> None:
        approves = self.ctx.choose("approve", not self.rng.chance(self._failure_rate))
        self.votes.put(token, approves)
        self.ctx.note(notes.Voted(execution, token, approves))
        self.ctx.send(ORCHESTRATOR, messages.Vote(token, approves))
