"""Writes the sentences that name the cause of an event or a harm, from the evidence that a search has found."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.duration import SECOND, brief_duration, format_duration
from engine.base.plural import plural_noun
from engine.declarations.message_words import words_of
from engine.runtime.events import MESSAGE, SENT, SOURCE, TARGET, TIME
from engine.runtime.observers.fault_kinds import LINK_COMMANDS
from engine.simulation import Simulation
from engine.tools.explanation.causes.recorded_messages import MissingMessage
from engine.tools.explanation.shared.fault_names import is_on_one_link, name_with_period
from engine.tools.explanation.shared.faults import RecordedFault


class RepairEvidence(NamedTuple):
    """Evidence that a fault caused an event: a replay that repairs the fault does not have the event.

    Attributes:
        fault: The cause.
        repaired_at: The time (µs) of the repair. If that is the start of the fault, the replay has left it out.
        until: The time (µs) up to which the replay ran.
        message: The message whose absence led to the event, if further replays have shown which one it was.
    """

    fault: RecordedFault
    repaired_at: int
    until: int
    message: MissingMessage | None


class Quantity(NamedTuple):
    """The words around the size of a harm.

    `Quantity("the longest fork has", "block").clause(3)` is `the longest fork has 3 blocks`. Without a `noun`, the
    size is a time in µs. The sign is dropped, because a search counts completed work negatively.
    """

    before: str = ""
    noun: str = ""
    after: str = ""

    def clause(self, size: float) -> str:
        return f"{self.before} {self.amount(size)} {self.after}".strip()

    def amount(self, size: float) -> str:
        """Format `size` with its unit."""
        if not self.noun:
            return f"{abs(size) / SECOND:,.{2 if abs(size) < SECOND else 1}f}".rstrip("0").rstrip(".") + " s"
        number = f"{abs(size):,.1f}".removesuffix(".0")
        return f"{number} {self.noun if number == '1' else plural_noun(self.noun)}"


class HarmEvidence(NamedTuple):
    """The size of a harm with and without some faults, both with the user's seed.

    Attributes:
        faults: The faults that the replay left out.
        quantity: The words for the harm.
        size_in_run: The size in the user's run.
        size_without: The size in the replay.
        has_other_faults: Whether the replay kept other faults. It then differs from the control run, which has none.
        effect: The name of the harm, such as `the backlog`.
        has_other_causes: Whether other faults add to the harm, or were not tested.
    """

    faults: Sequence[RecordedFault]
    quantity: Quantity
    size_in_run: float
    size_without: float
    has_other_faults: bool
    effect: str
    has_other_causes: bool = False


def describe_repair_evidence(sim: Simulation, evidence: RepairEvidence) -> str:
    """Return the sentences about the fault, the message that it withheld, and the replay that shows this."""
    message = f"{_describe_message(sim, evidence.message)}. " if evidence.message else ""
    return (
        f"Cause: {name_with_period(sim, evidence.fault)}. {message}"
        f"A replay {_describe_repair(evidence)} does not have this event by t={brief_duration(evidence.until)}."
    )


def describe_causes(sim: Simulation, faults: Sequence[RecordedFault]) -> str:
    """Return the sentence that only names the `faults`, such as `Cause: the crash of r0, since t=3s.`"""
    return f"Cause: {'; '.join(dict.fromkeys([name_with_period(sim, fault) for fault in faults]))}."


def describe_causes_of_harms(sim: Simulation, found: Sequence[HarmEvidence]) -> list[str]:
    """Return a sentence for each harm, such as `Cause of the backlog: the crash of w-1, since t=3s.`

    If most of a count remains without the faults, a second sentence gives that rest. If other faults add to a harm, its
    sentence starts with `One cause` or `Causes`.
    """
    by_harm: dict[tuple[str, str], list[HarmEvidence]] = {}
    for one in found:
        is_part = bool(one.quantity.noun) and 0 < one.size_in_run < 2 * one.size_without
        key = (f"a part of {one.effect}", f" {describe_size_without(one)}") if is_part else (one.effect, "")
        by_harm.setdefault(key, []).append(one)
    sentences = []
    for (effect, rest), causes in by_harm.items():
        names = "; ".join([_name_faults(sim, one) for one in causes])
        lead = "Causes" if len(causes) > 1 else "One cause" if causes[0].has_other_causes and not rest else "Cause"
        sentences.append(f"{lead} of {effect}: {names}.{rest}")
    return sentences


def _name_faults(sim: Simulation, evidence: HarmEvidence) -> str:
    return "; or ".join([name_with_period(sim, fault) for fault in evidence.faults])


def describe_harm_evidence(sim: Simulation, evidence: HarmEvidence) -> str:
    """Return the sentences that name the faults, and give the size of the harm without them."""
    either = " Each alone is enough." if len(evidence.faults) > 1 else ""
    return f"Cause: {_name_faults(sim, evidence)}.{either} {describe_size_without(evidence)}"


def describe_size_without(evidence: HarmEvidence) -> str:
    """Return a sentence such as `Without it: 40 requests answered from t=3s to t=8s, instead of 12.`"""
    them = "them" if len(evidence.faults) > 1 else "it"
    others = ", but with the other faults" if evidence.has_other_faults else ""
    quantity = evidence.quantity
    instead = f", instead of {abs(evidence.size_in_run):,.0f}" if quantity.noun else ""
    return f"Without {them}{others}{',' if quantity.before else ':'} {quantity.clause(evidence.size_without)}{instead}."


def _describe_message(sim: Simulation, message: MissingMessage) -> str:
    event, label = message.event, words_of(message.event[MESSAGE])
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
    fault, time = evidence.fault, format_duration(evidence.repaired_at)
    if evidence.repaired_at == fault.start_time:
        return "without that fault"
    if fault.kind in LINK_COMMANDS:
        return f"that repairs the {'link' if is_on_one_link(fault) else 'links'} at t={time}"
    return f"that heals the partition at t={time}"
