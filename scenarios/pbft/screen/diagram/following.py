"""Chooses the request that the diagram follows when no story has one."""

from __future__ import annotations

from typing import NamedTuple

from engine.base.duration import NEVER
from engine.declarations.stories import screen_time
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

HOLD_S = 0.25  # on the screen, from the result of one request to the choice of the next
PERIOD_S = 10  # on the screen; the choices are repeated from the start of the previous period


class Followed(NamedTuple):
    """A request, and the times (µs) at which its client `sent` it and had the result. `answered` may be NEVER."""

    id: RequestId
    sent: int
    answered: int


def requests_since(sim: PbftRun, start: int) -> list[Followed]:
    """Return the requests that running clients wait for, and those answered after `start` (µs), oldest first."""
    requests = [
        Followed(RequestId(client.id, client.timestamp), client.sent_at, NEVER)
        for client in cluster.clients(sim)
        if client.pending and sim.lifecycle.is_up(client.id)
    ]
    for note in reversed(sim.trace.notes):
        if note.time <= start:
            break
        if type(note.data) is notes.Answered:
            requests.append(
                Followed(RequestId(note.agent, note.data.timestamp), note.time - note.data.waited, note.time)
            )
    return sorted(requests, key=lambda request: (request.sent, request.id))


def find_request(sim: PbftRun, request: RequestId, start: int) -> Followed | None:
    """Return the times of a `request` that was still open at `start` (µs), or None if the trace has lost them."""
    return next((one for one in requests_since(sim, start - 1) if one.id == request), None)


def followed_request(sim: PbftRun) -> Followed | None:
    """Follow a request to its result, hold it briefly, and go on to the oldest late request or else to the newest.

    The newest has the most votes still to collect. The choice depends only on the run, so a rewind repeats it.
    """
    period, hold, late = screen_time(sim, PERIOD_S), screen_time(sim, HOLD_S), waiting.late_after(sim.params)
    free = (sim.now // period - 1) * period
    requests, followed = requests_since(sim, free), None
    if not requests:
        return next(reversed(requests_since(sim, -1)), None)
    while free <= sim.now and (requests := [one for one in requests if one.answered > free]):
        sent = [one for one in requests if one.sent <= free]
        followed = sent[-1] if sent and free - sent[0].sent <= late else requests[0]
        free = followed.answered + hold
    return followed
