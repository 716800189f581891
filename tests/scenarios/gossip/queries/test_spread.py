"""The spread of an update for every mode, timing and topology, and the effects of fanout, loss and latency."""

import math
import statistics
import subprocess
import sys
from typing import Any

import pytest

from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from scenarios.gossip.checks.theory import mean_rounds_to_all
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries.cluster import receipt_cycle
from scenarios.gossip.queries.spread import count_out_of_date, publication_times
from scenarios.gossip.queries.traffic import traffic_of
from swarmscope import simulate

MODES = ("push", "pull", "push-pull")
TIMINGS = ("rounds", "periodic", "poisson")


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("gossip", params=params, seed=seed, until=until, script=script)


def gossipers(sim: Simulation) -> list[Gossiper]:
    return [agent for agent in sim.agents if isinstance(agent, Gossiper)]


def mean_rounds(trials: int, **params: Any) -> float:
    return statistics.fmean(play(seed, timing="rounds", **params).metrics()["rounds_to_all"] for seed in range(trials))


# --- full coverage ----------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("timing", TIMINGS)
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_full_coverage_on_every_topology(topology: str, mode: str, timing: str) -> None:
    sim = play(agents=12, topology=topology, mode=mode, timing=timing)
    assert sim.metrics()["coverage"] == 1.0
    assert all(one["holds"] for one in sim.invariants())
    assert sim.over == "every live agent has every update"


@pytest.mark.parametrize("timing", TIMINGS)
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
def test_two_agents_are_enough(protocol: str, mode: str, timing: str) -> None:
    sim = play(agents=2, protocol=protocol, mode=mode, timing=timing, latency=0.01)
    assert sim.metrics()["coverage"] == 1.0
    assert sim.metrics()["last_informed_cycle"] >= 1


def test_several_updates_spread_at_once() -> None:
    sim = play(agents=10, rumours=20)
    assert sim.metrics()["coverage"] == 1.0
    for agent in gossipers(sim):
        assert sorted(agent.facts) == sorted(f"f{number}" for number in range(1, 21))


def test_only_informed_agents_push() -> None:
    sim = play(agents=30, mode="push", rumours=0, until=20)
    assert sim.messages["sent"] == 0
    sim = play(agents=30, mode="push", until=0.9, latency=0.001)
    assert sim.messages["sent"] >= 1
    assert {event.agent for event in sim.trace.events() if event.kind == "timer"} <= {
        agent.name for agent in gossipers(sim) if agent.facts
    }


def test_all_agents_pull() -> None:
    sim = play(agents=30, mode="pull", rumours=0, until=9.5)
    assert sim.messages["sent"] == pytest.approx(2 * 30 * 9.5, abs=2 * 30), "a question and an answer each"


# --- synchronous rounds ---------------------------------------------------------------------------


@pytest.mark.parametrize("seed", range(3))
def test_only_agents_informed_before_a_round_push_in_it(seed: int) -> None:
    sim = play(seed, agents=50, mode="push", timing="rounds", until=11.5)
    cycles = [receipt_cycle(sim, agent.id, "f1", agent.learned["f1"]) for agent in gossipers(sim) if agent.learned]
    knew = [sum(cycle <= before for cycle in cycles) for before in range(12)]
    assert sim.messages["sent"] == sum(knew)


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("mode", MODES)
def test_rounds_do_not_depend_on_latency(mode: str, protocol: str, seed: int) -> None:
    params: dict[str, Any] = {"agents": 60, "mode": mode, "protocol": protocol, "timing": "rounds"}
    values = [play(seed, latency=latency, until=24.99, **params).metrics() for latency in (0.0, 0.05, 0.2)]
    for name in ("coverage", "rounds_to_all", "updates_per_agent", "last_informed_cycle", "redundant_share"):
        assert len({run[name] for run in values}) == 1, name


def test_a_round_takes_no_time_without_latency() -> None:
    sim = play(agents=40, timing="rounds", latency=0.0)
    rounds = sim.metrics()["rounds_to_all"]
    assert sim.metrics()["time_to_all"] == rounds - 1, "the first round begins at once"


@pytest.mark.parametrize("mode", MODES)
def test_delays_longer_than_a_round_only_slow_things_down(mode: str) -> None:
    quick = play(agents=40, mode=mode, timing="rounds", latency=0.1).metrics()
    late = play(agents=40, mode=mode, timing="rounds", latency=2.5, latency_model="constant").metrics()
    assert late["coverage"] == 1.0
    assert late["rounds_to_all"] > quick["rounds_to_all"] + 2


@pytest.mark.parametrize("amount", ["+250ms", "-1s", "+5%", "-20%", "+1%"])
def test_clock_skew_neither_stops_nor_repeats_rounds(amount: str) -> None:
    sim = play(agents=10, timing="rounds", mode="pull", script=f"at 2s skew a-03 {amount}", until=30, latency=0.01)
    asked = [e for e in sim.trace.events() if e.kind == "timer" and e.agent == "a-03"]
    pace = 1 + float(amount.rstrip("%")) / 100 if amount.endswith("%") else 1.0
    assert len(asked) == pytest.approx(2 + 28 * pace, abs=3)
    assert sim.metrics()["coverage"] == 1.0


@pytest.mark.integration
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("timing", TIMINGS)
@pytest.mark.parametrize(("first", "then"), [("+1h", "0s"), ("-1h", "0s"), ("-1h", "+1h"), ("+50%", "-1h")])
def test_setting_a_clock_back_does_not_stall_gossip(first: str, then: str, timing: str, mode: str) -> None:
    sign = "" if then[0] in "+-" else "+"
    script = f"at 2.5s skew a-03 {first}\nat 8s skew a-03 {sign}{then}\nat 9s rumour a-01 news"
    sim = play(agents=8, timing=timing, mode=mode, script=script, until=40)
    assert sim.metrics()["coverage"] == 1.0
    sim.apply("rumour a-03 more")
    sim.run(until=70)
    assert sim.metrics()["coverage"] == 1.0


