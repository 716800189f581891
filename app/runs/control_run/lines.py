"""The verdicts on a run's faults as lines of Events and as a candidate for the status line."""

from __future__ import annotations

from collections.abc import Iterator

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.verdicts import NO_WORK, Verdict
from app.runs.control_run.wording import describe_at_several_lengths, describe_for_events, tone_of
from engine.base.duration import SECOND
from engine.base.viewdata.panes import Headline, NarrationLine
from engine.runtime.observers.fault_log import FaultPeriod
from engine.simulation import Simulation
from engine.views.commands import command_headline
from engine.views.headline import COMMANDED, COST, COST_SO_FAR, NO_COST

VERDICT_DISPLAY_TIME_S = 10.0  # real seconds in the status line
INTERIM_DISPLAY_TIME_S = 5.0  # for the cost of an active fault, which is soon out of date
MAX_LISTED_PERIODS = 200  # Events keeps only the latest lines


def verdict_lines(sim: Simulation, controls: ControlRuns) -> Iterator[NarrationLine]:
    """Yield a line for each known verdict, oldest first."""
    for period in sim.fault_log.periods[-MAX_LISTED_PERIODS:]:
        for verdict in _shown_verdicts(controls, period):
            fault_event = period.events + 1  # the line opens it
            yield NarrationLine(
                verdict.time, f"{describe_for_events(verdict)}.", tone_of(verdict), fault_event, is_summary=True
            )


def verdict_headlines(sim: Simulation, controls: ControlRuns, speed: float | None) -> Iterator[Headline]:
    """Yield a headline for the verdict on the latest fault, if that is recent at `speed` or else the default speed."""
    period, speed = sim.fault_log.periods[-1], speed or sim.declared.default_speed
    display_time = (VERDICT_DISPLAY_TIME_S if period.repair else INTERIM_DISPLAY_TIME_S) * speed * SECOND
    for verdict in _shown_verdicts(controls, period)[-1:]:
        is_current = verdict.faults == period.faults and verdict.is_repaired == (period.repair is not None)
        if not is_current or sim.now - verdict.time > display_time:
            return
        texts, command = describe_at_several_lengths(verdict, period.start.time), command_headline(sim, speed)
        if command and period.repair and command.index == period.repair.events:
            yield Headline(_as_answer_to_repair(texts), tone_of(verdict), COMMANDED + 1, index=period.events + 1)
        elif rank := _rank(sim, period, verdict):
            yield Headline(texts, tone_of(verdict), rank, index=period.events + 1)


def _as_answer_to_repair(texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return the `texts` of a verdict, each preceded by a form that also acknowledges the repair."""
    return tuple([form for text in texts for form in (f"Repaired · {text}", text)])


def _rank(sim: Simulation, period: FaultPeriod, verdict: Verdict) -> int:
    """Return the rank of `verdict` in the status line, or 0 if it does not belong there.

    A fault that ends by itself, as an attack does, has its own last sentence. A verdict of no cost would hide it.
    """
    if verdict.effects:
        return COST if verdict.is_repaired else COST_SO_FAR
    is_repaired_by_user = any(given.time == period.repaired for given in sim.series.latest_commands)
    return NO_COST if is_repaired_by_user or not verdict.is_repaired or period.has_brief_end else 0


def _shown_verdicts(controls: ControlRuns, period: FaultPeriod) -> list[Verdict]:
    return [verdict for verdict in controls.verdicts(period) if verdict.unknown != NO_WORK]
