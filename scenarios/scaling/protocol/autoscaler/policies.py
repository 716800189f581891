"""The limits on a recommended size: the stabilization window and rate limits of Kubernetes, and a budget.

Times are µs on the caller's clock.
"""

from collections import deque
from fractions import Fraction
from typing import Literal

from msgspec import Struct

from engine.base.duration import SECOND, ceil_div, format_duration, format_span


class RatePolicy(Struct, frozen=True):
    """The largest change in any `period` (µs), as a number of workers or a percentage of the pool."""

    kind: str  # "pods" or "percent"
    value: int
    period: int


Select = Literal["max", "min", "disabled"]


class ScalingBehaviour(Struct, frozen=True):
    """The rate limits and stabilization windows (µs) for each direction, with the defaults of Kubernetes.

    Of several rate policies, `max` selects the one that allows the largest change and `min` the smallest; `disabled`
    allows no change. A direction without policies is unlimited.
    """

    up: tuple[RatePolicy, ...] = (RatePolicy("pods", 4, 15 * SECOND), RatePolicy("percent", 100, 15 * SECOND))
    down: tuple[RatePolicy, ...] = (RatePolicy("percent", 100, 15 * SECOND),)
    up_window: int = 0
    down_window: int = 300 * SECOND
    up_select: Select = "max"
    down_select: Select = "max"


KUBERNETES = ScalingBehaviour()


class StabilisedRecommendation(Struct, frozen=True):
    """A recommendation after stabilization."""

    size: int
    made_at: int  # the time of the recommendation that applies
    is_held: bool  # whether an earlier recommendation overrides the latest one


class Stabiliser:
    """Scales down only to the highest recent recommendation, and up only to the lowest."""

    SUMMARY = "the stabilization window keeps the highest recent recommendation"

    def __init__(self, up_window: int = 0, down_window: int = 300 * SECOND) -> None:
        self.up_window = up_window
        self.down_window = down_window
        self.recommendations: deque[tuple[int, int]] = deque()  # (time, size), oldest first
        self.started = 0  # the time of the recommendation that stands for the initial size

    def stabilise(self, now: int, current: int, recommendation: int) -> StabilisedRecommendation:
        """Record a recommendation for a pool of size `current`, and apply the windows. The latest wins a tie."""
        history = self.recommendations
        while history and history[0][0] <= now - max(self.up_window, self.down_window):
            history.popleft()
        history.append((now, recommendation))
        lowest = highest = (recommendation, now)
        for time, size in reversed(history):
            if time > now - self.up_window and size < lowest[0]:
                lowest = size, time
            if now < self.expiry_of(time) and size > highest[0]:
                highest = size, time
        if recommendation == current:
            return StabilisedRecommendation(current, now, is_held=False)
        size, made_at = lowest if recommendation > current else highest
        is_blocked = size <= current if recommendation > current else size >= current
        return StabilisedRecommendation(
            current if is_blocked else size, made_at, is_held=is_blocked or size != recommendation
        )

    def expiry_of(self, made_at: int) -> int:
        """Return when a recommendation from the time `made_at` stops blocking a scale-down."""
        return made_at + self.down_window

    def latest_support(self, size: int) -> tuple[int, int] | None:
        """Return the time and size of the latest recommendation that keeps a pool at `size` until it expires."""
        return next((one for one in reversed(self.recommendations) if one[1] >= size), None)

    def describe(self) -> str:
        """State the rule for scaling down."""
        window = self.down_window / SECOND
        return f"The stabilization window keeps the highest recommendation of the last {window:g}s."

    def describe_hold(self, size: int) -> str:
        """Say that the window applies the earlier recommendation `size`."""
        return f"{size} was recommended within the last {format_duration(self.down_window)} (stabilization window)"

    def describe_wait(self) -> str:
        """Say for how long the autoscaler keeps its size."""
        return f"until it has recommended fewer for {format_span(self.down_window)}"


class RateLimiter:
    """Limits a change of the pool size, given its recent changes."""

    def __init__(self, behaviour: ScalingBehaviour = KUBERNETES) -> None:
        self.behaviour = behaviour
        self.changes: deque[tuple[int, int]] = deque()  # (time, change in size), oldest first

    def limit_size(self, now: int, current: int, target: int) -> int:
        """Return the size closest to `target` that the pool may reach from `current`."""
        if target == current:
            return current
        bound = self.size_bound(now, current, target)
        return min(target, max(current, bound)) if target > current else max(target, min(current, bound))

    def size_bound(self, now: int, current: int, target: int) -> int:
        """Return the limit on a change from `current` towards `target`. The pool may already be beyond it."""
        rules = self.behaviour
        is_up = target > current
        policies, select = (rules.up, rules.up_select) if is_up else (rules.down, rules.down_select)
        if select == "disabled":
            return current
        allowed = [self.allowed_size(now, current, policy, 1 if is_up else -1) for policy in policies] or [target]
        return max(allowed) if is_up == (select == "max") else min(allowed)

    def allowed_size(self, now: int, current: int, policy: RatePolicy, sign: int) -> int:
        """Return the size that `policy` allows in direction `sign`, relative to the size one period ago."""
        start = self.size_at(now - policy.period, current)
        if policy.kind == "pods":
            return start + sign * policy.value
        return sign * ceil_div(sign * start * (100 + sign * policy.value), 100)

    def size_at(self, past: int, current: int) -> int:
        """Return the desired size at the time `past`, which is at most one period ago."""
        return current - sum(change for time, change in self.changes if time > past)

    def record_size_change(self, now: int, change: int) -> None:
        """Record a change of the desired size, and drop those older than every period."""
        longest = max((policy.period for policy in (*self.behaviour.up, *self.behaviour.down)), default=0)
        while self.changes and self.changes[0][0] <= now - longest:
            self.changes.popleft()
        if change:
            self.changes.append((now, change))


class Autoscaler:
    """Turns recommendations into desired sizes: stabilized, rate limited and bounded."""

    def __init__(self, behaviour: ScalingBehaviour = KUBERNETES) -> None:
        self.stabiliser = Stabiliser(behaviour.up_window, behaviour.down_window)
        self.limiter = RateLimiter(behaviour)
        self.stabilised = StabilisedRecommendation(0, 0, is_held=False)  # of the latest recommendation

    def record_initial_size(self, now: int, current: int) -> None:
        """Start the window with `current` as its only recommendation, as `recordInitialRecommendation` does."""
        self.stabiliser.recommendations = deque([(now, current)])
        self.stabiliser.started = now

    def decide_size(self, now: int, current: int, recommendation: int, low: int, high: int) -> int:
        """Return the new desired size, between `low` and `high`, and record the change from `current`."""
        self.stabilised = self.stabiliser.stabilise(now, current, recommendation)
        target = max(low, min(high, self.stabilised.size))
        size = max(low, min(high, self.limiter.limit_size(now, current, target)))
        self.limiter.record_size_change(now, size - current)
        return size


def affordable_size(budget: Fraction, time_left: Fraction, period: Fraction, low: int) -> int:
    """Return the number of workers that `budget` worker-seconds can pay for during the next `period` seconds.

    Enough is reserved to run `low` workers for `time_left` seconds, so quiet periods save for busy ones.
    """
    if time_left <= 0:
        return low
    return low + int(spare_budget(budget, time_left, low) / min(period, time_left))


def spare_budget(budget: Fraction, time_left: Fraction, low: int) -> Fraction:
    """Return the worker-seconds of `budget` that `low` workers do not need for `time_left` seconds."""
    return max(Fraction(0), budget - low * time_left)
