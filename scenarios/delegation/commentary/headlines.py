"""The status line, which compares the two sides."""

from collections.abc import Iterator, Sequence

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.panes import Headline
from engine.declarations.stories import ENDING_DISPLAY_TIME_S, screen_time
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation
from engine.views.headline import COMMANDED, DISPLAY_TIME_S
from scenarios.delegation.queries import progress
from scenarios.delegation.queries.outages import Reading, latest_outage
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.scheduling.queries.cluster import scheduler_of

TOP = 0  # the id of the scheduler, and of the root
COMPARISON_RANK = 28  # among the candidates for the status line
RECOVERED_RANK = 61  # above the key events that follow a restart, such as missed deadlines
FINAL_RANK = 62  # above the announcement that one side is over
TOP_RANK = COMMANDED + 1  # above the answer to a command, which is about one side

TOP_CRASHED = (
    "scheduler and root crashed. scheduler assigns one task at a time, but root assigns all ready tasks at once",
    "scheduler assigns tasks singly, root all at once",
)
TOP_RESTARTED = (
    "scheduler and root restarted. Workers and leads still have the missing results, and send them with each heartbeat",
    "scheduler and root restarted; heartbeats will bring the missing results",
)


def compare_sides(runs: Sequence[Simulation]) -> Iterator[Headline]:
    """Yield the makespans at the end, the effect of an outage just after it, or else the tasks done so far."""
    central, hierarchy = runs
    if scheduler_of(central).is_finished and root_of(hierarchy).is_finished:
        first, second = (run.metrics() for run in runs)
        makespans = [format_decimal(metrics["makespan"]) for metrics in (first, second)]
        brief = f"Makespan: central {makespans[0]}s, hierarchy {makespans[1]}s"
        full = f"{brief}; messages at the top: {first['top_messages']:,} and {second['top_messages']:,}"
        yield Headline((full, brief), "good", FINAL_RANK)
    else:
        done = progress.central_finished(central), progress.hierarchy_finished(hierarchy)
        at_top = progress.CENTRAL_TOP_MESSAGES.value(central), progress.HIERARCHY_TOP_MESSAGES.value(hierarchy)
        brief = "Tasks done: central {:,}, hierarchy {:,}".format(*done)
        full = "{}; messages at the top: {:,} and {:,}".format(brief, *at_top)
        is_about_top = all(map(_has_top_just_changed, runs))
        is_resending = is_about_top and _has_just_recovered(runs, central.params.heartbeat_us)
        if is_about_top and all(run.lifecycle.is_down(TOP) for run in runs):
            yield Headline(TOP_CRASHED, "warn", TOP_RANK)
        elif is_resending and progress.central_unreported(central):
            yield Headline(TOP_RESTARTED, "accent", TOP_RANK)
        elif _has_just_recovered(runs, screen_time(central, ENDING_DISPLAY_TIME_S)):
            yield Headline(
                _compare_outages(runs) or (full, brief), "accent", TOP_RANK if is_about_top else RECOVERED_RANK
            )
        else:
            yield Headline((full, brief), "dim", COMPARISON_RANK)


def _has_top_just_changed(sim: Simulation) -> bool:
    """Return whether the latest command is recent, and has crashed or restarted the scheduler or the root."""
    since = max([sim.now - screen_time(sim, DISPLAY_TIME_S), *[given.time for given in sim.series.latest_commands]])
    spans = sim.fault_log.spans.between(since, sim.now, FaultKind.CRASH)
    return any(span.agent == TOP and (span.end or span.start).time >= since for span in spans)


def _has_just_recovered(runs: Sequence[Simulation], span: int) -> bool:
    """Return whether an outage of either side has ended within the last `span` (µs), and no fault is active."""
    ends = [end.time for _, end in filter(None, map(latest_outage, runs))]
    is_recent = bool(ends) and runs[0].now - max(ends) < span
    return is_recent and not any(run.fault_log.spans.active() for run in runs)


def _compare_outages(runs: Sequence[Simulation]) -> tuple[str, ...]:
    """Return the texts that compare the latest outage of the sides; none unless both had it at the same time."""
    first, second = map(latest_outage, runs)
    if first is None or second is None or [one.time for one in first] != [one.time for one in second]:
        return ()
    central, hierarchy = (
        Reading(*[max(0, after - before) for before, after in zip(*outage, strict=True)]) for outage in (first, second)
    )
    full = (
        f"Until the restart, the central side finished {plural(central.finished, 'task')}, "
        f"and the hierarchy {hierarchy.finished:,}"
    )
    brief = f"Tasks done until the restart: central {central.finished:,}, hierarchy {hierarchy.finished:,}"
    if not central.reassigned:  # The hierarchy also moves tasks without a fault, to share the work.
        return full, brief
    moved = f"; reassigned: {central.reassigned:,} and {hierarchy.reassigned:,}"
    return full + moved, brief + moved, brief
