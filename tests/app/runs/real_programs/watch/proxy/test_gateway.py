"""Traffic continues when the run cannot take any more."""

import pytest

from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.redaction import Redactor
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.watching import NO_TIMEOUT, tool_call


async def start(script):
    gateway, forwarded = Gateway(Redactor()), []
    commands = read_script(script, find("watch-mcp"))
    run = launch_real_time("watch-mcp", NO_TIMEOUT, 0, commands, gateway, is_headless=True)
    await gateway.open(run)

    def send(number, size=1):
        gateway.offer(
            gateway.observer.message("client", tool_call(number, n=number)), size, lambda _: forwarded.append(number)
        )

    return run, send, forwarded


@pytest.mark.parametrize(("error", "expected"), [(OSError("disk full"), [1, 2]), (None, [2])])
async def test_delayed_messages_are_released_only_if_the_run_fails(error, expected):
    run, send, forwarded = await start("fault delay 1h")
    send(1)
    run.end(error) if error else run.finish()
    await run.source.close()
    send(2)
    assert forwarded == expected