def test_a_slow_agent_takes_part_less_often() -> None:
    sim = play(agents=10, timing="rounds", mode="pull", script="slow a-03 10x", until=60)
    asked = [e for e in sim.trace.events() if e.kind == "timer" and e.agent == "a-03"]
    assert 5 <= len(asked) <= 8


# --- fanout, loss and interval ----------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("mode", MODES)
def test_higher_fanout_takes_fewer_rounds(mode: str) -> None:
    measured = mean_rounds(8, agents=60, mode=mode, fanout=4)
    assert measured == pytest.approx(mean_rounds_to_all(60, mode, fanout=4), abs=0.8)
    assert measured < mean_rounds_to_all(60, mode) - 1.2


def test_fanout_sets_the_number_of_peers() -> None:
    sim = play(agents=30, mode="push", timing="rounds", fanout=7, until=0.5)
    assert sim.messages["sent"] == 7


@pytest.mark.integration
@pytest.mark.parametrize("mode", MODES)
def test_lost_messages_slow_it_down_and_do_not_stop_it(mode: str) -> None:
    measured = mean_rounds(10, agents=60, mode=mode, loss=0.3)
    assert measured == pytest.approx(mean_rounds_to_all(60, mode, loss=0.3), abs=2.0)
    assert measured > mean_rounds_to_all(60, mode)


@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("timing", TIMINGS)
def test_total_loss_runs_until_the_horizon(timing: str, protocol: str) -> None:
    sim = play(agents=8, timing=timing, protocol=protocol, loss=1.0)
    values = sim.metrics()
    assert sim.seconds == sim.scenario.horizon
    assert values["coverage"] == 1 / 8
    assert values["time_to_all"] is values["rounds_to_all"] is values["redundant_share"] is None
    assert values["last_informed_cycle"] == 0


def test_half_the_interval_takes_half_the_time() -> None:
    whole = play(agents=60, latency=0.0, interval=1.0)
    half = play(agents=60, latency=0.0, interval=0.5)
    assert half.metrics()["time_to_all"] == pytest.approx(whole.metrics()["time_to_all"] / 2, rel=0.5)
    assert half.metrics()["time_to_all"] < whole.metrics()["time_to_all"]


# --- partner=any ------------------------------------------------------------------------------------


@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.filterwarnings("ignore:k=100 has no effect")
def test_an_exchange_with_itself_sends_no_message(mode: str, protocol: str) -> None:
    params: dict[str, Any] = {"agents": 2, "mode": mode, "protocol": protocol, "timing": "rounds", "k": 100}
    others = play(until=19.9, **params)
    anybody = play(until=19.9, partner="any", **params)
    assert anybody.metrics()["coverage"] == 1.0
    assert 0.3 < anybody.messages["sent"] / others.messages["sent"] < 0.7, "half of all calls"


def test_an_exchange_with_itself_counts_as_redundant_traffic() -> None:
    sim = play(agents=2, mode="push", partner="any", timing="rounds", until=99.9, loss=1.0)
    updates = sim.metrics()["updates_per_agent"] * 2
    assert updates == 100, "a call in each round"
    assert traffic_of(sim).received == traffic_of(sim).redundant == updates - sim.messages["sent"]


@pytest.mark.integration
def test_residue_with_partner_any_is_e_to_minus_the_traffic() -> None:
    values = play(agents=1000, mode="push", protocol="rumour", timing="rounds", k=1, partner="any").metrics()
    assert values["residue"] == pytest.approx(math.exp(-values["updates_per_agent"]), abs=0.04)


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_partner_any_reaches_full_coverage_on_every_topology(topology: str) -> None:
    sim = play(agents=12, topology=topology, partner="any", fanout=2)
    assert sim.metrics()["coverage"] == 1.0
    assert not [note for note in sim.trace.notes if note.kind == "failed"]


# --- many agents ----------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("topology", ["mesh", "star", "random-regular"])
def test_ten_thousand_agents_reach_full_coverage(topology: str) -> None:
    sim = play(agents=10_000, topology=topology, until=30)
    assert sim.metrics()["coverage"] == 1.0
    assert all(one["holds"] for one in sim.invariants())


@pytest.mark.slow
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="only Linux keeps VmHWM")
def test_ten_thousand_agents_fit_into_little_memory() -> None:
    # Not getrusage: its peak is handed down from the process that started this one, so it may be that of the tests.
    code = (
        "import pathlib, swarmscope\n"
        "swarmscope.simulate('gossip', params={'agents': 10_000}, until=20)\n"
        "print(pathlib.Path('/proc/self/status').read_text())\n"
    )
    status = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True, text=True).stdout
    peak = next(line.split() for line in status.splitlines() if line.startswith("VmHWM:"))
    assert peak[2] == "kB"
    assert int(peak[1]) < 200_000


@pytest.mark.parametrize("publishers", [("a-01", "a-04"), ("a-04", "a-01")])
def test_no_agent_is_out_of_date_after_concurrent_versions_have_converged(publishers) -> None:
    updates = [f"at {6 + order}s update {name} f1 {name}" for order, name in enumerate(publishers)]
    sim = play(script="\n".join(["at 5s partition a-01,a-02 | *", *updates, "at 12s heal"]), agents=4, until=11)
    assert count_out_of_date(sim) == 2
    sim.run(until=40)
    assert {agent.facts["f1"].origin for agent in sim.agents} == {3}
    assert (count_out_of_date(sim), publication_times(sim)) == (0, [])
