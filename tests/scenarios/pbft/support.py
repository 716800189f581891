"""Helpers for the tests of PBFT."""

import contextlib
import random
from typing import Any

import msgspec
from msgspec import Struct
from msgspec.structs import fields, replace

from engine.base.commands.vocabulary import EditMessage
from engine.base.errors import CommandError
from engine.declarations.misbehaviour import world_of
from engine.protocols.ledger import ADDRESS_DIGITS, transfer
from engine.protocols.replicated import Request, Snapshot, digest_of
from engine.protocols.wellformed import is_well_formed
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.pbft.protocol.messages import (
    Checkpoint,
    Commit,
    Committed,
    NewView,
    Prepare,
    PrePrepare,
    PrePrepared,
    Reply,
    ViewChange,
)
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from tests.support.handlers import (
    receive,
    started_run,
)

RECOVERY_COMMANDS = ("heal", "thaw *", "restart *", "loss 0%", "reorder 0%", "duplicate 0%", "slow * 1x")


def try_command(sim: Simulation, command: str) -> None:
    """Apply `command`, unless it is invalid in the current state."""
    with contextlib.suppress(CommandError):
        sim.apply(command)


NUMBERS = (-1, 0, 1, 3, 4, 5, 7, 100, 2**31, 2**60, 2**63, 2**64, -(2**70), 10**300)
LENGTHS = (0, 1, 10, 31, 32, 33, 40, 63, 64, 65, 4_000, 65_535, 65_536, 70_000)
TEXTS = ("", "x", "paid", "é", "\u202e[/x]", "\x1b]52;c;aGk=\x07", "9" * 70_000)


def mutate_json(rng: random.Random, like: Any) -> Any:
    """Return JSON data with the shape of `like` and one value changed."""
    if isinstance(like, bool):
        return not like
    if isinstance(like, int):
        return rng.choice([*NUMBERS, like + 1, like - 1])
    if isinstance(like, bytes):
        if like and rng.random() < 0.5:  # one entry of a vector of MACs, say
            index = rng.randrange(len(like))
            return msgspec.to_builtins(like[:index] + bytes([like[index] ^ 1]) + like[index + 1 :])
        return msgspec.to_builtins(rng.randbytes(rng.choice(LENGTHS)))
    if isinstance(like, str):
        return rng.choice(TEXTS)
    if isinstance(like, Struct):
        plain: dict[str, Any] = msgspec.to_builtins(like)
        name = rng.choice(list(plain))
        return {**plain, name: mutate_json(rng, getattr(like, name))}
    parts = list(like)
    choice = rng.random()
    if not parts or choice < 0.1:
        return []
    if choice < 0.2:
        return msgspec.to_builtins(parts * rng.choice([2, 3, 400]))
    if choice < 0.3:
        return msgspec.to_builtins(parts[::-1])
    index = rng.randrange(len(parts))
    return [
        *msgspec.to_builtins(parts[:index]),
        mutate_json(rng, parts[index]),
        *msgspec.to_builtins(parts[index + 1 :]),
    ]


def edit_random_message(sim: Simulation, rng: random.Random, authors: list[int] | None = None) -> bool:
    """Edit one field of a message in flight, optionally only from `authors`. Return whether it was edited."""
    in_flight = [event for event in sim.calendar if event[4] in IN_FLIGHT]
    if authors is not None:
        in_flight = [event for event in in_flight if event[3] in authors]
    if not in_flight:
        return False
    kinds = sorted({type(event[5]).__name__ for event in in_flight})
    kind = rng.choice(kinds)
    event = rng.choice([candidate for candidate in in_flight if type(candidate[5]).__name__ == kind])
    field = rng.choice(fields(event[5])).name
    try:
        sim.apply(EditMessage(event[1], {field: mutate_json(rng, getattr(event[5], field))}))
    except CommandError:
        return False
    return True


