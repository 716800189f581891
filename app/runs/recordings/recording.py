"""The contents of a recording, as plain data."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import NamedTuple

from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.results import BranchResults
from app.version import __version__
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.errors import SwarmscopeError
from engine.base.viewdata.attachments import Attachment
from engine.declarations.scenario import Scenario


class RecordingError(SwarmscopeError):
    """A recording cannot be read, written or replayed."""


class EditedRecordingError(RecordingError):
    """A recording fails its checksum, and the edit has made it unusable."""


def is_newer_release(program: str) -> bool:
    """Return whether the version `program`, from a recording, is later than the installed one."""
    return _release_order(program) > _release_order(__version__)


def is_older_release(program: str, version: str) -> bool:
    """Return whether the version `program`, from a recording, precedes `version`. An unknown one does."""
    return _release_order(program) < _release_order(version)


def _release_order(version: str) -> tuple[int, ...]:
    """Return a sort key in which a version with a suffix, such as `.dev0`, precedes the one without."""
    match = re.fullmatch(r"([0-9]{1,9})\.([0-9]{1,9})\.([0-9]{1,9})(.*)", version)
    return (*map(int, match.groups()[:3]), not match[4]) if match else ()


def describe_newer_release(program: str) -> str:
    """Return the advice for a file that the later version `program` wrote."""
    return f"Swarmscope {program[:20]} wrote the file, and is newer than this release ({__version__}); upgrade to it"


@contextmanager
def explaining_errors(program: str, edited_line: int) -> Iterator[None]:
    """Name the likely cause of a SwarmscopeError in the block: a newer release `program`, or an edited file."""
    try:
        yield
    except SwarmscopeError as error:
        if is_newer_release(program):
            raise RecordingError(f"{describe_newer_release(program)}. This release reports: {error}") from None
        if edited_line:
            raise EditedRecordingError(str(error)) from None
        raise


class StoredInput(NamedTuple):
    """An input file of a run, with its SHA-256 hash and its size in bytes.

    A small file is embedded as `data` (zlib, then Base64). A large file has a `path` instead.
    """

    sha256: str
    size: int
    data: str = ""
    path: str = ""


class RecordedBranch(NamedTuple):
    """A branch of a run.

    It leaves branch `parent` after `events` events, at virtual time `now` (µs), and shares its first `shared` commands.
    `commands` are the ones executed after that, and `later` the ones still scheduled at its end. Each of `marks`, and
    `results`, is paired with the number of `commands` that precede it.
    """

    number: int
    parent: int
    events: int
    now: int
    shared: int
    commands: tuple[ScheduledCommand, ...]
    later: tuple[ScheduledCommand, ...]
    marks: tuple[tuple[int, DigestMark], ...]
    results: tuple[int, BranchResults] | None = None

    @property
    def end(self) -> DigestMark:
        """The last digest, or the start of the branch with an empty digest if it has none."""
        return self.marks[-1][1] if self.marks else DigestMark(self.events, self.now, "")


class RecordedRun(NamedTuple):
    """The branches and `stop when` conditions of one simulation. `label` names its side in a side-by-side scenario."""

    label: str
    branches: tuple[RecordedBranch, ...]
    stops: tuple[str, ...] = ()


class Recording(NamedTuple):
    """A parsed recording."""

    version: int
    """The format version."""
    program: str
    """The release that wrote the file."""
    scenario: str
    """The name or path under which `kind` was found."""
    kind: type[Scenario]
    source: str
    seed: int
    params: Mapping[str, str]
    """The stored parameters, without those that equal this release's defaults."""
    inputs: Mapping[str, StoredInput]
    """Input files by parameter name."""
    runs: tuple[RecordedRun, ...]
    """A recorded run, or a run for each side of a side-by-side scenario."""
    whole: bool
    """Whether the file has its `end` line."""
    saved_branch: int = 1
    """The branch that the user left, which a name without `#N` selects. Releases up to 0.8.0 did not store it."""
    found: str = ""
    """The invariant that `hunt` found violated at the last event."""
    tutorial: str = ""
    """The tutorial that was open during the run."""
    edited_line: int = 0
    """The first line at which a checksum is wrong or missing; 0 if there is none."""
    unchecked_line: int = 0
    """The first line after the last checksum of an incomplete file; 0 if there is none, or the format has none."""
    warnings: tuple[str, ...] = ()
    """Warnings: a sentence for each stored command, parameter or input that cannot be used as recorded."""
    attachments: Mapping[str, Attachment] = {}
    previous: str = ""
    """The name that the preceding file of a `watch` session got at the history limit."""
    is_continued: bool = False
    """Whether the file ends at the history limit of a `watch` session that went on."""
    original_inputs: tuple[str, ...] = ()
    """The paths that the run read its input files from. `params` may name their extracted copies instead."""

    @property
    def branches(self) -> tuple[RecordedBranch, ...]:
        """The branches of the first run."""
        return self.runs[0].branches

    @property
    def event_count(self) -> int:
        """The number of events that a replay of all branches executes."""
        return sum(branch.end.events - branch.events for run in self.runs for branch in run.branches)

    def last_digest(self, number: int, side: int = 0) -> DigestMark:
        """Return the last digest of branch `number`. Raises RecordingError if there is no such branch."""
        branches = self.runs[side].branches
        if not 1 <= number <= len(branches):
            raise RecordingError(f"there is no branch {number}; the recording has {len(branches)}, counted from 1")
        return branches[number - 1].end

    def side_index(self, label: str) -> int:
        """Return the index in `runs` of the side called `label`, in any letter case. Raises RecordingError."""
        labels = [run.label for run in self.runs]
        if len(labels) == 1:
            raise RecordingError(f"{self.scenario} is not a side-by-side scenario; remove --side")
        for index, known in enumerate(labels):
            if known.lower() == label.lower():
                return index
        raise RecordingError(f"{self.scenario} has no side {label!r}; choose one of {', '.join(labels)}")
