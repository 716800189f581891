"""The limit of a hunt. The command line reads it without importing the search."""

import math
from contextlib import suppress

from msgspec import Struct

from engine.base.duration import SECOND, format_duration, parse_duration, seconds
from engine.base.errors import ParameterError
from engine.base.numbers import read_integer


class Budget(Struct, frozen=True):
    """The limit of a hunt, in wall-clock seconds including minimization, or in runs of the search."""

    seconds: float = math.inf
    runs: float = math.inf

    def __str__(self) -> str:
        """Return the text that `parse` reads."""
        return f"{self.runs:.0f}" if self.seconds == math.inf else format_duration(round(self.seconds * SECOND))

    @classmethod
    def parse(cls, text: str) -> Budget:
        """Parse a duration such as `60s`, or a number of runs. Raises ParameterError."""
        with suppress(OverflowError, ParameterError):
            runs = read_integer(text)
            budget = cls(seconds=seconds(parse_duration(text))) if runs is None else cls(runs=runs)
            if min(budget.seconds, budget.runs) > 0:
                return budget
        raise ParameterError(f"invalid budget {text!r}; give a duration such as 60s, or a number of runs such as 10000")
