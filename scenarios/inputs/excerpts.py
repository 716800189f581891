"""Asks the built-in readers what a run uses of its inputs, because a recording or a link must store nothing else.

An *excerpt* is a text that its reader reads to the same value as the input. It lacks what the reader skips, such as
comments, ignored columns and the other resources of a template. An empty excerpt means that the run does not use the
input. The parameters of a built-in scenario return theirs from `input_excerpts()`. The engine declares
`topology` and `trace`, but cannot read files, so this module asks their readers.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from engine.protocols.workload import LoadParams
from engine.runtime.topology.from_file import read_graph
from scenarios.registry import BUILT_IN

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


def input_excerpts(scenario: Scenario, skipped: Collection[str] = ()) -> dict[str, str]:
    """Return the excerpts of the inputs of `scenario`, by parameter. Raises ParameterError or FileError.

    The files of the parameters in `skipped` are not read. A user's scenario may read any part of its own files, so
    those have no excerpts. The inputs that it inherits from a built-in scenario have them.
    """
    params, kind = scenario.params, type(scenario)
    excerpts: dict[str, str] = {}
    built_in = next((base for base in kind.__mro__ if f"{base.__module__}:{base.__name__}" in BUILT_IN.values()), None)
    own_files = params.file_parameters()
    if params.has_topology_file and "topology" not in (*own_files, *skipped):
        from scenarios.inputs.topology import format_topology

        # Only a user's scenario reads the labels of nodes.
        excerpts["topology"] = format_topology(read_graph(params.topology), with_labels=kind is not built_in)
    if built_in is None or any(name in skipped for name in own_files):
        return excerpts
    if isinstance(params, LoadParams) and "trace" in own_files:
        from scenarios.common.traces import trace_excerpt

        excerpts["trace"] = trace_excerpt(params.trace)
    if hasattr(params, "input_excerpts"):
        excerpts |= params.input_excerpts()
    return excerpts
