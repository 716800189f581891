"""Options have Maelstrom's meanings with `--bin`, and those of the releases without it."""

import pytest

from app.runs.real_programs.node.options import plan_test
from engine.base.errors import ParameterError
from engine.declarations.params import read_params
from scenarios.real_programs.node.params import NodeParams


def params_of(is_maelstrom=True, **options):
    return read_params(NodeParams, plan_test(options, (), is_maelstrom=is_maelstrom).params, "node")


def test_the_defaults():
    ours, theirs = params_of(False, workload="echo"), params_of()
    assert (ours.rate, ours.time_limit, ours.node_names[0], ours.availability) == (20, 20, "n1", 0)
    assert (theirs.workload, theirs.rate, theirs.time_limit, theirs.node_names[0]) == ("lin-kv", 5, 60, "n0")
    assert params_of(rate="5000").client_count == 5 < params_of(False, rate="5000").client_count


def test_with_bin_every_echo_must_be_answered_unless_nodes_are_stopped():
    assert params_of(workload="echo").availability == 1
    assert params_of(workload="echo", nemesis="kill").availability == 0
    assert params_of(workload="echo", availability="0.5").availability == 0.5


@pytest.mark.parametrize(
    ("is_maelstrom", "text", "seconds", "warnings"),
    [(True, "100", 0.1, 0), (True, "2s", 2, 0), (False, "0.1", 0.1, 0), (False, "5", 5, 1), (False, "5s", 5, 0)],
)
def test_latency(is_maelstrom, text, seconds, warnings):
    assert params_of(is_maelstrom, latency=text).latency == seconds
    assert len(plan_test({"latency": text}, (), is_maelstrom=is_maelstrom).warnings) == warnings


@pytest.mark.parametrize(
    ("options", "names", "clients"),
    [
        ({"nodes": "2", "concurrency": "3n"}, ["n0", "n1"], 6),
        ({"nodes": "n1"}, ["n1"], 1),
        ({"nodes": "a, b", "node": ("c",), "concurrency": "4"}, ["a", "b", "c"], 4),
        ({"nodes": "a,b,c", "node_count": "1"}, ["n0"], 1),
    ],
)
def test_nodes_and_clients(options, names, clients):
    params = params_of(**options)
    assert (params.node_names, params.client_count) == (names, clients)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"nodes": "n1,n1"}, "n1 is repeated"),
        ({"nodes": "n1,c2"}, "c2 is the name of a client"),
        ({"nodes": "n1,,n2"}, "not a valid node name"),
        ({"nodes": "101"}, "--nodes=101 is invalid"),
        ({"concurrency": "2x"}, "or 2n for two per node"),
        ({"concurrency": "0n"}, "must be from 1 to 2,000"),
        ({"concurrency": "2", "clients": "2"}, "keep one of them"),
        ({"nemesis": "partitions"}, "did you mean"),
        ({"nemesis": "kill", "nemesis_interval": 0}, "--nemesis-interval must be at least"),
        ({"availability": "all"}, "--availability=all is invalid"),
    ],
)
def test_invalid_options_are_refused(options, expected):
    with pytest.raises(ParameterError, match=expected):
        params_of(**options)


@pytest.mark.parametrize(
    "options",
    [{"nemesis": "partition", "nodes": "1"}, {"workload": "txn-list-append", "consistency_models": "linearizable"}],
)
def test_an_option_without_effect_gives_a_warning(options):
    assert len(plan_test(options, (), is_maelstrom=True).warnings) == 1
