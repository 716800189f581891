"""Known results for CRDTs and logical clocks."""

from itertools import permutations

import pytest

from engine.base.streams import Stream
from engine.protocols.clocks import LamportClock, VectorClock
from tests.scenarios.crdt.support import concurrently, each_sync, each_type, joined, random_history, run_crdt
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity

SOURCE = "Shapiro et al. 2011"
HISTORIES = 40


@each_type
def test_merges_obey_the_laws_and_any_order_gives_one_value(request, type_name):
    lawful = converged = 0
    for seed in range(HISTORIES):
        rng = Stream(seed, "order")
        states, deltas = random_history(type_name, seed)
        a, b, c = rng.sample(states + deltas, 3)
        lawful += (
            joined(a, b).stored() == joined(b, a).stored()
            and joined(joined(a, b), c).stored() == joined(a, joined(b, c)).stored()
            and joined(a, a).stored() == a.stored()
        )
        shuffled = deltas + rng.sample(deltas, 10)
        rng.shuffle(shuffled)
        converged += joined(*shuffled).text() == joined(*states).text()
    rows = [
        Row("merges that commute, associate and are idempotent", 1, lawful / HISTORIES, 0, HISTORIES),
        Row("same value in any order, with duplicates", 1, converged / HISTORIES, 0, HISTORIES),
    ]
    agree(request, type_name, rows)


@each_sync
@pytest.mark.parametrize(("type_name", "kept"), [("or-set", 1), ("2p-set", 0)])
def test_a_remove_and_a_concurrent_add(request, type_name, kept, sync):
    sim = run_crdt(concurrently("remove r1 x", "add r2 x", before="add r1 x"), type=type_name, sync=sync)
    rows = [Row("elements kept", kept, len(sim.agents[0].payload.values()), 0, 1)]
    agree(request, f"{type_name}, {sync}: remove x, and add it concurrently", rows)


@each_sync
@pytest.mark.parametrize("k", [2, 5])
def test_k_concurrent_writes(request, k, sync):
    script = concurrently(*[f"set r{number} v{number}" for number in range(1, k + 1)], before="set r1 old")
    multi, last = (run_crdt(script, type=name, sync=sync, replicas=k) for name in ("mv-register", "lww-register"))
    rows = [
        Row("values of the mv-register", k, len(multi.agents[0].payload.values()), 0, 1),
        Row("writes that the lww-register loses", k - 1, last.metrics()["lost_updates"], 0, 1),
        Row("theory line", k - 1, last.scenario.theories(last, {})["lost_updates"].value, 0, 1),
    ]
    agree(request, f"{k} concurrent writes, {sync}", rows)


@each_sync
def test_rga_puts_the_greater_sibling_first(request, sync):
    sim = run_crdt(concurrently("insert r1 0 ab", "insert r2 0 xy"), type="rga", sync=sync)
    rows = [Row("replicas with xyab", 3, [replica.value for replica in sim.agents].count("xyab"), 0, 1)]
    agree(request, f"rga, {sync}: ab and xy, typed concurrently", rows)


def random_trace(seed, hosts=4, length=80):
    """Return the vector clock, the Lamport timestamp and the set of predecessors of each event."""
    rng = Stream(seed, "trace")
    vectors, lamports = [VectorClock() for _ in range(hosts)], [LamportClock() for _ in range(hosts)]
    pasts, events = [set() for _ in range(hosts)], []
    for number in range(length):
        host, heard = rng.below(hosts), 0
        if events and rng.chance(0.5):
            sent = rng.below(number)
            vector, heard, past = events[sent]
            vectors[host].merge(vector)
            pasts[host] |= {*past, sent}
        vectors[host].tick(host)
        events.append((VectorClock(vectors[host]), lamports[host].tick(heard), set(pasts[host])))
        pasts[host].add(number)
    return events


def test_vector_clocks_characterize_causality_and_lamport_clocks_only_respect_it(request):
    pairs = [
        (a in past_b, vector_a.is_before(vector_b), time_a < time_b)
        for seed in range(5)
        for (a, (vector_a, time_a, _)), (_, (vector_b, time_b, past_b)) in permutations(
            enumerate(random_trace(seed)), 2
        )
    ]
    assert any(lamport and not happened for happened, _, lamport in pairs)
    exact = sum(happened == vector for happened, vector, _ in pairs)
    ordered = [lamport for happened, _, lamport in pairs if happened]
    rows = [
        Row("V(a) < V(b) exactly if a happened before b", 1, exact / len(pairs), 0, len(pairs)),
        Row("L(a) < L(b) if a happened before b", 1, sum(ordered) / len(ordered), 0, len(ordered)),
    ]
    agree(request, "random traces of 4 hosts", rows, source="Lamport 1978; Mattern 1989")
