"""The numbers in the reasons of gossip. The numbers of one sentence differ, so a test fails if two are swapped."""

from collections import Counter

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from scenarios.gossip import notes
from scenarios.gossip.messages import Answer
from scenarios.gossip.why.harms import explain_harm
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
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


def run_of(*script, **params):
    """Return the start of the run of `moment_at`."""
    return history_of("gossip", 1, list(script), 0, {"agents": 6, "update_interval": 0, **params})


def receipts_of(sim, version):
    """Return the notes of the agents that have stored this `version` of f1. The first is its publisher's."""
    return [note for note in notes_of(sim, notes.Heard) if (note.data.key, note.data.version) == ("f1", version)]


def times_of(moment, kind, **fields):
    """Return when each agent made its last note of this `kind` with these `fields`, in seconds."""
    found = [one for one in moment.sim.trace.notes if type(one.data) is kind]
    found = [one for one in found if all(getattr(one.data, name) == value for name, value in fields.items())]
    return {moment.sim.names[one.agent]: round(one.time / SECOND, 3) for one in found}


def harm_of(sim, measure, start):
    """Return the points about a harm that has lasted from `start` seconds until now."""
    faults = sim.fault_log.spans.between(0, sim.now)
    period = HarmPeriod(ReportedHarm(measure), start * SECOND, sim.now, faults, is_over=True)
    return [getattr(point, "text", point) for point in explain_harm(RunEvidence(sim), period)]


# Spreading


def test_an_update_that_spreads_has_its_holders_and_the_agents_that_lack_it():
    moment = moment_when(run_of(agents=8, interval=1.5), lambda sim: len(receipts_of(sim, 1)) == 2)
    rule = "Each agent exchanges updates with one random peer every 1.5s."
    assert moment.agent("a-02").points[0] == f"{rule} So far, 2 of 8 agents have update f1, but a-02 does not."
    assert moment.line("A quarter").points == [f"{rule} So each receiver also passes the update on."]


def test_a_susceptible_agent_has_the_peers_that_it_has_asked_in_vain():
    def replies(sim):
        return [event for event in sim.trace.ring if event[TARGET] == 1 and isinstance(event[MESSAGE], Answer)]

    moment = moment_when(run_of(agents=8, mode="pull"), replies)
    (reply,) = replies(moment.sim)
    assert not reply[MESSAGE].entries
    peer = moment.sim.names[reply[SOURCE]]
    assert moment.agent("a-02").points[1] == f"Since t=0s, its requests have reached only {peer}, which lacked it."


def test_the_stated_cycle_and_fanout_are_those_of_the_run():
    moment = moment_when(run_of(interval=0.7, fanout=2, mode="push"), lambda sim: sim.now > 2 * SECOND)
    sent = Counter(
        [event[SENT] for event in moment.sim.trace.ring if event[SOURCE] == 0 and event[KIND] == Kind.DELIVER]
    )
    (first, fanout), (second, _) = list(sent.items())[:2]
    rule = f"Each agent pushes its updates to {fanout} random peers every {brief_duration(second - first)}."
    assert moment.agent("a-01").points == [f"{rule} a-01 published update f1 at t=0s."]


def test_a_new_version_has_its_publication_and_its_receipts():
    moment = moment_when(run_of(update_interval=4), lambda sim: len(receipts_of(sim, 3)) == 6)
    first, *_, last = receipts_of(moment.sim, 3)
    publisher, name = moment.sim.names[first.agent], moment.sim.names[last.agent]
    sender = moment.sim.names[moment.sim.trace.raw_event(last.index)[SOURCE]]
    publication = f"{publisher} published version 3 of update f1 at {format_moment(first.time)}."
    receipt = f"from {sender} at {format_moment(last.time)}."
    assert round((first.time - receipts_of(moment.sim, 2)[0].time) / SECOND) == 4
    assert moment.line("publishes version 3").points == [
        "Every 4s (update_interval), a random running agent publishes a version of f1 that supersedes all others.",
        f"{EXCHANGE} At first, only {publisher} had this one.",
    ]
    assert moment.agent(publisher).points == [f"{EXCHANGE} {publication}"]
    assert moment.agent(name).points == [f"{EXCHANGE} {name} received version 3 of update f1 {receipt}"]
    assert moment.line("converged on version 3").points == [
        f"{EXCHANGE} {publication} The last to store it, {name}, received it {receipt}"
    ]


def test_a_concurrent_version_names_its_author_and_its_rival():
    run = run_of("at 4s update a-02 f1 left", "at 4s update a-05 f1 right")
    answers = moment_when(run, After(notes.ConcurrentVersion)).everything()
    assert any("a-05 had not received the version of a-02." in answer.text for answer in answers)


def test_a_new_agent_has_the_limits_of_its_greetings():
    assert moment_at(4, "at 2s join 1").line("discover").points == [
        "A new agent greets up to 3 neighbours at once, and then another in each cycle. Each agent that hears of it "
        "attaches its record to up to 4 later messages."
    ]


# Rumours


