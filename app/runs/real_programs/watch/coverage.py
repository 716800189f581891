"""Says which part of a long `watch` session a recording covers."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from engine.base.duration import seconds
from engine.base.errors import abbreviate
from engine.base.printable import clean
from scenarios.real_programs.continuation.scenario import history_start

if TYPE_CHECKING:
    from app.runs.recordings.recording import Recording
    from engine.simulation import Simulation

MAX_NAME_CHARS = 255


def coverage_data(recording: Recording, sim: Simulation) -> dict[str, Any]:
    """Return the JSON key `part` if `recording` lacks some of its session. `sim` has replayed it to its end.

    `watch` prints the keys of [`run`](#run) except `findings` and `evidence`, with lists of results that depend on what
    it watches. `analyze` prints these two keys for its recordings.

    Keys:
        blind_spots: The `kind`, `text` and `remedy` of each of the first 20 warnings about traffic that Swarmscope
            could not see. `watch` prints it too.
        part: Only if the recording lacks some of its session. It has the `start` and the `end` of the part that it
            covers, the name of the `previous` file or null, and whether it is `continued` in another file.
    """
    start = history_start(sim)
    if not (start or recording.is_continued):
        return {}
    previous = recording.previous or None
    return {
        "part": {"start": seconds(start), "end": sim.seconds, "previous": previous, "continued": recording.is_continued}
    }


def describe_coverage(recording: Recording, sim: Simulation) -> str:
    """Return what `coverage_data` holds as sentences, or an empty string."""
    if not (part := coverage_data(recording, sim).get("part")):
        return ""
    sentences = [f"This file covers {part['start']:.3f}s to {part['end']:.3f}s of a longer session."]
    if part["previous"]:
        sentences.append(f"The part before it was saved as {clean(abbreviate(part['previous'], MAX_NAME_CHARS))}.")
    if part["start"]:
        sentences.append("Of the earlier traffic, it has only the newest rows and anomalies.")
    if part["continued"]:
        sentences.append("The session continued after it.")
    return "\n".join(sentences)
