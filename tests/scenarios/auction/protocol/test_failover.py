"""Manager failover after crashes and under clock skew."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.misbehaviour import world_of
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.leadership import BEAT_TIMER, WATCH_TIMER
from scenarios.auction.protocol.messages import ROUNDS_PER_TERM, Holding, Result, Takeover
from scenarios.launch import launch
from tests.scenarios.auction.support import MANAGER, announced_task, idle_agent, ids_of
from tests.support.guilty_faults import demo_with
from tests.support.handlers import expire, notes_of, receive, restarted, set_time, timer_delay, types_of
from tests.support.invariants import violated

TOGETHER = "at 4s crash m-1,s-1\nat 8s restart m-1,s-1"
SKEWS = ("+0.01%", "-0.01%", "+1%", "-1%", "+50%", "-50%")


@pytest.mark.integration
@pytest.mark.parametrize("latency", [0.005, 0.02, 0.1])
def test_managers_that_restart_together_elect_a_leader(latency: float) -> None:
    for seed in range(10):
        sim = launch("auction", {"latency_model": "constant", "latency": latency, "tasks": 20}, seed, TOGETHER)
        sim.run(until=60)
        assert sim.over.startswith("every task has ended"), seed
        assert violated(sim) == []


@pytest.mark.integration
@pytest.mark.parametrize("who", ["m-1", "s-1", "w-1", "c-01", "*"])
@pytest.mark.parametrize("skew", SKEWS)
def test_clock_skew_causes_no_livelock(who: str, skew: str) -> None:
    script = f"at 1s skew {who} {skew}\nat 4s crash m-1\nat 9s restart m-1"
    sim = launch("auction", {"tasks": 16}, 3, script)
    sim.run(events=60_000, until=120)
    assert sim.over or sim.seconds >= 120
    assert not [note for note in sim.trace.notes if note.kind == "failed"]


@pytest.mark.parametrize("skew", SKEWS)
def test_clock_skew_causes_no_livelock_among_traders(skew: str) -> None:
    sim = launch("auction", {"tasks": 16, "mode": "neighbours"}, 3, f"at 1s skew c-0* {skew}")
    sim.run(events=60_000, until=300)
    assert sim.over or sim.seconds >= 300


@pytest.mark.parametrize("who", ["m-1", "m-1,s-1", "*"])
@pytest.mark.parametrize("offset", ["-1h", "+1h"])
@pytest.mark.parametrize("more", ["", "\nat 5s crash m-1\nat 20s restart m-1"])
def test_a_temporary_clock_offset_loses_no_task(who: str, offset: str, more: str) -> None:
    script = f"at 4s skew {who} {offset}\nat 8s skew {who} +0s{more}"
    sim = launch("auction", {"tasks": 20}, 3, script)
    sim.finish()
    assert sim.seconds < 60
    assert sim.metrics()["tasks_done"] == 20
    assert violated(sim) == []


@pytest.mark.parametrize("offset", ["-1h", "+1h"])
def test_traders_survive_a_temporary_clock_offset(offset: str) -> None:
    params = {"tasks": 20, "mode": "neighbours", "topology": "ring"}
    sim = launch("auction", params, 3, f"at 4s skew c-0* {offset}\nat 8s skew c-0* +0s")
    sim.finish()
    assert sim.seconds < 60
    assert sim.metrics()["tasks_done"] >= 19
    assert violated(sim) == []


def edit_next(sim: Simulation, kind: str, change: str, to: str = "") -> None:
    """Edit the next message of `kind` that is in flight."""
    while True:
        for event in sim.calendar:
            if type(event[5]).__name__ == kind and sim.names[event[2]].startswith(to):
                sim.apply(f"edit m{event[1]} {change}")
                return
        sim.step()


@pytest.mark.integration
@pytest.mark.parametrize("term", [10**12, (1 << 60) - 1, 250])
@pytest.mark.parametrize(
    ("kind", "to"), [("Heartbeat", "w"), ("Heartbeat", "s"), ("Claim", ""), ("Takeover", ""), ("Call", "c")]
)
def test_the_market_recovers_from_a_forged_term(kind: str, to: str, term: int) -> None:
    sim = launch("auction", {"tasks": 14, "gap": 0.8}, 2, "at 4s crash m-1\nat 12s restart m-1")
    sim.run(until=3.0)
    edit_next(sim, kind, f"term={term}", to)
    sim.finish()
    assert sim.metrics()["tasks_done"] == 14
    assert violated(sim) == []
    sim.run(until=sim.seconds + 30)
    terms = {agent.terms[0] for agent in sim.agents if isinstance(agent, Contractor)}
    assert len(terms) == 1, "all contractors follow whoever acts"


def test_a_lone_manager_adopts_a_higher_term() -> None:
    sim = launch("auction", {"tasks": 4}, 1, "at 1s join 1 manager\nat 5s announce m-12 2")
    sim.run(until=5.0)
    edit_next(sim, "Call", "term=77", "c-03")
    for moment in (8.0, 12.0):  # it hears of the term by the first call, and the second tells everybody
        sim.run(until=moment)
        sim.apply("announce m-12 1")
    sim.finish()
    assert sim.metrics()["tasks_done"] == 7
    assert {agent.terms[11] for agent in sim.agents if isinstance(agent, Contractor)} == {77}


def test_failover_works_at_extreme_latency() -> None:
    sim = launch("auction", {"latency": 3600.0, "tasks": 2, "deadline": 3600.0}, 1, "at 1h crash m-1")
    sim.run(until=400_000)
    assert not sim.failures
    assert sim.metrics()["takeovers"] == 1


@pytest.mark.parametrize(("term", "is_believed"), [(1, True), (2, False)])
def test_a_manager_believes_contractors_only_about_awards_of_its_predecessors(term: int, is_believed: bool) -> None:
    """For awards of its own term, the manager's records take precedence."""
    sim = launch("auction", {"tasks": 3, "gap": 0.0}, 1, "at 10ms crash m-1")
    while not (manager := sim.agent(sim.ids["s-1"])).leadership.acting:  # type: ignore[attr-defined]
        sim.step()
    assert isinstance(manager, Manager) and manager.leadership.term == 2
    contractor, round = sim.ids["c-01"], term * ROUNDS_PER_TERM + 1
    at_work, done, late = manager.tasks.values()
    assert {record.state for record in manager.tasks.values()} == {"waiting"}
    manager.on_holding(contractor, Holding(0, 2, ((at_work.task.id, round, 1.0),), ((done.task.id, round, 1.0),)))
    assert (at_work.state, done.state) == (("awarded", "done") if is_believed else ("waiting", "waiting"))
    number = sim.calendar.number
    manager.on_result(contractor, Result(late.task.id, 0, round))
    asked = [event[5] for event in sim.calendar if event[1] > number]
    assert asked == ([Takeover(0, 2)] if is_believed else [])


