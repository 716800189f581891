"""`swarmscope watch redis`: watch Redis Streams, and crash the workers that read them."""

import os
from typing import Any

import click

from app.entry.commandline.types import ParameterValue
from app.entry.commandline.watch.options import (
    WatchOptions,
    history_limit_option,
    launch_watch,
    no_redact_option,
    no_stderr_option,
    serve_watch,
    watch_options,
)

SCENARIO = "watch-redis"


@click.command()
@click.argument("url")
@click.option(
    "--stream", "streams", multiple=True, metavar="KEY", help="Watch this stream (default: all). Can be repeated."
)
@click.option("--workers", type=click.IntRange(1, 100), metavar="N", help="Start N processes of PROGRAM.")
@click.option(
    "--stuck-after",
    type=ParameterValue(SCENARIO),
    metavar="T",
    help="Flag entries that stay pending for this long (default: 10s).",
)
@history_limit_option
@no_redact_option
@no_stderr_option
@watch_options
@click.argument("program", nargs=-1, metavar="[-- PROGRAM [ARGS]...]", type=click.UNPROCESSED)
def redis(
    url: str,
    streams: tuple[str, ...],
    workers: int | None,
    stuck_after: str | None,
    program: tuple[str, ...],
    omits_stderr: bool,
    **shared: Any,
) -> int:
    """Watch Redis Streams: consumer groups, lag and pending entries.

    URL has the form redis://[[USER]:PASSWORD@]HOST[:PORT][/DB]. Nothing on the server is consumed or changed.

    With --workers, the usual keys and scripts crash, restart and freeze the processes. Each gets the URL in the
    variable REDIS_URL, and its consumer name (w1, w2, ...) in SWARMSCOPE_WORKER.
    """
    from engine.base.install import require_extra

    if workers and not program:
        raise click.UsageError("--workers needs a program; add -- PROGRAM at the end")
    if program and not workers:
        raise click.UsageError("a program needs --workers N, the number of processes to start")
    require_extra("watch redis", "watch", "redis")

    from app.runs.real_programs.realtime.processes import check_program
    from app.runs.real_programs.watch.redaction import Redactor
    from app.runs.real_programs.watch.redis_streams.source import RedisSource

    keys = [os.fsencode(stream) for stream in streams]
    options = WatchOptions(**shared)
    source = RedisSource(
        url, Redactor(os.environ, options.exempt_names), keys=keys, program=program, omits_stderr=omits_stderr
    )
    if program:
        check_program(program)
    given = {"server": source.address, "workers": workers, "stuck_after": stuck_after}
    params = {name: value for name, value in given.items() if value is not None}
    return serve_watch(launch_watch(SCENARIO, params, source, options, program), params, options)
