"""Compares how the branches of a run end before and after an edit, for each liveness invariant."""

from typing import NamedTuple

from app.runs.recordings.check import RunReplay, Steps
from app.runs.recordings.recording import RecordedBranch, Recording
from engine.base.duration import brief_duration
from engine.base.viewdata.formatting import NO_VALUE
from engine.runtime.liveness.follow_up import Conclusion
from engine.runtime.liveness.verdict import LivenessVerdict, judge_liveness, liveness_invariants

Verdicts = dict[tuple[str, str], LivenessVerdict]
"""The verdicts by the invariant and the name of the branch, which is empty if there is only one."""

_STATUS_TEXTS = {"holds": "OK", "stuck": "stuck", "relapses": "keeps failing", "unknown": "unknown"}
_UNKNOWN_REASONS = {
    Conclusion.FAILED: "the code raises an exception later",
    Conclusion.UNLUCKY: "it waits for a rare random draw",
    Conclusion.WORKING: "still making progress at the event limit",
}


class LivenessComparison(NamedTuple):
    """The verdicts on `invariant` in the branch `place`. One is None if the edit has added or removed the invariant."""

    invariant: str
    place: str
    before: LivenessVerdict | None
    after: LivenessVerdict | None

    @property
    def _statuses(self) -> tuple[str, ...]:
        return tuple([verdict.status if verdict else "" for verdict in (self.before, self.after)])

    @property
    def is_undecided(self) -> bool:
        """Whether a follow-up could not tell how its run ends."""
        return "unknown" in self._statuses and "" not in self._statuses

    @property
    def is_changed(self) -> bool:
        """Whether the verdicts differ for certain. Finishing earlier or later is not a change."""
        before, after = self._statuses
        return before != after and not self.is_undecided

    @property
    def is_violated(self) -> bool:
        """Whether the edited run never satisfies the invariant for good."""
        return self._statuses[1] in ("stuck", "relapses")

    @property
    def is_unresolved(self) -> bool:
        """Whether there is no known change, although one of the runs may violate the invariant."""
        return not self.is_changed and (self.is_violated or self.is_undecided)

    def __str__(self) -> str:
        place = f" in {self.place}" if self.place else ""
        still = "still " if self.is_violated and len(set(self._statuses)) == 1 else ""
        return f"{self.invariant}{place}: {_describe(self.before)} → {still}{_describe(self.after)}"


def _describe(verdict: LivenessVerdict | None) -> str:
    if verdict is None:
        return NO_VALUE
    if verdict.outcome in _UNKNOWN_REASONS:
        return f"unknown ({_UNKNOWN_REASONS[verdict.outcome]})"
    return _STATUS_TEXTS[verdict.status] if verdict.time is None else f"finishes at {brief_duration(verdict.time)}"


def compare_verdicts(before: Verdicts, after: Verdicts) -> list[LivenessComparison]:
    """Pair the verdicts of two versions of a run."""
    return [LivenessComparison(*key, before.get(key), after.get(key)) for key in {**before, **after}]


def judge_branches(recording: Recording) -> Steps[Verdicts]:
    """Replay `recording`, and follow up each branch from its end, with the commands that are still scheduled."""
    verdicts: Verdicts = {}
    if liveness_invariants(recording.kind):
        for side in range(len(recording.runs)):
            replay = _JudgedReplay(recording, side)
            yield from replay.run()
            verdicts |= replay.verdicts
    return verdicts


class _JudgedReplay(RunReplay):
    def __init__(self, recording: Recording, side: int) -> None:
        super().__init__(recording, side)
        self.verdicts: Verdicts = {}

    def _replay_branch(self, recorded: RecordedBranch) -> Steps[RecordedBranch]:
        branch = yield from super()._replay_branch(recorded)
        for invariant in liveness_invariants(type(self.sim.scenario)):
            verdict = yield from judge_liveness(self.sim, invariant, branch.later)
            self.verdicts[invariant, self._branch_label(recorded)] = verdict
        return branch
