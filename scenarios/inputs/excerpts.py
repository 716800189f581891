"""Asks the built-in readers what a run uses of its inputs, because a recording or a link must store nothing else.

An *excerpt* is a text that its reader reads to the same value as the input. It lacks what the reader skips, such as
comments, ignored columns and the other resources of a template. An empty excerpt means that the run does not use the
input. The parameters of a built-in scenario return theirs from `input_excerpts()`.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from scenarios.registry import BUILT_IN

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


def input_excerpts(scenario: Scenario, skipped: Collection[str] = ()) -> dict[str, str]:
    """Return the excerpts of the inputs of `scenario`, by parameter. Raises ParameterError or FileError.

    The files of the parameters in `skipped` are not read. A user's scenario may read any part of its own files, so
    those have no excerpts.
    """
    params, kind = scenario.params, type(scenario)
    excerpts: dict[str, str] = {}
    is_built_in = f"{kind.__module__}:{kind.__name__}" in BUILT_IN.values()
    if is_built_in and hasattr(params, "input_excerpts") and set(params.file_parameters()).isdisjoint(skipped):
        excerpts |= params.input_excerpts()
    return excerpts
