"""The listener accepts programs on this machine, and refuses web pages."""

import aiohttp
import pytest
from aiohttp import web

from app.runs.real_programs.watch.listener import Listener
from engine.base.errors import SwarmscopeError


@pytest.fixture
async def listener():
    async def answer(request):
        return web.Response()

    listener = Listener(answer, 0, allowed_origins=["https://tools.example/"])
    await listener.open()
    yield listener
    await listener.close()


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 200),
        ({"Origin": "http://localhost:6274"}, 200),
        ({"Origin": "https://tools.example"}, 200),
        ({"Host": "[::1]:80"}, 200),
        ({"Origin": "http://localhost.example"}, 403),
        ({"Origin": "null"}, 403),
        ({"Host": "rebound.example"}, 403),
    ],
)
async def test_origin_and_host_are_checked(listener, headers, status):
    async with aiohttp.request("GET", listener.url, headers=headers) as response:
        assert response.status == status


async def test_a_port_in_use_is_reported(listener):
    second = Listener(None, listener.port)
    with pytest.raises(SwarmscopeError, match="already in use; choose another --port"):
        await second.open()
    await second.close()
