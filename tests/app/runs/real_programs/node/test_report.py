"""The report says when the rate was missed, and what limited it."""

from app.runs.real_programs.node.report import result_warnings
from tests.scenarios.real_programs.node.support import run_with


def echo_test(rate):
    """Run a test of two seconds whose node answers every 20 ms."""
    return run_with("echo", lambda node, body: {"echo": body["echo"]}, nodes=1, clients=1, time_limit=2, rate=rate)


def test_a_missed_rate_names_the_limit():
    sim = echo_test(rate=1000)
    [idle], [busy] = result_warnings(sim, busy_s=0.2), result_warnings(sim, busy_s=1.8)
    assert "of about 2,000 requests. The program was the limit: 1 client waited 20ms" in idle
    assert "of about 2,000 requests. Swarmscope was the limit: it was busy for 90%" in busy


def test_a_rate_that_was_reached_gives_a_warning_only_under_overload():
    sim = echo_test(rate=10)
    assert list(result_warnings(sim, busy_s=1.5)) == []
    [warning] = result_warnings(sim, busy_s=1.9)
    assert warning.startswith("Swarmscope was busy for 95% of the time")
