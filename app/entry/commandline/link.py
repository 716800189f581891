"""`swarmscope link`: print a link to a recorded run."""

import time

import click

from app.base.reports.plaintext import print_error, print_text
from app.base.storage.link_address import site_address
from app.entry.commandline.options import allow_changed_option, scenario_file_option
from app.entry.commandline.recordings import read_and_check_recording
from app.entry.commandline.types import UserPath, VirtualTime
from engine.base.duration import NEVER, format_duration


@click.command()
@click.argument("file", type=UserPath())
@click.option("--site", metavar="URL", help="Address of a site from `swarmscope site`. Default: from the settings.")
@click.option("--at", type=VirtualTime(), metavar="T", help="Time at which the link opens. Default: the end.")
@allow_changed_option
@scenario_file_option
def link(file: str, site: str | None, at: int | None, allow_changed: bool, scenario_file: str | None) -> None:
    """Print a link that opens a recorded run in a browser.

    The link holds one branch: the one that you left, or the second with FILE#2. `swarmscope replay LINK` opens it in a
    terminal.
    """
    from app.runs.links.writer import write_link
    from app.runs.live.launch import combine_runs
    from app.runs.recordings.replay import start_all_replays
    from app.ui.settings.settings import read_settings

    settings = read_settings()
    address = settings.site if site is None else site_address(site)
    if not address:
        for warning in settings.warnings:  # otherwise, reading the recording prints them
            print_error(warning)
        raise click.UsageError("name the site, such as --site https://example.org/swarmscope/")
    recording, branch = read_and_check_recording(file, allow_changed, "link", scenario_file)
    end = recording.last_digest(branch)
    if at is not None and at > end.now:
        raise click.UsageError(f"--at is after the end of the recording, which is at {format_duration(end.now)}")
    runs = combine_runs(recording.kind, recording.params, start_all_replays(recording, branch), time.perf_counter)
    index, now = (end.events, end.now) if at is None else (NEVER, at)
    runs.history.seek_step(index=index, now=now)
    runs.follow()
    print_text(write_link(address, recording.scenario, recording.params, runs))
