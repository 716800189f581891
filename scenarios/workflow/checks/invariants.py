"""The invariants of the workflow scenario."""

from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.decorators import liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.protocols.sequences import Numbers
from engine.runtime.events import TIME
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.workflow.protocol import notes
from scenarios.workflow.protocol.asl.execution import NO_THREAD, Execution, execution_name
from scenarios.workflow.protocol.messages import ORCHESTRATOR
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun

LONG_WAIT = 60 * SECOND
MAX_UNSETTLED = 1_000  # ended executions whose tasks may still have a first effect


def measure_work(sim: WorkflowRun) -> Work:
    """Count the tasks that workers have completed, and those that are queued or running.

    An execution may rightly wait for days, for a timer or a callback, so executions are not the unit.
    """
    orchestrator = orchestrator_of(sim)
    is_blocked = not sim.is_up(ORCHESTRATOR) and (sim.scenario.is_endless or orchestrator.histories)
    waiting = len(orchestrator.queue.tasks) + len(orchestrator.leases) or (None if is_blocked else 0)
    gap = LONGEST_EXPONENTIAL * sim.params.task_time
    harms = (Harm("execution", "failed", counters.FAILED.value(sim)),)
    return Work("task", "completed", counters.COMPLETED.value(sim), waiting, gap, harms)


