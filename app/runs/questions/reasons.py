"""Chooses the scenario's reasons that answer a question about the status line, a line of Events or an agent."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.lines import REPAIRED
from app.runs.control_run.snapshot import RecoverySnapshot
from app.runs.questions.searches import gauges_of_recovery, is_about_command, reports_recovery, stall_gauge
from app.runs.rewinding.history import History
from engine.base.viewdata.panes import Headline, NarrationLine
from engine.runtime.observers.fault_kinds import HONEST
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.causes.suspects import faults_before
from engine.tools.explanation.reasons.answers import NO_REASON, AnswerWriter, AnyReason, ReasonText
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fault_effects import count_affected_messages, describe_stop
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from engine.tools.explanation.reasons.hooks import ExplainedHeadline, Points, Reasons
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.trace_queries import has_notes_since, line_of, notes_of_event
from engine.tools.explanation.violations.symptom import Symptom
from engine.views.headline import ACTED, SPLIT, STALLED, WAITING, is_warning
from scenarios.reasons import reasons_of


def questions_about(history: History, controls: ControlRuns | None) -> Questions | None:
    """Return the questions about the run of `history`, or None if its scenario gives no reasons."""
    reasons = reasons_of(history.sim.scenario)
    return None if reasons is None else Questions(history, controls, reasons)


class Questions:
    """Answers questions about the present of `history`, which stays where it is. An answer may have no points."""

    def __init__(self, history: History, controls: ControlRuns | None, reasons: Reasons) -> None:
        self._history = history
        self._sim = history.sim
        self._controls = controls
        self._reasons = reasons
        self._writer = AnswerWriter(history.sim, reasons, history.simulation_at)

    def about_agent(self, agent: int) -> ReasonText:
        """Say what `agent` waits for. One that has stopped or is Byzantine starts with that."""
        if not self._sim.lifecycle.is_up(agent):
            return self._writer.answer([partial(describe_stop, agent=agent), *self._agent_fault(agent)])
        return self._writer.answer([*self._agent_fault(agent), self._running_agent(agent)])

    def about_line(self, line: NarrationLine) -> ReasonText:
        """Give the rule behind a `line` of Events, or say how the faults did the harm that it sums up."""
        if not line.is_summary:
            return self.about_event(line.index, line.text)
        snapshot = self._snapshot_of(line)
        return self._writer.answer(self._harm(snapshot, is_over=True) if snapshot else [])

    def about_event(self, index: int, text: str = "") -> ReasonText:
        """Give the rule behind the sentence `text` of the event `index`, or the effects of the fault that it is."""
        return self._writer.answer(self._event(index, text))

    def about_violation(self, symptom: Symptom) -> ReasonText:
        """Say how the protocol came to violate the invariant of `symptom`."""
        if symptom.invariant not in self._sim.invariant_checker.broken:
            return NO_REASON
        harm = ReportedHarm(Measure.VIOLATION, invariant=symptom.invariant, is_past=True)
        faults = self._sim.fault_log.spans.between(0, symptom.time)
        start = min([span.start.time for span in faults], default=0)
        return self._writer.answer([self._harm_in(HarmPeriod(harm, start, symptom.time, faults, is_over=True))])

    def about_status(self, headline: Headline) -> ReasonText:
        """Give the reason for the status line. If it joins a harm and a warning, each has a point."""
        sim, snapshot = self._sim, self._latest_snapshot()
        own = list(self._reasons.headlines(sim))
        if is_about_command(sim, headline) and not any(one.headline == headline for one in own):
            return self._writer.answer(self._after_command(headline.index, own, snapshot))
        if headline.rank == STALLED:  # it names the highest warning as its cause
            return self._writer.answer(_highest_warning(own) or self._stall())
        is_recovery = snapshot is not None and reports_recovery(headline, snapshot)
        parts: list[AnyReason] = [one.reason for one in own if one.headline == headline]
        parts = parts[:1]
        if snapshot is not None and is_recovery:
            parts = [*self._harm(snapshot), *[one.reason for one in own if _is_same_line(one.headline, headline)][:1]]
        if headline.rank in (ACTED, WAITING) and not parts:
            parts = self._attack_in(headline)
        if headline.index and not any(_is_same_line(one.headline, headline) for one in own):
            parts = [*parts, *self._note(headline.index, headline.texts[0])]
        if not parts and snapshot is not None and (is_recovery or headline.rank in (SPLIT, REPAIRED)):
            parts = self._harm(snapshot) or self._no_harm(snapshot)
        return self._writer.answer(parts)

    # Notes and faults

    def _event(self, index: int, text: str) -> list[AnyReason]:
        if note := self._note(index, text):
            return note
        for fault in reversed(faults_before(self._sim, index + 1)):  # a fault that starts comes before one that it ends
            if index in [change.event for span in fault.spans for change in (span.start, span.end) if change]:
                return self._fault(fault)
        return self._first_action(index)

    def _note(self, index: int, text: str) -> list[AnyReason]:
        """Return the note of the event `index` whose line is `text`, or without such a line any note with a rule."""
        if index <= 0:
            return []
        sim = self._sim if has_notes_since(self._sim, index) else self._history.simulation_at(index)
        lines = [(note, line) for note in notes_of_event(sim.trace.notes, index) if (line := line_of(sim, note))]
        named = [note for note, line in lines if line.text.removesuffix(".") == text.removesuffix(".")]
        notes: list[Noted[Any]] = [
            note for note in named or [note for note, _ in lines] if type(note.data) in self._reasons.rules
        ]
        return [lambda _: notes[:1]] if notes else []

    def _fault(self, fault: RecordedFault) -> list[AnyReason]:
        """Return what `fault` has done. The harm of several faults together is left to the status line."""
        snapshot, start = self._latest_snapshot(), fault.start_event
        parts = self._changed_agent([span for span in fault.spans if span.end is None], ())
        if snapshot is not None and {span.start.event for span in snapshot.spans} == {start}:
            parts += self._harm(snapshot) or ([] if parts else self._no_harm(snapshot))
        return [*parts, partial(count_affected_messages, fault=fault)]

    def _after_command(
        self, index: int, own: Sequence[ExplainedHeadline], snapshot: RecoverySnapshot | None
    ) -> list[AnyReason]:
        """Return what the command `index` has led to, and the reason for the line that its answer hides for a moment.

        A fault that was injected at the same time counts as part of the command, as a suggested fault adds work.
        A repair without a harm or a warning gets the reason for the scenario's own line, and the effects of its fault.
        """
        sim = self._sim
        time = next((given.time for given in sim.series.latest_commands if given.index == index), sim.now)
        spans = [span for span in sim.fault_log.spans.between(time, time) if not span.is_setup]
        started = [span for span in spans if span.start.time == time and span.end is None]
        repaired = [span for span in spans if span.end is not None and span.end.event == index]
        parts = self._changed_agent(started, repaired) or self._note(index, "")
        has_effect = snapshot is not None and snapshot.has_had_effect
        if not (started or repaired or (snapshot is not None and snapshot.is_harmed)):
            return parts
        hidden = _highest_warning(own) or (self._harm(snapshot) if snapshot and has_effect else [])
        if parts or hidden:
            return [*parts, *hidden]
        if started:
            return self._no_harm(snapshot) if snapshot else []
        return [*_highest_reason(own), *self._event(index, "")] if repaired else []

    def _changed_agent(self, started: Sequence[FaultSpan], repaired: Sequence[FaultSpan]) -> list[AnyReason]:
        """Return the reason for the first agent that has one of the `started` faults, or had a `repaired` one."""
        present = self._sim.present()
        for span in started:
            if span.agent in present and (reason := self._agent_fault(span.target)):
                return reason
        for span in repaired:
            if span.agent in present and self._sim.lifecycle.is_up(span.target):
                return [self._running_agent(span.target)]
        return []

    def _running_agent(self, agent: int) -> AnyReason:
        return lambda evidence: self._reasons.agent(evidence, self._sim.agents[agent])

    def _agent_fault(self, agent: int) -> list[AnyReason]:
        """Return the reason for `agent` if it has stopped or is Byzantine."""
        subject = self._sim.agents[agent]
        if not self._sim.lifecycle.is_up(agent):
            return [lambda evidence: self._reasons.stopped_agent(evidence, subject)]
        return [] if subject.mode == HONEST else [lambda evidence: self._reasons.attack(evidence, subject)]

    def _attack_in(self, headline: Headline) -> list[AnyReason]:
        """Return the attack whose first action `headline` reports, or else the first one that has yet to act."""
        if headline.index:
            return self._first_action(headline.index)
        waiting = sorted(self._sim.lifecycle.yet_to_act - self._sim.lifecycle.left)
        return self._agent_fault(waiting[0]) if waiting else []

    def _first_action(self, index: int) -> list[AnyReason]:
        """Return the attack that first acted in the event `index`, if its agent still has that mode."""
        for note in notes_of_event(self._sim.trace.notes, index):
            if note.kind == "byzantine-first-action" and self._sim.agents[note.agent].mode == note.data.get("mode"):
                return self._agent_fault(note.agent)
        return []

    # Harms

    def _latest_snapshot(self) -> RecoverySnapshot | None:
        controls = self._controls
        snapshot = controls.snapshot(controls.compared[-1]) if controls and self._sim.fault_log.periods else None
        return None if snapshot is None or snapshot.is_outdated else snapshot

    def _snapshot_of(self, summary: NarrationLine) -> RecoverySnapshot | None:
        """Return the recovery that the line `summary` reports. A verdict gets the latest one of its faults."""
        controls = self._controls
        for faults in controls.compared if controls else ():
            if controls and faults.first.events + 1 == summary.index:
                reported = [snapshot for snapshot in controls.milestones(faults) if snapshot.time == summary.time]
                return reported[-1] if reported else controls.snapshot(faults)
        return None

    def _harm(self, snapshot: RecoverySnapshot, *, is_over: bool = False) -> list[AnyReason]:
        """Return the reason for the worst harm that `snapshot` reports, if it reports any."""
        for harm, start, end in gauges_of_recovery(snapshot)[:1]:
            has_ended = is_over or harm.is_past or snapshot.recovery.is_final or snapshot.has_recovered
            return [self._harm_in(HarmPeriod(harm, start, end, snapshot.spans, has_ended))]
        return []

    def _stall(self) -> list[AnyReason]:
        sim, gauge = self._sim, stall_gauge(self._sim)
        if gauge is None:
            return []
        faults = sim.fault_log.spans.between(gauge.start, sim.now)
        return [self._harm_in(HarmPeriod(gauge.harm, gauge.start, gauge.end, faults, is_over=False))]

    def _harm_in(self, period: HarmPeriod) -> AnyReason:
        def reason(evidence: RunEvidence) -> Points:
            return self._reasons.harm(evidence, period)

        return reason

    def _no_harm(self, snapshot: RecoverySnapshot) -> list[AnyReason]:
        is_tolerated = not snapshot.has_had_effect and bool(self._sim.fault_log.spans.active())
        return [self._reasons.no_harm] if is_tolerated else []


def _highest_warning(own: Sequence[ExplainedHeadline]) -> list[AnyReason]:
    return _highest_reason([one for one in own if is_warning(one.headline)])


def _highest_reason(own: Sequence[ExplainedHeadline]) -> list[AnyReason]:
    return [max(own, key=lambda one: one.headline.rank).reason] if own else []


def _is_same_line(own: Headline, shown: Headline) -> bool:
    """Return whether `shown` is the scenario's `own` headline, perhaps with the effect of a fault before it."""
    return (own.rank, own.index, own.answer) == (shown.rank, shown.index, shown.answer)
