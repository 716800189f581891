"""Sessions that play a recording."""

from collections.abc import Callable

from msgspec.structs import replace

from app.runs.live.session import Replay, Session
from app.runs.recordings.check import CheckedRecording, Progress, ignore_progress, prepare
from app.runs.recordings.format import split_branch_suffix
from app.runs.recordings.loader import is_branch_implied, open_own
from app.runs.recordings.recording import Recording
from app.runs.recordings.replay import go_to, start_all_replays
from app.runs.rewinding.history import History


def open_replay_session(file: str, scenario: str | None = None) -> Session:
    """Return a session for the recording `file`. `scenario` is the one that the user ran. Raises SwarmscopeError."""
    recording, branch = open_own(file, scenario)
    return replace(replay_session(recording, branch, file), file=file)


def replay_session(recording: Recording, branch: int, name: str = "") -> Session:
    """Return a session that plays `branch` of `recording`. `name` is the one under which the user opened it."""
    is_implied = bool(name) and is_branch_implied(name, recording)
    replay = Replay(recording, branch, is_branch_implied=is_implied, file=split_branch_suffix(name)[0])
    return Session(recording.scenario, recording.params, recording.seed, replay=replay)


def ensure_checked(session: Session, progress: Progress = ignore_progress) -> Session:
    """Return `session` with its recording checked, if it has one that is not checked yet. Raises SwarmscopeError."""
    if session.replay is None or session.replay.report is not None:
        return session
    return with_checked_recording(session, prepare(session.replay.recording, progress))


def with_checked_recording(session: Session, checked: CheckedRecording) -> Session:
    """Return `session` with the result of checking its recording."""
    assert session.replay is not None
    recording, report = checked
    return replace(
        session,
        replay=replace(session.replay, recording=recording, report=report),
        found=recording.found,
        paused=session.paused or bool(recording.found),
    )


def replayed_histories(session: Session, replay: Replay, clock: Callable[[], float]) -> tuple[History, ...]:
    """Return the runs of `replay` at the moment where `session` opens: a hunt's violation, or the start."""
    histories = start_all_replays(replay.recording, replay.branch, clock)
    if session.found:
        go_to(histories[0], replay.recording.last_digest(replay.branch), replay.branch)
    return histories
