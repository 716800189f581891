"""Selects the few events that explain a violation, and adds the list of what happened to its agents."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from engine.base.plural import plural
from engine.runtime.events import CAUSE, KIND, SOURCE, TARGET, TIME, Kind
from engine.runtime.trace.trace import TraceEvent
from engine.tools.explanation.violations import conflict_chains
from engine.tools.explanation.violations.draft import ReportDraft
from engine.tools.explanation.violations.fault_summary import FaultSummary
from engine.tools.explanation.violations.listing import Listing, list_details, list_events
from engine.tools.explanation.violations.operations import checked_operations
from engine.tools.explanation.violations.rarity import EventKinds
from engine.tools.explanation.violations.requests import EvidenceRequest, RequestEvidence, messages_of, repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_message, time_of
from engine.tools.explanation.violations.stall import add_stall
from engine.tools.explanation.violations.subject_events import rank_events_about
from engine.tools.explanation.violations.subjects import COLLECTIONS, violated_subject

# The limits of a summary, which should fit on a small screen
MAX_REQUESTS = 6
MAX_CAUSES = 8  # including the sides
MAX_SUBJECT_EVENTS = 3
MAX_EVENTS_WITH_CONTEXT = 10


class ExplainedEvent(NamedTuple):
    event: TraceEvent
    text: str


class ViolationReport(NamedTuple):
    """The `summary` of a violation, oldest event first. `details` adds the other events and faults.

    The summary has the evidence, and a list of `listing` around it.
    """

    summary: tuple[ExplainedEvent, ...]
    details: tuple[ExplainedEvent, ...]
    remark: str
    """The final states, and what the summary leaves out."""
    selected: frozenset[int] = frozenset()
    """The indices of the marked events: the evidence in a complete list, and otherwise the faults and the symptom.

    If a fault was needed, those that were not are unmarked.
    """
    summary_scope: str = ""
    """A sentence that says which events the summary has."""
    details_scope: str = ""
    times: frozenset[int] = frozenset()
    """The integers that the sentences show as times, although no `display` says so."""


def explain(log: RunLog, needed: Mapping[int, bool], *, with_list: bool = True) -> ViolationReport:
    """Explain the symptom with which `log` ends. `needed` says, by event index, whether the faults were needed."""
    draft = _Builder(log, needed).build()
    evidence = {index: draft.text_of(index) for index in draft.summary}
    listing = longer = Listing({}, "")
    if with_list:
        kinds = EventKinds(log)
        listing = list_events(draft, kinds)
        longer = listing if listing.is_complete else list_details(draft, kinds)
    if draft.omitted_faults and not listing.is_complete:
        draft.remarks.append(f"The summary omits {plural(len(draft.omitted_faults), 'other command')}.")
    is_selection = bool(listing.lines) and not listing.is_complete
    needless = {fault for fault, is_needed in needed.items() if not is_needed} if any(needed.values()) else set()
    return ViolationReport(
        summary=_in_order(log, evidence | listing.lines),
        details=_in_order(log, draft.details | longer.lines | evidence | listing.lines),
        remark=" ".join([*draft.remarks, *_describe_limits(log)]),
        selected=frozenset(_faults_and_symptoms(draft) if is_selection else evidence) - needless,
        summary_scope=listing.scope,
        details_scope=longer.scope,
        times=log.times,
    )


def _faults_and_symptoms(draft: ReportDraft) -> Iterator[int]:
    """Yield the events of the evidence that are certain to matter. In a busy run, the others are often routine."""
    faults = draft.log.faults
    single = [index for index in draft.shown_disturbances if faults.is_message_fault(faults.disturbances[index].fault)]
    return filter({*faults.commands, *faults.interruptions, *single, *draft.symptoms}.__contains__, draft.summary)


def _in_order(log: RunLog, texts: Mapping[int, str]) -> tuple[ExplainedEvent, ...]:
    return tuple(ExplainedEvent(event, texts[index]) for index in sorted(texts) if (event := log.find(index)))


def _describe_limits(log: RunLog) -> Iterator[str]:
    """Yield a sentence for each part of a long run that was not examined."""
    if log.symptom.is_overdue and log.skipped < log.states_start < log.symptom.index:
        yield f"Changes of state before {time_of(log, log.states_start)} were not examined."
    if log.skipped:
        yield f"Events before {time_of(log, log.skipped + 1)} were not examined."
    if earlier := log.skipped_commands:
        yield f"The last command before then was “{earlier[-1]}”."


class _Builder:
    def __init__(self, log: RunLog, needed: Mapping[int, bool]) -> None:
        self._log = log
        self._symptom = log.symptom
        self._needed = needed
        self._disturbances = log.faults.disturbances
        self._draft = ReportDraft(log)

    def build(self) -> ReportDraft:
        log, draft = self._log, self._draft
        scenario = log.sim.scenario
        find = scenario.evidence_requests if isinstance(scenario, RequestEvidence) else checked_operations
        requests = sorted(find(log, self._symptom.invariant), key=lambda request: request.end or request.start)
        if requests:
            self._add_requests(requests)
        elif self._symptom.is_overdue:
            add_stall(draft)
        else:
            self._add_conflict()
        if not self._symptom.invariant:
            self._add_failure()
        FaultSummary(draft, self._needed).add()
        self._add_context(requests)
        if not draft.summary:
            draft.add(self._symptom.index, self._symptom.detail)
        return draft

    def _add_requests(self, requests: Sequence[EvidenceRequest]) -> None:
        """Add the outcome of each request, and the most relevant of its messages that a fault affected."""
        log = self._log
        if omitted := requests[:-MAX_REQUESTS]:
            self._draft.remarks.append(f"The summary omits {plural(len(omitted), 'earlier request')}.")
            self._draft.details |= {request.end or request.start: request.end_text for request in omitted}
        messages = {request: messages_of(log, request) for request in requests[-MAX_REQUESTS:]}
        last = requests[-1]
        servers = {request: self._servers(request, messages[request]) for request in messages}
        self._draft.agents.update(*servers.values())
        ends = {request.end for request in messages}
        for request, indices in messages.items():
            self._draft.add(request.end or request.start, request.end_text)
            for index in request.shown:
                if index not in ends:
                    self._draft.add_event(index)
                self._draft.handled.add(index)
            self._draft.add_details(indices)
            disturbed = [index for index in indices if index in self._disturbances and not self._is_repetition(index)]
            disturbed = [index for index in disturbed if index <= request.end or log[index][TARGET] != request.client]
            disturbed = [index for index in disturbed if not self._is_harmless(index, request)]
            if request is last and len(requests) > 1:  # it usually only observes what went wrong earlier
                own = [index for index in disturbed if log.link_of(index)[0] in servers[last]]
                disturbed = [] if self._draft.shown_disturbances else own
            rank = partial(self._rank, client=request.client, witnesses=servers[last], messages=indices)
            if chosen := request.suspect or min(disturbed, key=rank, default=0):
                self._draft.add_disturbed(chosen, request)
                if chosen < request.end and request.start_text:
                    is_instant = indices[0] != chosen and log[indices[0]][TIME] == log[request.start][TIME]
                    self._draft.add(indices[0] if is_instant else request.start, request.start_text)
            if request.suspect:
                self._draft.remarks.append("The evidence does not identify the update; this one is a likely example.")
        self._add_reply_trigger(last)
        self._draft.symptoms.add(last.end or last.start)

    def _add_context(self, requests: Sequence[EvidenceRequest]) -> None:
        """Add the context of the `requests` to the details, and to the summary if it fits."""
        context = {
            index: text for request in requests for index, text in request.context if index not in self._draft.summary
        }
        self._draft.details |= context
        if context and len(self._draft.summary) + len(context) <= MAX_EVENTS_WITH_CONTEXT:
            self._draft.summary |= {index: [text] for index, text in context.items()}
            self._draft.remarks.append("The evidence does not identify the update; recent ones are shown.")

    def _servers(self, request: EvidenceRequest, messages: Sequence[int]) -> set[int]:
        """Return the agents that answered `request` in time, or else those that it was sent to."""
        log = self._log
        in_time = [index for index in (*messages, request.end) if log.is_message(index) and index <= request.end]
        replies = [index for index in in_time if log[index][TARGET] == request.client and log.is_delivered(index)]
        receivers = {receiver for sender, receiver in map(log.link_of, messages) if sender == request.client}
        return {log[index][SOURCE] for index in replies} or receivers

    def _rank(self, index: int, client: int, witnesses: set[int], messages: Sequence[int]) -> tuple[int, ...]:
        """Prefer a dropped message that none of `messages` made up for, and then one to the `witnesses`."""
        log, receiver = self._log, self._log[index][TARGET]
        received = [other for other in messages if log[other][TARGET] == receiver and log.is_delivered(other)]
        is_informed = any(other >= index or log.label_of(other) == log.label_of(index) for other in received)
        order = -index if log[index][SOURCE] == client else index  # a client sends its update in its last round
        return is_informed, receiver not in witnesses, log.is_delivered(index), order

    def _is_harmless(self, index: int, request: EvidenceRequest) -> bool:
        """Return whether the message `index` changed nothing, or was dropped and replaced in time.

        The loss of a reply may do harm if its request changed the server, which then receives that request again.
        """
        log = self._log
        if not log.is_idle(index):
            return False
        if log.is_delivered(index):
            return True
        answered = log.answered_message(index)
        if log[index][SOURCE] != request.client and answered:
            return log.is_idle(answered)
        return next(filter(log.is_delivered, repeats_of(log, index)), request.end) < request.end

    def _is_repetition(self, index: int) -> bool:
        """Return whether the summary already shows the same fault on the same link."""
        return any(
            (self._disturbances[shown], self._log.link_of(shown))
            == (self._disturbances[index], self._log.link_of(index))
            for shown in self._draft.shown_disturbances
        )

    def _add_reply_trigger(self, request: EvidenceRequest) -> None:
        """Add the message on which the server answered `request`, unless that is the request itself."""
        if self._log.is_message(request.end):
            messages = [
                index for index in conflict_chains.chain_of(self._log, request.end)[:-1] if self._log.is_message(index)
            ]
            if messages and request.client not in self._log.link_of(messages[-1]):
                self._draft.add_event(messages[-1])

    def _add_failure(self) -> None:
        """Add the error to its event. A message to an invalid id fails on arrival, so add the event that sent it."""
        log, index = self._log, self._symptom.index
        for failure in [failure for failure in log.sim.failures if failure.event == index][:1]:
            self._draft.endings[index] = f"{failure.agent or 'The scenario'} fails: {failure.error}"
        if log[index][KIND] == Kind.DROPPED and log[index][CAUSE] in log:
            self._draft.add_step(log[index][CAUSE])

    def _add_conflict(self) -> None:
        """Add the violating event, the events that it conflicts with, and the most relevant of their causes."""
        log, draft, index = self._log, self._draft, self._symptom.index
        sides = list(dict.fromkeys([index, *filter(log.__contains__, log.conflict.events)]))
        draft.symptoms.add(index)
        draft.subjects += filter(None, [violated_subject(log)])
        # Without a second side, the order of the messages since the start of the causal chain may show the mistake.
        chain = conflict_chains.chain_of(log, index) if len(sides) == 1 else []
        overtaken = dict(conflict_chains.reorderings(log, chain))
        draft.add_details([cause for side in sides for cause in conflict_chains.chain_of(log, side)])
        events = list(dict.fromkeys([*sides, *overtaken, *conflict_chains.ranked_causes(log, sides)]))
        about_subject = self._subject_events(events[:MAX_CAUSES])
        for event in (*events[:MAX_CAUSES], *about_subject):
            draft.add_step(event)
            if event in overtaken:
                content = describe_message(log, overtaken[event])
                is_dropped = overtaken[event][KIND] not in (Kind.DELIVER, Kind.ENVELOPE, Kind.HELD)
                draft.add(event, f"{content}, sent earlier, {'is dropped' if is_dropped else 'has not arrived'}")

    def _subject_events(self, known: Sequence[int]) -> list[int]:
        """Return other events than the `known` ones that changed entries about the item that the violation names."""
        log, events = self._log, []
        for subject in self._draft.subjects:
            for index in rank_events_about(log, subject):
                changes = log.states.changes(log[index][TARGET], index) or ()
                if any(isinstance(one.after, COLLECTIONS) and subject.is_changed_by(one) for one in changes):
                    events.append(index)
        return [index for index in events if index not in known][:MAX_SUBJECT_EVENTS]
