"""The A2A client, which discovers agents and delegates tasks to them."""

from typing import Any

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.interop.protocol import notes, proofs
from scenarios.interop.protocol.directory import Directory
from scenarios.interop.protocol.messages import a2a, anp
from scenarios.interop.protocol.messages.envelopes import RpcError, request_id, subject_of
from scenarios.interop.protocol.params import InteropParams
from scenarios.interop.protocol.profiles import offered_skills, profile_of

WINDOW = 32
"""The most orders that an agent gets from its oldest open one on. This bounds what a server must remember."""


class Delegation(Struct):
    """An order that was sent to an agent, and what the client has heard of its task."""

    message: a2a.UserMessage
    agent: int
    since: int  # true time, because only the metrics use it
    attempts: int = 0
    task_id: str = ""
    is_completed: bool = False
    result: str | None = None

    @property
    def order(self) -> a2a.Order:
        return self.message.parts[0].data


class Workload(Struct):
    """The client's tasks. A task becomes a numbered order when it is delegated."""

    arrivals: int = 0  # not counting the tasks of commands
    waiting: dict[str, int] = {}  # the number of tasks that are not delegated yet, by skill; never 0
    queued_at: dict[str, list[int]] = {}  # when each of those tasks arrived (µs), by skill
    arrived_at: dict[int, int] = {}  # the same for each open order, by number
    orders: int = 0
    open: dict[str, Delegation] = {}  # by message id, oldest first
    windows: dict[int, list[str]] = {}  # each agent's message ids, from its oldest open one on


