"""The causal order of versions."""

from itertools import permutations, product

from engine.base.streams import Stream
from scenarios.quorum.protocol.versions import CausalContext, reconcile_all


def random_versions(seed, count):
    """Return the writes of three clients, each of which sometimes reads an earlier version first."""
    rng, contexts, versions = Stream(seed, "versions"), [CausalContext() for _ in range(3)], []
    for number in range(count):
        writer = rng.below(3)
        if versions and rng.chance(0.5):
            contexts[writer].observe((rng.choice(versions),))
        versions.append(contexts[writer].new_version(str(number), writer, now=rng.below(10), true_now=number))
    return versions


def test_descent_is_the_order_of_the_vector_clocks_and_timestamps_follow_it():
    for old, new in product(random_versions(1, 30), repeat=2):
        assert new.descends_from(old) == (old is new or old.clock.is_before(new.clock))
        assert not old.clock.is_before(new.clock) or old.timestamp < new.timestamp


def test_reconciliation_keeps_the_maximal_versions_in_any_order():
    for seed in range(5):
        versions = random_versions(seed, 5)
        maximal = [one for one in versions if not any(one.clock.is_before(other.clock) for other in versions)]
        expected = tuple(sorted(maximal, key=lambda one: (one.written_at, one.writer)))
        for order in permutations(versions):
            assert reconcile_all([(one,) for one in (*order, order[0])]) == expected
