"""Counts the messages of the membership protocol, and the time that members have run, over whole periods.

A period's pings are sent before their acks, so a ratio that included the current period would be too high.
"""

from typing import NamedTuple

from engine.declarations.counters import Count
from scenarios.membership.queries.counters import FALSE_POSITIVES
from scenarios.membership.queries.run import MembershipRun

MESSAGES = Count("membership messages")
RUNNING = Count("running members")
TIME_OFFSET = Count("member time offset")  # µs

# These are replaced once per period. They are counts, and not gauges, because they are integers.
PERIOD_END = Count("period end")  # µs
COMPLETED_MESSAGES = Count("completed messages")
COMPLETED_TIME = Count("completed member time")  # µs


class Load(NamedTuple):
    """The totals up to the end of a period."""

    messages: int
    member_time: int  # µs, summed over the running members


def count_message(sim: MembershipRun) -> None:
    """Count a message that is sent now."""
    _close_periods(sim)
    MESSAGES.add(sim)


def change_running(sim: MembershipRun, change: int) -> None:
    """Record that the number of running members changes by `change` now."""
    _close_periods(sim)
    RUNNING.add(sim, change)
    TIME_OFFSET.add(sim, -change * sim.now)


def member_time(sim: MembershipRun, until: int) -> int:
    """Return the µs that all members have run up to the time `until`, which is not before the latest change."""
    return RUNNING.value(sim) * until + TIME_OFFSET.value(sim)


def completed_load(sim: MembershipRun) -> Load:
    """Return the totals of all completed periods."""
    if sim.now < PERIOD_END.value(sim):
        return Load(COMPLETED_MESSAGES.value(sim), COMPLETED_TIME.value(sim))
    return Load(MESSAGES.value(sim), member_time(sim, sim.now - sim.now % sim.params.period_us))


def messages_and_member_periods(sim: MembershipRun) -> tuple[int, float]:
    """Return `completed_load` with the members' time in periods."""
    messages, time = completed_load(sim)
    return messages, time / sim.params.period_us


def false_positives_and_member_periods(sim: MembershipRun) -> tuple[int, float]:
    """Return the false positives so far, and the periods that all members have run."""
    return FALSE_POSITIVES.value(sim), member_time(sim, sim.now) / sim.params.period_us


def _close_periods(sim: MembershipRun) -> None:
    """Store the totals before the first change in a new period."""
    counters = sim.meters.counters
    if sim.now >= counters.get(PERIOD_END.name, 0):
        period = sim.params.period_us
        counters[COMPLETED_MESSAGES.name], counters[COMPLETED_TIME.name] = completed_load(sim)
        counters[PERIOD_END.name] = (sim.now // period + 1) * period
