"""Compares each stop of an auction with the trace and the agents at that moment."""

from engine.base.duration import SECOND, format_span
from scenarios.auction.commentary.stories.cheat import Cheat
from scenarios.auction.commentary.stories.contractors import Bar, ContractorReturn, LostTask, MissingReply
from scenarios.auction.commentary.stories.late_bids import LateBids
from scenarios.auction.commentary.stories.managers import Failover, VoterLoss, VoterReturn
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.messages import Grant
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, numbers_in
from tests.support.told_stories import play_through, press_through, start_demo


def played(script, seconds, seed=5, **params):
    """Return the run, and its checked stops."""
    driver = start_demo("auction", seed, script, **params)
    return driver.sim, checked_stops(driver.sim, play_through(driver, seconds), CHECKS)


def suggested(title, seed, **params):
    """Return the run, and the checked stops to which `N` leads for the suggested fault with this `title`."""
    driver = start_demo("auction", seed, **params)
    return driver.sim, checked_stops(driver.sim, press_through(driver, title), CHECKS)


def noted(sim, kind, **fields):
    return [one for one in notes_of(sim, kind) if all(one.data[name] == value for name, value in fields.items())]


def leader(sim):
    return cluster.acting_managers(sim)[0]


# A contractor


def check_held_task(sim, story, stop):
    if type(story) is LostTask:
        assert story.subject.manager(sim).contract_net.leases.held[story.task].holder == story.contractor
        assert_gives(stop.text, story.name, story.task)


def check_failed_award(sim, story, stop):
    if not stop.is_ending:
        assert isinstance(stop.note.data, notes.LeaseLost | notes.GivenBack) and stop.note.data.task == story.task
        assert_gives(stop.text, story.task)


def check_new_award(sim, story, stop):
    record = story.subject.record(sim)
    if stop.is_ending:
        assert record.state in ("done", "expired", "refused")
    elif stop.note:
        assert stop.note == noted(sim, notes.Awarded, task=story.task)[-1]
        assert_gives(stop.brief, sim.names[stop.note.data.to], story.task)
    else:
        assert not record.bids and record.refusals and all(one.busy for one in record.refusals.values())


def check_result(sim, story, stop):
    if not stop.is_ending:
        [paid] = noted(sim, notes.Paid, task=story.task)
        assert stop.note == noted(sim, notes.Delivered, task=story.task)[-1]
        assert_gives(stop.text, sim.names[paid.data.to], story.task, f"{paid.data.amount:.2f}")


def check_wait_for_reply(sim, story, stop):
    call = noted(sim, notes.Announced, task=story.task)[-1]
    assert_gives(stop.text, story.task, story.name, format_span(stop.note.time - call.time))


def check_bar(sim, story, stop):
    bar = stop.note.data
    assert bar.contractor in sim.agents[stop.note.agent].reputation.barred
    assert_gives(stop.text, sim.names[bar.contractor], format_span(bar.lasts), format_trust(bar.trust))


def check_trust(sim, story, stop):
    manager = cluster.acting_manager(sim, story.market)
    trust = cluster.next_trust(manager, story.contractor)
    if trust < 1 and not cluster.is_barred(manager, story.contractor):
        assert_gives(stop.text, format_trust(trust), f"{1 / trust:.2f}")


def check_overdue_work(sim, story, stop):
    record = story.subject.record(sim)
    promised, award = record.bids[story.cheat].lasts, noted(sim, notes.Awarded, task=story.task)[-1]
    assert record.overdue and sim.now - award.time > OVERDUE_FACTOR * promised + sim.params.lease * SECOND
    assert_gives(stop.text, story.task, format_span(promised))


def check_unpaid_cheat(sim, story, stop):
    assert not noted(sim, notes.Paid, task=story.task, to=story.cheat)
    assert (story.subject.record(sim).state == "done") != stop.is_ending


# A manager


def check_vote(sim, story, stop):
    vote = sim.trace.event(stop.note.index)
    assert stop.note == noted(sim, notes.TookOver)[-1] and isinstance(vote.message, Grant)
    assert_gives(stop.text, sim.names[stop.note.agent], vote.peer)


def check_postponed_tasks(sim, story, stop):
    held, wait = waiting.held_back_tasks(leader(sim)), noted(sim, notes.TookOver)[-1].data.wait
    assert_gives(stop.text, len(held), format_span(round(wait * SECOND)))


def check_first_award(sim, story, stop):
    takeover = noted(sim, notes.TookOver)[-1]
    awards = [note for note in noted(sim, notes.Awarded) if note.time > takeover.time]
    assert stop.note == next(iter(awards), None)


def check_guarantee(sim, story, stop):
    assert stop.invariant == next(iter(sim.invariant_checker.broken), "")


def check_lone_payment(sim, story, stop):
    assert stop.note.data.alone
    assert_gives(stop.text, stop.note.data.task, sim.names[story.voter])


def check_standby(sim, story, stop):
    leadership = sim.agents[story.voter].leadership
    assert not leadership.acting and leadership.term == leader(sim).leadership.term
    assert stop.invariant or leadership.term in numbers_in(stop.text)


def check_wider_window(sim, story, stop):
    if not stop.is_ending:
        assert noted(sim, notes.Late)
        assert_gives(stop.text, format_span(story.window), format_span(leader(sim).bidding.bid_window))


CHECKS = {
    (LostTask, "open"): check_held_task,
    (LostTask, "lease_ends"): check_failed_award,
    (LostTask, "new_award"): check_new_award,
    (LostTask, "result"): check_result,
    (MissingReply, "next_award"): check_wait_for_reply,
    (Bar, "bar"): check_bar,
    (ContractorReturn, "open"): check_trust,
    (Cheat, "overdue"): check_overdue_work,
    (Cheat, "trust_falls"): check_failed_award,
    (Cheat, "outcome"): check_unpaid_cheat,
    (Failover, "vote"): check_vote,
    (Failover, "old_leases"): check_postponed_tasks,
    (Failover, "first_award"): check_first_award,
    (Failover, "guarantee"): check_guarantee,
    (VoterLoss, "payment"): check_lone_payment,
    (VoterReturn, "caught_up"): check_standby,
    (LateBids, "wider_window"): check_wider_window,
}
