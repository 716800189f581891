"""Raft: safety under faults, misbehaviours, metrics and views."""

from contextlib import suppress
from typing import Any

import pytest

from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.declarations.stories import obstacle_of
from engine.protocols.log import Log
from engine.simulation import Simulation
from engine.views.causal_chains import first_event_about
from engine.views.framing import Framer
from engine.views.messages.traffic import spacetime
from scenarios.launch import launch
from scenarios.raft.commentary.tutorials import FIGURE_8_SCRIPT
from scenarios.raft.protocol.messages import Snapshot, Vote
from scenarios.raft.queries.cluster import current_leader, servers
from scenarios.raft.screen.views import agent_row, logs_view, main_view
from swarmscope import simulate
from tests.scenarios.raft.support import TIMEOUT, Cluster
from tests.support.invariants import violated
from widgets.main_view.layout import compose

MANUAL: dict[str, Any] = {
    "latency_model": "constant",
    "clients": 2,
    "rate": 0.001,
    "election_timeout": "2s-4s",
    "heartbeat": 0.1,
    "servers": 3,
}
FIGURE_8 = {"servers": 5, "batch": 1, "pipeline": 1, "heartbeat": 1.0}

DISK = """
at 100ms campaign s1
at 200ms partition s3 | *
at 200ms put c-1 x 1
at 900ms crash s2
at 910ms restart s2
at 920ms heal
at 920ms partition s1 | *
at 930ms campaign s3"""

BREAKS: dict[str, tuple[str, dict[str, Any], str, float, str]] = {
    "forgets-vote": (
        "s2",
        {},
        """
at 99ms partition s1 > s3
at 100ms campaign s1
at 112ms crash s2
at 113ms restart s2
at 115ms partition s1 > *
at 125ms campaign s3""",
        0.3,
        "election-safety",
    ),
    "forgets-log": ("s2", {}, DISK, 1.2, "leader-completeness"),
    "loses-writes": ("s2", {}, DISK, 1.2, "leader-completeness"),
    "counts-old-terms": ("s1", FIGURE_8, FIGURE_8_SCRIPT, 0.9, "state-machine-safety"),
    "answers-alone": (
        "s3",
        {},
        """
at 100ms campaign s1
at 200ms put c-1 x 1
at 900ms partition s3,c-2 | *
at 950ms put c-1 x 2
at 1500ms get c-2 x""",
        30.0,
        "linearizable",
    ),
    "clings-to-power": (
        "s1",
        {"reads": "lease"},
        """
at 100ms campaign s1
at 200ms put c-1 x 1
at 300ms get c-2 x
at 900ms partition s1,c-2 | *
at 3600ms put c-1 x 2
at 12s get c-2 x""",
        20.0,
        "linearizable",
    ),
    "changes-at-once": (
        "s1",
        {},
        """
at 100ms campaign s1
at 200ms put c-1 x 1
at 300ms get c-2 x
at 400ms add-server
at 400ms add-server
at 500ms partition s2,s3,c-2 | *
at 600ms reconfigure s1,s4,s5
at 1500ms put c-1 x 2
at 1600ms campaign s2
at 1700ms put c-2 x 3""",
        9.0,
        "state-machine-safety",
    ),
}


def test_one_entry_is_counted_in_the_singular() -> None:
    sim = launch("raft", MANUAL, 1, "at 100ms campaign s1")
    sim.run(until=1.0)
    assert sim.metrics()["committed"] == 1
    assert next(row.unit for row in Framer(sim).metrics() if row.name == "committed") == "entry"


def test_the_error_names_a_client_even_if_all_clients_are_down() -> None:
    sim = launch("raft", {}, 1, "at 0s crash c-1,c-2")
    sim.run(until=0.5)
    with pytest.raises(CommandError, match="s1 does not have the role client; name one, such as c-1"):
        sim.apply("put s1 tea 5")


