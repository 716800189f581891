"""The numbers in the reasons of gossip. The numbers of one sentence differ, so a test fails if two are swapped."""

import pytest

from engine.base.duration import SECOND, brief_duration
from engine.runtime.events import KIND, SENT, TIME, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from scenarios.gossip import notes
from scenarios.gossip.why.harms import explain_harm, explain_tolerance
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

EXCHANGE = "Each agent exchanges updates with one random peer every 1s."
UNSIGNED = "Updates are not signed, so an agent stores and forwards whatever is new to it."
SILENCE = "A silent agent takes updates, but passes none on and answers no request."
CERTIFICATE = "A death certificate replaces the deleted version, and spreads like an update."
NO_CERTIFICATE = "Without a death certificate, an agent takes a deleted update for a new one."
PARTITION = "at 2s partition a-01,a-02 | *"


def moment_at(until, *script, **params):
    """Return a moment of a run with six agents, in which a-01 publishes f1 at the start."""
    return Moment(history_of("gossip", 1, list(script), until, {"agents": 6, "update_interval": 0, **params}))


def times_of(moment, kind, **fields):
    """Return when each agent made its last note of this `kind` with these `fields`, in seconds."""
    found = [one for one in moment.sim.trace.notes if type(one.data) is kind]
    found = [one for one in found if all(getattr(one.data, name) == value for name, value in fields.items())]
    return {moment.sim.names[one.agent]: round(one.time / SECOND, 3) for one in found}


def harm_of(moment, measure, start, end):
    """Return the points about a past harm between `start` and `end` seconds."""
    faults = moment.sim.fault_log.spans.between(0, moment.sim.now)
    period = HarmPeriod(ReportedHarm(measure), start * SECOND, end * SECOND, faults, is_over=True)
    return list(explain_harm(RunEvidence(moment.sim), period))


# Spreading


def test_an_update_that_spreads_has_its_holders_and_the_agents_that_lack_it():
    moment = moment_at(1.2, agents=8, interval=1.5)
    rule = "Each agent exchanges updates with one random peer every 1.5s."
    wait = brief_duration(moment.sim.agents[1].ctx.timers["call"][TIME] - moment.sim.now)
    assert times_of(moment, notes.Heard) == {"a-01": 0, "a-04": 0.118}
    assert moment.status().points[0] == f"{rule} a-01 published update f1 at t=0s, and it has yet to reach 6 agents."
    assert moment.agent("a-02").points[:2] == [
        "a-02 gets update f1 only when it exchanges with a peer that has it. So far, 2 of 8 agents have it. "
        f"The next exchange of a-02 is in {wait}.",
        "Since t=0s, its requests have reached only a-07, which lacked it.",
    ]
    assert moment.line("A quarter").points == [
        f"{rule} Each receiver passes the update on, so it reached 2 agents in 118ms."
    ]


def test_a_new_version_has_its_publication_and_its_receipts():
    moment = moment_at(9, update_interval=4, interval=0.7, fanout=2)
    rule = "Each agent exchanges updates with 2 random peers every 700ms."
    received = times_of(moment, notes.Heard, version=3)
    assert (received["a-02"], received["a-01"], received["a-06"]) == (8.004, 8.098, 8.551)
    assert moment.line("publishes version 3").points == [
        "Every 4s (update_interval), a random running agent publishes a version of f1 that supersedes all others.",
        f"At first, only the publisher has an update. {rule}",
    ]
    assert moment.agent("a-02").points[0] == "a-02 published version 3 of update f1 at t=8s."
    assert moment.agent("a-01").points[0] == (
        "a-01 received version 3 of update f1 from a-02 at t=8.1s, 94ms after its publication."
    )
    assert moment.line("converged on version 3").points[0] == (
        f"{rule} a-02 published version 3 of update f1 at t=8s. The last to store it, a-06, received it from a-05 at "
        "t=8.55s."
    )


def test_a_concurrent_version_names_its_author_and_its_rival():
    moment = moment_at(5, "at 4s update a-02 f1 left", "at 4s update a-05 f1 right")
    assert any("a-05 had not received that of a-02." in answer.text for answer in moment.everything())


def test_a_new_agent_has_the_limits_of_its_greetings():
    assert moment_at(4, "at 2s join 1").line("discover").points == [
        "A new agent greets up to 3 neighbours at once, and then another in each cycle. Each agent that hears of it "
        "attaches its record to up to 4 later messages."
    ]


