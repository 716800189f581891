"""Sets up a real-time run and its recording."""

from collections.abc import Mapping, Sequence
from typing import Any

from app.runs.real_programs.realtime.run import RealTimeRun, Source, check_user_commands
from app.runs.recordings.header import RecordingHeader
from engine.base.commands.vocabulary import ScheduledCommand
from scenarios.launch import launch


def launch_real_time(
    scenario: str,
    params: Mapping[str, Any],
    seed: int,
    script: Sequence[ScheduledCommand],
    source: Source,
    *,
    is_headless: bool,
    record: str | None = None,
    force: bool = False,
) -> RealTimeRun:
    """Return a run that has not been served yet, recorded in the file `record`. Raise SwarmscopeError.

    To serve it, call `serve_headless` if it `is_headless`. Otherwise pass `run_app` a session whose
    `real_time` is the run.
    """
    sim = launch(scenario, params, seed, script, record=not is_headless)  # only charts need samples
    check_user_commands(script, sim, source)
    run = RealTimeRun(sim, source, is_headless=is_headless)
    if record:
        run.start_recording(record, RecordingHeader(scenario, sim.scenario, params, seed), force=force)
    return run
