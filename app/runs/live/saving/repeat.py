"""The shell command that repeats a run after the user has quit."""

from pathlib import Path

from app.base.storage.files import shell_quote
from app.base.system.platforms import program_command
from app.runs.live.pacing.runs import Runs
from app.runs.live.saving.autosave import Autosave
from app.runs.live.session import Session, play_command_for
from app.runs.recordings.source import hash_source
from engine.base.commands.vocabulary import Stop
from engine.declarations.params import all_file_parameters
from engine.declarations.scenario import Scenario
from scenarios.registry import is_file_name


def repeat_command(runs: Runs, session: Session, autosave: Autosave) -> str:
    """Return the command that repeats the closed `runs` of `session`, with their commands and branches.

    That is `play` if the seed and the parameters are enough, and otherwise `replay`. They are not enough if the run
    reads an input file, which may have changed. If the run needs a recording and has none, it is autosaved now, which
    can raise FileError or RecordingError.
    """
    kind, params = type(runs.scenario), runs.scenario.params
    has_branches = len(runs.history.tree.branches) > 1
    has_script = any(not isinstance(timed.command, Stop) for timed in session.script)
    has_commands = any(history.branch.given for history in runs.histories)
    reads_files = any(getattr(params, name) for name in all_file_parameters(params))
    if session.replay is None and not (has_branches or has_script or has_commands or reads_files):
        command = play_command_for(session.scenario, kind, session.params, session.seed)
        if command.isprintable():  # a value with a tab or a line break cannot be copied from a terminal
            return command
    opened = "" if autosave.is_changed else _opened_file(session, kind)
    file = autosave.recorded_file or opened or autosave.save_now()
    words = [program_command(), "replay", shell_quote(f"{file}#{runs.history.branch.number}" if has_branches else file)]
    if is_file_name(session.scenario):
        words += ["--scenario", shell_quote(session.scenario)]
    return " ".join(words)


def _opened_file(session: Session, kind: type[Scenario]) -> str:
    """Return the file that `session` replays, or "" if `replay` could not open it again."""
    replay = session.replay
    if replay is None or not Path(replay.file).is_file():
        return ""
    is_edited = is_file_name(session.scenario) and replay.recording.source != hash_source(kind)
    return "" if is_edited else replay.file