@pytest.mark.parametrize("mode", BREAKS)
def test_each_misbehaviour_violates_its_declared_invariant(mode: str) -> None:
    server, params, script, until, invariant = BREAKS[mode]
    faulty, honest = (
        launch("raft", {**MANUAL, **params}, 1, text) for text in (f"byzantine {server} {mode}\n{script}", script)
    )
    faulty.run(until=until)
    honest.run(until=until)
    declared = next(fault.breaks for fault in faulty.scenario.misbehaviours if fault.name == mode)
    assert invariant in set(violated(faulty, "safety")) <= {*(declared or ())}
    assert not violated(honest, "safety", undecided=True)
    assert not faulty.failures


@pytest.mark.parametrize(("reads", "breaks"), [("lease", True), ("read-index", False), ("log", False)])
def test_clock_drift_affects_only_lease_reads(reads: str, breaks: bool) -> None:
    clocks = next(entry for entry in launch("raft", {}, 1).scenario.experiments if entry.name == "clocks")
    sim = launch("raft", {**clocks.params, "reads": reads}, 3, clocks.script)
    sim.run(until=20)
    assert set(violated(sim, "safety")) == ({"linearizable", "responses-are-current"} if breaks else set())
    assert sim.metrics()["reads_stale"] == int(breaks)


FAULTS = (
    "crash {0}",
    "crash leader",
    "restart *",
    "restart *",
    "freeze {0}",
    "thaw *",
    "partition 50% | *",
    "partition leader | *",
    "partition {0} > *",
    "heal",
    "heal",
    "loss 20%",
    "loss 0%",
    "duplicate 10%",
    "reorder 10%",
    "campaign {0}",
    "transfer {0}",
    "add-server",
    "remove-server {0}",
    "reconfigure {0},{1},{2}",
    "slow {0} x3",
)
OPTIONS: dict[str, tuple[Any, ...]] = {
    "prevote": (True, False),
    "check_quorum": (True, False),
    "reads": ("log", "read-index", "lease"),
    "pipeline": (1, 8),
    "snapshot_every": (0, 5, 20),
    "batch": (1, 64),
    "membership": ("single", "joint"),
    "servers": (1, 2, 3, 5),
}


@pytest.mark.integration
@pytest.mark.parametrize("fault", sorted(set(FAULTS)))
def test_each_of_the_random_faults_can_be_applied(fault: str) -> None:
    sim = launch("raft", {"rate": 0}, 1)
    sim.run(until=1)
    crashed, frozen, follower, other = [one.name for one in servers(sim) if one is not current_leader(sim)]
    for earlier in (f"crash {crashed}", f"freeze {frozen}", f"partition {crashed} | *", "loss 1%"):
        sim.apply(earlier)
    sim.apply(fault.format(follower, other, frozen))
    assert len(sim.commands) == 5


@pytest.mark.parametrize("seed", [*range(6), *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(6, 100)]])
def test_random_faults_never_violate_safety(seed: int) -> None:
    rng = Stream(seed, "harm")
    sim = launch(
        "raft", {name: rng.choice(values) for name, values in OPTIONS.items()} | {"clients": 3, "rate": 30}, seed
    )
    applied = 0
    for _ in range(25):
        sim.run(until=sim.seconds + 0.6 * rng.uniform())
        names = [sim.names[agent] for agent in sim.present() if sim.lifecycle.roles[agent] == "server"]
        with suppress(CommandError):  # for example, there is no leader to crash
            sim.apply(rng.choice(FAULTS).format(*[rng.choice(names) for _ in range(3)]))
            applied += 1
    assert applied >= 10
    assert not violated(sim, "safety", undecided=True)
    assert not sim.failures


@pytest.mark.integration
def test_a_retried_command_executes_once() -> None:
    sim = launch("raft", {"requests": 60, "rate": 20, "clients": 3}, 4, "loss 30%")
    sim.run(until=60)
    assert sim.over == "all 60 requests are answered"
    serials = {client: serial for client, (serial, _) in current_leader(sim).store.sessions.items()}  # type: ignore[union-attr]
    assert serials == {5: 20, 6: 20, 7: 20}
    assert sim.metrics()["committed"] > 61, "some commands are in the log twice"
    assert not violated(sim, "safety", undecided=True)


