"""Retry times and Map durations against their formulas."""

import math

import pytest

from engine.declarations.scenario import LazyMetrics
from tests.scenarios.workflow.support import machine, notes_of, run_definition, state
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity


def theory(sim):
    return sim.scenario.theories(sim, LazyMetrics(sim))["makespan"].value


@pytest.mark.parametrize(
    ("fields", "times"),
    [({}, [0, 1, 3, 7]), ({"IntervalSeconds": 2, "BackoffRate": 3, "MaxDelaySeconds": 10}, [0, 2, 8, 18])],
)
def test_retry_times(request, tmp_path, fields, times):
    definition = machine(X=state("Task", Retry=[{"ErrorEquals": ["States.ALL"], **fields}]))
    sim = run_definition(tmp_path, definition, failure_rate=1)
    attempts = [note.time / 1e6 for note in (*notes_of(sim, "retrying"), *notes_of(sim, "execution-failed"))]
    assert (attempts, theory(sim)) == (times, times[-1])
    subject = f"workflow, Retry with {'a capped backoff' if fields else 'the defaults'}"
    agree(
        request, subject, [Row("time of the last attempt", times[-1], attempts[-1], 0, 1)], source="AWS Step Functions"
    )


@pytest.mark.parametrize(("items", "limit", "time"), [(10, 3, 2), (12, 4, 0.5), (5, 8, 7)])
def test_map_duration(request, tmp_path, items, limit, time):
    definition = machine(M=state("Map", MaxConcurrency=limit, ItemProcessor=machine(X=state("Task"))))
    sim = run_definition(tmp_path, definition, [0] * items, workers=8, task_time=time)
    expected = math.ceil(items / limit) * time
    assert theory(sim) == expected
    rows = [Row("makespan", expected, sim.metrics()["makespan"], 0, 1)]
    agree(request, f"workflow, Map of {items} items of {time} s, {limit} at once", rows, source="⌈n/c⌉·t")
