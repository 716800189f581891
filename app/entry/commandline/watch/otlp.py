"""`swarmscope watch otlp`: receive OpenTelemetry traces from agent frameworks."""

import os
from typing import Any

import click

from app.entry.commandline.types import VirtualTime
from app.entry.commandline.watch.options import (
    WatchOptions,
    body_limit_option,
    history_limit_option,
    launch_watch,
    listener_options,
    no_redact_option,
    serve_watch,
    watch_options,
)

SCENARIO = "watch-otlp"


@click.command()
@click.option(
    "--port", type=click.IntRange(0, 65535), default=4318, metavar="N", help="Port to listen on (default: 4318)."
)
@listener_options
@click.option(
    "--parent-timeout",
    type=VirtualTime(),
    default="30s",
    metavar="T",
    help="How long the spans of a quiet trace wait for a missing parent (default: 30s).",
)
@body_limit_option
@history_limit_option
@no_redact_option
@watch_options
def otlp(
    port: int, host: str, allowed_origins: tuple[str, ...], parent_timeout: int, body_limit: int, **shared: Any
) -> int:
    """Receive OpenTelemetry traces, and show the calls between agents, tools and models.

    It accepts OTLP over HTTP at /v1/traces, as protobuf or JSON. It only observes: faults need a proxy.
    """
    from engine.base.install import require_extra

    require_extra("watch otlp", "watch", "aiohttp", "opentelemetry.proto")

    from app.runs.real_programs.watch.otlp.source import OtlpSource
    from app.runs.real_programs.watch.redaction import Redactor

    options = WatchOptions(**shared)
    source = OtlpSource(
        Redactor(os.environ, options.exempt_names), port, host, allowed_origins, parent_timeout, body_limit
    )
    return serve_watch(launch_watch(SCENARIO, {}, source, options), {}, options)
