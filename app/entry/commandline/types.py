"""Click parameter types, and an option that cannot be repeated."""

from collections.abc import Mapping
from functools import partial
from typing import Any

import click

from app.base.storage.files import expand_home
from engine.base.duration import parse_duration
from engine.base.errors import ParameterError
from engine.base.numbers import read_float, read_seed
from engine.base.plural import join_with_and
from engine.base.separators import normalize_number


class _OnceOption(click.Option):
    """An option that a user may expect to take several values. Click would silently use only the last one."""

    def add_to_parser(self, parser: Any, ctx: click.Context) -> None:
        parser.add_option(self, self.opts, self.name, action="append")

    def consume_value(self, ctx: click.Context, opts: Mapping[str, Any]) -> Any:
        values = list(dict.fromkeys(opts.get(self.name, ())))
        if len(values) > 1:
            listed = join_with_and([repr(value) for value in values])
            raise click.UsageError(f"{self.opts[0]} can be given only once, but it has the values {listed}", ctx)
        return super().consume_value(ctx, {self.name: values[0]} if values else {})


once_option = partial(click.option, cls=_OnceOption)


class UserPath(click.Path):
    """A path in which `~` is a home directory. Shells leave it unexpanded in `--out=~/s` and in quotes."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return super().convert(expand_home(str(value)), param, ctx)


class Seed(click.ParamType[int]):
    """A seed: 0 <= seed < 2**64."""

    name = "integer"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return read_seed(str(value))
        except ParameterError as error:
            self.fail(str(error), param, ctx)


class VirtualTime(click.ParamType[int]):
    """A duration such as `90`, `1.5s`, `250ms` or `2m`, converted to microseconds."""

    name = "duration"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return parse_duration(value)
        except ParameterError as error:
            self.fail(str(error), param, ctx)


class ParameterValue(click.ParamType[str]):
    """The value of the parameter of `scenario` that has the option's name. An error names the flag instead."""

    name = "text"

    def __init__(self, scenario: str) -> None:
        self._scenario = scenario

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        from msgspec.structs import replace

        from engine.declarations.params import find_spec, read_value
        from scenarios.registry import find

        assert param is not None and param.name is not None
        flag = next(option for option in param.opts if option.startswith("--"))
        read_value(replace(find_spec(find(self._scenario).Params, param.name), name=flag), value)
        return str(value)


class Speed(click.ParamType[float]):
    """A positive number of virtual seconds per real second, optionally followed by `x`, or `max`."""

    name = "factor"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        if str(value).lower() == "max":
            return float("inf")
        try:
            speed = read_float(normalize_number(str(value).lower().removesuffix("x").strip()))
        except OverflowError:
            speed = None
        if not speed or speed < 0:
            self.fail(f"{value!r} is not a valid speed; write a number above 0, such as 4 or 0.5, or max", param, ctx)
        return speed
