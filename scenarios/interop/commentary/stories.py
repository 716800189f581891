"""The story of a lost or late tool result: the agent retries, and its idempotency key keeps it to one execution."""

from itertools import chain

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_percent
from engine.declarations.decorators import one_of
from engine.declarations.obstacles import Repetition
from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.events import CAUSE, KIND, MESSAGE, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange
from scenarios.common.stops import fitting_stop
from scenarios.interop.commentary.headlines import obstacles
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.messages.envelopes import request_id, subject_of
from scenarios.interop.protocol.messages.mcp import CallTool, ToolResult
from scenarios.interop.protocol.profiles import TOOLS
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.queries import counters
from scenarios.interop.queries.run import InteropRun

MIN_LOSS, MAX_LOSS = 0.05, 0.75  # between these, a result is soon lost, and a retry soon gets its own


class LostResult(Story):
    """Follows a call that is retried although the tool has run: call `step` of the task `task_id`."""

    cues = hears = (notes.CallDeduplicated,)

    def __init__(self, sim: InteropRun, loss: float = 0) -> None:
        super().__init__(sim)
        self.loss = loss
        self.agent = self.server = self.order = self.step = self.attempts = self.lost_at = 0
        self.is_answered = False
        self.task_id = self.name = self.tool = self.call = ""

    @classmethod
    def at_change(cls, sim: InteropRun, change: FaultOrRepair) -> Story | None:
        """Return the story if all links from the tool server now lose the same share of its results."""
        params, servers = sim.params, [agent for agent in change.agents if sim.agents[agent].role == "tool-server"]
        if change.effect is not Effect.LOSS or not params.deduplicate or params.timeout <= params.longest_call:
            return None
        links = [sim.network.link_settings(server, agent.id) for server in servers for agent in sim.alive(RemoteAgent)]
        losses = {(link.loss or 0) / MILLION for link in links}
        loss = losses.pop() if len(losses) == 1 else 0
        is_due = loss > params.loss and MIN_LOSS <= loss <= MAX_LOSS and not has_stopped_work(sim)
        return cls(sim, loss) if is_due else None

    @classmethod
    def at_cue(cls, sim: InteropRun, change: FaultOrRepair, cue: Noted[notes.CallDeduplicated]) -> Story | None:
        """Return the story if the tool server has recognized a retry, and not the network's copy of a call."""
        if change.has_restarted(sim, cue.agent):  # it stores a result as it replies, so its crash has lost no reply
            return None
        events = chain(sim.calendar, reversed(sim.trace.ring))
        reply = next((one for one in events if one[CAUSE] == cue.index and isinstance(one[MESSAGE], ToolResult)), None)
        if reply is None or not change.concerns(reply[TARGET], cue.agent):
            return None
        call = subject_of(reply[MESSAGE].id)
        if reply[MESSAGE].id == request_id(call, 1):
            return None
        story, (task_id, _, step) = cls(sim), call.partition(".")
        story.choose_call(sim, reply, task_id, int(step), cue.data.order, cue.data.tool)
        sent = {one[MESSAGE].id for one in sim.trace.ring if isinstance(one[MESSAGE], CallTool)}
        story.attempts = sum([subject_of(id) == call for id in sent])
        story.omit("lost_result")
        return story

    def choose_call(self, sim: InteropRun, reply: Event, task_id: str, step: int, order: int, tool: str) -> None:
        self.agent, self.server, self.name = reply[TARGET], reply[SOURCE], sim.names[reply[TARGET]]
        self.task_id, self.step, self.order, self.tool = task_id, step, order, tool
        self.call = f"call {step} of order {order:,}"

    def open(self, sim: InteropRun) -> StoryStop:
        loss = format_percent(self.loss)
        return fitting_stop(
            f"The links began to lose {loss} of tool results. An agent retries a call without a result, but a tool "
            "must not run twice.",
            f"Links began to lose {loss} of results, so agents must retry.",
        )

    def follow(self, sim: InteropRun) -> None:
        if not self.task_id:
            return
        task = one_of(RemoteAgent, sim, self.agent).store.active.get(self.task_id)
        if task and len(task.outputs) < self.step:
            self.attempts = task.attempts
        else:
            self.is_answered = True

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
                        self.choose_call(sim, event, task.id, step, task.order.number, TOOLS[task.order.skill])
                        self.lost_at = event[TIME]
                        return fitting_stop(
                            f"tools ran {self.tool} for {self.call}, and stored the result under the call's "
                            "idempotency key. The reply was lost.",
                            f"tools ran {self.call}, but its result was lost.",
                            tone="warn",
                        )
        return None

    @stage("Wait for the retry", "{name} did not retry {call}")
    def retry(self, sim: InteropRun) -> StoryStop | None:
        if self.attempts < 2:
            return None
        wait = f"within its timeout of {format_span(round(sim.params.timeout * SECOND))}"
        if self.change.has_restarted(sim, self.agent):
            wait = "after its restart"
        return fitting_stop(
            f"{self.name} had no result {wait}, so it sent {self.call} again, with the same idempotency key.",
            f"No result came, so {self.name} retried with the same key.",
        )

    @stage("Wait for the tool server", "tools did not recognize the retry of {call}")
    def recognition(self, sim: InteropRun) -> StoryStop | None:
        noted = self.first(notes.CallDeduplicated, lambda one: one.data.order == self.order and one.time > self.lost_at)
        if noted is None:
            return None
        return fitting_stop(
            f"tools found the key of {self.call} among its stored results, so it resent that result without running "
            f"{self.tool} again.",
            f"tools knew the key, so it resent the result of order {self.order:,}.",
            note=noted,
        )

    @stage("Wait for the result", "{name} got no result for {call}")
    def result(self, sim: InteropRun) -> StoryStop | None:
        if not self.is_answered and can_exchange(sim, self.agent, self.server):
            return None
        if not self.is_answered:
            fact = f"No result could reach {self.name}"
            text = f"{fact} for {self.call}. {self.tool} ran once, and no retry runs it again."
            return fitting_stop(text, f"{fact}, but no retry reruns the tool.", tone="warn")
        attempts = plural(self.attempts, "attempt")
        return violation_stop(sim) or fitting_stop(
            f"{self.name} got the result of {self.call} after {attempts}. {self.tool} ran once, "
            "because all had the same key.",
            f"{attempts} had the same key, so the tool ran once.",
            tone="good",
        )


RETRIES = Repetition("Tool calls keep timing out", "retry", counters.RETRIES.value)
STORIES = Stories(responses=(LostResult,), obstacles=obstacles, patterns=(RETRIES,))
