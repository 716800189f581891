"""Reads from the record of faults why messages do not arrive, and which drops belong to a fault that has ended."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.base.viewdata.passages import DROPPED, DeliveryFaults, Passage
from engine.runtime.observers.fault_kinds import DOWN_KINDS, MESSAGE_FAULTS, FaultKind
from engine.views.messages.fault_words import active_causes, active_delays, removed_agents

if TYPE_CHECKING:
    from engine.simulation import Simulation


def delivery_faults(sim: Simulation) -> DeliveryFaults:
    """Return the active faults that keep messages from arriving, and the time of the last fault or repair.

    A command on a single message does not set that time, because the message was sent earlier and has to be counted.
    """
    spans, network = sim.fault_log.spans, sim.network
    faults = [span for span in spans.between(0, sim.now) if span.kind not in MESSAGE_FAULTS.values()]
    return DeliveryFaults(
        changed_at=max([(span.end or span.start).time for span in (*faults, *spans.link_changes())], default=0),
        active_since=min([span.start.time for span in spans.active() if not span.is_setup], default=NEVER),
        down=frozenset([span.target for span in spans.active(*DOWN_KINDS)]),
        frozen=frozenset([span.target for span in spans.active(FaultKind.FREEZE)]),
        removed=removed_agents(sim),
        lossy_links=frozenset([pair for pair, link in network.links.items() if link.loss]),
        is_network_lossy=bool(network.default_link.loss),
        causes=active_causes(sim),
        delays=active_delays(sim),
    )


class Repairs:
    """The partitions, loss rates and downtimes that have ended since the time `since` (µs)."""

    def __init__(self, sim: Simulation, since: int) -> None:
        self._departures, self._removed = sim.lifecycle.departures, removed_agents(sim)
        spans = sim.fault_log.spans
        ended = [(span, span.end.event) for span in spans.between(since, sim.now) if span.end]
        self._partitions = spans.active(FaultKind.PARTITION)
        self._restart_indexes = {span.target: index for span, index in ended if span.kind in DOWN_KINDS}
        lowered = [(span, span.start.event) for span in spans.link_changes() if not span.is_fault]
        self._loss_repairs = [(span, index) for span, index in ended + lowered if span.kind is FaultKind.LOSS]

    def has_ended(self, drop: Passage) -> bool:
        """Return whether the fault that dropped this message has ended, or its receiver had shut itself down."""
        if drop.fate == "dropped" and drop.target in self._departures and self._departures[drop.target] <= drop.due:
            return drop.target not in self._removed
        if drop.fate == "cut":
            earlier = [span for span in self._partitions if not drop.index or span.start.event < drop.index]
            return not any(span.target.blocks(drop.source, drop.target) for span in earlier)
        if drop.fate == "lost":  # a loss is decided when the message is sent
            return any(
                drop.cause < index and span.has_link(drop.source, drop.target) for span, index in self._loss_repairs
            )
        return drop.index < self._restart_indexes.get(drop.target, -1)


def mark_past_drops(sim: Simulation, passages: Iterable[Passage]) -> list[Passage]:
    """Return `passages`, with `is_past` set on each drop whose fault has ended."""
    passages = list(passages)
    since = min([passage.sent for passage in passages if passage.fate in DROPPED], default=None)
    if since is None:
        return passages
    repairs = Repairs(sim, since)
    return [replace(one, is_past=True) if one.fate in DROPPED and repairs.has_ended(one) else one for one in passages]


def without_past_drops(sim: Simulation, passages: Iterable[Passage]) -> tuple[Passage, ...]:
    """Return `passages` without the drops whose fault has ended."""
    return tuple([passage for passage in mark_past_drops(sim, passages) if not passage.is_past])
