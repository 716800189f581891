"""Load can excuse only a violation whose check has a deadline."""

import pytest
from msgspec.structs import replace

from app.runs.real_programs.node.real_time_search.results import real_time_result
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.trial import TrialOptions, TrialResult, safety_violation
from tests.scenarios.real_programs.node.support import Store, run_with


def late_result(workload, kind, reply, **params):
    """Return the result of a late test of a store that answers each request of one `kind` with `reply`."""
    store = Store(workload)
    sim = run_with(workload, lambda node, body: reply if body["type"] == kind else store.answer(body), **params)
    result = TrialResult(Schedule(0), sim.events, {}, violation=safety_violation(sim, TrialOptions()))
    return replace(real_time_result(result, sim, TrialOptions()), is_late=True)


@pytest.mark.parametrize(
    ("workload", "kind", "reply", "anomaly", "is_doubtful"),
    [
        ("echo", "echo", {"echo": 1}, "wrong echo", False),
        ("echo", "echo", {}, "invalid reply", False),
        ("unique-ids", "generate", {"id": 1}, "duplicate id", False),
        ("lin-kv", "read", {"value": -1}, "not linearizable", False),
        ("g-set", "read", {"value": [-1]}, "unexpected value", False),
        ("g-counter", "read", {"value": 10_000}, "wrong total", False),
        ("kafka", "send", {"offset": 0}, "inconsistent offsets", False),
        ("g-set", "read", {"value": []}, "lost value", True),
        ("g-counter", "read", {"value": 0}, "wrong total", True),
        ("kafka", "poll", {"msgs": {}}, "unseen message", True),
        ("g-set", "read", None, "unanswered final read", True),
        ("echo", "echo", {"type": "error", "code": 11}, "unavailable", True),
    ],
)
def test_only_a_missed_deadline_is_doubtful(workload, kind, reply, anomaly, is_doubtful):
    result = late_result(workload, kind, reply, rate=10, time_limit=2)
    assert (result.violation.detail.partition(":")[0], result.is_doubtful) == (anomaly, is_doubtful)