# Rumours


def test_a_hot_rumour_has_its_count_and_the_time_until_its_next_version():
    moment = moment_at(3, agents=8, update_interval=1.5, protocol="rumour", mode="push", k=3)
    assert moment.sim.agents[0].hot == {"f1": 0}
    assert len(times_of(moment, notes.Heard, version=2)) == 5
    assert moment.agent("a-01").points[0] == (
        "An agent stops spreading a rumour after 3 contacts in a row that told no peer anything new. "
        "a-01 still spreads f1, with a count of 0."
    )
    assert moment.agent("a-04").points[0] == (
        "a-04 gets version 2 of update f1 only when a peer that has it pushes to it. So far, 5 of 8 agents have it."
    )
    assert moment.line("Version 1 of rumour").points == [
        "A new version replaces the rumour every 1.5s, even while it still spreads. "
        "Each agent pushes its hot rumours to one random peer every 1s."
    ]


def test_a_rumour_dies_out_when_its_last_spreader_stops():
    moment = moment_at(5, protocol="rumour", mode="push", k=2)
    rule = "An agent stops spreading a rumour after 2 contacts in a row that told no peer anything new."
    stops = times_of(moment, notes.LostInterest)
    assert (stops["a-02"], max(stops.values())) == (3.728, 4.016)
    assert moment.agent("a-02").points[0] == f"{rule} a-02 stopped spreading f1 at t=3.73s."
    assert moment.line("died out").points == [
        f"{rule} By t=4.02s, no live agent was spreading f1, and no message carried it."
    ]


def test_a_coin_has_its_probability():
    assert moment_at(0.1, protocol="rumour", removal="coin", k=4).agent("a-01").points[0] == (
        "An agent stops spreading a rumour with a probability of 1/4 after each contact with a peer that already had "
        "it. a-01 still spreads f1."
    )


# Deletion


def test_a_death_certificate_expires_after_its_time_to_live():
    during, after = (
        moment_at(time, "at 4s delete a-02 f1", death_certificates=True, certificate_ttl=7) for time in (9, 12)
    )
    assert during.agent("a-03").points == [f"{CERTIFICATE} a-03 holds that of f1. It expires at t=11s."]
    assert during.line("a-02 deletes").points == [f"{CERTIFICATE} {EXCHANGE}"]
    assert after.line("has expired").points == [
        "An agent discards a death certificate 7s after the deletion, by its own clock. a-06 was the last to do so, "
        "at t=11s."
    ]


def test_a_resurrection_follows_the_deletion():
    moment = moment_at(5, "at 4s delete a-02 f1")
    assert times_of(moment, notes.Heard)["a-02"] == 4.726
    assert moment.line("a-02 deletes").points == [f"{NO_CERTIFICATE} 5 other live agents still had it."]
    assert moment.line("resurrected").points == [
        f"{NO_CERTIFICATE} a-02 discarded its copy at t=4s, and received f1 again at t=4.73s, from a-01."
    ]


# Faults


def test_a_partition_has_the_publication_that_it_holds_back():
    script = PARTITION, "at 3s rumour a-01 hello"
    assert moment_at(5, *script).agent("a-03").points[0] == (
        "An update spreads only from agents that have it. a-01 published update f2 at t=3s, and the partition "
        "separates all running agents that have it from a-03."
    )
    healed = moment_at(6.1, *script, "at 6s heal")
    point = healed.agent("a-03").points[1]
    assert point.startswith("A partition cut a-03 off from the publisher, a-01, from t=2s to t=6s.")
    assert harm_of(healed, Measure.DELAY, 2, 6)[0].startswith("The partition blocked messages from t=2s to t=6s.")
    assert list(explain_tolerance(RunEvidence(healed.sim)))[:2] == [
        f"{EXCHANGE} a-01 published update f2 at t=3s, and it has yet to reach 4 agents.",
        "The heal at t=6s sent nothing, so updates cross only in the exchanges since then.",
    ]


