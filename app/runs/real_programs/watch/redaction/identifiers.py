"""Recognizes the ids and names that a protocol defines. They stay readable, even if they look generated.

Only the whole path of a member decides. An `id` or a `name` among a tool's arguments could hold anything.
"""

import re
from typing import Any

from engine.protocols.wire.fields import as_object

_PAYLOAD = r"(?:(?:params|result)\.)?"  # HTTP without JSON-RPC has no envelope
_TASK = rf"{_PAYLOAD}(?:(?:tasks?|statusUpdate|artifactUpdate)\.)?"
_META = rf"{_PAYLOAD}_meta\."
_MESSAGE_PATHS = (
    rf"{_TASK}(?:id|taskId|run_id|agent_name)",
    rf"{_TASK}(?:(?:status\.)?message\.|history\.)?(?:messageId|taskId|referenceTaskIds)",
    r"params\.requestId",
    rf"{_META}(?:traceparent|io\.modelcontextprotocol/related-task\.taskId)",
    rf"(?:{_PAYLOAD}|{_META}io\.modelcontextprotocol/)(?:client|server)Info\.name",
    rf"{_PAYLOAD}(?:tools|agents|modelPreferences\.hints)\.name",
    r"result\.model",
)
_SPAN_ATTRIBUTES = (
    r"(?:gen_ai\.)?(?:tool|agent)\.(?:name|id)",
    r"gen_ai\.(?:tool\.call\.id|response\.id|(?:request|response)\.model)",
    r"(?:llm(?:\.request|\.response)?|embedding|reranker)\.model_name",
    r"(?:llm\.[\w.]+\.)?(?:tool_call\.(?:id|function\.name)|message\.tool_call_id)",
    r"graph\.node\.(?:parent_)?id|jsonrpc\.request\.id",
)
_IDENTIFIER = re.compile("|".join((*_MESSAGE_PATHS, *_SPAN_ATTRIBUTES)))


def is_identifier(path: str, message: Any) -> bool:
    """Return whether `path` leads to an id or a name in `message`. It joins names with dots, and skips arrays."""
    if path == "params.name":
        return as_object(message).get("method") == "tools/call"
    if path in ("name", "result.name"):
        return bool(name_on_card(message))
    return _IDENTIFIER.fullmatch(path) is not None


def name_on_card(message: Any) -> str:
    """Return the name of the agent if `message` holds an agent card, or else an empty string."""
    card = as_object(as_object(message).get("result", message))
    return name if "skills" in card and isinstance(name := card.get("name"), str) else ""
