"""The options of a fault search, which `hunt` and `node --hunt` share."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import click
from click.core import ParameterSource

from app.base.storage.files import STDOUT, FileError, check_new_file
from app.entry.commandline.options import Decorator, check_outputs, option_group
from app.entry.commandline.strict import strict_option
from app.entry.commandline.types import VirtualTime, once_option
from engine.base.duration import format_duration
from engine.base.errors import ParameterError

if TYPE_CHECKING:
    from app.runs.hunts.budget import Budget
    from engine.base.commands.vocabulary import ScheduledCommand
    from engine.tools.hunt.enumeration import ExhaustiveOptions

OUTPUT_OPTIONS = ("jobs", "record", "force", "as_json", "headless", "strict")
"""The parameters that do not change what a search finds."""


class BudgetType(click.ParamType["Budget"]):
    """A duration such as `60s`, or a number of runs."""

    name = "budget"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Budget:
        from app.runs.hunts.budget import Budget

        try:
            return Budget.parse(str(value).strip())
        except ParameterError as error:
            self.fail(str(error), param, ctx)


def search_options(*, faults_help: str) -> Decorator:
    """Return a decorator that adds an option for each field of `SearchOptions`."""
    return option_group(
        once_option("--invariant", metavar="NAME", default="", help="Check only this invariant. Default: all."),
        click.option(
            "--budget",
            type=BudgetType(),
            metavar="60s|10000",
            default="60s",
            show_default=True,
            help="Search and minimize for this long, or search for this many runs.",
        ),
        once_option("--faults", metavar="KIND,...", default="", help=faults_help),
        click.option(
            "--jobs", type=click.IntRange(1, 1024), metavar="N", help="Number of processes. Default: one per core."
        ),
        click.option(
            "--exhaustive",
            type=click.IntRange(min=0),
            metavar="K",
            help="Try every combination of up to K faults at every event of one run, and state what was covered.",
        ),
        click.option(
            "--until",
            type=VirtualTime(),
            metavar="T",
            help="With --exhaustive, place no fault after this virtual time. `hunt` also stops each run there.",
        ),
        strict_option,
    )


class SearchOptions(NamedTuple):
    """The values of `search_options`. `until` is in µs."""

    invariant: str
    budget: Budget
    faults: str
    jobs: int | None
    exhaustive: int | None
    until: int | None
    strict: bool = False

    def fault_kinds(self) -> tuple[str, ...]:
        """Return the names in `--faults`. Raises UsageError."""
        kinds = tuple(kind.strip() for kind in self.faults.split(",") if kind.strip())
        if self.faults and not kinds:
            raise click.UsageError("--faults names no fault; list some, as in crash,loss, or omit the option")
        return kinds

    def check_exhaustive(self, *, has_script: bool) -> None:
        """Raise UsageError for an option that needs `--exhaustive`, if that is missing."""
        if self.exhaustive is None and (self.until is not None or has_script):
            option = "--script" if self.until is None else "--until"
            raise click.UsageError(
                f"{option} applies only to an exhaustive search; add --exhaustive 1, or omit {option}"
            )

    def exhaustive_options(self, script: Sequence[ScheduledCommand]) -> ExhaustiveOptions | None:
        """Return the options of an exhaustive search that starts with `script`, or None for the default search."""
        from engine.tools.hunt.enumeration import ExhaustiveOptions

        return None if self.exhaustive is None else ExhaustiveOptions(self.exhaustive, self.until, tuple(script))


def given_options(omitted: Collection[str]) -> Iterator[str]:
    """Yield the words of the options on the command line that affect the result, except the `omitted` parameters."""
    ctx = click.get_current_context()
    for option in ctx.command.params:
        name = option.name or ""
        if not isinstance(option, click.Option) or name in (*OUTPUT_OPTIONS, *omitted) or not is_given(name):
            continue
        for value in ctx.params[name] if option.multiple else [ctx.params[name]]:
            yield option.opts[0]
            if not option.is_flag:
                yield format_duration(value) if isinstance(option.type, VirtualTime) else str(value)


def is_given(name: str) -> bool:
    """Return whether the command line sets the parameter `name`."""
    return click.get_current_context().get_parameter_source(name) == ParameterSource.COMMANDLINE


def check_recording_path(record: str | None, inputs: tuple[str | None, ...], *, force: bool) -> None:
    """Reject a recording path that cannot be used, before the search spends its budget."""
    check_outputs((record,), inputs)
    if record is None:
        return
    if Path(record).is_dir():
        raise FileError(f"{record} is a folder; name a file for the recording")
    if record != STDOUT and not force and Path(record).exists():
        raise FileError(f"{record} already exists; choose another name, or overwrite it with --force")
    if record == STDOUT or not force:
        check_new_file(record, "the recording")
    if not (folder := Path(record).parent).is_dir():
        raise FileError(f"{record} cannot be written: there is no folder {folder}; create it, or name another file")
