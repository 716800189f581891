"""Consistent hashing, and the keys that move when the ring changes."""

from hashlib import md5

import pytest
from uhashring import HashRing

from scenarios.quorum.protocol.ring import Membership, Ring
from tests.scenarios.quorum.support import not_holding, preference_list, run, stored

KEYS = [f"key-{number}" for number in range(200)]


@pytest.mark.parametrize("tokens", [1, 16])
def test_replicas_agree_with_uhashring(tokens):
    def position(text):
        return int(md5(text.encode()).hexdigest()[:16], 16)

    oracle = HashRing([f"7/{node}" for node in range(6)], vnodes=tokens, hash_fn=position)
    ring = Ring(Membership(seed=7, tokens=tokens, n=3, initial=6))
    for key in KEYS:
        assert [f"7/{node}" for node in ring.replicas(key)] == [one["nodename"] for one in oracle.range(key, 3)]


def test_a_join_moves_keys_only_to_the_new_node():
    before, after = Ring(Membership(1, 8, 1, 5)), Ring(Membership(1, 8, 1, 5, joined=(9,)))
    assert {after.replicas(key) for key in KEYS if after.replicas(key) != before.replicas(key)} == {(9,)}


def test_new_nodes_receive_their_keys_and_old_ones_drop_them():
    sim = run("at 0s put c1 x a\nat 2s join 12", anti_entropy=0)
    assert set(preference_list(sim)[:3]) != {"n1", "n2", "n3"}
    assert stored(sim) == [["a"]] * 3
    assert sum("x" in node.data for node in sim.agents if node.role == "node") == 3


def test_a_key_gets_a_new_replica_after_a_leave():
    first = preference_list(run(nodes=5))[0]
    sim = run(f"at 0s put c1 x a\nat 2s leave {first}", nodes=5, anti_entropy=0)
    assert stored(sim) == [["a"]] * 3
    assert not not_holding(sim)


def test_a_hint_for_a_node_that_has_left_is_redirected():
    first = preference_list(run(nodes=5))[0]
    script = f"at 0s crash {first}\nat 0s put c1 x a\nat 4s leave {first}"
    sim = run(script, until=8, nodes=5, sloppy=True, anti_entropy=0)
    assert stored(sim) == [["a"]] * 3
    assert not any(node.hints for node in sim.alive() if node.role == "node")


def test_operations_fail_when_all_nodes_have_left():
    sim = run("at 0s leave node\nat 1s put c1 x a")
    assert sim.metrics()["unavailable"] == 1
    assert sim.scenario.stage(sim).zoomed_parts[0].nodes == ()
