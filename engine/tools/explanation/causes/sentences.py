"""The faults that caused an event or a harm, and the sentences that tell it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.agent_names import format_agents
from engine.base.commands.values import MILLION, format_percent
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import SECOND, brief_duration, format_duration
from engine.base.plural import abbreviate_list, plural_noun
from engine.runtime.events import SENT, SOURCE, TARGET, TIME
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.simulation import Simulation
from engine.tools.explanation.causes.missing_messages import MissingMessage
from engine.tools.explanation.shared.faults import Fault


class RepairEvidence(NamedTuple):
    """A replay that has `repaired` the `fault` lacks an event `until` some time (both in µs).

    `message` is the one whose absence mattered, if a replay has shown that.
    """

    fault: Fault
    repaired: int
    until: int
    message: MissingMessage | None


class Quantity(NamedTuple):
    """The words around a size, as in `the longest fork has` 3 `block`s. Without a `noun`, it is in µs.

    Sizes are negated if less is worse, so only their absolute values are shown.
    """

    before: str
    noun: str
    after: str

    def clause(self, size: float) -> str:
        return f"{self.before} {self.amount(size)} {self.after}".strip()

    def amount(self, size: float) -> str:
        """Format `size` with its unit."""
        if not self.noun:
            return f"{abs(size) / SECOND:,.{2 if abs(size) < SECOND else 1}f}".rstrip("0").rstrip(".") + " s"
        number = f"{abs(size):,.1f}".removesuffix(".0")
        return f"{number} {self.noun if number == '1' else plural_noun(self.noun)}"


class SeedEvidence(NamedTuple):
    """The size of a `quantity` in the `real` run, and for its `own_seed` without the `faults`.

    `has_other_faults` is whether that replay keeps faults which the control run lacks.
    """

    faults: Sequence[Fault]
    quantity: Quantity
    real: float
    own_seed: float
    has_other_faults: bool


def describe_repair_evidence(sim: Simulation, evidence: RepairEvidence) -> str:
    """Return the sentences about the fault, the message that it withheld, and the replay that shows this."""
    message = f"{_describe_message(sim, evidence.message)}. " if evidence.message else ""
    return (
        f"Cause: {name_with_period(sim, evidence.fault)}. {message}"
        f"A replay {_describe_repair(evidence)} does not have this event by t={brief_duration(evidence.until)}."
    )


def describe_causes(sim: Simulation, faults: Sequence[Fault]) -> str:
    """Return the sentence that only names the `faults`, such as `Cause: the crash of r0, since t=3s.`"""
    return f"Cause: {'; '.join(dict.fromkeys([name_with_period(sim, fault) for fault in faults]))}."


def describe_seed_evidence(sim: Simulation, evidence: SeedEvidence) -> str:
    """Return the sentences that name the faults, and give the size of the harm without them."""
    names = "; or ".join([name_with_period(sim, fault) for fault in evidence.faults])
    either = " Each alone is enough." if len(evidence.faults) > 1 else ""
    return f"Cause: {names}.{either} {describe_own_seed(evidence)}"


def describe_own_seed(evidence: SeedEvidence) -> str:
    """Return the sentence about the replay that differs from the run only in the faults."""
    them = "them" if len(evidence.faults) > 1 else "it"
    others = ", but with the other faults" if evidence.has_other_faults else ""
    quantity = evidence.quantity
    instead = f", instead of {abs(evidence.real):,.0f}" if quantity.noun else ""
    return f"Without {them}{others}{',' if quantity.before else ':'} {quantity.clause(evidence.own_seed)}{instead}."


def name_with_period(sim: Simulation, fault: Fault) -> str:
    """Return a phrase such as `the crash of r0, since t=3s`."""
    return f"{name_fault(sim, fault)}, {describe_period(fault)}"


def name_fault(sim: Simulation, fault: Fault) -> str:
    """Name the fault whose spans one command has started, as in `the crash of r0`."""
    first = fault[0]
    if first.kind is FaultKind.PARTITION and first.target.one_way:
        source, target = (format_agents(agents, sim.name_of) for agents in first.target.parts)
        return f"the one-way partition from {source} to {target}"
    if first.kind is FaultKind.PARTITION:
        return f"the partition {first.target.describe(sim.name_of)}"
    if first.agent is not None and not isinstance(first.start.command, ScenarioCommand):
        return f"the {first.noun} of {abbreviate_list([sim.names[span.target] for span in fault])}"
    if first.kind is FaultKind.LOSS:
        share = "" if first.value == MILLION else f"{format_percent(first.value)} "
        return f"{share}loss on {_name_links(sim, fault)}"
    if first.kind is FaultKind.LATENCY:
        return f"latency {first.value} on {_name_links(sim, fault)}"
    return f"the command “{first.start.command}”"


def _name_links(sim: Simulation, fault: Fault) -> str:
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


def _links_of(fault: Fault) -> set[tuple[int, int]]:
    return {link for span in fault for link in span.target or ()}


def _is_one_link(fault: Fault) -> bool:
    return len({frozenset(link) for link in _links_of(fault)}) == 1


def describe_period(fault: Fault) -> str:
    """Return the time of a fault, as in `since t=3s` or `from t=3s to t=8s`."""
    start, last = brief_duration(fault[0].start.time), max(fault, key=lambda span: span.end_time)
    if last.end is None:
        return f"since t={start}"
    end = brief_duration(last.end_time)
    return f"at t={start}" if start == end else f"from t={start} to t={end}"


def _describe_message(sim: Simulation, message: MissingMessage) -> str:
    event, label = message.event, message.label
    sender, receiver = sim.name_of(event[SOURCE]), sim.name_of(event[TARGET])
    match message.fate:
        case "unsent":
            return f"{sender} sent no {label} to {receiver} in that time"
        case "queued":
            return f"{sender}'s {label} waited in the queue of {receiver}, which was frozen"
        case "held":
            return f"{sender}'s {label} to {receiver} was held"
        case "intercepted":
            return f"The Byzantine mode of {receiver} intercepted {sender}'s {label}"
        case "delayed":
            return f"{sender}'s {label} needed {brief_duration(event[TIME] - event[SENT])} to reach {receiver}"
    return f"{sender}'s {label} did not reach {receiver}"


def _describe_repair(evidence: RepairEvidence) -> str:
    first, time = evidence.fault[0], format_duration(evidence.repaired)
    if evidence.repaired == first.start.time:
        return "without that fault"
    if first.kind in LINK_COMMANDS:
        return f"that repairs the {'link' if _is_one_link(evidence.fault) else 'links'} at t={time}"
    return f"that heals the partition at t={time}"
