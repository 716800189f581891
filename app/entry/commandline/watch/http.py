"""`swarmscope watch http`: a reverse proxy for MCP over HTTP and for A2A."""

import os
from functools import partial
from typing import Any

import click

from app.entry.commandline.watch.options import (
    WatchOptions,
    body_limit_option,
    history_limit_option,
    launch_watch,
    listener_options,
    no_redact_option,
    seed_option,
    serve_watch,
    watch_options,
)
from app.entry.commandline.watch.proxy_options import proxy_params, reply_timeout_option

SCENARIO = "watch-http"


@click.command()
@click.option("--upstream", required=True, metavar="URL", help="The server, such as http://localhost:8000/mcp.")
@click.option("--port", required=True, type=click.IntRange(0, 65535), metavar="N", help="Port to listen on; 0 is any.")
@click.option(
    "--authorization-server",
    "authorization_servers",
    multiple=True,
    metavar="URL",
    help="Let clients log in at this OAuth server, if it is not the upstream itself. Can be repeated.",
)
@listener_options
@reply_timeout_option
@body_limit_option
@history_limit_option
@no_redact_option
@seed_option
@watch_options
def http(
    upstream: str,
    port: int,
    authorization_servers: tuple[str, ...],
    host: str,
    allowed_origins: tuple[str, ...],
    reply_timeout: str,
    body_limit: int,
    **values: Any,
) -> int:
    """Proxy the traffic of an MCP or A2A server over HTTP.

    Give your client the proxy's address in place of the server's. Headless, the proxy runs until Ctrl+C, SIGTERM or
    --time-limit.

    Exit status: 0 on success, with or without findings; 2 for invalid input.
    """
    from engine.base.install import require_extra

    require_extra("watch http", "watch", "aiohttp")

    from app.runs.real_programs.watch.proxy.reverse import ReverseProxy
    from app.runs.real_programs.watch.proxy.upstream import Upstream
    from app.runs.real_programs.watch.redaction import Redactor
    from scenarios.real_programs.proxy.faults import check_faults

    options = WatchOptions(**values)
    redactor = Redactor(os.environ, options.exempt_names)
    proxy = ReverseProxy(
        Upstream(upstream), redactor, port, host, allowed_origins, authorization_servers, body_limit=body_limit
    )
    params = proxy_params(redactor.url(upstream, permanently=True), reply_timeout)
    run = launch_watch(SCENARIO, params, proxy, options, check_script=partial(check_faults, is_http=True))
    return serve_watch(run, params, options)
