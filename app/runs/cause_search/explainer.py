"""Replays a run up to a violation, in short steps, in order to explain it."""

from collections.abc import Iterator
from itertools import chain

from app.runs.cause_search.violation_search import ViolationSearch
from app.runs.rewinding.history import History
from engine.runtime.events import TARGET
from engine.tools.explanation.violations.builder import ViolationReport, explain
from engine.tools.explanation.violations.reads import recorded_reads
from engine.tools.explanation.violations.requests import RequestEvidence
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.symptom import Symptom, is_present

MAX_EVENTS = 100_000  # before the violation; all of them stay in memory
MAX_CYCLE_EVENTS = 5_000
MAX_REQUEST_EVENTS = 500_000  # a final read can reveal the loss of a test's first request


class Explainer:
    """Explains `symptom` on the current branch of `history`, which stays where it is.

    `replay` collects the evidence, and `replay_without_faults` then finds the faults that were needed. Both yield after
    a few events, so that the screen can respond. `finish` does all of it at once.
    """

    def __init__(self, history: History, symptom: Symptom) -> None:
        self.symptom = symptom
        self._replay = history.clone()
        self.sim = self._replay.sim
        scenario = self.sim.scenario
        start = max(0, symptom.index - (MAX_REQUEST_EVENTS if isinstance(scenario, RequestEvidence) else MAX_EVENTS))
        self._replay.seek(history.branch, index=start)
        extra_kinds = scenario.request_note_kinds if isinstance(scenario, RequestEvidence) else frozenset()
        self._log = RunLog(self.sim, symptom, extra_kinds)
        self._search = ViolationSearch(self._replay, self._log)

    @property
    def progress(self) -> float:
        """The replayed share of the events, from 0 to 1."""
        return (self.sim.events - self._log.skipped) / max(1, self.symptom.index - self._log.skipped)

    @property
    def needed_faults(self) -> list[int]:
        """The events of the faults that the replays so far have shown to be needed."""
        return [fault for fault, is_needed in self._search.needed.items() if is_needed]

    def replay(self) -> Iterator[None]:
        """Replay the run up to the symptom."""
        copy = None
        while self.sim.events < (target := self._log.next_read):
            if self._log.records_states and copy is None:
                copy = self._replay.copy_at_position()
            self._replay.seek_step(index=target)
            self._log.read_trace()
            if self.sim.events < target:
                return
            if copy is not None:
                self._record_reads(copy, target)
            yield
        yield from self._look_for_cycle()

    def _look_for_cycle(self) -> Iterator[None]:
        """If the invariant has failed several times, continue a copy of the run to see whether it holds again."""
        progress, last_command = self._log.progress, max(self._log.faults.texts, default=0)
        deadline = progress.recurrence_deadline(last_command)
        if deadline <= self.symptom.time:
            return
        copy = self._replay.copy_at_position()
        for _ in range(MAX_CYCLE_EVENTS):
            if not is_present(copy.sim, self.symptom):
                progress.confirm_cycle(last_command)
                return
            if not copy.advance(deadline, 1):
                return
            yield

    def _record_reads(self, copy: History, index: int) -> None:
        """Repeat the event `index` in a `copy` of the replay, because recording its reads may change its outcome."""
        agent = self._log[index][TARGET]
        with recorded_reads(copy.sim.agents[agent : agent + 1]) as reads:
            copy.advance(self.sim.now, index - copy.sim.events)
        self._log.states.reads[index] = reads.get(agent, [])

    def replay_without_faults(self) -> Iterator[None]:
        """Replay the run without each fault. `replay` must have finished."""
        if self.symptom.index in self._log:
            yield from self._search.steps()

    def report(self, *, with_list: bool = True) -> ViolationReport:
        """Return the explanation, with what is known so far about the faults. `replay` must have finished."""
        if self.symptom.index not in self._log:
            return ViolationReport((), (), "A replay of the run does not include this event.")
        report = explain(self._log, self._search.needed, with_list=with_list)
        return report._replace(remark=f"{report.remark} {self._search.remark}".strip())

    def finish(self, *, with_list: bool = True) -> ViolationReport:
        """Run all replays, and return the explanation. Without the list, it has only the selected events."""
        for _ in chain(self.replay(), self.replay_without_faults()):
            pass
        return self.report(with_list=with_list)
