"""Corrects the reading of a span for the agent framework that made it. No other module names a framework.

Each rule recognizes its framework by the span's own name and attributes, and returns None for any other span.
"""

import json
from collections.abc import Callable
from typing import Any

from app.runs.real_programs.watch.otlp.conventions import HIDDEN, Attributes, Callee, Traits, callee_of
from engine.protocols.wire.fields import as_object

_HAND_OFF = Callee(traits=Traits(hand_off="next"))
_INTERNAL = Callee(is_internal=True)

_LANGGRAPH_MODEL_NODES = ("agent", "model")  # inside one agent
_ADK_ARGUMENTS = "gcp.vertex.agent.tool_call_args"  # in version 1 of its schema
_ADK_RESPONSE = "gcp.vertex.agent.tool_response"
_ARGUMENT_REMEDIES = {
    "logfire.msg": "Set include_content=True in pydantic-ai's InstrumentationSettings",
    "openinference.span.kind": "Unset OPENINFERENCE_HIDE_INPUTS",
}
"""How to export the arguments of tool calls, by an attribute that identifies the instrumentation."""
_DEFAULT_ARGUMENT_REMEDY = "Make the instrumentation set gen_ai.tool.call.arguments, if it can capture content"


def read_span(name: str, attributes: Attributes) -> Callee:
    """Return what the span `name` calls."""
    callee = callee_of(name, attributes)
    return next((found for rule in _RULES if (found := rule(name, attributes, callee))), callee)


def with_standard_names(attributes: Attributes) -> Attributes:
    """Return the attributes of a tool call with its id and arguments as the conventions define them."""
    standard = dict(attributes)
    if standard.get("gen_ai.tool.call.id") == "<not specified>":  # ADK, after an exception
        del standard["gen_ai.tool.call.id"]
    if _ADK_ARGUMENTS in standard and standard.get(_ADK_RESPONSE) != "{}":  # which hides both
        standard.setdefault("gen_ai.tool.call.arguments", standard[_ADK_ARGUMENTS])
    if "logfire.msg" in standard and "tool_arguments" in standard:  # version 2 of pydantic-ai's instrumentation
        standard.setdefault("gen_ai.tool.call.arguments", standard["tool_arguments"])
    return standard


def argument_remedy(attributes: Attributes, library: str) -> str:
    """Return how to make the instrumentation of a tool call export its arguments. `library` is its scope's name."""
    if _ADK_RESPONSE in attributes:  # version 1 of its schema has its own variable
        return "Set ADK_CAPTURE_MESSAGE_CONTENT_IN_SPANS=true"
    if _is_from_adk(attributes, library):
        return "Set OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT=SPAN_ONLY for Google ADK"
    if library == "openinference.instrumentation.openai_agents":
        return "Unset OPENINFERENCE_HIDE_INPUTS, and in the OpenAI Agents SDK set trace_include_sensitive_data=True"
    return next((text for name, text in _ARGUMENT_REMEDIES.items() if name in attributes), _DEFAULT_ARGUMENT_REMEDY)


def _is_from_adk(attributes: Attributes, library: str) -> bool:
    has_own_id = str(attributes.get("gen_ai.tool.call.id")).startswith("adk-")
    return has_own_id or any(name.startswith("gcp.vertex.agent") for name in (library, *attributes))


def without_traceback(error: str) -> str:
    """Return the message of a status, to which LangChain appends the traceback."""
    return error.partition("Traceback (most recent call last)")[0] or error


def _langgraph(name: str, attributes: Attributes, callee: Callee) -> Callee | None:
    metadata = _json_object(attributes.get("metadata"))
    node, agent = metadata.get("langgraph_node"), str(metadata.get("lc_agent_name") or "")
    if not (node or agent or metadata.get("ls_integration") == "langgraph"):
        return None
    # OpenInference gives the kind AGENT to every span with that word in its name, even to a tool.
    if tool := str(attributes.get("tool.name") or callee.tool):
        return _HAND_OFF if _is_langgraph_hand_off(tool, attributes) else Callee(agent, tool)
    if callee.model:
        return Callee(agent, model=callee.model)
    if not (callee.is_internal or callee.agent):  # a retriever, for example
        return callee
    is_step, number = name == node, metadata.get("langgraph_step")
    traits = Traits("node", is_step=is_step, step=number if is_step and isinstance(number, int) else None)
    if agent:
        return Callee(agent, is_internal=True, traits=traits._replace(agent="call" if name == agent else "label"))
    if is_step:
        node = "" if name in _LANGGRAPH_MODEL_NODES else name
        return Callee(node, is_internal=True, traits=traits)
    return _INTERNAL if name == "LangGraph" else Callee(is_internal=True, traits=Traits("loop"))  # the default name


def _is_langgraph_hand_off(tool: str, attributes: Attributes) -> bool:
    """Return whether a tool has returned a `Command` for the parent graph. Without a result, its name decides."""
    result = attributes.get("output.value")
    if not result or result == HIDDEN:
        return tool.startswith("transfer_to_")
    command = _json_object(result) if str(result).startswith('{"graph"') else {}
    return bool(command.get("goto")) and (command.get("graph") == "__parent__" or tool.startswith("transfer_to_"))


def _openai_agents(name: str, attributes: Attributes, callee: Callee) -> Callee | None:
    is_hand_off = (
        callee.tool and "tool.name" not in attributes and (name == "handoff" or name.startswith("handoff to "))
    )
    return _HAND_OFF if is_hand_off else None


def _adk(name: str, attributes: Attributes, callee: Callee) -> Callee | None:
    if callee.tool == "transfer_to_agent":
        return _HAND_OFF
    operation = attributes.get("gen_ai.operation.name")
    is_workflow = operation == "invoke_workflow" and "gcp.vertex.agent.invocation_id" in attributes
    if is_workflow or (name == "invocation" and callee == Callee()):  # in version 1 of its schema
        return Callee(is_internal=True, traits=Traits(is_graph=True))
    is_wrapper = attributes.get("gen_ai.tool.type") == "AgentTool"  # it has the name of the agent inside it
    return _INTERNAL if is_wrapper or callee.tool == "(merged tools)" or operation == "invoke_node" else None


def _pydantic_ai(name: str, attributes: Attributes, callee: Callee) -> Callee | None:
    summary = str(attributes.get("logfire.msg") or "")
    if summary.startswith("running output function"):
        return Callee(is_internal=True, traits=Traits(hand_off="inside"))
    return _INTERNAL if summary and name == "running tools" else None


def _json_object(text: Any) -> dict[str, Any]:
    try:
        return as_object(json.loads(text) if isinstance(text, str) else text)
    except ValueError, RecursionError:
        return {}


_RULES: tuple[Callable[[str, Attributes, Callee], Callee | None], ...] = (
    _langgraph,
    _openai_agents,
    _adk,
    _pydantic_ai,
)
