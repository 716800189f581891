"""The history of an agent counts what each fault did to its messages, and leaves out the other faults."""

import re

import pytest

from engine.runtime.events import KIND, SOURCE, TARGET, Kind
from engine.runtime.observers.fault_kinds import AGENT_KINDS
from engine.runtime.trace.ring import CAPACITY
from engine.tools.explanation.histories.agent_history import history_of_agent
from engine.tools.explanation.histories.history_steps import describe_trace_start
from scenarios.catalog import FEATURED
from tests.support.guilty_faults import demo_with, history_of
from tests.support.histories import assert_in_order, run_with_random_faults, texts

pytestmark = pytest.mark.integration


def history_in_demo(name, agent, seconds, *script):
    sim = history_of(name, 5, script, seconds).sim
    return history_of_agent(sim, sim.ids[agent])


def test_a_lagging_replica_has_its_losses_and_no_other_fault():
    script = "at 1s duplicate 30% r1 > r2", "at 1s loss 100% r0 > r3"
    assert texts(history_in_demo("pbft", "r3", 4, *script)) == [
        "Loss on the link from r0 to r3, since t=1s. 48 of 48 messages from r0 to r3 were lost: "
        "PRE-PREPARE (21), COMMIT (19), missed batch (7), CHECKPOINT (1)."
    ]
    assert_in_order(history_in_demo("pbft", "r2", 4, *script), "7 of 25 messages from r1 to r2 were duplicated")
    assert history_in_demo("pbft", "c-1", 4, *script) is None


@pytest.mark.parametrize("name", FEATURED)
def test_no_agent_has_a_history_without_a_fault(name):
    sim = history_of(name, 5, [], 60).sim
    assert [agent for agent in sim.present() if history_of_agent(sim, agent)] == []


def test_the_total_includes_the_peers_that_lost_nothing():
    history = history_in_demo("gossip", "a-05", 20, "at 5s loss 40% * > a-05")
    lost, total = map(int, re.search(r"(\d+) of (\d+) messages to a-05", texts(history)[0]).groups())
    assert 0.2 < lost / total < 0.6


@pytest.mark.parametrize(
    ("command", "scope"),
    [
        ("partition a-0[1-6] | *", " across the partition"),
        ("loss 100% a-0[2-7] - a-01", " on these links"),
        ("loss 100%", ""),
    ],
)
def test_a_count_that_names_no_peers_says_which_messages_it_covers(command, scope):
    text = texts(history_in_demo("gossip", "a-01", 40, f"at 5s {command}"))[0]
    assert f"messages to a-01{scope} were lost" in text and f"messages from a-01{scope} were lost" in text


@pytest.mark.parametrize(
    ("script", "words"),
    [
        (["at 1s crash r3"], "r3 has been down since t=1s. "),
        (["at 1s freeze r3", "at 2s thaw r3"], "r3 was frozen from t=1s to t=2s. "),
        (["at 1s slow r3 10x"], "r3 has been 10× slower since t=1s. "),
        (["at 1s byzantine r3 forger"], "r3 has been Byzantine since t=1s (forger: "),
        (["at 1s skew r3 +1s"], "The clock of r3 has been skewed since t=1s."),
    ],
)
def test_an_agent_has_its_own_faults(script, words):
    assert texts(history_in_demo("pbft", "r3", 3, *script))[0].startswith(words)


def test_a_thawed_worker_has_the_verdict_on_it_and_no_timers():
    history = history_in_demo("scaling", "w-2", 25, "at 10.2s freeze w-2", "at 20s thaw w-2")
    assert texts(history)[0].endswith("1 of 1 message from coordinator to w-2 was held: assigned task (1).")
    assert_in_order(history, "was frozen", "declares w-2 dead")


def test_the_history_says_from_when_it_counts_only_if_the_fault_is_older_than_the_trace():
    assert history_in_demo("pbft", "r3", 10, "at 1s crash r3").remarks == []
    assert "counted from t=" in history_in_demo("pbft", "r3", 60, "at 1s crash r3").remarks[0]


