"""Compares the cost of the faults in a run and in a variation of it, by playing copies to the judge's last verdict."""

from collections.abc import Callable, Generator, Iterator, Sequence
from typing import NamedTuple

from app.runs.control_run.controls import ControlRuns
from app.runs.live.pacing.driver import SLICE
from app.runs.live.session import Session
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import format_moment, format_span
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.scenario import Scenario
from engine.declarations.stories import screen_time
from engine.declarations.work import work_of
from engine.judge.cost_metrics import CatchUp
from engine.judge.faults import LATENT_KINDS, is_intermittent
from engine.judge.sentences import SEPARATOR, Texts
from engine.judge.verdict import Verdict
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.execution.paired_runs import selectors_in_command
from engine.simulation import Simulation
from engine.views.headline import end_reason
from scenarios.launch import launch

RECOVERY_LIMIT_S = 120  # on the screen, from the last command
CHUNK = 32  # events between two clock checks


class RunCost(NamedTuple):
    """The cost of the faults of one run, up to the virtual `time` (µs) at which its copy has stopped."""

    verdicts: Sequence[Verdict]
    time: int
    titles: frozenset[tuple[int, str, str]]
    """The time of each command that names an agent with a title, such as the leader, with that name and title."""
    problem: str = ""
    """Why the cost says nothing about the script, as a predicate such as "refused a command"."""

    @property
    def outage(self) -> int:
        """The longest outage of any fault, in µs."""
        return max([verdict.outage for verdict in self.verdicts], default=0)

    @property
    def outage_lasts(self) -> bool:
        return any(verdict.outage_lasts for verdict in self.verdicts)

    @property
    def behind_for(self) -> int:
        """The longest time (µs) for which a fault has kept the run behind; 0 where luck decides that."""
        return max([verdict.behind_for or 0 for verdict in self.verdicts], default=0)

    @property
    def is_still_behind(self) -> bool:
        return any(verdict.catch_up is CatchUp.STILL_BEHIND for verdict in self.verdicts)

    @property
    def violation(self) -> str:
        """The first invariant that the faults have violated, if any."""
        return next((name for verdict in self.verdicts for name in verdict.violations), "")

    @property
    def may_grow(self) -> bool:
        """Whether a fault remains that can do more harm at any time."""
        active = [span for verdict in self.verdicts[-1:] for span in verdict.active]
        return any(is_intermittent(span) or span.kind in LATENT_KINDS for span in active)

    @property
    def is_final(self) -> bool:
        """Whether the run is well, and stays so."""
        return not self.may_grow and all(last.is_well and last.chart.is_final for last in self.verdicts[-1:])


