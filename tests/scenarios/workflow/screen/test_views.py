"""The state graph that the scenario builds, and how it is drawn."""

from engine.views.framing import Framer
from scenarios.launch import launch
from tests.scenarios.workflow.support import machine, run, run_definition, state
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.layout import compose


def drawing(sim, width=80, height=11, selected=""):
    picture = compose(Framer(sim).main_view().parts[:1], width, height, Viewport(selected=selected))
    assert all(line_cells(line) <= width for line in picture.lines)
    return "\n".join("".join(text for text, _ in line) for line in picture.lines)


def critical(sim):
    return [node.label for node in sim.scenario.stage(sim).parts[0].nodes if node.is_critical]


def test_the_whole_saga_fits_a_small_terminal_with_its_tokens():
    sim = launch("workflow", {"executions": 2, "workers": 1}, 1)
    sim.run(until=1.1)
    text = drawing(sim)
    assert "●1○2" in text and all(name in text for name in sim.agents[0].definition.states)


def test_the_critical_path_follows_the_branch_that_ended_last():
    assert critical(launch("workflow", {}, 1)) == ["Reserve", "Charge", "Fulfil", "Pick", "Pack", "Ship", "Done"]
    assert critical(run("at 3s crash w-4")) == ["Reserve", "Charge", "Fulfil", "Bill", "Ship", "Done"]


def test_a_large_graph_scrolls_to_the_execution_or_the_selection(tmp_path):
    chain = {f"步骤 {number}": state("Pass", Next=f"步骤 {number + 1}") for number in range(1, 60)}
    sim = run_definition(tmp_path, machine(**chain, **{"步骤 60": state("Succeed")}))
    assert "步骤 60" in drawing(sim) and "of 60 states" in drawing(sim)
    assert "步骤 45" in drawing(sim, selected="state 45")
    assert sim.scenario.detail(sim, "state 45").title == "步骤 45 (Pass)"


def test_what_was_never_reached_is_marked_once_an_execution_has_ended():
    assert "▷" not in drawing(launch("workflow", {}, 1), 120, 16)
    sim = run()
    graph, executions, _ = sim.scenario.stage(sim).parts
    assert {node.label for node in graph.nodes if node.is_unreached} == sim.agents[0].definition.error_path
    assert {edge.is_unreached for edge in graph.edges if not graph.nodes[edge.target].is_error_path} == {False}
    assert all(edge.is_unreached for edge in graph.edges if edge.is_error)
    assert "┊" in drawing(sim, 120, 16) and "◁" in drawing(sim, 120, 16)
    assert executions.lines[0][0].startswith("Never reached: 4 states")


def test_generated_data_is_marked_on_the_screen():
    definition = machine(A=state("Task", OutputPath="$.total", Next="B"), B=state("Wait", Seconds=9))
    sim = launch("workflow", {"definition": definition, "data": "generated"}, 1)
    sim.run(until=2)
    graph, _, history = sim.scenario.stage(sim).parts
    events = "\n".join(text for text, _ in history.lines)
    assert "generated data" in graph.title and "e-1.1 (generated)" in events and "(generated input)" in events
    assert 'generated result for e-1: {"total":' in str(sim.scenario.detail(sim, "state 1").lines)