# A network that is slower than the parameters say


def delays(sim: Simulation) -> list[float]:
    """Return the seconds for which each new leader held back the old tasks."""
    return [manager.handover.takeover_delay / 1e6 for manager in sim.alive(Manager) if manager.handover.takeover_delay]


@pytest.mark.integration
@pytest.mark.parametrize("latency", ["600ms", "900ms", "1s"])
def test_every_task_is_done_and_paid_after_the_latency_rises(latency: str) -> None:
    sim = launch("auction", {}, 1, f"at 3s latency {latency}")
    sim.finish(events=10_000)
    assert sim.over == "every task has ended (24 done)"
    assert not any(contractor.unpaid for contractor in sim.alive(Contractor))


@pytest.mark.integration
@pytest.mark.parametrize("latency", ["700ms", "1s", "5s"])
def test_a_standby_takes_over_on_a_slow_network(latency: str) -> None:
    sim = launch("auction", {"tasks": 6}, 1, f"at 1s latency {latency}\nat 1s crash m-1")
    sim.finish(events=10_000)
    assert sim.over.startswith("every task has ended")
    assert (sim.metrics()["takeovers"], violated(sim)) == (1, [])


@pytest.mark.integration
@pytest.mark.parametrize("more", ["", "\nat 20.1s crash w-1\nat 20.2s restart w-1"])
def test_a_successor_waits_for_extended_leases_that_only_the_witness_knows_of(more: str) -> None:
    slow = "at 1s crash s-1\nat 1s latency 2s\nat 20s latency default\nat 20s partition m-1,contractor | *"
    sim = launch("auction", {"continuous": True}, 1, f"{slow}\nat 20s restart s-1{more}")
    sim.run(until=60)
    assert "one-manager" not in violated(sim)
    assert delays(sim) == [pytest.approx(3 + 0.85 + 8)]  # the lease, a window, and two round trips