class ComparedCosts:
    """The costs of two runs of the scenario `kind`, `before` and `after` a change. Only `work` computes them."""

    def __init__(self, kind: type[Scenario], before: Session, after: Session, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._steps = self._measure_both(kind, before, after)
        self.last_command_time = max([timed.at or 0 for timed in (*before.script, *after.script)], default=0)
        """The virtual time in µs."""
        self.before: RunCost | None = None
        self.after: RunCost | None = None
        """Both are None until they are known, and stay so if the scenario measures no work."""

    @property
    def are_worth_comparing(self) -> bool:
        """Whether both costs are known and valid, and the faults have harmed at least one run."""
        costs = [cost for cost in (self.before, self.after) if cost and not cost.problem]
        return len(costs) == 2 and any(cost.outage or cost.behind_for or cost.violation for cost in costs)

    def work(self, seconds: float, on_known: Callable[[], None] = lambda: None) -> bool:
        """Continue for about `seconds`, and call `on_known` if that finds the costs. Return True if work remains."""
        deadline, known = self._clock() + seconds, self.after
        has_work = any(self._clock() >= deadline for _ in self._steps)
        if self.after is not known:
            on_known()
        return has_work

    def _measure_both(self, kind: type[Scenario], original: Session, varied: Session) -> Iterator[None]:
        try:
            before = yield from self._measure(kind, original, varied.script)
            after = yield from self._measure(kind, varied, varied.script)
        except SCENARIO_ERRORS:  # the run on the screen reports it when it gets there
            return
        if before and after and (before.verdicts or after.verdicts):
            self.before, self.after = before, after

    def _measure(
        self, kind: type[Scenario], session: Session, timed_script: Sequence[ScheduledCommand]
    ) -> Generator[None, None, RunCost | None]:
        """Play `session` until its cost is final. `timed_script` gives the times at which its titles are noted."""
        history = History(launch(kind, session.params, session.seed or 0, session.script, record=True), self._clock)
        sim, controls = history.sim, ControlRuns(history)
        if work_of(sim) is None:
            return None
        titles: set[tuple[int, str, str]] = set()
        for timed in sorted([timed for timed in timed_script if timed.at], key=lambda timed: timed.at or 0):
            yield from _advance(history, (timed.at or 0) - 1)
            titles.update(_titles_named_by(timed, sim))
        time = self.last_command_time
        limit = time + screen_time(sim, RECOVERY_LIMIT_S)
        while True:
            time = min(time + sim.meters.window, limit)
            yield from _advance(history, time)
            while controls.has_work:
                controls.work(SLICE)
                yield
            verdicts = [controls.verdict(faults) for faults in controls.compared]
            cost = RunCost([verdict for verdict in verdicts if verdict], time, frozenset(titles))
            if len(sim.commands) + len(sim.pending) < len(session.script):
                return cost._replace(problem="refused a command")
            if any(map(controls.problem, controls.compared)):
                return cost._replace(problem="cannot be compared with its run without the faults")
            if time == limit or (not sim.pending and (cost.is_final or end_reason(sim))):
                return cost._replace(problem="never ran one of the commands" if sim.pending else "")

    def describe(self, after_place: str, before_place: str) -> Texts:
        """Return the sentence about both costs, or nothing while they are unknown.

        A place, such as "with timeout=1s", names each run. That of the variation may be empty.
        """
        before, after = self.before, self.after
        if before is None or after is None:
            return ()
        if before.problem or after.problem:
            place, problem = (after_place, after.problem) if after.problem else (before_place, before.problem)
            return (
                f"No costs to compare: {f'the run {place}' if place else 'this run'} {problem}",
                "No costs to compare",
            )

        def compare(measure: str, figure: Callable[[RunCost], str]) -> str:
            return f"{measure}: {figure(after)} {after_place}".rstrip() + f", against {figure(before)} {before_place}"

        outage, catch_up = compare("Outage", _format_outage), compare("Time to catch up", _format_catch_up)
        is_same_outage = _format_outage(before) == _format_outage(after)
        if before.violation != after.violation:
            texts = [compare("Violated", lambda cost: cost.violation or "nothing")]
        elif is_same_outage and not after.outage_lasts and (before.behind_for or after.behind_for):
            equal = f"Outage: {_format_outage(after)} in both" if after.outage else "No outage"
            texts = [f"{equal}{SEPARATOR}{catch_up}", catch_up]
        else:
            texts = [outage]
        for _, name, title in sorted(before.titles ^ after.titles)[:1]:
            return *[f"{text}{SEPARATOR}{name} was the {title} in only one run" for text in texts], (
                f"Not comparable: {name} was the {title} in only one run"
            )
        if before.may_grow or after.may_grow:
            texts.insert(0, f"{texts[0]}{SEPARATOR}measured up to {format_moment(max(before.time, after.time))}")
        return tuple(texts)


def _advance(history: History, time: int) -> Iterator[None]:
    """Advance `history` to `time` (µs), and yield after each few events or samples."""
    sim = history.sim
    while history.advance(min(time, sim.now + sim.meters.step), CHUNK) == CHUNK or sim.now < time:
        yield


def _titles_named_by(timed: ScheduledCommand, sim: Simulation) -> Iterator[tuple[int, str, str]]:
    """Yield the items of `RunCost.titles` for the command `timed`, which is about to run."""
    names = {term.name for selector in selectors_in_command(timed.command) for term in selector.items}
    for title in sim.scenario.titles:
        holders = {sim.names[agent] for agent in agents_selected_by(sim, title.name)}
        yield from [(timed.at or 0, name, title.name) for name in names & holders]


def _format_outage(cost: RunCost) -> str:
    if cost.outage_lasts:
        return f"over {format_span(cost.outage)}" + ("" if cost.may_grow else " (no recovery)")
    return format_span(cost.outage) if cost.outage else "none"


def _format_catch_up(cost: RunCost) -> str:
    if cost.is_still_behind:
        return f"over {format_span(cost.behind_for)} (still behind)"
    return format_span(cost.behind_for) if cost.behind_for else "none"
