"""Asks the built-in readers what a run uses of its inputs, because a recording or a link must store nothing else.

An *excerpt* is a text that its reader reads to the same value as the input. It lacks what the reader skips, such as
comments, ignored columns and the other resources of a template. An empty excerpt means that the run does not use the
input. The parameters of a built-in scenario return theirs from `input_excerpts()`. The engine declares
`topology` and `trace`, but cannot read files, so this module asks their readers.
"""

from collections.abc import Collection

from engine.declarations.params import all_file_parameters
from engine.declarations.scenario import Scenario
from engine.runtime.topology.from_file import read_graph
from scenarios.inputs.authors_code import is_read_by_author, takes_attribute


def input_excerpts(scenario: Scenario, skipped: Collection[str] = ()) -> dict[str, str]:
    """Return the excerpts of the inputs of `scenario`, by parameter. Raises ParameterError or FileError.

    The files of the parameters in `skipped` have none, and nor have those that a user's own code reads.
    """
    params, kind = scenario.params, type(scenario)
    whole = {*skipped, *[name for name in all_file_parameters(params) if is_read_by_author(kind, name)]}
    excerpts: dict[str, str] = {}
    if params.has_topology_file and "topology" not in whole:
        from scenarios.inputs.topology import format_topology

        with_labels = takes_attribute(kind, "label") or takes_attribute(kind, "labels")
        excerpts["topology"] = format_topology(read_graph(params.topology), with_labels=with_labels)
    paths = {name: str(getattr(params, name)) for name in params.file_parameters() if name not in whole}
    if paths:
        from scenarios.common.traces import is_trace, trace_excerpt

        excerpts |= {name: trace_excerpt(path) for name, path in paths.items() if is_trace(path)}
    if hasattr(params, "input_excerpts") and (paths or not params.file_parameters()):
        own = params.input_excerpts()
        needs_others = not whole.isdisjoint(own)  # A whole file may refer to one that its excerpt makes needless.
        excerpts |= {name: text for name, text in own.items() if name not in whole and (text or not needs_others)}
    return excerpts
