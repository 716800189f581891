"""The hierarchy's makespan, message count and speedup agree with their formulas."""

import pytest

from swarmscope import simulate
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity


@pytest.mark.parametrize(
    ("span", "depth", "work", "makespan", "messages"),
    [(64, 1, 0, 68, 128), (8, 2, 0, 24, 144), (4, 3, 0, 24, 168), (2, 6, 0, 36, 252), (5, 2, 7.5, 25.5, 60)],
)
def test_makespan_and_messages(request, span, depth, work, makespan, messages):
    params = {"span": span, "depth": depth, "work": work, "order_cost": 1, "latency": 2, "latency_model": "constant"}
    sim = simulate("hierarchy", params=params)
    found, theories = sim.metrics(), sim.scenario.theories(sim, {})
    assert (theories["makespan"].number, theories["work_messages"].number) == (makespan, messages)
    rows = [Row("makespan", makespan, found["makespan"], 0, 1), Row("messages", messages, found["work_messages"], 0, 1)]
    agree(request, f"span {span}, depth {depth}, s=1, L=2, w={work}", rows, source="Delegation tree, d(bs + 2L) + w")


@pytest.mark.parametrize(
    ("share", "speedup", "source"),
    [(0.9, 6.4, "Amdahl 1967"), (0.0, 1.0, "Amdahl 1967"), (14.4 / 14.5, 14.5, "Gustafson 1988")],
)
def test_speedup_without_delays(request, share, speedup, source):
    """Gustafson's share of 0.9 is of the parallel run. Of the whole work, it is 14.4 in 14.5."""
    params = {"span": 4, "parallel_share": share, "order_cost": 0, "latency": 0, "jobs": 2, "subtasks": 3}
    row = Row("speedup", speedup, simulate("hierarchy", params=params).metrics()["speedup"], 1e-4, 1)
    agree(request, f"16 workers, parallel share {share:.3g}", [row], source=source)