@pytest.mark.integration
def test_the_extension_ends_when_the_network_is_fast_again() -> None:
    script = "at 1s latency 2s\nat 20s latency default\nat 60s crash m-1"
    sim = launch("auction", {"continuous": True, "gap": 5}, 1, script)
    sim.run(until=63)
    assert delays(sim) == [pytest.approx(3 + 0.85)]


def test_the_late_acks_of_frozen_voters_do_not_extend_the_lease() -> None:
    sim = launch("auction", {"tasks": 2}, 1, "at 1s freeze s-1,w-1\nat 9s thaw *")
    sim.run(until=12)
    assert [manager.voter.extension for manager in sim.alive(Manager)] == [0, 0]


@pytest.mark.integration
def test_a_lease_that_cannot_be_renewed_in_time_gets_a_recommendation() -> None:
    def run(**params: float) -> Simulation:
        sim = launch("auction", params, 0, "at 3s latency 2s")
        sim.finish()
        return sim

    short = run()
    assert "lease=12" in " ".join(map(str, short.findings()))
    assert run(lease=12).metrics()["leases_lost"] < short.metrics()["leases_lost"]


@pytest.mark.parametrize(
    ("params", "advice"),
    [
        ({"window": 0.1}, ["try window=0, which is automatic"]),
        ({"lease": 0.1}, ["try lease=0.3"]),
        ({"latency": 2}, []),
    ],
)
def test_a_timeout_that_a_round_trip_does_not_fit_gives_a_warning(params: dict[str, float], advice: list[str]) -> None:
    assert [warning.rpartition("; ")[2] for warning in launch("auction", params, 1).warnings] == advice


def test_the_status_line_promises_no_takeover_while_late_heartbeats_arrive() -> None:
    sim = launch("auction", {"tasks": 8}, 1, "at 3s latency 1s", record=True)
    sim.run(until=6)
    assert Framer(sim).headline().texts[0].startswith("No leading manager: m-1 got no ack in time to renew its lease")


def test_a_witness_grants_only_a_higher_term_after_a_full_lease() -> None:
    witness = idle_agent("w-1")
    (standby,), lease = ids_of(witness, "s-1"), witness.leadership_lease
    set_time(witness, lease - 1)
    assert receive(witness, standby, messages.Claim(0, 2)) == []
    set_time(witness, lease)
    assert receive(witness, standby, messages.Claim(0, 1)) == []
    assert receive(witness, standby, messages.Claim(0, 2)) == [messages.Grant(0, 2)]
    assert receive(witness, MANAGER, messages.Claim(0, 3)) == []  # the claimant has one lease for its first heartbeat
    assert receive(witness, MANAGER, messages.Heartbeat(0, 1, 0)) == [messages.Later(0, 2)]


def test_a_restarted_witness_keeps_its_promise_and_counts_its_start_as_a_heartbeat() -> None:
    witness = idle_agent("w-1")
    world_of(witness).apply("crash m-1, s-1")
    witness.voter.promised[0], witness.voter.extension = 3, 700
    world_of(witness).run(until=5)
    witness = restarted(witness)
    assert (
        witness.voter.promised_term(0),
        witness.voter.time_since_heartbeat(witness.ctx, 0),
        witness.voter.current_extension(witness.ctx),
    ) == (3, 0, 700)


