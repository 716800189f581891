"""The official A2A client and server work through the HTTP proxy, over JSON-RPC and HTTP+JSON."""

import re
from contextlib import asynccontextmanager

import httpx
import pytest
from a2a.client import ClientConfig, create_client
from a2a.helpers import new_task_from_user_message, new_text_message, new_text_part
from a2a.server.agent_execution import AgentExecutor
from a2a.server.request_handlers import DefaultRequestHandler
from a2a.server.routes import create_agent_card_routes, create_jsonrpc_routes, create_rest_routes
from a2a.server.tasks import InMemoryTaskStore, TaskUpdater
from a2a.types import a2a_pb2 as types
from a2a.utils.errors import A2AError
from starlette.applications import Starlette

from tests.external.serving import serving
from tests.support.processes import until
from tests.support.watching import anomalies, http_proxy

PATHS = {"JSONRPC": "/rpc", "HTTP+JSON": "/rest"}
KEY = "sk-proj-Zq8Lw3Xn5Vb1Mc7TfR2yHk9DpA4sGe6JuN0x"  # made up
TOKENS = ["Your new key", " is ", *re.findall("..?.?", KEY), " now"]
WHOLE_STREAM = ["task", "status_update", "artifact_update", "status_update"]

pytestmark = pytest.mark.parametrize("binding", PATHS)


async def stream_tokens(updater, place):
    for number, token in enumerate(TOKENS):
        parts = [new_text_part(token)]
        if place == "parts":
            await updater.add_artifact(parts, artifact_id="answer", append=number > 0)
        elif place == "artifacts":
            await updater.add_artifact(parts)
        else:
            await updater.start_work(updater.new_agent_message(parts))


class Shouter(AgentExecutor):
    def __init__(self):
        self.executions = 0

    async def execute(self, context, event_queue):
        self.executions += 1
        await event_queue.enqueue_event(new_task_from_user_message(context.message))
        updater = TaskUpdater(event_queue, context.task_id, context.context_id)
        await updater.start_work()
        if context.get_user_input() == "fail":
            return await updater.failed(updater.new_agent_message([new_text_part("no voice")]))
        if context.get_user_input() == "ask":
            return await updater.requires_input()
        if context.get_user_input() in ("parts", "artifacts", "history"):
            await stream_tokens(updater, context.get_user_input())
            return await updater.complete()
        await updater.add_artifact([new_text_part(context.get_user_input().upper())])
        return await updater.complete()

    async def cancel(self, context, event_queue):
        raise NotImplementedError

    def create_app(self, url):
        card = types.AgentCard(
            name="shouter",
            description="Repeats a text in capitals.",
            version="1",
            capabilities=types.AgentCapabilities(streaming=True),
            skills=[types.AgentSkill(id="shout", name="shout")],
            supported_interfaces=[
                types.AgentInterface(url=url + path, protocol_binding=binding, protocol_version="1.0")
                for binding, path in PATHS.items()
            ],
        )
        handler = DefaultRequestHandler(self, InMemoryTaskStore(), card)
        routes = [*create_jsonrpc_routes(handler, "/rpc"), *create_rest_routes(handler, path_prefix="/rest")]
        return Starlette(routes=[*create_agent_card_routes(card), *routes])


@asynccontextmanager
async def connected(binding, script="", *, streaming=True, record=None):
    """Yield a client that knows only the proxy's address, the agent, and the proxy's run."""
    agent = Shouter()
    async with (
        serving(agent.create_app) as upstream,
        http_proxy(upstream, script, record) as (url, run),
        httpx.AsyncClient(timeout=None, trust_env=False) as http,
    ):
        config = ClientConfig(streaming=streaming, httpx_client=http, supported_protocol_bindings=[binding])
        yield await create_client(url, config), agent, run


async def shout(client, text="hello"):
    request = types.SendMessageRequest(message=new_text_message(text, role=types.ROLE_USER))
    return [event async for event in client.send_message(request)]


async def test_the_agent_card_leads_every_call_through_the_proxy(binding):
    async with connected(binding) as (client, _, run):
        events = await shout(client)
        task = await client.get_task(types.GetTaskRequest(id=events[0].task.id))
    assert [event.WhichOneof("payload") for event in events] == WHOLE_STREAM
    assert (task.status.state, task.artifacts[0].parts[0].text) == (types.TASK_STATE_COMPLETED, "HELLO")
    assert run.sim.metrics()["calls"] == 3 and anomalies(run.sim) == []


async def test_a_stream_without_its_last_event_is_a_finding_but_no_error_for_the_client(binding):
    async with connected(binding, "fault drop replies method=SendStreamingMessage skip=3") as (client, _, run):
        assert [event.WhichOneof("payload") for event in await shout(client)] == WHOLE_STREAM[:3]
    assert anomalies(run.sim) == ["stream-ended-early"]


async def test_a_duplicate_starts_a_second_task(binding):
    async with connected(binding, "fault duplicate method=SendMessage", streaming=False) as (client, agent, run):
        [reply] = await shout(client)
        await until(lambda: agent.executions == 2)
    assert reply.task.status.state == types.TASK_STATE_COMPLETED and anomalies(run.sim) == ["repeated-execution"]


@pytest.mark.parametrize("streaming", [True, False])
async def test_a_call_shows_the_state_of_its_task(binding, streaming):
    async with connected(binding, streaming=streaming) as (client, _, run):
        events = await shout(client, "fail")
        await client.get_task(types.GetTaskRequest(id=events[0].task.id))
        await shout(client, "ask")
    sends = [(row.status, row.outcome) for row in run.sim.calls.rows if row.name.startswith("Send")]
    assert sends == [("error", "failed"), ("ok", "input-required")] and run.sim.metrics()["failed_calls"] == 1
    assert anomalies(run.sim) == ["task-failed"] and "no voice" in run.sim.findings()[0].message


@pytest.mark.parametrize("which", ["requests", "replies skip=1"])
async def test_a_failed_message_is_an_error_for_the_client(binding, which):
    async with connected(binding, f"fault fail method=Send* {which}") as (client, _, _):
        with pytest.raises(A2AError):
            await shout(client)


@pytest.mark.parametrize("streaming", [True, False])
@pytest.mark.parametrize("place", ["parts", "artifacts", "history"])
async def test_a_key_in_tokens_is_not_recorded(binding, place, streaming, tmp_path):
    recording = tmp_path / "run.swarm"
    async with connected(binding, streaming=streaming, record=str(recording)) as (client, _, _):
        events = await shout(client, place)
        task = await client.get_task(types.GetTaskRequest(id=events[0].task.id))
    assert KEY in "".join(part.text for holder in (*task.artifacts, *task.history) for part in holder.parts)
    recorded = re.findall(r'"text":"([^"]*)"', recording.read_text().replace("\\", ""))
    hidden = TOKENS[7:-1] if streaming else TOKENS[2:-1]  # a stream cannot take back the first 15 characters
    assert recorded.count("Your new key") >= 2 and set(hidden).isdisjoint(recorded)
