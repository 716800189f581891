"""The recoveries from a run's faults and the verdicts on them, as lines of Events and for the status line."""

from __future__ import annotations

from collections.abc import Iterator
from operator import attrgetter

from msgspec.structs import replace

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.sentences import RecoverySnapshot, describe_recovery, summarize
from app.runs.control_run.verdicts import LATE, NO_WORK, Effect, Verdict
from app.runs.control_run.wording import describe_at_several_lengths, tone_of
from engine.base.duration import SECOND
from engine.base.viewdata.panes import Headline, NarrationLine
from engine.runtime.observers.fault_log import FaultPeriod
from engine.simulation import Simulation
from engine.views.commands import command_headline
from engine.views.headline import ACTED, COMMANDED, COST, COST_SO_FAR, NO_COST, RECOVERY, highest_ranking

VERDICT_DISPLAY_TIME_S = 10.0  # real seconds in the status line
INTERIM_DISPLAY_TIME_S = 5.0  # for the cost of an active fault, which is soon out of date
MAX_LISTED_PERIODS = 200  # Events keeps only the latest lines

TOLD_BY_RECOVERY = ("stall", "less work", "delay", "backlog")
"""The kinds of effect that the screen leaves to the sentence about the recovery, which stays up to date."""


def cost_lines(sim: Simulation, controls: ControlRuns) -> list[NarrationLine]:
    """Return a line for each known verdict and for each milestone of a recovery, oldest first."""
    lines = []
    for period in sim.fault_log.periods[-MAX_LISTED_PERIODS:]:
        costs = [
            (verdict.time, describe_at_several_lengths(verdict)[0], tone_of(verdict))
            for verdict in _shown_verdicts(controls, period)
        ]
        for snapshot in controls.milestones(period):
            costs.append((snapshot.time, summarize(snapshot), "accent" if snapshot.tone == "plain" else "warn"))
        fault_event = period.events + 1  # the line opens it
        lines += [NarrationLine(time, f"{text}.", tone, fault_event, is_summary=True) for time, text, tone in costs]
    return sorted(lines, key=attrgetter("time"))


def with_costs(
    headline: Headline, controls: ControlRuns, snapshot: RecoverySnapshot | None, speed: float | None
) -> Headline:
    """Return the status line: the run's `headline`, the verdict on the latest fault, or its `snapshot`.

    `speed` is in virtual seconds per second. None stands for the default speed.
    """
    sim = controls.sim
    speed = speed or sim.declared.default_speed
    for verdict in verdict_headlines(sim, controls, speed):
        if verdict.rank > headline.rank:
            return highest_ranking([headline, verdict])
    if snapshot is None or headline.rank >= ACTED:
        return headline
    recovery = snapshot.recovery
    is_recent = sim.now - min(recovery.ended, snapshot.time) <= VERDICT_DISPLAY_TIME_S * speed * SECOND
    if recovery.is_final and sim.now - snapshot.time > VERDICT_DISPLAY_TIME_S * speed * SECOND:
        return headline
    is_attacked = any(sim.agents[agent].mode != "honest" for agent in sim.lifecycle.misbehaved)
    is_news = snapshot.has_had_effect and (snapshot.is_harmed or is_recent or recovery.is_final) and not is_attacked
    own = Headline(
        describe_recovery(snapshot), snapshot.tone, RECOVERY if is_news else NO_COST, index=snapshot.period.events + 1
    )
    if headline.rank < own.rank or (is_news and headline.tone not in ("warn", "bad")):
        return own
    return _before_warning(own, headline) if is_news and snapshot.is_harmed and not snapshot.luck else headline


def _before_warning(effect: Headline, warning: Headline) -> Headline:
    """Return the `effect` of a fault, followed where it fits by the scenario's `warning`, which often is its cause."""
    *whole, shortest = warning.texts  # which may be only a countdown
    joined = [f"{first} · {second}" for seconds in (whole, [shortest]) for first in effect.texts for second in seconds]
    return replace(warning, texts=(*joined, *effect.texts), tone=effect.tone)


def verdict_headlines(sim: Simulation, controls: ControlRuns, speed: float) -> Iterator[Headline]:
    """Yield a headline for the verdict on the latest fault, if that is recent at `speed`."""
    period = sim.fault_log.periods[-1]
    display_time = (VERDICT_DISPLAY_TIME_S if period.repair else INTERIM_DISPLAY_TIME_S) * speed * SECOND
    for verdict in _shown_verdicts(controls, period)[-1:]:
        is_current = verdict.faults == period.faults and verdict.is_repaired == (period.repair is not None)
        if not is_current or sim.now - verdict.time > display_time:
            return
        texts, command = describe_at_several_lengths(verdict, period.start.time), command_headline(sim, speed)
        if command and period.repair and command.index == period.repair.events:
            yield Headline(_as_answer_to_repair(texts), tone_of(verdict), COMMANDED + 1, index=period.events + 1)
        else:
            rank = NO_COST if not verdict.effects else COST if verdict.is_repaired else COST_SO_FAR
            yield Headline(texts, tone_of(verdict), rank, index=period.events + 1)


def _as_answer_to_repair(texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return the `texts` of a verdict, each preceded by a form that also acknowledges the repair."""
    return tuple([form for text in texts for form in (f"Repaired · {text}", text)])


def _is_told_by_recovery(effect: Effect, verdict: Verdict) -> bool:
    """Return whether the sentence about the recovery covers `effect`. In mining, it has the reorg after the repair."""
    return effect.kind in TOLD_BY_RECOVERY or (bool(verdict.luck) and effect.subject.startswith(LATE))


def _shown_verdicts(controls: ControlRuns, period: FaultPeriod) -> list[Verdict]:
    """Return the verdicts that have something to add to the sentence about the recovery."""
    shown: list[Verdict] = []
    for verdict in controls.verdicts(period):
        effects = tuple([effect for effect in verdict.effects if not _is_told_by_recovery(effect, verdict)])
        is_repeated = bool(shown) and (shown[-1].effects, shown[-1].is_repaired) == (effects, verdict.is_repaired)
        if (effects and not is_repeated) or verdict.remark or verdict.unknown not in ("", NO_WORK):
            shown.append(verdict._replace(effects=effects, resumed_after=None))
    return shown
