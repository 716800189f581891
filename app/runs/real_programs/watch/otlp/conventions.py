"""Reads the attributes of a span by OpenTelemetry's conventions for generative AI, or by those of OpenInference."""

from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

MAX_TOKENS = 1 << 40

MODEL_OPERATIONS = ("chat", "generate_content", "text_completion", "embeddings")
MODEL_KINDS = ("LLM", "EMBEDDING", "RERANKER")
HIDDEN = "__REDACTED__"  # OpenInference's value for an input that it is configured to hide
MAIN_ATTRIBUTES = ("gen_ai.", "openinference.", "tool.name", "input.value", "output.value", "llm.model", "llm.token")
"""The starts of the names of the attributes that say most about a call."""

_USAGE = (
    ("gen_ai.usage.input_tokens", "gen_ai.usage.prompt_tokens", "llm.token_count.prompt"),
    ("gen_ai.usage.output_tokens", "gen_ai.usage.completion_tokens", "llm.token_count.completion"),
)

Attributes = Mapping[str, Any]


class Traits(NamedTuple):
    """The facts about a span that only its relatives complete.

    `agent` says when the span stands for an agent:

    - `call`: always.
    - `label`: unless it is inside that agent, whose spans all inherit the name.
    - `node`: if it calls a model.
    - `group`: unless it only runs other agents.
    - `loop`: if its own steps call a model, outside any other agent. The span's name is then the agent's.
    """

    agent: Literal["call", "label", "node", "group", "loop"] = "call"
    hand_off: Literal["", "next", "inside"] = ""  # to the next agent that runs, or to the agents inside the span
    sender: str = ""  # the agent that has handed off to the span's agent
    is_step: bool = False  # whether it runs a node of a graph
    step: int | None = None  # the number of that node's step; nodes with the same number are parallel
    is_graph: bool = False  # whether each agent inside it passes control to the next one


class Callee(NamedTuple):
    """The names of the agent, tool and model that a span calls. Each may be empty."""

    agent: str = ""
    tool: str = ""
    model: str = ""
    is_internal: bool = False  # whether the span shows only the framework's own work, unless it becomes a call
    traits: Traits = Traits()


def callee_of(span_name: str, attributes: Attributes) -> Callee:
    """Return what a span calls. If it follows both conventions, OpenTelemetry's come first."""
    first = Callee(_agent(span_name, attributes), _tool(span_name, attributes), _model(attributes))
    if first.tool or first.model:
        return first
    second = _open_inference_callee(span_name, attributes)
    if first.agent:
        is_call = second.agent or invokes_agent(attributes)
        return second._replace(agent=first.agent, is_internal=False, traits=Traits("call" if is_call else "label"))
    if attributes.get("gen_ai.operation.name") == "invoke_workflow":
        return second._replace(is_internal=True)
    return second


def tool_call_signs(attributes: Attributes) -> dict[str, Any]:
    """Return the `id` and the `arguments` of a tool call, as far as the span has them."""
    signs = {
        "id": _first(attributes, "gen_ai.tool.call.id", "tool.id", "tool_call.id"),
        "arguments": _first(attributes, "gen_ai.tool.call.arguments", "input.value"),
    }
    return {name: value for name, value in signs.items() if value and value != HIDDEN}


def lacks_arguments(attributes: Attributes) -> bool:
    """Return whether a tool call hides its arguments. With a result and no arguments, it is taken to have none."""
    if "arguments" in tool_call_signs(attributes):
        return False
    return attributes.get("input.value") == HIDDEN or not _first(attributes, "gen_ai.tool.call.result", "output.value")


def invokes_agent(attributes: Attributes) -> bool:
    """Return whether a span stands for a whole call of an agent, whose tokens it may report."""
    return attributes.get("gen_ai.operation.name") == "invoke_agent"


def tokens_of(attributes: Attributes) -> int:
    """Return the input and output tokens of a request to a model, or of a call of an agent."""
    counts = [_first(attributes, *names) for names in _USAGE]
    if not any(counts):
        counts = [attributes.get("llm.token_count.total")]
    return sum([count for count in counts if isinstance(count, int) and 0 < count < MAX_TOKENS])


def _open_inference_callee(span_name: str, attributes: Attributes) -> Callee:
    kind = str(attributes.get("openinference.span.kind")).upper()
    if kind == "AGENT":
        if not (name := attributes.get("agent.name")):
            return Callee(agent=span_name or "agent", is_internal=True, traits=Traits("group"))
        sender = attributes.get("graph.node.parent_id") if attributes.get("graph.node.id") == name else ""
        return Callee(agent=str(name), traits=Traits(sender=str(sender or "")))
    if kind == "TOOL":
        return Callee(tool=str(_first(attributes, "tool.name") or span_name or "tool"))
    if kind in MODEL_KINDS:
        name = _first(attributes, f"{kind.lower()}.model_name", "llm.request.model_name", "llm.response.model_name")
        return Callee(model=str(name or span_name or "model"))
    return Callee(is_internal=kind == "CHAIN")


def _agent(span_name: str, attributes: Attributes) -> str:
    name = attributes.get("gen_ai.agent.name") or attributes.get("gen_ai.agent.id")
    operation = attributes.get("gen_ai.operation.name")
    if operation == "create_agent":  # it names the agent, but does not call it
        return ""
    return str(name or (span_name.partition("invoke_agent ")[2] if operation == "invoke_agent" else ""))


def _tool(span_name: str, attributes: Attributes) -> str:
    name = attributes.get("gen_ai.tool.name") or ""
    operation = attributes.get("gen_ai.operation.name")
    if operation == "execute_tool":
        return str(name or span_name.removeprefix("execute_tool "))
    return "" if operation else str(name)


def _model(attributes: Attributes) -> str:
    name = attributes.get("gen_ai.request.model") or attributes.get("gen_ai.response.model") or ""
    operation = attributes.get("gen_ai.operation.name")
    if operation in MODEL_OPERATIONS:
        return str(name or "model")
    return "" if operation else str(name)


def _first(attributes: Attributes, *names: str) -> Any:
    """Return the first of these attributes that is not empty, or None."""
    return next((attributes[name] for name in names if attributes.get(name)), None)
