"""The numbers in the reasons of gossip. The numbers of one sentence differ, so a test fails if two are swapped."""

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import MESSAGE, SOURCE, TARGET
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.gossip.commentary.why.harms import explain_harm
from scenarios.gossip.commentary.why.trust import CONFLICT_RULE
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.membership import reply_rate_of
from scenarios.gossip.protocol.messages import Answer
from scenarios.gossip.queries import observed
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import assert_gives_in_a_row

pytestmark = pytest.mark.integration

EXCHANGE = "Each agent exchanges updates with one random peer every 1s."
UNSIGNED = "Updates are not signed, so an agent stores and forwards whatever is new to it."
SILENCE = "A silent agent takes updates, but passes none on and answers no request."
CERTIFICATE = "A death certificate replaces the deleted version, and spreads like an update."
NO_CERTIFICATE = "Without a death certificate, an agent takes a deleted update for a new one."
PARTITION = "at 2s partition a-01,a-02 | *"


def run_of(*script, **params):
    """Return the start of a run with six agents, in which a-01 publishes f1."""
    return history_of("gossip", 1, list(script), 0, {"agents": 6, "update_interval": 0, **params})


def receipts_of(sim, version):
    """Return the notes of the agents that have stored this `version` of f1. The first is its publisher's."""
    return [note for note in notes_of(sim, notes.Heard) if (note.data.key, note.data.version) == ("f1", version)]


def harm_of(sim, measure, start):
    """Return the points about a harm that has lasted from `start` seconds until now."""
    faults = sim.fault_log.spans.between(0, sim.now)
    period = HarmPeriod(ReportedHarm(measure), start * SECOND, sim.now, faults, is_over=True)
    return [getattr(point, "text", point) for point in explain_harm(RunEvidence(sim), period)]


# Spreading


def test_an_update_that_spreads_has_its_holders_and_the_agents_that_lack_it():
    moment = moment_when(run_of(agents=8, interval=1.5), lambda sim: len(receipts_of(sim, 1)) == 2)
    rule = "Each agent exchanges updates with one random peer every 1.5s."
    assert_gives_in_a_row(
        moment.agent("a-02").points[0], f"{rule} So far, 2 of 8 agents have update f1, but a-02 does not."
    )
    assert moment.line("A quarter").points == [f"{rule} So each receiver also passes the update on."]


def test_a_susceptible_agent_has_the_peers_that_it_has_asked_in_vain():
    def replies(sim):
        return [event for event in sim.trace.ring if event[TARGET] == 1 and isinstance(event[MESSAGE], Answer)]

    moment = moment_when(run_of(agents=8, mode="pull"), replies)
    (reply,) = replies(moment.sim)
    assert not reply[MESSAGE].entries
    peer = moment.sim.names[reply[SOURCE]]
    assert_gives_in_a_row(
        moment.agent("a-02").points[1], f"Since t=0s, its requests have reached only {peer}, which lacked it."
    )


def test_a_new_version_has_its_publication_and_its_receipts():
    moment = moment_when(run_of(update_interval=4), lambda sim: len(receipts_of(sim, 3)) == 6)
    first, *_, last = receipts_of(moment.sim, 3)
    publisher, name = moment.sim.names[first.agent], moment.sim.names[last.agent]
    sender = moment.sim.names[moment.sim.trace.raw_event(last.index)[SOURCE]]
    publication = f"{publisher} published version 3 of update f1 at {format_moment(first.time)}."
    receipt = f"from {sender} at {format_moment(last.time)}."
    assert round((first.time - receipts_of(moment.sim, 2)[0].time) / SECOND) == 4
    assert_gives_in_a_row(
        moment.line("publishes version 3").text,
        "Every 4s (update_interval), a random running agent publishes a version of f1 that supersedes all others. "
        f"{EXCHANGE} At first, only {publisher} had this one.",
    )
    assert moment.agent(publisher).points == [f"{EXCHANGE} {publication}"]
    assert_gives_in_a_row(moment.agent(name).text, f"{EXCHANGE} {name} received version 3 of update f1 {receipt}")
    assert_gives_in_a_row(
        moment.line("converged on version 3").text,
        f"{EXCHANGE} {publication} The last to store it, {name}, received it {receipt}",
    )


# Rumours


def test_a_hot_rumour_has_its_count():
    run = run_of(agents=8, protocol="rumour", mode="push", k=3)
    assert_gives_in_a_row(
        moment_when(run, lambda sim: sim.agents[0].hot == {"f1": 0}).agent("a-01").points[0],
        "An agent stops spreading a rumour after 3 contacts in a row that told no peer anything new. "
        "a-01 still spreads f1, with a count of 0.",
    )


def test_a_rumour_dies_out_when_its_last_spreader_stops():
    moment = moment_when(run_of(protocol="rumour", mode="push", k=2), After(observed.Cold))
    rule = "An agent stops spreading a rumour after 2 contacts in a row that told no peer anything new."
    first, *_, last = notes_of(moment.sim, notes.LostInterest)
    name = moment.sim.names[first.agent]
    assert_gives_in_a_row(
        moment.agent(name).points[0], f"{rule} {name} stopped spreading f1 at {format_moment(first.time)}."
    )
    assert_gives_in_a_row(
        moment.line("died out").text,
        f"{rule} By {format_moment(last.time)}, no live agent was spreading f1, and no message carried it.",
    )


def test_a_rumour_with_a_coin_has_no_count():
    moment = moment_when(run_of(protocol="rumour", removal="coin"), After(notes.Heard))
    assert_gives_in_a_row(moment.agent("a-01").points[0], "a-01 still spreads f1.")


# Deletion


