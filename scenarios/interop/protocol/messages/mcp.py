"""MCP: `tools/call`, and how a client starts in the versions 2025-11-25 and 2026-07-28."""

from typing import Literal

from msgspec import Struct, field

from engine.declarations.display import Field, MessageDisplay
from engine.protocols.wire.mcp import VERSION_KEY
from scenarios.interop.protocol.messages.envelopes import METHOD, RPC_ID, JsonRpc

WITH_SESSION = "2025-11-25"
STATELESS = "2026-07-28"


class Empty(Struct, frozen=True):
    """An object without members. As a capability, it means support without any options."""


class Implementation(Struct, frozen=True):
    name: str
    version: str = "1.0.0"


class ServerCapabilities(Struct, frozen=True):
    tools: Empty = Empty()


class RequestMeta(Struct, frozen=True, omit_defaults=True):
    """The `_meta` of a request. Without a session, it must give the client's version and capabilities.

    MCP defines no idempotency key, so this one is an extension under its own prefix.
    """

    version: str | None = field(default=None, name=VERSION_KEY)
    capabilities: Empty | None = field(default=None, name="io.modelcontextprotocol/clientCapabilities")
    idempotency_key: str | None = field(default=None, name="com.example/idempotencyKey")


# 2025-11-25: the handshake that opens a session


class InitializeParams(Struct, frozen=True, rename="camel"):
    client_info: Implementation
    protocol_version: str = WITH_SESSION
    capabilities: Empty = Empty()


class Initialize(JsonRpc):
    id: str
    params: InitializeParams
    method: Literal["initialize"] = "initialize"

    display = MessageDisplay(
        "initialize",
        Field("protocolVersion", "the MCP version that the client wants", "params.protocol_version"),
        Field("client", "the name of the client", "params.client_info.name"),
        RPC_ID,
        METHOD,
        rule="Open a session for the sender, and reply with the server's version and capabilities.",
        name=("initialize request", "initialize"),
    )


class SessionTerms(Struct, frozen=True, rename="camel"):
    server_info: Implementation
    protocol_version: str = WITH_SESSION
    capabilities: ServerCapabilities = ServerCapabilities()


class InitializeResult(JsonRpc):
    id: str
    result: SessionTerms

    display = MessageDisplay(
        "InitializeResult",
        Field("protocolVersion", "the MCP version of the session", "result.protocol_version"),
        Field("server", "the name of the server", "result.server_info.name"),
        RPC_ID,
        short_label="InitResult",
        rule="Unless already connected, send notifications/initialized, and make the waiting tool calls.",
        name=("initialize result", "init result"),
    )


class Initialized(JsonRpc):
    method: Literal["notifications/initialized"] = "notifications/initialized"

    display = MessageDisplay(
        "notifications/initialized",
        METHOD,
        short_label="initialized",
        rule="Do nothing. The notification permits requests from the server, and this server sends none.",
        name=("initialized notice", "initialized"),
    )


# 2026-07-28: discovery, which leaves no state on the server


class DiscoverParams(Struct, frozen=True):
    meta: RequestMeta = field(default=RequestMeta(STATELESS, Empty()), name="_meta")


class Discover(JsonRpc):
    id: str
    params: DiscoverParams = DiscoverParams()
    method: Literal["server/discover"] = "server/discover"

    display = MessageDisplay(
        "server/discover",
        Field("protocolVersion", "the MCP version of the client", "params.meta.version"),
        RPC_ID,
        METHOD,
        short_label="discover",
        rule="Reply with the supported versions and capabilities. The server stores nothing.",
        name=("discovery request", "discover"),
    )


class ServerFeatures(Struct, frozen=True, rename="camel"):
    supported_versions: tuple[str, ...] = (STATELESS, WITH_SESSION)
    capabilities: ServerCapabilities = ServerCapabilities()
    result_type: str = "complete"
    cache_scope: str = "public"
    ttl_ms: int = 3_600_000


class DiscoverResult(JsonRpc):
    id: str
    result: ServerFeatures = ServerFeatures()

    display = MessageDisplay(
        "DiscoverResult",
        Field("supportedVersions", "the MCP versions that the server speaks", "result.supported_versions"),
        RPC_ID,
        short_label="Discovered",
        rule="Unless already connected, use this server, and make the waiting tool calls.",
        name=("discovery result", "discovered"),
    )


# Tool calls


class Arguments(Struct, frozen=True):
    """The arguments of every tool here: the order that it works for, and which of the order's calls this is."""

    order: int
    step: int


class CallParams(Struct, frozen=True):
    name: str
    arguments: Arguments
    meta: RequestMeta = field(name="_meta")


class CallTool(JsonRpc):
    id: str
    params: CallParams
    method: Literal["tools/call"] = "tools/call"

    display = MessageDisplay(
        "tools/call",
        Field("tool", "the name of the tool", "params.name"),
        Field("orderId", "the client's order that the call works for", "params.arguments.order"),
        Field("stepOfOrder", "which of the order's tool calls this is", "params.arguments.step"),
        Field(
            "idempotencyKey",
            "the same in every retry, so that the tool runs once",
            "params.meta.idempotency_key",
            optional=True,
        ),
        RPC_ID,
        METHOD,
        rule="Reply with an error if the call needs a session and has none. Otherwise run the tool and respond. "
        "For a known idempotency key, return the stored output instead.",
        name="tool call",
    )


class TextContent(Struct, frozen=True, tag_field="type", tag="text"):
    text: str


class ToolOutput(Struct, frozen=True, rename="camel", omit_defaults=True):
    content: tuple[TextContent, ...]
    result_type: str | None = None  # since 2026-07-28


class ToolResult(JsonRpc):
    id: str
    result: ToolOutput

    display = MessageDisplay(
        "CallToolResult",
        Field(
            "content", "the tool's output", "result.content", lambda value, _: " ".join([part.text for part in value])
        ),
        RPC_ID,
        short_label="ToolResult",
        rule="Ignore it if another attempt at this call has returned. Otherwise make the task's next tool call, "
        "or complete the task.",
        name="tool result",
    )