def edit_and_reauthenticate(sim: Simulation, rng: random.Random, byzantine: list[int]) -> None:
    """Edit one field of a message in flight from one of the `byzantine` replicas, and authenticate it again."""
    in_flight = [
        event
        for event in sim.calendar
        if event[4] in IN_FLIGHT and event[3] in byzantine and getattr(event[5], "replica", -1) == event[3]
    ]
    if not in_flight:
        return
    event = rng.choice(in_flight)
    field = rng.choice(fields(event[5])[:-1]).name
    plain = mutate_json(rng, getattr(event[5], field))
    other = rng.choice(in_flight)[5]
    if rng.random() < 0.5 and hasattr(other, field):
        plain = msgspec.to_builtins(getattr(other, field))
    try:
        sim.apply(EditMessage(event[1], {field: plain}))
    except CommandError:
        return
    changed = sim.calendar.find(event[1])
    assert changed is not None
    message = replace(changed[5], auth=b"")
    faulty = cluster.replicas(sim)[event[3]]
    if is_well_formed(message):
        readers = [sim.names[event[2]]] if isinstance(message, Reply) else []
        sim.apply(
            EditMessage(event[1], {"auth": msgspec.to_builtins(faulty.with_authentication(message, readers).auth)})
        )


def failures(sim: Simulation) -> list[str]:
    return [note.data["traceback"] for note in sim.trace.notes if note.kind == "failed"]


# --- direct tests of one agent --------------------------------------------------------------------

CLIENT = 4
"""The id of the first client, which follows the four replicas."""


def idle_agent(number: int, **params: Any) -> Any:
    """Return an agent of a run with f = 1, no authentication and no requests, at time 0."""
    return started_run("pbft", **{"rate": 0, "authentication": "none", **params}).agents[number]


def request(timestamp: int = 1, client: int = CLIENT) -> Request:
    return Request(transfer(bytes(32), "a" * ADDRESS_DIGITS, 1, 0, 0), timestamp, client)


def pre_prepare(seq: int = 1, view: int = 0, timestamp: int | None = None) -> PrePrepare:
    """Return the primary's pre-prepare of one request, whose timestamp is `seq` by default."""
    batch = (request(seq if timestamp is None else timestamp),)
    return PrePrepare(view, seq, digest_of(batch), batch, view % 4)


def commit_batch(backup: Replica, proposal: PrePrepare) -> list[Any]:
    """Pass `proposal` and all votes for it to `backup`, and return what it sends."""
    vote = proposal.view, proposal.seq, proposal.digest
    prepares = [Prepare(*vote, other) for other in backup.others if other != proposal.replica]
    messages = [proposal, *prepares, *[Commit(*vote, other) for other in backup.others]]
    return receive_all(backup, *messages)


def view_change(replica: int, view: int = 1) -> ViewChange:
    """Return the view-change of a replica with an empty log."""
    return ViewChange(view, 0, (), (), (), replica)


def new_view(view: int = 1) -> NewView:
    """Return the new-view that follows from three empty logs."""
    return NewView(view, tuple([view_change(replica, view) for replica in (0, 1, 2)]), (), view % 4)


def new_view_with(proposal: PrePrepare, view: int = 1) -> NewView:
    """Return the new-view that carries over `proposal`, which prepared at three replicas with sequence number 1."""
    log = {"prepared": (proposal,), "pre_prepared": (PrePrepared(1, proposal.view, proposal.digest),)}
    changes = tuple([change.but(**log) for change in new_view(view).changes])
    return NewView(view, changes, (proposal.but(view=view, replica=view % 4),), view % 4)


def receive_all(agent: Any, *messages: Any) -> list[Any]:
    """Pass each message to `agent` from its author, and return what `agent` sends."""
    return [sent for message in messages for sent in receive(agent, message.author, message)]


def backup_after(batches: int, **params: Any) -> Any:
    """Return replica 2 after it has executed `batches` batches in view 0."""
    backup = idle_agent(2, **params)
    for seq in range(1, batches + 1):
        commit_batch(backup, pre_prepare(seq))
    return backup


def snapshot_at(seq: int) -> Snapshot:
    return backup_after(seq, checkpoint_interval=1).snapshots[seq]


def report_checkpoint(replica: Replica, snapshot: Snapshot) -> list[Any]:
    """Pass `replica` the checkpoint messages of f+1 others, and return what it sends."""
    return receive_all(replica, *[Checkpoint(snapshot.seq, snapshot.digest(), other) for other in replica.others[:2]])


def claim_batch(replica: Replica, seq: int) -> list[Any]:
    """Pass `replica` the claims of f+1 others that `pre_prepare(seq)` committed, and return what it sends."""
    return receive_all(replica, *[Committed(seq, 0, (request(seq),), other) for other in replica.others[:2]])


def rejections(agent: Any) -> int:
    """Return the number of messages that were rejected as invalid in the run of `agent`."""
    return world_of(agent).meters.value("rejected")
