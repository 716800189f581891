"""Each workload accepts a correct store, and rejects nodes that do not share their state."""

from collections import defaultdict
from itertools import count
from statistics import mean

import pytest

from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.runtime.topology.latency import quantiles
from engine.views.causal_chains import causal_chain
from scenarios.launch import launch
from scenarios.real_programs.node.metrics import advice_given
from scenarios.real_programs.node.params import LATEST_REVISION, NodeParams
from scenarios.real_programs.node.workloads.registry import WORKLOADS, workload_of
from scenarios.registry import find, names
from tests.scenarios.real_programs.node.support import Store, calls_of, run_with, verdicts


def echo(node, body):
    return {"echo": body["echo"]}


@pytest.mark.parametrize("workload", WORKLOADS)
def test_a_shared_store_passes(workload):
    store = Store(workload)
    sim = run_with(workload, lambda node, body: store.answer(body), dialect="maelstrom")
    assert verdicts(sim) == {}
    assert sim.metrics()["availability"] == 1
    assert sim.meters.value("generated requests") == pytest.approx(80, abs=15)


@pytest.mark.integration
@pytest.mark.parametrize("workload", WORKLOADS)
def test_a_shared_store_passes_when_messages_are_lost(workload):
    store = Store(workload)
    options = {"rate": 100, "timeout": 0.1, "clients": 3}
    sim = run_with(
        workload, lambda node, body: store.answer(body), "loss 15%\nlatency 1ms..40ms client - node", **options
    )
    assert verdicts(sim) == {}
    assert sim.metrics()["unknown_operations"] > 10


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("workload", [name for name in WORKLOADS if name != "echo"])
def test_separate_stores_fail_with_small_evidence(workload):
    stores = defaultdict(lambda: Store(workload))
    sim = run_with(workload, lambda node, body: stores[node].answer(body))
    assert verdicts(sim) == {workload_of(sim.params).invariant: False}
    [found] = sim.result_tables()["violations"]
    assert 1 <= len(found["evidence"]) <= 4


@pytest.mark.parametrize(
    ("answer", "invariant"),
    [
        (lambda node, body: {"echo": "other"}, "echo-matches"),
        (lambda node, body: {}, "valid-replies"),
        (lambda node, body: {"type": "echo", "echo": body["echo"]}, "valid-replies"),
        (lambda node, body: {"type": "error", "code": "x"}, "valid-replies"),
        (lambda node, body: {"type": "error", "code": 11}, "available"),
        (lambda node, body: None, "available"),
    ],
)
def test_a_wrong_or_missing_reply_fails(answer, invariant):
    assert verdicts(run_with("echo", answer, time_limit=1, timeout=0.1))[invariant] is False


@pytest.mark.parametrize("workload", ["broadcast", "g-set", "kafka"])
def test_null_is_an_empty_list(workload):
    store, nulls = Store(workload), []

    def as_go_encodes(value):
        if value == []:
            nulls.append(value)
            return None
        return {key: as_go_encodes(item) for key, item in value.items()} if isinstance(value, dict) else value

    def answer(node, body):
        if not nulls and body["type"] in ("add", "broadcast"):
            return {"type": "error", "code": 11}
        return as_go_encodes(store.answer(body))

    assert verdicts(run_with(workload, answer)) == {}
    assert nulls


def test_an_error_without_a_code_is_indefinite():
    sim = run_with("echo", lambda node, body: echo(node, body) if body["msg_id"] % 2 else {"type": "error"})
    assert verdicts(sim) == {}
    assert sim.metrics()["unknown_operations"] > 10 and sim.metrics()["failed_operations"] == 0


@pytest.mark.parametrize("extra", [{"node": "n0"}, {"msg_id": None}])
def test_only_maelstroms_dialect_rejects_extra_fields(extra):
    def answer(node, body):
        return echo(node, body) | extra

    assert verdicts(run_with("echo", answer, time_limit=0.5)) == {}
    assert verdicts(run_with("echo", answer, time_limit=0.5, dialect="maelstrom"))["valid-replies"] is False


