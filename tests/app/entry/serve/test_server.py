"""The server's checks of tokens, hosts, origins and the number of visitors."""

import asyncio

import pytest
from aiohttp import ClientSession, WSCloseCode, WSMsgType, WSServerHandshakeError

from app.entry.serve.offer import Offer
from app.entry.serve.server import STATIC_FILES, Server
from app.entry.serve.site import ServeError, Site

pytestmark = pytest.mark.posix

TOKEN = "0123456789abcdef"
ROUTES = ["/?token={}", "/{}/static/page.js", "/{}/ws", "/{}/download/" + "0" * 32]


@pytest.fixture
async def server():
    server = Server(Site("127.0.0.1", 0, TOKEN), Offer(), max_visitors=2)
    async with server.listening():
        yield server


@pytest.fixture
async def client(server):
    async with ClientSession(f"http://127.0.0.1:{server.site.port}") as session:
        yield session


async def test_the_page_and_its_files_are_served_with_a_policy_against_other_hosts(client):
    for path in [f"/?token={TOKEN}", *(f"/{TOKEN}/static/{name}" for name in STATIC_FILES)]:
        async with client.get(path) as response:
            assert response.status == 200
            assert response.headers["Content-Security-Policy"].startswith("default-src 'self';")


@pytest.mark.parametrize("route", ROUTES)
async def test_every_route_refuses_a_wrong_token_host_or_origin(client, route):
    requests = [
        *((token, {}, "token") for token in ("", "wrong", TOKEN[:-1], TOKEN + "0", "é")),
        (TOKEN, {"Host": "example.org"}, "host name"),
        (TOKEN, {"Origin": "http://example.org"}, "other sites"),
        (TOKEN, {"Origin": "http://127.0.0.1:1"}, "other sites"),
    ]
    for token, headers, reason in requests:
        async with client.get(route.format(token).replace("//", "/"), headers=headers) as response:
            text = await response.text()
            assert (response.status, reason in text, TOKEN in text) == (403, True, False)


@pytest.mark.parametrize("path", ["static/..%2Fserver.py", "static/", "download/..%2F.offer", "download/" + "0" * 32])
async def test_other_files_are_not_served(client, path):
    async with client.get(f"/{TOKEN}/{path}") as response:
        assert response.status in (403, 404)


async def test_a_port_in_use_is_reported(server):
    with pytest.raises(ServeError, match="Address already in use; choose another --port"):
        async with Server(server.site, Offer(), 1).listening():
            pass


@pytest.mark.integration
async def test_visitors_beyond_the_limit_wait_for_a_free_place(client):
    async def page_status():
        async with client.get(f"/?token={TOKEN}") as response:
            return response.status

    attempts = await asyncio.gather(*(client.ws_connect(f"/{TOKEN}/ws") for _ in range(4)), return_exceptions=True)
    assert [attempt.status for attempt in attempts if isinstance(attempt, WSServerHandshakeError)] == [503, 503]
    assert await page_status() == 503
    await next(attempt for attempt in attempts if not isinstance(attempt, Exception)).close()
    while await page_status() != 200:
        await asyncio.sleep(0.02)


@pytest.mark.integration
@pytest.mark.parametrize("message", ["{", "[]", '["stdin", 1]', '["resize", null]'])
async def test_a_malformed_message_closes_the_connection(client, message):
    async with client.ws_connect(f"/{TOKEN}/ws?width=x&height=-1") as websocket:
        await websocket.send_str(message)
        while (reply := await websocket.receive()).type == WSMsgType.BINARY:
            pass
        assert reply.data == WSCloseCode.UNSUPPORTED_DATA
