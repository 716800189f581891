"""Each rule that a reason of gossip states about exchanges and versions agrees with what the agents do."""

from collections import Counter
from statistics import fmean

import pytest

from engine.base.duration import SECOND
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, Kind
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.protocol import messages, notes, precedence
from scenarios.gossip.queries import observed
from tests.support import handlers
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, run_until
from tests.support.questions import Moment
from tests.support.stated_rules import assert_states, next_note, rule_of
from tests.support.stop_facts import names_in

pytestmark = pytest.mark.integration

PARAMS = {"agents": 6, "update_interval": 0, "mode": "push"}


def run_of(*script, **params):
    return history_of("gossip", 1, list(script), 0, PARAMS | params)


def push_times(sim, sender, outcome=Kind.DELIVER):
    """Return when `sender` sent each push that has had this `outcome`, oldest first."""
    events = [event for event in sim.trace.ring if (event[KIND], event[SOURCE]) == (outcome, sender)]
    return sorted([event[SENT] for event in events if isinstance(event[MESSAGE], messages.Push)])


def push_to(agent, *entries):
    """Push the `entries` to `agent` one by one, and return the entry for f1 that it then holds."""
    for entry in entries:
        handlers.receive(agent, 0, messages.Push((entry,), agent.advert))
    return agent.facts.get("f1")


def new_agent(**params):
    """Return an agent that has no updates."""
    return handlers.started_run("gossip", **PARAMS, **params).agents[1]


# Exchanges


@pytest.mark.parametrize("timing", ["periodic", "rounds"])
def test_the_fanout_and_the_cycle(timing):
    sim = run_until(run_of(interval=0.7, fanout=2, timing=timing), lambda sim: len(set(push_times(sim, 0))) == 2)
    (first, fanout), (second, _) = Counter(push_times(sim, 0)).items()
    rule = "pushes its updates to {} random peers every {}."
    assert_states(exchanges.exchange_rule(sim), rule, fanout, second - first)


def test_the_mean_cycle_with_poisson_timing():
    sim = handlers.started_run("gossip", **PARAMS, timing="poisson", interval=0.7)
    agent, delays = sim.agents[0], []
    for _ in range(400):
        handlers.expire(agent, "call")
        delays.append(handlers.timer_delay(agent, "call"))
    assert_states(exchanges.exchange_rule(sim), "every {} on average.", fmean(delays), within=0.1 * SECOND)


def test_the_time_until_the_next_try_after_a_loss():
    sim = run_until(run_of("at 0s loss 100%", interval=0.7), lambda sim: len(push_times(sim, 0, Kind.LOST)) == 2)
    first, second = push_times(sim, 0, Kind.LOST)
    assert_states(exchanges.loss_rule(sim), "a new exchange with a random peer, every {}.", second - first)


def test_a_slow_agent_starts_fewer_exchanges():
    sim = run_until(run_of("at 0s slow a-02 4x", mode="push-pull"), lambda sim: len(push_times(sim, 0)) == 8)
    assert len(push_times(sim, 1)) < 8 / 2, exchanges.SLOWDOWN_RULE


def test_an_agent_passes_on_an_update_from_the_next_round_on():
    run = run_of(timing="rounds")
    agent = run.sim.agents[next_note(run, notes.Heard, lambda note: note.agent != 0).agent]
    text = Moment(run).agent(agent.name).text
    (reply,) = handlers.receive(agent, 0, messages.Pull((), agent.advert))
    assert not reply.entries, text
    assert handlers.types_of(handlers.expire(agent, "call")) == [messages.Push], text


# Versions


def test_the_time_between_periodic_versions():
    run = run_of(update_interval=4)
    first, second = next_note(run, notes.Rumour), next_note(run, notes.Rumour)
    rule = "Every {} (update_interval)"
    assert_states(rule_of(run.sim, second), rule, second.time - first.time, within=0.04 * SECOND)


def test_the_time_after_which_a_new_version_replaces_a_rumour():
    run = run_of(protocol="rumour", update_interval=1.5, interval=10)
    first, second = next_note(run, observed.Interrupted), next_note(run, observed.Interrupted)
    rule = "replaces the rumour every {},"
    assert_states(rule_of(run.sim, second), rule, second.time - first.time, within=0.015 * SECOND)


def test_a_periodic_version_supersedes_those_that_its_publisher_lacks():
    run = run_of("at 0s loss 100%", "at 1s update a-01 f1 new", "at 1s freeze a-01", update_interval=2)
    unseen, periodic = next_note(run, notes.Rumour), next_note(run, notes.Rumour)
    text = rule_of(run.sim, periodic)
    assert periodic.data.version > unseen.data.version, text


def test_the_number_and_the_winner_of_concurrent_versions():
    run = run_of("at 9s update a-05 f1 left", "at 9s update a-02 f1 right")
    concurrent = next_note(run, observed.ConcurrentVersion)
    text = rule_of(run.sim, concurrent)
    assert names_in(text) == ["a-02", "a-05"]
    assert concurrent.data.version == 2, text
    assert next_note(run, observed.Agreed).data.text == "left", text


@pytest.mark.parametrize(
    ("fault", "rule"),
    [("duplicate 50%", exchanges.COPY_RULE), ("skew a-02 +5s", precedence.CLOCK_RULE)],
    ids=["copy", "skew"],
)
def test_an_agent_keeps_the_highest_version_in_any_order_of_arrival(fault, rule):
    text = moment_when(run_of(f"at 1s {fault}"), commanded(fault.split()[0])).status().text
    old, new = messages.Entry("f1", 2, 5, "old"), messages.Entry("f1", 3, 0, "new")
    assert rule in text
    assert push_to(new_agent(), old, new, old) == new, text


# Deletion


def test_the_time_after_which_a_death_certificate_expires():
    run = run_of("at 4s delete a-01 f1", death_certificates=True, certificate_ttl=7)
    deleted, expired = next_note(run, notes.Deleted), next_note(run, observed.CertificateExpired)
    assert_states(rule_of(run.sim, expired), "a death certificate {} after the deletion", expired.time - deleted.time)


def test_the_age_at_which_an_agent_refuses_a_death_certificate():
    sim = handlers.started_run("gossip", **PARAMS, death_certificates=True, certificate_ttl=7)
    agent, refused_ages = sim.agents[1], []
    handlers.set_time(agent, 20 * SECOND)
    for deleted_at in range(0, sim.now, SECOND):
        if push_to(agent, messages.DeathCertificate("f1", 1, 0, "text", deleted_at)) is None:
            refused_ages.append(sim.now - deleted_at)
    rule = "refuses a death certificate {} after the deletion"
    assert_states(exchanges.expiry_rule(sim), rule, min(refused_ages, default=None))


# Attacks


def test_an_agent_keeps_the_later_text_in_alphabetical_order():
    first, second = messages.Entry("f1", 1, 0, "apricot"), messages.Entry("f1", 1, 0, "pear")
    assert push_to(new_agent(), first, second, first) == second, precedence.TEXT_RULE


def test_a_liar_extends_the_text_and_keeps_the_version():
    run = run_of("at 0s byzantine a-01 liar")
    original = run.sim.agents[0].facts["f1"]
    moment = moment_when(run, After(notes.Heard))
    lie, text = handlers.notes_of(run.sim.agents[0], notes.Heard)[-1], moment.agent("a-01").text
    assert lie.text.startswith(original.text) and lie.text > original.text, text
    assert lie.version == original.version, text
