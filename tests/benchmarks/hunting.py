"""Measures the trials per second of `hunt`, and its time to find each bug in tests/scenarios/*/planted.py.

`python -m tests.benchmarks.hunting [SCENARIO…]` prints the time for each bug, and the summary behind
docs/evidence/search-benchmarks.md. With `--reported`, it prints the times for the bugs in
tests/scenarios/*/reported.py. With `--recovery`, it prints them for the bugs in tests/bugs/recovery_bugs.py.
With `--exhaustive`, it prints the runs and the time of two complete searches. `--without` leaves out a strategy.

With `--textbook [PROTOCOL[:BUG]…]`, it prints the runs that five searches need for each bug of the tuning half of
tests/bugs/textbook. `--set-aside` selects the other half, and `--scale` multiplies the protocols' times.
`PROTOCOL:none` searches the correct version, in which any violation is false.
`--modelled` selects the protocols of tests/bugs/modelled instead.
"""

import argparse
import math
import statistics
import time
from collections.abc import Iterator, Mapping, Sequence

import swarmscope
from engine.tools.hunt.enumeration import Enumeration, ExhaustiveOptions
from engine.tools.hunt.exhaustive import ExhaustiveSearch
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.strategies import STRATEGIES
from scenarios.registry import find
from tests.benchmarks.figures import Figure
from tests.bugs.modelled import PROTOCOLS as MODELLED
from tests.bugs.modelled.bugs import BUGS as MODELLED_BUGS
from tests.bugs.recovery_witnesses import WITNESSES
from tests.bugs.textbook import PROTOCOLS, SET_ASIDE
from tests.bugs.textbook.bugs import BUGS
from tests.support.paths import ROOT
from tests.support.planted import SCENARIOS, Planted, planted_in, reported_halves, with_fault

LIMIT_S = 60.0  # CPU time of one search
TABLE_SEEDS = 5
TEXTBOOK_RUNS = 2_000  # the budget of one search
TARGET_SHARE = 0.9  # of the bugs, to be found within the limit
MAX_SCRIPT_LINES = 6
EXHAUSTIVE_SEARCHES = (
    (str(ROOT / "docs/examples/two_phase_commit.py"), {"participants": 2, "transactions": 2}, 2),
    ("raft", {"servers": 3, "clients": 1, "requests": 3, "write_share": 1}, 1),
)


def strategies_without(strategy: str) -> tuple[str, ...]:
    """Return all strategies but `strategy`. Leaving out "random" includes "outage", which would fall back on it."""
    left_out = ("random", "outage") if strategy == "random" else (strategy,)
    return tuple(name for name in STRATEGIES if name not in left_out)


def hunt(space: SearchSpace, limit: float, without: str = "") -> tuple[Hunter, float]:
    """Search in this process for up to `limit` CPU seconds. Return the hunter and the CPU time that it used."""
    hunter = Hunter(space, strategies_without(without))
    started = time.process_time()
    for _ in hunter.results():
        if time.process_time() - started > limit:
            break
    return hunter, time.process_time() - started


