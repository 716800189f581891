"""The local search tries further faults at the steps of a recovery, while the earlier fault is still active."""

from collections import Counter
from itertools import groupby, islice

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.streams import Stream
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, safety
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario
from engine.runtime.events import KIND, MESSAGE, TARGET, TIME, Kind
from engine.tools.hunt import hunter
from engine.tools.hunt.event_faults import next_event
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.lasting_faults import start_with_lasting_fault
from engine.tools.hunt.local import LocalCorpus
from engine.tools.hunt.schedule import CorpusEntry, Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.strategies import LOCAL, STRATEGIES, TrialPlan, run_plan

PRIMARY, BACKUP, REGISTRY = range(3)


class Heartbeat(Message):
    pass


class Claim(Message):
    pass


class Grant(Message):
    epoch: int


class Primary(Agent):
    def on_start(self):
        self.on_timer("beat")

    def on_timer(self, name):
        self.ctx.send(BACKUP, Heartbeat())
        self.ctx.set_timer("beat", 100 * MILLISECOND)


class Backup(Agent):
    """Claims the primary's place after a silence."""

    def on_heartbeat(self, sender, heartbeat):
        self.ctx.set_timer("silence", 400 * MILLISECOND)

    def on_timer(self, name):
        self.ctx.note("suspects")
        self.ctx.send(REGISTRY, Claim())

    def on_grant(self, sender, grant):
        self.ctx.note("takes-over", epoch=grant.epoch)


class Registry(Agent):
    def on_claim(self, sender, claim):
        self.ctx.send(sender, Grant(self.ctx.now))


class Failover(Scenario):
    name = "failover"
    horizon = 5.0
    roles = (Role("primary", Primary, 1), Role("backup", Backup, 1), Role("registry", Registry, 1))


class FragileFailover(Failover):
    @safety("takes-over")
    def one_takeover_per_epoch(self, sim, noted, memory):
        """The backup takes over once in each epoch."""
        first = memory.setdefault(noted.data["epoch"], noted.index)
        return "" if first == noted.index else "the backup took over twice"


class LeasingPrimary(Primary):
    def on_timer(self, name):
        self.ctx.send(REGISTRY, Heartbeat())
        super().on_timer(name)


class RetryingBackup(Backup):
    def on_timer(self, name):
        super().on_timer(name)
        self.ctx.set_timer("silence", 400 * MILLISECOND)


class ForgetfulRegistry(Registry):
    """Ignores claims while the primary's lease lasts, but forgets the lease in a crash."""

    def __init__(self, params):
        super().__init__(params)
        self.lease_end = 0

    def on_heartbeat(self, sender, heartbeat):
        self.lease_end = self.ctx.now + 300 * MILLISECOND

    def on_claim(self, sender, claim):
        if self.ctx.now > self.lease_end:
            self.ctx.note("grants")
            super().on_claim(sender, claim)


class GuardedFailover(Failover):
    roles = (
        Role("primary", LeasingPrimary, 1),
        Role("backup", RetryingBackup, 1),
        Role("registry", ForgetfulRegistry, 1),
    )

    @safety("grants")
    def one_primary(self, sim, noted, memory):
        """The registry grants no claim within 100 ms after a heartbeat has reached it."""
        events = [event for event in sim.trace.ring if event[KIND] == Kind.DELIVER and event[TARGET] == REGISTRY]
        beats = [event[TIME] for event in events if event[MESSAGE] == Heartbeat()]
        return "the lease was still valid" if beats and sim.now - max(beats) < 100 * MILLISECOND else ""


def crashed_primary(space):
    """Return the trial in which the primary stays down, and its corpus entry for the backup's suspicion."""
    result = space.base.run(Schedule(0, {}, (Fault(SECOND, "crash primary"),), 2 * SECOND))
    return result, CorpusEntry(result.schedule, result.coverage["backup", "", "suspects"])


def local_trials(space, plans):
    entry = crashed_primary(space)[1]
    tries = Counter()
    for number in range(plans):
        for result in run_plan(space, TrialPlan(LOCAL, number, entry, tries)):
            tries.update([result.situation] if result.situation else [])
            yield result


@pytest.mark.integration
def test_every_fault_is_tried_at_each_step_of_the_recovery_and_replays_from_its_schedule():
    space = SearchSpace(Failover, {})
    results = list(local_trials(space, 6))
    situations = [one.situation for one in results if one.situation and one.situation.has_active_fault]
    assert {(one.event, one.is_before_next) for one in situations} >= {
        ("backup suspects", False),
        ("registry claim", True),
        ("registry claim", False),
        ("backup takes-over grant", True),
        ("backup takes-over grant", False),
    }
    verbs = {fault.text.split()[0] for one in results for fault in one.schedule.faults}
    assert verbs == {"crash", "restart", "partition", "heal", "drop", "duplicate", "deliver"}
    for result in results[::5]:
        again = space.base.run(result.schedule)
        assert (again.events, again.coverage) == (result.events, result.coverage)


