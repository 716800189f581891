"""The built-in scenarios, one package each. `registry.py` finds a scenario, and `launch.py` starts a run of it.

The featured five are `gossip`, `auction`, `pow`, `pbft` and `scaling`; read `gossip` first. `real_programs` is
optional: only `swarmscope node` and `swarmscope watch` need it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from engine.protocols.trace_reader import set_trace_reader
from engine.runtime.topology.from_file import NetworkGraph, set_graph_reader

if TYPE_CHECKING:
    from engine.protocols.workload import Task


def _read_topology(path: str) -> NetworkGraph:
    from scenarios.inputs.topology import read_topology  # imports networkx, which most runs do not need

    return read_topology(path)


def _read_trace(path: str) -> Sequence[Task]:
    from scenarios.common.traces import read_trace_file

    return read_trace_file(path)


set_graph_reader(_read_topology)
set_trace_reader(_read_trace)
