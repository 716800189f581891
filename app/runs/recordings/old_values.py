"""Opens a recording or a link with the parameter values that its run used, where those differ from the stored ones."""

from app.runs.recordings.recording import Recording, is_older_release
from engine.runtime.topology.placement import topology_sizes
from scenarios.old_values import with_old_values


def migrate_values(recording: Recording) -> Recording:
    """Return `recording`, whose input files are restored, with the values that its release used."""
    params = dict(recording.params)
    if is_older_release(recording.program, "2.0.1"):
        params = with_old_values(recording.kind, params)
    elif "topology" in recording.inputs:  # The file has replaced a preset's sizes, which now look like the user's.
        sizes = topology_sizes(recording.kind, params)
        params = {name: sizes.get(name, value) for name, value in params.items()}
    return recording._replace(params={name: str(value) for name, value in params.items()})
