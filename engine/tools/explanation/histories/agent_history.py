"""The history of one agent: its own faults, counts of its messages that faults affected, and the warnings since."""

from collections import Counter
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from engine.base.duration import NEVER, brief_duration
from engine.base.plural import abbreviate_list, plural
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.behaviours import behaviour_summary
from engine.runtime.events import CAUSE, SENT, SOURCE, TARGET, TIME
from engine.runtime.observers.fault_kinds import (
    AGENT_KINDS,
    CLOCK_KINDS,
    DOWN_KINDS,
    LINK_COMMANDS,
    NORMAL_SLOWNESS,
    FaultKind,
)
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.tools.explanation.histories.history_steps import HistoryStep, describe_fault, describe_trace_start
from engine.tools.explanation.shared.fault_names import describe_period
from engine.tools.explanation.shared.faults import RecordedFault, faults_by_start
from engine.tools.explanation.shared.message_fates import SentMessage, sent_messages
from engine.tools.explanation.shared.trace_queries import first_traced_event, line_of, named_agents
from engine.views.events import is_silent

MAX_PEERS = 3  # that a count names
MAX_LABELS = 4
MAX_WARNINGS = 3
MAX_SEARCHED_NOTES = 1_000  # for warnings
KINDS_WITHOUT_MESSAGES = (*CLOCK_KINDS, FaultKind.SPEEDUP, FaultKind.WAITING_CRASH, FaultKind.SCENARIO)


class AgentHistory(NamedTuple):
    """The `steps` of an agent, oldest first, and `remarks` about what they leave out."""

    remarks: list[str]
    steps: list[HistoryStep]


def history_of_agent(sim: Simulation, agent: int) -> AgentHistory | None:
    """Return a step for each fault that touched `agent`, and its latest warnings. Return None if no fault did.

    A fault that is older than the trace also has a step if it could have affected the agent's messages.
    """
    faults = faults_by_start(sim)
    if not faults:
        return None
    messages = sent_messages(sim, lambda event: agent in (event[SOURCE], event[TARGET]))
    messages = [message for message in messages if message.fate != "in flight"]
    affecting = {message.fault for message in messages if message.fault}
    steps = []
    for start, fault in faults.items():
        own = [span for span in fault.spans if span.kind in AGENT_KINDS and span.agent == agent]
        counts = list(_counts(sim, agent, messages, fault)) if start in affecting else []
        if own or counts:
            subject = _describe_own_fault(sim, own) if own else describe_fault(sim, fault)
            text = " ".join([f"{sentence}." for sentence in (subject, *counts)])
            steps.append(HistoryStep(start, fault.start_time, (own[0] if own else fault.first_span).traits.tone, text))
        elif _is_older_than_trace(sim, start) and any(_can_affect(span, agent) for span in fault.spans):
            unknown = f"The trace no longer shows whether it affected the messages of {sim.names[agent]}."
            steps.append(HistoryStep(start, fault.start_time, "dim", f"{describe_fault(sim, fault)}. {unknown}"))
    if not steps:
        return None
    remarks = [describe_trace_start(sim)] if _is_older_than_trace(sim, steps[0].event) else []
    return AgentHistory(
        remarks, sorted([*steps, *_latest_warnings(sim, agent, steps[0].event)], key=attrgetter("event"))
    )


def _is_older_than_trace(sim: Simulation, event: int) -> bool:
    return max(1, event) < first_traced_event(sim)


def _can_affect(span: FaultSpan, agent: int) -> bool:
    """Return whether a fault such as `span` can lose, delay or change a message to or from `agent`."""
    if span.kind in LINK_COMMANDS:
        return span.target is None or any(agent in link for link in span.target)
    if span.kind is FaultKind.PARTITION:
        return any(agent in part for part in span.target.parts)
    return span.kind not in KINDS_WITHOUT_MESSAGES


def _describe_own_fault(sim: Simulation, spans: Sequence[FaultSpan]) -> str:
    """Return a sentence such as `r3 was frozen from t=1s to t=4s`."""
    span = spans[0]
    name = sim.names[span.target]
    state = "down" if span.kind in DOWN_KINDS else span.traits.adjective
    remark = ""
    if span.kind is FaultKind.BYZANTINE:
        summary = behaviour_summary(sim, name, span.value)
        remark = f" ({span.value}: {summary})" if summary else f" ({span.value})"
    elif span.kind is FaultKind.SLOWDOWN:
        state = f"{span.value / NORMAL_SLOWNESS:g}× slower"
    elif span.kind in (FaultKind.SKEW, FaultKind.DRIFT):
        name = f"The clock of {name}"
    return (
        f"{name} {'has been' if span.end is None else 'was'} {state} {describe_period(RecordedFault((span,)))}{remark}"
    )