def test_metrics_of_a_crash_and_a_transfer() -> None:
    params = {"latency_model": "constant", "rate": 0.001, "election_timeout": "1s-2s", "clients": 1}
    sim = launch(
        "raft", params, 1, "at 500ms campaign s1\nat 1s crash s1\nat 1200ms campaign s2\nat 1300ms transfer s3"
    )
    sim.run(until=1.4)
    metrics = sim.metrics()
    assert (metrics["term"], metrics["elections"], metrics["split_votes"], metrics["leader_changes"]) == (3, 3, 0, 2)
    assert metrics["unavailable"] == pytest.approx(0.52 + 0.22 + 0.02, abs=0.011), "until the votes are there"
    assert metrics["election_time_p50"] == pytest.approx(0.23), "and the others know"
    assert metrics["committed"] == 3
    sim.apply("put c-1 k1 a")  # the client finds the leader
    sim.run(until=4)
    for second in range(5, 9):
        sim.apply("put c-1 k1 b")
        sim.run(until=second)
    assert sim.metrics()["commit_latency_p50"] == pytest.approx(0.04, abs=0.001), "two round trips"


@pytest.mark.integration
def test_snapshots_keep_the_log_short() -> None:
    sim = launch("raft", {"clients": 20, "rate": 1000, "snapshot_every": 50}, 1)
    sim.run(until=8)
    metrics = sim.metrics()
    assert metrics["committed"] > 2_000
    assert metrics["log_length"] < 150
    assert metrics["snapshots_sent"] == 0, "no follower is that far behind"


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("campaign c-1", "c-1 does not have the role server; name one, such as s1"),
        ("put s1 x 1", "s1 does not have the role client; name one, such as c-1"),
        ("transfer s2", "there is no leader; try again after the next election"),
    ],
)
def test_invalid_commands_are_rejected(command: str, message: str) -> None:
    with pytest.raises(CommandError, match=message):
        launch("raft", {}, 1).apply(command)


def test_a_server_that_missed_its_removal_deposes_no_leader() -> None:
    sim = launch("raft", {}, 1, "campaign s1\nat 500ms crash s5\nat 600ms remove-server s5\nat 1s restart s5")
    sim.run(until=4)
    assert sim.metrics()["leader_changes"] == 0
    with pytest.raises(CommandError, match="s5 is not a member"):
        sim.apply("remove-server s5")


def test_a_change_of_members_that_costs_the_majority_counts_as_unavailable() -> None:
    script = "campaign s1\nat 400ms crash s3\nat 500ms reconfigure s1,s3"
    sim = launch("raft", MANUAL, 1, script)
    sim.run(until=0.59)
    assert sim.metrics()["unavailable"] == pytest.approx(0.02 + 0.09), "one of the two that are left is down"


def test_a_follower_that_lost_entries_gets_them_again() -> None:
    script = "campaign s1\nbyzantine s2 forgets-log\nat 1s crash s2\nat 1010ms restart s2"
    sim = launch("raft", {}, 1, script)
    sim.run(until=4)
    assert sim.metrics()["messages_per_commit"] < 10
    assert servers(sim)[1].commit_index >= sim.metrics()["committed"] - 2


def test_a_follower_under_a_lease_refuses_votes_even_in_a_higher_term() -> None:
    cluster = Cluster(3, reads="lease")
    cluster.elect(1)
    cluster.advance_clock(3, 2 * TIMEOUT - 1)
    cluster[2].on_message(3, Vote(cluster[3].term, granted=False))  # a late response to an old request
    cluster.settle(2, 3)
    assert cluster.each("raft_state").count("leader") == 1


def test_a_follower_under_a_lease_cannot_campaign() -> None:
    sim = launch("raft", {"reads": "lease"}, 1, "campaign s1")
    sim.run(until=1)
    with pytest.raises(CommandError, match=r"lease .* transfer s2"):
        sim.apply("campaign s2")


def test_a_leader_that_deletes_an_entry_violates_append_only() -> None:
    sim = launch("raft", MANUAL, 1, "campaign s1\nat 100ms put c-1 x 1\nat 1s put c-1 x 2")
    sim.run(until=0.9)
    servers(sim)[0].log.truncate(2)
    sim.run(until=1.015)
    assert "leader-append-only" in violated(sim, "safety")