def test_a_witness_honours_the_longest_extension_until_its_leases_have_expired() -> None:
    witness = idle_agent("w-1")
    base = witness.leadership_lease
    for extension in (SECOND, 10):
        receive(witness, MANAGER, messages.Heartbeat(0, 1, 0, extension))
    expiry = 2 * (base + SECOND) + 3 * SECOND
    set_time(witness, expiry - 1)
    assert witness.leadership_lease == base + SECOND
    set_time(witness, expiry)
    assert witness.leadership_lease == base


@pytest.mark.parametrize(("term", "sent", "start"), [(1, 30_000, 30_000), (2, 30_000, 0), (1, 50_001, 0)])
def test_an_ack_of_this_term_renews_the_lease_from_the_heartbeat(term: int, sent: int, start: int) -> None:
    manager = idle_agent("m-1")
    set_time(manager, 50_000)
    receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, term, sent))
    receive(
        manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, 0)
    )  # an older ack does not shorten the lease
    assert manager.leadership.lease_expiry == start + manager.leadership_lease


def test_an_ack_of_the_witness_does_not_count_for_the_partner() -> None:
    manager = idle_agent("m-1")
    set_time(manager, 50_000)
    receive(manager, *ids_of(manager, "w-1"), messages.HeartbeatAck(0, 1, 0))
    assert manager.leadership.last_partner_ack == 0


@pytest.mark.parametrize("term", [1, 2])
@pytest.mark.parametrize("is_heartbeat", [False, True])
def test_a_leader_steps_down_only_for_a_higher_term(term: int, is_heartbeat: bool) -> None:
    manager, record, _ = announced_task()
    set_time(manager, 50_000)
    receive(
        manager, manager.leadership.partner, messages.Heartbeat(0, term, 0) if is_heartbeat else messages.Later(0, term)
    )
    expected = (True, False, "bidding", True) if term == 1 else (False, True, "waiting", False)
    assert (
        manager.leadership.acting,
        manager.leadership.stale,
        record.state,
        ("close", "x") in manager.ctx.timers,
    ) == expected


def test_a_leader_grants_its_partners_claim_only_well_after_its_lease() -> None:
    manager = idle_agent("m-1")
    earliest = manager.leadership.lease_expiry + manager.leadership_lease // 4
    set_time(manager, earliest - 1)
    assert receive(manager, manager.leadership.partner, messages.Claim(0, 2)) == []
    set_time(manager, earliest)
    assert receive(manager, *ids_of(manager, "c-01"), messages.Claim(0, 2)) == []
    assert receive(manager, manager.leadership.partner, messages.Claim(0, 2)) == [messages.Grant(0, 2)]
    assert not manager.leadership.acting


def claiming_standby():
    standby = idle_agent("s-1")
    set_time(standby, standby.election_timeout)
    assert types_of(expire(standby, ("watch", ""))) == [messages.Claim] * 2
    return standby


def test_a_standby_claims_only_after_more_than_a_lease_without_heartbeats() -> None:
    standby = idle_agent("s-1")
    assert standby.election_timeout >= standby.leadership_lease * 9 // 8
    set_time(standby, standby.election_timeout - 1)
    assert expire(standby, ("watch", "")) == []


def test_a_new_leader_counts_its_lease_from_the_claim() -> None:
    standby = claiming_standby()
    claimed_at = standby.leadership.claimed_at
    set_time(standby, claimed_at + 1000)
    receive(standby, MANAGER, messages.Grant(0, 2, claimed_at))
    assert (standby.is_leader, standby.leadership.term, standby.voter.promised_term(0)) == (True, 2, 2)
    assert standby.leadership.lease_expiry == claimed_at + standby.leadership_lease


