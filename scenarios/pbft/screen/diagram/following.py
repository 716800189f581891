"""Finds the request that the diagram follows: the selected one, or a recent one when no story has any."""

from collections.abc import Iterator
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.protocols.replicated import Batch, short_digest
from engine.runtime.events import TIME
from engine.runtime.trace.ring import CAPACITY
from engine.views.phases.elements import followed_item
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun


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
        if client.pending and sim.is_up(client.id)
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


def selected_request(sim: PbftRun, selected: str) -> Followed | None:
    """Return the request that `selected` names, or the first of the batch that it names, if the trace has all of it."""
    batch = next((batch for names, batch in _batches(sim) if selected in names), ())
    name = RequestId.of(batch[0]).describe(sim) if batch else selected
    oldest = sim.trace.raw_event(sim.trace.total - CAPACITY + 1)
    start = oldest[TIME] if oldest else -1
    requests = [one for one in requests_since(sim, start) if one.sent > start or one.answered == NEVER]
    return next((one for one in requests if one.id.describe(sim) == name), None)


def _batches(sim: PbftRun) -> Iterator[tuple[tuple[str, ...], Batch]]:
    """Yield the executed batches and then the proposed ones, each with the keys that select it."""
    for replica in sorted(cluster.correct_replicas(sim), key=lambda one: -one.last_executed)[:1]:
        for block in [entry.block for entry in reversed(replica.chain)]:
            yield (f"seq {block.seq}", f"batch {short_digest(block.digest)}"), block.batch
    for replica in cluster.replicas(sim):
        for seq, slot in replica.log.items():
            if slot.pre_prepare:
                yield (f"seq {seq}", f"batch {short_digest(slot.digest)}"), slot.batch


def followed_request(sim: PbftRun) -> Followed | None:
    """Return a recent request, or the oldest one that is late. Of a selected client, return only its own."""
    client = sim.fault_log.normal_case.agent

    def open_after(start: int) -> list[Followed]:
        return [one for one in requests_since(sim, start) if client in (None, one.id.client)]

    return followed_item(sim, open_after, waiting.late_after(sim.params))
