"""Replay a recording and compare it with its digests.

A release that corrects a protocol produces other events than the recorded ones, so event numbers stop being meaningful.
From the first mismatch on, the replay follows the recorded virtual times instead. The outcome is a recording that this
release reproduces exactly, and a report of what differs.
"""

import time
from collections import defaultdict
from collections.abc import Callable, Generator, Sequence
from typing import NamedTuple

from app.base.system.platforms import IS_BROWSER
from app.runs.recordings.recording import RecordedBranch, RecordedRun, Recording
from app.runs.recordings.report import ChangedResults, Mismatch, ReplayReport
from app.runs.recordings.source import hash_source
from app.runs.rewinding.branches import DigestMark, Position
from app.runs.rewinding.history import CHUNK, History
from app.runs.rewinding.results import OK, BranchResults, collect_results
from engine.base.commands.vocabulary import ScheduledCommand, Stop
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.runtime.liveness.verdict import judge_liveness, liveness_invariants
from engine.simulation import Simulation
from scenarios.inputs.parameters import input_files
from scenarios.launch import launch_side, read_script
from scenarios.registry import BUILT_IN

Progress = Callable[[float, str], None]
"""Receives the finished share (0 to 1) and a description. It may raise to cancel."""

type Steps[T] = Generator[int, None, T]
"""A replay that yields the number of events after each short step, so that a screen can run it between frames."""

NewReplay = Callable[[Recording, int], "RunReplay"]
"""Creates the replay of one side of a recording."""

QUICK_EVENTS = 2_000 if IS_BROWSER else 50_000
"""A replay of up to this many events takes a fraction of a second."""
STEP_EVENTS = 64 if IS_BROWSER else CHUNK


class CheckedRecording(NamedTuple):
    """A recording that this release reproduces, and how it differs from the stored one."""

    recording: Recording
    report: ReplayReport


def ignore_progress(share: float, text: str) -> None:
    """Ignore a progress report."""


def is_known_to_reproduce(recording: Recording) -> bool:
    """Return whether `recording` is unedited, and was written by the code that is installed.

    This is never known for a user's scenario, which may import other modules.
    """
    return (
        recording.version >= 3
        and recording.scenario in BUILT_IN
        and not (recording.edited_line or recording.warnings)
        and recording.source == hash_source(recording.kind)
    )


def is_slow_to_prepare(recording: Recording) -> bool:
    """Return whether `prepare` has to replay a long run."""
    return recording.event_count > QUICK_EVENTS and not is_known_to_reproduce(recording)


def prepare(recording: Recording, progress: Progress = ignore_progress) -> CheckedRecording:
    """Check `recording` before it is opened, unless it is long and known to reproduce."""
    if recording.event_count > QUICK_EVENTS and is_known_to_reproduce(recording):
        return CheckedRecording(recording, ReplayReport(recording.program))
    return check(recording, progress)


def check(recording: Recording, progress: Progress = ignore_progress) -> CheckedRecording:
    """Replay every branch of `recording`. Raises ScenarioError if it cannot be set up."""
    return run_check(check_in_steps(recording), recording, progress)


def run_check(steps: Steps[CheckedRecording], recording: Recording, progress: Progress) -> CheckedRecording:
    """Take all `steps` of a check of `recording`, and return its result."""
    done = 0
    while True:
        try:
            done += next(steps)
        except StopIteration as end:
            checked: CheckedRecording = end.value
            return checked
        progress(min(1.0, done / max(1, recording.event_count)), f"checking the recording, {done:,} events")


def check_in_steps(recording: Recording, new_replay: NewReplay | None = None) -> Steps[CheckedRecording]:
    """Do the work of `check` one step at a time, by default with `RunReplay`."""
    replays = [(new_replay or RunReplay)(recording, side) for side in range(len(recording.runs))]
    runs = []
    for replay in replays:
        runs.append((yield from replay.run()))
    report = ReplayReport(
        recording.program,
        recording.edited_line,
        mismatches=tuple(mismatch for replay in replays for mismatch in replay.mismatches),
        warnings=tuple(dict.fromkeys([*recording.warnings, *(text for replay in replays for text in replay.warnings)])),
        changed=tuple(changed for replay in replays for changed in replay.changed),
        unstored_inputs=tuple(
            str(path)
            for name, path in input_files(recording.kind, recording.params).items()
            if name not in recording.inputs
        ),
    )
    found = recording.found
    if found and report.mismatches and not (yield from _is_still_violated(found, replays[0].sim)):
        found = ""
    return CheckedRecording(recording._replace(runs=tuple(runs), found=found), report)


