"""The network: latency, loss, duplication, reordering, bandwidth and partitions."""

from itertools import product
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.commands.values import Constant
from engine.runtime.events import KIND, Kind
from engine.runtime.topology.connectivity import Cut
from engine.simulation import Simulation
from tests.support.engine import (
    FAULTS,
    MS,
    Do,
    Parcel,
    S,
    busy_run,
    held,
    in_flight,
    log_of,
    puppet_run,
    received_messages,
    try_command,
)

MANY = 4_000


def send(sim: Simulation, source: int, target: int, *messages: Any) -> list[int]:
    """Numbers of messages that are sent now."""
    return [sim.agent(source).ctx.send(target, message) for message in messages]


def arrivals(sim: Simulation, target: int) -> list[int]:
    """When messages came to an agent, in µs."""
    return [entry[0] for entry in log_of(sim, target, "message")]


# --- delays ---------------------------------------------------------------------------------------


def test_a_message_takes_the_latency_of_its_link() -> None:
    sim = puppet_run(latency=0.0025)
    send(sim, 0, 1, "a")
    send(sim, 0, 0, "to myself")
    sim.run(until=1)
    assert arrivals(sim, 1) == arrivals(sim, 0) == [2_500]
    assert sim.messages == {"sent": 2, "delivered": 2, "dropped": 0, "duplicated": 0}


