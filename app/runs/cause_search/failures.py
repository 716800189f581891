"""Tells an exception in the scenario's code from a bug in a search.

A replay takes another course than the run, so the scenario's code can fail in it although it did not fail in the run.
The answer then names that exception. Any other exception is Swarmscope's own bug, which a search must not catch.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from engine.base.errors import SwarmscopeError
from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error


class ReplayFailedError(Exception):
    """A replay cannot continue. The message says why, without a full stop."""


def failure_from(error: BaseException) -> ReplayFailedError:
    """Return the failure of a replay in which the scenario's code has raised `error`."""
    if isinstance(error, SwarmscopeError):  # its message already names the method and the line
        return ReplayFailedError(str(error).removesuffix("."))
    return ReplayFailedError(f"{format_error(error)}{error_location(error)}")


@contextmanager
def running_scenario_code() -> Iterator[None]:
    """Turn an exception into ReplayFailedError. Enclose only calls that create, restore or run a simulation.

    A generator must not yield inside this block, because closing the generator would then count as a failure.
    """
    try:
        yield
    except SCENARIO_ERRORS as error:
        raise failure_from(error) from error
