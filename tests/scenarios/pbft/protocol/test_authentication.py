"""Authentication covers every field, forwarded messages are signed, and no message can crash an agent."""

import contextlib
import random
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from typing import Any

import msgspec
import pytest
from msgspec import Struct
from msgspec.structs import fields, replace

from engine.base.commands.vocabulary import EditMessage
from engine.protocols.authentication import Authenticated, is_proven
from engine.protocols.replicated import Request
from engine.runtime.events import IN_FLIGHT, NUMBER
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.protocol import messages
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.messages import Checkpoint, NewView, Prepare, Reply, ViewChange
from scenarios.pbft.queries import cluster
from scenarios.pbft.scenario import Pbft
from swarmscope import simulate
from tests.scenarios.pbft.support import (
    RECOVERY_COMMANDS,
    edit_random_message,
    failures,
    try_command,
)

KINDS = [Request, *[kind for kind in Authenticated.__subclasses__() if kind.__module__ == messages.__name__]]
CRASHES = "at 1s crash r3\nat 4s crash r0\nat 4s restart r3\nat 7s restart r0"


@cache
def examples(authentication: str) -> dict[type[Any], tuple[Simulation, int, int, Any]]:
    """Return the largest message of each kind from a run, as (run, sender, receiver, message)."""
    params = {"requests": 0, "rate": 3, "clients": 3, "checkpoint_interval": 4, "authentication": authentication}
    sim = launch("pbft", params, 3, CRASHES, record=True)
    largest: dict[type[Any], tuple[Simulation, int, int, Any]] = {}
    sizes: dict[type[Any], int] = defaultdict(int)
    measured = set()
    while sim.seconds < 12:
        assert sim.step()
        for event in sim.calendar:
            if event[4] in IN_FLIGHT and event[NUMBER] not in measured:
                measured.add(event[NUMBER])
                kind, size = type(event[5]), len(repr(event[5]))
                if size > sizes[kind]:
                    sizes[kind], largest[kind] = size, (sim, event[3], event[2], event[5])
    assert set(largest) == set(KINDS)
    return largest


def variants(value: Any) -> Iterator[Any]:
    """Yield copies of `value` with one nested part changed, for every part."""
    if isinstance(value, bool):
        yield not value
    elif isinstance(value, int):
        yield value + 1
        yield -value - 1
    elif isinstance(value, bytes):
        yield value[:-1] + bytes([value[-1] ^ 1]) if value else b"x"
        yield value + b"\0"
    elif isinstance(value, str):
        yield value + " "
    elif isinstance(value, Struct):
        for field in fields(value):
            for other in variants(getattr(value, field.name)):
                yield replace(value, **{field.name: other})
    elif isinstance(value, tuple):
        for at, part in enumerate(value):
            for other in variants(part):
                yield (*value[:at], other, *value[at + 1 :])
        if value:
            yield value[1:]
            yield value[::-1] if value[::-1] != value else (*value, value[-1])
    else:
        raise AssertionError(f"no variants of {value!r}")


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["mac", "signature"])
@pytest.mark.parametrize("kind", KINDS)
def test_changing_any_nested_field_invalidates_the_authenticator(kind: type[Any], authentication: str) -> None:
    sim, _, to, message = examples(authentication)[kind]
    receiver = sim.agent(to)
    name = sim.names[message.client if kind is Request else message.replica]
    readers = [receiver.name] if isinstance(receiver, Client) else sim.names[:4]

    def proven(one: Any) -> bool:
        place = readers.index(receiver.name)
        return is_proven(authentication, one, sim.seed, name, receiver.name, place)  # type: ignore[arg-type]

    assert proven(message)
    count = 0
    for field in fields(message):
        if field.name in ("auth", "client" if kind is Request else "replica"):
            continue
        for other in variants(getattr(message, field.name)):
            changed = replace(message, **{field.name: other})
            with contextlib.suppress(OverflowError):  # which `is_well_formed` refuses first
                assert not proven(changed), (field.name, other)
                count += 1
    assert count


@pytest.mark.parametrize("authentication", ["mac", "signature"])
@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind is not Reply])
def test_a_replica_rejects_any_modified_message(kind: type[Any], authentication: str) -> None:
    sim, sender, to, message = examples(authentication)[kind]
    replica = cluster.replicas(sim)[to]
    before = replica.last_executed, replica.view, replica.last_stable
    rng = random.Random(f"{kind} {authentication}")
    changed = list(variants(message))
    for one in rng.sample(changed, min(200, len(changed))):
        rejected = sim.meters.value("rejected")
        if kind is Request or one.auth[: len(message.auth)] == message.auth:
            replica.on_message(sender, one)
            if one.auth == message.auth:
                assert sim.meters.value("rejected") == rejected + 1, one
    assert (replica.last_executed, replica.view, replica.last_stable) == before


def test_forwarded_messages_are_signed() -> None:
    contained: set[type[Any]] = set()

    def visit(value: Any, outer: bool) -> None:
        if isinstance(value, tuple):
            for part in value:
                visit(part, outer)
        elif isinstance(value, Struct):
            if not outer and type(value) in KINDS and getattr(value, "auth", None):
                contained.add(type(value))
            for field in fields(value):
                visit(getattr(value, field.name), False)

    for _, _, _, message in examples("mac").values():
        visit(message, True)
    assert contained == {Request, ViewChange}
    assert all(kind.signed for kind in contained)
    assert NewView.signed, "replicas retransmit it"


