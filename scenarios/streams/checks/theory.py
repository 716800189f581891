"""The expected cost of rebalances when consumers join a group whose members all subscribe to every topic."""

from collections.abc import Mapping, Sequence
from typing import Any

from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.streams.queries import counters
from scenarios.streams.queries.cluster import config_of
from scenarios.streams.queries.run import StreamsRun

HARMLESS_COMMANDS = ("join", "produce", "poison", "seek", "register-schema", "upgrade")


def expected_moves(assignor: str, topic_sizes: Sequence[int], before: int, after: int) -> int:
    """Return the partitions that change owner when the group grows, and the new members' names sort last."""
    total = sum(topic_sizes)
    if assignor == "range":
        return sum(
            _range_owner(number, size, before) != _range_owner(number, size, after)
            for size in topic_sizes
            for number in range(size)
        )
    if assignor == "round-robin":
        return sum(number % before != number % after for number in range(total))
    share, remainder = divmod(total, after)
    return (after - before) * share + max(0, remainder - before)  # the least that the new members must get


def _range_owner(number: int, size: int, members: int) -> int:
    """Return the rank of the member that owns partition `number` of a topic with `size` partitions."""
    share, remainder = divmod(size, members)
    if number < remainder * (share + 1):
        return number // (share + 1)
    return (number - remainder) // share


def record_group_size(sim: StreamsRun, size: int) -> None:
    """Add the expected moves and revocations of a completed rebalance that has `size` members."""
    config = config_of(sim)
    before = int(counters.GROUP_SIZE.value(sim, 0))
    counters.GROUP_SIZE.set(sim, size)
    if 0 < before < size:
        moves = expected_moves(config.params.assignor, list(map(len, config.input_topics.values())), before, size)
        counters.EXPECTED_MOVES.add(sim, moves)
        counters.EXPECTED_REVOCATIONS.add(sim, moves if config.is_cooperative else len(config.input_partitions))


def theories(sim: StreamsRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Expect the moves and revocations of the joins so far, and no loss if the parameters promise that."""
    params = sim.params
    obstacle = broken_premise(sim.disturbed, HARMLESS_COMMANDS) or first_false_premise(
        {"subscriptions differ": not params.subscriptions, "a consumer was evicted": not measured["evictions"]}
    )
    loss_obstacle = first_false_premise(
        {
            f"acks={params.acks}": params.acks == "all",
            "elections may be unclean": not params.unclean_election,
            "a broker has left": not any(broker in sim.lifecycle.left for broker in config_of(sim).brokers),
        }
    )
    return {
        "partitions_moved": _theory(counters.EXPECTED_MOVES.value(sim), obstacle),
        "partitions_revoked": _theory(counters.EXPECTED_REVOCATIONS.value(sim), obstacle),
        "lost": _theory(0, loss_obstacle),
    }


def _theory(value: int, obstacle: str) -> Theory:
    return Theory(withheld=obstacle) if obstacle else Theory(value)