def _counts(sim: Simulation, agent: int, messages: Sequence[SentMessage], fault: RecordedFault) -> Iterator[str]:
    """Yield a sentence for each fate that `fault` gave to the messages to `agent`, and then to those from it."""
    start = fault.start_event
    exposed = [message for message in messages if message.fault == start or _was_exposed(message, fault)]
    for own_end, peer_end, word in ((TARGET, SOURCE, "from"), (SOURCE, TARGET, "to")):
        directed = [message for message in exposed if message.event[own_end] == agent]
        affected = [message for message in directed if message.fault == start]
        for fate in dict.fromkeys([message.fate for message in affected]):
            own = [message for message in affected if message.fate == fate]
            peers = sorted({message.event[peer_end] for message in directed})
            route = f"{'to' if own_end == TARGET else 'from'} {sim.names[agent]}"
            if len(peers) <= MAX_PEERS:
                others = f"{word} {abbreviate_list([sim.name_of(peer) for peer in peers], MAX_PEERS)}"
                route = f"{others} {route}" if own_end == TARGET else f"{route} {others}"
            elif fault.kind is FaultKind.PARTITION:
                route += " across the partition"
            elif fault.kind in LINK_COMMANDS and fault.first_span.target is not None:
                route += " on these links"
            verb = "was" if len(own) == 1 else "were"
            total = plural(len(directed), "message")
            yield f"{len(own):,} of {total} {route} {verb} {fate}{_qualify_fate(own)}: {_count_labels(own)}"


def _was_exposed(message: SentMessage, fault: RecordedFault) -> bool:
    """Return whether `message` took a link of `fault`, or went to or from its agent, while the fault lasted."""
    source, target = message.event[SOURCE], message.event[TARGET]
    for span in fault.spans:
        end = NEVER if span.end is None else span.end.event
        if span.kind in (*DOWN_KINDS, FaultKind.FREEZE, FaultKind.DEPARTURE, FaultKind.BYZANTINE):
            is_exposed = span.agent == target and span.start.event <= message.index < end
        elif not span.start.event <= message.event[CAUSE] < end:
            is_exposed = False
        elif span.kind is FaultKind.PARTITION:
            is_exposed = span.target.blocks(source, target)
        else:
            is_exposed = span.has_link(source, target) if span.traits.note == "link" else span.agent == source
        if is_exposed:
            return True
    return False


def _qualify_fate(messages: Sequence[SentMessage]) -> str:
    """Return the words that follow the fate of `messages`, such as their longest delay."""
    if messages[0].fate == "intercepted":
        return " by the Byzantine mode"
    if messages[0].fate != "delayed":
        return ""
    return f", and took up to {brief_duration(max([one.event[TIME] - one.event[SENT] for one in messages]))}"


def _count_labels(messages: Sequence[SentMessage]) -> str:
    counts = Counter([message.label for message in messages]).most_common()
    listed = [f"{label} ({count:,})" for label, count in counts[:MAX_LABELS]]
    others = sum([count for _, count in counts[MAX_LABELS:]])
    return ", ".join(listed) + (f" and {plural(others, 'other')}" if others else "")


def _latest_warnings(sim: Simulation, agent: int, since: int) -> list[HistoryStep]:
    """Return the latest warning of each kind after the event `since` that `agent` has recorded or that names it."""
    steps: dict[str, HistoryStep] = {}
    for _, note in sim.trace.notes.newest(MAX_SEARCHED_NOTES):
        if note.index <= since or len(steps) == MAX_WARNINGS:
            break
        if note.kind in ENGINE_NOTE_KINDS or note.kind in steps or is_silent(note.data):
            continue
        is_named = agent == note.agent or agent in named_agents(sim, note)
        if is_named and (line := line_of(sim, note)) and line.tone in ("warn", "bad"):
            steps[note.kind] = HistoryStep(note.index, note.time, line.tone, line.text, note.serial)
    return list(reversed(steps.values()))
