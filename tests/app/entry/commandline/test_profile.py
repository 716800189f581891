"""`swarmscope profile`, and the measurements behind it."""

import json
import re
from itertools import combinations
from pathlib import Path
from typing import Any

import pytest

from app.entry.commandline.cli import main
from engine.declarations.profile_spec import ProfileParams
from engine.declarations.scenario import Scenario
from engine.tools.profile.runner import ProfiledRun, encoded_size
from scenarios.launch import read_script
from scenarios.raft.protocol.messages import Vote
from scenarios.registry import find
from tests.support.cli import command_error, command_output

GROUP = ("raft", "paxos", "pbft")


def profile(capsys: pytest.CaptureFixture[str], *args: str) -> dict[str, dict[str, Any]]:
    data = json.loads(command_output(capsys, "profile", *args, "--json"))
    return {result["scenario"]: result for result in data["results"]}


def script(folder: Path, text: str) -> str:
    (folder / "faults.txt").write_text(text, encoding="utf-8")
    return str(folder / "faults.txt")


@pytest.mark.integration(everywhere=True)
def test_every_protocol_completes_the_same_requests(capsys: pytest.CaptureFixture[str]) -> None:
    results = profile(capsys, *GROUP, "--until", "4", "-p", "latency_model=constant", "-p", "rate=3")
    requests = results["raft"]["requests"]
    assert requests > 3
    assert {(one["requests"], one["completed"], one["availability"]) for one in results.values()} == {
        (requests, requests, 1)
    }
    # A link takes 10 ms. Raft needs four delays from client to client, and PBFT five.
    assert (results["raft"]["latency_p50"], results["pbft"]["latency_p50"]) == (0.04, 0.05)
    assert [one["replicas"] for one in results.values()] == [3, 3, 4]


