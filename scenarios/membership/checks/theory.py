"""The expected results of SWIM's failure detector (§3.1 and §4.3 of the paper).

- With `agents=32` and a crash at the start of a period, the first detection takes 1.567 periods with random targets,
  and 1.55 with round robin. The limit for large groups is e/(e − 1).
- With `suspicion=0`, a member declares (1 − q²)(1 − q⁴)ᵏ healthy members dead per period, where q is 1 − `loss` and k
  is `indirect`. That is 0.0653 for `loss=0.1` and `indirect=1`.
- By default, a suspicion lasts 3·⌈ln(n + 1)⌉ periods.
- With `detector=lifeguard`, `agents=6` and `suspicion=4`, a suspicion with 0 to 3 confirmations lasts 48, 28, 16.3 and
  8 s.
"""

import math

MESSAGES_PER_PROBE = 2.0  # a ping and its ack
MAX_TERMS = 50  # the remaining terms of the round-robin sum are below 1e-21


def detection_periods(members: int, *, round_robin: bool) -> float:
    """Return the mean number of periods until some member's probe of a crashed member fails.

    The member crashes just before a period, and no other is down. The result tends to e/(e − 1) for large groups.
    """
    others = members - 1
    if round_robin:
        return math.fsum((1 - periods / others) ** others for periods in range(min(others, MAX_TERMS)))
    return 1 / (1 - (1 - 1 / others) ** others)


def false_positive_rate(loss: float, helpers: int) -> float:
    """Return the probability that a probe of a healthy member fails: (1 − q²)(1 − q⁴)ᵏ, with q = 1 − `loss`."""
    arrives = 1 - loss
    return (1 - arrives**2) * (1 - arrives**4) ** helpers
