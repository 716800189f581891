"""The scenario of `swarmscope node` in real time, where commands report what the programs do."""

from typing import Any

from engine.base.errors import CommandError
from engine.declarations.decorators import arg, command, hears, one_of
from scenarios.real_programs.node.cluster import Cluster, parse_output, send_outputs
from scenarios.real_programs.node.guide import GUIDE
from scenarios.real_programs.node.node import Node
from scenarios.real_programs.node.notes import ProgramExited
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.protocol import shorten
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import PHASES, start_phase


class RealNodes(Cluster):
    name = "node"
    title = "Real nodes"
    guide = GUIDE
    external_commands = frozenset({"says", "burst", "exits", "phase"})

    @hears("clock")
    def warn_about_skew(self, sim: NodeRun, noted: Any) -> None:
        if isinstance(sim.agents[noted.agent], Node):
            sim.warn(f"skew does not change the clock of the real process {sim.names[noted.agent]}")

    @command(
        'says n1 {"src":"n1","dest":"n2","body":{"type":"ping"}}',
        node=arg("agent", "the node"),
        line=arg("text", "the JSON message"),
    )
    def says(self, sim: NodeRun, node: int, line: str) -> None:
        """Record a line that a node's process wrote, and send it."""
        agent = _running_node(sim, node)
        output = parse_output(agent, line)
        if cause := agent.take_cause(output):
            sim.set_command_cause(cause)
        send_outputs(sim, [(agent, output)])

    @command(
        r'burst "n1 {\"src\":\"n1\",\"dest\":\"n2\",\"body\":{\"type\":\"ping\"}}"',
        lines=arg("text", "lines that each have a node's name, a space and a JSON message"),
    )
    def burst(self, sim: NodeRun, lines: str) -> None:
        """Record many lines that the processes wrote at once, and send them. This costs far less than `says`."""
        agents: dict[str, Node] = {}
        outputs = []
        for entry in lines.split("\n"):
            name, _, line = entry.partition(" ")
            if name not in agents:
                if name not in sim.ids:
                    raise CommandError(f"there is no node {shorten(name)!r}")
                agents[name] = _running_node(sim, sim.ids[name])
            outputs.append((agents[name], parse_output(agents[name], line)))
        send_outputs(sim, outputs)

    @command('exits n1 "exited with status 1"', node=arg("agent", "the node"), how=arg("text", "how it ended"))
    def exits(self, sim: NodeRun, node: int, how: str) -> None:
        """Record that a node's process ended by itself."""
        sim.note(one_of(Node, sim, node).id, ProgramExited(how))
        sim.lifecycle.crash(node)

    @command("phase load", name=arg("word", "the phase", *map(str, PHASES[1:])))
    def phase(self, sim: NodeRun, name: str) -> None:
        """Record the start of a phase of the test."""
        start_phase(sim, Phase(name))


def _running_node(sim: NodeRun, node: int) -> Node:
    agent = one_of(Node, sim, node)
    if sim.lifecycle.is_down(node):
        raise CommandError(f"{agent.name} is down")
    return agent
