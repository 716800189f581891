"""Recognizes a search that is itself a command."""

import re
from collections.abc import Mapping, Sequence

from app.runs.live.search.query import Query
from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import parse
from engine.base.commands.specs import CommandSpec
from engine.base.commands.values import ANY_KIND, MessagePattern
from engine.base.errors import CommandError
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.execution.matching import declared_kinds, is_possible_kind
from engine.runtime.execution.paired_runs import selectors_in_command
from engine.simulation import Simulation

_BARE_NUMBER = re.compile(r"[+-]?[0-9.,]*[1-9][0-9.,]*")


def typed_command(
    query: Query, specs: Mapping[str, CommandSpec], sims: Sequence[Simulation]
) -> c.ScheduledCommand | None:
    """Return the command with an argument that `query` spells, if its agents and messages exist in one of `sims`.

    `specs` are the scenario's commands. A time without a unit makes no command, so that a form asks for the unit.
    """
    for text in query.as_commands:
        try:
            timed = parse(text, specs, typed=True) if " " in text and "#" not in text else None
        except CommandError:
            continue
        if timed is not None and _has_units(query, timed.command) and _exists(timed.command, specs, sims):
            return None if _has_singular_role(query, timed.command) else timed
    return None


def _has_singular_role(query: Query, command: c.Command) -> bool:
    """Return whether `command` acts on a whole role where `query` means one agent, as `crash worker` does."""
    terms = [term for selector in selectors_in_command(command) for term in selector.items]
    return any(term.name.casefold() in query.singulars and not (term.count or term.share) for term in terms)


def _has_units(query: Query, command: c.Command) -> bool:
    """Return False if `command` has given a unit to a number that `query` has without one."""
    numbers = [part for amount in (*query.values, query.duration) for part in amount.split("..")]
    words = re.split(r'[\s"=]+', str(command))
    return all(number in words for number in numbers if _BARE_NUMBER.fullmatch(number))


def _exists(command: c.Command, specs: Mapping[str, CommandSpec], sims: Sequence[Simulation]) -> bool:
    """Return whether each agent and each kind of message in `command` exists, which "drop messages" would not check."""
    words = [term.name for selector in selectors_in_command(command) for term in selector.items]
    match command:
        case c.ScenarioCommand(name, args):
            words += [str(value) for arg, value in zip(specs[name].args, args, strict=False) if arg.kind == "agent"]
        case c.Hold(MessagePattern(kind)) | c.Unhold(MessagePattern(kind)) if not _is_kind(kind, sims):
            return False
        case c.DropMatching() | c.DeliverMatching() | c.DuplicateMatching() | c.EditMatching():
            if not _is_kind(command.pattern.kind, sims):
                return False
    return all(any(agents_selected_by(sim, word) for sim in sims) for word in words)


def _is_kind(kind: str, sims: Sequence[Simulation]) -> bool:
    return kind == ANY_KIND or any(declared_kinds(sim) and is_possible_kind(sim, kind) for sim in sims)
