"""The reasons that `w` and `W` give in gossip runs agree with the notes and the agents' state.

The words in an expected text only label its names and numbers. `reasons.txt` has the wording.
"""

import pytest

from engine.base.duration import SECOND, format_moment
from engine.judge.harms import Measure
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from scenarios.gossip.checks.faults import is_false
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.trust import CONFLICT_RULE
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.membership import reply_rate_of
from scenarios.gossip.protocol.messages import Answer
from scenarios.gossip.queries import observed
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row, past_harm
from tests.support.stop_facts import names_in, numbers_in, values_in

pytestmark = pytest.mark.integration

PARTITION = "at 2s partition a-01,a-02 | *"


def run_of(*script, **params):
    """Return the start of a run with six agents, in which a-01 publishes f1."""
    return history_of("gossip", 1, list(script), 0, {"agents": 6, "update_interval": 0, **params})


def receipts_of(sim, version):
    """Return the notes of the agents that have stored this `version` of f1. The first is its publisher's."""
    return [note for note in notes_of(sim, notes.Heard) if (note.data.key, note.data.version) == ("f1", version)]


def count_holders(sim, key, version):
    return sum(key in agent.facts and agent.facts[key].version == version for agent in sim.agents)


def sender_of(sim, note):
    return sim.names[sim.trace.raw_event(note.index)[SOURCE]]


# Spreading


def test_a_susceptible_agent_has_the_peers_that_it_has_asked_in_vain():
    def replies(sim):
        return [event for event in sim.trace.ring if event[TARGET] == 1 and isinstance(event[MESSAGE], Answer)]

    moment = moment_when(run_of(agents=8, mode="pull"), replies)
    (reply,) = replies(moment.sim)
    assert not reply[MESSAGE].entries
    assert names_in(moment.agent("a-02").facts[1]) == [moment.sim.names[reply[SOURCE]]]


def test_a_new_version_has_its_publication_and_its_receipts():
    moment = moment_when(run_of(update_interval=4), lambda sim: len(receipts_of(sim, 3)) == 6)
    first, *_, last = receipts_of(moment.sim, 3)
    publisher, name = moment.sim.names[first.agent], moment.sim.names[last.agent]
    publication = f"{publisher}, version 3 of f1, {format_moment(first.time)}"
    receipt = f"from {sender_of(moment.sim, last)} {format_moment(last.time)}"
    assert values_in(moment.agent(publisher).facts[0]) == values_in(publication)
    assert_gives_in_a_row(moment.agent(name).text, f"{name}, version 3 of f1, {receipt}")
    assert_gives_in_a_row(moment.note(observed.Agreed).text, f"{publication}; last {name}, {receipt}")


def test_a_rumour_dies_out_when_its_last_spreader_stops():
    moment = moment_when(run_of(agents=16, protocol="rumour", mode="push", k=1), After(observed.Cold))
    first, *_, last = notes_of(moment.sim, notes.LostInterest)
    name, missed = moment.sim.names[first.agent], [agent.name for agent in moment.sim.agents if not agent.facts]
    assert_gives_in_a_row(moment.agent(name).facts[0], f"{name} stopped f1 {format_moment(first.time)}")
    answer = moment.note(observed.Cold)
    assert answer.rules[0] == exchanges.interest_rule(moment.sim)
    assert_gives_in_a_row(answer.facts[0], f"{format_moment(last.time)} f1")
    assert missed[0] in names_in(answer.facts[1])


def test_a_resurrection_has_the_deletion_and_the_sender():
    moment = moment_when(run_of("at 4s delete a-02 f1"), After(observed.Resurrected))
    (back,) = notes_of(moment.sim, observed.Resurrected)
    assert_gives_in_a_row(
        moment.note(observed.Resurrected).text,
        f"a-02 deleted t=4s; got f1 {format_moment(back.time)} from {sender_of(moment.sim, back)}",
    )
    assert 4 not in numbers_in(moment.agent("a-02").text, "s")


