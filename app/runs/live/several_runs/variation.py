"""Variations: the same run with one parameter, the seed or one command changed, played beside the original."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from app.runs.control_run.controls import has_control_runs
from app.runs.live.pacing.driver import Driver
from app.runs.live.seed_spec import SEED
from app.runs.live.session import Session
from app.runs.live.several_runs.compared_costs import ComparedCosts
from app.runs.live.several_runs.comparison import TwoBranches
from app.runs.rewinding.executed import cancel_positions, without_commands
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, brief_duration, format_duration
from engine.base.errors import abbreviate
from engine.declarations.params import read_value
from engine.declarations.scenario import Scenario
from scenarios.launch import launch, read_script
from scenarios.presets import with_changes

ORIGINAL, VARIATION = "original", "variation"
MAX_LABEL_LENGTH = 24  # characters of the label that names the change
MAX_CHECKED_EVENTS = 5_000
ONE_SEED_CAVEATS = ("this is one seed, and others may give another result", "one seed; others may differ", "one seed")


class TimedCommand(NamedTuple):
    """A command of a run, with the virtual time (µs) at which it executes."""

    timed: ScheduledCommand
    moment: int

    def __str__(self) -> str:
        return str(self.scheduled_by_time)

    @property
    def scheduled_by_time(self) -> ScheduledCommand:
        """The command scheduled by time, because event numbers differ between runs. A follower has no time."""
        return self.timed if self.timed.follows else ScheduledCommand(self.timed.command, at=self.moment)


def timed_commands(history: History) -> list[TimedCommand]:
    """Return the commands of the current branch as a script, including future ones."""
    branch = history.branch
    history.end_mark(branch)  # records the commands that are pending at the end of the branch
    kind = type(history.sim.scenario)
    commands = read_script("\n".join(branch.executed), kind)
    cancels = cancel_positions(commands)  # what they cancelled is not in the list
    commands += branch.pending
    moments = [_execution_time(history, timed) for position, timed in enumerate(commands) if position not in cancels]
    return list(map(TimedCommand, without_commands(commands, cancels), moments, strict=False))


def _execution_time(history: History, timed: ScheduledCommand) -> int:
    if timed.follows:
        return history.branch.now  # or later
    if timed.after is None:
        return timed.at or 0
    return history.simulation_at(min(timed.after, history.branch.events)).now


class Variation(NamedTuple):
    """The original session, the changed one, and a `label` for the change."""

    before: Session
    after: Session
    label: str


def vary_parameter(
    kind: type[Scenario], session: Session, commands: Sequence[TimedCommand], name: str, value: str
) -> Variation:
    """Return the variation with the seed, or the parameter `name` of the scenario `kind`, set to `value`."""
    before = _standalone_session(session, [command.timed for command in commands])
    after = _standalone_session(session, [command.scheduled_by_time for command in commands])
    if name == SEED.name:
        seed = read_value(SEED, value)
        return Variation(before, replace(after, seed=seed), f"seed {seed}")
    params = with_changes(kind, after.params, {name: value})
    return Variation(before, replace(after, params=params), abbreviate(f"{name}={value}", MAX_LABEL_LENGTH))


def vary_command(
    session: Session, commands: Sequence[TimedCommand], old: TimedCommand | None, new: ScheduledCommand | None
) -> Variation:
    """Return the variation with the command `old` replaced by `new`. Either may be None, to add or remove one."""
    before = _standalone_session(session, [command.timed for command in commands])
    first = min([command.moment for command in commands if command is old] + ([new.at or 0] if new else []))
    script = [
        command.timed if command.moment < first else command.scheduled_by_time
        for command in commands
        if command is not old
    ]
    if new is None:
        label = f"without {old.timed.command}" if old else ""
    else:
        is_moved = old is not None and old.timed.command == new.command
        label = f"at {brief_duration(new.at or 0)}" if is_moved else str(new.command)
    return Variation(
        before, replace(before, script=(*script, *([new] if new else []))), abbreviate(label, MAX_LABEL_LENGTH)
    )


def _standalone_session(session: Session, script: Sequence[ScheduledCommand]) -> Session:
    """Return `session` as a standalone run, with all its commands as a `script`."""
    return Session(
        session.scenario,
        session.params,
        session.seed,
        tuple(script),
        session.speed,
        session.paused,
        program=session.program,
    )


def check_commands(kind: type[Scenario], session: Session, until: int) -> None:
    """Raise SwarmscopeError if `session` is invalid, or refuses a command by the time `until` (µs).

    Only the start of a long run is checked, so that the user does not wait.
    """
    sim = launch(kind, session.params, session.seed or 0, session.script)
    last = max([timed.at or 0 for timed in session.script], default=0)
    sim.run_to(min(until, last), MAX_CHECKED_EVENTS)


class TwoVariations(TwoBranches):
    """A run and its variation in step. Unlike branches, both can advance without limit. Neither accepts commands."""

    def __init__(self, left: History, right: History, clock: Callable[[], float], label: str, known: int) -> None:
        self._known = known  # the number of events that the original run had reached
        self._change = label
        super().__init__(left, right, clock)
        self.labels, self.names = (ORIGINAL, f"{VARIATION} ({label})"), (ORIGINAL, VARIATION)
        known_warnings = left.sim.parameter_warnings
        self.warnings = tuple([text for text in right.sim.parameter_warnings if text not in known_warnings])
        if self.shared_prefix.is_open:  # the search continues in copies, so that it does not move what the user sees
            self._searched = [side.copy_at_position() for side in self.sides]

    def search_to_position(self, seconds: float) -> bool:
        if self._is_ahead_of_search:
            self._continue_search(seconds)
        return self._is_ahead_of_search

    @property
    def _is_ahead_of_search(self) -> bool:
        shared = self.shared_prefix
        return shared.is_open and any(side.sim.events > shared.events for side in self.sides)

    def describe_divergence(self, width: int) -> str:
        """Name the change and the time of the divergence, and say that one seed shows no general rule."""
        if self.shared_prefix.moment == NEVER:
            return super().describe_divergence(width)
        head = f"Diverged at {format_duration(self.shared_prefix.moment)} ({self._change})"
        left, right = self.sides
        caveats = ONE_SEED_CAVEATS if left.sim.seed == right.sim.seed else ()
        texts = [f"{head} · {caveat}" for caveat in caveats]
        return next((text for text in texts if len(text) <= width), abbreviate(head, width))

    @property
    def search_limit(self) -> int:
        return 1 + max(self._known, *[side.branch.events for side in self.sides])  # a command may have come just now

    @property
    def can_advance(self) -> bool:
        return True


def start_variation(driver: Driver, varied: Variation) -> tuple[Driver, TwoVariations]:
    """Return a paused driver for the original and `varied`, at the time and speed of `driver`.

    Raise SwarmscopeError if the variation is invalid.
    """
    kind, clock = type(driver.sim.scenario), driver.clock
    left, right = [
        History(launch(kind, one.params, one.seed or 0, one.script, record=True), clock)
        for one in (varied.before, varied.after)
    ]
    both = TwoVariations(left, right, clock, varied.label, driver.history.branch.events)
    if has_control_runs(left.sim) and (varied.before.script or varied.after.script):
        both.costs = ComparedCosts(kind, varied.before, varied.after, clock)
    beside = Driver(both, speed=driver.speed, paused=True, clock=clock)
    beside.go_to_time(driver.sim.now)
    return beside, both