@pytest.mark.parametrize("obstacle", ["heartbeat", "promise", "expired", "other term"])
def test_a_grant_that_no_longer_applies_makes_no_leader(obstacle: str) -> None:
    standby = claiming_standby()
    if obstacle == "heartbeat":
        receive(standby, MANAGER, messages.Heartbeat(0, 1, 0))
    elif obstacle == "promise":
        standby.voter.promised[0] = 2
    elif obstacle == "expired":
        set_time(standby, standby.leadership.claimed_at + standby.leadership_lease)
    receive(standby, MANAGER, messages.Grant(0, 3 if obstacle == "other term" else 2, standby.leadership.claimed_at))
    assert not standby.leadership.acting


def test_a_leader_sends_four_heartbeats_per_lease() -> None:
    manager = idle_agent("m-1")
    assert types_of(expire(manager, ("beat", ""))) == [messages.Heartbeat] * 2
    assert timer_delay(manager, ("beat", "")) == manager.leadership_lease // 4


def test_two_late_round_trips_request_an_extension_and_a_fast_one_ends_it() -> None:
    manager, requested = idle_agent("m-1"), []
    for sent, now in ((0, 2), (2, 4), (4, 5), (5, 5)):
        set_time(manager, now * SECOND)
        receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, sent * SECOND))
        requested.append(manager.leadership.requested_extension // SECOND)
    assert requested == [0, 4, 4, 0]


def test_a_leader_relies_only_on_an_extension_that_a_voter_has_confirmed() -> None:
    manager = idle_agent("m-1")
    base, manager.leadership.requested_extension = manager.leadership.lease_expiry, 5 * SECOND
    for confirmed in (0, SECOND):
        receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, 0, extension=confirmed))
        assert (manager.leadership.lease_expiry, manager.leadership.granted_extension) == (base + confirmed, confirmed)


def test_a_standby_adopts_the_extension_and_is_stale_only_in_a_new_term() -> None:
    standby = idle_agent("s-1")
    timeout, lease = standby.election_timeout, standby.leadership_lease
    set_time(standby, SECOND)
    for term in (1, 2):
        (ack,) = receive(standby, MANAGER, messages.Heartbeat(0, term, 0, lease))
        assert ack.stale == (term == 2)
    assert (standby.leadership.requested_extension, standby.election_timeout) == (lease, 2 * timeout)


def test_a_new_leader_gives_its_partner_two_leases_to_answer() -> None:
    standby = claiming_standby()
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at + 1))
    assert not standby.leadership.acting  # the grant answers a claim that was never sent
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at))
    assert standby.leadership.last_partner_ack == standby.ctx.steady


def test_each_manager_starts_with_the_voters_and_timers_of_its_role() -> None:
    leader = idle_agent("m-2", managers=2)
    standby = world_of(leader).agents[leader.leadership.partner]
    assert (leader.leadership.voters, standby.leadership.voters) == (
        ids_of(leader, "s-2", "w-1"),
        ids_of(leader, "m-2", "w-1"),
    )
    assert BEAT_TIMER in leader.ctx.timers and timer_delay(leader, WATCH_TIMER) == leader.election_timeout // 2
    assert timer_delay(standby, WATCH_TIMER) == standby.election_timeout


def test_a_leader_never_claims_a_term() -> None:
    manager = idle_agent("m-1")
    set_time(manager, 10 * SECOND)
    assert expire(manager, WATCH_TIMER) == []


def test_a_heartbeat_restarts_the_election_timeout() -> None:
    standby = idle_agent("s-1")
    set_time(standby, 1)
    receive(standby, MANAGER, messages.Heartbeat(0, 1, 0))
    set_time(standby, standby.election_timeout)
    assert expire(standby, WATCH_TIMER) == [] and timer_delay(standby, WATCH_TIMER) == 1


def test_each_claim_has_a_higher_term_and_a_new_random_timeout() -> None:
    standby, timeouts = idle_agent("s-1"), []
    standby.voter.promised[0] = 4
    set_time(standby, 10 * SECOND)
    for term in range(5, 45):
        assert expire(standby, WATCH_TIMER) == [messages.Claim(0, term, 10 * SECOND)] * 2
        assert timer_delay(standby, WATCH_TIMER) == standby.election_timeout // 2
        timeouts.append(standby.election_timeout / standby.leadership_lease)
    assert 9 / 8 <= min(timeouts) < 1.2 and 1.3 < max(timeouts) < 11 / 8


