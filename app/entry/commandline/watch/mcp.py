"""`swarmscope watch mcp`: relay the standard input and output of an MCP server."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from app.entry.commandline.options import force_option, print_warnings, script_option
from app.entry.commandline.types import UserPath
from app.entry.commandline.watch.options import (
    WatchOptions,
    body_limit_option,
    history_limit_option,
    launch_watch,
    no_redact_option,
    no_stderr_option,
    record_option,
    report_end,
    seed_option,
)
from app.entry.commandline.watch.proxy_options import proxy_params, reply_timeout_option
from engine.base.quoting import quote_word

if TYPE_CHECKING:
    from app.runs.real_programs.watch.attach.sockets import RelaySocket

SCENARIO = "watch-mcp"


@click.command(context_settings={"allow_interspersed_args": False})
@script_option
@record_option
@force_option
@click.option("--headless", is_flag=True, help="Has no effect, because the relay never opens the screen itself.")
@click.option("--socket", "socket_path", metavar="FILE", type=UserPath(), help="Listen here for `watch attach`.")
@reply_timeout_option
@body_limit_option
@history_limit_option
@no_redact_option
@no_stderr_option
@seed_option
@click.argument("server", nargs=-1, required=True, metavar="-- SERVER [ARGS]...", type=click.UNPROCESSED)
def mcp(
    server: tuple[str, ...],
    socket_path: str | None,
    reply_timeout: str,
    body_limit: int,
    omits_stderr: bool,
    **values: Any,
) -> int:
    """Relay the traffic between an MCP host and a stdio server.

    Put this command in front of the server's in the host's configuration. `swarmscope watch attach` opens its screen.
    Traffic flows whether or not the screen is open.

    Exit status: that of the server, 0 after a signal, 2 for invalid input.
    """
    import asyncio

    from app.runs.real_programs.realtime.processes import ProgramError, check_executable
    from app.runs.real_programs.watch.attach.publisher import Publisher
    from app.runs.real_programs.watch.proxy.gateway import Gateway
    from app.runs.real_programs.watch.proxy.relay import Relay
    from app.runs.real_programs.watch.redaction import Redactor
    from scenarios.real_programs.proxy.faults import check_faults

    options = WatchOptions(**{**values, "headless": True})
    if options.script == "-":
        raise click.UsageError("standard input carries the host's messages, so --script cannot be -; name a file")
    if options.record and _carries_messages(options.record):
        raise click.UsageError(f"{options.record} carries the protocol's messages, so --record needs another file")
    redactor = Redactor(os.environ, options.exempt_names)
    shown = redactor.arguments(server)
    try:
        check_executable(server)
    except ProgramError as error:  # the whole command line may have been given as one word
        raise ProgramError(redactor.text(str(error))) from None
    params = proxy_params(" ".join(map(quote_word, shown)), reply_timeout)
    gateway = Gateway(redactor, body_limit=body_limit)
    with _listening(socket_path, shown) as listener:
        run = launch_watch(SCENARIO, params, gateway, options, server, partial(check_faults, is_http=False))
        relay = Relay(server, run, gateway, Publisher(run, params, listener), omits_stderr=omits_stderr)
        try:
            status = asyncio.run(relay.serve())
        finally:
            report_end(run)
    return status


def _carries_messages(file: str) -> bool:
    """Return whether `file` is standard input or output under a name, such as /dev/stdout."""
    with suppress(OSError, ValueError):
        return any(os.path.samestat(Path(file).stat(), os.fstat(descriptor)) for descriptor in (0, 1))
    return False


@contextmanager
def _listening(socket_path: str | None, redacted_server: Sequence[str]) -> Iterator[RelaySocket | None]:
    """Yield the socket for `watch attach`, or None if the default one is not available, and then remove it."""
    from app.runs.real_programs.watch.attach.sockets import AttachError, default_socket, listen

    try:
        path = Path(socket_path) if socket_path else default_socket(redacted_server)
        listener = listen(path)
    except AttachError as error:
        if socket_path:
            raise
        print_warnings([f"no screen can attach: {error}"])
    else:
        try:
            yield listener
        finally:
            listener.close()
            with suppress(OSError):  # On Windows, a screen may be reading it.
                path.unlink()
        return
    yield None
