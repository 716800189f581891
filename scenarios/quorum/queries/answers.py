"""Finds in the trace which nodes have answered each client's latest request."""

from collections.abc import Collection
from itertools import chain
from typing import Literal

from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from scenarios.quorum.protocol.messages import Read, ReadReply, RequestId, Write, WriteAck
from scenarios.quorum.queries.run import QuorumRun

Answer = Literal["answered", "pending", "no answer"]
MAX_EVENTS = 1_000  # the newest events that are searched


def latest_answers(sim: QuorumRun, clients: Collection[int]) -> dict[int, dict[int, Answer]]:
    """Return, for each of `clients` with a recent read or write, the answer of each node that it has asked."""
    moving = [(event, True) for event in sim.calendar if event[KIND] in IN_FLIGHT]
    past = ((event, False) for _, event in sim.trace.ring.newest(MAX_EVENTS))
    sent: dict[int, int] = {}  # when each client sent its latest request; earlier events cannot answer it
    latest: dict[int, RequestId] = {}
    answers: dict[tuple[int, RequestId], dict[int, Answer]] = {}
    for event, is_moving in chain(moving, past):
        if len(sent) == len(clients) and event[TIME] < min(sent.values(), default=sim.now):
            break
        message = event[MESSAGE]
        if isinstance(message, Read | Write) and event[SOURCE] in clients:
            client, node = event[SOURCE], event[TARGET]
            sent[client] = max(sent.get(client, 0), event[SENT])
            latest[client] = max(latest.get(client, message.request), message.request)  # "write" sorts after "read"
        elif isinstance(message, ReadReply | WriteAck) and event[TARGET] in clients:
            client, node = event[TARGET], event[SOURCE]
        else:
            continue
        by_node = answers.setdefault((client, message.request), {})
        if not is_moving and event[KIND] == Kind.DELIVER and event[TARGET] == client:
            by_node[node] = "answered"
        else:
            by_node.setdefault(node, "pending" if is_moving else "no answer")
    return {client: answers[client, request] for client, request in latest.items()}
