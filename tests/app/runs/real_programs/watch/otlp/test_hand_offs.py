"""Other shapes of programs than the captured ones also show their own agents."""

import json
from itertools import count

import pytest

from app.runs.real_programs.watch.otlp.calls import CallAssembler
from app.runs.real_programs.watch.otlp.frameworks import read_span
from scenarios.real_programs.otlp.spans import Span
from tests.support.observing import feed, new_sim

KIND, OPERATION = "openinference.span.kind", "gen_ai.operation.name"


def calls(root):
    """Return the calls of agents and tools. A span is (name, attributes, *children), and children run in turn."""
    sim, assembler, clock = new_sim("watch-otlp"), CallAssembler(1), count(1)

    def add(parent, name, attributes, *children):
        start = next(clock)
        for child in children:
            add(str(start), *child)
        agent, tool, model, is_internal, traits = read_span(name, attributes)
        span = Span("t", str(start), name, "app", start, next(clock) - start, parent, agent, tool, model, is_internal)
        assembler.add(span, 0, traits)

    add("", *root)
    feed(sim, assembler.commands(0))
    return [f"{row['caller']}>{row['callee']}" for row in sim.result_tables()["calls"] if row["role"] != "model"]


def lang(name, kind, node, *children, **more):
    metadata = {"ls_integration": "langgraph", "langgraph_node": node}
    return name, {KIND: kind, "metadata": json.dumps(metadata), **more}, *children


def graph(name, *children):
    return lang(name, "CHAIN", None, *children)


def thinking(node):
    return lang(node, "CHAIN", node, lang("m", "LLM", node))


def tools(name, *children, result="ok"):
    tool = lang(name, "TOOL", "tools", *children, **{"tool.name": name, "output.value": result})
    return lang("tools", "CHAIN", "tools", tool)


def adk(name, *children):
    return name, {OPERATION: "invoke_agent", "gen_ai.agent.name": name}, *children


WORKFLOW = "shop", {OPERATION: "invoke_workflow", "gcp.vertex.agent.invocation_id": "1"}
AGENT_TOOL = "b", {OPERATION: "execute_tool", "gen_ai.tool.name": "b", "gen_ai.tool.type": "AgentTool"}
TRANSFER = "transfer", {OPERATION: "execute_tool", "gen_ai.tool.name": "transfer_to_agent"}
PLAIN_NODES = lang("check", "CHAIN", "check"), thinking("a"), thinking("b"), tools("pay"), thinking("b"), thinking("a")


@pytest.mark.parametrize(
    ("root", "expected"),
    [
        pytest.param(graph("LangGraph", *PLAIN_NODES), "external>a a>b b>pay b>a", id="nodes that share their tools"),
        pytest.param(graph("LangGraph", thinking("model"), tools("pay")), "external>app app>pay", id="no name"),
        pytest.param(
            graph("a", thinking("agent"), tools("ask", graph("b", thinking("agent"), tools("pay")))),
            "external>a a>ask ask>b b>pay",
            id="a named graph in a tool",
        ),
        pytest.param(
            graph("a", thinking("agent"), tools("transfer_to_savings")),
            "external>a a>transfer_to_savings",
            id="a tool that only sounds like a hand-off",
        ),
        pytest.param((*WORKFLOW, adk("a"), adk("b")), "external>a a>b", id="a transfer by a callback"),
        pytest.param((*WORKFLOW, adk("a", (*AGENT_TOOL, adk("b")))), "external>a a>b", id="an agent as a tool"),
        pytest.param(
            adk("all", adk("a", TRANSFER), adk("b"), adk("c")), "external>all all>a a>b all>c", id="a sequence"
        ),
    ],
)
def test_the_calls_of_a_program(root, expected):
    assert calls(root) == expected.split()


def calls_of_steps(*nodes):
    """Return the calls of a graph's agents. A node is (name, step), and starts after the previous one has ended."""
    sim, assembler = new_sim("watch-otlp"), CallAssembler(1)

    def add(key, parent, start, duration, name, kind, **metadata):
        attributes = {KIND: kind, "metadata": json.dumps({"ls_integration": "langgraph", **metadata})}
        *callee, traits = read_span(name, attributes)
        assembler.add(Span("t", key, name, "app", start, duration, parent, *callee), 0, traits)

    for number, (name, step) in enumerate(nodes, 1):
        place = {"langgraph_node": name, "langgraph_step": step}
        add(f"m{number}", str(number), 10 * number + 1, 2, "m", "LLM", **place)
        add(str(number), "root", 10 * number, 5, name, "CHAIN", **place)
    add("root", "", 0, 10_000, "LangGraph", "CHAIN")
    feed(sim, assembler.commands(0))
    rows = sim.result_tables()["calls"]
    return {f"{row['caller']}>{row['callee']}": row["calls"] for row in rows if row["role"] == "agent"}


def test_nodes_of_one_step_are_parallel_even_if_they_run_in_turn():
    nodes = ("planner", 1), ("flights", 2), ("weather", 2), ("report", 3)
    expected = ["external>planner", "planner>flights", "planner>weather", "weather>report"]
    assert calls_of_steps(*nodes) == dict.fromkeys(expected, 1)


def test_every_worker_of_a_step_is_a_call():
    assert calls_of_steps(("planner", 1), *[("worker", 2)] * 50) == {"external>planner": 1, "planner>worker": 50}
