"""The `watch` command group."""

import click

from app.entry.commandline.watch.attach import attach
from app.entry.commandline.watch.http import http
from app.entry.commandline.watch.mcp import mcp
from app.entry.commandline.watch.otlp import otlp
from app.entry.commandline.watch.redis import redis

SUBCOMMANDS: tuple[click.Command, ...] = (mcp, attach, http, redis, otlp)


@click.group(commands=SUBCOMMANDS, no_args_is_help=False)
def watch() -> None:
    """Watch a running agent system, and inject faults into it.

    Traffic is saved only with --record or from the screen, in files that only you can read. Known forms of credentials
    are redacted first, but a password in free text can remain. A recording replays without the programs.
    """
