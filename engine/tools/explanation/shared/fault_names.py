"""Names a fault and its period in a sentence."""

from engine.base.agent_names import format_agents
from engine.base.commands.values import MILLION, format_percent
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation
from engine.tools.explanation.shared.faults import RecordedFault


def name_with_period(sim: Simulation, fault: RecordedFault) -> str:
    """Return a phrase such as `the crash of r0, since t=3s`."""
    return f"{name_fault(sim, fault)}, {describe_period(fault)}"


def name_fault(sim: Simulation, fault: RecordedFault) -> str:
    """Return a phrase such as `the crash of r0`."""
    first = fault.first_span
    if fault.kind is FaultKind.PARTITION and first.target.one_way:
        source, target = (format_agents(agents, sim.name_of) for agents in first.target.parts)
        return f"the one-way partition from {source} to {target}"
    if fault.kind is FaultKind.PARTITION:
        return f"the partition {first.target.describe(sim.name_of)}"
    if first.agent is not None and not isinstance(fault.command, ScenarioCommand):
        return f"the {first.noun} of {abbreviate_list([sim.names[span.target] for span in fault.spans])}"
    if fault.kind is FaultKind.LOSS:
        share = "" if first.value == MILLION else f"{format_percent(first.value)} "
        return f"{share}loss on {_name_links(sim, fault)}"
    if fault.kind is FaultKind.LATENCY:
        return f"latency {first.value} on {_name_links(sim, fault)}"
    return f"the command “{fault.command}”"


def describe_period(fault: RecordedFault) -> str:
    """Return the time of a fault, as in `since t=3s` or `from t=3s to t=8s`."""
    start, last = brief_duration(fault.start_time), max(fault.spans, key=lambda span: span.end_time)
    if last.end is None:
        return f"since t={start}"
    end = brief_duration(last.end_time)
    return f"at t={start}" if start == end else f"from t={start} to t={end}"


def is_on_one_link(fault: RecordedFault) -> bool:
    """Return whether a `fault` of links concerns only one pair of agents, in one direction or in both."""
    return len({frozenset(link) for link in _links_of(fault)}) == 1


def _name_links(sim: Simulation, fault: RecordedFault) -> str:
    if fault.first_span.target is None:
        return "all links"
    links = _links_of(fault)
    source, target = map(sim.name_of, min(links))
    if len(links) == 1:
        return f"the link from {source} to {target}"
    if is_on_one_link(fault):
        return f"the link between {source} and {target}"
    common = set.intersection(*map(set, links))
    return f"{len(links):,} links" + "".join([f" of {sim.names[agent]}" for agent in common])


def _links_of(fault: RecordedFault) -> set[tuple[int, int]]:
    return {link for span in fault.spans for link in span.target or ()}
