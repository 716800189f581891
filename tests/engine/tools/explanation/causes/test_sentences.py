"""Each number and each name in a sentence about a cause stands in the right place. All numbers of a case differ."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.runtime.events import Kind
from engine.tools.explanation.causes.recorded_messages import MissingMessage
from engine.tools.explanation.causes.sentences import (
    HarmEvidence,
    Quantity,
    RepairEvidence,
    describe_causes,
    describe_causes_of_harms,
    describe_harm_evidence,
    describe_repair_evidence,
)
from engine.tools.explanation.causes.suspects import faults_before
from swarmscope import Agent, Message, Role, Scenario, simulate

ANSWERED = Quantity("", "request", "answered up to t=8s")
PAUSE = Quantity("the longest pause is about", "", "")


class Renewal(Message):
    pass


class Idle(Scenario):
    """Four agents do nothing."""

    name, title = "idle", "Idle"
    roles = (Role("p{}", Agent, 4),)


def faults_of(script):
    sim = simulate(Idle, seed=1, script=script.replace("; ", "\n"), until=10)
    return sim, faults_before(sim, sim.events + 1)


@pytest.mark.parametrize(
    ("script", "cause"),
    [
        ("at 3s crash p1,p2", "the crash of p1, p2, since t=3s"),
        ("at 3s crash p1; at 5s restart p1", "the crash of p1, from t=3s to t=5s"),
        ("at 3s crash p1,p2; at 5s restart p1; at 6s restart p2", "the crash of p1, p2, from t=3s to t=6s"),
        ("at 3s leave p1", "the departure of p1, at t=3s"),
        ("at 3s partition p1 > p2", "the one-way partition from p1 to p2, since t=3s"),
        ("at 3s loss 20% p2 > p1", "20% loss on the link from p2 to p1, since t=3s"),
        ("at 3s loss 100% p1 - p2", "loss on the link between p1 and p2, since t=3s"),
        ("at 3s latency 2s p1 - *", "latency 2s on 6 links of p1, since t=3s"),
        ("at 3s latency 2s", "latency 2s on all links, since t=3s"),
        ("at 3s hold Renewal; at 5s unhold", "the command “hold Renewal”, from t=3s to t=5s"),
        ("at 3s crash p1; at 4s freeze p2", "the crash of p1, since t=3s; the freeze of p2, since t=4s"),
    ],
)
def test_a_cause_is_named_with_its_agents_and_its_period(script, cause):
    assert describe_causes(*faults_of(script)) == f"Cause: {cause}."


@pytest.mark.parametrize(
    ("script", "repaired_at", "replay"),
    [
        ("at 3s loss 100% p1 > p2", 3, "without that fault"),
        ("at 3s loss 100% p1 > p2", 5, "that repairs the link at t=5s"),
        ("at 3s loss 100%", 5, "that repairs the links at t=5s"),
        ("at 3s partition p1 | *", 5, "that heals the partition at t=5s"),
    ],
)
def test_a_repair_precedes_the_end_of_its_replay(script, repaired_at, replay):
    sim, (fault,) = faults_of(script)
    answer = describe_repair_evidence(sim, RepairEvidence(fault, repaired_at * SECOND, until=7 * SECOND, message=None))
    assert answer.endswith(f", since t=3s. A replay {replay} does not have this event by t=7s.")


@pytest.mark.parametrize(
    ("fate", "sentence"),
    [
        ("dropped", "p1's Renewal did not reach p2"),
        ("unsent", "p1 sent no Renewal to p2 in that time"),
        ("queued", "p1's Renewal waited in the queue of p2, which was frozen"),
        ("held", "p1's Renewal to p2 was held"),
        ("intercepted", "The Byzantine mode of p2 intercepted p1's Renewal"),
        ("delayed", "p1's Renewal needed 600ms to reach p2"),
    ],
)
def test_a_missing_message_goes_from_its_sender_to_its_receiver(fate, sentence):
    sim, (fault,) = faults_of("at 3s crash p3")
    sent, sender, receiver = 4 * SECOND, sim.ids["p1"], sim.ids["p2"]
    event = (sent + 600 * MILLISECOND, 1, receiver, sender, Kind.DELIVER, Renewal(), 0, sent)
    evidence = RepairEvidence(fault, 3 * SECOND, 7 * SECOND, MissingMessage(event, fate))
    assert f"since t=3s. {sentence}. A replay" in describe_repair_evidence(sim, evidence)


@pytest.mark.parametrize(
    ("quantity", "size_in_run", "size_without", "has_other_faults", "sentence"),
    [
        (ANSWERED, -12, -40, False, "Without it: 40 requests answered up to t=8s, instead of 12."),
        (ANSWERED, 0, -1, True, "Without it, but with the other faults: 1 request answered up to t=8s, instead of 0."),
        (PAUSE, 5 * SECOND, 240 * MILLISECOND, False, "Without it, the longest pause is about 0.24 s."),
        (Quantity("the fork has", "block", ""), 9, 2, False, "Without it, the fork has 2 blocks, instead of 9."),
    ],
)
def test_the_size_without_the_fault_precedes_that_in_the_run(
    quantity, size_in_run, size_without, has_other_faults, sentence
):
    sim, faults = faults_of("at 3s crash p1")
    evidence = HarmEvidence(faults, quantity, size_in_run, size_without, has_other_faults, "the harm")
    assert describe_harm_evidence(sim, evidence) == f"Cause: the crash of p1, since t=3s. {sentence}"


@pytest.mark.parametrize(
    ("size_without", "sentence"),
    [
        (2, "Cause of the backlog: the crash of p1, since t=3s."),
        (
            19,
            "Cause of a part of the backlog: the crash of p1, since t=3s. Without it: 19 tasks queued, instead of 26.",
        ),
    ],
)
def test_a_fault_that_causes_less_than_half_of_a_count_is_the_cause_of_a_part(size_without, sentence):
    sim, faults = faults_of("at 3s crash p1")
    queued = Quantity(noun="task", after="queued")
    evidence = HarmEvidence(faults, queued, 26, size_without, has_other_faults=False, effect="the backlog")
    assert describe_causes_of_harms(sim, [evidence]) == [sentence]


def test_the_causes_of_one_harm_share_a_sentence():
    sim, faults = faults_of("at 3s crash p1\nat 4s crash p2")
    found = [HarmEvidence([fault], Quantity(), 9, 1, has_other_faults=True, effect="the outage") for fault in faults]
    assert describe_causes_of_harms(sim, found) == [
        "Causes of the outage: the crash of p1, since t=3s; the crash of p2, since t=4s."
    ]
