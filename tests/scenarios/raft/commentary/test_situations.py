"""etcd's data-driven Raft tests (github.com/etcd-io/raft, testdata), with the states that etcd reaches. Each docstring
names the etcd file."""

import pytest

from scenarios.raft.protocol import reconfiguration, snapshots, transfer
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.messages import AppendEntries, Heartbeat, InstallSnapshot
from scenarios.raft.protocol.notes import StepsDown
from tests.scenarios.raft.support import TIMEOUT, Cluster


def test_a_candidate_is_elected_and_commits_a_no_op() -> None:
    """campaign"""
    cluster = Cluster(3, index=2)
    cluster.elect(1)
    cluster.heartbeat(1)
    cluster.settle()
    assert cluster.each("term") == [1, 1, 1]
    assert cluster.each("voted_for") == [1, 1, 1]
    assert cluster.each("raft_state") == ["leader", "follower", "follower"]
    assert cluster.each("commit_index") == [3, 3, 3]


def test_a_single_server_leads_and_commits_alone() -> None:
    """single_node"""
    cluster = Cluster(1, index=3)
    cluster.elect(1)
    assert (cluster[1].raft_state, cluster[1].term, cluster[1].commit_index) == ("leader", 1, 4)


def test_a_server_with_a_stale_log_loses_the_pre_vote_and_starts_no_term() -> None:
    """prevote"""
    cluster = Cluster(3, index=10, prevote=True)
    cluster.elect(1)
    cluster.propose(1, "prop_1")
    cluster.deliver_to(2)  # and 3 is behind
    cluster.drop_messages_to(3)
    cluster[3].start_election(pre_vote=True)
    assert cluster[3].raft_state == "pre-candidate"
    cluster.deliver_to(1, 2)
    cluster.settle()
    assert cluster.each("term") == [1, 1, 1]
    assert cluster[1].raft_state == "leader"
    cluster.heartbeat(1)
    cluster.settle()
    cluster.advance_clock(3, TIMEOUT)  # Unlike in etcd, a follower of an active leader grants no pre-vote.
    cluster.messages.clear()
    cluster.elect(2)  # whose log is up to date
    assert cluster.each("raft_state") == ["follower", "leader", "follower"]
    assert cluster.each("term") == [2, 2, 2]


def test_check_quorum_deposes_an_isolated_leader_and_protects_an_active_one() -> None:
    """checkquorum"""
    cluster = Cluster(3, index=10, check_quorum=True)
    cluster.elect(1)
    cluster[2].start_election()
    cluster.settle(2, 3)
    cluster.deliver_to(1)
    assert (cluster[1].term, cluster[2].term, cluster[3].term) == (1, 2, 1), "1 and 3 ignore term 2"
    assert cluster[1].raft_state == "leader"
    cluster.messages.clear()
    cluster.advance_clock(1, 2 * TIMEOUT + 2 * cluster[1].heartbeat_interval)
    assert (cluster[1].raft_state, cluster[1].term) == ("follower", 1)
    assert [note.why for _, note in cluster.notes if isinstance(note, StepsDown)] == ["no response from a majority"]
    cluster.settle()  # late heartbeats: 1 learns of term 2
    assert cluster[1].term == 2
    cluster[2].start_election()
    cluster.settle()
    assert cluster.each("raft_state") == ["follower", "leader", "follower"]
    assert cluster.each("term") == [3, 3, 3]


def test_pre_votes_are_granted_only_without_an_active_leader() -> None:
    """prevote_checkquorum"""
    cluster = Cluster(3, index=10, prevote=True, check_quorum=True)
    cluster.elect(1)
    cluster.elect(2)
    assert cluster.each("raft_state") == ["leader", "pre-candidate", "follower"]
    assert cluster.each("term") == [1, 1, 1]
    cluster.heartbeat(1)
    cluster.settle()
    assert cluster[2].raft_state == "follower"
    cluster.advance_clock(2, 2 * TIMEOUT)
    cluster.drop_messages_to(1, 3)
    cluster[3].start_election(pre_vote=True)
    cluster.settle()
    assert cluster.each("raft_state") == ["follower", "follower", "leader"]
    assert cluster.each("term") == [2, 2, 2]


