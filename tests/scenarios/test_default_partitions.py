"""The partition that `p` preselects, and the effect that it has in each demo."""

import pytest

from scenarios.launch import launch
from scenarios.pow.queries import cluster as pow_cluster
from scenarios.raft.queries.cluster import current_leader
from tests.support.app import NARROW, open_live_screen, press, screen_text
from tests.support.demos import assert_safe, demo, finality_demo, partition_command, watch
from tests.support.examples import COMMIT
from tests.support.scenarios import SINGLE

pytestmark = pytest.mark.usefixtures("few_samples")

each_seed = pytest.mark.parametrize("seed", [1, 2, 3])


def partitioned(name, seed, **params):
    """Return a demo just after its default partition, and the agents of both sides."""
    sim = demo(name, seed, **params)
    watch(sim, 15)
    side = sim.scenario.default_partition(sim).side
    sim.apply(partition_command(sim))
    return sim, [one for one in sim.alive() if one.id in side], [one for one in sim.alive() if one.id not in side]


def roles(agents, role):
    return [agent for agent in agents if agent.role == role]


@pytest.mark.parametrize("name", SINGLE)
def test_a_proposal_has_two_sides_and_survives_crashes(name):
    sim = demo(name)
    proposed = sim.scenario.default_partition(sim)
    assert 0 < len(set(proposed.side)) == len(proposed.side) < len(sim.agents)
    assert 0 < len(proposed.description) <= 50
    sim.apply("crash *")
    assert set(sim.scenario.default_partition(sim).side) <= set(sim.present())


def test_a_users_scenario_is_split_by_role():
    assert (
        partition_command(launch(str(COMMIT), {"participants": 4}, 1)) == "partition coordinator,db-1,db-2 | db-3,db-4"
    )


def test_crashed_agents_do_not_count_for_the_halves():
    sim = launch("gossip", {"agents": 6}, 1)
    sim.apply("crash a-01,a-02")
    assert partition_command(sim) == "partition a-03,a-04 | a-01,a-02,a-05,a-06"


@pytest.mark.integration
@each_seed
def test_messaging_dead_letters_messages(seed):
    sim, _, _ = partitioned("messaging", seed)
    assert sim.metrics()["dead_lettered"] == 0
    sim.run(until=sim.seconds + 45)
    assert sim.metrics()["dead_lettered"] > 10


@each_seed
def test_a_gossip_update_reaches_one_side_only(seed):
    sim, _, _ = partitioned("gossip", seed)
    sim.run(until=29.9)
    assert 0.25 < sim.metrics()["coverage"] <= 0.5


@each_seed
def test_auction_leases_expire_and_tasks_move(seed):
    sim, cut_off, others = partitioned("auction", seed)
    assert len(roles(cut_off, "contractor")) == len(cut_off) == len(roles(others, "contractor"))
    watch(sim, 15)
    assert sim.metrics()["leases_lost"] > 0 < sim.metrics()["tasks_reawarded"]
    assert not any(one.jobs for one in cut_off)


@each_seed
def test_a_poll_has_no_quorum(seed):
    sim, _, _ = partitioned("voting", seed)
    watch(sim, 30)
    last = [note for note in sim.trace.notes if note.kind in ("decided", "lapsed")][-1]
    assert last.data.why == "no quorum, 3 of 4 required votes"


@each_seed
@pytest.mark.parametrize("variant", ["basic", "multi", "flexible"])
def test_paxos_chooses_on_one_side_only(seed, variant):
    sim, minority, majority = partitioned("paxos", seed, variant=variant)
    watch(sim, 3)
    [stuck], [other] = roles(minority, "proposer"), roles(majority, "proposer")
    before = stuck.first_unchosen
    watch(sim, 60)
    assert stuck.first_unchosen == before < other.first_unchosen - 3
    assert stuck.waiting


@each_seed
def test_the_lieutenants_retreat_against_the_order(seed):
    sim, _, _ = partitioned("generals", seed)
    watch(sim, 30)
    verdicts = [note.data.outcome for note in sim.trace.notes if note.kind == "verdict"][-2:]
    assert any("retreats" in outcome for outcome in verdicts)
    assert_safe(sim)


