"""Lists the measures in which a verdict finds a run worse than its control, the worst first, for `analyze --json`.

Work and latency are compared only up to the repair, because two runs drift apart by luck.
"""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.work import Work
from engine.judge.evidence import MIN_DELAY_RATIO
from engine.judge.readings import MIN_BACKLOG, PairedReading, is_beyond_chance
from engine.judge.sentences import format_latency, format_pause
from engine.judge.verdict import Verdict
from engine.simulation import Simulation


class Setback(NamedTuple):
    """A way in which the run is worse than its control. `amount` is a count, or seconds for a stall or a delay."""

    kind: Literal["violation", "fraud", "exception", "stall", "failed work", "less work", "delay", "backlog"]
    amount: float
    text: str


def effects_of(sim: Simulation, verdict: Verdict) -> list[Setback]:
    """Return the effects of the faults of `verdict`, from their start to its latest state."""
    work, first, end = verdict.work, verdict.states[0].reading, verdict.latest.reading.time
    repaired = verdict.faults.periods[-1].repaired
    at_repair = next(state.reading for state in reversed(verdict.states) if state.reading.time <= repaired)
    effects = [Setback("violation", 1, f"{name} violated") for name in verdict.violations]
    effects += _failures(verdict, are_frauds=True)
    if count := sum([first.time <= failure.time <= end for failure in sim.failures]):
        effects.append(Setback("exception", count, f"{plural(count, 'exception')} in the scenario's code"))
    if outage := verdict.outage:
        length = format_pause(work, outage) if outage == verdict.latest.present_outage else format_span(outage)
        effects.append(Setback("stall", outage / SECOND, f"no {work.noun} {work.verb} for {length}"))
    effects += _failures(verdict, are_frauds=False)
    if at_repair.gap > 0:
        effects.append(
            Setback("less work", at_repair.gap, f"{plural(at_repair.gap, f'fewer {work.noun}')} {work.verb}")
        )
    return [*effects, *_delay(work, first, at_repair, sim.meters.step)]


def _failures(verdict: Verdict, *, are_frauds: bool) -> Iterator[Setback]:
    told = set().union(*[state.failures for state in verdict.states])
    first, last = verdict.states[0].reading, verdict.latest.reading
    for harm in [harm for harm in verdict.work.harms if harm.is_fraud == are_frauds]:
        own, normal = last.harms_since(first, (harm.noun, harm.verb))
        is_charged = (harm.noun, harm.verb) in told
        if harm.origins is not None:  # healthy runs have it too, so it counts only once a clear harm is over
            end = min(last.time, verdict.faults.periods[-1].repaired)
            own = sum([first.time <= origin <= end for origin in harm.origins])
            is_charged = (verdict.has_explained_gap or verdict.resolved_fork is not None) and not verdict.is_harmed
        if is_charged and own > normal:
            text = f"{plural(own, harm.noun)} {harm.verb}" + (f" instead of {normal:,}" if normal else "")
            yield Setback("fraud" if are_frauds else "failed work", own - normal, text)


def _delay(work: Work, first: PairedReading, last: PairedReading, step: int) -> Iterator[Setback]:
    """Yield how much later the run has finished its work, or else its mean latency, or else its backlog."""
    own, normal = last.latencies_since(first)
    late, waiting, usual = last.own.completed_at - last.normal.completed_at, last.own.waiting, last.normal.waiting
    if late > step and not (last.gap or waiting or usual):
        yield Setback("delay", late / SECOND, f"finished the same work {format_span(late)} later")
    elif work.delay and own and normal and own.duration > MIN_DELAY_RATIO * normal.duration:
        text = f"mean latency {format_latency(own)} instead of {format_latency(normal)}"
        yield Setback("delay", (own.duration - normal.duration) / SECOND, text)
    elif last.gap <= 0 and last.backlog >= MIN_BACKLOG and is_beyond_chance(waiting, usual):
        yield Setback(
            "backlog", last.backlog, f"{plural(waiting, work.noun)} {work.waiting_label} instead of {usual:,}"
        )
