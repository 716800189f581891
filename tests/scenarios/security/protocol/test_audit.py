"""The audit of the logs, and the compliance report."""

import json
import pickle

import pytest

from scenarios.security.queries.evidence import MAX_REPORTED, evidence_of
from tests.scenarios.security import planted
from tests.scenarios.security.support import UNDEFENDED, run
from tests.support.cli import command_output
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault


def breaches(sim):
    return {control["rule"]: control["breaches"] for control in sim.result_tables()["controls"] if control["breaches"]}


@pytest.mark.parametrize("command", ["tamper w-1", "tamper w-1 0"])
def test_the_auditor_detects_a_rewritten_entry_once(command):
    sim = run(f"at 10s {command}")
    assert (sim.metrics()["audit_gaps"], sim.metrics()["audit_alarms"]) == (1, 1)
    assert breaches(sim) == {"audit": 1}
    assert not violated(sim)


def test_an_entry_that_is_rewritten_before_its_first_audit_is_a_gap_without_an_alarm():
    sim = run("at 0s task c-1 read 1\nat 0.9s tamper w-1 0", rate=0)
    assert (sim.metrics()["audit_gaps"], sim.metrics()["audit_alarms"]) == (1, 0)


def test_a_worker_that_keeps_rewriting_its_log_is_caught_each_time():
    metrics = run("at 0s byzantine w-1 rewrite-log").metrics()
    assert metrics["audit_alarms"] == metrics["audit_gaps"] > 2


def test_a_lost_log_violates_both_audit_invariants():
    script = "at 10s crash w-1\nat 11s restart w-1"
    sim = run(script, scenario=with_fault(Planted("security", planted.ForgetsLog)))
    assert set(violated(sim)) == {"decisions-logged", "no-false-alarm", "state-is-durable"}
    assert not violated(run(script))


def test_the_liveness_invariants_are_pending_during_a_partition():
    sim = run("at 0s partition auditor,w-2 | *", until=30, clients=8)
    assert set(violated(sim)) == {"work-completes", "logs-audited"}


def test_the_report_says_who_accessed_what_and_by_which_right():
    sim = run("at 1s task c-1 read 3\nat 2s task c-1 write 3", rate=0)
    [access] = sim.result_tables()["accesses"]
    assert 1 < access.pop("time") < 2
    right = "token of c-1, role = nurse"
    assert access == {"who": "c-1", "what": "read r3", "where": "w-1", "right": right, "log_entry": 0}
    assert not breaches(sim)


@pytest.mark.parametrize(
    ("script", "params", "expected"),
    [
        ("", {"encryption": False}, {"encryption": 1}),
        ("", {"access_control": False}, {"access": 1}),
        ("at 0s attack replay", {"replay_protection": False}, {"access": 1}),
        ("at 0s attack eavesdrop", UNDEFENDED, {"access": 1, "encryption": 2}),
        ("at 0s byzantine w-1 keep-data", {}, {"retention": 1}),
        ("at 0s byzantine w-1 keep-data\nat 15s byzantine w-1 honest", {}, {"retention": 1}),
        ("at 5s crash w-1\nat 15s restart w-1", {}, {"retention": 1}),
        ("at 5s crash w-1\nat 6s restart w-1", {}, {}),
        ("at 3s skew w-1 +60s", {}, {}),
        ("at 3s skew w-1 +60s\nat 3s byzantine w-1 keep-data", {"retention": 30}, {}),
        ("at 0s skew w-1 -20%", {}, {"retention": 1}),  # a slow clock really does delete the data late
        ("at 3s skew w-1 -60s\nat 3s byzantine w-1 keep-data", {}, {"retention": 1}),
    ],
)
def test_the_report_lists_each_breach(script, params, expected):
    sim = run(f"{script}\nat 1s task c-2 write 1", until=20, rate=0, **params)
    assert breaches(sim) == expected
    assert len(sim.result_tables()["breaches"]) == sim.metrics()["breaches"] == sum(expected.values())


def test_the_report_is_printed_as_text_and_as_json(capsys):
    command = "run", "security", "-p", "encryption=no"
    text, data = command_output(capsys, *command), json.loads(command_output(capsys, *command, "--json"))
    assert "certifies nothing" in data["compliance"][0]["notice"]
    assert len(data["accesses"]) == len(data["breaches"]) == 24
    words = " ".join(text.split())
    assert words.count("token of c-") == words.count("in plaintext") == 24
    assert data["compliance"][0]["notice"] in words
    assert all(control["hipaa"] in words and control["soc2"] in words for control in data["controls"])


@pytest.mark.slow
def test_a_long_run_has_bounded_state_and_counts_what_the_report_omits():
    sim = run(until=1000, tasks=0, attack="replay")
    sizes = []
    for until in (1000, 2000):
        sim.run(until=until)
        sizes.append(len(pickle.dumps([evidence_of(sim), *[agent.state() for agent in sim.agents]])))
    assert sizes[1] < 1.1 * sizes[0]
    [summary] = sim.result_tables()["compliance"]
    assert summary["accesses_omitted"] == summary["accesses"] - MAX_REPORTED > 0
    assert sim.metrics()["audit_alarms"] == sim.metrics()["forged_accepted"] == 0
