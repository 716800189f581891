"""States in words what an exhaustive search has covered."""

from collections.abc import Iterator

from app.runs.hunts.exhaustive import ExhaustiveHunt
from engine.base.duration import NEVER, format_duration
from engine.base.plural import plural
from engine.tools.hunt.exhaustive import ExhaustiveSearch

_TIME_UNITS_S = (("day", 86_400), ("hour", 3_600), ("minute", 60))


def format_progress(hunt: ExhaustiveHunt) -> str:
    """Return the text beside the progress bar, which stands for the runs with the current number of faults."""
    search = hunt.search
    return f"K={search.current_faults}: {plural(search.runs, 'run')}"


def format_verdict(search: ExhaustiveSearch) -> str:
    """Return the sentence about the largest set of runs that is complete and has no violation."""
    enumeration = search.enumeration
    assert search.complete_faults is not None
    if search.complete_runs > 1:
        runs = (
            f"any of the {plural(search.complete_runs, 'run')} with at most {plural(search.complete_faults, 'fault')}"
        )
    else:
        runs = "the run with only the script's commands" if enumeration.options.script else "the run without faults"
    length = "to the scenario's end" if enumeration.until is None else f"first {format_duration(enumeration.until)}"
    return f"No violation in {runs} (seed {enumeration.space.seed}, {length})"


def coverage_lines(hunt: ExhaustiveHunt) -> Iterator[str]:
    """Yield what a search that has found no violation has tried, and what it has left out."""
    search = hunt.search
    if not search.is_complete:
        done = plural(search.runs - search.complete_runs, "run")
        yield f"The budget ended after {done} with {plural(search.current_faults, 'fault')}, none with a violation"
        if hunt.seconds_left is not None:
            yield f"The other runs with that many faults need about {_rough_time(hunt.seconds_left)}; raise --budget"
        else:
            yield "That is too few to estimate the time that the other runs need; raise --budget"
    yield from limit_lines(search)


def counterexample_lines(search: ExhaustiveSearch) -> Iterator[str]:
    """Yield the faults of the counterexample in words, and the proof that fewer are not enough."""
    faults = search.counterexample_faults
    if faults:
        yield f"Found with {plural(len(faults), 'fault')}, after {plural(search.runs, 'run')}:"
        yield from (f"    {fault.description}" for fault in faults)
        yield format_verdict(search)
        yield from limit_lines(search)


def limit_lines(search: ExhaustiveSearch) -> Iterator[str]:
    """Yield the faults that were tried, and what the runs left out."""
    enumeration = search.enumeration
    actions = enumeration.faults.actions
    short, long = map(format_duration, enumeration.faults.outages)
    if on_messages := [action for action in actions if action not in ("crash", "isolate")]:
        yield f"Faults of one message: {', '.join(on_messages)}"
    outages = {"crash": f"crash for 0s, {short} or {long}", "isolate": f"isolate for {short} or {long}"}
    if on_agents := [outages[action] for action in actions if action in outages]:
        yield f"Faults of one agent: {'; '.join(on_agents)}"
    if enumeration.options.script:
        yield f"Faults were placed after the script's last command, at {format_duration(enumeration.script_end)}"
    if enumeration.options.faults_until is not None:
        yield f"Faults were placed only in the first {format_duration(enumeration.options.faults_until)} (--until)"
    if enumeration.until is not None:
        until = format_duration(enumeration.until)
        if enumeration.fault_deadline < NEVER:  # such a scenario always ends, with checks of its own
            reason = "the run has too many events, so " if enumeration.options.until is None else ""
            yield f"Liveness and the final checks were left out: {reason}the runs were stopped at {until}"
        elif enumeration.options.until is None:
            yield (
                f"Liveness was not checked: the runs do not end by their horizon, and were stopped at {until}; "
                "--until sets the time"
            )
        else:
            yield f"Liveness was not checked: the runs were stopped at {until} (--until)"
    if search.runs_cut_short:
        yield f"{plural(search.runs_cut_short, 'run')} reached the event limit or the scenario's horizon before the end"


def _rough_time(seconds: float) -> str:
    """Return `seconds` in the largest unit of which it has at least two."""
    unit, size = next(((unit, size) for unit, size in _TIME_UNITS_S if seconds >= 2 * size), ("second", 1))
    return plural(max(1, round(seconds / size)), unit)