def test_a_past_partition_has_the_skipped_version_and_the_slowest_one():
    moment = moment_at(17, PARTITION, "at 13s heal", update_interval=4)
    assert times_of(moment, notes.Heard, version=2) == {"a-01": 4.004, "a-02": 4.71}
    assert times_of(moment, notes.Heard, version=3) == {"a-01": 8.012, "a-02": 12.718}
    assert harm_of(moment, Measure.WORK, 2, 16)[1] == (
        "An agent skips a version if a newer one arrives first. Version 2 of update f1, which a-01 published at t=4s, "
        "reached only 1 of 5 other agents by t=16s."
    )
    assert harm_of(moment, Measure.DELAY, 2, 16)[1] == (
        "Version 3 of update f1, published at t=8.01s, took 4.71s to reach 1 of 5 other agents. The last of them was "
        "a-02."
    )


def test_loss_counts_the_lost_messages_among_those_sent():
    moment = moment_at(6, "at 1s loss 60%", "at 4s loss 0%")
    messages = [event for event in moment.sim.trace.ring if event[KIND] in (Kind.DELIVER, Kind.LOST)]
    kinds = [event[KIND] for event in messages if SECOND <= event[SENT] < 4 * SECOND]
    assert (kinds.count(Kind.LOST), len(kinds)) == (15, 25)
    assert harm_of(moment, Measure.DELAY, 1, 6)[0] == (
        "A pull needs a request and a reply. A lost message is not sent again. The next try is a new exchange with a "
        "random peer, every 1s. The network lost 15 of 25 messages from t=1s to t=4s."
    )


def test_an_update_that_never_left_its_publisher_has_both_times():
    assert harm_of(moment_at(6, "at 3s rumour a-02 x", "at 3s crash a-02"), Measure.DELAY, 3, 5)[1] == (
        "At first, only the publisher has an update. a-02 published update f2 at t=3s, and no other agent received it "
        "by t=5s."
    )


def test_distrust_has_the_missed_replies_and_the_second_warning():
    moment = moment_at(9, "at 1s crash a-03", agents=5, trust=True, share_reputation=True)
    assert list(times_of(moment, notes.Warned)) == ["a-01", "a-05"]
    assert times_of(moment, notes.WarningsBelieved)["a-04"] == 8.257
    # Each of the two missed replies lowers the moving average by 1/48.
    assert moment.line("a-04 avoids a-03").points[:2] == [
        "An agent avoids a peer if two others warn within 30 cycles that it does not reply. The second warning, from "
        "a-05, arrived at t=8.26s.",
        "An agent avoids a peer if at most 1 in 200 healthy peers would miss as many replies in a row. a-05 missed 2 "
        "from a-03, while 96% of its recent requests had a reply.",
    ]


# Attacks


def test_a_silent_publisher_keeps_its_update():
    moment = moment_at(3, "at 1s byzantine a-02 silent", "at 2s rumour a-02 hello")
    assert f"{SILENCE} Of the running agents, only a-02 has update f2." in moment.agent("a-03").points
    assert harm_of(moment, Measure.DELAY, 1, 3)[0] == f"{SILENCE} a-02 has been Byzantine (silent) since t=1s."


def test_a_fabricator_has_the_agents_that_store_its_update():
    moment = moment_at(4, "at 3s byzantine a-05 fabricator")
    assert set(times_of(moment, notes.Heard, key="lie of a-05")) == {"a-01", "a-02", "a-03", "a-05", "a-06"}
    assert moment.status().points == [f"{UNSIGNED} a-05 invented the update “lie of a-05” at t=3s."]
    assert moment.agent("a-05").points[0] == (
        f"{UNSIGNED} a-05 invented the update “lie of a-05”, which has reached 4 of 5 other agents."
    )


def test_a_liar_has_the_agents_that_store_its_text():
    moment = moment_at(4.5, "at 3s byzantine a-05 liar", trust=True)
    fooled = [agent.name for agent in moment.sim.agents if "says" in agent.facts["f1"].text and agent.name != "a-05"]
    assert fooled == ["a-01", "a-03", "a-06"]
    assert times_of(moment, notes.Heard)["a-01"] == 3.237
    assert moment.status().points[0] == (
        f"{UNSIGNED} a-05 extended the text of update f1, and a-01 received that from a-05 at t=3.24s."
    )
    assert moment.agent("a-05").points[1].endswith("Its texts are stored by 3 of 5 other agents.")
    # The penalty equals the threshold, so their order cannot matter.
    assert moment.line("a-01 stops trusting").points == [
        "A text that conflicts with an agent's copy costs the sender 2 points of reputation, even if it only "
        "forwarded it. A peer is avoided at 2 points below zero."
    ]
