"""Export a run in any format."""

from app.base.storage.files import open_output
from app.runs.export.request import DIAGRAM_FORMATS, ExportError, ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from app.runs.live.pacing.runs import Runs
from app.runs.recordings.recording import Recording
from app.runs.recordings.replay import start_replay
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.history import History
from engine.simulation import Simulation
from scenarios.registry import WATCH_SCENARIOS


def last_digest(recording: Recording, number: int, side: int = 0) -> DigestMark:
    """Return the last digest of branch `number`. Raises ExportError if the branch has none."""
    if not recording.runs[side].branches[number - 1].marks:
        raise ExportError("the recording is truncated before its first digest, so the length of the run is unknown")
    return recording.last_digest(number, side)


def export(
    run: Simulation | History | Runs,
    end: DigestMark,
    request: ExportRequest,
    progress: Progress,
    *,
    force: bool = False,
) -> str:
    """Export `run`, from its start up to `end`, and return a summary of the file. Raises ExportError or FileError.

    A second line of the summary is a warning. If the export fails or is interrupted, it leaves no file, and an older
    one stays as it was.
    """
    request.check(end)
    span = TimeSpan(run if isinstance(run, Runs) else Runs(run, lambda: 0.0), end)
    with open_output(request.out, force=force, private=span.sim.scenario.name in WATCH_SCENARIOS) as file:
        match request.format:
            case diagram if diagram in DIAGRAM_FORMATS:
                from app.runs.export.sequence_diagram import build_diagram

                text, summary = build_diagram(span, request, progress)
                file.write(text)
                return summary
            case "exercise":
                from app.runs.export.exercise import write_exercise

                return write_exercise(file, span, request, progress)
            case "jsonl":
                from app.runs.export.jsonl import write_events

                return write_events(file, span, request, progress)
            case "perfetto":
                from app.runs.export.perfetto import write_trace

                return write_trace(file.buffer, span, request, progress)
            case "shiviz":
                from app.runs.export.shiviz import write_log

                return write_log(file, span, request, progress)
            case "csv":
                from app.runs.export.metrics_csv import write_metrics

                return write_metrics(file, span, request, progress)
            case "png":
                from app.entry.pictures.png import write_png

                return write_png(file.buffer, span, request, progress)
            case "svg":
                from app.entry.pictures.svg import write_svg

                return write_svg(file, span, request, progress)
            case "cast":
                from app.entry.pictures.cast import write_cast

                return write_cast(file, span, request, progress)
            case _:
                from app.entry.pictures.gif import write_gif

                return write_gif(file.buffer, span, request, progress)


def export_branches(
    recording: Recording, side: int, request: ExportRequest, progress: Progress, *, force: bool = False
) -> str:
    """Export the branches that `request` lists as the executions of one ShiViz log. Otherwise like `export`."""
    from app.runs.export.shiviz import write_executions

    ends = {number: last_digest(recording, number, side) for number in request.branches or ()}
    request.check(max(ends.values(), key=lambda end: end.now))
    spans = {
        number: TimeSpan(Runs(start_replay(recording, number, side), lambda: 0.0), end) for number, end in ends.items()
    }
    with open_output(request.out, force=force, private=recording.kind.name in WATCH_SCENARIOS) as file:
        return write_executions(file, spans, request, progress)
