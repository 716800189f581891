"""Decides whether a single run has failed by hanging: it is stuck, and would be stuck without faults too."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.base.errors import SwarmscopeError, abbreviate_detail
from engine.base.muted_output import muted_output
from engine.base.plural import plural
from engine.declarations.fault_model import unsafe_combinations
from engine.declarations.theory import verb_of
from engine.declarations.work import work_invariant, work_of
from engine.runtime.liveness.copies import can_look_ahead, copy_of
from engine.runtime.liveness.follow_up import (
    CHEAP_EVENTS,
    MAX_EVENTS,
    MAX_EXTENSION,
    MIN_TIMER_PERIODS,
    Checks,
    Conclusion,
    FollowUp,
)
from engine.runtime.liveness.horizon import horizon_of
from engine.runtime.liveness.progress import longest_delay
from engine.runtime.liveness.repeat import is_disturbed, repeat_without_faults
from engine.runtime.liveness.verdict import liveness_invariants

if TYPE_CHECKING:
    from engine.runtime.observers.fault_log import SharedCommand
    from engine.simulation import Simulation


def unexplained_hang(sim: Simulation) -> str:
    """Describe how `sim` is stuck, unless a fault, or the parameters' loss or latency, may be the cause."""
    if not _may_be_stuck(sim) or _has_unsafe_command(sim):
        return ""
    # The repeats come first. They usually end well, and cost much less than the proof that a run is stuck.
    for commands in _commands_to_repeat(sim):
        repeat = repeat_without_faults(sim, commands, to_the_end=_is_at_end(sim))
        if repeat is None or not confirmed_hang(repeat):
            return ""
    if not (hang := _prove_stuck(sim)):
        return ""
    return f"{hang}; it also gets stuck without faults" if is_disturbed(sim) else f"without any fault, {hang}"


def _commands_to_repeat(sim: Simulation) -> Iterator[list[SharedCommand]]:
    """Yield the commands of each repeat that must be stuck too, before `sim` counts as hung.

    The first has those of a control run. The second also lacks any that may be a fault without saying so.
    """
    shared = sim.fault_log.commands
    if is_disturbed(sim):
        yield shared
    if any(one.may_be_fault for one in shared):
        yield [one for one in shared if not one.may_be_fault]


def confirmed_hang(sim: Simulation) -> str:
    """Describe how `sim` is stuck, if it has no events left or a follow-up confirms that. `sim` does not change."""
    return _prove_stuck(sim) if _may_be_stuck(sim) else ""


def _may_be_stuck(sim: Simulation) -> bool:
    """Return whether something waits in `sim`, and a cheap test does not show that it makes progress."""
    if sim.holds.held or sim.pending or not can_look_ahead(sim):
        return False
    if not sim.invariant_checker.unmet_promises():
        return bool(_abandoned_work(sim))
    return not sim.calendar or _is_at_end(sim) or not _progresses_soon(sim)


def _has_unsafe_command(sim: Simulation) -> bool:
    """Return whether `sim` has had a command, such as `join`, that its scenario does not claim to tolerate."""
    verbs = {verb_of(shared.command) for shared in sim.fault_log.commands}
    return any(
        one.kinds and verbs.issuperset(one.kinds) and one.applies_to(sim.current_params)
        for one in unsafe_combinations(type(sim.scenario))
    )


def _prove_stuck(sim: Simulation) -> str:
    unmet = sim.invariant_checker.unmet_promises()
    if not unmet:
        return f"no event is left, with {_abandoned_work(sim)}, so the run is stuck"
    name, proof = _follow_up(sim) if sim.calendar else (next(iter(unmet)), "no event is left")
    return proof and f"{name} is pending ({abbreviate_detail(unmet[name])}) and {proof}, so the run is stuck"


def _abandoned_work(sim: Simulation) -> str:
    """Describe the work that waits although no event is left, in a scenario without liveness invariants."""
    work = None if sim.calendar or liveness_invariants(type(sim.scenario)) else work_of(sim)
    return f"{plural(work.waiting, work.noun)} not {work.verb}" if work is not None and work.waiting else ""


class _Suspects:
    """The liveness invariants of `sim` that are pending now, and that have made no progress as it continues.

    At the end of a run, only coming to hold counts as progress. In a run that was cut short or has an endless load, so
    does another text, and completed work unless another invariant measures it.
    """

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._is_at_end = _is_at_end(sim)
        self._work_invariant = work_invariant(sim)
        self._done = self._count_done()
        self.details = sim.invariant_checker.unmet_promises()

    def update(self) -> dict[str, str]:
        """Drop the invariants that have made progress, and return the details of the others by name."""
        unmet = self._sim.invariant_checker.unmet_promises()
        suspects = {name: unmet[name] for name in self.details if name in unmet}
        if not self._is_at_end:
            has_worked = self._count_done() != self._done
            suspects = {
                name: detail
                for name, detail in suspects.items()
                if detail == self.details[name] and not (has_worked and self._is_measured(name))
            }
        self.details = suspects
        return suspects

    def _is_measured(self, invariant: str) -> bool:
        return self._work_invariant is None or self._work_invariant.name == invariant

    def _count_done(self) -> int:
        work = work_of(self._sim)
        return 0 if work is None else work.done


def _progresses_soon(sim: Simulation) -> bool:
    """Return whether a copy of `sim` makes progress before a follow-up could have any verdict.

    Most runs that were cut short do. This test spares them the follow-up, which copies the state of every agent.
    """
    with muted_output(), suppress(SwarmscopeError):  # such as state that cannot be saved
        copy = copy_of(sim)
        suspects, until = _Suspects(copy), copy.now + MIN_TIMER_PERIODS * longest_delay(copy)
        events = 1  # doubles, because a test of the invariants can cost as much as an event of every agent
        while events < CHEAP_EVENTS and copy.run_to(until, events):
            if not suspects.update():
                return True
            events *= 2
    return False


def _follow_up(sim: Simulation, max_events: int = CHEAP_EVENTS) -> tuple[str, str]:
    """Continue a copy of `sim`. Return an invariant that is certain to be stuck and the proof, or two empty strings.

    A run without faults whose state keeps changing gets the events that it needs for a verdict, up to `MAX_EVENTS`.
    """
    with muted_output():  # what a handler prints has not happened yet
        try:
            copy = copy_of(sim)
            suspects = _Suspects(copy)

            def is_pointless() -> bool:
                return bool(copy.invariant_checker.broken or copy.failures or not suspects.details)

            outcome = FollowUp(copy, Checks(suspects.update, is_pointless), copy.now, max_events=max_events).finish()
        except SwarmscopeError:  # such as state that cannot be saved
            return "", ""
    if outcome is Conclusion.CHANGING and max_events == CHEAP_EVENTS and not is_disturbed(sim):
        needed = CHEAP_EVENTS * (MAX_EXTENSION + 1) * horizon_of(sim) // max(1, copy.now - sim.now)
        if CHEAP_EVENTS < needed <= MAX_EVENTS:
            return _follow_up(sim, needed)
    if outcome is not Conclusion.STUCK:
        return "", ""
    return next(iter(suspects.details)), f"continuing up to {brief_duration(copy.now)} does not help"


def _is_at_end(sim: Simulation) -> bool:
    return not sim.scenario.is_endless and bool(sim.over or sim.now >= horizon_of(sim))