def test_a_clock_that_is_ahead_can_bring_a_deleted_update_back():
    script = ["at 5s delete a-01 f1", "at 5s skew a-03 +100s"]
    run = history_of(
        "gossip", 16372, script, 0, {"death_certificates": True, "certificate_ttl": 5, "update_interval": 0}
    )
    assert moment_when(run, commanded("skew")).status().points[0].startswith(exchanges.expiry_rule(run.sim))
    moment = moment_when(run, After(observed.Resurrected))
    assert {note.time for note in notes_of(moment.sim, notes.Discarded)} == {(5 + 5) * SECOND}
    assert names_in(moment.note(observed.Resurrected).text)[-1] == "a-03"


# Faults


def test_a_susceptible_agent_names_the_update_and_the_partition_that_has_delayed_it():
    run = history_of("gossip", 15802, ["at 4s partition a-01,a-02,a-03,a-04 | *", "at 15s heal"], 0)
    moment = moment_when(run, commanded("heal"))
    publisher = receipts_of(moment.sim, 3)[0].agent
    name = "a-07" if publisher < 4 else "a-03"
    count, partition = moment.agent(name).facts
    assert_gives_in_a_row(count, f"{count_holders(moment.sim, 'f1', 3)} of 16 have version 3 of f1, not {name}")
    assert_gives_in_a_row(partition, f"{name} cut off from {moment.sim.names[publisher]}, t=4s to t=15s")


@pytest.mark.parametrize("fault", [FaultKind.CRASH, FaultKind.FREEZE])
def test_a_partition_that_cuts_no_link_is_not_blamed_for_a_stopped_hub(fault):
    script = f"at 4s {fault} a-01", "at 4.5s partition a-05 | a-06", "at 5s rumour a-02 hello"
    answer = moment_when(run_of(*script, topology="star"), commanded("rumour")).agent("a-03")
    assert answer.faults == {fault}
    assert_gives_in_a_row(answer.text, "no path to a-03; a-01 since t=4s")


def test_after_a_heal_the_update_waits_for_the_next_exchanges():
    moment = moment_when(run_of(PARTITION, "at 2s rumour a-01 hello", "at 13s heal"), commanded("heal"))
    answer = moment.status()
    assert answer.rules[0] == exchanges.HEAL_RULE
    assert_gives_in_a_row(answer.facts[0], "t=2s to t=13s")
    assert "f2" in names_in(answer.facts[1])
    assert numbers_in(answer.facts[1])[-1] == 6 - count_holders(moment.sim, "f2", 1)


def test_loss_counts_only_the_messages_that_would_have_informed_the_agent():
    def lost_deliveries(sim):
        events = [event for event in sim.trace.ring if event[KIND] == Kind.LOST and event[TARGET] == 3]
        return [event for event in events if any(entry.key == "f2" for entry in event[MESSAGE].entries)]

    script = ["at 3s rumour a-01 again", "at 3s loss 100% * > a-04"]
    run = history_of("gossip", 2, script, 0, {"mode": "push", "update_interval": 0})
    lost = moment_when(run, lambda sim: len(lost_deliveries(sim)) == 3).agent("a-04").facts[1]
    assert numbers_in(lost)[0] == 3 and names_in(lost)[-2:] == ["a-04", "f2"]


def test_a_new_fault_has_its_rule_and_nothing_about_an_older_one():
    moment = moment_when(run_of(PARTITION, "at 9s loss 80% a-0* > *"), commanded("loss"))
    answer = moment.status()
    assert answer.rules[0] == exchanges.loss_rule(moment.sim) and FaultKind.PARTITION not in answer.faults


def test_a_past_partition_has_the_version_that_agents_skipped():
    sim = run_until(run_of(PARTITION, "at 13s heal", update_interval=4), lambda sim: len(receipts_of(sim, 4)) == 6)
    first, *others = receipts_of(sim, 2)
    assert_gives_in_a_row(
        " ".join(past_harm(sim, Measure.WORK, 2)),
        f"t=2s to t=13s; {sim.names[first.agent]}, version 2 of f1, t=4s; {format_moment(sim.now)}, {len(others)} of 5",
    )


