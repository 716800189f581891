"""Reports the first message that breaks the protocol's declaration."""

from __future__ import annotations

from collections.abc import Iterable
from copy import copy
from typing import TYPE_CHECKING, Any

from engine.analysis.detector import Report, TraceDetector
from engine.analysis.window import DROPPED, LOST, TracePoint, Window
from engine.declarations.describe import kind_of
from engine.runtime.events import KIND, MESSAGE, NOBODY, SOURCE, TARGET
from engine.runtime.observers.compliance import ComplianceMonitor

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Violations(TraceDetector):
    """Passes the trace to the compliance monitor until it reports a breach.

    Message kinds, roles and versions are checked in every window. Fields and replies are checked in the windows that
    sampling selects, because checking them costs about a fifth of the run's time.
    """

    reads_every_window = True

    def __init__(self, sim: Simulation) -> None:
        self._monitor = ComplianceMonitor(sim, from_start=True)
        self._has_skipped = False
        self._has_reported = False

    def __deepcopy__(self, memo: dict[int, Any]) -> Violations:
        """Return a copy that shares the monitor's simulation and declaration, which the detector only reads."""
        duplicate = copy(self)
        duplicate._monitor = copy(self._monitor)
        duplicate._monitor.load(self._monitor.state())
        return duplicate

    def read(self, window: Window) -> Iterable[Report]:
        if self._has_reported:
            return ()
        monitor = self._monitor
        monitor.attach(window.sim)
        if not window.is_selected and monitor.allows_routes(window.events):
            monitor.skip()
            for event in [event for event in window.events if event[KIND] == DROPPED]:
                self._note_dropped(event[SOURCE], event[TARGET], event[MESSAGE])
            self._has_skipped = True
            return ()
        if self._has_skipped:
            monitor.resume(window.start.time)
            self._has_skipped = False
        return self._check_messages(window)

    def _note_dropped(self, source: int, target: int, message: Any) -> None:
        if source != NOBODY != target:
            self._monitor.note_unprocessed(source, target, message)

    def _check_messages(self, window: Window) -> Iterable[Report]:
        """Return the report for the first delivery of `window` that breaks the protocol, if there is one."""
        monitor = self._monitor
        for index, (time, _, target, source, kind, message, _, sent) in window.numbered():
            if kind == DROPPED:
                self._note_dropped(source, target, message)
            elif kind < LOST and (breach := monitor.check(source, target, message, time=time, sent=sent)):
                self._has_reported = True
                sender = monitor.author_of(source, message)
                finding = window.finding(
                    "violation",
                    dict.fromkeys((sender, target)),
                    TracePoint(index, time),
                    breach,
                    type="protocol",
                    protocol=monitor.protocol.name,
                    message_kind=kind_of(message),
                    sender=window.sim.names[sender],
                    receiver=window.sim.names[target],
                )
                return [("violation", finding)]
        return ()
