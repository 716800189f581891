"""`swarmscope watch attach`: open the screen of a running relay."""

from functools import partial
from pathlib import Path
from typing import Any

import click

from app.entry.commandline.types import UserPath
from app.entry.commandline.watch.options import (
    WatchOptions,
    launch_watch,
    read_watch_script,
    serve_watch,
    watch_options,
)
from engine.base.errors import SwarmscopeError


@click.command()
@click.argument("name", default="", metavar="[NAME]")
@click.option("--socket", "socket_path", metavar="FILE", type=UserPath(), help="The relay's --socket, if it has one.")
@click.option(
    "--all", "loads_all", is_flag=True, help="Replay a long history instead of starting with the newest calls."
)
@watch_options
def attach(name: str, socket_path: str | None, loads_all: bool, **values: Any) -> int:
    """Open the screen of a running `watch mcp`, with its traffic so far.

    If several relays are running, NAME is the start of one's name. --time-limit and the times in a script count from
    now. The relay keeps running after you quit, and its faults stay active.
    """
    from app.runs.real_programs.watch.attach.mirror import Mirror
    from app.runs.real_programs.watch.attach.sockets import find_relay
    from scenarios.real_programs.proxy.faults import check_faults

    if name and socket_path:
        raise click.UsageError("NAME and --socket both choose the relay; give one of them")
    options = WatchOptions(**values)
    accepts_snapshot = not (loads_all or options.is_headless or options.record)
    mirror = Mirror(Path(socket_path) if socket_path else find_relay(name), accepts_snapshot=accepts_snapshot)
    hello = mirror.hello
    script = read_watch_script(hello.scenario, options, partial(check_faults, is_http=False))
    time_limit = None if options.time_limit is None else hello.now + options.time_limit
    mirrored = options._replace(script=None, seed=hello.seed, time_limit=time_limit)
    run = launch_watch(hello.scenario, hello.params, mirror, mirrored, [options.script or ""])
    try:
        mirror.start(run, script)
    except SwarmscopeError as error:
        run.end(error)
        options = options._replace(headless=True)  # only to finish the recording and report the error
    return serve_watch(run, hello.params, options)
