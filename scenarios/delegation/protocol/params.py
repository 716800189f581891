"""The parameters of the delegation scenario."""

from typing import Annotated

from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import param
from scenarios.common.work_params import WorkParams
from scenarios.hierarchy.protocol.params import HierarchyParams
from scenarios.scheduling.protocol.params import Policy, TaskSize

BatchSize = Annotated[int, param("number of tasks in a batch", low=1, high=20_000)]


class DelegationParams(WorkParams, frozen=True, kw_only=True):
    """The parameters that both sides share."""

    span: Annotated[int, param("teams, and workers in each team; both sides have span² workers", low=1, high=31)] = 3
    count: BatchSize = 54
    size: TaskSize = 3.0
    policy: Policy = "edf"
    continuous: Annotated[bool, param("each side starts another batch when it has finished one")] = False

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("count", "size", "continuous", unless={"tasks": ""}, hint="the file has the tasks"),
    )


class HierarchyBatchParams(HierarchyParams, frozen=True, kw_only=True):
    """Hierarchy parameters in which a job is a batch of random tasks."""

    count: BatchSize = 54
    size: TaskSize = 3.0

    @property
    def workers(self) -> int:
        """The initial number of workers."""
        return int(self.span**self.depth)
