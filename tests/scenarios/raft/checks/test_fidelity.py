"""Raft agrees with the published results: election time, split vote rate and message counts."""

from collections import Counter
from functools import cache
from math import comb
from statistics import median
from typing import NamedTuple

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.streams import Stream
from engine.runtime.events import NOBODY
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.raft.protocol.notes import Committed, Follows
from scenarios.raft.queries.cluster import current_leader
from scenarios.raft.queries.counters import LATENCY
from tests.support.bulk_runs import start_run
from tests.support.fidelity import Row, agree, mean
from tests.support.moments import notes_of

pytestmark = pytest.mark.fidelity

SOURCE = "Ongaro & Ousterhout 2014"
DELAY = 0.0075  # seconds one way
SHORT, LONG = 800, 2_200  # leaders that crash


class Elections(NamedTuple):
    """For each leader crash: the seconds until the followers knew the new leader, and whether the vote was split."""

    times: list[float]
    splits: list[bool]


@cache
def elections(timeout: str, crashes: int, servers: int = 5, model: str = "constant") -> Elections:
    """Crash one leader after the other, each at a random moment after a heartbeat that has reached all (figure 16)."""
    heartbeat = int(timeout.partition("ms")[0]) / 2000
    params = {
        "servers": servers,
        "clients": 1,
        "rate": 0.001,
        "latency": DELAY,
        "latency_model": model,
        "election_timeout": timeout,
        "heartbeat": heartbeat,
    }
    sim = start_run("raft", params, 16)
    rng = Stream(16, "crashes")
    results = Elections([], [])
    while len(results.times) < crashes:
        sim.run(until=sim.seconds + 4 * heartbeat)
        leader = current_leader(sim)
        if leader is None or any(server.leader != leader.id for server in sim.agents[:servers]):  # type: ignore[attr-defined]
            continue
        sim.run_to(leader.ctx.timers["heartbeat"][0])
        sim.run_to(sim.now + rng.below(round(heartbeat * SECOND)))
        crashed = sim.now
        term = leader.term
        notes_before = sim.trace.notes.total
        sim.apply(f"crash {leader.name}")
        while (after := current_leader(sim)) is None:
            sim.run(until=sim.seconds + 0.02)
        sim.run(until=sim.seconds + 2 * DELAY)
        notes = sim.trace.notes.after(notes_before)
        known = [note.time for note in notes if isinstance(note.data, Follows) and note.data.term == after.term]
        results.times.append((max(known) - crashed) / SECOND)
        results.splits.append(after.term > term + 1)
        sim.apply(f"restart {leader.name}")
    return results


def test_the_time_until_there_is_a_new_leader(request: pytest.FixtureRequest) -> None:
    times = elections("150ms-300ms", LONG).times
    agree(
        request,
        "5 servers, timeouts 150 to 300 ms, figure 16",
        [Row("median time to a new leader, ms", 171, 1000 * median(times), 0.15 * 171, len(times))],
    )


def test_more_randomness_shortens_elections() -> None:
    """The order of the curves in figure 16. Without randomness, elections may fail forever."""
    results = {max_ms: median(elections(f"150ms-{max_ms}ms", 60, model="uniform").times) for max_ms in (151, 155, 200)}
    assert results[151] > results[155] > results[200]


@pytest.mark.parametrize(
    ("servers", "max_ms", "crashes"), [(5, 300, LONG), (5, 200, LONG), (5, 175, SHORT), (3, 200, SHORT)]
)
def test_the_split_vote_rate(request: pytest.FixtureRequest, servers: int, max_ms: int, crashes: int) -> None:
    """The vote is split if too many servers time out before the first RequestVote reaches them. With n−1 uniform
    timeouts, the probability is an incomplete beta function of the delay divided by their range."""
    quorum = servers // 2 + 1
    others = servers - 1
    share = 1000 * DELAY / (max_ms - 150)
    expected = sum(
        [
            comb(others, late) * share**late * (1 - share) ** (others - late)
            for late in range(others - quorum + 1, others + 1)
        ]
    )
    splits = [float(split) for split in elections(f"150ms-{max_ms}ms", crashes, servers).splits]
    rare = "so rare that a bound of a quarter takes eight times as many" if expected < 0.05 else ""
    agree(
        request,
        f"{servers} servers, timeouts 150 to {max_ms} ms",
        [mean("first term without a leader", splits, expected, exempt=rare)],
    )


def sent(sim: Simulation, since: int) -> Counter[str]:
    """Count the messages of each kind sent from `since` (µs) on, including lost ones."""
    events = [event for event in sim.trace.ring if event is not None and event[3] != NOBODY and event[7] >= since]
    return Counter([type(event[5]).__name__ for event in events if hasattr(event[5], "term")])


def test_messages_per_election_and_entry(request: pytest.FixtureRequest) -> None:
    params = {
        "clients": 1,
        "rate": 0.001,
        "latency_model": "constant",
        "latency": 0.01,
        "election_timeout": "2s-4s",
        "heartbeat": 1.0,
    }
    sim = launch("raft", params, 1)
    rows = []

    def expect(what: str, kinds: str, *counts: int, since: int) -> None:
        results = sent(sim, since)
        for kind, count in zip(kinds.split(), counts, strict=True):
            rows.append(Row(f"{what}: {kind}", count, results[kind], 0.0, 1))

    election = "RequestVote Vote AppendEntries Appended"
    sim.run_to(100 * MILLISECOND)
    sim.apply("campaign s1")
    sim.run_to(200 * MILLISECOND)
    expect("an election and the first entry", election, 4, 4, 4, 4, since=100 * MILLISECOND)
    sim.apply("get c-1 x")
    sim.run_to(300 * MILLISECOND)
    asked = sim.now
    sim.apply("put c-1 x 1")
    sim.run_to(400 * MILLISECOND)
    expect("an entry", "AppendEntries Appended", 4, 4, since=asked)
    delay = 10 * MILLISECOND
    appended = asked + delay
    committed = next(note.time for note in notes_of(sim, Committed) if note.time > asked and note.data.commands)
    rows.append(Row("delays until it is committed", 2, (committed - appended) / delay, 0.0, 1))
    rows.append(Row("delays until its client knows", 4, LATENCY.distribution(sim).lowest / 0.01, 0.0, 1))
    sim.apply("crash s1")
    sim.apply("campaign s2")
    sim.run_to(500 * MILLISECOND)
    expect("the same with one server down", election, 4, 3, 4, 3, since=400 * MILLISECOND)
    agree(request, "5 servers, messages", rows)
