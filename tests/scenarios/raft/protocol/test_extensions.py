"""Raft's extensions under faults: membership changes, PreVote and leases. Also outages and slow networks."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.ignored_params import ignored_warnings
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from scenarios.launch import launch
from scenarios.raft.commentary.why.hooks import REASONS
from scenarios.raft.protocol import transfer
from scenarios.raft.protocol.client import Answered
from scenarios.raft.protocol.messages import RequestVote, TimeoutNow
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.queries.cluster import current_leader, servers
from scenarios.raft.screen.views import logs_view
from tests.scenarios.raft.support import TIMEOUT, Cluster
from widgets.main_view.layout import compose

both_modes = pytest.mark.parametrize("membership", ["single", "joint"])


def run(script, until, seed=1, **params):
    """Run `script`, whose lines are separated by semicolons, with s1 as the first leader."""
    sim = launch("raft", params, seed, "at 10ms campaign s1\n" + script.replace("; ", "\n"))
    sim.run(until=until)
    assert not sim.failures
    assert all(invariant["holds"] for invariant in sim.invariants() if invariant["kind"] == "safety")
    return sim


def configuration(sim):
    return current_leader(sim).members.describe(sim.name_of)


def count_notes(sim, kind, since=0):
    return sum(noted.kind == kind and noted.time >= since * SECOND for noted in sim.trace.notes)


# Membership changes


@both_modes
@pytest.mark.parametrize("seed", range(3))
def test_a_change_that_removes_the_leader_completes_with_one_election(membership, seed):
    sim = run("at 200ms reconfigure s4,s5", 2, seed, membership=membership)
    assert configuration(sim) == "s4, s5"
    assert sim.metrics()["leader_changes"] == 1


@both_modes
@pytest.mark.parametrize(
    ("script", "voters"),
    [
        ("at 200ms reconfigure s4,s5; at 215ms crash s1", "s4, s5"),
        ("at 200ms remove-server s1; at 200ms remove-server s2", "s3, s4, s5"),
        ("at 200ms join 2 server; at 200ms reconfigure s5,s6,s7; at 215ms crash s1", "s5, s6, s7"),
    ],
)
def test_the_next_leader_completes_a_change(membership, script, voters):
    assert configuration(run(script, 2.5, membership=membership)) == voters


def test_a_new_server_asks_again_when_its_entry_is_overwritten():
    sim = run("at 1s add-server; at 1s partition s1,s4 | *; at 3s heal", 6, servers=3)
    assert configuration(sim) == "s1, s2, s3, s4"


@both_modes
def test_a_distant_server_gets_a_vote_under_load(membership):
    script = "at 100ms add-server; at 100ms latency 40ms s4 - *"
    sim = run(script, 1.5, servers=3, clients=4, rate=200, membership=membership)
    assert configuration(sim) == "s1, s2, s3, s4"


@both_modes
@pytest.mark.parametrize(
    ("change", "voters"), [("remove-server s3", "s1, s2"), ("add-server", "s1, s2, s3, s5")], ids=["remove", "add"]
)
def test_an_unreachable_learner_blocks_no_later_change(membership, change, voters):
    script = f"at 100ms add-server; at 100ms partition * > s4; at 600ms {change}"
    sim = run(script, 2.5, servers=3, membership=membership)
    assert configuration(sim) == f"{voters}; learner s4"
    assert count_notes(sim, "learner-stalled") == 1
    sim.apply("heal")
    sim.run(until=3)
    assert "s4" in configuration(sim) and "learner" not in configuration(sim)


def test_no_voter_is_removed_while_most_of_its_replacements_are_down():
    sim = run("at 100ms join 2 server; at 100ms crash s4,s5; at 200ms reconfigure s1,s4,s5", 3, servers=3)
    assert configuration(sim) == "s1, s2, s3; learners s4, s5; s2, s3 leaving"


@pytest.mark.parametrize("prevote", [False, True])
@pytest.mark.parametrize(("fault", "repair"), [("crash s3", "restart s3"), ("partition s3 | *", "heal")])
def test_a_server_that_missed_its_removal_stops_campaigning_and_can_be_added_again(fault, repair, prevote):
    sim = run(f"at 200ms {fault}; at 200ms remove-server s3; at 600ms {repair}", 3, servers=3, prevote=prevote)
    assert count_notes(sim, "stands", since=1.5) == 0
    assert configuration(sim) == "s1, s2"
    assert logs_view(sim).rows[2].note == "removed"
    sim.apply("reconfigure s1,s2,s3")
    sim.run(until=4.5)
    assert configuration(sim) == "s1, s2, s3"
    assert servers(sim)[2].can_campaign


def test_a_removed_learner_does_not_rejoin():
    sim = run("at 100ms add-server; at 100ms partition * > s4; at 600ms remove-server s4; at 1s heal", 3, servers=3)
    assert configuration(sim) == "s1, s2, s3"


@both_modes
@pytest.mark.parametrize("seed", range(3))
def test_clients_find_a_wholly_new_cluster_within_a_second(membership, seed):
    sim = run("at 100ms join 3 server; at 1s reconfigure s6,s7,s8", 3.5, seed, membership=membership)
    assert configuration(sim) == "s6, s7, s8"
    answers = [noted for noted in sim.trace.notes if isinstance(noted.data, Answered)]
    assert max(noted.data.waited for noted in answers) < SECOND
    assert len({noted.agent for noted in answers if noted.time > 2 * SECOND}) == 2


def test_membership_has_no_effect_without_a_change():
    params = RaftParams(membership="joint")
    assert ignored_warnings(params)[0].startswith("membership=joint has no effect")
    assert not ignored_warnings(params, commands=["reconfigure s1,s2"])


# PreVote and leases


def test_a_pre_vote_does_not_depose_a_leader_that_the_majority_hears():
    sim = run("at 1s partition s1 | s2", 3, servers=3, prevote=True, rate=0)
    assert (sim.metrics()["leader_changes"], sim.metrics()["term"]) == (0, 1)


def test_lease_reads_resume_after_a_failed_transfer():
    script = "at 50ms get c-1 x; at 400ms crash s2; at 400ms transfer s2; at 1s get c-1 x"
    sim = run(script, 1.2, servers=3, reads="lease", rate=0, latency_model="constant")
    assert [noted.data.waited for noted in sim.trace.notes if isinstance(noted.data, Answered)][-1] == 20_000


@pytest.mark.parametrize("delayed", [TimeoutNow, RequestVote])
def test_a_delayed_message_of_a_failed_transfer_does_not_override_the_lease(delayed):
    cluster = Cluster(3, reads="lease")
    cluster.elect(1)
    transfer.start_transfer(cluster[1], 2)
    if delayed is RequestVote:
        cluster.deliver_to(2)
    held = list(cluster.messages)
    assert {type(message) for _, _, message in held} == {delayed}
    cluster.messages.clear()
    cluster.advance_clock(1, 3 * TIMEOUT)
    cluster.settle(*([1, 3] if delayed is RequestVote else [1, 2, 3]))
    cluster.messages = held
    cluster.settle()
    assert cluster[1].raft_state == "leader"
    assert cluster[3].term == 1


# Outages and slow networks


@pytest.mark.parametrize(
    ("fault", "outage"),
    [
        ("crash s1", 1),
        ("remove-server s1", 0.98),
        ("freeze s1", 1),
        ("loss 100%", 1),
        ("loss 100% * > s1", 1),
        ("crash s2; at 1s transfer s2", 1),
        ("crash s2", 0),
        ("loss 100% s1 - s2", 0),
    ],
)
def test_unavailable_counts_each_kind_of_outage(fault, outage):
    sim = run(f"at 1s {fault}", 2, election_timeout="2s-4s", latency_model="constant")
    assert sim.metrics()["unavailable"] == pytest.approx(0.03 + outage)
    obstacle, tones = obstacle_of(sim), [headline.tone for headline in REASONS.plain_headlines(sim)]
    assert ((obstacle is not None and obstacle.reach is Reach.ALL) or "warn" in tones) == bool(outage)


def test_unavailable_counts_a_leader_that_steps_down_for_a_higher_term():
    script = "at 500ms partition s3 | *; at 500ms put c-1 x 1; at 600ms campaign s3; at 1s heal; at 1s campaign s3"
    sim = run(script, 2, servers=3, election_timeout="2s-4s", rate=20, latency_model="constant")
    assert sim.metrics()["unavailable"] == pytest.approx(0.03 + 0.99)


def test_an_outage_ends_when_a_transfer_is_aborted():
    sim = run("at 1s crash s2; at 1s transfer s2", 2, latency_model="constant")
    assert sim.metrics()["unavailable"] == pytest.approx(0.03 + 0.3, abs=0.05)


@pytest.mark.parametrize(("params", "script"), [({}, "latency 260ms"), ({"latency": 0.2}, "")])
def test_a_slow_network_is_reported_with_an_election_timeout_that_works(params, script):
    params = {"servers": 3, "latency_model": "constant", **params}
    sim = launch("raft", params, 1, script)
    sim.run(until=1)
    timeout = re.search(r"a round trip takes \w+: rerun with election_timeout=(\S+)", obstacle_of(sim).texts()[0])[1]
    sim.run(until=21)
    assert f"election_timeout={timeout}" in str(sim.invariants())
    sim = launch("raft", {**params, "election_timeout": timeout}, 1, script)
    sim.run(until=15)
    assert sim.metrics()["committed"] > 5
    assert [headline.tone for headline in REASONS.plain_headlines(sim)] == ["accent"]


def test_the_logs_show_the_sides_of_a_partition():
    sim = run("at 200ms partition s1,s2 | *", 0.25)
    text = ["".join(text for text, _ in line) for line in compose((logs_view(sim),), 80, 12).lines]
    assert re.findall(r"(s\d) ([AB])\b", "\n".join(text)) == list(
        zip(["s1", "s2", "s3", "s4", "s5"], "AABBB", strict=True)
    )
    sim.apply("heal")
    assert not any(row.side for row in logs_view(sim).rows)
