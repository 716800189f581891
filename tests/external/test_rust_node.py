"""The search in real time tests a native program with threads. These tests need rustc."""

import json

from app.entry.commandline.cli import main
from app.runs.real_programs.node.real_time_search.cluster import LiveCluster
from tests.bugs.planted_nodes import Node, build
from tests.support.cli import command_error
from tests.support.recordings import recorded_violations

NODE = Node("broadcast.rs", "broadcast")
SEARCH = ("node", "-w", NODE.workload, "--hunt", "--nodes", "2", "--time-limit", "1", "--recovery", "1.5")


def search(capsys, program, *options, status):
    assert main([*SEARCH, "--real-time", "--faults", "partition", "--json", *options, "--", *program]) == status
    return json.loads(capsys.readouterr().out)


def test_a_node_that_sends_each_value_once_loses_values(capsys, tmp_path, monkeypatch):
    monkeypatch.setattr(LiveCluster, "is_late", False)  # Other tests keep the machine busy.
    source = NODE.source.replace("current.union(&sent)", "current.difference(&sent)")
    program = build(source, tmp_path / NODE.file, is_native=True)
    result = search(capsys, program, "--budget", "40", "--record", str(tmp_path / "bug.swarm"), status=1)
    assert result["invariant"] == "no-lost-values" and "partition" in result["script"][0]
    assert "no-lost-values" in recorded_violations(result["recording"])


def test_the_correct_node_needs_real_time_and_passes(capsys, tmp_path):
    program = build(NODE.source, tmp_path / NODE.file, is_native=True)
    assert "--real-time" in command_error(capsys, *SEARCH, "--", *program)
    result = search(capsys, program, "--budget", "4", status=0)
    assert (result["runs"], result["invariant"]) == (4, None)
