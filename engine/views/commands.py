"""Answers the user's commands: each has a line in Events, and the latest is briefly in the status line."""

from __future__ import annotations

from itertools import takewhile
from typing import TYPE_CHECKING

from engine.base.commands import vocabulary as c
from engine.base.commands.reference import BUILTIN
from engine.base.duration import SECOND
from engine.base.viewdata.panes import Headline, NarrationLine
from engine.base.viewdata.status_text import CommandHeadline
from engine.declarations.theory import verb_of
from engine.runtime.behaviours import describe_intent
from engine.runtime.observers.active_faults import asks_for_fault, link_setting
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.meters import UserCommand
from engine.runtime.trace.trace import Noted
from engine.views.agent_groups import describe_group
from engine.views.events import lines_of_event
from engine.views.headline import COMMANDED, DISPLAY_TIME_S, note_texts

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_JOINED_SENTENCES = 3

_NOTED_IF_EFFECTIVE = (c.Crash, c.Restart, c.Freeze, c.Thaw, c.Leave, c.Join, c.Heal, c.Skew, c.Slow, c.Byzantine)
_ManualCommand = c.Hold | c.Unhold | c.DropMessage | c.DeliverMessage | c.DuplicateMessage | c.EditMessage


def echo_line(sim: Simulation, given: UserCommand) -> NarrationLine | None:
    """Return a line for the command `given`, unless a note of its event has one or the trace has lost those notes."""
    notes = sim.trace.notes
    is_too_old = notes.total > len(notes) and notes[0].index >= given.index
    return None if is_too_old or _described_notes(sim, given) else _echo(sim, given)


def command_headline(sim: Simulation, speed: float, *, is_playing: bool = False) -> Headline | None:
    """Return a headline for the user's latest command, if it is recent at `speed` virtual seconds per second."""
    given = _command_to_answer(sim, is_playing=is_playing)
    if given is None or sim.now - given.time >= DISPLAY_TIME_S * speed * SECOND:
        return None
    described = _described_notes(sim, given)
    if warnings := [(note, line) for note, line in described if note.kind == "command-warning"]:
        described = warnings  # no badge shows what the command has left out
    elif _is_answered_elsewhere(sim, given.command):
        return None
    if not described:
        text = _echo(sim, given).text.removesuffix(".")
        texts: tuple[str, ...] = text, f"Command “{given.command}”"
        return CommandHeadline(texts, "accent", COMMANDED, index=given.index, time=given.time)
    note, line = described[0]
    if note.kind == "join":  # a warning about the newcomer says more than that it joined
        note, line = next((one for one in described if one[1].tone == "warn"), described[0])
    alike = [one for one in described if one[0].kind == note.kind]
    texts = _describe_all(sim, alike) if len(alike) > 1 else note_texts(sim, note, line)
    tone = "accent" if line.tone == "plain" else line.tone
    time = None if _is_intent(sim, note) else given.time
    return CommandHeadline(texts, tone, COMMANDED, index=given.index, time=time, is_incomplete=bool(warnings))


def _describe_all(sim: Simulation, described: list[tuple[Noted, NarrationLine]]) -> tuple[str, ...]:
    """Return the status line for several notes of one kind and event, and then any shorter forms."""
    note, line = described[0]
    if texts := describe_group(sim, [note for note, _ in described], line.text):
        return texts
    whole = "; ".join([line.text.removesuffix(".") for _, line in described[:MAX_JOINED_SENTENCES]])
    first = note_texts(sim, note, line)
    counted = [f"{text} (the first of {len(described):,} lines in Events)" for text in first]
    return (*([whole] if len(described) <= MAX_JOINED_SENTENCES else []), *counted, first[-1])


def _is_intent(sim: Simulation, note: Noted) -> bool:
    """Return whether the status line for `note` says what a running Byzantine agent will do, which is not past."""
    if note.kind != "byzantine" or note.agent in sim.lifecycle.left or not sim.is_up(note.agent):
        return False
    return bool(describe_intent(sim, sim.names[note.agent], note.data.get("mode", "")))


def _command_to_answer(sim: Simulation, *, is_playing: bool) -> UserCommand | None:
    """Return the latest command, or the fault that came with it if time has passed or the run `is_playing`.

    A suggested fault is often followed at once by a scenario's command that adds work.
    """
    commands = list(sim.series.latest_commands)
    while commands and _may_reschedule(sim, commands[-1]):
        commands.pop()
    if not commands:
        return None
    latest = commands[-1]
    if latest.time == sim.now and not is_playing:
        return latest
    together = takewhile(lambda given: given.time == latest.time, reversed(commands))
    built_in = next((given for given in together if not isinstance(given.command, c.ScenarioCommand)), None)
    return built_in if built_in and asks_for_fault(sim, built_in.command) else latest


def _may_reschedule(sim: Simulation, given: UserCommand) -> bool:
    """Return whether `given` is a `cancel` that directly follows another command.

    When a command outdates one scheduled repair, the screen cancels all scheduled commands and gives the others again.
    """
    return isinstance(given.command, c.Cancel) and any(
        other.time == given.time and other.index < given.index for other in sim.series.latest_commands
    )


def _is_answered_elsewhere(sim: Simulation, command: c.Command) -> bool:
    """Return whether `command` has a badge and headlines of the scenario, or belongs to manual mode or a schedule."""
    if link_setting(command):
        return asks_for_fault(sim, command)
    if isinstance(command, c.CrashAt) and command.point:  # "will crash" is out of date after the crash
        return not sim.fault_log.spans.active(FaultKind.WAITING_CRASH)
    return isinstance(command, c.Crash | c.Partition | c.OneWay | c.Step | _ManualCommand)


def _described_notes(sim: Simulation, given: UserCommand) -> list[tuple[Noted, NarrationLine]]:
    """Return the notes of the event of `given` with their lines, except for routine lines."""
    return [(note, line) for note, line in lines_of_event(sim, given.index) if line.tone != "dim"]


def _echo(sim: Simulation, given: UserCommand) -> NarrationLine:
    """Return a line that repeats the command, or says that it had no effect."""
    command = given.command
    if _may_reschedule(sim, given):
        return NarrationLine(given.time, "The scheduled commands have been updated.", "accent", given.index)
    if isinstance(command, _NOTED_IF_EFFECTIVE):
        return NarrationLine(given.time, f"Command “{command}” changed nothing.", "accent", given.index)
    is_built_in = not isinstance(command, c.ScenarioCommand)  # the help of the others would read like an event
    helps = [usage.help for usage in BUILTIN if is_built_in and usage.name == verb_of(command)]
    summary = helps[0].partition("; ")[0] if helps else ""
    return NarrationLine(given.time, f"Command “{command}”{summary and ': '}{summary}.", "accent", given.index)