@pytest.mark.integration
def test_fifty_busy_clients_on_three_keys_get_a_verdict() -> None:
    sim = launch("raft", {"clients": 50, "rate": 1000}, 1, "at 600ms crash leader")
    sim.run(until=1.6)
    assert sim.operations.count > 500
    assert sim.operations.verdict("linearizable") == (True, "")


def test_all_servers_may_leave() -> None:
    sim = launch("raft", {}, 1, "at 500ms leave role:server\nat 2s add-server")
    sim.run(until=1.9)
    assert sim.metrics()["log_length"] == 0
    sim.run(until=3)
    assert not sim.failures


@pytest.mark.slow
def test_the_status_line_advises_wider_timeouts_for_five_hundred_servers() -> None:
    sim = launch("raft", {"servers": 500}, 1)
    sim.run(until=0.16)
    assert "widen election_timeout" in obstacle_of(sim).texts()[0]
    sim = launch("raft", {"servers": 500, "election_timeout": "150ms-3s"}, 1)
    sim.run(until=4)
    assert sim.metrics()["committed"] > 1


def test_a_conflict_at_the_start_of_the_leaders_log_leads_to_a_snapshot() -> None:
    cluster = Cluster(3)
    cluster.set_log(3, 1, 1)
    for server in cluster[1], cluster[2]:
        server.term = 2
        server.log = Log(2, 2, [], 2)
        server.snapshot = Snapshot(2, 2, server.members)
        server.on_start()
    cluster[1].start_election()
    for _ in range(10):
        cluster.deliver_to(1, 2, 3)
    assert cluster.terms(3) == [3]


@pytest.mark.parametrize("mode", BREAKS)
def test_a_faulty_server_can_crash_and_restart(mode: str) -> None:
    sim = launch("raft", {}, 1, f"byzantine * {mode}\nat 500ms crash leader\nat 600ms restart *")
    sim.run(until=1)
    assert not sim.failures


def run_with_misbehaviour(mode: str) -> Simulation:
    server, params, script, until, _ = BREAKS[mode]
    sim = launch("raft", {**MANUAL, **params}, 1, f"byzantine {server} {mode}\n{script}")
    sim.run(until=until)
    return sim


def test_a_stale_read_is_shown_below_the_logs_with_the_preceding_writes() -> None:
    view: Any = Framer(run_with_misbehaviour("answers-alone")).main_view().parts[1]
    assert [line.note for line in view.lines] == ["write x 1", "write x 2", "read x → 1"]


def test_a_change_of_members_is_marked_only_in_the_logs_that_have_it() -> None:
    assert [row.name for row in logs_view(run_with_misbehaviour("changes-at-once")).rows if row.signs] == [
        "s1",
        "s4",
        "s5",
    ]


def test_a_client_has_nothing_in_the_columns_of_servers() -> None:
    sim = run_with_misbehaviour("answers-alone")
    cells = zip(sim.scenario.columns, agent_row(sim, sim.agents[-1]).cells, strict=True)
    assert [column.title for column, cell in cells if cell] == ["requests"]


def test_regaining_a_majority_is_not_an_election() -> None:
    script = "byzantine s1 changes-at-once\nat 100ms campaign s1\nat 400ms add-server\nat 400ms add-server\n"
    script += "at 500ms partition s2,s3 | *\nat 600ms reconfigure s1,s4,s5"
    sim = launch("raft", {"servers": 3, "latency_model": "constant", "election_timeout": "2s-4s"}, 1, script)
    sim.run(until=1.5)
    metrics = sim.metrics()
    assert 0.12 < metrics["unavailable"] < 1
    assert (metrics["elections"], metrics["election_time_p50"]) == (1, None)


def test_the_sequence_diagram_labels_each_message_kind() -> None:
    params = {"servers": 3, "latency_model": "constant", "election_timeout": "2s-4s", "rate": 0}
    sim = launch("raft", params, 1, "at 100ms campaign s1\nat 130ms put c-1 x 1")
    sim.run(until=0.4)
    lines = compose(main_view(sim).parts, 78, 18).lines
    assert "AppendEntriesReply" in "".join(text for line in lines for text, _ in line)