def test_a_death_certificate_expires_after_its_time_to_live():
    run = run_of("at 4s delete a-02 f1", death_certificates=True, certificate_ttl=7)
    during = moment_when(run, After(observed.DeletedEverywhere))
    assert_gives_in_a_row(during.agent("a-03").text, f"{CERTIFICATE} a-03 holds one for f1.")
    assert during.line("a-02 deletes").points == [CERTIFICATE]
    after = moment_when(run, After(observed.CertificateExpired))
    assert_gives_in_a_row(
        after.line("has expired").text,
        f"An agent discards or refuses a death certificate {brief_duration(after.sim.now - 4 * SECOND)} after the "
        "deletion, by its own clock. a-06 was the last to discard it, at t=11s.",
    )


def test_a_resurrection_follows_the_deletion():
    moment = moment_when(run_of("at 4s delete a-02 f1"), After(observed.Resurrected))
    (back,) = notes_of(moment.sim, observed.Resurrected)
    time, sender = format_moment(back.time), moment.sim.names[moment.sim.trace.raw_event(back.index)[SOURCE]]
    assert moment.line("a-02 deletes").points == [f"{NO_CERTIFICATE} 5 other live agents still had it."]
    assert_gives_in_a_row(
        moment.line("resurrected").text,
        f"{NO_CERTIFICATE} a-02 discarded its copy at t=4s, and received f1 again at {time}, from {sender}.",
    )


# Faults


def test_a_past_partition_has_the_version_that_agents_skipped():
    run = run_of(PARTITION, "at 13s heal", update_interval=4)
    sim = run_until(run, lambda sim: len(receipts_of(sim, 4)) == 6)
    first, *others = receipts_of(sim, 2)
    assert_gives_in_a_row(
        " ".join(harm_of(sim, Measure.WORK, 2)),
        "A heal sends nothing, so updates cross only in later exchanges. The partition blocked the exchanges across "
        "it from t=2s to t=13s. "
        f"An agent skips a version if a newer one arrives first. {sim.names[first.agent]} published version 2 of "
        f"update f1 at t=4s. By {format_moment(sim.now)}, it had reached {len(others)} of 5 other agents.",
    )


def test_a_skipped_first_version_is_named_by_its_number():
    run = run_of("at 0s partition a-01,a-02 | *", "at 5s heal", update_interval=4)
    sim = run_until(run, lambda sim: len(receipts_of(sim, 2)) == 6)
    assert all("f1" in agent.facts for agent in sim.agents)
    point = harm_of(sim, Measure.WORK, 0)[1]
    assert_gives_in_a_row(point, "a-01 published version 1 of update f1 at t=0s.")
    assert_gives_in_a_row(point, f"it had reached {len(receipts_of(sim, 1)) - 1} of 5 other agents.")


def test_past_loss_has_the_slowest_update():
    sim = run_until(run_of("at 0s loss 60%"), After(observed.AllKnow))
    assert_gives_in_a_row(
        " ".join(harm_of(sim, Measure.DELAY, 0)),
        "A lost message is not sent again. The next try is a new exchange with a random peer, every 1s. "
        f"a-01 published update f1 at t=0s. It reached the last agent at {format_moment(sim.now)}.",
    )


def test_distrust_has_the_missed_replies_and_the_second_warning():
    run = run_of("at 1s crash a-03", agents=5, trust=True, share_reputation=True)
    sim = run_until(run, After(notes.Warned, count=2))
    witness = sim.agents[notes_of(sim, notes.Warned)[-1].agent]
    missed, rate = witness.missed_replies[2], reply_rate_of(witness)
    moment = moment_when(run, After(notes.WarningsBelieved))
    warning, silence = moment.line("avoids a-03").points[:2]
    assert_gives_in_a_row(
        warning, f"The second warning, from {witness.name}, arrived at {format_moment(moment.sim.now)}."
    )
    assert_gives_in_a_row(
        silence, f"{witness.name} missed {missed} from a-03, while {rate:.0%} of its recent requests had a reply."
    )


# Attacks


def test_a_silent_publisher_keeps_its_update():
    moment = moment_when(run_of("at 1s byzantine a-02 silent", "at 2s rumour a-02 hello"), commanded("rumour"))
    assert f"{SILENCE} Of the running agents, only a-02 has update f2." in moment.agent("a-03").points
    assert_gives_in_a_row(
        harm_of(moment.sim, Measure.DELAY, 1)[0], f"{SILENCE} a-02 has been Byzantine (silent) since t=1s."
    )


def test_a_fabricator_has_the_agents_that_store_its_update():
    moment = moment_when(run_of("at 3s byzantine a-05 fabricator"), After(notes.Heard, key="lie of a-05", count=5))
    assert_gives_in_a_row(moment.status().text, f"{UNSIGNED} a-05 invented the update “lie of a-05” at t=3s.")
    assert_gives_in_a_row(
        moment.agent("a-05").points[0],
        f"{UNSIGNED} a-05 invented the update “lie of a-05”, which has reached 4 of 5 other agents.",
    )


def test_a_liar_has_the_agents_that_store_its_text():
    moment = moment_when(run_of("at 3s byzantine a-05 liar", trust=True), After(observed.FirstDistrust))
    fooled = [agent.name for agent in moment.sim.agents if "says" in agent.facts["f1"].text and agent.name != "a-05"]
    victim = moment.sim.agents[notes_of(moment.sim, observed.FirstDistrust)[0].agent]
    assert_gives_in_a_row(
        moment.agent("a-05").points[1], f"The texts of a-05 are stored by {len(fooled)} of 5 other agents."
    )
    assert_gives_in_a_row(
        moment.line("stops trusting").text, f"{CONFLICT_RULE} {victim.name} received such a text from a-05."
    )
