"""The results of a run at one moment: metrics, invariants and the lines of the Events pane."""

import json
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from engine.base.errors import ScenarioError
from engine.base.printable import clean
from engine.base.viewdata.panes import KeyEvent
from engine.simulation import Simulation

OK, PENDING, VIOLATED, UNKNOWN = "OK", "pending", "violated", "unknown"


class InvariantResult(NamedTuple):
    """The status of an invariant (OK, pending, violated or unknown), and the reason unless it is OK."""

    status: str
    detail: str = ""


class BranchResults(NamedTuple):
    """Results after `events` events, at virtual time `now` (µs). `lines` pairs each event line with its time (µs)."""

    events: int
    now: int
    metrics: Mapping[str, Any]
    invariants: Mapping[str, InvariantResult]
    lines: tuple[tuple[int, str], ...]


def collect_results(sim: Simulation, key_events: Iterable[KeyEvent]) -> BranchResults:
    """Return the current results of `sim`. `key_events` stand in for event lines that the trace no longer holds."""
    from engine.views.events import with_older_key_events
    from engine.views.framing import Framer  # Imported here because most headless runs draw no frames.

    lines = with_older_key_events(
        Framer(sim).event_lines(), sim.trace, [mark for mark in key_events if mark.index <= sim.events]
    )
    return BranchResults(
        sim.events,
        sim.now,
        _metrics_as_json(sim),
        {clean(report["name"]): _invariant_result(report) for report in sim.invariants()},
        tuple((line.time, clean(line.text).strip()) for line in lines),
    )


def _metrics_as_json(sim: Simulation) -> dict[str, Any]:
    """Return the metrics as JSON values, so that they compare equal to stored ones. NaN and infinity become None."""
    try:
        metrics = sim.metrics()
    except ScenarioError:  # A run whose metrics raise must still be recordable.
        return {}
    text = json.dumps(metrics, default=str, skipkeys=True)
    return {clean(name): value for name, value in json.loads(text, parse_constant=lambda _: None).items()}


def _invariant_result(report: Mapping[str, Any]) -> InvariantResult:
    if report["holds"]:
        return InvariantResult(OK)
    detail = clean(report["detail"]).strip()
    if report["holds"] is None:
        return InvariantResult(UNKNOWN, detail)
    return InvariantResult(VIOLATED if report["kind"] == "safety" else PENDING, detail)
