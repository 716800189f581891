"""An explanation while its events are being selected."""

from collections.abc import Iterable

from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.tools.explanation.violations.actions import describe_actions
from engine.tools.explanation.violations.conflict_chains import agents_of
from engine.tools.explanation.violations.effects import describe_handling, describe_notes
from engine.tools.explanation.violations.requests import EvidenceRequest, repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_event, describe_retries
from engine.tools.explanation.violations.subjects import TracedSubject, message_fields, subjects_at

MAX_DETAILED_RETRIES = 20

_HANDLED_KINDS = (Kind.DELIVER, Kind.ENVELOPE, Kind.TIMER, Kind.START)


class ReportDraft:
    """The events of the summary and of the details, by index, with their sentences."""

    def __init__(self, log: RunLog) -> None:
        self.log = log
        self.summary: dict[int, list[str]] = {}
        self.details: dict[int, str] = {}
        self.remarks: list[str] = []
        self.agents: set[int] = set()
        """The agents that the evidence involves."""
        self.final_agents: list[int] = []
        """The agents whose final states the explanation of a stuck run gives, the stalled ones first."""
        self.subjects: list[TracedSubject] = []
        """The items that the symptom is about."""
        self.handled: set[int] = set()
        """The events for which the summary says what their agent did."""
        self.repeated: dict[int, list[int]] = {}
        """The events that stand for a series of equal ones, with that series."""
        self.symptoms: set[int] = set()
        """The events in which the failure shows."""
        self.omitted_faults: list[int] = []
        """The commands that only the details have."""
        self.described_restarts: set[tuple[int, int]] = set()
        """The agents and the events of the restarts whose changes are described with the crash."""
        self.endings: dict[int, str] = {}
        """A last sentence for some events."""

    @property
    def shown_disturbances(self) -> list[int]:
        """The messages in the summary that a fault affected, and whose sentence says so."""
        disturbed = filter(self.log.faults.disturbances.__contains__, self.summary)
        return [index for index in disturbed if self._has_event_sentence(index)]

    def add(self, index: int, sentence: str) -> None:
        sentences = self.summary.setdefault(index, [])
        if sentence not in sentences:
            sentences.append(sentence)

    def add_event(self, index: int) -> None:
        if not self._has_event_sentence(index):
            self.add(index, describe_event(self.log, index))

    def _has_event_sentence(self, index: int) -> bool:
        text = describe_event(self.log, index)
        return any(sentence.startswith(text) for sentence in self.summary.get(index, ()))

    def add_step(self, index: int) -> None:
        """Add the event `index` with its notes, and with what its agent did."""
        self.add_event(index)
        for sentence in describe_notes(self.log, index):
            self.add(index, sentence)
        self.handled.add(index)
        self.agents |= agents_of(self.log, index)

    def add_details(self, indices: Iterable[int]) -> None:
        for index in indices:
            self.details[index] = describe_event(self.log, index)

    def add_disturbed(self, index: int, request: EvidenceRequest | None = None) -> None:
        """Add a message that a fault affected. If it was dropped, say what became of the later attempts."""
        log = self.log
        self.add_event(index)
        if log.faults.disturbances[index].verb not in ("dropped", "intercepted"):
            return
        if self._add_second_delivery(log.answered_message(index), request):
            return
        if request is None:  # without one, heartbeats would look like retries
            return
        retries: list[int] = []
        for retry in repeats_of(log, index, request):
            retries.append(retry)
            if log.is_delivered(retry):
                break
        if retries or request.is_identified_in(log[index]):
            self.add(index, describe_retries(log, index, retries))
        self.add_details(retries[-MAX_DETAILED_RETRIES:])

    def _add_second_delivery(self, first: int, request: EvidenceRequest | None) -> bool:
        """Add the repetition of the message `first`, whose answer was dropped. Return whether it has one."""
        log = self.log
        if not first or not (request or message_fields(log, log[first][MESSAGE], log[first][TARGET])):
            return False  # the next poll is not a retry
        if repeats := list(filter(log.is_delivered, repeats_of(log, first))):
            self.add_details([first])
            if repeats[0] not in self.summary:
                self.add(repeats[0], f"{describe_event(log, repeats[0])} again")
                self.handled.add(repeats[0])
            return True
        for later in log.later_messages(log.link_of(first), first):
            if request and later < request.end and log.label_of(later) == log.label_of(first):
                self.add_event(first)
                self.add_event(later)
                return True
        return False

    def text_of(self, index: int) -> str:
        """Return all sentences about the event `index` of the summary. The selection must be complete."""
        log, sentences = self.log, list(self.summary[index])
        is_handled = index in self.handled and log[index][KIND] in _HANDLED_KINDS
        if is_handled and log.states.changes(log[index][TARGET], index) is not None:
            subjects = subjects_at(log, index, self.subjects)
            sentences += describe_handling(log, index, self.summary, subjects, is_repeated=index in self.repeated)
            sentences += describe_actions(log, index, self.summary, self.subjects)
        return ". ".join([*sentences, self.endings[index]] if index in self.endings else sentences)
