"""Finds the root of a run, for observers and views."""

from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.queries.run import HierarchyRun


def root_of(sim: HierarchyRun) -> Root:
    """Return the root, even if it is down."""
    root = sim.agents[ROOT]
    assert isinstance(root, Root)
    return root
