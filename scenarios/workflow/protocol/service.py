"""The service, which stands for every resource that a definition names. Tasks have their effects here."""

from collections.abc import Iterable

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.workflow.protocol import messages, notes
from scenarios.workflow.protocol.asl.errors import TASK_FAILED
from scenarios.workflow.protocol.asl.execution import TaskRequest
from scenarios.workflow.protocol.data import RunData
from scenarios.workflow.protocol.outcome import Outcome
from scenarios.workflow.protocol.params import WorkflowParams

_ENDED = Outcome(error=TASK_FAILED, cause="the execution has ended")


class Service(Agent):
    """An idempotent receiver: it stores each outcome, and answers a repeated call from that store.

    A success is stored under the call's key, so no later attempt repeats the effect. A failure has no effect and is
    stored under the attempt's token, so a retry runs again.
    """

    durable = ("outcomes", "oldest", "data", "earlier_data")
    display = AgentDisplay(
        Field(
            "storedOutcomes",
            "results kept to answer repeated calls",
            lambda agent: sum(map(len, agent.outcomes.values())),
        ),
        Field(
            "executions",
            "executions that have stored outcomes",
            "outcomes",
            lambda value, formatter: formatter.text([f"e-{number}" for number in value]),
        ),
        Field("oldestExecution", "outcomes of earlier ones are discarded", "oldest"),
        Field("mockedStates", "states whose results come from mocks", lambda agent: list(agent.data.mocks.responses)),
        Field("failureRate", "the chance that a task fails at random", "_failure_rate", "percent"),
    )

    def __init__(self, params: WorkflowParams, data: RunData) -> None:
        self.outcomes: dict[int, dict[str, Outcome]] = {}  # by execution
        self.oldest = 1  # the outcomes of earlier executions are discarded
        self.data = data
        self.earlier_data: dict[int, RunData] = {}  # for the executions that finish on an earlier definition
        self._failure_rate = params.failure_rate

    def redefine(self, data: RunData, unmoved: Iterable[int]) -> None:
        """Use `data` from now on, except for the `unmoved` executions."""
        self.earlier_data = {number: self.earlier_data.get(number, self.data) for number in unmoved}
        self.data = data

    def on_call(self, sender: int, call: messages.Call) -> None:
        if call.oldest > self.oldest:
            self.oldest = call.oldest
            self.outcomes = {number: stored for number, stored in self.outcomes.items() if number >= call.oldest}
        is_late = call.task.execution < self.oldest
        self.ctx.send(sender, messages.Response(call.task.token, _ENDED if is_late else self.outcome_of(sender, call)))

    def outcome_of(self, worker: int, call: messages.Call) -> Outcome:
        """Return the stored outcome of a call, or run its task."""
        task = call.task
        stored = self.outcomes.setdefault(task.execution, {})
        if call.key in stored:
            self.ctx.note(notes.Deduplicated(task.execution, task.state, worker))
            return stored[call.key]
        if task.token in stored:
            return stored[task.token]
        outcome = self.run(task)
        stored[task.token if outcome.error else call.key] = outcome
        return outcome

    def run(self, task: TaskRequest) -> Outcome:
        data = self.earlier_data.get(task.execution, self.data)
        if self._failure_rate and self.rng.chance(self._failure_rate):
            return Outcome(error=TASK_FAILED, cause=data.random_failure_cause(self.ctx.seed, task))
        outcome = data.outcome(self.ctx.seed, task)
        if not outcome.error:
            self.ctx.note(notes.EffectApplied(task.execution, task.state, task.visit))
        return outcome