class WorkflowInvariants(Scenario):
    """The invariants, as a base class of the scenario."""

    @safety(notes.EffectApplied, *notes.ENDINGS)
    def effect_once(self, sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """a task has its effect at most once, however often it is retried"""
        note = noted.data
        if "effects" not in memory:
            memory["effects"] = _Effects()
        effects: _Effects = memory["effects"]
        orchestrator = orchestrator_of(sim)
        if not isinstance(note, notes.EffectApplied):
            effects.end(note.execution, _task_visits(orchestrator, note.execution))
            return NOT_CHECKED
        if not effects.add(note.execution, note.visit, is_running=note.execution in orchestrator.histories):
            return f"{note.state} of e-{note.execution} had its effect twice"
        return ""

    @safety(notes.EffectApplied, notes.TaskCompleted, *notes.ENDINGS)
    def result_has_effect(self, sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """a task counts as successful only if the service has applied its effect"""
        note = noted.data
        applied = _facts(sim, noted, memory)
        if isinstance(note, notes.EffectApplied):
            applied.add(note.visit)
        if not isinstance(note, notes.TaskCompleted):
            return NOT_CHECKED
        if note.visit not in applied:
            return (
                f"{sim.names[note.worker]} completed {note.state} of e-{note.execution}, but the service never ran it"
            )
        return ""

    @safety("crash", notes.Recovered)
    def replay_restores_state(self, sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """after a restart, every execution has the states, data, tasks and timers that it had before the crash"""
        if noted.agent != ORCHESTRATOR:
            return NOT_CHECKED
        current = {number: _fingerprint(execution) for number, execution in orchestrator_of(sim).running.items()}
        if noted.kind == "crash":
            memory["before"] = current
            return NOT_CHECKED
        before = memory.pop("before", current)
        changed = [number for number in before | current if before.get(number) != current.get(number)]
        return f"the replay of {execution_name(changed[0])} differs from its state before the crash" if changed else ""

    @safety(notes.ExecutionStarted, *notes.ENDINGS)
    def execution_once(self, sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """each execution starts once and ends at most once"""
        verb = "started" if isinstance(noted.data, notes.ExecutionStarted) else "ended"
        is_first = memory.setdefault(verb, Numbers()).add(noted.data.execution)
        return "" if is_first else f"e-{noted.data.execution} {verb} twice"

    @safety(notes.Voted, notes.Approved, *notes.ENDINGS)
    def approval_has_quorum(self, sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """a step is approved only if a quorum of distinct workers has voted yes"""
        note = noted.data
        approvals = _facts(sim, noted, memory)
        if isinstance(note, notes.Voted) and note.approves:
            approvals.add((note.token, noted.agent))
        if not isinstance(note, notes.Approved):
            return NOT_CHECKED
        yes = sum([(note.token, agent.id) in approvals for agent in sim.agents])
        if yes < note.quorum:
            return f"e-{note.execution} was approved with {plural(yes, 'yes vote')}, but the quorum is {note.quorum}"
        return ""

    @liveness(work=measure_work)
    def executions_end(self, sim: WorkflowRun) -> str:
        """every execution eventually ends, unless it is waiting for a timer that is more than a minute away; in an
        endless run, none is overdue
        """
        orchestrator = orchestrator_of(sim)
        active = [execution for execution in orchestrator.running.values() if not _is_asleep(sim, execution)]
        if self.is_endless:  # some execution is always running, so only an old one counts
            active = [execution for execution in active if orchestrator.ctx.steady - execution.started_at > LONG_WAIT]
        if not active:
            return ""
        return f"{plural(len(active), 'execution')} running; the oldest is {active[0].name}, in {active[0].states[-1]}"


class _Effects:
    """Tells the first effect of a task from a repeated one, also after its execution has ended.

    For a running execution it keeps the visits that had their effect. For one that has ended it keeps those that had
    none, because a call may still be in flight. Most executions have no such visit, and then need no entry.
    """

    def __init__(self) -> None:
        self._applied: dict[int, set[int]] = {}
        self._unsettled: Recent[int, set[int]] = Recent(MAX_UNSETTLED)
        self._forgotten = 0  # an execution up to this number may have lost its entry in `_unsettled`

    def add(self, execution: int, visit: int, *, is_running: bool) -> bool:
        """Record an effect. Return False if it is known to be a repetition."""
        if is_running:
            applied = self._applied.setdefault(execution, set())
            is_first = visit not in applied
            applied.add(visit)
            return is_first
        if execution not in self._unsettled:
            return execution <= self._forgotten
        is_first = visit in self._unsettled[execution]
        self._unsettled[execution].discard(visit)
        return is_first

    def end(self, execution: int, task_visits: set[int]) -> None:
        """Record that an execution has ended after these visits to states that run a task."""
        if unsettled := task_visits - self._applied.pop(execution, set()):
            if len(self._unsettled) == MAX_UNSETTLED:
                self._forgotten = max(self._forgotten, next(iter(self._unsettled)))
            self._unsettled.put(execution, unsettled)


def _task_visits(orchestrator: Orchestrator, number: int) -> set[int]:
    """Return the visits of an ended execution that may have called the service."""
    summary, states = orchestrator.ended[number], orchestrator.definition.states
    if summary.definition != orchestrator.definition.name:
        return set(range(len(summary.states)))
    return {visit for visit, name in enumerate(summary.states) if name not in states or states[name].task_resource}


def _facts(sim: WorkflowRun, noted: Noted, memory: dict[Any, Any]) -> set[Any]:
    """Return the set that an invariant keeps for the execution of a note. It is discarded when the execution ends."""
    number = noted.data.execution
    if number not in orchestrator_of(sim).histories:
        memory.pop(number, None)
        return set()
    facts: set[Any] = memory.setdefault(number, set())
    return facts


def _fingerprint(execution: Execution) -> str:
    return repr((execution.definition, execution.states, execution.threads, execution.tasks, execution.timers))


def _is_asleep(sim: WorkflowRun, execution: Execution) -> bool:
    """Return whether `execution` needs no worker, and all its timers are set and far away."""
    if not all(task.is_submitted for task in execution.tasks.values()):
        return False
    armed = orchestrator_of(sim).ctx.timers  # these have true times, unlike the execution's own
    timers = [armed.get(("fire", execution.number, *key)) for key in execution.timers if key[0] != NO_THREAD]
    return bool(timers) and all(timer is not None and timer[TIME] > sim.now + LONG_WAIT for timer in timers)
