"""Load a recording file, ready to be checked and replayed."""

from app.base.config.settings_file import trusted_folders
from app.base.system.platforms import program_command
from app.runs.recordings.format import split_branch_suffix
from app.runs.recordings.inputs import restore_inputs
from app.runs.recordings.old_definitions import migrate_definition
from app.runs.recordings.old_inputs import migrate_inputs
from app.runs.recordings.old_values import migrate_values
from app.runs.recordings.reader import read
from app.runs.recordings.recording import Recording, RecordingError, explaining_errors
from app.runs.recordings.trust import Trust


def open_recording(name: str, trust: Trust) -> tuple[Recording, int]:
    """Read the recording `name` (`FILE` or `FILE#2`) and restore its input files. Return it and the branch number.

    `FILE` alone selects the branch on which it was saved. Pass the result through `check.prepare` before showing it.
    Raises SwarmscopeError.
    """
    file, number = split_branch_suffix(name)
    recording = read(file, trust.find)
    if file == name:
        number = recording.saved_branch
    if not 1 <= number <= len(recording.branches):
        raise RecordingError(f"{file} has no branch {number}; it has {len(recording.branches)}, counted from 1")
    with explaining_errors(recording.program, recording.edited_line):
        return migrate_values(migrate_definition(migrate_inputs(restore_inputs(recording, file), file))), number


def is_branch_implied(name: str, recording: Recording) -> bool:
    """Return whether `name` selects one of several branches only because it has no `#N`."""
    return len(recording.branches) > 1 and split_branch_suffix(name)[0] == name


def open_own(file: str, scenario: str | None = None) -> tuple[Recording, int]:
    """Open a recording from inside the application. `scenario` is the one that the user ran, if that is known."""
    return open_recording(file, Trust(scenario, folders=trusted_folders(), command=f"{program_command()} replay"))
