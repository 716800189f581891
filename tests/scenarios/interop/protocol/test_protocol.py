"""Discovery, delegation, tool calls and their retries."""

import pytest

from engine.base.errors import CommandError
from scenarios.interop.protocol import proofs
from scenarios.interop.protocol.client import WINDOW
from scenarios.launch import launch
from tests.scenarios.interop.support import IDLE, notes_of, run, traffic
from tests.support.invariants import violated

COUNTS = ("tasks", "completed", "tool_calls", "tool_executions")


def counts(sim, names=COUNTS):
    metrics = sim.metrics()
    return tuple(metrics[name] for name in names)


@pytest.mark.parametrize(
    ("params", "expected"),
    [
        ({}, (12, 12, 16, 16)),
        ({"deduplicate": False, "discovery": "anp", "mcp": "2025-11-25"}, (12, 12, 16, 16)),
        ({"agents": 1, "tasks": 4, "calls": 5, "discovery": "a2a", "mcp": "2026-07-28"}, (4, 4, 10, 10)),
        ({"tasks": 3, "latency": 0, "rate": 0.001}, (3, 3, 4, 4)),
        ({"tasks": 3, "latency": 30, "work": 600}, (3, 3, 4, 4)),
    ],
)
def test_without_faults_every_call_runs_once(params, expected):
    sim = run(**params)
    assert counts(sim) == expected
    assert sim.over == "the client has the result of every task"


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_under_loss_tools_run_twice_only_without_deduplication(seed):
    safe = run(seed=seed, loss=0.3)
    assert counts(safe, (*COUNTS, "a2a_tasks")) == (12, 12, 16, 16, 12)
    tasks, completed, calls, executions = counts(run(seed=seed, loss=0.3, deduplicate=False))
    assert tasks == completed == 12
    assert executions > calls >= 16


@pytest.mark.parametrize(("deduplicate", "expected"), [(True, 1), (False, 2)])
def test_a_duplicated_message_creates_a_second_task_only_without_deduplication(deduplicate, expected):
    sim = run("at 1s duplicate 100%\nat 1s submit pay-invoice\nat 1.001s duplicate 0%", deduplicate=deduplicate, **IDLE)
    assert counts(sim, ("completed", "a2a_tasks", "tool_executions")) == (1, expected, expected)


def test_acp_repeats_a_run_even_with_deduplication():
    sim = run("at 1s submit translate\nat 1.2s partition legacy | *\nat 1.9s heal", **IDLE)
    assert counts(sim, ("completed", "a2a_tasks", "acp_runs")) == (1, 1, 2)


def test_a_lost_artifact_is_fetched_with_get_task():
    sim = run("at 0s byzantine agent-3 drops-artifacts\nat 1s submit pay-invoice", **IDLE)
    assert len(notes_of(sim, "polled")) == 1
    assert notes_of(sim, "completed")[0].result.startswith("receipt ")


def test_an_order_is_sent_again_if_its_task_is_not_found():
    sim = run("at 0s byzantine agent-3 drops-artifacts\nat 1s submit pay-invoice", until=1.9, deduplicate=False, **IDLE)
    sim.agents[sim.ids["agent-3"]].store.finished.clear()
    sim.run(until=10)
    assert counts(sim, ("completed", "a2a_tasks")) == (1, 2)


@pytest.mark.parametrize(("version", "lost"), [("2025-11-25", 1), ("2026-07-28", 0)])
def test_only_the_older_mcp_loses_a_session_when_the_server_restarts(version, lost):
    sim = run("at 1s crash tools\nat 1.1s restart tools\nat 2s submit pay-invoice", mcp=version, **IDLE)
    assert len(notes_of(sim, "session-lost")) == lost
    assert counts(sim) == (1, 1, 1, 1)


@pytest.mark.parametrize("agent", ["client", "agent-1", "agent-2", "adapter", "legacy", "tools"])
def test_all_tasks_complete_once_despite_a_crash(agent):
    sim = run(f"at 0.8s crash {agent}\nat 3s restart {agent}", rate=10)
    assert counts(sim) == (12, 12, 16, 16)
    assert not violated(sim)


def test_new_tasks_avoid_an_unreachable_agent():
    sim = run("at 1s crash agent-1", until=30, tasks=30)
    assert counts(sim)[:2] == (30, 29)


def test_an_agent_that_joins_takes_over_from_one_that_has_left():
    sim = run("at 1s submit pay-invoice\nat 1s leave agent-3\nat 3s join 1", **IDLE)
    assert [sim.names[note.agent] for note in notes_of(sim, "completed")] == ["agent-4"]


def test_an_agent_gets_at_most_a_window_of_orders():
    sim = run(f"at 1s submit pay-invoice {WINDOW + 5}", until=1.1, **IDLE)
    assert len(notes_of(sim, "delegated")) == WINDOW
    sim.finish()
    assert counts(sim) == (WINDOW + 5,) * 4


def test_a_late_command_still_runs():
    assert counts(run("at 50s submit book-flight 2", **IDLE)) == (2, 2, 2, 2)
    assert run(**IDLE).over == "all agents are discovered"


def test_an_altered_description_is_used_only_after_the_attack_ends():
    sim = run("at 0s byzantine agent-1 tampered\nat 5s byzantine agent-1 honest", agents=1, tasks=1, discovery="anp")
    assert sim.metrics()["invalid_signatures"] == 5
    assert sim.seconds > 5
    assert counts(sim)[:2] == (1, 1)


def test_a_description_needs_the_key_of_its_own_did():
    messages = {type(message).__name__: message for _, _, message in traffic(run(**IDLE))}
    description, document = messages["AgentDescription"], messages["DidDocument"]
    assert proofs.is_authentic(description, document)
    assert not proofs.is_authentic(proofs.signed(description, bytes(32)), document)
    assert not proofs.is_authentic(description, document.but(id="did:wba:other.example"))
    assert not proofs.is_authentic(description, document.but(assertion_method=()))


def test_multibase_keeps_leading_zeros_and_rejects_other_text():
    for data in (b"", b"\0\0\x01", bytes(range(64))):
        assert proofs.from_multibase(proofs.to_multibase(data)) == data
    assert proofs.from_multibase("z1O1") == proofs.from_multibase("uAQ") == b""


@pytest.mark.parametrize(
    ("before", "command", "error"),
    [
        ("", "submit pay-invoice", "no agent has the skill 'pay-invoice'; use one of book-flight, translate"),
        ("", "submit translate 0", "give a number from 1"),
        ("at 0s crash client", "rediscover", "client is down; restart it first"),
        ("at 0s leave client", "submit translate", "has left"),
    ],
)
def test_a_command_that_cannot_run_says_why(before, command, error):
    sim = run(before, until=1, agents=2)
    with pytest.raises(CommandError, match=error):
        sim.apply(command)


def test_a_timeout_below_the_longest_call_gives_a_warning():
    [warning] = launch("interop", {"timeout": 0.3}, 1).warnings
    assert warning.endswith("try timeout=1")