def test_a_skipped_first_version_is_named_by_its_number():
    run = run_of("at 0s partition a-01,a-02 | *", "at 5s heal", update_interval=4)
    sim = run_until(run, lambda sim: len(receipts_of(sim, 2)) == 6)
    assert all("f1" in agent.facts for agent in sim.agents)
    point = past_harm(sim, Measure.WORK, 0)[1]
    assert_gives_in_a_row(point, "a-01, version 1 of f1, t=0s")
    assert_gives_in_a_row(point, f"reached {len(receipts_of(sim, 1)) - 1} of 5")


def test_past_loss_has_the_slowest_update():
    sim = run_until(run_of("at 0s loss 60%"), After(observed.AllKnow))
    text = " ".join(past_harm(sim, Measure.DELAY, 0))
    assert_gives_in_a_row(text, f"every 1s; a-01, f1, t=0s to {format_moment(sim.now)}")


def test_distrust_has_the_missed_replies_and_the_second_warning():
    run = run_of("at 1s crash a-03", agents=5, trust=True, share_reputation=True)
    sim = run_until(run, After(notes.Warned, count=2))
    witness = sim.agents[notes_of(sim, notes.Warned)[-1].agent]
    missed, rate = witness.missed_replies[2], reply_rate_of(witness)
    moment = moment_when(run, After(notes.WarningsBelieved))
    warning, silence = moment.note(notes.WarningsBelieved).facts[:2]
    assert_gives_in_a_row(warning, f"{witness.name} {format_moment(moment.sim.now)}")
    assert_gives_in_a_row(silence, f"{witness.name} missed {missed} from a-03; {rate:.0%} answered")


# Attacks


@pytest.mark.parametrize("repair", [[], ["at 8s byzantine a-05 honest"]])
def test_a_violation_names_the_liar_and_the_first_receiver(repair):
    moment = moment_when(history_of("gossip", 3, ["at 3s byzantine a-05 liar", *repair], 0), 29)
    first = next(one for one in notes_of(moment.sim, notes.Heard) if is_false(one.data))
    assert_gives_in_a_row(
        moment.status().facts[0], f"a-05, f1; {moment.sim.names[first.agent]} from a-05 {format_moment(first.time)}"
    )


def test_a_silent_publisher_keeps_its_update():
    moment = moment_when(run_of("at 1s byzantine a-02 silent", "at 2s rumour a-02 hello"), commanded("rumour"))
    answer = moment.agent("a-03")
    assert names_in(answer.facts[answer.rules.index(exchanges.SILENCE_RULE)]) == ["a-02", "f2"]
    assert_gives_in_a_row(past_harm(moment.sim, Measure.DELAY, 1)[0], "a-02 since t=1s")


def test_a_fabricator_has_the_agents_that_store_its_update():
    moment = moment_when(run_of("at 3s byzantine a-05 fabricator"), After(notes.Heard, key="lie of a-05", count=4))
    fooled = [agent for agent in moment.sim.agents if any(map(is_false, agent.facts.values())) and agent.id != 4]
    assert numbers_in(moment.agent("a-05").facts[0]) == [len(fooled), 5]


def test_a_liar_has_the_agents_that_store_its_text():
    moment = moment_when(run_of("at 3s byzantine a-05 liar", trust=True), After(observed.FirstDistrust))
    fooled = [agent for agent in moment.sim.agents if is_false(agent.facts["f1"]) and agent.name != "a-05"]
    victim = moment.sim.names[notes_of(moment.sim, observed.FirstDistrust)[0].agent]
    assert numbers_in(moment.agent("a-05").facts[1]) == [len(fooled), 5]
    answer = moment.note(observed.FirstDistrust)
    assert answer.rules[0] == CONFLICT_RULE and names_in(answer.facts[0]) == [victim, "a-05"]
