"""Deadlock detection by edge chasing, after Chandy, Misra and Haas (1983).

A waiting process sends a probe to the owner for which it waits. The owner forwards it to the holder, which forwards it
to the owner for which it waits in turn. A process that is not waiting drops the probe. A probe that returns to its
initiator has found a deadlock.

Two rules are added to this:

- If a resource has several holders, a cycle is not enough, because any holder that finishes may break it. The probe
  therefore visits all holders, one after another, and its initiator last.
- A process drops the probes of more important jobs. Only the probe of the least important job in a deadlock returns,
  so that job is the only victim. A job keeps its rank when it retries, so it does not remain the victim forever.
"""

from collections.abc import Iterable

from scenarios.negotiation.protocol.messages import Probe, Rank


def next_hop(probe: Probe, holders: Iterable[tuple[int, int]]) -> tuple[int, Probe] | None:
    """Add the (process, attempt) pairs `holders` to the route of `probe`. Return its next receiver and the message.

    Return None if the route has ended without leading back to the initiator.
    """
    found = [holder for holder in holders if holder[0] not in probe.seen]
    route = sorted([*found, *probe.remaining], key=lambda holder: holder[0] == probe.initiator)
    if not route:
        return None
    (process, attempt), *remaining = route
    seen = (*probe.seen, *[holder for holder, _ in found])
    return process, probe.but(attempt=attempt, seen=seen, remaining=tuple(remaining))


def may_pass(probe: Probe, rank: Rank) -> bool:
    """Return whether a waiting process whose job has `rank` forwards `probe`."""
    return rank < probe.rank