@pytest.mark.integration
def test_losing_a_quorum_lowers_every_availability(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    faults = script(tmp_path, "at 4s crash replica-1,replica-2\nat 10s restart replica")
    for result in profile(capsys, *GROUP, "--until", "20", "--script", faults).values():
        assert 0.4 < result["availability"] < 0.8
        assert result["latency_p95"] > 3
        assert result["completed"] == result["requests"]


@pytest.mark.integration
def test_a_leader_crash_is_survived(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    faults = script(tmp_path, "at 3s crash leader")
    results = profile(capsys, *GROUP, "--until", "12", "--script", faults, "-p", "f=2", "-p", "pbft.timeout=0.1")
    assert all(result["availability"] > 0.9 for result in results.values())
    assert [result["replicas"] for result in results.values()] == [5, 5, 7]


@pytest.mark.integration
def test_an_isolated_leader_cuts_off_no_client(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    faults = script(tmp_path, "at 3s partition leader | *")
    for result in profile(capsys, "raft", "paxos", "--until", "12", "--script", faults).values():
        assert result["availability"] > 0.9
        assert result["warnings"] == []


@pytest.mark.integration
def test_a_fault_of_a_leader_that_is_a_client_has_a_warning(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    faults = script(tmp_path, "at 2s crash leader\nat 4s restart *\nat 6s partition leader | *")
    assert main(("profile", "raft", "paxos", "--until", "8", "--script", faults)) == 0
    (warning,) = capsys.readouterr().err.split("warning")[1:]
    assert "paxos: “at 6s partition leader | *” also affects a client" in " ".join(warning.split())


@pytest.mark.integration
@pytest.mark.parametrize("clients", ["client", "1 of client", "50% of client", "client-1"])
def test_a_fault_of_the_clients_spares_the_paxos_leader(clients: str) -> None:
    commands = read_script(f"at 2s crash {clients}", Scenario)
    run = ProfiledRun(find("paxos"), ProfileParams(), {}, 0, 3_000_000, commands)
    run.run()
    assert [run.sim.health(proposer) for proposer in (0, 1)] == ["up", "crashed"]


@pytest.mark.integration
def test_queueing_at_the_clients_has_a_warning_whose_advice_works(capsys: pytest.CaptureFixture[str]) -> None:
    args = ("profile", *GROUP, "--until", "3", "-p", "rate=100", "--json")
    assert main(args) == 0
    raft, paxos, pbft = json.loads(capsys.readouterr().out)["results"]
    assert "requests queue at the clients" in raft["warnings"][0]
    assert paxos["warnings"] == []
    (advice,) = re.findall(r"clients=\d+", pbft["warnings"][0])
    results = profile(capsys, *args[1:-1], "-p", advice)
    assert [(result["availability"], result["warnings"]) for result in results.values()] == [(1, [])] * 3


def test_the_table_has_a_column_for_each_protocol(capsys: pytest.CaptureFixture[str]) -> None:
    rows = [line.split() for line in command_output(capsys, "profile", "raft", "pbft", "--until", "2").splitlines()]
    assert ["Raft", "PBFT"] in rows
    assert ["availability", "100%", "100%"] in rows


@pytest.mark.integration(everywhere=True)
def test_a_topology_file_sets_the_size_and_the_latencies(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = tmp_path / "net.edges"
    file.write_text("a a\n" + "".join(f"{a} {b} 5ms\n" for a, b in combinations("abcdefg", 2)), encoding="utf-8")
    args = ("profile", *GROUP, "--until", "2", "-p", f"topology={file}", "-p", "latency_model=constant")
    assert main(args) == 0
    assert "f=1" not in capsys.readouterr().out
    assert main((*args, "--json")) == 0
    results = {result["scenario"]: result for result in json.loads(capsys.readouterr().out)["results"]}
    raft = results["raft"]
    assert (raft["replicas"], raft["params"]["servers"], raft["latency_p50"]) == (5, 5, 0.02)
    assert "changes servers from 3 to 5" in raft["warnings"][0]
    assert "changes clients from 2 to 3" in results["pbft"]["warnings"][0]
    assert main((*args, "-p", "f=3")) == 2
    assert "gives raft servers=5, but your parameters need servers=7" in capsys.readouterr().err
    assert "loop" in raft["warnings"][1]
    assert [result["availability"] for result in results.values()] == [1, 1, 1]


def test_json_names_the_degree_as_users_set_it(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(("profile", "raft", "--until", "2", "-p", "degree=2", "--json")) == 0
    data = json.loads(capsys.readouterr().out)
    assert data["params"]["degree"] == data["results"][0]["params"]["degree"] == 2


def test_field_names_do_not_count_as_bytes() -> None:
    assert encoded_size(Vote(3, True, False)) == 5  # the kind, an array header and three values


@pytest.mark.parametrize(
    ("args", "error"),
    [
        (("raft", "voting"), "voting cannot be profiled"),
        (("raft", "--until", "1"), "choose a later --until"),
        (("raft", "--until", "100h"), "at most 1,000,000 requests"),
        (("raft", "-p", "rate"), "write it as NAME=VALUE"),
        (("raft", "-p", "rate=0"), "rate must be"),
        (("raft", "-p", "heartbeat=1"), "write -p raft.heartbeat=1"),
        (("raft", "-p", "raft.rate=1"), "all runs have the same load"),
        (("raft", "-p", "raft.degree=2"), "all runs have the same load"),
        (("raft", "-p", "pbft.batch=2"), "pbft is not in this profile"),
    ],
)
@pytest.mark.uses()
def test_invalid_arguments_are_refused(capsys: pytest.CaptureFixture[str], args: tuple[str, ...], error: str) -> None:
    assert error in command_error(capsys, "profile", *args)


@pytest.mark.parametrize(
    ("text", "error"), [("at 1s crash s1", "line 1: paxos: "), ("at event 9 heal", "the runs have different events")]
)
def test_a_script_must_suit_every_protocol(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, text: str, error: str
) -> None:
    assert error in command_error(
        capsys, "profile", "raft", "paxos", "--until", "2", "--script", script(tmp_path, text)
    )
