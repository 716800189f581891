"""The options that the subcommands of `watch` share, and the functions that start and serve their runs."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import click

from app.base.config.watch_limits import (
    DEFAULT_BODY_CHARS,
    DEFAULT_HISTORY_ENTRIES,
    MAX_EXCERPT_CHARS,
    MAX_HISTORY_ENTRIES,
    MAX_MESSAGE_BYTES,
    MIN_HISTORY_ENTRIES,
    HistoryBudget,
)
from app.base.reports.plaintext import print_error, print_text
from app.base.storage.files import STDOUT
from app.entry.commandline import screen
from app.entry.commandline.options import (
    RECORDING_NEEDS_FILE,
    SCRIPT_NEEDS_FILE,
    check_outputs,
    force_option,
    option_group,
    print_warnings,
    read_script,
    script_option,
    viewing_options,
)
from app.entry.commandline.real_time import raise_run_error
from app.entry.commandline.types import Seed, UserPath, VirtualTime
from engine.base.errors import abbreviate

if TYPE_CHECKING:
    from app.runs.real_programs.realtime.run import RealTimeRun, Source
    from engine.base.commands.vocabulary import ScheduledCommand

ScriptCheck = Callable[[Sequence["ScheduledCommand"]], None]

_BYTES_PER_UNIT = {"": 1, "b": 1, "k": 1_000, "kb": 1_000, "kib": 1 << 10, "m": 10**6, "mb": 10**6, "mib": 1 << 20}
_SIZE = re.compile(r"([0-9]{1,15}(?:\.[0-9]{1,6})?) ?([a-z]*)")


class BodySize(click.ParamType[int]):
    """A size such as `500kB` or `2MB`, converted to bytes."""

    name = "size"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        match = _SIZE.fullmatch(str(value).strip().lower())
        if match is None or match[2] not in _BYTES_PER_UNIT:
            self.fail(f"{abbreviate(str(value))!r} is not a size; write it as in 500kB or 2MB", param, ctx)
        size = round(float(match[1]) * _BYTES_PER_UNIT[match[2]])
        if not MAX_EXCERPT_CHARS <= size <= MAX_MESSAGE_BYTES:
            from rich import filesize

            low, high = (filesize.decimal(limit, precision=0) for limit in (MAX_EXCERPT_CHARS, MAX_MESSAGE_BYTES))
            self.fail(f"{value} is out of range; give a size from {low} to {high}", param, ctx)
        return size


class ExemptName(click.ParamType[str]):
    """The name of a field, header, option or variable."""

    name = "name"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if not (re.fullmatch(r"[\w .-]+", value) and re.search("[A-Za-z]", value)):
            self.fail("give one name without wildcards, such as session_id; repeat the option for more", param, ctx)
        return str(value)


no_redact_option = click.option(
    "--no-redact",
    "exempt_names",
    type=ExemptName(),
    multiple=True,
    metavar="NAME",
    help="Do not treat this name as secret, and show the long ids under it. Can be repeated.",
)
no_stderr_option = click.option(
    "--no-stderr", "omits_stderr", is_flag=True, help="Do not show or record the programs' standard error."
)
body_limit_option = click.option(
    "--body-limit",
    type=BodySize(),
    default=DEFAULT_BODY_CHARS,
    metavar="SIZE",
    help=f"Show and record this much of each body, such as 2MB (default: {DEFAULT_BODY_CHARS // 1_000} kB).",
)
history_limit_option = click.option(
    "--history-limit",
    type=click.IntRange(MIN_HISTORY_ENTRIES, MAX_HISTORY_ENTRIES),
    metavar="N",
    help=f"Keep N entries in memory, and in each file of --record (default: {DEFAULT_HISTORY_ENTRIES:,}).",
)
record_option = click.option("--record", metavar="FILE", type=UserPath(), help="Write a recording for `replay`.")
seed_option = click.option(
    "--seed", type=Seed(), metavar="N", default=0, show_default=True, help="Seed of the faults that apply to a share."
)
watch_options = option_group(
    click.option(
        "--time-limit", type=VirtualTime(), metavar="T", help="Stop after this time (default: at Ctrl+C or SIGTERM)."
    ),
    script_option,
    record_option,
    force_option,
    click.option("--headless", is_flag=True, help="Run without the screen. This is the default without a terminal."),
    click.option("--json", "as_json", is_flag=True, help="Run headless, and print JSON at the end."),
    viewing_options,
)
# The arguments of `Listener`.
listener_options = option_group(
    click.option("--host", default="127.0.0.1", metavar="ADDRESS", help="Address to listen on (default: 127.0.0.1)."),
    click.option(
        "--allow-origin",
        "allowed_origins",
        multiple=True,
        metavar="ORIGIN",
        help="Accept requests from web pages of this origin, such as https://example.com. Can be repeated.",
    ),
)


class WatchOptions(NamedTuple):
    """The values of `watch_options`, `seed_option`, `history_limit_option` and `no_redact_option`."""

    time_limit: int | None = None  # µs
    script: str | None = None
    record: str | None = None
    force: bool = False
    headless: bool = False
    as_json: bool = False
    mouse: bool = True
    read_only: bool = False
    fps: int = 30
    seed: int = 0
    exempt_names: tuple[str, ...] = ()
    history_limit: int | None = None

    @property
    def is_headless(self) -> bool:
        return self.headless or self.as_json or not screen.has_terminal()


def launch_watch(
    scenario: str,
    params: Mapping[str, Any],
    source: Source,
    options: WatchOptions,
    inputs: Sequence[str] = (),
    check_script: ScriptCheck | None = None,
) -> RealTimeRun:
    """Return a run that has not been served yet. `params` are recorded, so they must be redacted.

    The recording may not overwrite one of `inputs`, such as the arguments of a program.
    """
    from app.runs.real_programs.realtime.launch import launch_real_time
    from app.runs.real_programs.watch.history import WatchSource

    if options.history_limit is not None and isinstance(source, WatchSource):
        source.budget = HistoryBudget(options.history_limit)
    check_outputs((options.record,), (options.script, *inputs))
    if options.record == STDOUT:
        raise click.UsageError(RECORDING_NEEDS_FILE)
    if not options.is_headless:
        screen.require_terminal("watch without --headless")
    script = read_watch_script(scenario, options, check_script)
    run = launch_real_time(
        scenario,
        params,
        options.seed,
        script,
        source,
        is_headless=options.is_headless,
        record=options.record,
        force=options.force,
    )
    if options.time_limit is not None:
        run.ends_at = options.time_limit
    return run


def read_watch_script(
    scenario: str, options: WatchOptions, check_script: ScriptCheck | None = None
) -> Sequence[ScheduledCommand]:
    """Return the commands of `--script`. `check_script` raises CommandError for mistakes that the parser accepts."""
    from scenarios.registry import find

    if options.script == "-" and not options.is_headless:
        raise click.UsageError(SCRIPT_NEEDS_FILE)
    script = read_script(options.script, find(scenario)) or ()
    if check_script is not None:
        check_script(script)
    return script


def serve_watch(run: RealTimeRun, params: Mapping[str, Any], options: WatchOptions) -> int:
    """Serve `run` on the screen or headless, print its result, and return the exit status.

    A signal is the usual way to end a headless run, so it gives the status 0.
    """
    from app.base.reports import output
    from app.runs.real_programs.realtime.headless import serve_headless

    if options.is_headless:
        serve_headless(run)
    elif status := _show(run, params, options):
        return status
    report_end(run)
    data = output.run_result_data(run.sim)
    reason = "stopped at the time limit" if run.sim.now >= run.ends_at else ""
    print_text(output.as_json(data) if options.as_json else output.format_run_result(run.sim, data, reason=reason))
    return 0


def report_end(run: RealTimeRun) -> None:
    """Name the numbered files of the recording, and print the warnings of `run`. Raise the error that ended it."""
    if run.recorder is not None and (files := run.finished_files):
        earlier = files[0] if len(files) == 1 else f"{files[0]} to {files[-1]}"
        print_error(f"the recording has {len(files) + 1:,} files: {earlier}, then {run.recorder.file.path}")
    raise_run_error(run)
    print_warnings(run.sim.warnings)


def _show(run: RealTimeRun, params: Mapping[str, Any], options: WatchOptions) -> int:
    from app.runs.live.session import Session, ViewingOptions
    from app.ui.application import run_app

    session = Session(run.sim.scenario.name, params, run.sim.seed, real_time=run)
    return run_app(session, ViewingOptions(mouse=options.mouse, read_only=options.read_only, fps=options.fps))