# --- arbitrary messages -----------------------------------------------------------------------------


def edited(seed: int, authentication: str, seconds: float = 12.0) -> tuple[Simulation, int]:
    """Return a run with random edits, crashes and partitions, and the number of edits."""
    rng = random.Random(f"edits {seed}")
    params = {
        "requests": 0,
        "rate": 4,
        "clients": 3,
        "authentication": authentication,
        "checkpoint_interval": 3,
        "timeout": 0.5,
        "batch": rng.choice([1, 4]),
    }
    sim = launch("pbft", params, seed)
    count = 0
    while sim.seconds < seconds:
        sim.run(until=sim.seconds + 0.05 * rng.random())
        count += edit_random_message(sim, rng)
        if rng.random() < 0.03:
            command = rng.choice(["crash r0", "crash r3", "restart *", "partition r1 | r0,r2,r3", "heal", "heal"])
            try_command(sim, command)
    return sim, count


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["none", "mac", "signature"])
def test_no_edited_message_makes_an_agent_fail(authentication: str) -> None:
    sim, count = edited(1, authentication)
    assert count > 100
    assert failures(sim) == []
    sim.scenario.stage(sim)


@pytest.mark.slow
@pytest.mark.parametrize("authentication", ["none", "mac", "signature"])
@pytest.mark.parametrize("seed", [2, 3])
def test_the_group_recovers_from_edited_messages(seed: int, authentication: str) -> None:
    sim, _ = edited(seed, authentication, 40.0)
    assert failures(sim) == []
    if authentication != "none":
        for command in RECOVERY_COMMANDS:
            try_command(sim, command)
        sim.run(until=sim.seconds + 30)
        assert [one["detail"] for one in sim.invariants() if not one["holds"]] == []


@pytest.mark.parametrize("length", [0, 63, 65, 65_535, 65_536, 100_000])
def test_a_signature_of_the_wrong_length_is_rejected_before_hashing(length: int) -> None:
    sim = launch("pbft", {"requests": 4, "clients": 1, "authentication": "none"}, 1)
    edits = 0
    while not edits:
        assert sim.step()
        for event in list(sim.calendar):
            if event[4] in IN_FLIGHT and isinstance(event[5], Request):
                transfer = msgspec.to_builtins(replace(event[5].transfer, signature=bytes(length)))
                sim.apply(EditMessage(event[1], {"transfer": transfer}))
                edits += 1
    sim.finish()
    assert failures(sim) == []
    assert sim.metrics()["rejected_messages"] == edits
    assert sim.metrics()["committed"] == 4


def count_entries(value: Any) -> int:
    """Return the total number of entries in all nested collections of `value`."""
    if isinstance(value, dict):
        return len(value) + sum([count_entries(part) for part in value.values()])
    if isinstance(value, (list, tuple)):
        return len(value) + sum([count_entries(part) for part in value])
    return count_entries(list(vars_of(value).values())) if isinstance(value, Struct) else 0


def vars_of(value: Struct) -> dict[str, Any]:
    return {field.name: getattr(value, field.name) for field in fields(value)}


@pytest.mark.integration
def test_a_flooding_replica_cannot_grow_memory() -> None:
    sim = simulate("pbft", params={"requests": 0, "rate": 0.001, "authentication": "none"}, seed=1, until=1)
    r0 = cluster.replicas(sim)[0]

    def flood(rounds: range) -> int:
        for at in rounds:
            digest = at.to_bytes(32, "big")
            r0.on_message(3, Prepare(0, 1 + at % 20, digest, 3))
            r0.on_message(3, Prepare(at, 1 + at % 20, digest, 3))
            r0.on_message(3, Checkpoint(10 * at, digest, 3))
        return count_entries([r0.log, r0.checkpoints, r0.commit_claims, r0.early_pre_prepares, r0.view_changes])

    first = flood(range(1, 3000))
    assert flood(range(3000, 9000)) == first


# --- clients ----------------------------------------------------------------------------------------


def test_a_client_follows_a_view_only_on_f_plus_one_replies() -> None:
    sim = simulate("pbft", params={"requests": 0, "authentication": "none"}, seed=1, until=3)
    client = cluster.clients(sim)[0]
    result, timestamp = client.last_result, client.timestamp
    client.on_message(3, Reply(2**40, timestamp, client.id, 3, result))
    client.on_message(3, Reply(2**41, timestamp, client.id, 3, result))
    assert client.view == 0
    client.on_message(2, Reply(6, timestamp, client.id, 2, result))
    assert client.view == 6, "the highest view that f+1 replicas have reached"


@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_one_false_reply_changes_no_clients_view(authentication: str) -> None:
    assert "unfair" in [one.name for one in Pbft.misbehaviours]
    sim = launch("pbft", {"requests": 20, "authentication": authentication}, 2)
    while not sim.over:
        assert sim.step()
        for event in list(sim.calendar):
            if event[4] in IN_FLIGHT and isinstance(event[5], Reply) and event[3] == 2 and event[5].view == 0:
                faulty = cluster.replicas(sim)[2]
                false_reply = faulty.with_authentication(replace(event[5], view=99, auth=b""), [sim.names[event[2]]])
                sim.apply(EditMessage(event[1], {"view": 99, "auth": msgspec.to_builtins(false_reply.auth)}))
    assert [one.view for one in cluster.clients(sim)] == [0, 0]
    assert sim.metrics()["committed"] == 20
    assert not any(note.kind == "asks-all" for note in sim.trace.notes)
