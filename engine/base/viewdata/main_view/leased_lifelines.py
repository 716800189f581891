"""Lifelines that follow one task and its leases. Only built-in scenarios use them."""

from __future__ import annotations

from msgspec import Struct

from engine.base.viewdata.main_view.lifelines import Lifelines


class LeaseSpan(Struct, frozen=True):
    """The time from `start` to `end` (µs) for which the agent `holder` had a lease, with the times of its renewals."""

    holder: int
    start: int
    end: int
    renewals: tuple[int, ...] = ()
    has_expired: bool = False


class LeasedLifelines(Lifelines, frozen=True):
    """Lifelines with the `leases` on the spans that are named `task`, oldest first."""

    task: str = ""
    leases: tuple[LeaseSpan, ...] = ()
