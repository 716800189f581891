"""Says what a fault or a repair did, from its record alone. Each function returns a clause, and a fuller form.

The clauses are in the past tense, because a stop stays on the screen while the run moves on.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, Any

from engine.base.commands.values import MILLION, Constant, Uniform, format_percent
from engine.base.duration import SECOND
from engine.base.plural import list_names, plural
from engine.runtime.behaviours import describe_start
from engine.runtime.observers.fault_kinds import CLOCK_KINDS, DOWN_KINDS, LINK_COMMANDS, NORMAL_SLOWNESS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_NAMES = 3
MAX_NAMES_OF_SIDE = 6  # in the fuller form of a partition

_SHARE_VERBS = {FaultKind.LOSS: "lose", FaultKind.DUPLICATE: "duplicate", FaultKind.REORDER: "reorder"}


def agents_of(spans: Sequence[FaultSpan]) -> tuple[int, ...]:
    """Return the agents that have these faults, are the smallest side of a cut, or are an end of each faulty link."""
    agents: set[int] = set()
    for span in spans:
        if span.agent is not None:
            agents.add(span.agent)
        elif span.kind is FaultKind.PARTITION:
            agents |= min(span.target.parts, key=len)
        elif span.kind in LINK_COMMANDS and span.target:
            agents |= set.intersection(*map(set, span.target)) or set().union(*span.target)
    return tuple(sorted(agents))


def describe_fault(sim: Simulation, spans: Sequence[FaultSpan], role: Callable[[Any, int], str]) -> tuple[str, str]:
    """Describe the faults of one kind that have just started. `role` gives the word before the name of one agent."""
    span, agents = spans[-1], agents_of(spans)
    who, is_one = _list(sim, agents), len(agents) == 1
    if is_one and (word := role(sim, agents[0])):
        who = f"The {word}" if word == who else f"The {word} {who}"
    be = "was" if is_one and not who.endswith("s") else "were"
    if span.kind is FaultKind.PARTITION:
        return _describe_partition(sim, span, f"{who} {be}")
    if span.kind in LINK_COMMANDS:
        return _describe_links(sim, span), _describe_links(sim, span)
    detail = ""
    match span.kind:
        case FaultKind.CRASH:
            cause = f"{who} crashed"
        case FaultKind.FREEZE:
            cause, detail = f"{who} froze", f", so {'its' if be == 'was' else 'their'} messages and timers had to wait"
        case FaultKind.DEPARTURE:
            cause = f"{who} left the run"
        case FaultKind.BYZANTINE:
            cause = f"{who} became Byzantine ({span.value})"
            return cause, describe_start(sim, sim.names[span.target], span.value, is_past=True) if is_one else cause
        case FaultKind.SLOWDOWN:
            cause = f"{who} became {span.value / NORMAL_SLOWNESS:g}× slower"
        case FaultKind.SPEEDUP:
            cause = f"{who} became {round(NORMAL_SLOWNESS / span.value, 3):g}× faster"
        case FaultKind.SKEW:
            offset = f"{_format_time(abs(span.value))} {'ahead' if span.value > 0 else 'behind'}"
            cause = f"{_clocks(sim, agents)} {'was' if is_one else 'were'} set {offset}"
        case FaultKind.DRIFT:
            error = f"{format_percent(abs(span.value))} too {'fast' if span.value > 0 else 'slow'}"
            cause = f"{_clocks(sim, agents)} began to run {error}"
        case _ if span.traits.adjective:
            cause = f"{who} became {span.traits.adjective}"
        case _:
            cause = f"The command “{span.start.command or span.noun}” ran"
    return cause, cause + detail


def describe_repair(sim: Simulation, spans: Sequence[FaultSpan], role: Callable[[Any, int], str]) -> tuple[str, str]:
    """Describe the end of faults of one kind."""
    span, agents, active = spans[-1], agents_of(spans), sim.fault_log.spans.active
    who, be, detail = _list(sim, agents), "was" if len(agents) == 1 else "were", ""
    if len(agents) == 1 and role(sim, agents[0]) == who:  # its name is a common noun
        who = f"The {who}"
    if span.kind is FaultKind.PARTITION:
        cause = "A partition healed" if sim.network.cuts else "The network healed"
    elif span.kind in DOWN_KINDS:
        cause = f"{who} restarted"
    elif span.kind is FaultKind.FREEZE:
        cause, detail = f"{who} thawed", ", and could handle the messages that waited"
    elif span.kind is FaultKind.BYZANTINE:
        cause = f"{who} became honest again"
    elif span.kind in CLOCK_KINDS and not any(one.agent in agents for one in active(*CLOCK_KINDS)):
        cause = f"{_clocks(sim, agents)} {be} corrected"
    elif span.kind is FaultKind.LOSS and not span.target and (loss := sim.network.default_link.loss):
        cause = f"The message loss returned to {format_percent(loss)}"
    elif span.kind is FaultKind.LATENCY and not active(FaultKind.LATENCY):
        cause = "The latency returned to normal"
    elif span.agent is not None and (active(span.kind) or span.kind in CLOCK_KINDS):
        cause = f"The {span.noun} of {who} ended"
    elif span.kind in LINK_COMMANDS and active(span.kind):
        cause = f"The {span.noun}{_name_links(sim, span) or ' of the whole network'} ended"
    else:
        cause = f"The {span.noun} ended"
    return cause, cause + detail


def _describe_partition(sim: Simulation, span: FaultSpan, subject: str) -> tuple[str, str]:
    """Describe a cut. `subject` names its smallest side, and ends with the verb."""
    cut = span.target
    if cut.one_way:
        cause = f"Messages from {_name_side(sim, cut.source)} to {_name_side(sim, cut.target)} were blocked"
        return cause, f"{cause}, in that direction only"
    if len(cut.groups) > 2:
        cause = f"The network split into {len(cut.groups)} sides"
        return cause, cause
    smaller, larger = sorted(cut.groups, key=len)
    full_subject = subject if len(smaller) == 1 else f"{_list(sim, smaller, MAX_NAMES_OF_SIDE)} were"
    return f"{subject} cut off", f"{full_subject} cut off from {_name_side(sim, larger, MAX_NAMES_OF_SIDE)}"


def _name_links(sim: Simulation, span: FaultSpan) -> str:
    """Return words such as " between s1 and s2" for the links of `span`, or "" if it has all links."""
    if not span.target:
        return ""
    sources, targets = ({link[end] for link in span.target} for end in (0, 1))
    ends = agents_of([span])
    if len(span.target) == 2 and sources == targets:
        return f" between {_list(sim, ends)}"
    if sources.isdisjoint(targets):
        return f" from {_name_side(sim, sources)} to {_name_side(sim, targets)}"
    return f" to and from {_list(sim, ends)}" if len(ends) == 1 else f" on {plural(len(span.target), 'link')}"


def _describe_links(sim: Simulation, span: FaultSpan) -> str:
    links = _name_links(sim, span)
    if span.kind in _SHARE_VERBS:
        share = "all" if span.value == MILLION else f"{format_percent(span.value)} of the"
        return f"The network began to {_SHARE_VERBS[span.kind]} {share} messages{links}"
    if span.kind is FaultKind.BANDWIDTH:
        return f"The messages{links} were limited to {span.value:,} bytes/s on each link"
    match span.value:
        case Constant(delay):
            return f"Messages{links} began to take {_format_time(delay)}"
        case Uniform(low, high):
            return f"Messages{links} began to take {_format_time(low)} to {_format_time(high)}"
    return f"The latency{links} changed to {span.value}"


def _list(sim: Simulation, agents: Collection[int], limit: int = MAX_NAMES) -> str:
    return list_names([sim.names[agent] for agent in sorted(agents)], limit)


def _name_side(sim: Simulation, side: Collection[int], limit: int = MAX_NAMES) -> str:
    """Name the agents of one side, or say that it has all but one."""
    if len(side) > 2 and len(side) >= len(sim.present()) - 1:
        return "all other agents"
    return _list(sim, side, limit)


def _clocks(sim: Simulation, agents: Collection[int]) -> str:
    return f"The {'clock' if len(agents) == 1 else 'clocks'} of {_list(sim, agents)}"


def _format_time(duration: int) -> str:
    """Format a setting (µs) without rounding it."""
    return f"{duration / SECOND:,g} s"
