"""Each affected message is attributed to the command that affected it."""

from collections import Counter

import pytest

from engine.base.duration import NEVER
from engine.runtime.events import IN_FLIGHT, KIND, NUMBER, SENT, TIME
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_event, describe_fault
from engine.tools.explanation.violations.symptom import Symptom
from scenarios.launch import launch
from scenarios.registry import find


def logged(script, until=2.0, **params):
    sim = launch(find("raft"), {"latency_model": "constant", **params}, 1, script.replace("; ", "\n"))
    log = RunLog(sim, Symptom("", "", NEVER, NEVER))
    sim.run(until=until)
    log.read_trace()
    return log


def affected_by(log, command):
    faults = log.faults
    return [index for index, (_, fault) in faults.disturbances.items() if str(faults.commands.get(fault)) == command]


@pytest.mark.parametrize(
    ("fault", "repair", "verbs"),
    [
        ("partition s1 | *", "heal", {"dropped"}),
        ("loss 50%", "loss 0%", {"dropped"}),
        ("latency 80ms", "latency default", {"delayed"}),
        ("reorder 100%", "reorder 0%", {"delayed"}),
        ("duplicate 100%", "duplicate 0%", {"duplicated"}),
        ("crash s1", "restart s1", {"dropped"}),
        ("freeze s1", "thaw s1", {"queued", "delayed"}),
        ("slow s1 4x", "slow s1 1x", {"delayed"}),
    ],
)
def test_a_fault_affects_only_the_messages_of_its_period(fault, repair, verbs):
    log = logged(f"at 0.5s {fault}; at 1s {repair}")
    assert [describe_fault(log, index) for index in log.faults.commands] == [f"Fault: {fault}, until 1.000s"]
    assert affected_by(log, fault) == list(log.faults.disturbances)
    assert all(log[index][TIME] >= 500_000 and log[index][SENT] <= 1_000_000 for index in log.faults.disturbances)
    counts = Counter(verb for verb, _ in log.faults.disturbances.values())
    assert set(counts) == verbs
    assert (counts["dropped"], counts["duplicated"]) == (log.sim.network.dropped, log.sim.network.duplicated)


@pytest.mark.parametrize("command", ["partition {} > *", "loss 100% {} > *"])
def test_overlapping_faults_are_told_apart(command):
    log = logged(f"at 0.5s {command.format('s1')}; at 0.7s {command.format('s2')}")
    for name, time in (("s1", "0.500s"), ("s2", "0.700s")):
        sentences = [describe_event(log, index) for index in affected_by(log, command.format(name))]
        assert sentences
        assert all(text.startswith(f"{name}'s ") and text.endswith(f" at {time}") for text in sentences)


def test_loss_from_a_parameter_is_not_attributed_to_a_command():
    log = logged("at 0.5s loss 90%; at 1s loss 20%", loss=0.2)
    outside = [index for index in log.faults.disturbances if not 500_000 <= log[index][SENT] < 1_000_000]
    assert outside
    assert all(describe_event(log, index).endswith("dropped by message loss") for index in outside)


@pytest.mark.parametrize(("command", "verb"), [("drop", "dropped"), ("duplicate", "duplicated")])
def test_a_command_for_one_message_affects_only_that_message(command, verb):
    log = logged("", until=0.5)
    sim = log.sim
    while not (in_flight := [event for event in sim.calendar if event[KIND] in IN_FLIGHT]):
        sim.step()
    sim.apply(f"{command} m{in_flight[0][NUMBER]}")
    fault = sim.events
    sim.run(until=1)
    log.read_trace()
    assert list(log.faults.disturbances.values()) == [(verb, fault)]


@pytest.mark.parametrize(
    ("script", "endings"),
    [
        (
            "at 0.5s deliver append-entries * > s2 in 200ms",
            ["after 200ms, behind 2 newer ones, delayed by the deliver fault"],
        ),
        ("at 0.5s duplicate append-entries * > s2; then deliver append-entries * > s2 in 200ms", ["a second time"]),
    ],
)
def test_a_command_that_names_a_message_is_attributed_to_it_and_keeps_that_name(script, endings):
    log = logged(script)
    sentences = [describe_event(log, index) for index in log.faults.disturbances]
    assert len(sentences) == len(endings) and all(map(str.endswith, sentences, endings, strict=False))
    assert all(" append-entries " in describe_fault(log, fault) for fault in log.faults.commands)
