"""Says what a fault has done in any scenario: it has stopped an agent, or affected messages."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.reasons.statements import Statement
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.message_fates import sent_messages
from engine.tools.explanation.shared.trace_queries import trace_start
from engine.views.stopped import STOP_KINDS

MAX_KINDS = 3  # of message, in one sentence
COUNTED_KINDS = (FaultKind.PARTITION, *LINK_COMMANDS, *STOP_KINDS)
"""The faults for which it is news that they have affected no message."""


def describe_stop(evidence: RunEvidence, agent: int) -> Iterator[Statement]:
    """Yield since when `agent` has been down or frozen, and what that means for its messages."""
    for span in evidence.sim.fault_log.spans.active(*STOP_KINDS):
        if span.agent == agent:
            if span.kind is FaultKind.FREEZE:
                effect = "It keeps its state, and its messages and timers wait until it thaws."
            else:
                effect = "Messages to it are lost, and a restart keeps only its durable state."
            yield Statement(f"{describe_own_fault(evidence, [agent], span)}. {effect}", frozenset([span.start.event]))


def count_affected_messages(evidence: RunEvidence, fault: RecordedFault) -> Iterator[str]:
    """Yield a sentence such as `This fault has affected 9 messages: 6 Push lost, 3 Pull lost.`"""
    sim = evidence.sim
    messages = sent_messages(sim, lambda _: True)
    affected = [message for message in messages if message.fault == fault.start_event]
    start = trace_start(sim)
    since = f" since {format_moment(start)}, where the trace begins" if start > fault.start_time else ""
    if affected:
        counts = Counter([(message.label, message.fate) for message in affected]).most_common()
        kinds = [f"{count:,} {label} {fate}" for (label, fate), count in counts[:MAX_KINDS]]
        rest = sum([count for _, count in counts[MAX_KINDS:]])
        others = f" and {plural(rest, 'other')}" if rest else ""
        yield f"This fault has affected {plural(len(affected), 'message')}{since}: {', '.join(kinds)}{others}."
    elif fault.kind in COUNTED_KINDS and not since:
        is_open = any(message.fate == "in flight" for message in messages)
        yield f"This fault has affected no message{', apart from any that are still in flight' if is_open else ''}."
