"""The counts of messages in a reason are those of the complete trace of a plain run."""

import re
from random import Random

import pytest

from engine.base.duration import SECOND
from engine.runtime.events import CAUSE, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.topology.latency import quantiles
from engine.runtime.trace.ring import CAPACITY
from engine.tools.explanation.causes.suspects import faults_before
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fates import MISSED
from engine.tools.explanation.reasons.fault_effects import count_affected_messages
from scenarios.registry import find
from tests.support.guilty_faults import demo_with, history_of
from tests.support.questions import Moment
from tests.support.readable_reasons import EXPLAINED, assert_is_readable

PRUNING = {"pow": {"retain": 6, "mining": "sampled"}}
ARRIVALS = (Kind.DELIVER, Kind.ENVELOPE)
FAILURES = (Kind.CUT, Kind.LOST, Kind.DROPPED)
COUNT = re.compile(r"Because of .*, (at least )?([\d,]+) messages? ")
SHORT, LONG = 12, 60  # seconds on the screen


def stacked_script(name, seed, params):
    """Return a loss that another replaces, and on top of those a partition, a crash and a latency."""
    sim, random, second = demo_with(name, seed, [], params), Random(f"{name} {seed}"), find(name).default_speed
    isolated, crashed, distant = random.sample([sim.names[agent] for agent in sim.present()], 3)
    faults = [f"partition {isolated} | *", f"crash {crashed}", f"latency {30 * sim.params.latency:g}s {distant} - *"]
    timed = [(2, "loss 10%"), (5, "loss 40%"), *[(random.uniform(3, 9), fault) for fault in faults]]
    return [f"at {time * second:.3f}s {fault}" for time, fault in timed]


def complete_trace(name, seed, script, until, params):
    """Return all messages of a plain run, each with the index of its event, or None if it is still in flight."""
    sim, events = demo_with(name, seed, script, params, record=True), {}
    for step in range(1, 201):
        sim.run(until=until * step / 200)
        events |= dict(enumerate(sim.trace.ring, sim.events - len(sim.trace.ring) + 1))
    assert len(events) == sim.events
    pairs = [*events.items(), *[(None, event) for event in sim.calendar]]
    agents = range(len(sim.agents))
    messages = [(index, event) for index, event in pairs if event[KIND] in (*ARRIVALS, *FAILURES)]
    return [(index, one) for index, one in messages if one[SOURCE] in agents and one[SOURCE] != one[TARGET]], sim


def real_count(sim, fault, messages):
    """Return how many of the `messages` the `fault` has lost or delayed."""
    span, usual = fault.first_span, quantiles(sim.network.configured.latency)[-1]
    sent = range(span.start.event, span.end.event if span.end else sim.events + 1)
    past = [event for index, event in messages if index is not None]
    if span.kind is FaultKind.LOSS:
        return sum([event[KIND] == Kind.LOST and event[CAUSE] in sent for event in past])
    if span.kind is FaultKind.PARTITION:
        return sum([event[KIND] == Kind.CUT for event in past])
    if span.kind is FaultKind.CRASH:
        dropped = [index for index, one in messages if one[KIND] == Kind.DROPPED and one[TARGET] == span.target]
        return sum([index > span.start.event for index in dropped])
    return sum([one[KIND] in ARRIVALS and one[TIME] - one[SENT] > usual for _, one in messages])


def compare_with_trace(name, seed, screen_seconds, monkeypatch):
    """Ask every question at the end of one run. Return the number of counts that were compared, and the run."""
    params, until = PRUNING.get(name), screen_seconds * find(name).default_speed
    script = stacked_script(name, seed, params)
    messages, plain = complete_trace(name, seed, script, until, params)
    history, place, compared = history_of(name, seed, script, until, params), f"{name}, seed {seed}, {script}", []
    assert (plain.digest, plain.now) == (history.sim.digest, round(until * SECOND))
    look_up = RunEvidence.fates

    def checked_fates(evidence, kinds, *, where=None, **selection):
        fates, now = look_up(evidence, kinds, where=where, **selection), evidence.sim.events
        senders, to = selection.get("senders"), selection.get("to")
        real = [
            index is not None and index <= now and event[KIND] in FAILURES
            for index, event in messages
            if isinstance(event[MESSAGE], kinds)
            and event[CAUSE] <= now
            and event[SENT] >= fates.since
            and (senders is None or event[SOURCE] in senders)
            and (to is None or event[TARGET] in fates.receivers)
            and (where is None or where(event[MESSAGE]))
        ]
        compared.append(((len(fates.messages), len(fates.with_outcome(*MISSED))), (len(real), sum(real))))
        return fates

    with monkeypatch.context() as patch:
        patch.setattr(RunEvidence, "fates", checked_fates)
        for asked in Moment(history).everything():
            assert_is_readable(asked, place)
    assert [pair for pair in compared if pair[0] != pair[1]] == [], place

    for fault in faults_before(history.sim, history.sim.events + 1):
        real = real_count(plain, fault, messages)
        for point in count_affected_messages(RunEvidence(history.sim), fault):
            is_bound, count = found.groups() if (found := COUNT.match(point)) else (None, "0")
            shown = int(count.replace(",", ""))
            assert shown <= real if is_bound else shown == real, f"{place}: {point} The trace has {real}."
            compared.append(((shown,), (real,)))
    return len(compared), plain


@pytest.mark.integration
@pytest.mark.parametrize("name", EXPLAINED)
def test_the_counts_hold_with_stacked_faults_and_one_that_replaces_another(name, monkeypatch):
    assert compare_with_trace(name, 1, SHORT, monkeypatch)[0] >= 5


@pytest.mark.integration
def test_the_counts_hold_after_blocks_and_the_trace_have_been_pruned(monkeypatch):
    compared, sim = compare_with_trace("pow", 2, 3 * LONG, monkeypatch)
    assert compared >= 5 and sim.events > CAPACITY


@pytest.mark.slow
@pytest.mark.parametrize("name", EXPLAINED)
def test_the_counts_hold_with_many_seeds(name, monkeypatch):
    for seed in range(100, 110):
        assert compare_with_trace(name, seed, (SHORT, LONG)[seed % 2], monkeypatch)[0]


@pytest.mark.integration
def test_the_line_of_a_fault_that_replaces_another_gets_its_own_count():
    script = ["at 2s loss 10%", "at 4s loss 80%"]
    messages, _ = complete_trace("gossip", 16382, script, 10, None)
    moment = Moment(history_of("gossip", 16382, script, 10))
    lost = [event[CAUSE] for index, event in messages if index and event[KIND] == Kind.LOST]
    replaced = faults_before(moment.sim, moment.sim.events)[-1].start_event
    earlier = sum([cause < replaced for cause in lost])
    assert f"10% loss on all links, {earlier} messages were lost." in moment.line("loss 10%").text
    assert f"80% loss on all links, {len(lost) - earlier} messages have been lost." in moment.line("loss 80%").text


@pytest.mark.integration
def test_a_slow_link_delays_the_message_that_an_agent_sends_as_it_leaves(monkeypatch):
    compared, sim = compare_with_trace("scaling", 105, 20, monkeypatch)
    assert compared and sim.lifecycle.left