def test_a_manager_without_a_partner_leads_without_a_lease_and_adopts_a_higher_term() -> None:
    sim = world_of(idle_agent("m-1"))
    sim.apply("join manager")
    sim.run(until=0)
    manager = restarted(sim.agents[-1])
    set_time(manager, 1000 * SECOND)
    receive(manager, 0, messages.Later(manager.market, 3))
    assert (manager.is_leader, manager.leadership.is_single(manager.ctx), manager.leadership.term) == (True, True, 3)
    assert expire(manager, BEAT_TIMER) == []


def test_a_leader_that_steps_down_rejects_its_old_term_and_stays_stale() -> None:
    manager = idle_agent("m-1")
    set_time(manager, SECOND)
    receive(manager, 0, messages.Later(0, 3))
    assert manager.leadership.term == 3 and not manager.is_leader
    assert receive(manager, manager.leadership.partner, messages.Heartbeat(0, 2, 0, SECOND)) == [messages.Later(0, 3)]
    assert manager.leadership.requested_extension == 0
    for _ in range(2):
        assert receive(manager, manager.leadership.partner, messages.Heartbeat(0, 3, 0))[0].stale
    assert len(notes_of(manager, notes.SteppedDown)) == 1


def test_a_standby_ignores_the_replies_that_are_meant_for_a_leader() -> None:
    standby = idle_agent("s-1")
    set_time(standby, SECOND)
    for message in (messages.HeartbeatAck(0, 1, SECOND), messages.Later(0, 2)):
        receive(standby, MANAGER, message)
    assert (standby.leadership.lease_expiry, standby.leadership.term) == (0, 1)


@pytest.mark.parametrize(("delay", "term"), [(-1, 1), (0, 2)])
def test_a_standby_grants_a_claim_after_a_lease_and_then_needs_a_full_copy(delay: int, term: int) -> None:
    standby = idle_agent("s-1")
    receive(standby, MANAGER, messages.Heartbeat(0, 1, 0))
    set_time(standby, standby.leadership_lease + delay)
    receive(standby, MANAGER, messages.Claim(0, 2))
    assert (standby.leadership.term, standby.leadership.stale) == (term, term == 2)


def test_a_grant_is_valid_for_the_extension_that_it_confirms() -> None:
    standby = claiming_standby()
    set_time(standby, standby.leadership.claimed_at + standby.leadership_lease + SECOND - 1)
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at, SECOND))
    assert standby.is_leader


@pytest.mark.parametrize(("hears_leader", "extension"), [(False, 6 * SECOND), (True, 0)])
def test_two_late_grants_in_a_row_request_an_extension(hears_leader: bool, extension: int) -> None:
    standby = claiming_standby()
    timeout = standby.election_timeout
    for _ in range(2):
        sent = standby.ctx.steady
        set_time(standby, sent + 3 * SECOND)
        if hears_leader:
            receive(standby, MANAGER, messages.Heartbeat(0, 1, 0))
        receive(standby, MANAGER, messages.Grant(0, 2, sent))
    assert standby.leadership.requested_extension == extension
    assert standby.election_timeout == (timeout if hears_leader else 4 * timeout)


def test_the_election_timeout_stays_long_while_a_confirmed_extension_may_be_in_use() -> None:
    standby = idle_agent("s-1")
    timeout = standby.election_timeout
    for extension in (standby.leadership_lease, 0):
        receive(standby, MANAGER, messages.Heartbeat(0, 1, 0, extension))
    assert standby.election_timeout == 2 * timeout


