"""Replays a run without each of its faults, to learn which of them a violation needs."""

from __future__ import annotations

from collections.abc import Generator, Iterator

from app.runs.rewinding.branches import UNKNOWN, Input
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import MILLISECOND, format_duration
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import KIND, MESSAGE, NUMBER, TIME, Kind
from engine.runtime.liveness.follow_up import Conclusion, horizon_of
from engine.runtime.liveness.outlook import can_look_ahead
from engine.runtime.liveness.verdict import judge_liveness
from engine.simulation import Simulation
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import time_of
from engine.tools.explanation.violations.symptom import is_present

MAX_FAULTS = 12  # the latest ones
STEP_EVENTS = 256
# Without a fault, the violation may only come later. A replay therefore runs on to the horizon, within these limits.
# For a liveness invariant, it stops at the time of the violation, and the follow-up decides.
EVENTS_FACTOR = 2  # times the events before the violation
EXTRA_EVENTS = 5_000


class FaultReplays:
    """The replays for the faults in `log`, which records the run of `history`."""

    def __init__(self, history: History, log: RunLog) -> None:
        self.needed: dict[int, bool] = {}
        """Whether each fault, by event index, was needed. A fault without a verdict is missing."""
        self.remark = ""
        """The meaning of the verdicts, or the reason why there are none. It is set once `steps` is exhausted."""
        self._history = history
        self._log = log
        self._symptom = log.symptom
        self._ends: list[int] = []  # the times (µs) up to which the replays without a violation ran
        self._unsettled: list[int] = []  # the faults without which the invariant holds, but does not keep holding
        self._outcome = Conclusion.UNKNOWN  # of the follow-up with all faults, for a liveness invariant

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield after each few events."""
        faults = list(self._log.faults.commands)
        if not faults:
            return
        obstacle = ""
        if self._log.sim.declared.external_commands:
            obstacle = "Swarmscope does not test this for real programs"
        elif self._log.skipped:
            obstacle = "the run is too long to repeat"
        elif not (is_violated := (yield from self._replay(0))):
            obstacle = "a replay with all of them does not repeat the failure"
            if self._symptom.is_overdue and is_violated is False:
                obstacle = "the run satisfies the invariant later, even with all of them"
        if obstacle:
            self.remark = f"Which faults were needed is unknown: {obstacle}."
            return
        for fault in faults[-MAX_FAULTS:]:
            if (is_violated := (yield from self._replay(fault))) is not None:
                self.needed[fault] = not is_violated
        remarks = []
        if any(self.needed.values()):
            remarks.append(f"“Needed” means that a replay without that fault {self._describe_success()}.")
        if self._unsettled:
            times = " or ".join([time_of(self._log, fault) for fault in self._unsettled])
            remarks.append(f"Without the fault at {times}, the invariant holds at times, but does not keep holding.")
        if len(self.needed) + len(self._unsettled) < len(faults):
            remarks.append("Whether the unmarked faults were needed is unknown.")
        self.remark = " ".join(remarks)

    def _describe_success(self) -> str:
        if self._symptom.is_overdue:
            return "satisfies the invariant in the end"
        return f"has no such failure up to {format_duration(min(self._ends) // MILLISECOND * MILLISECOND)}"

    def _replay(self, omitted: int) -> Generator[None, None, bool | None]:
        """Replay without the command `omitted`. Return whether the symptom appears, or None if that is undecided."""
        symptom = self._symptom
        last = EVENTS_FACTOR * symptom.index + EXTRA_EVENTS
        try:
            replay = History(self._history.new_simulation(), self._history.clock)
            replay.branch.given += self._inputs(omitted)
            sim = replay.sim
            has_follow_up = symptom.is_overdue and can_look_ahead(sim)
            end = symptom.time if has_follow_up else max(symptom.time, horizon_of(sim))
            has_more = True
            while has_more and sim.events < last:
                has_more = replay.advance(end, STEP_EVENTS) == STEP_EVENTS
                if not symptom.is_overdue and is_present(sim, symptom):
                    return True
                yield
        except SCENARIO_ERRORS:
            return None
        if sim.now < symptom.time:
            return None
        if symptom.is_overdue:
            return (yield from self._is_never_satisfied(sim, omitted))
        self._ends.append(sim.now)
        return False

    def _is_never_satisfied(self, sim: Simulation, omitted: int) -> Generator[None, None, bool | None]:
        """Follow up the replay `sim`. Return whether it ends as badly as the run does, or None if that is undecided."""
        steps = judge_liveness(sim, self._symptom.invariant)
        try:
            while True:
                next(steps)
                yield
        except StopIteration as end:
            outcome: Conclusion = end.value.outcome
        if outcome is Conclusion.SETTLED:
            return False
        if not omitted:  # a search may have proved with a longer follow-up what this one leaves undecided
            self._outcome = outcome
            return True
        if outcome is Conclusion.LOADED and self._outcome is not Conclusion.LOADED:
            return False
        if outcome is Conclusion.RELAPSING and self._outcome is not Conclusion.RELAPSING:
            self._unsettled.append(omitted)
            return None
        return True if outcome in (Conclusion.STUCK, Conclusion.RELAPSING) else None

    def _inputs(self, omitted: int) -> Iterator[Input]:
        """Yield the run's other commands at their times. Their event numbers would differ in the replay."""
        time = rank = 0
        for index in range(1, self._symptom.index + 1):
            event = self._log[index]
            if event[TIME] != time:
                time, rank = event[TIME], 0
            if event[KIND] != Kind.COMMAND or event[NUMBER]:  # a scenario's internal commands have a number
                rank += 1
            elif index != omitted:
                yield Input(UNKNOWN, time, ScheduledCommand(self._log.faults.as_written(index, event[MESSAGE])), rank)
