"""The invariants of the interop scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import A2aServer
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.params import InteropParams
from scenarios.interop.protocol.profiles import profile_of
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
from scenarios.interop.queries import counters
from scenarios.interop.queries.cluster import client_of, open_arrivals
from scenarios.interop.queries.run import InteropRun

OVERDUE_TIMEOUTS = 20  # per call of a task; an endless run reports an order that has been open for longer


def measure_work(sim: InteropRun) -> Work:
    """Count the tasks whose result the client has, and those that it waits for."""
    params, workload = sim.params, client_of(sim).workload
    waiting = len(workload.open) + sum(workload.waiting.values())
    gap, harms = 4 * params.calls * params.work, (Harm("execution", "repeated", counters.REPEATS.value(sim)),)
    return Work(
        "task",
        "completed",
        counters.COMPLETED.value(sim),
        waiting,
        gap,
        harms,
        delay=counters.LATENCY.name,
        open_arrivals=open_arrivals,
    )


class InteropInvariants(Scenario):
    """The part of the scenario that checks a run."""

    params: InteropParams

    @safety(notes.ExecutedAgain)
    def at_most_once(self, sim: InteropRun, noted: Noted[notes.ExecutedAgain], memory: dict[Any, Any]) -> str:
        """a tool runs at most once for each step of an order; this needs deduplicate=yes"""
        text = f"{noted.data.tool} ran twice for step {noted.data.step} of order {noted.data.order}"
        return text if self.params.deduplicate else Unpromised(f"{text}; deduplication is off")

    @safety(notes.Completed)
    def results_match(self, sim: InteropRun, noted: Noted[notes.Completed], memory: dict[Any, Any]) -> str:
        """the client accepts only the result that the agent has stored for a completed task"""
        completed = noted.data
        server = sim.agents[completed.agent]
        assert isinstance(server, A2aServer)
        task = server.store.get(completed.task_id)
        if task is None or (task.artifacts and task.artifacts[0].parts[0].text == completed.result):
            return ""  # A server may have evicted the task since it replied.
        return f"the client's result for order {completed.order} differs from that of {server.name}"

    @safety(notes.Discovered)
    def authentic_descriptions(self, sim: InteropRun, noted: Noted[notes.Discovered], memory: dict[Any, Any]) -> str:
        """the client takes from an ANP description only the skill that its agent has signed"""
        if not noted.data.is_signed:
            return NOT_CHECKED
        name = sim.names[noted.data.agent]
        believed = client_of(sim).directory.skills[noted.data.agent]
        if believed == (profile_of(name, self.params.discovery, self.params.mcp).skill,):
            return ""
        return f"the client believes that {name} offers {', '.join(believed)}"

    @safety(notes.Executed, notes.Completed, notes.Rejected)
    def work_was_done(
        self, sim: InteropRun, noted: Noted[notes.Executed | notes.Completed | notes.Rejected], memory: dict[Any, Any]
    ) -> str:
        """an order is completed only after each of its tool calls has run, and its result belongs to that order"""
        note = noted.data
        if isinstance(note, notes.Executed):
            if f"m{note.order}" in client_of(sim).workload.open:
                memory.setdefault(note.order, set()).add(note.step)
            return NOT_CHECKED
        steps = memory.pop(note.order, ())
        if isinstance(note, notes.Rejected):
            return NOT_CHECKED
        if not isinstance(sim.agents[note.agent], RemoteAgent):
            return "" if note.result.endswith(f"order {note.order}") else f"order {note.order} got “{note.result}”"
        if len(steps) == len(set(note.result.split(", "))) == self.params.calls:
            return ""
        return f"order {note.order} is completed with “{note.result}” after {plural(len(steps), 'tool call')}"

    @safety(notes.Delegated, notes.Completed)
    def none_lost(
        self, sim: InteropRun, noted: Noted[notes.Delegated | notes.Completed], memory: dict[Any, Any]
    ) -> str:
        """every task that has arrived is waiting, open or completed, and is counted once"""
        return _missing_tasks(sim)

    @durability
    def state_is_durable(self, sim: InteropRun, agent: Agent) -> Iterator[str]:
        """a crash loses no task, message id or stored result"""
        match agent:
            case Client(workload=workload):
                yield f"its {plural(len(workload.open) + sum(workload.waiting.values()), 'unfinished task')}"
            case A2aServer(store=store):
                yield from [f"the task {task}" for task in (*store.active, *store.finished)]
                yield from [f"the message id {message}" for message in store.by_message]
            case ToolServer():
                for caller, results in agent.results.items():
                    yield from [f"the result of call {key} by {sim.names[caller]}" for key in results]

    @liveness(work=measure_work)
    def tasks_complete(self, sim: InteropRun) -> str:
        """the client eventually has the result of every task; in an endless run, none is overdue or lacks an agent"""
        client = client_of(sim)
        workload = client.workload
        if not self.is_endless:
            if unfinished := len(workload.open) + sum(workload.waiting.values()):
                return f"{plural(unfinished, 'task')} without a result"
            return "more tasks will arrive" if client.expects_arrivals else _missing_tasks(sim)
        oldest = next(iter(workload.open.values()), None)
        if oldest and sim.now - oldest.since > OVERDUE_TIMEOUTS * self.params.calls * client.timeout:
            return f"order {oldest.order.number} is overdue at {sim.names[oldest.agent]}"
        missing = [skill for skill in workload.waiting if not client.directory.providers.get(skill)]
        return f"no known agent offers {', '.join(missing)}" if missing else ""


def _missing_tasks(sim: InteropRun) -> str:
    """Describe any difference between the tasks that have arrived and those that are accounted for."""
    workload, arrived = client_of(sim).workload, counters.TASKS.value(sim)
    accounted = counters.COMPLETED.value(sim) + len(workload.open) + sum(workload.waiting.values())
    return "" if accounted == arrived else f"{plural(arrived, 'task')} arrived, but {accounted} are accounted for"
