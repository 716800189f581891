"""Faults that end by themselves. Each repair is an ordinary command with a time."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from app.runs.live.commands.fault_settings import (
    Setting,
    Settings,
    commands_for,
    current_settings,
    overwritten,
    settings_set_by,
    value_of,
)
from app.runs.live.pacing.driver import Driver
from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER, brief_duration
from engine.runtime.execution.cuts import find_partition, heal_of
from engine.runtime.observers.active_faults import asks_for_fault
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation

NOTHING_TO_REPAIR = "The command has changed nothing so far, so no repair is scheduled."
_STATES = ("down", "frozen")  # A command is refused for an agent that has the state already.


class _Change(NamedTuple):
    """The settings `before` and `after` a command, and those that it has `touched` on any side."""

    before: Settings
    after: Settings
    touched: list[Setting]


class TimedRepairs:
    """Schedules the repairs of faults that have a duration, and keeps them in step with the user's later commands.

    A later command on the same agent or link takes it out of the repair. The repair then neither fails nor ends a
    fault that it was not meant for. Commands that a script or the prompt has scheduled stay as they are.
    `inform` shows a sentence to the user.

    A recording does not say which of its scheduled commands are such repairs. If the run `is_replay`, each counts as
    one that is the next to end an active fault, and that is written as this class would write it.
    """

    def __init__(self, driver: Driver, inform: Callable[[str], None], *, is_replay: bool) -> None:
        self._driver = driver
        self._inform = inform
        self._scheduled: set[c.ScheduledCommand] = set()  # on any branch
        branches = driver.history.tree.branches.values() if is_replay else ()
        self._recorded = {timed for branch in branches for timed in branch.pending}

    @property
    def _sims(self) -> list[Simulation]:
        return [history.sim for history in self._driver.runs.histories]

    @contextmanager
    def following(
        self, command: c.Command | None = None, duration: int | None = None
    ) -> Iterator[Collection[c.ScheduledCommand]]:
        """Update the repairs after the block has changed the run, in the same undo step. Raises CommandError.

        `command` is the one that the block runs, if that is known. Its effect ends after `duration` µs.
        The value of the context is the repairs that were scheduled before the block.
        """
        recorded = self._recorded_repairs()
        self._scheduled.update(recorded)
        repairs = {timed: settings_set_by(timed.command, self._sims) for timed in (*self._pending_repairs(), *recorded)}
        if duration is None and not repairs:
            yield ()
            return
        named = {} if command is None else settings_set_by(command, self._sims)
        earlier, partitions = list(map(current_settings, self._sims)), self._partitions_healed_by(repairs)
        cut_counts = [len(sim.network.cuts) for sim in self._sims]
        with self._driver.undo_log.one_action():
            yield repairs
            if command is None and (self._driver.is_seeking or self._driver.runs.next_branch):
                return
            if not isinstance(command, c.Cancel):
                self._keep_on_branch(recorded)
            end = NEVER if duration is None else self._driver.sim.now + duration
            notices = self._cancel_needless_heals(partitions)
            if not isinstance(command, c.Partition | c.OneWay):
                change = _compare(earlier, list(map(current_settings, self._sims)), named)
                pending = {timed: repairs[timed] for timed in self._pending_repairs() if repairs.get(timed)}
                notices += self._update(pending, change, end)
            elif duration is not None:
                notices += self._schedule_heal(command, cut_counts, end)
            if notices:
                self._inform(" ".join(notices))

    def _pending_repairs(self) -> list[c.ScheduledCommand]:
        if not self._scheduled:
            return []
        pending = dict.fromkeys(timed for sim in self._sims for timed in sim.pending if timed in self._scheduled)
        return sorted(pending, key=lambda timed: timed.at or 0)

    # Repairs from a recording

    def _recorded_repairs(self) -> list[c.ScheduledCommand]:
        """Return the repairs of the active faults that were still scheduled when the run was saved or reloaded."""
        if not self._recorded:
            return []
        sim, repairs = self._driver.sim, []
        ended: set[int] = set()
        for timed in sorted(self._driver.future_commands(), key=lambda timed: timed.at or 0):
            numbers = {span.number for span in sim.fault_log.spans.ended_by(timed.command)}
            if numbers and ended.isdisjoint(numbers) and timed in self._recorded and self._is_like_repair(timed):
                repairs.append(timed)
            ended |= numbers
        return repairs

    def _is_like_repair(self, timed: c.ScheduledCommand) -> bool:
        command = timed.command
        if timed.at is None or asks_for_fault(self._driver.sim, command):
            return False
        if isinstance(command, c.Heal):
            return command.partition is not None
        return self._commands_for(settings_set_by(command, self._sims)) == [command]

    def _keep_on_branch(self, repairs: Sequence[c.ScheduledCommand]) -> None:
        """Schedule those `repairs` that a new branch lacks, because a replay schedules them only at its end."""
        for timed in repairs:
            if (timed.at or 0) > self._driver.sim.now and timed not in self._driver.future_commands():
                self._driver.apply(timed)

    # Partitions

    def _schedule_heal(self, command: c.Partition | c.OneWay, cut_counts: Sequence[int], end: int) -> list[str]:
        """Schedule the heal of the partition that `command` has just added, at `end` (µs). Return the notices.

        `cut_counts` has the number of partitions on each side before the command.
        """
        sides = zip(self._sims, cut_counts, strict=True)
        added = [(sim, sim.network.cuts[-1]) for sim, count in sides if len(sim.network.cuts) > count]
        if not added:
            return [NOTHING_TO_REPAIR]
        self._give(heal_of(command, added), end)
        return []

    def _partitions_healed_by(self, repairs: Iterable[c.ScheduledCommand]) -> dict[c.ScheduledCommand, tuple[int, int]]:
        """Return a side of the run and the number of a partition's span there, for each heal among `repairs`."""
        partitions = {}
        for side, sim in enumerate(self._sims):
            taken: list[int] = []
            for timed in repairs:
                sides = timed.command.partition if isinstance(timed.command, c.Heal) else None
                if sides is not None and (span := find_partition(sim, sides, skipped=taken)):
                    taken.append(span.number)
                    partitions[timed] = side, span.number
        return partitions

    def _cancel_needless_heals(self, partitions: Mapping[c.ScheduledCommand, tuple[int, int]]) -> list[str]:
        """Cancel the heals whose `partitions` have ended, and return a notice for each."""
        active = {
            (side, span.number)
            for side, sim in enumerate(self._sims)
            for span in sim.fault_log.spans.active(FaultKind.PARTITION)
        }
        needless = [one for one in self._pending_repairs() if one in partitions and partitions[one] not in active]
        if needless:
            self._cancel(needless)
        return [f"The heal at {brief_duration(timed.at or 0)} is cancelled." for timed in needless]

    # Agents and links

    def _update(self, pending: Mapping[c.ScheduledCommand, Settings], change: _Change, end: int) -> list[str]:
        """Take the settings of `change` out of the `pending` repairs, and schedule their own repair at `end` (µs).

        Return the notices for the user.
        """
        before, after, touched = change
        repairs: dict[int, Settings] = defaultdict(dict)
        for timed, settings in pending.items():
            repairs[timed.at or 0] |= settings
        expected = before  # at `end`, if the latest command had not been given
        updated: dict[int, Settings] = defaultdict(dict)
        for due, repair in repairs.items():
            if due <= end:
                expected = overwritten(expected, repair)
            updated[due] = _without_touched(repair, touched, after, is_due_first=due <= end)
        notices = []
        if end != NEVER:
            own = _repair_of(touched, expected, after)
            updated[end] = overwritten(updated[end], own)
            notices = [] if own else [NOTHING_TO_REPAIR]
        return notices + self._reschedule(pending, repairs, updated)

    def _reschedule(
        self, pending: Iterable[c.ScheduledCommand], old: Mapping[int, Settings], new: Mapping[int, Settings]
    ) -> list[str]:
        """Replace the `old` repairs, whose commands are `pending`, with the `new`. Return a notice for each change."""
        outdated = [due for due, repair in old.items() if not repair.items() <= new[due].items()]
        if outdated:
            self._cancel([timed for timed in pending if timed.at in outdated])
        for due, repair in sorted(new.items()):
            scheduled = {} if due in outdated else old.get(due, {})
            additions = {one: value for one, value in repair.items() if one not in scheduled}
            for_all_links = {one.name for one in additions if one.target is None}  # which clears the single links
            additions |= {one: value for one, value in repair.items() if one.name in for_all_links}
            for command in self._commands_for(additions):
                self._give(command, due)
        outcomes = {due: "now leaves out what this command changed" if new[due] else "is cancelled" for due in outdated}
        return [f"The repair at {brief_duration(due)} {outcome}." for due, outcome in outcomes.items()]

    def _commands_for(self, repair: Settings) -> list[c.Command]:
        everyone = list(dict.fromkeys(sim.names[agent] for sim in self._sims for agent in sim.present()))
        return list(commands_for(repair, everyone))

    # Commands

    def _give(self, command: c.Command, due: int) -> None:
        timed = c.ScheduledCommand(command, at=due)
        self._driver.apply(timed)
        self._scheduled.add(timed)

    def _cancel(self, outdated: Sequence[c.ScheduledCommand]) -> None:
        """Cancel the commands `outdated`. The language can only cancel all commands, so give the others again."""
        crashes = dict.fromkeys(crash for sim in self._sims for crash in sim.lifecycle.crash_points.waiting)
        kept = [timed for timed in self._driver.runs.future_commands() if timed not in outdated]
        for timed in (c.ScheduledCommand(c.Cancel()), *map(c.ScheduledCommand, crashes), *kept):
            self._driver.apply(timed)