def test_a_hot_rumour_has_its_count_and_the_time_until_its_next_version():
    run = run_of(agents=8, update_interval=1.5, protocol="rumour", mode="push", k=3)
    assert moment_when(run, lambda sim: sim.agents[0].hot == {"f1": 0}).agent("a-01").points[0] == (
        "An agent stops spreading a rumour after 3 contacts in a row that told no peer anything new. "
        "a-01 still spreads f1, with a count of 0."
    )
    moment = moment_when(run, After(notes.Interrupted))
    assert round(moment.sim.now / SECOND, 1) == 1.5
    assert moment.line("Version 1 of rumour").points == [
        "A new version replaces the rumour every 1.5s, even while it still spreads."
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
    run = run_of("at 4s delete a-02 f1", death_certificates=True, certificate_ttl=7)
    during = moment_when(run, After(notes.DeletedEverywhere))
    assert during.agent("a-03").points == [f"{CERTIFICATE} a-03 holds one for f1."]
    assert during.line("a-02 deletes").points == [CERTIFICATE]
    after = moment_when(run, After(notes.CertificateExpired))
    assert after.line("has expired").points == [
        f"An agent discards or refuses a death certificate {brief_duration(after.sim.now - 4 * SECOND)} after the "
        "deletion, by its own clock. a-06 was the last to discard it, at t=11s."
    ]


def test_a_resurrection_follows_the_deletion():
    moment = moment_at(5, "at 4s delete a-02 f1")
    assert times_of(moment, notes.Heard)["a-02"] == 4.726
    assert moment.line("a-02 deletes").points == [f"{NO_CERTIFICATE} 5 other live agents still had it."]
    assert moment.line("resurrected").points == [
        f"{NO_CERTIFICATE} a-02 discarded its copy at t=4s, and received f1 again at t=4.73s, from a-01."
    ]


# Faults


def test_a_past_partition_has_the_version_that_agents_skipped():
    run = run_of(PARTITION, "at 13s heal", update_interval=4)
    sim = run_until(run, lambda sim: len(receipts_of(sim, 4)) == 6)
    first, *others = receipts_of(sim, 2)
    assert harm_of(sim, Measure.WORK, 2) == [
        "A heal sends nothing, so updates cross only in later exchanges. The partition blocked the exchanges across "
        "it from t=2s to t=13s.",
        f"An agent skips a version if a newer one arrives first. {sim.names[first.agent]} published version 2 of "
        f"update f1 at t=4s. By {format_moment(sim.now)}, it had reached {len(others)} of 5 other agents.",
    ]


def test_a_skipped_first_version_is_named_by_its_number():
    run = run_of("at 0s partition a-01,a-02 | *", "at 5s heal", update_interval=4)
    sim = run_until(run, lambda sim: len(receipts_of(sim, 2)) == 6)
    assert all("f1" in agent.facts for agent in sim.agents)
    point = harm_of(sim, Measure.WORK, 0)[1]
    assert "a-01 published version 1 of update f1 at t=0s." in point
    assert point.endswith(f"it had reached {len(receipts_of(sim, 1)) - 1} of 5 other agents.")


def test_past_loss_has_the_slowest_update():
    sim = run_until(run_of("at 0s loss 60%"), After(notes.AllKnow))
    assert harm_of(sim, Measure.DELAY, 0) == [
        "A lost message is not sent again. The next try is a new exchange with a random peer, every 1s.",
        f"a-01 published update f1 at t=0s. It reached the last agent at {format_moment(sim.now)}.",
    ]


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
    moment = moment_when(run_of("at 1s byzantine a-02 silent", "at 2s rumour a-02 hello"), commanded("rumour"))
    assert f"{SILENCE} Of the running agents, only a-02 has update f2." in moment.agent("a-03").points
    assert harm_of(moment.sim, Measure.DELAY, 1)[0] == f"{SILENCE} a-02 has been Byzantine (silent) since t=1s."


def test_a_fabricator_has_the_agents_that_store_its_update():
    moment = moment_at(4, "at 3s byzantine a-05 fabricator")
    assert set(times_of(moment, notes.Heard, key="lie of a-05")) == {"a-01", "a-02", "a-03", "a-05", "a-06"}
    assert moment.status().points == [f"{UNSIGNED} a-05 invented the update “lie of a-05” at t=3s."]
    assert moment.agent("a-05").points[0] == (
        f"{UNSIGNED} a-05 invented the update “lie of a-05”, which has reached 4 of 5 other agents."
    )


def test_a_liar_has_the_agents_that_store_its_text():
    moment = moment_when(run_of("at 3s byzantine a-05 liar", trust=True), After(notes.FirstDistrust))
    fooled = [agent.name for agent in moment.sim.agents if "says" in agent.facts["f1"].text and agent.name != "a-05"]
    victim = moment.sim.agents[notes_of(moment.sim, notes.FirstDistrust)[0].agent]
    assert moment.agent("a-05").points[1].endswith(f"The texts of a-05 are stored by {len(fooled)} of 5 other agents.")
    # One text has sufficed, so the penalty equals the threshold.
    points = -victim.reputation[4]
    assert moment.line("stops trusting").points == [
        f"A text that conflicts with an agent's copy costs the sender {points} points of reputation, even if it only "
        f"forwarded it. A peer is avoided at {points} points below zero. {victim.name} received such a text from a-05."
    ]
