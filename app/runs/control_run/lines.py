"""The recoveries from a run's faults and the verdicts on them, as lines of Events and for the status line."""

from __future__ import annotations

from collections.abc import Iterator
from operator import attrgetter

from msgspec.structs import replace

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.faults import ComparedFaults, name_faults
from app.runs.control_run.sentences import describe_beside_badges, summarize
from app.runs.control_run.snapshot import RecoverySnapshot
from app.runs.control_run.verdicts import NO_WORK, Verdict
from app.runs.control_run.wording import describe_at_several_lengths, tone_of
from engine.base.duration import SECOND
from engine.base.viewdata.headline_text import dated_texts
from engine.base.viewdata.panes import Headline, NarrationLine
from engine.runtime.observers.fault_log import FaultPeriod
from engine.simulation import Simulation
from engine.views.commands import command_headline
from engine.views.headline import ACTED, COMMANDED, COST, COST_SO_FAR, NO_COST, RECOVERY, highest_ranking

REPAIRED = COMMANDED + 1  # the rank of a verdict that answers the repair of its fault
VERDICT_DISPLAY_TIME_S = 10.0  # real seconds in the status line
INTERIM_DISPLAY_TIME_S = 5.0  # for the cost of an active fault, which is soon out of date
MAX_LISTED_PERIODS = 200  # Events keeps only the latest lines

TOLD_BY_RECOVERY = ("fraud", "stall", "failed work", "less work", "delay", "backlog")
"""The kinds of effect that the screen leaves to the sentence about the recovery, which stays up to date."""


def cost_lines(controls: ControlRuns) -> list[NarrationLine]:
    """Return a line for each known verdict and for each milestone of a recovery, oldest first."""
    lines = []
    for faults in controls.compared[-MAX_LISTED_PERIODS:]:
        costs = [
            (verdict.time, describe_at_several_lengths(verdict, _name_of(faults, verdict))[0], tone_of(verdict))
            for verdict in _shown_verdicts(controls, faults.first)
        ]
        for snapshot in controls.milestones(faults):
            costs.append((snapshot.time, summarize(snapshot), "accent" if snapshot.tone == "plain" else snapshot.tone))
        fault_event = faults.first.events + 1  # the line opens it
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
    is_old = snapshot.recovery.is_final and sim.now - snapshot.time > VERDICT_DISPLAY_TIME_S * speed * SECOND
    if is_old or snapshot.is_outdated:
        return headline
    is_attacked = any(sim.agents[agent].mode != "honest" for agent in sim.lifecycle.misbehaved)
    is_news = snapshot.has_had_effect and not is_attacked
    own = Headline(describe_beside_badges(snapshot), snapshot.tone, RECOVERY if is_news else NO_COST)
    if headline.rank < own.rank or (is_news and headline.tone not in ("warn", "bad")):
        return own
    return _before_warning(own, headline) if is_news and snapshot.is_harmed and not snapshot.luck else headline


def _before_warning(effect: Headline, warning: Headline) -> Headline:
    """Return the `effect` of a fault, followed where it fits by the scenario's `warning`, which often is its cause."""
    *whole, shortest = dated_texts(warning)  # which may be only a countdown
    joined = [f"{first} · {second}" for seconds in (whole, [shortest]) for first in effect.texts for second in seconds]
    return replace(warning, texts=(*joined, *effect.texts), tone=effect.tone, time=None)


def verdict_headlines(sim: Simulation, controls: ControlRuns, speed: float) -> Iterator[Headline]:
    """Yield a headline for the verdict on the latest fault, if that is recent at `speed`."""
    period = sim.fault_log.periods[-1]
    display_time = (VERDICT_DISPLAY_TIME_S if period.repair else INTERIM_DISPLAY_TIME_S) * speed * SECOND
    for verdict in _shown_verdicts(controls, period)[-1:]:
        is_current = verdict.faults == period.faults and verdict.is_repaired == (period.repair is not None)
        if not is_current or sim.now - verdict.time > display_time:
            return
        texts = describe_at_several_lengths(verdict, _name_of(controls.compared[-1], verdict), period.start.time)
        command = command_headline(sim, speed)
        if command and period.repair and command.index == period.repair.events:
            yield Headline(_as_answer_to_repair(texts), tone_of(verdict), REPAIRED)
        else:
            rank = NO_COST if not verdict.effects else COST if verdict.is_repaired else COST_SO_FAR
            yield Headline(texts, tone_of(verdict), rank)


def _as_answer_to_repair(texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return the `texts` of a verdict, each preceded by a form that also acknowledges the repair."""
    return tuple([form for text in texts for form in (f"Repaired · {text}", text)])


def _name_of(faults: ComparedFaults, verdict: Verdict) -> str:
    return name_faults([span for span in faults.spans if span.start.event <= verdict.events])


def _shown_verdicts(controls: ControlRuns, period: FaultPeriod) -> list[Verdict]:
    """Return the verdicts that have something to add to the sentence about the recovery."""
    shown: list[Verdict] = []
    for verdict in controls.verdicts(period):
        effects = tuple([effect for effect in verdict.effects if effect.kind not in TOLD_BY_RECOVERY])
        is_repeated = bool(shown) and (shown[-1].effects, shown[-1].is_repaired) == (effects, verdict.is_repaired)
        if (effects and not is_repeated) or verdict.remark or verdict.unknown not in ("", NO_WORK):
            shown.append(verdict._replace(effects=effects, resumed_after=None))
    return shown