def _compare(earlier: Sequence[Settings], later: Sequence[Settings], named: Settings) -> _Change:
    """Return the change between the settings of all sides. The command has `named` some, which may not have changed."""
    before = {one: value for side in reversed(earlier) for one, value in side.items()}
    after = {one: value for side in reversed(later) for one, value in side.items()}
    changed: dict[Setting, None] = {}
    for old, new in zip(earlier, later, strict=True):
        for one in old | new:
            if (one in old, old.get(one)) != (one in new, new.get(one)):
                changed[one] = None
                before |= {one: old[one]} if one in old else {}
                after |= {one: new[one]} if one in new else {}
    changed |= dict.fromkeys(one for one in named if one.name not in _STATES)
    return _Change(before, after, list(changed))


def _without_touched(repair: Settings, touched: Sequence[Setting], after: Settings, *, is_due_first: bool) -> Settings:
    """Return what remains of a pending `repair` after a command has given the `touched` settings their values `after`.

    Unless the repair `is_due_first`, the effect of the command ends earlier, and the repair still has its work to do.
    """
    remaining = dict(repair)
    for setting in touched:
        whole_network = Setting(setting.name)
        if not is_due_first and setting.name not in _STATES:
            continue
        if setting == whole_network:
            remaining = {one: value for one, value in remaining.items() if one.name != setting.name}
        elif whole_network in remaining and setting in after:
            remaining[setting] = after[setting]
        else:
            remaining.pop(setting, None)
    return remaining


def _repair_of(touched: Sequence[Setting], expected: Settings, after: Settings) -> Settings:
    """Return the settings that change the `touched` ones from their values `after` a fault to the `expected` ones."""
    repair: Settings = {}
    for setting in touched:
        if setting.name in _STATES:
            repair |= {setting: False} if after.get(setting) else {}
        elif setting.target is None:
            repair |= {one: value for one, value in expected.items() if one.name == setting.name}
        elif value_of(setting, expected) != value_of(setting, after):
            repair[setting] = value_of(setting, expected)
            if setting.name == "drift":  # also remove the error that the drift has caused
                offset = Setting("offset", setting.target)
                repair[offset] = expected[offset]
    return repair