@pytest.mark.parametrize(
    ("model", "lowest", "highest"), [("constant", 10, 10), ("uniform", 5, 15), ("lognormal", 1, 80)]
)
def test_delays_follow_the_model(model: str, lowest: int, highest: int) -> None:
    sim = puppet_run(2, latency=0.01, latency_model=model)
    send(sim, 0, 1, *range(MANY))
    sim.run(until=10)
    times = arrivals(sim, 1)
    assert lowest * MS <= times[0] and times[-1] <= highest * MS
    assert abs(times[MANY // 2] - 10 * MS) < 250
    assert (times[-1] - times[0] > 9 * MS) == (model != "constant")


def test_messages_with_one_delay_keep_their_order() -> None:
    sim = puppet_run(2)
    send(sim, 0, 1, *range(50))
    sim.run(until=1)
    assert received_messages(sim, 1) == list(range(50))


def test_latency_can_be_set_for_all_links_or_some() -> None:
    sim = puppet_run(3)
    sim.apply("latency 5ms")
    sim.apply("latency 2ms p-1 > p-2")
    sim.apply("latency 3ms p-1 - p-3")
    for source, target in ((0, 1), (1, 0), (0, 2), (2, 0), (1, 2)):
        send(sim, source, target, f"{source}{target}")
    sim.run(until=1)
    came = {entry[3]: entry[0] for agent in range(3) for entry in log_of(sim, agent, "message")}
    assert came == {"01": 2 * MS, "10": 5 * MS, "02": 3 * MS, "20": 3 * MS, "12": 5 * MS}


def test_local_agents_have_latency_only_on_links_that_a_command_names() -> None:
    sim = puppet_run(3)
    sim.network.configure_latency(Constant(5 * MS), [2])
    for second, command in enumerate(["latency default", "latency 7ms", "latency 7ms p-1 > p-3", "latency default"]):
        sim.apply(command)
        send(sim, 0, 1, "remote")
        send(sim, 0, 2, "local")
        sim.run(until=second + 1)
    assert [time % (1000 * MS) for time in arrivals(sim, 1)] == [5 * MS, 7 * MS, 7 * MS, 5 * MS]
    assert [time % (1000 * MS) for time in arrivals(sim, 2)] == [0, 0, 7 * MS, 0]


def test_default_restores_the_scenarios_latency() -> None:
    sim = puppet_run(3)
    sim.apply("latency 5ms")
    sim.apply("latency default p-1 > p-2")
    send(sim, 0, 1, "default")
    send(sim, 0, 2, "as set")
    sim.run(until=1)
    assert (arrivals(sim, 1), arrivals(sim, 2)) == ([1 * MS], [5 * MS])
    sim.apply("latency default")
    send(sim, 0, 2, "default")
    sim.run(until=2)
    assert arrivals(sim, 2)[1] == 1_001 * MS


def test_a_setting_for_all_links_overrides_per_link_settings() -> None:
    sim = puppet_run(2)
    sim.apply("latency 9ms p-1 > p-2")
    sim.apply("loss 100% p-1 > p-2")
    sim.apply("latency 4ms")
    sim.apply("loss 0%")
    assert sim.network.links == {}
    send(sim, 0, 1, "a")
    sim.run(until=1)
    assert arrivals(sim, 1) == [4 * MS]


def test_link_properties_are_set_independently() -> None:
    sim = puppet_run(2)
    sim.apply("latency 9ms p-1 > p-2")
    sim.apply("duplicate 100% p-1 > p-2")
    send(sim, 0, 1, "a")
    sim.run(until=1)
    assert arrivals(sim, 1) == [9 * MS, 9 * MS]
    sim.apply("duplicate 0% p-1 > p-2")
    send(sim, 0, 1, "b")
    sim.run(until=2)
    assert arrivals(sim, 1)[2:] == [1_009 * MS]


def test_a_slow_agent_takes_longer_to_send() -> None:
    sim = puppet_run(2)
    sim.apply("slow p-1 2.5x")
    send(sim, 0, 1, "slow")
    send(sim, 1, 0, "usual")
    sim.run(until=1)
    assert (arrivals(sim, 1), arrivals(sim, 0)) == ([2_500], [1_000])
    sim.apply("duplicate 100%")
    send(sim, 0, 1, "twice")
    sim.run(until=2)
    assert arrivals(sim, 1)[1:] == [1_002_500, 1_002_500]


def test_a_withheld_message_does_not_change_the_delays_of_later_messages() -> None:
    def delays(*earlier: Any) -> list[int]:
        sim = puppet_run(latency=0.05, latency_model="uniform")
        sim.apply("byzantine p-1 withhold:parcel")
        send(sim, 0, 1, *earlier, "a", "b", "c")
        sim.run(until=1)
        assert sorted(received_messages(sim, 1)) == ["a", "b", "c"]
        return arrivals(sim, 1)

    assert len(set(delays())) == 3
    assert delays(Parcel()) == delays()


# --- loss -----------------------------------------------------------------------------------------


@pytest.mark.parametrize("odd", [False, True], ids=["quick way", "whole way"])
@pytest.mark.parametrize("share", [0.0, 0.001, 0.3, 1.0])
def test_the_loss_rate_matches_the_setting(share: float, odd: bool) -> None:
    sim = puppet_run(3, loss=share)
    if odd:
        sim.apply("latency 2ms p-3 > p-2")  # now no send takes the short cut
    send(sim, 0, 1, *range(MANY))
    sim.run(until=1)
    tolerance = 4 * (MANY * share * (1 - share)) ** 0.5
    assert abs(sim.messages["dropped"] - MANY * share) <= tolerance
    assert sim.messages["delivered"] == MANY - sim.messages["dropped"] == len(received_messages(sim, 1))


def test_loss_on_one_link_in_one_direction() -> None:
    sim = puppet_run(3)
    sim.apply("loss 100% p-1 > p-2")
    send(sim, 0, 1, "a")
    send(sim, 1, 0, "b")
    send(sim, 0, 2, "c")
    sim.run(until=1)
    assert [received_messages(sim, agent) for agent in range(3)] == [["b"], [], ["c"]]
    kinds = [event.kind for event in sim.trace.events() if event.number and event.kind != "start"]
    assert sorted(kinds) == ["deliver", "deliver", "lost"]


def test_a_fault_on_one_link_does_not_shift_the_random_draws_of_others() -> None:
    def course(*commands: str) -> list[tuple[Any, ...]]:
        sim = puppet_run(3, latency_model="lognormal", latency=0.01, loss=0.2)
        for command in commands:
            sim.apply(command)
        for number in range(200):
            send(sim, 0, 1 + number % 2, number)
        sim.run(until=5)
        return log_of(sim, 1, "message")

    undisturbed = course()
    assert len(undisturbed) < 95
    for fault in ("latency 1ms", "loss 50%", "duplicate 30%", "reorder 50%", "bandwidth 1kB/s"):
        assert course(f"{fault} p-1 > p-3") == undisturbed
        assert course(f"{fault} p-1 > p-2") != undisturbed
    assert course("partition p-1 | p-3") == undisturbed


# --- doubles and disorder -------------------------------------------------------------------------


def test_messages_are_duplicated() -> None:
    sim = puppet_run(2)
    sim.apply("duplicate 25%")
    send(sim, 0, 1, *range(MANY))
    sim.run(until=1)
    doubled = sim.messages["duplicated"]
    assert abs(doubled - MANY / 4) < 120
    assert sim.messages == {"sent": MANY, "delivered": MANY + doubled, "dropped": 0, "duplicated": doubled}
    got = received_messages(sim, 1)
    assert sorted(set(got)) == list(range(MANY))
    assert len(got) == MANY + doubled


def test_a_duplicate_has_its_own_delay() -> None:
    sim = puppet_run(2, latency_model="uniform")
    sim.apply("duplicate 100%")
    send(sim, 0, 1, "a")
    sim.run(until=1)
    first, second = arrivals(sim, 1)
    assert 500 <= first < second <= 1_500


def test_reordered_messages_are_overtaken() -> None:
    sim = puppet_run(2)
    sim.apply("reorder 20%")
    for number in range(1_000):
        send(sim, 0, 1, number)
        sim.run(until=(number + 1) * 0.0001)
    sim.run(until=1)
    got = received_messages(sim, 1)
    assert sorted(got) == list(range(1_000))
    assert got != sorted(got)
    delays = [entry[0] - entry[3] * 100 for entry in log_of(sim, 1, "message")]
    late = [delay for delay in delays if delay > MS]
    assert abs(len(late) - 200) < 55
    assert min(delays) == MS and 3.7 * MS < max(delays) <= 4 * MS + 1


def test_an_hour_of_latency_can_be_reordered_too() -> None:
    sim = puppet_run(2)
    sim.apply("latency 5h")
    sim.apply("reorder 100%")
    send(sim, 0, 1, "slow")
    sim.run(until=21 * 3600)
    assert 5 * 3600 <= arrivals(sim, 1)[0] / 1e6 <= 20 * 3600


# --- bandwidth ------------------------------------------------------------------------------------


def test_a_link_with_limited_bandwidth_sends_messages_in_sequence() -> None:
    sim = puppet_run(3)
    sim.apply("bandwidth 100kB/s p-1 > p-2")  # a parcel of 100 bytes in 1 ms
    send(sim, 0, 1, Parcel(), Parcel(), Parcel(size=50))
    send(sim, 0, 2, Parcel())
    send(sim, 1, 0, Parcel())
    sim.run(until=0.0045)
    send(sim, 0, 1, Parcel())  # the wire is free again
    sim.run(until=1)
    assert arrivals(sim, 1) == [2 * MS, 3 * MS, 3_500, 6_500]
    assert arrivals(sim, 2) == arrivals(sim, 0) == [1 * MS]


def test_the_default_size_is_256_bytes_and_an_envelope_has_the_size_of_its_content() -> None:
    sim = puppet_run(2)
    sim.apply("bandwidth 256kB/s")
    send(sim, 0, 1, "text")
    sim.run(until=0.5)
    sim.agent(0).ctx.send_expiring(1, Parcel(size=1_024), 9 * MS)
    sim.run(until=1)
    assert arrivals(sim, 1) == [2 * MS, 505 * MS]


def test_bandwidth_off() -> None:
    sim = puppet_run(2)
    sim.apply("bandwidth 1B/s")
    sim.apply("bandwidth off")
    send(sim, 0, 1, "a", "b")
    sim.run(until=1)
    assert arrivals(sim, 1) == [1 * MS, 1 * MS]


# --- partitions -----------------------------------------------------------------------------------


def test_a_partition_blocks_both_directions_and_no_other_links() -> None:
    sim = puppet_run(4)
    sim.apply("partition p-1,p-2 | p-3")
    for source in range(4):
        for target in range(4):
            send(sim, source, target, f"{source}{target}")
    sim.run(until=1)
    got = sorted(message for agent in range(4) for message in received_messages(sim, agent))
    cut = {"02", "20", "12", "21"}
    assert got == sorted({f"{a}{b}" for a in range(4) for b in range(4)} - cut)
    assert sim.messages["dropped"] == 4
    kinds = {event.summary: event.kind for event in sim.trace.events() if event.number}
    assert kinds["02"] == "cut" and kinds["23"] == "deliver"


def test_a_one_way_partition_blocks_one_direction() -> None:
    sim = puppet_run(3)
    sim.apply("partition p-1 > p-2,p-3")
    send(sim, 0, 1, "no")
    send(sim, 1, 0, "yes")
    send(sim, 1, 2, "too")
    sim.run(until=1)
    assert [received_messages(sim, agent) for agent in range(3)] == [["yes"], [], ["too"]]


def test_a_partition_blocks_messages_in_flight() -> None:
    sim = puppet_run(3, latency=0.01)
    send(sim, 0, 1, "cut off")
    sim.agent(0).ctx.send_expiring(1, "cut off too", 50 * MS)
    send(sim, 0, 2, "arrives")
    send(sim, 1, 0, "against the arrow")
    sim.run(until=0.005)
    sim.apply("partition p-1 > p-2")
    sim.run(until=0.007)
    sim.apply("heal")  # comes too late for what was cut off
    send(sim, 0, 1, "after the heal")
    sim.run(until=1)
    assert received_messages(sim, 1) == ["after the heal"]
    assert received_messages(sim, 2) == ["arrives"]
    assert received_messages(sim, 0) == ["against the arrow"]
    assert sim.messages["dropped"] == 2


def test_partitions_accumulate_until_a_heal() -> None:
    sim = puppet_run(3)
    sim.apply("partition p-1 | p-2")
    sim.apply("partition p-2 | p-3")
    send(sim, 0, 1, "a")
    send(sim, 2, 1, "b")
    send(sim, 0, 2, "c")
    sim.run(until=1)
    assert (received_messages(sim, 1), received_messages(sim, 2)) == ([], ["c"])
    sim.apply("heal")
    assert not sim.network.cuts
    send(sim, 0, 1, "d")
    sim.run(until=2)
    assert received_messages(sim, 1) == ["d"]


def test_partitions_do_not_affect_timers() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("mine", 5 * MS)
    sim.apply("partition p-1 | p-2")
    sim.run(until=1)
    assert log_of(sim, 0) == [(5 * MS, "timer", "mine")]


def test_reachability_considers_only_live_agents() -> None:
    sim = puppet_run(4, topology="ring")
    assert sim.reachability().is_fully_connected
    sim.apply("partition p-1 | p-2")
    assert sim.reachability().reaches(0, 1)  # the long way round
    sim.apply("crash p-4")
    assert not sim.reachability().reaches(0, 1)
    assert sim.reachability().groups == [[1, 2], [0]]


# --- nothing is lost on the books -----------------------------------------------------------------


def assert_books_balance(sim: Simulation) -> None:
    counted = sim.messages
    ways = counted["delivered"] + counted["dropped"] + len(in_flight(sim)) + len(list(held(sim)))
    assert counted["sent"] + counted["duplicated"] == ways


ON_ONE_MESSAGE = ("drop", "deliver", "duplicate")
ACTS = st.one_of(
    st.sampled_from(FAULTS),
    st.tuples(st.sampled_from(ON_ONE_MESSAGE), st.integers(0, 30)),
    st.integers(1, 80),  # so many events
)


@pytest.mark.integration
@settings(max_examples=150)
@given(st.lists(ACTS, max_size=40), st.integers(0, 3))
def test_each_message_is_delivered_dropped_held_or_in_flight(
    acts: list[str | tuple[str, int] | int], seed: int
) -> None:
    sim = busy_run(seed=seed, loss=0.1)
    for act in acts:
        if isinstance(act, int):
            sim.run(events=act)
        elif isinstance(act, str):
            try_command(sim, act)
        elif moving := in_flight(sim):
            sim.apply(f"{act[0]} m{moving[act[1] % len(moving)][1]}")
        assert_books_balance(sim)
    sim.run(until=sim.seconds + 0.2)
    assert_books_balance(sim)


def test_message_counts_balance_with_an_unknown_receiver() -> None:
    sim = puppet_run(3)
    send(sim, 0, 1, Do((("send", 99, "lost"), ("send", 2, "fine"))), "later")
    sim.run(until=1)
    assert received_messages(sim, 2) == ["fine"]
    assert sim.messages == {"sent": 4, "delivered": 3, "dropped": 1, "duplicated": 0}
    assert_books_balance(sim)


# --- the fast path during a partition -------------------------------------------------------------

AGENT_SETS = st.frozensets(st.integers(0, 4), min_size=1)
CUTS = st.builds(Cut, groups=st.lists(AGENT_SETS, min_size=2, max_size=3).map(tuple)) | st.builds(
    Cut, source=AGENT_SETS, target=AGENT_SETS
)


@pytest.mark.integration
@settings(max_examples=60)
@given(st.lists(CUTS, min_size=1, max_size=3), st.sampled_from(["0%", "30%"]))
def test_the_fast_path_agrees_with_the_general_path_during_partitions(cuts: list[Cut], loss: str) -> None:
    fast, general = puppet_run(5), puppet_run(5)
    for sim in (fast, general):
        sim.apply(f"loss {loss}")
    for count, cut in enumerate(cuts, 1):
        for sim in (fast, general):
            sim.network.add_partition(cut)
        for source, target in product(range(5), repeat=2):
            number = fast.agent(source).ctx.send(target, "hello")
            general.network.transmit(general.agent(source).ctx, target, "hello", Kind.DELIVER)
            is_blocked = any(one.blocks(source, target) for one in cuts[:count])
            assert (fast.calendar.find(number)[KIND] == Kind.CUT) == is_blocked
    assert list(fast.calendar) == list(general.calendar)


def test_blocked_targets_follow_joins_heals_and_restores() -> None:
    sim = puppet_run(3)

    def is_blocked(target: int) -> bool:
        [number] = send(sim, 0, target, "hello")
        return sim.calendar.find(number)[KIND] == Kind.CUT

    sim.apply(f"partition {sim.names[0]} | *")
    assert is_blocked(1)
    sim.apply("join")
    assert is_blocked(3)
    partitioned = sim.checkpoint()
    sim.apply("heal")
    assert not is_blocked(1)
    sim.apply(f"partition {sim.names[0]} | {sim.names[2]}")
    assert not is_blocked(1)
    sim.restore(partitioned)
    assert is_blocked(1)


def test_a_message_that_was_blocked_stays_lost_after_the_heal() -> None:
    sim = puppet_run()
    sim.agents[0].ctx.send(1, "a")
    sim.apply("partition p-1 | p-2")
    sim.apply("heal")
    sim.run(until=1)
    assert received_messages(sim, 1) == []


def test_overlapping_partitions_form_one_outage() -> None:
    sim = puppet_run()
    for command in ("at 1s partition p-1 | p-2", "at 2s partition p-1 | p-3", "at 3s heal", "at 4s heal"):
        sim.apply(command)
    sim.run(until=5)
    assert [(outage.start, outage.end, len(outage.cuts)) for outage in sim.network.outages] == [(S, 3 * S, 2)]
