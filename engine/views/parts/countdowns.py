"""Read the timers and deadlines of agents as countdowns, and format them for the status line."""

from collections.abc import Hashable, Iterable
from math import ceil

from engine.base.viewdata.countdown_text import ELAPSED, format_remaining, remaining_bar
from engine.base.viewdata.main_view import Countdown, Wait
from engine.declarations.agent import Agent
from engine.runtime.events import SENT, TIME

_STATUS_BAR_WIDTH = 8
_PARTS_PER_MILLION = 1_000_000


def timer_countdown(agent: Agent, name: Hashable) -> Countdown | None:
    """Return the countdown of the agent's timer `name`, or None if it is not running.

    The timer of a frozen agent keeps running, and takes effect when the agent thaws.
    """
    event = agent.ctx.timers.get(name)
    if event is None:
        return None
    return Countdown(max(0, event[TIME] - agent.ctx.calendar.now), event[TIME] - event[SENT])


def deadline_countdown(agent: Agent, start: int, end: int) -> Countdown:
    """Return the countdown of a period from `start` to `end`, which are µs on the agent's monotonic clock."""
    rate = _clock_rate(agent)
    return Countdown(max(0, ceil((end - agent.ctx.steady) / rate)), ceil((end - start) / rate))


def timeout_countdown(agent: Agent, name: Hashable, start: int, timeout: int) -> Countdown | None:
    """Return the countdown of a `timeout` that began at `start` on the agent's monotonic clock, both in µs.

    A heartbeat moves such a deadline without rescheduling the timer `name`, so the agent sets the timer again for the
    rest when it fires. Return None if the timer is not running.
    """
    timer = timer_countdown(agent, name)
    if timer is None:
        return None
    rate = _clock_rate(agent)
    elapsed = (agent.ctx.steady - start) / rate
    rest = max(0.0, timeout / rate - elapsed - timer.remaining)
    if elapsed > timeout / rate and timer.remaining:  # the timeout has passed, and the timer runs for a retry
        return timer
    remaining = timer.remaining + round(rest * max(1.0, agent.ctx.slowness / 1000))
    return Countdown(remaining, round(elapsed) + remaining if remaining else round(timeout / rate))


def _clock_rate(agent: Agent) -> float:
    return 1 + agent.ctx.drift / _PARTS_PER_MILLION


def soonest(waits: Iterable[Wait]) -> Wait | None:
    """Return the wait that ends first, or None if there is none."""
    return min(waits, key=lambda wait: wait.timer.remaining, default=None)


def status_texts(cause: str, wait: Wait | None, brief: str = "") -> tuple[str, ...]:
    """Return the texts of a headline that names the `cause` of a delay and counts down to its end, longest first.

    `brief` is a shorter form of `cause`. The countdown never appears without one of them, since it holds only while
    the cause lasts.
    """
    causes = tuple(dict.fromkeys((cause, brief or cause)))
    if wait is None or wait.timer.remaining <= 0:
        return causes
    timer = wait.timer
    bar = remaining_bar(timer.remaining, timer.duration, _STATUS_BAR_WIDTH).ljust(_STATUS_BAR_WIDTH, ELAPSED)
    remaining = format_remaining(timer.remaining)
    ends = [f"{text} {bar} {remaining}" for text in wait.texts]
    without_bar = f"{causes[-1]} · {wait.texts[-1]} {remaining}"
    return *[f"{one} · {end}" for one in causes for end in ends], without_bar, causes[-1]
