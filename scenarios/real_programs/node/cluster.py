"""The base of the tests in real time and in virtual time: the agents, the network and the results."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar

from engine.base.commands.values import Uniform
from engine.base.duration import SECOND
from engine.base.errors import CommandError, ScenarioError
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.partitions import ProposedPartition, first_half, running_agents
from engine.runtime.topology.latency import Exponential, LinkLatency, from_model
from scenarios.real_programs.node import counters, views
from scenarios.real_programs.node.call_rows import RequestLogging
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.dispatch import Dispatch
from scenarios.real_programs.node.explanation import NodeEvidence
from scenarios.real_programs.node.invariants import NodeInvariants, violations, workload_invariant
from scenarios.real_programs.node.metrics import NodeMetrics
from scenarios.real_programs.node.node import Node
from scenarios.real_programs.node.params import SERVICES, NodeParams
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.protocol import Output, read_output, shorten
from scenarios.real_programs.node.revision1.agents import IndependentClient
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import current_phase
from scenarios.real_programs.node.services import SERVICE_CLASSES
from scenarios.real_programs.node.silences import record_reply
from scenarios.real_programs.node.workloads.registry import workload_of
from scenarios.real_programs.node.workloads.sets import GrowOnlySet


class Cluster(NodeInvariants, NodeMetrics, Dispatch, RequestLogging, NodeEvidence):
    """Real programs that speak the Maelstrom protocol serve simulated clients, and a checker judges their replies."""

    family = "Real programs"
    sources = (
        "Maelstrom, the protocol and workload documentation, github.com/jepsen-io/maelstrom",
        "A. Adya, Weak Consistency, PhD thesis, MIT, 1999",
        "K. Kingsbury, P. Alvaro, Elle: Inferring Isolation Anomalies from Experimental Observations, VLDB 2020",
    )
    Params = NodeParams
    min_latency: ClassVar[int] = 0  # µs, among nodes and services
    columns = views.COLUMNS
    key_event_labels = {"phase-started": "phase"}  # noqa: RUF012

    def __init__(self, params: NodeParams | None = None) -> None:
        super().__init__(params)
        workload = workload_of(self.params)
        self.invariants = (workload_invariant(workload), *type(self).invariants)
        if not isinstance(workload, GrowOnlySet):
            self.metrics = tuple([spec for spec in self.metrics if not spec.name.startswith("stable_")])

    def population(self) -> Sequence[tuple[str, str]]:
        roles = {"node": self.params.node_names, "client": self.params.client_names, "service": SERVICES}
        return [(name, role) for role, names in roles.items() for name in names]

    def create(self, name: str, role: str) -> Agent:
        if role == "service":
            return SERVICE_CLASSES[name](self.params)
        if role == "node":
            return Node(self.params)
        return IndependentClient(self.params) if self.params.revision == 1 else Client(self.params)

    def begin(self, sim: NodeRun) -> None:
        if self.params.revision > 1:  # delays between clients and nodes would hide stale reads
            latency = _latency(self.params.latency_model, max(self.min_latency, round(self.params.latency * SECOND)))
            sim.network.configure_latency(latency, [client.id for client in sim.alive(Client)])

    def newcomer(self, role: str) -> str:
        raise ScenarioError("nothing can join, because init tells each node the whole cluster; use --nodes")

    def finished(self, sim: NodeRun) -> str:
        return "the test is finished" if current_phase(sim) == Phase.END else ""

    def default_partition(self, sim: NodeRun) -> ProposedPartition:
        nodes = first_half(running_agents(sim, "node"))
        clients = [client.id for client in sim.alive(Client) if client.node in nodes]
        return ProposedPartition([*nodes, *clients], "a minority of the nodes, with their clients")

    # Results and views

    def result_tables(self, sim: NodeRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
        return {
            "violations": [
                {
                    "invariant": name,
                    "anomaly": found.anomaly,
                    "explanation": found.explanation,
                    "evidence": [call.as_record() for call in found.evidence],
                }
                for name, found in violations(sim).items()
            ]
        }

    def agent_row(self, sim: NodeRun, agent: Agent) -> AgentRow:
        return views.agent_row(sim, agent)

    def stage(self, sim: NodeRun) -> StageView:
        return views.main_view(sim)

    def headlines(self, sim: NodeRun) -> Iterable[Headline]:
        return views.headlines(sim)


def _latency(model: str, mean: int) -> LinkLatency:
    """Return the distribution of delays with this `mean` (µs). Each `model` has Maelstrom's meaning."""
    if model == "exponential":
        return Exponential(mean)
    return Uniform(0, 2 * mean) if model == "uniform" else from_model(model, mean)


def parse_output(node: Node, line: str) -> Output:
    """Parse a `line` that `node` wrote. Raise CommandError if it is not a message."""
    try:
        return read_output(line)
    except CommandError as error:
        raise CommandError(f"{node.name} wrote a line that {error.message}: {shorten(line)}") from None


def send_outputs(sim: NodeRun, outputs: Iterable[tuple[Node, Output]]) -> None:
    """Send and count `outputs`."""
    ids = sim.ids
    clients = range(sim.params.nodes, len(ids) - len(SERVICES))
    between_servers = to_peers = 0
    for node, output in outputs:
        target = ids.get(output.dest)
        if target is not None and target not in clients:
            between_servers += ids.get(output.packet.src, -1) not in clients  # a forwarded request is the client's
            if target >= clients.stop:
                counters.SERVICE_REQUESTS[output.dest].add(sim)
            elif target != node.id:
                to_peers += 1
        elif target is not None:
            record_reply(sim, target % sim.params.nodes)
        node.handle_output(output, target)
    counters.SERVER_MESSAGES.add(sim, between_servers)
    counters.PEER_MESSAGES.add(sim, to_peers)
