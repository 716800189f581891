"""Measures whether the explanation of each bug in tests/bugs has the event that decides it.

The deciding event is the one after which switching the bug off no longer prevents the failure. A bug has none if the
run recovers whenever it is switched off, or if it acts only in an agent's constructor.

`python -m tests.benchmarks.deciding_events [PROTOCOL[:BUG]…]` explains the run that proves each bug, and prints the
table behind docs/evidence/search-benchmarks.md.
"""

import argparse
import statistics
import time
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from app.runs.cause_search.explainer import Explainer
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from engine.simulation import Simulation
from engine.tools.explanation.violations.builder import ViolationReport
from engine.tools.explanation.violations.symptom import Symptom, is_present, symptom_of
from scenarios.launch import launch
from tests.bugs.catalog import BUGS, PROTOCOLS
from tests.bugs.textbook.bugs import Bug

LIVENESS_S = 60  # after which a run that is still pending is explained


class Result(NamedTuple):
    """The explanation of one run. It `is_busy` if the complete list does not fit."""

    lines: int
    is_busy: bool
    has_deciding_event: bool
    is_listed: bool
    is_marked: bool


def deciding_event(start: Callable[[], Simulation], symptom: Symptom) -> int:
    """Return the deciding event of the run that `start` launches, or 0."""

    def fails_if_switched_off_after(index: int) -> bool:
        sim = start()
        sim.run_to(symptom.time, index)
        sim.scenario.params = replace(sim.params, bug="none")  # for the agents that restart
        for agent in sim.agents:
            if "bug" in vars(agent):
                vars(agent)["bug"] = "none"
        sim.run_to(2 * symptom.time if symptom.is_overdue else symptom.time + SECOND)
        return is_present(sim, symptom)

    if not fails_if_switched_off_after(symptom.index):
        return 0
    return bisect_left(range(symptom.index), True, key=fails_if_switched_off_after)


def judge(report: ViolationReport, sim: Simulation, deciding: int) -> Result:
    """Look up the event `deciding` in `report`. The line of a crash also describes the restart."""
    notes = [note for note in sim.trace.notes if note.kind in ("crash", "restart") and note.index <= deciding]
    restarted = {note.agent for note in notes if note.kind == "restart" and note.index == deciding}
    crashes = {note.agent: note.index for note in notes if note.kind == "crash" and note.agent in restarted}
    events = {deciding, *crashes.values()}
    return Result(
        lines=len(report.summary),
        is_busy=not report.summary_scope.startswith("Includes all"),
        has_deciding_event=bool(deciding),
        is_listed=any(event.index in events for event, _ in report.summary),
        is_marked=not events.isdisjoint(report.selected),
    )


def measure(bug: Bug) -> Result:
    """Explain the run that proves `bug`."""
    start = partial(launch, PROTOCOLS[bug.protocol], {"bug": bug.name}, bug.seed, "\n".join(bug.script))
    history = History(start(), time.perf_counter)
    history.go_to_time(round((bug.until or LIVENESS_S) * SECOND))
    if symptom_of(history.sim, bug.invariant) is None:
        history.go_to_time(round(history.sim.scenario.horizon * SECOND))
    symptom = symptom_of(history.sim, bug.invariant)
    assert symptom is not None, bug.label
    explainer = Explainer(history, symptom)
    return judge(explainer.finish(), explainer.sim, deciding_event(start, symptom))


def summary_rows(results: Sequence[Result]) -> Iterator[str]:
    """Yield a Markdown table with the totals of the short runs, of the busy ones, and of all."""
    yield "| Runs | Count | Median lines | With a deciding event | It is listed | It is marked |"
    yield "|---|---:|---:|---:|---:|---:|"
    short, busy = ([one for one in results if one.is_busy == is_busy] for is_busy in (False, True))
    for name, group in (("Short", short), ("Busy", busy), ("All", results)):
        if group:
            decided = [one for one in group if one.has_deciding_event]
            listed, marked = sum(one.is_listed for one in decided), sum(one.is_marked for one in decided)
            median = statistics.median(one.lines for one in group)
            yield f"| {name} | {len(group)} | {median:g} | {len(decided)} | {listed} | {marked} |"


def main() -> None:
    """Print a line for each bug that the command line selects, and the totals."""
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.deciding_events")
    parser.add_argument("names", nargs="*", metavar="PROTOCOL[:BUG]")
    names = set(parser.parse_args().names)
    if unknown := names - {name for bug in BUGS for name in (bug.protocol, bug.label)}:
        parser.error(f"{min(unknown)} is not a protocol or bug. The protocols are {', '.join(PROTOCOLS)}.")
    results = []
    for bug in BUGS:
        if not names or names & {bug.protocol, bug.label}:
            results.append(measure(bug))
            print(bug.label, results[-1], flush=True)
    print("", *summary_rows(results), sep="\n")


if __name__ == "__main__":
    main()
