"""Periodic load that continues as long as any agent is running.

Every agent sets a timer for the start of the next period and makes a `PeriodElapsed` note when it fires. The scenario
observes these notes and acts on the first one of each period.
"""

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.counters import Gauge
from engine.declarations.notes import Quiet
from engine.simulation import Simulation

PERIOD_TIMER = "period"
JITTER = 100  # timers are spread over the first 1/JITTER of a period, so a random agent is first
_CLAIMED = Gauge("period")  # the number of the latest period that was claimed


class PeriodElapsed(Quiet):
    """An agent's period timer has fired."""


def start_period_timer(agent: Agent, interval: float) -> None:
    """Set the timer for the next multiple of `interval` seconds. An interval of 0 sets no timer."""
    if interval:
        period = _micros(interval)
        remaining = period - agent.ctx.true_time % period
        agent.ctx.set_timer(PERIOD_TIMER, remaining + round(agent.rng.uniform() * period / JITTER))


def on_period_timer(agent: Agent, interval: float) -> None:
    """Report the end of a period, and restart the timer."""
    agent.ctx.note(PeriodElapsed())
    start_period_timer(agent, interval)


def claim_period(sim: Simulation, interval: float) -> bool:
    """Return True for the first call in each period after the first."""
    period = sim.now // _micros(interval)
    if period <= _CLAIMED.value(sim, 0):
        return False
    _CLAIMED.set(sim, period)
    return True


def _micros(interval: float) -> int:
    return max(1, round(interval * SECOND))
