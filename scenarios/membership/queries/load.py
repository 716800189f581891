"""Counts the messages of the membership protocol, and the time that members have run, over whole periods.

A period's pings are sent before their acks, so a ratio that included the current period would be too high.
"""

from __future__ import annotations

from typing import NamedTuple

from scenarios.membership.queries.run import MembershipRun


class Load(NamedTuple):
    """The totals up to the end of a period."""

    messages: int
    member_time: int  # µs, summed over the running members


def count_message(sim: MembershipRun) -> None:
    """Count a message that is sent now."""
    _close_periods(sim)
    sim.meters.count("membership messages")


def change_running(sim: MembershipRun, change: int) -> None:
    """Record that the number of running members changes by `change` now."""
    _close_periods(sim)
    sim.meters.count("running members", change)
    sim.meters.count("member time offset", -change * sim.now)


def member_time(sim: MembershipRun, until: int) -> int:
    """Return the µs that all members have run up to the time `until`, which is not before the latest change."""
    return sim.meters.value("running members") * until + sim.meters.value("member time offset")


def completed_load(sim: MembershipRun) -> Load:
    """Return the totals of all completed periods."""
    meters = sim.meters
    if sim.now < meters.value("period end"):
        return Load(meters.value("completed messages"), meters.value("completed member time"))
    return Load(meters.value("membership messages"), member_time(sim, sim.now - sim.now % sim.params.period_us))


def messages_and_member_periods(sim: MembershipRun) -> tuple[int, float]:
    """Return `completed_load` with the members' time in periods."""
    messages, time = completed_load(sim)
    return messages, time / sim.params.period_us


def false_positives_and_member_periods(sim: MembershipRun) -> tuple[int, float]:
    """Return the false positives so far, and the periods that all members have run."""
    return sim.meters.value("false positives"), member_time(sim, sim.now) / sim.params.period_us


def _close_periods(sim: MembershipRun) -> None:
    """Store the totals before the first change in a new period."""
    counters = sim.meters.counters
    if sim.now >= counters.get("period end", 0):
        period = sim.params.period_us
        counters["completed messages"], counters["completed member time"] = completed_load(sim)
        counters["period end"] = (sim.now // period + 1) * period
