"""The built-in scenarios, one package each. `registry.py` finds a scenario, and `launch.py` starts a run of it.

The featured five are `gossip`, `auction`, `pow`, `pbft` and `scaling`; read `gossip` first. `real_programs` is
optional: only `swarmscope node` and `swarmscope watch` need it.
"""

from engine.runtime.topology.from_file import NetworkGraph, set_graph_reader


def _read_topology(path: str) -> NetworkGraph:
    from scenarios.inputs.topology import read_topology  # imports networkx, which most runs do not need

    return read_topology(path)


set_graph_reader(_read_topology)