def time_to_find(bug: Planted, seeds: int, limit: float, without: str = "") -> tuple[float, int]:
    """Return the median CPU seconds over `seeds` searches, which is infinite if most of them miss the bug. Also
    return the length of the first minimized script."""
    times: list[float] = []
    lines = None
    for seed in range(seeds):
        space = SearchSpace(with_fault(bug), {}, seed)
        # A search that is slower than a majority of the others cannot change the median, so it is cut short.
        hunter, taken = hunt(space, min([limit, *sorted(times)[seeds // 2 :]]), without)
        times.append(taken if hunter.counterexample else math.inf)
        if hunter.counterexample and lines is None:
            lines = len(Shrinker(space, hunter.counterexample).shrink().script)
        if times.count(math.inf) > seeds // 2:
            break
    return statistics.median_high(times), lines or 0


def rates(scenarios: Sequence[str], limit: float) -> Iterator[Figure]:
    """Yield the trials per second of each scenario, without a planted bug."""
    for scenario in scenarios:
        hunter, taken = hunt(SearchSpace(find(scenario), {}), limit)
        yield Figure(f"trials of {scenario}", hunter.runs / taken, "/s")


def measure(faults: Sequence[Planted] | None = None, seeds: int = 1, limit: float = LIMIT_S) -> list[Figure]:
    """Return the time to find each bug that is found within `limit` seconds, and the share of such bugs."""
    bugs = [bug for name in SCENARIOS for bug in planted_in(name)] if faults is None else faults
    results = {bug.name: time_to_find(bug, seeds, limit) for bug in bugs}
    found = [Figure(name, taken, "s", at_most=limit) for name, (taken, _) in results.items() if taken < math.inf]
    return [
        *rates(list(dict.fromkeys(bug.scenario for bug in bugs)), limit / 10),
        *found,
        Figure("planted bugs found", 100 * len(found) / len(bugs), "%", at_least=100 * TARGET_SHARE),
        Figure("longest script", max(lines for _, lines in results.values()), "lines", at_most=MAX_SCRIPT_LINES),
    ]


def tables(scenarios: Sequence[str], without: str = "") -> Iterator[str]:
    """Yield the lines of two Markdown tables: the time of one search for each bug, and a summary for each scenario."""
    yield "| Planted bug | Time (s) | Lines |"
    yield "|---|---:|---:|"
    summaries = []
    for scenario in scenarios:
        rows = []
        for bug in planted_in(scenario):
            taken, lines = time_to_find(bug, 1, LIMIT_S, without)
            rows.append((taken, lines))
            yield f"| {bug.name} | {_format_time(taken)} | {lines if taken < math.inf else '–'} |"
        summaries.append(summary_row(scenario, rows))
    yield ""
    yield "| Scenario | Found | Median (s) | Slowest (s) | Longest script (lines) |"
    yield "|---|---:|---:|---:|---:|"
    yield from summaries


def reported_table(without: str = "") -> Iterator[str]:
    """Yield the lines of a Markdown table with the median time and a script length for each reported bug."""
    yield "| Half | Bug | Median (s) | Lines |"
    yield "|---|---|---:|---:|"
    tuning, held_out = reported_halves()
    for half, reports in (("held out", held_out), ("tuning", tuning)):
        for report in reports:
            taken, lines = time_to_find(report.bug, TABLE_SEEDS, LIMIT_S, without)
            yield f"| {half} | {report.bug.name} | {_format_time(taken)} | {lines if taken < math.inf else '–'} |"


def recovery_table(limit: float = LIMIT_S, without: str = "") -> Iterator[str]:
    """Yield the lines of a Markdown table with the time of one search for each recovery bug, and a total."""
    yield "| Bug | Faults in its witness | Interrupts a recovery | Time (s) | Lines |"
    yield "|---|---:|---|---:|---:|"
    found = 0
    for witness in WITNESSES:
        taken, lines = time_to_find(witness.bug, 1, limit, without)
        found += taken < math.inf
        kind = f"{len(witness.faults)} | {'yes' if witness.interrupts_recovery else 'no'}"
        yield f"| {witness.bug.name} | {kind} | {_format_time(taken)} | {lines if taken < math.inf else '–'} |"
    yield ""
    yield f"Found {found} of {len(WITNESSES)}."


def textbook_targets(names: Sequence[str] = (), set_aside: bool = False, modelled: bool = False) -> list[str]:
    """Return the labels `PROTOCOL:BUG` that `names` select in one half, by default all bugs of that half.

    With `modelled`, the modelled protocols replace the half. Raise ValueError for a name that is not in it.
    """
    half = [*MODELLED] if modelled else [protocol for protocol in PROTOCOLS if (protocol in SET_ASIDE) == set_aside]
    bugs = [bug for bug in BUGS + MODELLED_BUGS if bug.protocol in half]
    correct = [f"{protocol}:none" for protocol in half]
    targets = []
    for name in names or half:
        selected = [name] if name in correct else [bug.label for bug in bugs if name in (bug.protocol, bug.label)]
        if not selected and modelled:
            raise ValueError(f"{name} is not a modelled protocol or bug. The protocols are {', '.join(half)}.")
        if not selected:
            raise ValueError(
                f"{name} is not a protocol or bug of this half, which has {', '.join(half)}. "
                f"{'Omit' if set_aside else 'Add'} --set-aside for the other half."
            )
        targets += selected
    return targets


def textbook_table(targets: Sequence[str], scale: float = 1, runs: int = TEXTBOOK_RUNS) -> Iterator[str]:
    """Yield the lines of a Markdown table with the runs that each seed needs to find a violation, and a total."""
    yield "| Bug | Found | Runs with each seed | Violated invariants | CPU time (s) |"
    yield "|---|---:|---|---|---:|"
    total = 0
    for target in targets:
        protocol, bug = target.split(":")
        started = time.process_time()
        results = [
            swarmscope.hunt((PROTOCOLS | MODELLED)[protocol], {"bug": bug, "scale": scale}, seed, budget=runs, jobs=1)
            for seed in range(TABLE_SEEDS)
        ]
        found = [result[0] for result in results if result]
        total += len(found)
        cells = [
            target,
            f"{len(found)} of {TABLE_SEEDS}",
            ", ".join(str(result.runs) if result else "–" for result in results),
            ", ".join(sorted({counterexample["invariant"] for counterexample in found})) or "–",
            _format_time(time.process_time() - started),
        ]
        yield f"| {' | '.join(cells)} |"
    yield ""
    yield f"{total} of {TABLE_SEEDS * len(targets)} searches found a violation."


def exhaustive_table(searches: Sequence[tuple[str, Mapping[str, int], int]] = EXHAUSTIVE_SEARCHES) -> Iterator[str]:
    """Yield the lines of a Markdown table with the runs and the CPU time of each scenario, parameters and K."""
    yield "| Scenario | K | Runs | Complete | Time (s) |"
    yield "|---|---:|---:|---|---:|"
    for name, params, faults in searches:
        started = time.process_time()
        space = SearchSpace(find(name), params)
        search = ExhaustiveSearch(Enumeration(space, ExhaustiveOptions(faults)))
        search.run()
        taken = _format_time(time.process_time() - started)
        complete = "yes" if search.is_complete else "no"
        yield f"| {space.scenario.name} | {faults} | {search.runs:,} | {complete} | {taken} |"


def summary_row(scenario: str, rows: Sequence[tuple[float, int]]) -> str:
    """Summarize `rows`, each with the time to find a bug and the length of its script."""
    times = [taken for taken, _ in rows if taken < math.inf]
    cells = [
        scenario,
        f"{len(times)} of {len(rows)}",
        _format_time(statistics.median_high(times or [math.inf])),
        _format_time(max(times, default=math.inf)),
        str(max(lines for _, lines in rows)),
    ]
    return f"| {' | '.join(cells)} |"


def _format_time(seconds: float) -> str:
    return f"{seconds:.2f}" if seconds < math.inf else "–"


def main() -> None:
    """Print the table that the command line selects."""
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.hunting")
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO")
    for table in ("--reported", "--recovery", "--exhaustive", "--textbook", "--set-aside", "--modelled"):
        parser.add_argument(table, action="store_true")
    parser.add_argument("--without", choices=STRATEGIES, default="")
    parser.add_argument("--scale", type=float, default=1.0)
    options = parser.parse_args()
    if options.textbook or options.set_aside or options.modelled:
        if options.without:
            parser.error("--textbook runs the default search; omit --without")
        try:
            targets = textbook_targets(options.scenarios, options.set_aside, options.modelled)
            lines = textbook_table(targets, options.scale)
        except ValueError as error:
            parser.error(str(error))
    elif options.scale != 1:
        parser.error("--scale applies only to the textbook protocols; add --textbook")
    elif options.reported:
        lines = reported_table(options.without)
    elif options.recovery:
        lines = recovery_table(without=options.without)
    elif options.exhaustive:
        lines = exhaustive_table()
    else:
        lines = tables(options.scenarios or SCENARIOS, options.without)
    for line in lines:
        print(line, flush=True)


if __name__ == "__main__":
    main()
