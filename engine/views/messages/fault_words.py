"""The active faults that act on messages, in the words of the Messages pane."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from engine.base.agent_names import format_agents, format_one_way
from engine.base.commands.values import format_percent
from engine.base.duration import NEVER, brief_duration
from engine.base.viewdata.passages import ActiveCause, DelayFault, Hindrance
from engine.runtime.observers.fault_kinds import DOWN_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.connectivity import Cut
from engine.runtime.topology.latency import quantiles

if TYPE_CHECKING:
    from engine.simulation import Simulation

_DELAYING_KINDS = (FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.SLOWDOWN)


def active_causes(sim: Simulation) -> tuple[ActiveCause, ...]:
    """Return why messages are lost, held, late or not sent at the moment."""
    spans = sim.fault_log.spans
    return (
        *_agent_causes(sim, Hindrance.DOWN, spans.active(*DOWN_KINDS), "down"),
        *_removal_causes(sim),
        *_agent_causes(sim, Hindrance.FROZEN, spans.active(FaultKind.FREEZE), "frozen"),
        *[ActiveCause(Hindrance.PARTITION, _partition_texts(sim, cut)) for cut in reversed(sim.network.cuts)],
        *_loss_causes(sim),
        *[ActiveCause(Hindrance.DELAY, _delay_texts(sim, span)) for span in reversed(spans.active(*_DELAYING_KINDS))],
        *_agent_causes(sim, Hindrance.BYZANTINE, spans.active(FaultKind.BYZANTINE), "Byzantine"),
    )


def active_delays(sim: Simulation) -> tuple[DelayFault, ...]:
    """Return the faults that make messages take longer."""
    return tuple(
        [
            DelayFault(span.start.time, sender=span.target)
            if span.kind is FaultKind.SLOWDOWN
            else DelayFault(span.start.time, links=span.target)
            for span in sim.fault_log.spans.active(*_DELAYING_KINDS)
        ]
    )


def removed_agents(sim: Simulation) -> frozenset[int]:
    """Return the agents that the command `leave` has removed. Unlike a shutdown by the protocol, that is a fault."""
    return frozenset([span.target for span in sim.fault_log.spans.between(0, NEVER, FaultKind.DEPARTURE)])


def _removal_causes(sim: Simulation) -> Iterator[ActiveCause]:
    if agents := removed_agents(sim):
        names, have = format_agents(agents, sim.name_of), "has" if len(agents) == 1 else "have"
        texts = f"{names} {have} left", f"{names} left", f"{len(agents):,} left"
        yield ActiveCause(Hindrance.REMOVED, texts if len(agents) > 1 else texts[:2])


def _agent_causes(
    sim: Simulation, obstacle: Hindrance, spans: Sequence[FaultSpan], state: str
) -> Iterator[ActiveCause]:
    agents = [span.target for span in spans]
    names = format_agents(agents, sim.name_of)
    if len(agents) == 1:
        yield ActiveCause(obstacle, (f"{names} is {state}", f"{names} {state}"))
    elif agents:
        count = f"{len(agents):,}"
        texts = f"{names} are {state}", f"{names} {state}", f"{count} agents {state}", f"{count} {state}"
        yield ActiveCause(obstacle, texts)


def _partition_texts(sim: Simulation, cut: Cut) -> tuple[str, ...]:
    """Return the ways to say who is cut off from whom."""
    present = frozenset(sim.present())
    parts = [part & present for part in cut.parts]
    if not all(parts):
        return ("partition",)
    is_complete = frozenset().union(*parts) == present
    if cut.one_way:
        return _one_way_texts(sim, parts[0], parts[1], is_complete=is_complete)
    if len(parts) > 2:
        return f"partition into {len(parts):,} sides", "partition"
    smaller, larger = [format_agents(part, sim.name_of) for part in sorted(parts, key=len)]
    sizes = f"partition: {len(parts[0]):,} and {len(parts[1]):,} agents"
    if is_complete:
        sides = f"{smaller} cut off from the rest"
        if min(map(len, parts)) == 1:
            return f"partition: {sides}", sides, f"{smaller} cut off", "partition"
        both = f"partition: {smaller} | {larger}", f"partition: {smaller} | the rest", f"partition: {smaller} | rest"
        minority = () if len(parts[0]) == len(parts[1]) else (f"{smaller} cut off",)
        return f"partition: {smaller} cut off from {larger}", *both, *minority, sizes, "partition"
    sides = f"{smaller} cut off from {larger}"
    return f"partition: {sides}", sides, sizes, "partition"


def _one_way_texts(
    sim: Simulation, senders: frozenset[int], receivers: frozenset[int], *, is_complete: bool
) -> tuple[str, ...]:
    """Return the ways to name a one-way partition. One that `is_complete` is named by its smaller side."""
    if not is_complete:
        text = format_one_way(receivers, senders, sim.name_of)
    elif len(receivers) <= len(senders):
        names = format_agents(receivers, sim.name_of)
        text = f"{names} hears nothing" if len(receivers) == 1 else f"{names} do not hear the rest"
    else:
        names = format_agents(senders, sim.name_of)
        text = f"no agent hears {names}" if len(senders) == 1 else f"the rest do not hear {names}"
    return f"one-way partition: {text}", text, "one-way partition", "partition"


def _loss_causes(sim: Simulation) -> Iterator[ActiveCause]:
    """Yield each loss rate with its links. One that a parameter sets is not a fault, but still loses messages."""
    network = sim.network
    links_by_rate: dict[int, list[tuple[int, int]]] = {}
    for pair, link in network.links.items():
        if link.loss:
            links_by_rate.setdefault(link.loss, []).append(pair)
    for rate, links in links_by_rate.items():
        share, (place, short_place) = format_percent(rate), _places(sim, links)
        texts = f"{share} packet loss {place}", f"{share} loss {place}", f"{share} loss {short_place}", "link loss"
        yield ActiveCause(Hindrance.LOSS, texts)
    if network.default_link.loss:
        share = format_percent(network.default_link.loss)
        has_exceptions = any(link.loss is not None for link in network.links.values())
        place = "on other links" if has_exceptions else "on all links"
        yield ActiveCause(Hindrance.LOSS, (f"{share} packet loss {place}", f"{share} packet loss", f"{share} loss"))


def _delay_texts(sim: Simulation, span: FaultSpan) -> tuple[str, ...]:
    if span.kind is FaultKind.SLOWDOWN:
        name = sim.name_of(span.target)
        return f"{name} is {span.value / NORMAL_SLOWNESS:g}× slower", f"{name} is slow", "slow agent"
    setting, brief = "limited bandwidth", "bandwidth"
    if span.kind is FaultKind.LATENCY:
        delays = quantiles(span.value)
        setting, brief = f"{brief_duration(delays[len(delays) // 2])} latency", "latency"
    if span.target is None:
        return f"{setting} on all links", setting, brief
    return *[f"{setting} {place}" for place in _places(sim, span.target)], brief


def _places(sim: Simulation, links: Collection[tuple[int, int]]) -> tuple[str, str]:
    """Return a long and a short phrase for some one-way `links`."""
    senders, receivers = {source for source, _ in links}, {target for _, target in links}
    shared = [sim.name_of(agent) for agent in sorted(set.intersection(*[set(link) for link in links]))]
    if len(links) == 1:
        return f"from {sim.name_of(min(senders))} to {sim.name_of(min(receivers))}", "on one link"
    if len(shared) == 2:
        return f"between {shared[0]} and {shared[1]}", "on one link"
    if shared:
        word = "from" if len(senders) == 1 else "to" if len(receivers) == 1 else "of"
        return f"on links {word} {shared[0]}", f"{'at' if word == 'of' else word} {shared[0]}"
    return f"on {len({frozenset(link) for link in links}):,} links", "on some links"