@pytest.mark.integration
@each_seed
@pytest.mark.parametrize("hashpower", ["equal", "zipf"])
def test_proof_of_work_grows_two_branches_and_reorganizes(seed, hashpower):
    sim, left, right = partitioned("pow", seed, hashpower=hashpower)
    assert sum(pow_cluster.hash_power_shares(sim)[one.id] for one in left) == pytest.approx(0.5, abs=0.06)
    height = sim.metrics()["height"]
    watch(sim, 30)
    assert left[0].tree.active[height + 4] != right[0].tree.active[height + 4]
    sim.apply("heal")
    watch(sim, 15)
    assert sim.metrics()["max_reorg_depth"] >= 4


@pytest.mark.integration
@each_seed
@pytest.mark.parametrize("f", [1, 2])
def test_pbft_has_no_quorum_and_a_client_on_each_side(seed, f):
    sim, left, right = partitioned("pbft", seed, f=f)
    assert len(roles(left, "client")) == len(roles(right, "client")) == 1
    watch(sim, 3)
    committed = sim.metrics()["committed"]
    watch(sim, 30)
    assert sim.metrics()["committed"] == committed > 0


@each_seed
def test_the_raft_leader_is_replaced_by_the_majority(seed):
    sim, minority, majority = partitioned("raft", seed)
    old = current_leader(sim)
    assert old in minority
    assert len(roles(minority, "server")) == 2
    watch(sim, 30)
    assert current_leader(sim) in majority
    assert old.raft_state == "leader"


@pytest.mark.integration
@each_seed
def test_hybrid_mines_without_finalizing(seed):
    sim, _, _ = partitioned("hybrid", seed)
    watch(sim, 2)
    before = sim.metrics()
    watch(sim, 30)
    assert sim.metrics()["finalised_height"] == before["finalised_height"]
    assert sim.metrics()["height"] > before["height"] + 6


@pytest.mark.integration(everywhere=True)
@each_seed
def test_scaling_replaces_the_workers_that_are_cut_off(seed):
    sim, cut_off, others = partitioned("scaling", seed)
    assert len(roles(cut_off, "worker")) == len(cut_off) >= len(roles(others, "worker"))
    done = sim.metrics()["done"]
    watch(sim, 20)
    assert sim.meters.value("dead") > 0 < sim.metrics()["retried"]
    assert sim.metrics()["done"] > done + 20


@each_seed
def test_negotiation_frees_the_resources_of_the_holders_that_are_cut_off(seed):
    sim, cut_off, _ = partitioned("negotiation", seed)
    assert any(process.held for process in cut_off)
    watch(sim, 15)
    assert sim.metrics()["leases_expired"] > 0
    assert not any(process.held for process in cut_off)
    assert_safe(sim)


@pytest.mark.integration
@each_seed
def test_finality_forks_on_one_run_and_stalls_on_another(seed):
    whole, mining, voting, both = finality_demo(seed)
    command = partition_command(mining, whole)
    for sim in (mining, voting, both):
        sim.run(until=60)
        sim.apply(command)
        sim.run(until=65)
    committed, finalized = voting.metrics()["committed"], both.metrics()["finalised_height"]
    for sim in (mining, voting, both):
        sim.run(until=200)
    assert mining.agents[0].tree.active[-3] not in mining.agents[3].tree.records
    assert (voting.metrics()["committed"], both.metrics()["finalised_height"]) == (committed, finalized)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "description", "command"),
    [
        ("pbft", "neither side has a quorum", "partition r0,r1,c-1 | r2,r3,c-2"),
        ("finality", "PBFT has no quorum", "partition node-1,node-2,node-3 | node-4,node-5,node-6,node-7"),
    ],
)
async def test_the_dialog_preselects_the_proposal(scenario, description, command):
    async with open_live_screen(scenario=scenario, size=NARROW) as (screen, pilot):
        await press(pilot, "p")
        assert description in screen_text(screen.app)
        await press(pilot, "enter")
        assert screen.sim.commands[-1].endswith(command)
