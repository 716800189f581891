"""How a replay differs from the recorded run."""

import json
from typing import Any, NamedTuple

from app.runs.recordings.recording import describe_newer_release, is_newer_release
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.results import BranchResults
from app.version import __version__
from engine.base.duration import format_duration
from engine.base.errors import abbreviate
from engine.base.plural import plural

DIFFERS = "differs from the recorded run"
MAX_WARNINGS = 10
MAX_VALUE_COLUMNS = 24


class Mismatch(NamedTuple):
    """The first digest of a branch that the replay did not reproduce, and the last one before it that `matched`."""

    place: str
    matched: DigestMark
    recorded: DigestMark
    replayed: DigestMark

    @property
    def interval_text(self) -> str:
        """Where the runs diverge. A recording has only some digests, so the exact event is not known."""
        start = _format_moment(self.matched) if self.matched.events else "the start (0s)"
        return f"between {start} and {_format_moment(self.recorded)}"


class ResultRow(NamedTuple):
    """A metric or invariant as it was recorded and as it is in the replay."""

    name: str
    recorded: str
    replayed: str
    is_changed: bool


class ChangedResults(NamedTuple):
    """The recorded results of the branch `place`, beside those of the replay."""

    place: str
    recorded: BranchResults
    replayed: BranchResults

    @property
    def title(self) -> str:
        place = f" of {self.place}" if self.place else ""
        return f"Results{place} at {format_duration(self.recorded.now)}"

    def rows(self) -> list[ResultRow]:
        """List the recorded metrics and invariants. Wording changes between releases, so no prose is compared."""
        rows = []
        for name, value in self.recorded.metrics.items():
            current = self.replayed.metrics.get(name)
            rows.append(ResultRow(name, _format_value(value), _format_value(current), value != current))
        return [*rows, *self._verdict_rows()]

    def changed_verdicts(self) -> list[ResultRow]:
        """List the invariants whose status has changed."""
        return [row for row in self._verdict_rows() if row.is_changed]

    def _verdict_rows(self) -> list[ResultRow]:
        rows = []
        for name, (status, _) in self.recorded.invariants.items():
            invariant = self.replayed.invariants.get(name)
            current = invariant.status if invariant else _format_value(None)
            rows.append(ResultRow(name, status, current, status != current))
        return rows


class ReplayReport(NamedTuple):
    """The outcome of checking a recording that release `program` wrote. See `Recording` for `edited_line`."""

    program: str
    edited_line: int = 0
    mismatches: tuple[Mismatch, ...] = ()
    warnings: tuple[str, ...] = ()
    changed: tuple[ChangedResults, ...] = ()
    unstored_inputs: tuple[str, ...] = ()
    """Input files that the replay read from disk, because the recording's format does not store them."""

    @property
    def is_verified(self) -> bool:
        """Whether the file is unedited and every command and digest was reproduced."""
        return not (self.edited_line or self.mismatches or self.warnings)

    @property
    def is_clean(self) -> bool:
        """Whether there is nothing to report. A verified run can still have a metric that was corrected since."""
        return self.is_verified and not self.changed

    @property
    def mark(self) -> str:
        """One word for the most important fact, or "" if there is nothing to report."""
        if self.mismatches or self.changed:
            return "differs"
        if self.edited_line:
            return "edited"
        return "warnings" if self.warnings else ""

    def describe(self) -> list[str]:
        """Describe what differs, the most important fact first."""
        sentences = []
        if self.mismatches:
            first = min(self.mismatches, key=lambda mismatch: mismatch.recorded.now)
            place = f" in {first.place}" if first.place else ""
            sentences.append(f"This run {DIFFERS}{place}. They diverge {first.interval_text}.")
        elif self.changed:
            sentences.append(f"This run {DIFFERS} in its results. The digests of its events match.")
        if sentences and self.unstored_inputs:
            sentences.append(f"The recording does not store {', '.join(self.unstored_inputs)}, which may have changed.")
        if self.edited_line:
            sentences.append(f"The file was changed after it was recorded, on or before line {self.edited_line}.")
        if is_newer_release(self.program) and not self.is_clean:
            sentences.append(f"{describe_newer_release(self.program)}.")
        elif sentences and not self.edited_line and self.program != __version__:
            sentences.append(
                f"It was recorded with Swarmscope {self.program[:20]}; the changelog lists the results that were "
                f"corrected up to {__version__}."
            )
        sentences += self.warnings[:MAX_WARNINGS]
        if len(self.warnings) > MAX_WARNINGS:
            sentences.append(f"The list leaves out {plural(len(self.warnings) - MAX_WARNINGS, 'more warning')}.")
        return sentences


def _format_moment(mark: DigestMark) -> str:
    return f"event {mark.events:,} ({format_duration(mark.now)})"


def _format_value(value: Any) -> str:
    if value is None:
        return "–"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, float):
        return f"{value:.6g}"
    text = value if isinstance(value, str) else json.dumps(value)
    return abbreviate(text, MAX_VALUE_COLUMNS)
