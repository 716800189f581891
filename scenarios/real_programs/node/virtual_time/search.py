"""The scenario with which `swarmscope node --hunt` searches the runs of a program in virtual time."""

import gc
from typing import Any, ClassVar
from weakref import WeakSet

from engine.declarations.decorators import hears
from scenarios.real_programs.node.notes import PhaseStarted
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.search import SearchedCluster
from scenarios.real_programs.node.virtual_time.scenario import VirtualTimeNodes

EXHAUSTIVE_PARAMS = {"time_limit": 1, "rate": 5}
"""A smaller test, because the number of runs grows with the number of its messages."""

MAX_STEPS = 50_000  # in memory, before those of finished runs are dropped


class SearchedNodes(SearchedCluster, VirtualTimeNodes):
    name = VirtualTimeNodes.name
    simulations: ClassVar[WeakSet[NodeRun]] = WeakSet()

    def begin(self, sim: NodeRun) -> None:
        super().begin(sim)
        self.simulations.add(sim)

    @hears(PhaseStarted)
    def drop_finished_runs(self, sim: NodeRun, noted: Any) -> None:
        """Limit the memory of a long search. It restores only checkpoints from the past of an existing simulation."""
        if self.programs.step_count > MAX_STEPS:
            gc.collect()
            self.programs.keep_only([state for other in self.simulations for state in self.program_states(other)])