class Client(Agent):
    """Sends each task to an agent with the right skill, and follows it until it has the result.

    An order stays with its agent while that agent is unreachable, because the agent may already have run its tools.
    """

    durable = ("workload",)
    display = AgentDisplay(
        Field("waiting", "tasks not delegated yet, by skill", "workload.waiting"),
        Field("openOrders", "delegated tasks that have no result", "workload.open", count=True),
        Field("ordersSent", "the tasks delegated so far", "workload.orders"),
        Field(
            "undiscovered",
            "agents whose card it is still fetching",
            "directory.pending",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        Field("suspected", "agents silent since a timeout"),
        timers={
            "arrive": "next task arrival",
            "fetch documents": "discovery timeout",
            "retry": "timeout of message {}",
        },
        formats={"agent": "agent suspected", "time": "since", "_: time": "queued_at arrived_at", "duration": "timeout"},
    )

    def __init__(self, params: InteropParams) -> None:
        self._params = params
        self.timeout = round(params.timeout * SECOND)
        self.workload = Workload()
        self.directory = Directory()
        self.suspected: set[int] = set()  # agents that have not replied since a timeout
        self._membership = 0  # the value of `ctx.changes` at the last search for agents

    def on_start(self) -> None:
        self.look_for_agents()
        if self.expects_arrivals:
            self.ctx.set_timer("arrive", self._arrival_interval() if self.workload.arrivals else 0)
        for message_id in list(self.workload.open):
            self.retry(message_id)

    def on_timer(self, name: Any) -> None:
        match name:
            case "arrive":
                self.arrive()
            case "fetch documents":
                self.fetch_documents()
            case "retry", message_id:
                self.retry(message_id)
            case _:
                raise unknown_timer(self, name)

    # Arrivals

    @property
    def expects_arrivals(self) -> bool:
        params = self._params
        return params.rate > 0 and (not params.tasks or self.workload.arrivals < params.tasks)

    @property
    def has_work(self) -> bool:
        return bool(self.workload.open or self.workload.waiting) or self.expects_arrivals

    def _arrival_interval(self) -> int:
        return round(SECOND / self._params.rate)

    def arrive(self) -> None:
        skills = offered_skills(self._params.agents)
        self.submit(skills[self.workload.arrivals % len(skills)], 1)
        self.workload.arrivals += 1
        if self.expects_arrivals:
            self.ctx.set_timer("arrive", self._arrival_interval())

    def submit(self, skill: str, count: int) -> None:
        """Take on `count` new tasks that need `skill`."""
        self.ctx.note(notes.Submitted(count))
        self.look_for_agents()
        self.enqueue(skill, count, self.ctx.true_time)

    # Discovery

    def look_for_agents(self) -> None:
        """Start to discover the agents that are new. The client is told their addresses."""
        if self._membership != self.ctx.changes:
            self._membership = self.ctx.changes
            for agent in (*self.ctx.peers("remote-agent"), *self.ctx.peers("adapter")):
                if agent not in self.directory.skills:
                    self.directory.pending.setdefault(agent)
            self.fetch_documents()

    def rediscover(self) -> None:
        """Discard the directory, and discover all agents again."""
        self.directory, self._membership = Directory(), 0
        self.look_for_agents()

    def fetch_documents(self) -> None:
        """Request the next document from each undiscovered agent, and repeat this after the timeout."""
        pending = self.directory.pending
        for agent, did_document in list(pending.items()):
            if self.ctx.has_left(agent):
                del pending[agent]
            elif not self._uses_anp(agent):
                self.ctx.send(agent, a2a.GetCard())
            else:
                self.ctx.send(agent, anp.GetDid() if did_document is None else anp.GetDescription())
        if pending:
            self.ctx.set_timer("fetch documents", self.timeout)

    def _uses_anp(self, agent: int) -> bool:
        """Return whether the address that the client has for `agent` is that of an ANP description."""
        if self.ctx.role_of(agent) == "adapter":
            return False
        return profile_of(self.ctx.name_of(agent), self._params.discovery, self._params.mcp).uses_anp

    def on_agent_card(self, sender: int, card: a2a.AgentCard) -> None:
        if sender in self.directory.pending:
            self.add_agent(sender, tuple([skill.id for skill in card.skills]), is_signed=False)

    def on_did_document(self, sender: int, document: anp.DidDocument) -> None:
        if sender in self.directory.pending:
            self.directory.pending[sender] = document
            self.ctx.send(sender, anp.GetDescription())

    def on_agent_description(self, sender: int, description: anp.AgentDescription) -> None:
        document = self.directory.pending.get(sender)
        if document is None:
            return
        if self.trusts(description, document):
            self.add_agent(sender, (description.category,), is_signed=True)
        else:
            self.ctx.note(notes.BadSignature(sender))

    def trusts(self, description: anp.AgentDescription, document: anp.DidDocument) -> bool:
        return proofs.is_authentic(description, document)

    def add_agent(self, agent: int, skills: tuple[str, ...], *, is_signed: bool) -> None:
        self.directory.add(agent, skills)
        self.ctx.note(notes.Discovered(agent, skills, is_signed))
        self.delegate_waiting()

    # Delegation

    def enqueue(self, skill: str, count: int, arrived: int) -> None:
        self.workload.queued_at.setdefault(skill, []).extend([arrived] * count)
        self.workload.waiting[skill] = self.workload.waiting.get(skill, 0) + count
        self.delegate_waiting()

    def delegate_waiting(self) -> None:
        """Delegate as many waiting tasks as there are available agents for."""
        waiting = self.workload.waiting
        for skill in list(waiting):
            while skill in waiting and (agent := self.directory.choose(skill, self.is_available)) is not None:
                waiting[skill] -= 1
                if not waiting[skill]:
                    del waiting[skill]
                self.delegate(skill, agent)

    def is_available(self, agent: int) -> bool:
        has_room = len(self.workload.windows.get(agent, ())) < WINDOW
        return has_room and agent not in self.suspected and not self.ctx.has_left(agent)

    def delegate(self, skill: str, agent: int) -> None:
        workload = self.workload
        workload.orders = number = workload.orders + 1
        workload.arrived_at[number] = workload.queued_at[skill].pop(0)
        message_id = f"m{number}"
        message = a2a.UserMessage(message_id, (a2a.DataPart(a2a.Order(number, skill)),))
        workload.open[message_id] = delegation = Delegation(message, agent, self.ctx.true_time)
        workload.windows.setdefault(agent, []).append(message_id)
        self.ctx.note(notes.Delegated(number, skill, agent))
        self.send_request(delegation)

    def send_request(self, delegation: Delegation) -> None:
        """Send the order or, if its task is known, ask for the state of that task."""
        delegation.attempts += 1
        message_id = delegation.message.message_id
        rpc_id = request_id(message_id, delegation.attempts)
        if delegation.task_id:
            self.ctx.send(delegation.agent, a2a.GetTask(rpc_id, a2a.GetTaskParams(delegation.task_id)))
        else:
            self.ctx.send(delegation.agent, a2a.SendMessage(rpc_id, a2a.SendParams(delegation.message)))
        self.ctx.set_timer(("retry", message_id), self.timeout)

    def retry(self, message_id: str) -> None:
        delegation = self.workload.open[message_id]
        if self.ctx.has_left(delegation.agent):
            self.close(delegation)
            self.enqueue(delegation.order.skill, 1, self.workload.arrived_at.pop(delegation.order.number))
            return
        self.suspected.add(delegation.agent)
        note = notes.Polled if delegation.task_id else notes.Resent
        self.ctx.note(note(delegation.order.number, delegation.agent))
        self.send_request(delegation)

    def close(self, delegation: Delegation) -> None:
        workload, message_id = self.workload, delegation.message.message_id
        del workload.open[message_id]
        self.ctx.cancel_timer(("retry", message_id))
        window = workload.windows[delegation.agent]
        while window and window[0] not in workload.open:
            del window[0]

    # Replies

    def on_task_event(self, sender: int, event: a2a.TaskEvent) -> None:
        task = event.result.task
        self.update(sender, event.id, task.id, task.status, task.artifacts)

    def on_task_result(self, sender: int, reply: a2a.TaskResult) -> None:
        task = reply.result
        self.update(sender, reply.id, task.id, task.status, task.artifacts)

    def on_status_update(self, sender: int, event: a2a.StatusUpdate) -> None:
        change = event.result.status_update
        self.update(sender, event.id, change.task_id, change.status, ())

    def on_artifact_update(self, sender: int, event: a2a.ArtifactUpdate) -> None:
        change = event.result.artifact_update
        self.update(sender, event.id, change.task_id, a2a.WORKING, (change.artifact,))

    def on_rpc_error(self, sender: int, reply: RpcError) -> None:
        """Forget a task that its agent no longer has, so that the next retry sends the order again."""
        delegation = self.workload.open.get(subject_of(reply.id))
        if delegation is not None and reply.error.code == a2a.TASK_NOT_FOUND:
            delegation.task_id, delegation.is_completed, delegation.result = "", False, None

    def update(
        self, sender: int, rpc_id: str, task_id: str, status: a2a.TaskStatus, artifacts: tuple[a2a.Artifact, ...]
    ) -> None:
        """Apply what a reply says about a task."""
        self.suspected.discard(sender)
        delegation = self.workload.open.get(subject_of(rpc_id))
        # Without deduplication, a message can have several tasks. The client follows the first that it hears of.
        if delegation is not None and delegation.task_id in ("", task_id):
            delegation.task_id = task_id
            if artifacts:
                delegation.result = artifacts[0].parts[0].text
            if status.state == a2a.COMPLETED.state:
                delegation.is_completed = True
            if status.state == a2a.REJECTED.state:
                self.reassign(delegation)
            elif delegation.is_completed:
                self.complete(delegation)
        if self.workload.waiting:
            self.delegate_waiting()

    def complete(self, delegation: Delegation) -> None:
        """Close a completed task, unless its artifact is late or lost. The next retry then fetches the artifact."""
        if delegation.result is not None:
            self.close(delegation)
            order, duration = delegation.order.number, self.ctx.true_time - delegation.since
            self.ctx.note(notes.Completed(order, delegation.agent, delegation.task_id, delegation.result, duration))
            del self.workload.arrived_at[order]

    def reassign(self, delegation: Delegation) -> None:
        order = delegation.order
        self.close(delegation)
        self.directory.withdraw(delegation.agent, order.skill)
        self.ctx.note(notes.Rejected(order.number, order.skill, delegation.agent))
        self.enqueue(order.skill, 1, self.workload.arrived_at.pop(order.number))
