"""Error reporting for the commands with real programs, `node` and `watch`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from app.entry.commandline.options import print_warnings

if TYPE_CHECKING:
    from app.runs.real_programs.realtime.run import RealTimeRun


def raise_run_error(run: RealTimeRun) -> None:
    """Raise the error that ended `run`, if any. If its recording had to take another name, say so first."""
    if run.error is None:
        return
    if run.recorder is not None and (file := run.recorder.file).saved_as:
        print_warnings([f"the run failed, so {file.path} is unchanged; its recording is in {file.saved_as}"])
    raise run.error
