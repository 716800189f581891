"""Says what a fault has done in any scenario: it has stopped an agent, or affected messages."""

from collections.abc import Iterator

from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.shared.fault_names import name_fault
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.message_fates import sent_messages
from engine.tools.explanation.shared.trace_queries import trace_start
from engine.views.stopped import STOP_KINDS

LOSING_KINDS = (FaultKind.PARTITION, FaultKind.LOSS, FaultKind.CRASH)
"""The faults for which it is news that they have lost no message."""


def describe_stop(evidence: RunEvidence, agent: int) -> Iterator[str]:
    """Yield since when `agent` has been down or frozen, and what that means for its messages."""
    for span in evidence.sim.fault_log.spans.active(*STOP_KINDS):
        if span.agent == agent:
            if span.kind is FaultKind.FREEZE:
                effect = "It keeps its state, and its messages and timers wait until it thaws."
            else:
                effect = "Messages to it are lost, and so is its volatile state."
            yield f"{describe_own_fault(evidence, [agent], span)}. {effect}"


def count_affected_messages(evidence: RunEvidence, fault: RecordedFault) -> Iterator[str]:
    """Yield a sentence such as `Because of the crash of r0, 9 messages have been lost.`"""
    sim, start = evidence.sim, trace_start(evidence.sim)
    messages = sent_messages(sim, lambda _: True, fault.start_time)
    fates = ["delayed" if one.fate == "in flight" else one.fate for one in messages if one.fault == fault.start_event]
    name = name_fault(sim, fault)
    if fates:
        verbs = ("was", "were") if fault.end_time <= sim.now else ("has been", "have been")
        outcome = f"{verbs[len(fates) > 1]} {' or '.join(sorted(set(fates)))}"
        amount = f"{'at least ' if start > fault.start_time else ''}{plural(len(fates), 'message')}"
        yield f"Because of {name}, {amount} {outcome}."
    elif fault.kind in LOSING_KINDS and start <= fault.start_time:
        yield f"So far, no message has been lost because of {name}."
