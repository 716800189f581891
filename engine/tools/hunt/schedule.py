"""Fault schedules: the faults of one trial, and the time at which they are all repaired."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

from msgspec import Struct

from engine.base.commands.grammar import parse
from engine.base.commands.specs import CommandSpec
from engine.base.commands.vocabulary import Command, ScheduledCommand
from engine.base.errors import CommandError
from engine.declarations.scenario import Scenario


class Fault(Struct, frozen=True, order=True):
    """The text of a command, and the time (µs) at which it is applied."""

    at: int
    text: str

    @property
    def command(self) -> Command | None:
        """The command as data, or None if it is a scenario's own."""
        return _common_command(self.text)


class Schedule(Struct, frozen=True):
    """Everything that determines a trial: its seed, its parameters and its faults in time order."""

    seed: int
    params: Mapping[str, Any] = {}
    faults: tuple[Fault, ...] = ()
    repair_at: int = 0
    """The time (µs) at which the network is healed, and all agents are restarted and made honest."""

    def with_faults(self, faults: Iterable[Fault]) -> Schedule:
        """Return a copy with other faults. The repair is postponed until after the last of them, if necessary."""
        ordered = tuple(sorted(faults))
        repair_at = max([self.repair_at, *(fault.at + 1 for fault in ordered)])
        return Schedule(self.seed, self.params, ordered, repair_at)


class CorpusEntry(Struct, frozen=True):
    """A schedule that the local search can continue from `time` (µs)."""

    schedule: Schedule
    time: int

    @property
    def prior_faults(self) -> list[Fault]:
        """The faults up to `time`, in order."""
        return sorted(fault for fault in self.schedule.faults if fault.at <= self.time)


def as_command(scenario: type[Scenario], fault: Fault) -> ScheduledCommand:
    """Parse `fault` as a command of `scenario`. Raises CommandError if its text is invalid."""
    return ScheduledCommand(_parse_cached(fault.text, scenario.commands).command, at=fault.at)


@lru_cache(maxsize=4096)
def _common_command(text: str) -> Command | None:
    try:
        return _parse_cached(text, ()).command
    except CommandError:
        return None


@lru_cache(maxsize=4096)
def _parse_cached(text: str, scenario_commands: tuple[CommandSpec, ...]) -> ScheduledCommand:
    scheduled = parse(text, {spec.name: spec for spec in scenario_commands})
    assert scheduled is not None
    return scheduled
