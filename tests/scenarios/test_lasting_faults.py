"""In every demo, a lasting fault of one agent leaves at least half of the work that this agent's crash leaves."""

from collections import Counter

import pytest

from engine.declarations.work import work_of
from scenarios.launch import launch_side
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.demos import watch
from tests.support.paths import ROOT
from tests.support.recovery import busiest_of_each_role
from tests.support.scenarios import NAMES

pytestmark = pytest.mark.usefixtures("few_samples")

SEEDS = (1, 2, 3)
CHEAPER = {"mining": "sampled"}  # Real hashes take most of the time of a run.
SETTLING = 20  # seconds of watching after the fault, in which the protocol can react
MEASURING = 40  # seconds of watching in which the work is then counted

FAULTS = {
    "crash": "crash {agent}",
    "frozen": "freeze {agent}",
    "slow": "slow {agent} 10x",
    "latency": "latency 2s {agent} - *",
    "loss": "loss 30% {agent} - *",
    "receives nothing": "partition {others} > {agent}",
    "sends nothing": "partition {agent} > {others}",
}

EXCEPTIONS = {
    ("auction", "manager", "latency"): "m-1 extends its lease and stays the leader",
    ("raft", "server", "receives nothing"): "its heartbeats prevent an election",
    ("streams", "broker", "latency"): "a slow leader is not replaced",
}
"""The faults that leave less, by scenario, role and fault, with the reason as the scenario's page words it."""

SIDES = [(name, side) for name in NAMES for side in range(len(find(name).side_labels))]


def work_after_each_fault(name, side, seed):
    """Return the work by role and fault. Each fault hits the role's busiest agent, at the same point of one run."""
    kind = find(name)
    params = {key: value for key, value in CHEAPER.items() if key in kind.Params.__struct_fields__}
    sim = launch_side(kind, with_preset(kind, DEMO, params), seed, side)
    agents = busiest_of_each_role(sim)
    roles = {agent.name: agent.role for agent in sim.alive()}
    start, work = sim.checkpoint(), Counter()
    for agent in agents:
        # In runs side by side, `*` would omit the agents that only this side has.
        others = ",".join([other for other in roles if other != agent]) if sim.twins else "*"
        for fault, command in FAULTS.items():
            sim.restore(start)
            sim.apply(command.format(agent=agent, others=others))
            watch(sim, SETTLING)
            before = work_of(sim).done
            watch(sim, MEASURING)
            assert not sim.failures
            work[roles[agent], fault] = work_of(sim).done - before
    return work


@pytest.mark.slow
@pytest.mark.parametrize(("name", "side"), SIDES)
def test_a_lasting_fault_leaves_half_of_the_work_that_a_crash_leaves(name, side):
    work = Counter()
    for seed in SEEDS:
        work.update(work_after_each_fault(name, side, seed))
    assert work.total() > 0
    costly = {(name, role, fault) for (role, fault), done in work.items() if 2 * done < work[role, "crash"]}
    listed = {key for key in EXCEPTIONS if key[0] == name}
    assert costly == listed, "correct the protocol, or give the reason in EXCEPTIONS and on the scenario's page"


@pytest.mark.parametrize("key", EXCEPTIONS, ids="-".join)
def test_the_page_of_the_scenario_gives_the_reason_for_each_exception(key):
    page = (ROOT / "docs" / "scenarios" / f"{key[0]}.md").read_text(encoding="utf-8")
    assert EXCEPTIONS[key] in " ".join(page.split())
