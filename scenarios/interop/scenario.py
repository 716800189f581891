"""The interop scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.errors import CommandError
from engine.declarations.decorators import Role, arg, command, hears
from engine.declarations.partitions import ProposedPartition
from engine.runtime.trace.trace import Noted
from scenarios.catalog import introduction_of
from scenarios.interop.checks import theory
from scenarios.interop.checks.faults import MISBEHAVIOURS
from scenarios.interop.checks.invariants import InteropInvariants
from scenarios.interop.checks.metrics import InteropMetrics
from scenarios.interop.commentary import headlines, stories
from scenarios.interop.commentary.guide import GUIDE
from scenarios.interop.commentary.tutorials import EXPERIMENTS
from scenarios.interop.protocol.a2a_server import A2aServer
from scenarios.interop.protocol.adapter import Adapter
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.legacy_agent import LegacyAgent
from scenarios.interop.protocol.params import MAX_TASKS, InteropParams
from scenarios.interop.protocol.profiles import SKILLS, offered_skills
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.spec import PROTOCOL
from scenarios.interop.protocol.tool_server import ToolServer
from scenarios.interop.queries import counters
from scenarios.interop.queries.cluster import client_of
from scenarios.interop.queries.run import InteropRun
from scenarios.interop.screen import labels, views

HORIZON_TIMEOUTS = 200  # per call of a task; the time that a run has after its last arrival


class Interop(InteropMetrics, InteropInvariants):
    """The parts of `interop`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("interop")
    sources = (
        "Model Context Protocol, versions 2025-11-25 and 2026-07-28",
        "Agent2Agent (A2A) Protocol Specification 1.0",
        "Agent Communication Protocol 0.2.0",
        "Agent Network Protocol: did:wba and agent descriptions",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"tasks": 0},
        "lossy": {"tasks": 0, "loss": 0.2, "deduplicate": False},
    }
    default_speed = 0.25
    rate_window = 5.0
    preview_at = 1.5

    # protocol/
    Params = InteropParams
    protocol_spec = PROTOCOL
    phases = "send-message", "call-tool", "tool-result", "artifact-update"
    roles = (
        Role("client", Client, count=1),
        Role("agent-{}", RemoteAgent, count="agents", digits=0),
        Role("adapter", Adapter, count=1),
        Role("legacy", LegacyAgent, count=1),
        Role("tools", ToolServer, count=1),
    )
    numbered_per_role = True

    # checks/ (the base classes have the metrics and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_params: ClassVar[Mapping[str, Any]] = {"tasks": 6, "rate": 2.0}
    hunt_variations = ("discovery", "mcp", "deduplicate", "calls=1,3")
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    headlines = staticmethod(headlines.headlines)
    stories = stories.STORIES

    # screen/
    stage = staticmethod(views.main_view)
    detail = staticmethod(views.detail)
    agent_row = staticmethod(views.agent_row)
    columns = labels.COLUMNS
    message_kinds = labels.MESSAGE_KINDS
    key_event_labels = labels.KEY_EVENTS

    def __init__(self, params: InteropParams | None = None) -> None:
        super().__init__(params)
        params = self.params
        if not self.is_endless:
            arrivals = params.tasks / params.rate if params.rate else 0.0
            self.horizon += arrivals + (HORIZON_TIMEOUTS + params.tasks) * params.calls * params.timeout

    @property
    def is_endless(self) -> bool:
        return self.params.rate > 0 and not self.params.tasks

    def finished(self, sim: InteropRun) -> str:
        client = client_of(sim)
        if client.has_work or any(server.store.active for server in sim.alive(A2aServer)):
            return ""  # A duplicate task can outlast the one that the client has followed.
        if counters.TASKS.value(sim):
            return "the client has the result of every task"
        return "" if client.directory.pending or not client.directory.skills else "all agents are discovered"

    # Agents

    @hears("join")
    def announce_agent(self, sim: InteropRun, noted: Noted) -> None:
        """Give the client the address of a new agent. A client that is not running finds it later."""
        client = client_of(sim)
        if sim.is_up(client.id):
            sim.guarded(client.id, client.look_for_agents)

    # Commands

    def default_partition(self, sim: InteropRun) -> ProposedPartition:
        """Cut off the tool server."""
        side = [agent for agent in sim.present() if isinstance(sim.agents[agent], ToolServer)]
        return ProposedPartition(side, "tool calls time out") if side else super().default_partition(sim)

    @command(
        "submit book-flight 2",
        skill=arg("word", "the skill that the tasks need", *SKILLS),
        count=arg("int", "the number of tasks; default 1", counts="task"),
    )
    def submit(self, sim: InteropRun, skill: str, count: int = 1) -> None:
        """give the client more tasks"""
        offered = offered_skills(len([agent for agent in sim.agents if isinstance(agent, RemoteAgent)]))
        if skill not in offered:
            raise CommandError(f"no agent has the skill {skill!r}; use one of {', '.join(offered)}")
        if not 1 <= count <= MAX_TASKS:
            raise CommandError(f"cannot submit {count} tasks; give a number from 1 to {MAX_TASKS:,}")
        client = _running_client(sim)
        sim.guarded(client.id, lambda: client.submit(skill, count))

    @command("rediscover")
    def rediscover(self, sim: InteropRun) -> None:
        """make the client fetch all agent cards and descriptions again"""
        client = _running_client(sim)
        sim.guarded(client.id, client.rediscover)


def _running_client(sim: InteropRun) -> Client:
    """Return the client. Raise CommandError if it cannot act now."""
    client = client_of(sim)
    if client.id in sim.lifecycle.left:
        raise CommandError("the client has left the run; rewind to a time before it left")
    sim.lifecycle.require_up(client.id)
    return client
