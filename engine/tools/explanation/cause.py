"""The fault that caused an event, and the sentences that tell it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.commands.values import MILLION, format_percent
from engine.base.duration import brief_duration, format_duration
from engine.base.plural import abbreviate_list
from engine.runtime.events import SENT, SOURCE, TARGET, TIME
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.tools.explanation.missing import MissingMessage


class FaultCause(NamedTuple):
    """The spans of a `fault`, the time (µs) at which a replay `repaired` it, and the `message` that was missing."""

    fault: Sequence[FaultSpan]
    repaired: int
    message: MissingMessage


def describe_cause_of_event(sim: Simulation, cause: FaultCause) -> str:
    """Return three sentences: the fault, the message that it withheld, and the replay that shows this."""
    return (
        f"Cause: {name_fault(sim, cause.fault)}, {describe_period(cause.fault)}. "
        f"{_describe_message(sim, cause)}. A replay {_describe_repair(cause)} does not have this event."
    )


def name_fault(sim: Simulation, fault: Sequence[FaultSpan]) -> str:
    """Name the fault whose spans one command has started, as in `the crash of r0`."""
    first = fault[0]
    if first.kind is FaultKind.PARTITION:
        return f"the partition {first.target.describe(sim.name_of)}"
    if first.agent is not None:
        return f"the {first.noun} of {abbreviate_list([sim.names[span.target] for span in fault])}"
    if first.kind is FaultKind.LOSS:
        share = "" if first.value == MILLION else f"{format_percent(first.value)} "
        return f"{share}loss on {_name_links(sim, fault)}"
    if first.kind is FaultKind.LATENCY:
        return f"latency {first.value} on {_name_links(sim, fault)}"
    return f"the command “{first.start.command}”"


def _name_links(sim: Simulation, fault: Sequence[FaultSpan]) -> str:
    if fault[0].target is None:
        return "all links"
    links = _links_of(fault)
    source, target = map(sim.name_of, min(links))
    if len(links) == 1:
        return f"the link from {source} to {target}"
    if _is_one_link(fault):
        return f"the link between {source} and {target}"
    common = set.intersection(*map(set, links))
    return f"{len(links):,} links" + "".join([f" of {sim.names[agent]}" for agent in common])


def _links_of(fault: Sequence[FaultSpan]) -> set[tuple[int, int]]:
    return {link for span in fault for link in span.target or ()}


def _is_one_link(fault: Sequence[FaultSpan]) -> bool:
    return len({frozenset(link) for link in _links_of(fault)}) == 1


def describe_period(fault: Sequence[FaultSpan]) -> str:
    """Return the time of a fault, as in `since t=3s` or `from t=3s to t=8s`."""
    start, last = brief_duration(fault[0].start.time), max(fault, key=lambda span: span.end_time)
    if last.end is None:
        return f"since t={start}"
    end = brief_duration(last.end_time)
    return f"at t={start}" if start == end else f"from t={start} to t={end}"


def _describe_message(sim: Simulation, cause: FaultCause) -> str:
    event, label = cause.message.event, cause.message.label
    sender, receiver = sim.name_of(event[SOURCE]), sim.name_of(event[TARGET])
    match cause.message.fate:
        case "unsent":
            return f"{sender} sent no {label} to {receiver} in that time"
        case "queued":
            return f"{sender}'s {label} waited in the queue of {receiver}"
        case "delayed":
            return f"{sender}'s {label} needed {brief_duration(event[TIME] - event[SENT])} to reach {receiver}"
    return f"{sender}'s {label} did not reach {receiver}"


def _describe_repair(cause: FaultCause) -> str:
    first, time = cause.fault[0], format_duration(cause.repaired)
    if cause.repaired == first.start.time:
        return "without that fault"
    if first.kind in LINK_COMMANDS:
        return f"that repairs the {'link' if _is_one_link(cause.fault) else 'links'} at t={time}"
    return f"that heals the partition at t={time}"