def _is_still_violated(invariant: str, sim: Simulation) -> Steps[bool]:
    """Return whether the `invariant` that a hunt found violated may still be so in `sim`, at the recording's end."""
    if invariant in liveness_invariants(type(sim.scenario)):
        return (yield from judge_liveness(sim, invariant)).status != "holds"
    result = collect_results(sim, ()).invariants.get(invariant)
    return result is None or result.status != OK


class _Waypoint(NamedTuple):
    """A moment of a branch whose event number and virtual time (µs) are both recorded.

    It follows the branch's first `commands` commands. It is a `digest`, the start of branch `child`, or `results`.
    """

    commands: int
    events: int
    now: int
    digest: str = ""
    child: int = 0
    results: BranchResults | None = None


class _Start(NamedTuple):
    """Where a branch starts in the replay, the last digest that matched before it, and the mismatch it inherits."""

    parent: int
    position: Position
    matched: DigestMark
    mismatch: Mismatch | None


class RunReplay:
    """Replays the branches of one run in order."""

    def __init__(self, recording: Recording, side: int) -> None:
        self.step_events = STEP_EVENTS
        """The most events in one step."""
        self.mismatches: list[Mismatch] = []
        self.warnings: list[str] = []
        self.changed: list[ChangedResults] = []
        self._recorded = recording.runs[side]
        sim = launch_side(recording.kind, recording.params, recording.seed, side)
        self._history = History(sim, time.perf_counter)
        self._children: dict[int, list[RecordedBranch]] = defaultdict(list)
        for branch in self._recorded.branches:
            self._children[branch.parent].append(branch)
        self._starts: dict[int, _Start] = {}
        # The state of the current branch:
        self._matched = DigestMark(0, 0, "")
        self._mismatch: Mismatch | None = None
        self._has_skipped = False
        self._offset = 0  # Replayed minus recorded events, at the last waypoint.

    @property
    def sim(self) -> Simulation:
        """The simulation in which the branches are replayed."""
        return self._history.sim

    def run(self) -> Steps[RecordedRun]:
        """Return the run as this release produces it."""
        branches = []
        for branch in self._recorded.branches:
            branches.append((yield from self._replay_branch(branch)))
        stops = tuple(condition for condition in self._recorded.stops if self._is_valid_stop(condition))
        return RecordedRun(self._recorded.label, tuple(branches), stops)

    def _replay_branch(self, recorded: RecordedBranch) -> Steps[RecordedBranch]:
        history = self._history
        sim = history.sim
        if recorded.parent:
            self._start_branch(recorded)
        branch = history.branch
        marks: list[tuple[int, DigestMark]] = []
        executed = 0
        for waypoint in self._waypoints(recorded):
            yield from self._execute(recorded.commands[executed : waypoint.commands], waypoint.now)
            executed = waypoint.commands
            yield from self._advance(waypoint)
            if waypoint.digest:
                self._compare_digest(recorded, waypoint)
                marks.append((len(sim.commands) - branch.executed_before, DigestMark(sim.events, sim.now, sim.digest)))
            elif waypoint.results is not None:
                self._compare_results(recorded, waypoint.results)
            else:
                self._starts[waypoint.child] = _Start(recorded.number, history.position, self._matched, self._mismatch)
        # An incomplete file has commands after its last digest.
        yield from self._execute(recorded.commands[executed:], NEVER)
        commands = tuple(read_script("\n".join(sim.commands[branch.executed_before :]), type(sim.scenario)))
        return RecordedBranch(
            branch.number,
            branch.parent,
            branch.start.events,
            branch.start.now,
            branch.executed_before,
            commands,
            tuple(self._shift_command(timed) for timed in recorded.later),
            tuple(marks),
            (len(commands), collect_results(sim, branch.key_events)),
        )

    def _waypoints(self, branch: RecordedBranch) -> list[_Waypoint]:
        waypoints = []
        for child in self._children[branch.number]:
            waypoints.append(_Waypoint(child.shared - branch.shared, child.events, child.now, child=child.number))
        for commands, mark in branch.marks:
            waypoints.append(_Waypoint(commands, *mark))
        if branch.results is not None:
            commands, results = branch.results
            waypoints.append(_Waypoint(commands, results.events, results.now, results=results))
        return sorted(waypoints, key=lambda waypoint: (waypoint.commands, waypoint.events, waypoint.now))

    def _start_branch(self, recorded: RecordedBranch) -> None:
        history = self._history
        start = self._starts[recorded.number]
        events, now, given = start.position
        history.seek(history.tree.branches[start.parent], index=events, now=now, given=given)
        history.fork()
        self._matched = start.matched
        self._mismatch = start.mismatch
        self._has_skipped = False
        self._offset = events - recorded.events

    def _advance(self, waypoint: _Waypoint) -> Steps[None]:
        """Run to the time of `waypoint`. While digests match, stop at its event even if more share that time."""
        sim = self._history.sim
        is_exact = self._mismatch is None and not self._has_skipped
        if is_exact:
            yield from self._run_until(waypoint.now, waypoint.events + self._offset)
        if not is_exact or sim.now < waypoint.now:
            yield from self._run_until(waypoint.now, NEVER)
        self._offset = sim.events - waypoint.events

    def _execute(self, commands: Sequence[ScheduledCommand], deadline: int) -> Steps[None]:
        """Execute `commands` in order, all by `deadline` (µs).

        A command tied to an event number must not overtake the next command that has a time.
        """
        deadlines = []
        for timed in reversed(commands):
            deadline = deadline if timed.at is None else timed.at
            deadlines.append(deadline)
        for timed, latest in zip(commands, reversed(deadlines), strict=True):
            try:
                yield from self._execute_one(timed, latest)
            except CommandError as error:
                reason = error.message.partition(f"{timed.command}: ")[2] or error.message
                self.warnings.append(f"Skipped “{timed}”: {reason}")
                self._has_skipped = True

    def _execute_one(self, timed: ScheduledCommand, latest: int) -> Steps[None]:
        history = self._history
        if timed.after is not None:
            yield from self._run_until(latest, timed.after + self._offset)
        elif history.sim.now < latest:
            yield from self._run_until(latest - 1, NEVER)
            history.apply_at(timed.command, latest)
            return
        history.apply(ScheduledCommand(timed.command), fork=False)

    def _run_until(self, until: int, last_event: int) -> Steps[None]:
        """Run to virtual time `until` (µs) or to event `last_event`, whichever comes first."""
        history = self._history
        while (wanted := min(self.step_events, last_event - history.sim.events)) > 0:
            started = history.clock()
            done = history.advance(until, wanted)
            history.add_running_time(history.clock() - started)
            yield done
            if done < wanted:
                return

    def _compare_digest(self, branch: RecordedBranch, waypoint: _Waypoint) -> None:
        if self._mismatch is not None:
            return
        sim = self._history.sim
        recorded = DigestMark(waypoint.events, waypoint.now, waypoint.digest)
        replayed = DigestMark(sim.events, sim.now, sim.digest)
        if replayed == recorded:
            self._matched = recorded
        else:
            self._mismatch = Mismatch(self._branch_label(branch), self._matched, recorded, replayed)
            self.mismatches.append(self._mismatch)

    def _compare_results(self, branch: RecordedBranch, recorded: BranchResults) -> None:
        replayed = collect_results(self._history.sim, self._history.branch.key_events)
        comparison = ChangedResults(self._branch_label(branch), recorded, replayed)
        if self._mismatch is not None or any(row.is_changed for row in comparison.rows()):
            self.changed.append(comparison)

    def _branch_label(self, branch: RecordedBranch) -> str:
        """Name `branch` for a report. The only branch of the only run needs no name."""
        number = f"branch {branch.number}" if len(self._recorded.branches) > 1 else ""
        return " of ".join(filter(None, [number, self._recorded.label]))

    def _shift_command(self, timed: ScheduledCommand) -> ScheduledCommand:
        if timed.after is None:
            return timed
        return ScheduledCommand(timed.command, after=max(timed.after + self._offset, self._history.sim.events))

    def _is_valid_stop(self, condition: str) -> bool:
        try:
            self._history.sim.apply(Stop(condition))
        except CommandError as error:
            self.warnings.append(f"Skipped “{Stop(condition)}”: {error.message}")
            return False
        return True
