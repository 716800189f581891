"""The story of a lost tool result: the agent retries the call, and its idempotency key keeps it to one execution."""

from __future__ import annotations

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_percent
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.events import KIND, MESSAGE, TARGET, TIME, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_fault
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import ActiveTask
from scenarios.interop.protocol.messages.envelopes import request_id
from scenarios.interop.protocol.messages.mcp import ToolResult
from scenarios.interop.protocol.profiles import TOOLS
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.queries.run import InteropRun


def choose(sim: InteropRun, trigger: Change) -> Story | None:
    """Return the story of loss on the links from the tool server, if calls have keys and no other fault is active."""
    params, loss = sim.params, sole_fault(sim, trigger, FaultKind.LOSS)
    if loss is None or not params.deduplicate or params.timeout <= params.longest_call:
        return None
    is_from_tools = loss.target and all(sim.agents[source].role == "tool-server" for source, _ in loss.target)
    return LostResult(sim, loss.value / MILLION) if is_from_tools else None


class LostResult(Story):
    """Follows the first call that loses the result of its first attempt: call `step` of the task `task_id`."""

    hears = (notes.CallDeduplicated,)

    def __init__(self, sim: InteropRun, loss: float) -> None:
        super().__init__(sim)
        self.loss = loss
        self.agent = self.order = self.step = self.attempts = self.lost_at = self.answered_at = 0
        self.task_id = self.name = self.tool = self.call = ""

    def open(self, sim: InteropRun) -> StoryStop:
        loss = format_percent(self.loss)
        return StoryStop(
            f"The links from the tool server now lose {loss} of its results. An agent retries a call that gets no "
            "result, but a tool has side effects and must not run twice.",
            f"{loss} of tool results are now lost, so agents must retry.",
        )

    def _waiting_task(self, sim: InteropRun) -> ActiveTask | None:
        """Return the task, unless its agent has the result of the call."""
        task = one_of(RemoteAgent, sim, self.agent).store.active.get(self.task_id)
        return task if task and len(task.outputs) < self.step else None

    def follow(self, sim: InteropRun) -> None:
        if self.task_id and (task := self._waiting_task(sim)):
            self.attempts = task.attempts
        elif self.task_id:
            self.answered_at = self.answered_at or sim.now + 1

    @stage("Wait for a lost result", "No tool result was lost")
    def lost_result(self, sim: InteropRun) -> StoryStop | None:
        since = max(self.start, sim.now - 2 * sim.fault_log.stories.interval)
        for _, event in sim.trace.ring.newest():
            if event[TIME] < since:
                break
            if event[KIND] == Kind.LOST and isinstance(event[MESSAGE], ToolResult):
                for task in one_of(RemoteAgent, sim, event[TARGET]).store.active.values():
                    step = len(task.outputs) + 1
                    if task.attempts == 1 and event[MESSAGE].id == request_id(f"{task.id}.{step}", 1):
                        self.agent, self.task_id, self.step, self.lost_at = event[TARGET], task.id, step, event[TIME]
                        return self._report_loss(sim, task)
        return None

    def _report_loss(self, sim: InteropRun, task: ActiveTask) -> StoryStop:
        self.name, self.order, self.tool = sim.names[self.agent], task.order.number, TOOLS[task.order.skill]
        self.call = f"call {self.step} of order {self.order:,}"
        return StoryStop(
            f"tools ran {self.tool} for {self.call}, and stored the result under the call's idempotency key. The "
            f"reply was lost, so {self.name} cannot tell if it ran.",
            f"tools ran {self.call}, but its result was lost.",
            tone="warn",
        )

    @stage("Wait for the retry", "{name} did not retry {call}")
    def retry(self, sim: InteropRun) -> StoryStop | None:
        if self.attempts < 2:
            return None
        timeout = format_span(round(sim.params.timeout * SECOND))
        return StoryStop(
            f"{self.name} had no result within its timeout of {timeout}, so it sent {self.call} again, with the same "
            "idempotency key.",
            f"{self.name} retried {self.call} with the same key.",
        )

    @stage("Wait for the tool server", "tools did not recognize the retry of {call}")
    def recognition(self, sim: InteropRun) -> StoryStop | None:
        noted = self.first(notes.CallDeduplicated, lambda one: one.data.order == self.order and one.time > self.lost_at)
        if noted is None:
            return None
        return StoryStop(
            f"tools found the key of {self.call} among its stored results. It sent that result again, and did not "
            f"run {self.tool} a second time.",
            f"tools knew the key, and resent the result of order {self.order:,}.",
            noted,
        )

    @stage("Wait for the result", "{name} got no result for {call}")
    def result(self, sim: InteropRun) -> StoryStop | None:
        if not self.answered_at:
            return None
        attempts, delay = plural(self.attempts, "attempt"), format_span(self.answered_at - self.lost_at)
        cost = f"The loss delayed it by {delay}."
        return violation_stop(sim, cost) or StoryStop(
            f"{self.name} has the result of {self.call}. It took {attempts}, but {self.tool} ran once, because all "
            f"had the same key. {cost}",
            f"Order {self.order:,}, call {self.step}: {attempts}, 1 execution, {delay} late.",
            tone="good",
        )


def followed_task(sim: InteropRun, agent: int) -> str:
    """Return the id of the task of `agent` that the present story follows, or an empty string."""
    story = sim.fault_log.stories.current
    return story.task_id if isinstance(story, LostResult) and story.agent == agent else ""
