"""The result of decoding one message."""

from typing import Literal, NamedTuple

WireProtocol = Literal["mcp", "a2a", "acp", "anp", "unknown"]
WireKind = Literal["request", "notification", "response", "error", "event", "unknown"]


class WireSummary(NamedTuple):
    """The facts of one message. A field that the message lacks, or has with the wrong type, keeps its default.

    Every text except `id` is printable, on one line, and at most 200 characters long.
    """

    protocol: WireProtocol = "unknown"
    kind: WireKind = "unknown"
    """`event` is an item of an A2A stream. MCP streams carry ordinary requests, notifications and responses."""
    id: int | str | None = None
    """The JSON-RPC id, unchanged so that it can be matched. Sanitize it before showing it."""
    method: str = ""
    """The method as it was sent, or the name of the operation for an HTTP route. A reply has its request's method."""
    operation: str = ""
    """The method, with A2A 0.3 names replaced by those of 1.0."""
    version: str = ""
    """The protocol version, if the message or its request reveals it."""
    tool: str = ""
    """The tool of an MCP `tools/call` and of its reply."""
    message_id: str = ""
    """The `messageId` of an A2A message."""
    task_id: str = ""
    """The id of an A2A or MCP task, or of an ACP run."""
    task_state: str = ""
    """The state in lower case with hyphens, such as `working` or `input-required`."""
    cancels: int | str | None = None
    """The id of the request that an MCP `notifications/cancelled` withdraws."""
    progress_token: int | str | None = None
    """The token with which an MCP request asks for progress, or for which `notifications/progress` reports it."""
    error_code: int | None = None
    failed: bool = False
    """Whether the message is an error, or a tool result with `isError`."""
    needs_input: bool = False
    """Whether the server waits for input, so that a second call continues the first and does not repeat it."""
    ends_stream: bool = False
    """Whether the reply is complete with this message. A stream that closes before such a message ended early."""
    detail: str = ""
    """Any further text, such as an error message or the name on an agent card."""

    @property
    def description(self) -> str:
        """Describe the message in one line, such as `MCP tools/call search: result`."""
        protocol = "" if self.protocol == "unknown" else self.protocol.upper()
        subject = " ".join(filter(None, (protocol, self.method, self.tool)))
        task = " ".join(filter(None, ("task", self.task_id, self.task_state))) if self.task_id else self.task_state
        outcome = ", ".join(filter(None, (task, self.detail)))
        return ": ".join(filter(None, (subject, outcome))) or "unrecognized message"
