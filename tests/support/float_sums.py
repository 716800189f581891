"""Finds each `sum()` of floats in the engine and the scenarios. Its rounding depends on the version of Python."""

import builtins
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import patch

CHECKED_PACKAGES = ("engine.", "scenarios.")


@contextmanager
def forbid_float_sums() -> Iterator[None]:
    """Fail at the end of the block if `sum()` has returned a float to a module in `CHECKED_PACKAGES`.

    It does not fail at the call, because a run catches the exceptions of its agents and views.
    """
    builtin_sum = builtins.sum
    lines = set()

    def checked_sum(*args: Any, **kwargs: Any) -> Any:
        total = builtin_sum(*args, **kwargs)
        if isinstance(total, float):
            caller = sys._getframe(1)
            if caller.f_globals.get("__name__", "").startswith(CHECKED_PACKAGES):
                lines.add(f"{caller.f_code.co_filename}:{caller.f_lineno}")
        return total

    with patch.object(builtins, "sum", checked_sum):
        yield
    assert not lines, f"sum() of floats differs between Python versions; use math.fsum in {', '.join(sorted(lines))}"
