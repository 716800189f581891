"""The official SDKs accept every message of the `interop` scenario, and reject damaged copies."""

import base58
import pytest
from a2a.types import a2a_pb2
from a2a.utils.errors import InvalidParamsError
from a2a.utils.proto_utils import validate_proto_required_fields
from acp_sdk.models import AgentsListResponse, Run, RunCreateRequest
from anp.authentication.verification_methods import create_verification_method
from anp.proof import verify_w3c_proof
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from google.protobuf.json_format import ParseDict, ParseError
from mcp_types import CallToolResult, JSONRPCError, JSONRPCNotification, JSONRPCRequest, JSONRPCResponse, methods

from engine.declarations.messages import Message
from scenarios.interop.protocol.messages import a2a, acp, anp, envelopes, mcp
from scenarios.interop.protocol.messages.envelopes import body_of
from tests.scenarios.interop.support import run, traffic

FAULTS = """
at 0s byzantine agent-3 tampered
at 0s byzantine agent-1 drops-artifacts
at 4s crash tools
at 4.1s restart tools
at 5s submit book-flight 4
"""
WITHOUT_BODY = {a2a.GetCard, acp.ListAgents, anp.GetDid, anp.GetDescription}
A2A_REQUESTS = {"SendStreamingMessage": a2a_pb2.SendMessageRequest, "GetTask": a2a_pb2.GetTaskRequest}
MCP_METHODS = {
    mcp.InitializeResult: "initialize",
    mcp.DiscoverResult: "server/discover",
    mcp.ToolResult: "tools/call",
}
ACP_MODELS = {acp.AgentList: AgentsListResponse, acp.CreateRun: RunCreateRequest, acp.RunResult: Run}


@pytest.fixture(scope="module")
def messages():
    """Return each message of two runs, with the MCP version of its remote agent and the DID documents by id."""
    found = []
    for deduplicate in (True, False):
        sim = run(FAULTS, loss=0.2, deduplicate=deduplicate)
        documents = {one.id: body_of(one) for *_, one in traffic(sim) if isinstance(one, anp.DidDocument)}
        for sender, receiver, message in traffic(sim):
            caller = sim.agents[sim.ids[receiver if sender == "tools" else sender]]
            found.append((message, getattr(caller, "mcp_version", ""), documents))
    return found


def validate_a2a(body, proto):
    validate_proto_required_fields(ParseDict(body, proto()))


def public_key(document):
    [method] = document["verificationMethod"]
    create_verification_method(method)
    key = base58.b58decode(method["publicKeyMultibase"].removeprefix("z"))
    assert key[:2] == b"\xed\x01"
    return Ed25519PublicKey.from_public_bytes(key[2:])


def validate(kind, body, version, documents):
    """Raise an error unless the SDK of its protocol accepts `body`, which is the JSON of a message of class `kind`."""
    match kind:
        case a2a.AgentCard:
            validate_a2a(body, a2a_pb2.AgentCard)
        case a2a.SendMessage | a2a.GetTask:
            request = JSONRPCRequest.model_validate(body)
            validate_a2a(request.params, A2A_REQUESTS[request.method])
        case a2a.TaskResult:
            validate_a2a(JSONRPCResponse.model_validate(body).result, a2a_pb2.Task)
        case a2a.TaskEvent | a2a.StatusUpdate | a2a.ArtifactUpdate:
            validate_a2a(JSONRPCResponse.model_validate(body).result, a2a_pb2.StreamResponse)
        case mcp.Initialize | mcp.Discover | mcp.CallTool:
            request = JSONRPCRequest.model_validate(body)
            methods.validate_client_request(request.method, version, request.params)
        case mcp.Initialized:
            notification = JSONRPCNotification.model_validate(body)
            methods.validate_client_notification(notification.method, version, notification.params)
        case mcp.InitializeResult | mcp.DiscoverResult | mcp.ToolResult:
            methods.validate_server_result(MCP_METHODS[kind], version, JSONRPCResponse.model_validate(body).result)
            if kind is mcp.ToolResult:  # Otherwise a bad result passes as a request for input.
                CallToolResult.model_validate(body["result"])
        case envelopes.RpcError:
            JSONRPCError.model_validate(body)
        case anp.DidDocument:
            public_key(body)
        case anp.AgentDescription:
            if not verify_w3c_proof(body, public_key(documents[body["identifier"]]), "assertionMethod"):
                raise ValueError("the proof is invalid")
        case _:
            ACP_MODELS[kind].model_validate(body)


def test_the_runs_have_every_kind_of_message(messages):
    declared = {
        value
        for module in (a2a, acp, anp, envelopes, mcp)
        for value in vars(module).values()
        if isinstance(value, type) and issubclass(value, Message)
    }
    bases = {Message, envelopes.JsonRpc, envelopes.StreamEvent, envelopes.HttpRequest}
    assert {type(message) for message, *_ in messages} == declared - bases
    assert {version for message, version, _ in messages if isinstance(message, mcp.CallTool)} == {
        mcp.WITH_SESSION,
        mcp.STATELESS,
    }


def test_the_sdks_accept_every_message(messages):
    for message, version, documents in messages:
        if type(message) in WITHOUT_BODY:
            assert body_of(message) is None
        else:
            validate(type(message), body_of(message), version, documents)


@pytest.mark.parametrize(
    ("kind", "path"),
    [
        (a2a.AgentCard, "supportedInterfaces"),
        (a2a.SendMessage, "params message messageId"),
        (a2a.GetTask, "params id"),
        (a2a.TaskResult, "result status"),
        (a2a.TaskEvent, "result task id"),
        (a2a.StatusUpdate, "result statusUpdate contextId"),
        (a2a.ArtifactUpdate, "result artifactUpdate artifact parts"),
        (mcp.Initialize, "params clientInfo"),
        (mcp.InitializeResult, "result serverInfo"),
        (mcp.Initialized, "jsonrpc"),
        (mcp.Discover, "params _meta"),
        (mcp.DiscoverResult, "result supportedVersions"),
        (mcp.CallTool, "params name"),
        (mcp.ToolResult, "result content"),
        (envelopes.RpcError, "error code"),
        (acp.AgentList, "agents"),
        (acp.CreateRun, "input"),
        (acp.RunResult, "agent_name"),
        (anp.AgentDescription, "category"),
    ],
)
def test_the_sdks_reject_a_message_that_lacks_a_field(messages, kind, path):
    message, version, documents = next(row for row in messages if type(row[0]) is kind)
    body = parent = body_of(message)
    *keys, last = path.split()
    for key in keys:
        parent = parent[key]
    del parent[last]
    with pytest.raises((ValueError, ParseError, InvalidParamsError)):
        validate(kind, body, version, documents)


def test_a_call_with_a_session_is_invalid_in_the_stateless_version(messages):
    call = next(one for one, version, _ in messages if isinstance(one, mcp.CallTool) and version == mcp.WITH_SESSION)
    with pytest.raises(ValueError, match="protocolVersion"):
        validate(mcp.CallTool, body_of(call), mcp.STATELESS, {})
