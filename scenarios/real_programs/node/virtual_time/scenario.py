"""The scenario of `swarmscope node --virtual-time`."""

from collections.abc import Iterable
from typing import Any, ClassVar, Self

from engine.base.duration import SECOND, brief_duration
from engine.base.errors import CommandError, ParameterError
from engine.base.viewdata.panes import Headline
from engine.declarations.agent import Agent
from engine.declarations.counters import Count
from engine.declarations.decorators import command, hears, one_of
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.cluster import Cluster, parse_output, send_outputs
from scenarios.real_programs.node.notes import Completed, Initialized, ProgramExited, RequestDue, SetupRefused
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.protocol import LOG_ADVICE, MAX_OUTPUT_BYTES, TOO_MUCH_OUTPUT, shorten
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import due_phase, start_phase, time_left
from scenarios.real_programs.node.virtual_time.guide import GUIDE
from scenarios.real_programs.node.virtual_time.node import VirtualTimeNode
from scenarios.real_programs.node.virtual_time.notes import Aborted, ProgramRuns, SetupTimedOut
from scenarios.real_programs.node.virtual_time.params import VirtualTimeParams
from scenarios.real_programs.node.virtual_time.programs import Programs, Reaction

NEXT_PHASE = "next-phase"
NOT_RECORDED = (
    "the recording does not have what {node} does next; to continue, name the program: "
    "add -- PROGRAM to the replay command"
)

_OUTPUT_BYTES = Count("output bytes")
_ABORTED = Count("aborted")


class VirtualTimeNodes(Cluster):
    name = "node-virtual-time"
    title = "Real nodes in virtual time"
    guide = GUIDE
    Params = VirtualTimeParams
    params: VirtualTimeParams
    external_commands = frozenset({NEXT_PHASE})
    min_latency = 100  # a program's clock advances a little while it runs, and a message must not overtake it
    programs: ClassVar[Programs] = Programs()

    @classmethod
    def using(cls, programs: Programs) -> type[Self]:
        """Return this scenario with nodes that run `programs`. Each copy of a run has the same class."""
        return type(cls.__name__, (cls,), {"programs": programs, "__module__": __name__})

    def __init__(self, params: VirtualTimeParams | None = None) -> None:
        super().__init__(params)
        if self.params.revision > 1 and 0 < round(self.params.latency * SECOND) < self.min_latency:
            raise ParameterError(
                f"latency={brief_duration(round(self.params.latency * SECOND))} is too short for virtual time; "
                f"use at least {brief_duration(self.min_latency)}, or 0 for that minimum"
            )
        self.horizon = self.params.init_timeout + self.params.longest_test_s

    def create(self, name: str, role: str) -> Agent:
        return VirtualTimeNode(self.params) if role == "node" else super().create(name, role)

    def finished(self, sim: NodeRun) -> str:
        return abort_reason(sim) or super().finished(sim)

    def program_states(self, sim: NodeRun) -> tuple[str, ...]:
        return tuple([node.program_state for node in nodes_of(sim)])

    def headlines(self, sim: NodeRun) -> Iterable[Headline]:
        reason = abort_reason(sim)
        return [Headline((f"Test aborted: {reason}", "Test aborted"), "bad")] if reason else super().headlines(sim)

    # The programs

    @hears(ProgramRuns)
    def run_program(self, sim: NodeRun, noted: Any) -> None:
        node = one_of(VirtualTimeNode, sim, noted.agent)
        step = self.programs.step(node.name, node.program_state or node.name, noted.data.stimulus)
        if step is None:
            _abort(sim, node, NOT_RECORDED.format(node=node.name))
            return
        node.program_state = step.state
        _send_output(sim, node, noted.data, step.reaction)
        if step.reaction.problem:
            _abort(sim, node, step.reaction.problem)
        elif step.reaction.exit:
            _handle_exit(sim, node, step.reaction)
        elif not node.is_stopped:
            node.resume()

    @hears("slowed")
    def slow_clock(self, sim: NodeRun, noted: Any) -> None:
        if isinstance(node := sim.agents[noted.agent], VirtualTimeNode):
            node.follow_slowness()

    @hears(Initialized)
    def end_setup(self, sim: NodeRun, noted: Any) -> None:
        one_of(VirtualTimeNode, sim, noted.agent).end_setup()

    @hears(SetupRefused)
    def abort_after_refusal(self, sim: NodeRun, noted: Any) -> None:
        node, refusal = one_of(VirtualTimeNode, sim, noted.agent), noted.data
        if not node.was_ready:
            _abort(sim, node, f"{node.name} answered {refusal.request} with {refusal.reply}; {refusal.problem}")

    @hears(SetupTimedOut)
    def abort_after_silence(self, sim: NodeRun, noted: Any) -> None:
        node = one_of(VirtualTimeNode, sim, noted.agent)
        log = next((step.reaction.log for step in self.programs.past(node.program_state) if step.reaction.log), ())
        last_words = f" (standard error: {shorten(log[-1].strip())})" if log else ""
        _abort(sim, node, node.describe_silence(self.params.init_timeout, last_words))

    # The phases

    @hears(Initialized, Completed, RequestDue, "crash", "freeze", "leave", "failed")
    def check_phase(self, sim: NodeRun, noted: Any) -> None:
        if due_phase(sim):
            sim.schedule_internal(NEXT_PHASE, sim.now)

    @command(NEXT_PHASE)
    def next_phase(self, sim: NodeRun) -> None:
        """Start the next phase of the test if the current one is complete."""
        while not abort_reason(sim) and (phase := due_phase(sim)):
            start_phase(sim, phase)
            if phase == Phase.END:
                _stop_agents(sim)
            elif duration := time_left(sim):
                sim.schedule_internal(NEXT_PHASE, sim.now + duration)


