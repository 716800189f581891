"""`swarmscope serve`: use Swarmscope in a browser."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

import click

from app.base.reports.plaintext import print_text
from app.base.system.platforms import require_posix
from app.entry.commandline.options import complete_scenario, normalize_scenario, print_warnings
from app.entry.commandline.play import create_session, session_options

if TYPE_CHECKING:
    from app.entry.serve.site import Site
    from app.runs.live.session import Session


@click.command()
@click.argument("scenario", required=False, shell_complete=complete_scenario)
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=8000,
    metavar="N",
    help="The port to listen on (default: 8000). 0 chooses a free one.",
)
@click.option("--host", default="127.0.0.1", metavar="ADDRESS", help="The address to listen on (default: 127.0.0.1).")
@click.option("--public-url", default="", metavar="URL", help="The address that visitors open, such as a TLS proxy's.")
@click.option(
    "--token",
    envvar="SWARMSCOPE_TOKEN",
    metavar="TEXT",
    help="The token in the link (default: $SWARMSCOPE_TOKEN, or a random one).",
)
@click.option(
    "--max-visitors",
    type=click.IntRange(1, 1000),
    default=20,
    metavar="N",
    help="The number of browser tabs that can be open at a time (default: 20).",
)
@session_options
@click.option("--read-only", is_flag=True, help="Disable commands that change the run.")
@click.option(
    "--fps",
    type=click.IntRange(1, 60),
    default=15,
    metavar="N",
    help="Frames per second (default: 15). Lower it for many visitors.",
)
def serve(
    scenario: str | None,
    port: int,
    host: str,
    public_url: str,
    token: str | None,
    max_visitors: int,
    read_only: bool,
    fps: int,
    **run_options: Any,
) -> int:
    """Serve Swarmscope to web browsers.

    Prints a link that contains a token. Each tab that opens the link gets its own session, which starts with SCENARIO
    or with the menu. Visitors cannot use the server's files, apart from those named here. Needs the extra `serve`.
    """
    require_posix("serve")  # to confine visitors, and to end their process groups

    import secrets

    from app.entry.serve.site import Site
    from engine.base.install import require_extra

    require_extra("serve", "serve", "aiohttp", "textual_serve")
    site = Site(host, port, secrets.token_urlsafe(24) if token is None else token, public_url)
    site.check()

    from app.entry.serve import server
    from app.entry.serve.offer import Offer, offer_session
    from app.runs.live.session import ViewingOptions

    viewing = ViewingOptions(read_only=read_only, fps=fps)
    if scenario is None:
        _refuse_run_options(run_options)
        offer = Offer(viewing=viewing)
    else:
        session = create_session(normalize_scenario(scenario), read_only=read_only, **run_options)
        _check_session(session)
        offer = offer_session(session, viewing)
    return server.serve(server.Server(site, offer, max_visitors), _announce)


def _check_session(session: Session) -> None:
    """Print the warnings about the parameters of `session`. Raises SwarmscopeError if it cannot start."""
    from app.runs.live.launch import start_session

    print_warnings(start_session(session.with_seed()).sim.parameter_warnings)


def _refuse_run_options(run_options: dict[str, Any]) -> None:
    """Raise UsageError if an option that describes a run is given."""
    context = click.get_current_context()
    for option in context.command.params:
        if option.name in run_options and context.get_parameter_source(option.name) != click.ParameterSource.DEFAULT:
            raise click.UsageError(f"{option.opts[0]} needs a SCENARIO")


def _announce(site: Site) -> None:
    if site.is_exposed_without_tls:
        print_warnings(["the token and all traffic cross the network unencrypted; put the server behind a TLS proxy"])
    print_text(f"Swarmscope is at {site.link}")
    print_text(f"Listening on {site.host}, port {site.port}. Anyone with the link can connect. Press Ctrl+C to stop.")
    sys.stdout.flush()
