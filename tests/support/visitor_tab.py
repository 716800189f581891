"""A visitor of `swarmscope serve`, without a browser."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from aiohttp import ClientSession, WSMsgType

from tests.support.serve import PATIENCE_S, Terminal

COLUMNS, ROWS = 120, 30


class Tab:
    """Talks to the server as the page's script does."""

    def __init__(self, server, client, websocket):
        self._server = server
        self._client = client
        self._websocket = websocket
        self._download_urls = []
        self.terminal = Terminal(COLUMNS, ROWS)

    async def type(self, keys, until=""):
        await self._websocket.send_json(["stdin", keys])
        await self.wait_for(until)

    async def wait_for(self, text):
        while text not in self.terminal.text:
            await self._receive()

    async def download(self):
        """Return the name and the contents of the next download."""
        while not self._download_urls:
            await self._receive()
        async with self._client.get(f"{self._server.base}/{self._download_urls.pop()}") as response:
            assert response.content_disposition.type == "attachment"
            return response.content_disposition.filename, await response.read()

    async def _receive(self):
        try:
            message = await asyncio.wait_for(self._websocket.receive(), PATIENCE_S)
        except TimeoutError:
            pytest.fail(self.terminal.text)
        if message.type == WSMsgType.BINARY:
            self.terminal.feed(message.data)
        else:
            assert message.type == WSMsgType.TEXT, self.terminal.text
            self._download_urls.append(message.json()[1]["url"])


@asynccontextmanager
async def open_tab(server):
    url = f"{server.base}/ws?width={COLUMNS}&height={ROWS}"
    async with ClientSession() as client, client.ws_connect(url) as websocket:
        yield Tab(server, client, websocket)