@pytest.mark.parametrize(
    ("round_trips_ms", "confirmed", "requested_ms"),
    [
        ((1500, 1500), 0, 0),
        ((1501, 1501), 0, 3002),
        ((2500, 2500), SECOND, 0),
        ((1501, 1500, 1501), 0, 0),
        ((1501, 1501, 500), 0, 3002),
        ((1501, 1501, 499), 0, 0),
        ((50_000_000, 50_000_000), 0, 86_400_000),
    ],
)
def test_an_ack_is_late_if_the_lease_of_the_previous_heartbeat_has_expired(round_trips_ms, confirmed, requested_ms):
    manager = idle_agent("m-1")
    for round_trip in round_trips_ms:
        sent = manager.ctx.steady
        set_time(manager, sent + round_trip * MILLISECOND)
        receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, sent, extension=confirmed))
    assert expire(manager, BEAT_TIMER)[0].extension == requested_ms * MILLISECOND


@pytest.mark.parametrize(("window", "windows"), [(0.0, [5, 2]), (1.0, [1, 1])])
def test_the_automatic_timeouts_follow_an_extension_and_its_end(window: float, windows: list[int]) -> None:
    manager = idle_agent("m-1", window=window)
    manager.replicator.copy_timeout = 6 * SECOND
    for time, extension, bid_window, copy_timeout in zip((0, 60), (5, 0), windows, (6, 2), strict=True):
        set_time(manager, time * SECOND)
        receive(
            manager,
            manager.leadership.partner,
            messages.HeartbeatAck(0, 1, time * SECOND, extension=extension * SECOND),
        )
        assert (manager.bidding.bid_window, manager.replicator.copy_timeout) == (
            bid_window * SECOND,
            copy_timeout * SECOND,
        )


def test_a_heartbeat_without_an_extension_does_not_prolong_an_earlier_one() -> None:
    witness = idle_agent("w-1")
    for time, extension, honoured in ((20, SECOND, SECOND), (28, 0, SECOND), (29, 0, 0)):
        set_time(witness, time * SECOND)
        receive(witness, MANAGER, messages.Heartbeat(0, 1, 0, extension))
        assert witness.voter.current_extension(witness.ctx) == honoured


def test_a_restarted_manager_grants_no_claim_for_a_full_lease() -> None:
    manager = idle_agent("m-1")
    set_time(manager, 10 * SECOND)
    manager.on_restart()
    assert receive(manager, manager.leadership.partner, messages.Claim(0, 2)) == []


def test_a_standby_votes_for_itself_from_one_lease_after_the_last_heartbeat() -> None:
    standby = claiming_standby()
    receive(standby, MANAGER, messages.Heartbeat(0, 1, 0))
    set_time(standby, standby.leadership.claimed_at + standby.leadership_lease)
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at, SECOND))
    assert standby.is_leader


def test_late_grants_do_not_make_a_leader_request_an_extension() -> None:
    manager = idle_agent("m-1")
    for sent in (0, 3 * SECOND):
        set_time(manager, sent + 3 * SECOND)
        receive(manager, manager.leadership.partner, messages.Grant(0, 1, sent))
    assert manager.leadership.requested_extension == 0


def test_a_probe_neither_delays_an_election_nor_renews_a_lease() -> None:
    manager, witness = idle_agent("m-1"), idle_agent("w-1")
    expiry = manager.leadership.lease_expiry
    for agent in manager, witness:
        set_time(agent, 10 * SECOND)
    [ack] = receive(witness, manager.id, messages.Heartbeat(0, 1, 10 * SECOND, is_probe=True))
    assert witness.voter.time_since_heartbeat(witness.ctx, 0) == 10 * SECOND
    receive(manager, witness.id, ack)
    assert manager.leadership.lease_expiry == expiry


@pytest.mark.integration
def test_a_new_leader_counts_the_time_of_an_inherited_award_from_its_takeover() -> None:
    sim = demo_with("auction", 4, ["at 30s crash m-1"])
    sim.run(until=36)
    outcomes = [type(note.data) for note in sim.trace.notes if getattr(note.data, "task", "") == "t-30"]
    assert notes.Delivered in outcomes and notes.GaveUp not in outcomes
