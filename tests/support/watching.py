"""Helpers for tests of `swarmscope watch`."""

import asyncio
import json
import re
import sys
from contextlib import asynccontextmanager

from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.proxy.reverse import ReverseProxy
from app.runs.real_programs.watch.proxy.upstream import Upstream
from app.runs.real_programs.watch.redaction import Redactor
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.paths import ROOT
from tests.support.processes import until

SWARMSCOPE = (
    sys.executable,
    "-c",
    f"import sys; sys.path[0] = {str(ROOT)!r}; import swarmscope; sys.exit(swarmscope.main())",
)
NO_TIMEOUT = {"reply_timeout": 3600}  # a loaded machine must not cause findings


def tool_call(number, tool="charge", **arguments):
    return {"jsonrpc": "2.0", "id": number, "method": "tools/call", "params": {"name": tool, "arguments": arguments}}


def tool_result(number, text):
    return {"jsonrpc": "2.0", "id": number, "result": {"content": [{"type": "text", "text": text}]}}


def untagged(text):
    """Return `text` without the tags in the placeholders of long generated words, which differ between runs."""
    return re.sub(r"\[redacted-[0-9a-f]{6}\]", "[redacted]", text)


def calls_in(sim):
    """Return the list of calls in the main view."""
    return sim.scenario.stage(sim).parts[0]


class Conversation:
    """A run of `watch mcp` without programs. Use it with `async with`, unless a screen serves `run`."""

    def __init__(self, script="", *, is_headless=True, record=None, has_manual_clock=False, **options):
        self.gateway = Gateway(Redactor(), **options)
        commands = read_script(script, find("watch-mcp"))
        self.run = launch_real_time(
            "watch-mcp", NO_TIMEOUT, 0, commands, self.gateway, is_headless=is_headless, record=record
        )
        self._seconds = 0.0
        if has_manual_clock:
            self.run._clock = lambda: self._seconds
        self.deliveries = []  # the failure that has replaced each message, or None

    @property
    def sim(self):
        return self.run.sim

    @property
    def is_open(self):
        return hasattr(self.gateway, "_run")

    async def __aenter__(self):
        self._serving = asyncio.create_task(self.run.serve())
        await until(lambda: self.is_open)
        return self

    async def __aexit__(self, *_):
        self.run.finish()
        await self._serving
        assert self.run.error is None and not self.sim.failures

    def wait(self, seconds):
        """Advance the manual clock."""
        self._seconds += seconds
        self.run.submit(())

    def say(self, side, message):
        line = json.dumps({"jsonrpc": "2.0", **message}).encode()
        self.gateway.offer(self.gateway.observer.line(side, line)[0], len(line), self.deliveries.append)

    def call(self, number, result, tool="charge", **arguments):
        self.say("client", tool_call(number, tool, **arguments))
        self.say("server", tool_result(number, result))

    def opened(self, position):
        """Return the row at `position` with its whole bodies."""
        return calls_in(self.sim).open(self.sim.calls.rows[position].key).row


def anomalies(sim):
    """Return the types of the anomalies that the analysis finds in `sim`."""
    return [finding.evidence["type"] for finding in sim.findings() if finding.kind == "anomaly"]


@asynccontextmanager
async def http_proxy(upstream, script="", record=None, *, authorization_servers=(), port=0):
    """Serve a proxy in this process, and yield its URL and its run."""
    proxy = ReverseProxy(Upstream(upstream), Redactor(), port, "127.0.0.1", (), authorization_servers)
    commands = read_script(script, find("watch-http"))
    run = launch_real_time("watch-http", NO_TIMEOUT, 0, commands, proxy, is_headless=True, record=record)
    serving = asyncio.create_task(run.serve())
    try:
        await until(lambda: any("Listening" in command for command in run.sim.commands) or serving.done())
        yield proxy.listener.url, run
    finally:
        run.finish()
        await serving
    assert run.error is None and not run.sim.failures