def test_a_partitioned_leaders_dropped_messages_are_shown() -> None:
    sim = launch("raft", {"rate": 20}, 1, "at 1s partition leader | *")
    sim.run(until=1.5)
    text = "".join(text for line in compose(main_view(sim).parts, 198, 36).lines for text, _ in line)
    assert "╭✕" in text or "╰✕" in text


def test_a_lane_still_shows_that_its_server_was_down() -> None:
    sim = launch("raft", MANUAL, 1, "at 100ms campaign s1\nat 112ms crash s2\nat 135ms restart s2")
    sim.run(until=0.15)
    assert [lane.outages for lane in spacetime(sim, range(3)).lanes] == [(), ((112_000, 135_000),), ()]
    assert any("╌" in text for line in compose(main_view(sim).parts, 198, 36).lines for text, _ in line)


def test_a_server_that_has_left_can_be_removed() -> None:
    sim = launch("raft", {}, 1, "at 1s leave s1\nat 1.5s remove-server s1")
    sim.run(until=2.5)
    assert {server.members.voters for server in servers(sim) if server.id} == {(1, 2, 3, 4)}


def test_an_entry_is_traced_to_a_client_request() -> None:
    sim = launch("raft", {}, 1)
    sim.run(until=2)
    event = sim.trace.event(first_event_about(sim.trace, "entry 2"))
    assert event is not None and event.summary.startswith("ask")


def test_a_fully_compacted_log_is_labelled() -> None:
    sim = launch("raft", {"snapshot_every": 1, "rate": 0.0}, 1)
    sim.run(until=2)
    lines = compose(sim.scenario.stage(sim).parts, 80, 20).lines
    assert "".join(text for line in lines for text, _ in line).count("◂ snapshot up to 1") == 5


def test_refusals_of_an_earlier_election_do_not_end_a_candidacy() -> None:
    script = ["hold *", "hold timers", "fire s1 election", "fire s1 election", "fire s2,s3 election"]
    script += ["deliver request-vote s2,s3 > s1", "deliver request-vote-reply s1 > s2,s3"]
    script += ["deliver request-vote s1 > s2,s3", "deliver request-vote-reply s2,s3 > s1"]
    sim = launch("raft", {"servers": 3, "rate": 0}, 1, "\n".join(script))
    sim.run(until=0)
    candidate = sim.agents[0]
    assert (candidate.raft_state, len(candidate.rejections)) == ("candidate", 2)
    sim.apply("deliver request-vote s1 > s2,s3")
    sim.apply("then deliver request-vote-reply s2,s3 > s1")
    sim.run(until=0)
    assert (candidate.raft_state, candidate.term) == ("leader", 2)


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 3])
def test_a_thawed_follower_gets_one_snapshot(seed: int) -> None:
    sim = simulate("raft", seed=seed, until=13, script="at 1s freeze s2\nat 12s thaw s2", preset="demo")
    assert sim.metrics()["snapshots_sent"] == 1
    assert servers(sim)[1].commit_index >= max(server.commit_index for server in servers(sim)) - 5


@pytest.mark.integration
def test_a_slow_snapshot_is_resent_only_after_a_timeout() -> None:
    script = "at 1s crash s2\nat 11s hold install-snapshot\nat 12s restart s2\nat 14s unhold"
    sim = simulate("raft", seed=3, until=15, script=script, preset="demo")
    assert sim.metrics()["snapshots_sent"] == 3, "at once, and after waits of 0.3 s and 0.6 s"
    assert servers(sim)[1].commit_index >= max(server.commit_index for server in servers(sim)) - 5


def test_clients_stop_after_the_given_number_of_requests() -> None:
    sim = launch("raft", {"requests": 5, "rate": 50, "clients": 2}, 1)
    sim.run(until=3)
    assert sim.over == "all 5 requests are answered"
    assert [(client.serial, "next" in client.ctx.timers) for client in sim.agents[-2:]] == [(3, False), (2, False)]
