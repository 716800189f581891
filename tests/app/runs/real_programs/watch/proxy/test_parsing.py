"""A reply that is not strict JSON in UTF-8 is an invalid reply, on every transport."""

import json

import aiohttp
import pytest
from aiohttp import web

from app.runs.real_programs.watch.listener import Listener
from tests.support.watching import Conversation, anomalies, http_proxy, tool_call

REPLY = b'{"jsonrpc": "2.0", "id": 1, "result": {"mean": %s}}'
FLAWED = {
    "it contains NaN": REPLY % b"NaN",
    "it contains -Infinity": REPLY % b"-Infinity",
    "the byte 0xe9 at offset 51 is not UTF-8": REPLY % b'"caf\xe9"',
    "it starts with a byte order mark": b"\xef\xbb\xbf" + REPLY % b"1",
    "syntax error at offset 47": REPLY % b"None",
    "invalid control character": REPLY % b'"a\tb"',
}


def assert_invalid(sim, flaw):
    assert anomalies(sim) == ["invalid-reply"] and flaw in sim.findings()[0].message
    assert [(row.status, row.outcome) for row in sim.calls.rows] == [("error", "invalid JSON")]


async def relayed(line):
    """Return the run in which a server answers a tool call with `line`."""
    async with Conversation() as conversation:
        conversation.say("client", tool_call(1))
        conversation.gateway.record(conversation.gateway.observer.line("server", line)[0])
    return conversation.sim


@pytest.mark.parametrize("flaw", FLAWED)
async def test_over_stdio(flaw):
    assert_invalid(await relayed(FLAWED[flaw]), flaw)


@pytest.mark.integration
@pytest.mark.parametrize(("kind", "frame"), [("application/json", b"%s"), ("text/event-stream", b"data: %s\n\n")])
@pytest.mark.parametrize("flaw", FLAWED)
async def test_over_http(flaw, kind, frame):
    async def answer(_):
        return web.Response(body=frame % FLAWED[flaw], content_type=kind)

    server = Listener(answer, 0)
    await server.open()
    try:
        async with http_proxy(server.url) as (url, run), aiohttp.request("POST", url, json=tool_call(1)) as response:
            assert await response.read() == frame % FLAWED[flaw]
    finally:
        await server.close()
    assert_invalid(run.sim, flaw)


@pytest.mark.parametrize("line", [b"caf\xe9 opened", b'{"error": NaN}', repr(json.loads(REPLY % b"1")).encode()])
async def test_a_log_is_still_stray_output(line):
    assert "invalid-reply" not in anomalies(sim := await relayed(line)) and "stray-output" in anomalies(sim)


async def test_the_word_in_a_string_and_a_large_number_are_valid():
    assert anomalies(await relayed(REPLY % b'["NaN", 1e999]')) == []
