"""Finds the replies in which a faulty acceptor broke a promise or hid a value, so that the views can mark them."""

from engine.views.memoize import memoize
from engine.views.messages.traffic import MAX_IN_FLIGHT, in_flight, message_of, recent_messages
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.messages import Accepted, Promise
from scenarios.paxos.queries.run import PaxosRun

Reply = tuple[int, int, int, int]  # the acceptor, and the slot, round and owner of the ballot


@memoize()
def false_replies(sim: PaxosRun) -> dict[Reply, type[Promise | Accepted]]:
    """Return the recent replies that a correct acceptor would not have sent, and the type of each one's message."""
    faulty = sim.lifecycle.misbehaved
    found: dict[Reply, type[Promise | Accepted]] = {}
    promised: dict[tuple[int, int], tuple[int, int]] = {}  # acceptor and slot → the highest round and its owner
    first_votes: dict[tuple[int, int], int] = {}  # acceptor and slot → the index of the event
    for noted in sim.trace.notes if faulty else ():
        note = noted.data
        if noted.agent not in faulty or not isinstance(note, (notes.Promised, notes.Votes)):
            continue
        covers_all_slots = sim.params.has_stable_leader
        subject, ballot = (noted.agent, 0 if covers_all_slots else note.slot), (note.ballot, note.owner)
        is_vote = isinstance(note, notes.Votes)
        if ballot < promised.get(subject, ballot):
            found[noted.agent, note.slot, *ballot] = Accepted if is_vote else Promise
        elif not (is_vote and covers_all_slots):
            promised[subject] = ballot
        if is_vote:
            first_votes.setdefault((noted.agent, note.slot), noted.index)
    for passage in [*recent_messages(sim, 0), *in_flight(sim, MAX_IN_FLIGHT)] if first_votes else ():
        message = message_of(sim, passage)
        is_empty_promise = isinstance(message, Promise) and not message.accepted
        if is_empty_promise and first_votes.get((passage.source, message.slot), passage.cause) < passage.cause:
            found[passage.source, message.slot, message.ballot.round, message.ballot.owner] = Promise
    return found
