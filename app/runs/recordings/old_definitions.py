"""Opens a recording or a link whose workflow definition an earlier release ran, and that this one refuses."""

from app.runs.recordings.recording import Recording
from scenarios.definition_files import SCENARIO


def migrate_definition(recording: Recording) -> Recording:
    """Return `recording`, whose input files are restored, with a definition that this release accepts."""
    if recording.scenario != SCENARIO:
        return recording
    from scenarios.workflow.protocol.inputs.older_recordings import with_accepted_definition

    return recording._replace(params=with_accepted_definition(recording.params))
