"""The fates of messages as data, and their sentences."""

import pytest

from engine.base.duration import SECOND
from engine.tools.explanation.causes.suspects import faults_before
from engine.tools.explanation.reasons.answers import AnswerWriter
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_fates, describe_own_fault
from engine.tools.explanation.reasons.fates import MessageOutcome
from engine.tools.explanation.reasons.fault_effects import count_affected_messages
from engine.tools.explanation.reasons.statements import by_rule
from swarmscope import Agent, Message, Misbehaviour, Role, Scenario, simulate


class Beat(Message):
    number: int


class Deaf(Misbehaviour):
    """reads nothing"""

    def incoming(self, agent, sender, message):
        return None


class Peer(Agent):
    """Each peer but the first sends it a beat at every full second."""

    def on_start(self):
        if self.id:
            self.ctx.set_timer("beat", SECOND)

    def on_timer(self, name):
        self.ctx.send(0, Beat(self.ctx.true_time // SECOND))
        self.ctx.set_timer("beat", SECOND)

    def on_beat(self, sender, message):
        pass


class Beats(Scenario):
    """Peers send beats."""

    name, title = "beats", "Beats"
    roles = (Role("p{}", Peer, 3),)
    misbehaviours = (Deaf(),)


def evidence_after(script, *, is_past=False):
    return RunEvidence(simulate(Beats, seed=1, script=script.replace("; ", "\n"), until=4.5), is_past)


@pytest.mark.parametrize(
    ("script", "sentence"),
    [
        ("", ""),
        ("at 0.5s partition p1 | *", "All 3 Beat messages from p2 to p1 since t=2s were lost in the partition."),
        ("at 2.5s loss 100% p2 > p1", "2 of 3 Beat messages from p2 to p1 since t=2s were lost."),
        ("at 2.5s loss 100%; at 3.5s partition p1 | *", "2 of 3 Beat messages from p2 to p1 since t=2s were lost."),
        ("at 0.5s crash p1", "All 3 Beat messages from p2 to p1 since t=2s were lost because p1 was down."),
        ("at 0.5s freeze p1", "All 3 Beat messages from p2 to p1 since t=2s are still waiting for p1 to thaw."),
        ("at 0.5s latency 1.2s", "All 3 Beat messages from p2 to p1 since t=2s had a delay of 1.2s."),
        (
            "at 0.5s byzantine p1 deaf",
            "All 3 Beat messages from p2 to p1 since t=2s were intercepted by the Byzantine mode of p1.",
        ),
        ("at 0.5s hold beat", "All 3 Beat messages from p2 to p1 since t=2s are still held."),
        ("at 2.5s crash p2", "p2 has been down since t=2.5s."),
        ("at 2.5s leave p2", "p2 left at t=2.5s."),
        ("at 0.5s slow p2 20x", "p2 has been 20× slower since t=0.5s, and has sent no Beat to p1 since t=2s."),
    ],
)
def test_the_sentence_says_what_became_of_the_messages(script, sentence):
    evidence = evidence_after(script)
    assert describe_fates(evidence, evidence.fates(Beat, since=2 * SECOND, senders=[1], to=0)) == sentence


def test_the_sentence_names_no_receiver_that_got_all_its_messages():
    class Broadcaster(Peer):
        def on_timer(self, name):
            self.ctx.broadcast(Beat(1))

    class Broadcasts(Beats):
        roles = (Role("p{}", Broadcaster, 3),)

    evidence = RunEvidence(simulate(Broadcasts, seed=1, script="at 0.5s crash p3", until=2))
    sentence = describe_fates(evidence, evidence.fates(Beat, since=0, senders=[1]))
    assert sentence == "The Beat from p2 to p3 was lost because p3 was down."


def test_a_sender_that_is_back_has_the_start_and_the_end_of_its_fault():
    evidence = evidence_after("at 1.5s crash p2; at 3.7s restart p2")
    sentence = describe_fates(evidence, evidence.fates(Beat, since=2 * SECOND, senders=[1], to=0))
    assert "p2 was down from t=1.5s to t=3.7s" in sentence


@pytest.mark.parametrize(
    ("script", "sentence"),
    [
        ("at 1.5s freeze p1; at 3.5s crash p3; at 4.3s thaw p1", "Because of the freeze of p1, 5 messages were held."),
        ("at 3.5s latency 5s", "Because of latency 5s on all links, 2 messages have been delayed."),
        ("at 0.5s partition p2 | p3", "So far, no message has been lost because of the partition {p2} | {p3}."),
    ],
)
def test_a_fault_has_one_count_of_its_messages(script, sentence):
    evidence = evidence_after(script)
    fault = faults_before(evidence.sim, evidence.sim.events)[0]
    assert list(count_affected_messages(evidence, fault)) == [sentence]


def test_an_answer_states_a_rule_once():
    sim = evidence_after("").sim
    points = [by_rule("Peers beat.", "p2 did."), by_rule("Peers beat.", "p3 did."), by_rule("Peers beat.")]
    answer = AnswerWriter(sim, None, None).answer([lambda _: points])
    assert [(point.rule, point.facts) for point in answer.points] == [("Peers beat.", "p2 did."), ("", "p3 did.")]


def test_the_fates_are_data():
    evidence = evidence_after("at 2.5s partition p2 | *; at 1.5s crash p3")
    fates = evidence.fates(Beat, since=2 * SECOND, senders=[1, 2], to=0)
    assert [(one.message.number, one.outcome) for one in fates.messages] == [
        (2, MessageOutcome.ARRIVED),
        (3, MessageOutcome.CUT),
        (4, MessageOutcome.CUT),
    ]
    assert fates.silent == [2]


def test_stopped_senders_share_a_sentence_that_names_their_fault():
    evidence = evidence_after("at 0.5s crash p2,p3", is_past=True)
    sentence = describe_fates(evidence, evidence.fates(Beat, since=SECOND, senders=[1, 2], to=0))
    assert sentence == "p2 and p3 had been down since t=0.5s."
    assert evidence.named_faults == {span.start.event for span in evidence.sim.fault_log.spans.active()}


def test_a_description_replaces_the_time_and_no_sender_selects_nothing():
    evidence = evidence_after("at 0.5s partition p1 | *")
    third = evidence.fates(Beat, since=SECOND, senders=[1], where=lambda beat: beat.number == 3, about="number 3")
    assert describe_fates(evidence, third) == "The Beat from p2 to p1 number 3 was lost in the partition."
    assert describe_fates(evidence, evidence.fates(Beat, since=0, senders=[])) == ""


def test_an_answer_knows_the_faults_that_the_points_which_it_keeps_have_named():
    sim = evidence_after("at 0.5s crash p2; at 1s crash p3").sim
    first, second = sim.fault_log.spans.active()

    def reason(evidence):
        yield "A fact."
        yield f"{describe_own_fault(evidence, [1], first)}."
        yield f"{describe_own_fault(evidence, [2], second)}."

    answer = AnswerWriter(sim, None, None).answer([reason, lambda _: ["Another part."]])
    assert len(answer.points) == 3 and answer.faults == {first.start.event}