def test_a_reply_without_in_reply_to_is_reported_when_the_request_times_out():
    sim = run_with("echo", lambda node, body: echo(node, body) | {"in_reply_to": None}, time_limit=1, timeout=0.1)
    assert sim.result_tables()["violations"][0]["explanation"].endswith("the field in_reply_to is missing")


def test_maelstroms_dialect_takes_0_for_an_unwritten_register_with_a_warning():
    def run(placeholder, **params):
        store = Store("txn-rw-register")

        def answer(node, body):
            return {"txn": [[f, key, value or placeholder] for f, key, value in store.answer(body)["txn"]]}

        return run_with("txn-rw-register", answer, time_limit=1, **params)

    sim = run(0, dialect="maelstrom")
    assert verdicts(sim) == {}
    assert "it should be null" in advice_given(sim)[0]
    assert verdicts(run(0)) == verdicts(run(999, dialect="maelstrom")) == {"isolation": False}


def test_a_request_type_that_failed_only_a_few_times_gives_no_verdict():
    store = Store("g-set")

    def answer(node, body):
        return store.answer(body) if body["type"] == "read" else {"type": "error", "code": 11}

    assert verdicts(run_with("g-set", answer, time_limit=0.3)) == {"no-lost-values": None, "available": None}
    assert verdicts(run_with("g-set", answer)) == {"no-lost-values": None, "available": False}


@pytest.mark.parametrize(("script", "params"), [(None, {"latency": 0.5}), ("latency 500ms", {})])
def test_latency_does_not_apply_to_clients(script, params):
    assert run_with("echo", echo, script, time_limit=1, **params).metrics()["latency_max"] < 0.05


@pytest.mark.parametrize(("model", "highest"), [("constant", 0.1), ("uniform", 0.2), ("exponential", 0.9)])
def test_every_distribution_has_the_latency_as_its_mean(model, highest):
    sim = launch("node", {"latency": 0.1, "latency_model": model, "revision": LATEST_REVISION}, 0)
    delays = quantiles(sim.network.link_settings(0, 1).latency)
    assert (mean(delays) / SECOND, max(delays) / SECOND) == pytest.approx((0.1, highest), rel=0.01)


def test_other_clients_keep_up_the_rate_while_one_waits():
    sim = run_with("echo", lambda node, body: echo(node, body) if node == "n1" else None)
    assert sim.agents[sim.ids["c1"]].sent == pytest.approx(80, abs=15)


def test_no_request_is_sent_at_the_rate_0():
    sim = run_with("echo", echo, rate=0, time_limit=0.2)
    assert (sim.metrics()["operations"], verdicts(sim)) == (0, {"echo-matches": None})


@pytest.mark.integration(everywhere=True)
def test_transactions_follow_their_options():
    store = Store("txn-list-append")
    options = {"key_count": 2, "max_txn_length": 7, "max_writes_per_key": 3}
    sim = run_with("txn-list-append", lambda node, body: store.answer(body), **options)
    assert {len(one.request["txn"]) for one in calls_of(sim)} == set(range(1, 8))
    lists = sorted(store.registers.values(), key=len)
    assert len(lists) > 10 and all(values == [1, 2, 3] for values in lists[2:])  # all but the two active keys


@pytest.mark.integration
@pytest.mark.parametrize(("lag", "expected"), [(8, {}), (15, {"logs-consistent": False})])
def test_polls_must_catch_up_within_ten_seconds_after_the_recovery(lag, expected):
    store, polls = Store("kafka"), count()

    def answer(node, body):  # an unsuccessful client polls every 0.2 s
        return {"msgs": {}} if body["type"] == "poll" and next(polls) < 5 * lag else store.answer(body)

    assert verdicts(run_with("kafka", answer, nodes=1, time_limit=0.5)) == expected