@pytest.mark.integration(everywhere=True)
def test_a_bug_that_needs_a_second_fault_during_the_recovery_is_found_and_minimized():
    space = SearchSpace(FragileFailover, {}, faults=("crash", "duplicate"))
    counterexample = next(result for result in local_trials(space, 6) if result.violation)
    first, second = Shrinker(space, counterexample).shrink().script
    assert first.endswith("crash primary") and second.endswith("duplicate claim backup > registry")


def test_only_the_named_kinds_of_fault_are_added():
    results = local_trials(SearchSpace(Failover, {}, faults=("loss",)), 1)
    added = {fault.text.split()[0] for one in results for fault in one.schedule.faults if "primary" not in fault.text}
    assert added == {"drop", "restart"}  # the restart repairs the crash of the primary


def test_the_corpus_keeps_the_reactions_to_a_fault_and_takes_their_kinds_in_turn():
    space = SearchSpace(Failover, {})
    corpus = LocalCorpus(space.base, Stream(0, "test"))
    corpus.add(space.base.run(Schedule(0, {}, (), SECOND)))
    assert corpus.choose() is None
    result, _ = crashed_primary(space)
    corpus.add(result)
    expected = {time for (_, _, kind), time in result.coverage.items() if kind != "crash"}
    chosen = [corpus.choose() for _ in range(20)]
    times = [entry.time for entry in chosen if entry]
    assert len(expected) == 3 and set(times[:3]) == expected
    assert None in chosen, "some probes start with a new outage"


def test_a_new_outage_begins_just_before_a_message_and_may_cut_a_single_link():
    setup = SearchSpace(Failover, {}).base
    entries = [start_with_lasting_fault(setup, Stream(number, "test"), ("crash", "isolate")) for number in range(30)]
    assert {fault.text for entry in entries for fault in entry.prior_faults} == {
        "crash primary",
        "partition primary | *",
        "partition backup | *",
        "partition primary | backup",
        "partition primary > backup",
    }
    sim = setup.space.start_simulation(entries[0].schedule)
    sim.run_to(entries[0].time - 1)
    assert next_event(sim)[TIME] == entries[0].time and next_event(sim)[MESSAGE] == Heartbeat()
    assert not start_with_lasting_fault(setup, Stream(0, "test"), ("drop",)).prior_faults


@pytest.mark.integration(everywhere=True)
def test_the_earlier_fault_outlasts_the_further_one():
    results = list(local_trials(SearchSpace(Failover, {}, faults=("crash",)), 6))
    interrupted = [one for one in results if Fault(one.schedule.repair_at, "restart *") in one.repairs]
    ends = [one.schedule.faults[-1] for one in interrupted]
    assert {end.text for end in ends} == {"restart backup", "restart registry"}
    assert max(end.at for end in ends) > SECOND + 400 * MILLISECOND + SearchSpace(Failover, {}).base.outages.long


@pytest.mark.integration
def test_a_receiver_is_restarted_just_before_a_request_that_it_would_ignore():
    search = Hunter(SearchSpace(GuardedFailover, {}, faults=("crash", "partition")), (LOCAL,))
    *_, counterexample = islice(search.results(), 2_000)
    assert counterexample.violation and counterexample.violation.invariant == "one-primary"


@pytest.mark.integration
def test_the_local_search_does_not_change_the_schedules_of_the_other_strategies():
    def schedules(strategies):
        results = Hunter(SearchSpace(Failover, {}, faults=("crash",)), strategies).results()
        return list(islice((one.schedule for one in results if one.strategy != LOCAL), 150))

    assert schedules(STRATEGIES) == schedules(tuple(name for name in STRATEGIES if name != LOCAL))


@pytest.mark.integration
@pytest.mark.parametrize("limit", ["LOCAL_EVENT_SHARE", "LOCAL_RUN_SHARE"])
def test_the_local_search_pauses_while_it_is_over_its_share(monkeypatch, limit):
    monkeypatch.setattr(hunter, "LOCAL_EVENT_SHARE", 1)
    monkeypatch.setattr(hunter, "LOCAL_RUN_SHARE", 1)

    def rounds_with_local_plans(share):
        monkeypatch.setattr(hunter, limit, share)
        results = Hunter(SearchSpace(Failover, {}, faults=("crash",)), ("random", LOCAL)).results()
        return sum(strategy == LOCAL for strategy, _ in groupby(one.strategy for one in islice(results, 300)))

    assert rounds_with_local_plans(0) == 1 < rounds_with_local_plans(1)