def nodes_of(sim: NodeRun) -> list[VirtualTimeNode]:
    """Return all nodes, including those that are down."""
    return [one_of(VirtualTimeNode, sim, agent) for agent in range(sim.params.nodes)]


def abort_reason(sim: NodeRun) -> str:
    """Return why the test could not continue, or an empty string. An aborted test has no verdict."""
    return sim.failures[-1].error if _ABORTED.value(sim) else ""


def _send_output(sim: NodeRun, node: VirtualTimeNode, run: ProgramRuns, reaction: Reaction) -> None:
    try:
        outputs = [parse_output(node, line) for line in reaction.lines]
    except CommandError as error:
        _abort(sim, node, f"{error.message}; {LOG_ADVICE}")
        return
    cause = node.record(run, reaction, outputs)
    if cause and run.cause != sim.events:  # otherwise, the current event is the delivery of a line
        sim.set_timer_cause(cause)
    if outputs:
        text = "\n".join(reaction.lines)
        sim.add_to_digest(text)
        send_outputs(sim, [(node, output) for output in outputs])
        if _OUTPUT_BYTES.add(sim, len(text)) > MAX_OUTPUT_BYTES:
            _abort(sim, node, TOO_MUCH_OUTPUT)


def _handle_exit(sim: NodeRun, node: VirtualTimeNode, reaction: Reaction) -> None:
    how = f"{reaction.exit}{reaction.last_words}"
    if node.was_ready:
        sim.note(node.id, ProgramExited(how))
        sim.lifecycle.crash(node.id)
    else:
        _abort(sim, node, f"{node.name} died at start: the program {how}")


def _abort(sim: NodeRun, node: VirtualTimeNode, reason: str) -> None:
    """End the test without a verdict, because the program of `node` cannot be tested any further."""
    if not abort_reason(sim):
        _ABORTED.add(sim)
        sim.failed(node.id, reason)
        sim.note(node.id, Aborted(reason))
        sim.cancel_pending()
        _stop_agents(sim)


def _stop_agents(sim: NodeRun) -> None:
    """Let no program run again, and no client send another request."""
    for agent in sim.agents:
        for timer in list(agent.ctx.timers):
            agent.ctx.cancel_timer(timer)
        if isinstance(agent, VirtualTimeNode):
            agent.is_stopped = True
        elif isinstance(agent, Client):
            agent.phase = Phase.END
