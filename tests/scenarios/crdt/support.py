"""Helpers for the tests of the `crdt` scenario."""

import pytest

from engine.base.streams import Stream
from scenarios.crdt.protocol.params import PAYLOADS
from scenarios.crdt.protocol.replica import REPLICAS
from scenarios.crdt.protocol.workload import random_request
from scenarios.launch import launch
from tests.support.demos import assert_safe

each_type = pytest.mark.parametrize("type_name", PAYLOADS)
each_sync = pytest.mark.parametrize("sync", REPLICAS)


def run_crdt(script="", seed=1, until=None, **params):
    """Return a finished run. It has no generated updates unless `rate` is given."""
    sim = launch("crdt", {"rate": 0, **params}, seed, script)
    sim.finish(until)
    assert_safe(sim)
    return sim


def concurrently(*commands, before=""):
    """Return a script that runs `commands` while every replica is cut off, after the command `before` has spread."""
    return "\n".join([before, "at 3s loss 100%", *[f"at 4s {command}" for command in commands], "at 6s loss 0%"])


def notes_of(sim, kind):
    return [note.data for note in sim.trace.notes if note.kind == kind]


def joined(first, *others):
    result = first.copy()
    for other in others:
        result.merge(other)
    return result


def random_history(type_name, seed, updates=30):
    """Return the state and the delta of each update, among three replicas that merge at random."""
    rng, replicas = Stream(seed, "history"), [PAYLOADS[type_name]() for _ in range(3)]
    states, deltas = [], []
    for _ in range(updates):
        origin = rng.below(len(replicas))
        payload = replicas[origin]
        if rng.chance(0.4):
            payload.merge(rng.choice(replicas).copy())
        operation = payload.prepare(random_request(payload, rng), origin, rng.below(5))
        payload.apply(operation)
        states.append(payload.copy())
        deltas.append(payload.delta(operation))
    return states, deltas
