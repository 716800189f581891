"""The option and the parameters that the relay and the HTTP proxy share."""

from typing import Any

import click

from app.entry.commandline.types import ParameterValue

reply_timeout_option = click.option(
    "--reply-timeout",
    type=ParameterValue("watch-mcp"),
    default="10s",
    metavar="T",
    help="Report a call that has no reply after this time (default: 10s). The call is not cancelled.",
)


def proxy_params(redacted_server: str, reply_timeout: str) -> dict[str, Any]:
    """Return the parameters of a proxy's run."""
    from engine.base.printable import clean

    return {"server": clean(redacted_server), "reply_timeout": reply_timeout}