@pytest.mark.integration
def test_the_final_polls_cover_every_key():
    store = Store("kafka")

    def answer(node, body):
        store.logs["10"].clear()
        return store.answer(body)

    sim = run_with("kafka", answer, rate=100, concurrency=4, max_writes_per_key=1)
    assert len(store.logs) > 150
    assert sim.result_tables()["violations"][0]["explanation"].endswith("of log 10, but no poll returned it")


def test_a_burst_sends_its_lines_or_none_of_them():
    sim = launch("node", {"nodes": 2, "revision": LATEST_REVISION}, 0)
    sim.run_to(1)
    lines = [
        'n1 {"src":"n1","dest":"n2","body":{"type":"ping"}}',
        'n2 {"src":"c1","dest":"n1","body":{"type":"forwarded"}}',
        'n2 {"src":"n2","dest":"lin-tso","body":{"type":"ts"}}',
    ]
    for invalid in ("n1 text", "n9 {}", "c1 {}"):
        with pytest.raises(CommandError):
            sim.apply(ScenarioCommand("burst", ("\n".join([*lines, invalid]),)))
    sim.apply(ScenarioCommand("burst", ("\n".join(lines),)))
    sim.run_to(2)
    assert (sim.messages["delivered"], sim.meters.value("server messages")) == (4, 3)


def test_a_required_availability_is_checked():
    options = {"time_limit": 2, "timeout": 0.1}
    assert verdicts(run_with("echo", echo, "at 1s crash n2", **options)) == {}
    assert verdicts(run_with("echo", echo, "at 1s crash n2", availability=0.99, **options)) == {"available": False}


def test_faults_end_at_the_time_limit():
    store = Store("g-set")
    script = "at 0.5s partition n1 | *\nat 0.5s freeze n2\nat 9s crash n1"
    sim = run_with("g-set", lambda node, body: store.answer(body), script, time_limit=1, timeout=0.2)
    assert verdicts(sim) == {}
    assert "skipped 1 command after the time limit" in sim.warnings[0]


def test_a_crashed_client_does_not_prevent_the_end():
    assert verdicts(run_with("echo", echo, "at 0.5s crash client", time_limit=1)) == {}


def test_a_reply_is_traced_back_to_its_request():
    sim = run_with("echo", echo, time_limit=1)
    events = [sim.trace.event(index) for index in range(1, sim.events + 1)]
    reply = next(event for event in events if event.summary.startswith("echo_ok"))
    chain = causal_chain(reply.index, sim.trace.event)
    assert [event.kind for event in chain] == ["timer", "deliver", "command", "deliver"]


def test_lines_of_programs_are_not_user_commands_and_are_not_pickled():
    sim = run_with("echo", echo, "at 0.5s heal", time_limit=1)
    assert sim.user_commands == ["at 500ms heal"]
    checkpoint, commands = sim.checkpoint(), list(sim.commands)
    assert commands[0].encode() not in checkpoint.data
    sim.apply("heal")
    sim.restore(checkpoint.packed())
    assert (sim.commands, sim.user_commands) == (commands, ["at 500ms heal"])


def test_nothing_can_join():
    with pytest.raises(CommandError, match="use --nodes"):
        run_with("echo", echo, "join")


@pytest.mark.parametrize(
    ("shape", "expected"),
    [("grid", ["n1", "n3", "n5"]), ("line", ["n1", "n3"]), ("tree", ["n1", "n4", "n5"]), ("tree4", ["n1"])],
)
def test_broadcast_suggests_a_topology(shape, expected):
    [request] = workload_of(NodeParams(workload="broadcast", neighbours=shape)).setup_requests()
    assert request["topology"]["n2"] == expected


def test_the_scenario_can_be_found_but_is_not_listed():
    assert find("node").name == "node"
    assert "node" not in names()


@pytest.mark.integration(everywhere=True)
def test_findings_repeat_a_run_whose_recovery_phase_cancels_scheduled_commands():
    sim = run_with("echo", echo, "latency 10ms client - node\nat 1s slow n1 8x\nat 60s crash n2")
    assert [finding.agents for finding in sim.findings() if finding.kind == "anomaly"] == [("n1",)]
