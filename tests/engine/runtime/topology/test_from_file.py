"""Runs on a topology from a file, and the parameter `degree`."""

import json
from collections import Counter
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.cli import main
from app.runs.rewinding.history import History
from engine.base.errors import ParameterError, ScenarioError
from engine.declarations.params import NetworkParams, named_values, read_params
from engine.runtime.topology.placement import overridden_params
from engine.simulation import Simulation
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from tests.support.engine import PuppetParams, PuppetScenario
from tests.support.paths import ROOT

MS = 1000
SQUARE = "a b 10ms\nb c 20ms\nc d\nd a 200ms\n"


@pytest.fixture(autouse=True)
def _in_a_folder_with_a_topology(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    Path("square.txt").write_text(SQUARE)


def line_of(nodes: int) -> str:
    Path("line.txt").write_text("".join(f"{node} {node + 1} 1ms\n" for node in range(nodes - 1)))
    return "line.txt"


def square(**params) -> Simulation:
    return launch("gossip", {"topology": "square.txt", "latency_model": "constant", **params}, 1)


def delay(sim: Simulation, source: int, target: int) -> int:
    number = sim.agents[source].ctx.send(target, "probe")
    return next(event[0] for event in sim.calendar if event[1] == number) - sim.now


def test_a_message_takes_the_latency_of_its_link_or_of_the_fastest_path() -> None:
    sim = square()
    assert list(sim.topology.edges()) == [(0, 1), (0, 3), (1, 2), (2, 3)]
    assert [sim.topology.label(agent) for agent in sim.present()] == ["a", "b", "c", "d"]
    pairs = [(0, 1), (1, 0), (2, 3), (0, 3), (0, 2), (3, 1)]
    assert [delay(sim, *pair) / MS for pair in pairs] == [10, 10, 50, 200, 30, 70]


def test_the_latency_model_varies_each_link_around_its_own_median() -> None:
    sim = square(latency_model="uniform")
    delays = [delay(sim, 0, 1) for _ in range(100)]
    assert 5 * MS <= min(delays) < 6 * MS and 14 * MS < max(delays) <= 15 * MS


def test_the_latency_command_overrides_the_file_until_it_is_reset() -> None:
    sim = square()
    sim.apply("latency 50ms")
    sim.restore(sim.checkpoint())
    assert delay(sim, 0, 1) == 50 * MS
    sim.apply("latency default")
    assert delay(sim, 0, 1) == 10 * MS


def test_agents_can_join_and_leave() -> None:
    sim = launch("gossip", {"topology": line_of(4)}, 1, "at 1s leave a-02\nat 2s join 1")
    sim.run(5)
    assert sim.topology.connected(0, 2) and len(sim.topology.neighbours(4)) == 2 and not sim.failures


def test_a_copy_of_the_run_does_not_read_the_file_again() -> None:
    history = History(square(), lambda: 0.0)
    Path("square.txt").unlink()
    assert delay(history.clone().sim, 0, 1) == 10 * MS


@pytest.mark.parametrize(
    ("name", "roles"),
    [
        ("gossip", {"gossiper": 13}),
        ("raft", {"server": 11, "client": 2}),
        ("pbft", {"replica": 10, "client": 3}),
        ("market", {"maker": 1, "buyer": 6, "seller": 6}),
        ("hierarchy", {"root": 1, "lead": 3, "worker": 9}),
    ],
)
def test_the_file_sets_the_number_of_agents(name: str, roles: dict[str, int]) -> None:
    assert Counter(launch(name, {"topology": line_of(13)}, 1).lifecycle.roles) == roles


def test_a_number_of_agents_that_the_file_rules_out_is_refused() -> None:
    with pytest.raises(
        ParameterError, match=r"agents=9 does not fit the 4 nodes of the topology file; omit it, or use agents=4"
    ):
        square(agents=9)
    assert square(agents=4).warnings == square(**find("gossip").presets["demo"]).warnings == ()


def test_an_impossible_number_of_agents_is_refused() -> None:
    with pytest.raises(ParameterError, match=r"has 11 nodes, but hierarchy cannot .* use a file with 7 nodes"):
        launch("hierarchy", {"topology": line_of(11)}, 1)


def test_invalid_parameters_are_not_changed_to_fit_the_file() -> None:
    with pytest.raises(ParameterError, match="q1"):
        launch("paxos", {"topology": line_of(8), "q1": 1, "q2": 1}, 1)
    assert launch("paxos", {"topology": line_of(20), "q1": 9, "q2": 9}, 1).params.acceptors == 17


def test_sides_place_their_shared_agents_on_the_same_nodes() -> None:
    _, *sides = launch_sides(find("delegation"), {"topology": "square.txt"}, 1)
    for sim in sides:
        assert [sim.topology.label(sim.ids[f"w-{number}"]) for number in range(1, 5)] == ["a", "b", "c", "d"]
        assert sim.topology.label(0) == "a" and sim.topology.connected(0, sim.ids["w-1"])


def test_a_recording_replays_after_the_file_has_changed() -> None:
    run = ["run", "gossip", "-p", "topology=square.txt", "--until", "3"]
    assert main([*run, "--record", "square.txt", "--force"]) == 2
    assert main([*run, "--record", "run.swarm"]) == 0
    Path("square.txt").write_text("a b\n")
    assert main(["replay", "run.swarm", "--verify"]) == 0


@pytest.mark.integration
def test_a_sweep_notices_a_changed_file() -> None:
    params = {"topology": ["ring", "square.txt"]}
    assert len(swarmscope.sweep("gossip", params, seeds=1, until=1, jobs=1, out="out")) == 2
    Path("square.txt").write_text("a b\n")
    with pytest.raises(swarmscope.SwarmscopeError, match=r"square\.txt"):
        swarmscope.sweep("gossip", params, seeds=2, until=1, jobs=1, out="out")


@pytest.mark.integration
def test_a_hunt_keeps_the_agents_of_the_file() -> None:
    (found,) = swarmscope.hunt(
        ROOT / "docs/examples/two_phase_commit.py", {"topology": line_of(6)}, budget=50, jobs=1, faults=["leave"]
    )
    assert (len(found.sim.names), found.sim.topology.kind) == (6, "file")


# degree


@pytest.mark.parametrize(("topology", "degree"), [("random-regular", 3), ("random-regular", 18), ("small-world", 6)])
def test_degree_sets_the_links_per_agent(topology: str, degree: int) -> None:
    sim = launch("gossip", {"agents": 20, "topology": topology, "degree": degree}, 1, "at 1s join 3")
    assert (sim.topology.edge_count, sim.params.degree, sim.warnings) == (10 * degree, degree, ())
    sim.run(1.1)
    assert sim.topology.size == 23


@pytest.mark.parametrize(
    ("topology", "degree", "error"),
    [
        ("small-world", 3, "needs an even degree; use 2 or 4"),
        ("random-regular", 3, "of 9 agents needs an even degree"),
        ("random-regular", 10, "of degree 10 needs at least 11 agents"),
    ],
)
def test_an_impossible_degree_is_refused(topology: str, degree: int, error: str) -> None:
    with pytest.raises(ScenarioError, match=error):
        launch("gossip", {"agents": 9, "topology": topology, "degree": degree}, 1)


def test_degree_is_reported_under_its_own_name(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "gossip", "-p", "degree=6", "--events", "1", "--json"]) == 0
    out, err = capsys.readouterr()
    assert json.loads(out)["params"]["degree"] == 6
    assert "degree=6 has no effect with topology=mesh; it needs topology=small-world or random-regular" in err


def test_a_scenario_keeps_its_own_degree() -> None:
    class Params(NetworkParams, frozen=True):
        order: int = 1
        degree: str = "cubic"

    assert (Params(2, "linear").order, Params(2, "linear").degree) == (2, "linear")
    values = named_values(read_params(Params, {"degree": "linear", "topology_degree": 6}))
    assert (values["degree"], values["topology_degree"]) == ("linear", 6)


@pytest.mark.parametrize(
    ("name", "nodes", "expected"),
    [("gossip", 4, ["agents"]), ("streams", 12, ["consumers"]), ("hierarchy", 13, ["span"])],
)
def test_only_the_parameters_that_the_file_replaces_are_overridden(name, nodes, expected):
    assert overridden_params(find(name), {"topology": line_of(nodes)}) == expected
    assert overridden_params(find(name), {}) == []


def test_a_simulation_needs_one_agent_for_each_node() -> None:
    with pytest.raises(ParameterError, match="has 4 nodes, but these parameters give theatre 3 agents"):
        Simulation(PuppetScenario(PuppetParams(agents=3, topology="square.txt")))
