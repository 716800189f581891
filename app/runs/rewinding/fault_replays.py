"""Replays a run without each of its faults, to learn which of them a violation needs."""

from __future__ import annotations

from collections.abc import Generator, Iterator

from app.runs.rewinding.branches import UNKNOWN, Input
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import MILLISECOND, SECOND, format_duration
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import KIND, MESSAGE, NUMBER, TIME, Kind
from engine.runtime.liveness.follow_up import CHEAP_EVENTS, WATCHED_EVENTS, Conclusion
from engine.runtime.liveness.outlook import look_ahead
from engine.simulation import Simulation
from engine.tools.explanation.run_log import RunLog
from engine.tools.explanation.sentences import time_of
from engine.tools.explanation.symptom import is_present

MAX_FAULTS = 12  # the latest ones
STEP_EVENTS = 256
# Without a fault, the violation may only come later. A replay therefore runs on to the horizon, within these limits.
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
        elif not (yield from self._replay(0)):
            outcome = "leave the invariant pending" if self._symptom.is_overdue else "repeat the failure"
            obstacle = f"a replay with all of them does not {outcome}"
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
        if cycle := self._log.progress.cycle:
            return f"satisfies the invariant from {time_of(self._log, cycle[-2])} up to this moment"
        if self._symptom.is_overdue:
            return "satisfies the invariant"
        return f"has no such failure up to {format_duration(min(self._ends) // MILLISECOND * MILLISECOND)}"

    def _replay(self, omitted: int) -> Generator[None, None, bool | None]:
        """Replay without the command `omitted`. Return whether the symptom appears, or None if that is undecided.

        An overdue invariant must stay pending from the time of the symptom on. One that keeps failing again must be
        pending at some time during its last cycle.
        """
        symptom = self._symptom
        last = EVENTS_FACTOR * symptom.index + EXTRA_EVENTS
        try:
            replay = History(self._history.new_simulation(), self._history.clock)
            replay.branch.given += self._inputs(omitted)
            sim = replay.sim
            if cycle := self._log.progress.cycle:
                return (yield from self._is_pending_after(replay, self._log[cycle[-2]][TIME], last))
            for end in (symptom.time, max(symptom.time, round(sim.declared.horizon * SECOND))):
                has_more = True
                while has_more and sim.events < last:
                    has_more = replay.advance(end, STEP_EVENTS) == STEP_EVENTS
                    if not symptom.is_overdue and is_present(sim, symptom):
                        return True
                    if symptom.is_overdue and sim.now >= symptom.time and not is_present(sim, symptom):
                        if not self._fails_again(sim):
                            return False
                        self._unsettled.append(omitted)
                        return None
                    yield
        except SCENARIO_ERRORS:
            return None
        if sim.now < symptom.time:
            return None
        self._ends.append(sim.now)
        return symptom.is_overdue

    def _fails_again(self, sim: Simulation) -> bool:
        """Return whether the invariant, which holds in the replay `sim`, later fails again and does not settle."""
        outcome, _, pending, _ = look_ahead(sim, CHEAP_EVENTS, WATCHED_EVENTS)
        is_unsettled = outcome in (Conclusion.RELAPSING, Conclusion.STUCK)
        return is_unsettled and pending is not None and pending.invariant == self._symptom.invariant

    def _is_pending_after(self, replay: History, start: int, last: int) -> Generator[None, None, bool | None]:
        """Return whether the invariant is pending between `start` (µs) and the symptom, or None after event `last`."""
        for end, events in ((start, STEP_EVENTS), (self._symptom.time, 1)):
            has_more = True
            while has_more:
                if replay.sim.events >= last:
                    return None
                if events == 1 and is_present(replay.sim, self._symptom):
                    return True
                has_more = replay.advance(end, events) == events
                yield
        return False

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