def test_the_next_heartbeat_carries_the_commit_index() -> None:
    """lagging_commit; etcd needs a further round trip for it"""
    cluster = Cluster(3, index=10)
    cluster.elect(1)
    cluster.propose(1, "data1", "data2")
    cluster.deliver_to(2, 3)
    cluster.messages = [envelope for envelope in cluster.messages if envelope[0] != 3]  # Its responses are lost.
    cluster.settle(1, 2)
    assert cluster.progress(1) == {2: (13, 14), 3: (11, 14)}
    assert (cluster[1].commit_index, cluster[3].commit_index) == (13, 11)
    cluster.heartbeat(1)
    cluster.settle()
    assert cluster.each("commit_index") == [13, 13, 13]
    assert cluster.progress(1) == {2: (13, 14), 3: (13, 14)}


LOGS = {  # figure 7 of the paper, with more entries on 5, shifted by ten indices
    1: (1, 1, 1, 4, 4, 5, 5, 6, 6, 6),
    2: (1, 1, 1, 4, 4, 5, 5, 6, 6),
    3: (1, 1, 1, 4),
    4: (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    5: (1, 1, 1, 4, 4, 5, 5, 6, 7, 7, 7, 7),
    6: (1, 1, 1, 4, 4, 4, 4),
    7: (1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
}


def test_a_new_leader_finds_each_match_index_after_one_rejection() -> None:
    """probe_and_replicate"""
    cluster = Cluster(7, index=10)
    for server, terms in LOGS.items():
        cluster.set_log(server, *terms)
    cluster[1].term = 7
    cluster[1].start_election()
    cluster.settle(1, 2, 3, 6, 7)
    assert (cluster[1].raft_state, cluster[1].term) == ("leader", 8), (
        "4 and 5 have later entries, and do not vote for it"
    )
    probes = {}
    while cluster.messages:
        sender, to, message = envelope = cluster.messages[0]
        if sender == 1 and isinstance(message, AppendEntries) and message.entries:
            probes.setdefault(to, []).append(message.prev_index)
        cluster.deliver([envelope])
    assert {peer: indices[-1] for peer, indices in probes.items() if peer in (4, 5)} == {4: 20, 5: 18}
    assert len(probes[5]) == 2
    assert {tuple(cluster.terms(server)) for server in LOGS} == {(*LOGS[1], 8)}


@pytest.mark.parametrize(("follower", "prev_index"), [(2, 19), (3, 14), (5, 18), (6, 15), (7, 13)])
def test_the_second_probe_skips_whole_terms(follower: int, prev_index: int) -> None:
    """probe_and_replicate"""
    cluster = Cluster(7, index=10)
    for server, terms in LOGS.items():
        cluster.set_log(server, *terms)
    cluster[1].term = 7
    cluster[1].votes = {1, 2, 3, 6}
    cluster[1].start_election()
    cluster[1].become_leader()
    cluster.messages = [
        envelope for envelope in cluster.messages if envelope[1] == follower and isinstance(envelope[2], AppendEntries)
    ]
    cluster.deliver_to(follower)
    cluster.deliver_to(1)
    [(_, _, second)] = cluster.messages
    assert second.prev_index == prev_index


def test_replication_pauses_when_the_pipeline_is_full() -> None:
    """replicate_pause"""
    cluster = Cluster(3, index=10, pipeline=3, batch=1)
    cluster.elect(1)
    cluster.propose(1, "prop_1_12", "prop_1_13", "prop_1_14")
    assert cluster.progress(1) == {2: (11, 15), 3: (11, 15)}
    cluster.settle(1, 2)
    cluster.drop_messages_to(3)
    cluster.propose(1, "prop_1_15", "prop_1_16", "prop_1_17")
    cluster.settle(1, 2)
    assert cluster.progress(1) == {2: (17, 18), 3: (11, 15)}
    assert not cluster.messages, "three requests to 3 are in flight, which fills the pipeline"
    cluster.heartbeat(1)
    cluster.settle()
    assert cluster.progress(1) == {2: (17, 18), 3: (17, 18)}


def test_a_follower_behind_the_compacted_log_gets_a_snapshot() -> None:
    """slow_follower_after_compaction"""
    cluster = Cluster(3, index=10, pipeline=2, batch=1)
    cluster.elect(1)
    cluster.propose(1, "prop_1_12", "prop_1_13", "prop_1_14")
    cluster.settle()
    assert cluster.progress(1) == {2: (14, 15), 3: (14, 15)}
    cluster.propose(1, "prop_1_15", "prop_1_16", "prop_1_17", "prop_1_18")
    cluster.settle(1, 2)
    assert cluster.progress(1) == {2: (18, 19), 3: (14, 17)}
    cluster.drop_messages_to(3)
    snapshots.take_snapshot(cluster[1])
    cluster[1].log.compact(17)
    cluster.heartbeat(1)
    sent = []
    while cluster.messages:
        sent += [message for _, _, message in cluster.messages if isinstance(message, InstallSnapshot)]
        cluster.deliver(cluster.messages[:1])
    assert sent
    assert cluster.progress(1) == {2: (18, 19), 3: (18, 19)}
    assert cluster[3].store.read("x").result == "prop_1_18"


def test_an_up_to_date_snapshot_ends_probing() -> None:
    """snapshot_succeed_via_app_resp"""
    cluster = Cluster(2, index=10, members=Membership((1, 2, 3)))
    cluster[1].start_election()
    cluster.settle(1, 2)
    snapshots.take_snapshot(cluster[1])
    cluster[1].log.compact(11)
    cluster.messages.clear()
    cluster.add(3)  # it has nothing at all
    cluster.heartbeat(1)
    cluster.settle()
    assert cluster.progress(1) == {2: (11, 12), 3: (11, 12)}
    assert cluster[3].members == Membership((1, 2, 3))
    assert not cluster[1].probing


def test_replication_continues_after_an_outdated_snapshot() -> None:
    """snapshot_succeed_via_app_resp_behind"""
    cluster = Cluster(2, index=10, members=Membership((1, 2, 3)))
    cluster[1].start_election()
    cluster.settle(1, 2)
    cluster.messages.clear()
    cluster.add(3)
    snapshots.take_snapshot(cluster[1])
    cluster[1].log.compact(11)
    cluster.heartbeat(1)
    cluster.deliver_to(3)
    cluster.deliver_to(1)
    cluster.propose(1, "foo")
    cluster.settle()
    assert cluster.progress(1) == {2: (12, 13), 3: (12, 13)}


def test_a_heartbeat_response_ends_probing() -> None:
    """heartbeat_resp_recovers_from_probing"""
    cluster = Cluster(3, index=10)
    cluster.elect(1)
    cluster[1].probing.add(2)
    cluster.heartbeat(1)
    cluster.settle()
    assert not cluster[1].probing
    assert cluster.progress(1) == {2: (11, 12), 3: (11, 12)}


def test_a_learner_votes_before_it_knows_of_its_promotion() -> None:
    """campaign_learner_must_vote"""
    cluster = Cluster(3, index=2, members=Membership((1, 2), (), (3,)))
    cluster.elect(1)
    cluster.drop_messages_to(3)
    cluster[1].append_entry(Membership((1, 2, 3)))
    cluster.settle(1, 2)
    cluster.drop_messages_to(3)
    assert not cluster[3].members.has_vote(3)
    cluster[2].start_election()
    cluster.settle(2, 3)
    assert (cluster[2].raft_state, cluster[3].voted_for) == ("leader", 2)
    assert cluster[3].members.has_vote(3)


def test_a_second_voter_is_added_and_catches_up() -> None:
    """confchange_v1_add_single"""
    cluster = Cluster(1, index=2)
    cluster.elect(1)
    cluster.add(2)
    reconfiguration.start_change(cluster[1], [1, 2])
    cluster.settle()
    for _ in range(3):
        cluster.heartbeat(1)
        cluster.settle()
    assert cluster[2].members == cluster[1].members == Membership((1, 2))
    assert cluster[2].commit_index == cluster[1].commit_index == cluster[1].log.last


def test_two_voters_are_added_at_once_by_joint_consensus() -> None:
    """confchange_v2_add_double_auto"""
    cluster = Cluster(1, index=2, membership="joint")
    cluster.elect(1)
    cluster.add(2)
    cluster.add(3)
    reconfiguration.start_change(cluster[1], [1, 2, 3])
    cluster.settle()  # They become learners first.
    cluster.heartbeat(1)
    assert cluster[1].members == Membership((1, 2, 3), (1,))
    cluster.settle()
    for _ in range(2):
        cluster.heartbeat(1)
        cluster.settle()
    assert cluster.each("members") == [Membership((1, 2, 3))] * 3


def test_a_removed_leader_does_not_count_itself_and_steps_down() -> None:
    """confchange_v1_remove_leader_stepdown"""
    cluster = Cluster(3, index=2)
    cluster.elect(1)
    reconfiguration.start_change(cluster[1], [2, 3])
    cluster.propose(1, "foo", "bar")
    assert cluster[1].members.quorum_value({1: 9, 2: 4, 3: 3}) == 3, "it takes both of the others"
    cluster.settle(1, 2)
    assert (cluster[1].raft_state, cluster[1].commit_index) == ("leader", 3)
    cluster.settle()
    assert (cluster[1].raft_state, cluster[1].commit_index) == ("follower", 4)
    cluster.advance_clock(1, 10 * TIMEOUT)
    assert cluster[1].raft_state == "follower", "a non-voter does not campaign"
    cluster.messages.clear()
    cluster[2].start_election()
    cluster.settle(2, 3)
    assert cluster[2].raft_state == "leader"


def test_a_leader_is_replaced_during_joint_consensus() -> None:
    """confchange_v2_replace_leader"""
    cluster = Cluster(3, index=2, membership="joint")
    cluster.elect(1)
    cluster.add(4)
    reconfiguration.start_change(cluster[1], [2, 3, 4])
    cluster.settle()  # 4 becomes a learner first.
    cluster.heartbeat(1)
    joint = Membership((2, 3, 4), (1, 2, 3))
    assert cluster[1].members == joint
    transfer.start_transfer(cluster[1], 4)
    cluster.settle()
    assert cluster.each("raft_state") == ["follower", "follower", "follower", "leader"]
    assert cluster.each("term") == [2, 2, 2, 2]
    for _ in range(2):
        cluster.heartbeat(4)
        cluster.settle()
    assert cluster[4].members == Membership((2, 3, 4), removed=(1,))
    cluster.advance_clock(1, 10 * TIMEOUT)
    assert cluster[1].raft_state == "follower"


@pytest.mark.parametrize(
    ("voters", "old", "numbers", "reached"),
    [
        ((1,), (), {1: 12}, 12),
        ((1, 2), (), {1: 12, 2: 5}, 5),
        ((1, 2, 3), (), {1: 12}, 0),
        ((1, 2, 3), (), {1: 12, 2: 5, 3: 6}, 6),
        ((1, 2, 3), (), {1: 12, 2: 5, 3: 4}, 5),
        ((1, 2, 3), (), {1: 100, 2: 101, 3: 103}, 101),
        ((1, 2, 3, 4, 5), (), {1: 101, 2: 104, 3: 103, 4: 103}, 103),
        ((1,), (2,), {1: 100}, 0),
        ((1,), (2,), {1: 13, 2: 100}, 13),
        ((1, 3), (2,), {1: 100, 2: 45, 3: 50}, 45),
        ((1, 2), (3, 4), {1: 50, 2: 48, 3: 49, 4: 47}, 47),
    ],
)
def test_the_highest_index_of_a_quorum(
    voters: tuple[int, ...], old: tuple[int, ...], numbers: dict[int, int], reached: int
) -> None:
    """quorum/majority_commit, quorum/joint_commit"""
    assert Membership(voters, old).quorum_value(numbers) == reached


def test_heartbeats_are_requests_without_entries() -> None:
    cluster = Cluster(2)
    cluster.elect(1)
    cluster.heartbeat(1)
    assert [(to, type(message), message.entries) for _, to, message in cluster.messages] == [(2, Heartbeat, ())]