def test_a_history_stays_when_the_trace_has_lost_the_messages_of_its_fault():
    script = "at 1s loss 100% r0 > r3", "at 3s loss 0% r0 > r3", "at 4s crash r0", "at 7s restart r0"
    sim = history_of("pbft", 15143, script, 50).sim
    replica, client = (history_of_agent(sim, sim.ids[name]) for name in ("r3", "c-1"))
    assert replica.remarks == ["Messages are counted from t=9.44s, where the trace begins."]
    assert texts(replica)[0] == (
        "Loss on the link from r0 to r3, from t=1s to t=3s. "
        "The trace no longer shows whether it affected the messages of r3."
    )
    assert [text.partition(",")[0] for text in texts(client)] == ["The crash of r0"]


@pytest.mark.parametrize("fault", ["crash r3", "partition r3 | *", "loss 50% r0 - r3", "freeze r3", "slow r3 20x"])
def test_no_fault_leaves_a_history_as_the_trace_drops_its_events(fault):
    sim = demo_with("pbft", 5, [f"at 0.2s {fault}", "at 1s heal", "at 1s loss 0%", "at 1s slow r3 1x"])
    sim.run(events=CAPACITY)
    touched = {agent: history.steps[0].event for agent in sim.present() if (history := history_of_agent(sim, agent))}
    assert len(touched) > 1
    for _ in range(3):
        sim.run(events=150)
        for agent, start in touched.items():
            history = history_of_agent(sim, agent)
            assert (history.steps[0].event, history.remarks) == (start, [describe_trace_start(sim)])


def test_a_message_that_a_byzantine_mode_takes_is_not_lost(monkeypatch):
    monkeypatch.setattr("scenarios.membership.checks.faults.QUEUED", None)  # as a user's mode would return
    sim = history_of("membership", 15170, ["at 4s byzantine m4 overloaded"], 30).sim
    own, peer = (texts(history_of_agent(sim, sim.ids[name]))[0] for name in ("m4", "m1"))
    assert "69 of 75 messages to m4 were intercepted by the Byzantine mode: ack (30)" in own
    assert "from m1 to m4 were intercepted" in peer and "lost" not in own + peer


def check_run(name, seed):
    """Check the history of each agent in a run with random faults, and return the number of lost messages."""
    sim, losses = run_with_random_faults(name, seed), 0
    faulty = {span.agent for span in sim.fault_log.spans.between(0, sim.now, *AGENT_KINDS)}
    left = sim.lifecycle.left
    for agent in sim.present():
        history = history_of_agent(sim, agent)
        counts = re.findall(
            r"([\d,]+) of ([\d,]+) messages? .*?(?:was|were) (\w+)", " ".join(texts(history)) if history else ""
        )
        counts = [(int(part.replace(",", "")), int(total.replace(",", "")), fate) for part, total, fate in counts]
        own = [one for one in sim.trace.ring if agent in (one[SOURCE], one[TARGET]) and one[SOURCE] != one[TARGET]]
        lost = [one for one in own if one[KIND] in (Kind.LOST, Kind.CUT, Kind.DROPPED)]
        counted = sum([part for part, _, fate in counts if fate in ("lost", "intercepted")])
        # A worker that the pool has removed loses messages without a fault.
        assert len([one for one in lost if one[TARGET] not in left]) <= counted <= len(lost), (agent, history)
        assert all(part <= total <= len(own) for part, total, _ in counts)
        assert history is not None or agent not in faulty
        losses += counted
    return losses


@pytest.mark.parametrize("name", FEATURED)
def test_counts_agree_with_the_trace(name):
    for seed in (1, 2):
        check_run(name, seed)


@pytest.mark.slow
@pytest.mark.parametrize("name", FEATURED)
def test_counts_agree_with_the_trace_for_many_seeds(name):
    assert sum([check_run(name, seed) for seed in range(3, 43)]) > 0
