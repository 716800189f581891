"""Finds a workload by name."""

from functools import lru_cache
from importlib import import_module

from engine.base.module_names import PREFIX
from scenarios.real_programs.node.params import NodeParams, WorkloadName
from scenarios.real_programs.node.workloads.workload import Workload

WORKLOADS: dict[WorkloadName, str] = {
    "echo": "echo:Echo",
    "unique-ids": "unique_ids:UniqueIds",
    "broadcast": "sets:Broadcast",
    "g-set": "sets:GrowOnlySet",
    "g-counter": "counters:GrowOnlyCounter",
    "pn-counter": "counters:PnCounter",
    "lin-kv": "lin_kv:LinKv",
    "kafka": "kafka:Kafka",
    "txn-list-append": "transactions:ListAppend",
    "txn-rw-register": "transactions:ReadWriteRegister",
}
"""The location of each workload, as `module:Class`. Modules are imported on demand, because some need networkx."""
_REPLACED_IN_REVISION_2 = ("kafka", "txn-list-append", "txn-rw-register")


@lru_cache(maxsize=8)
def workload_of(params: NodeParams) -> Workload:
    """Return the workload that `params` names. Raise ParameterError if its parameters are invalid."""
    module, _, name = WORKLOADS[params.workload].partition(":")
    package = "revision1" if params.revision == 1 and params.workload in _REPLACED_IN_REVISION_2 else "workloads"
    source = import_module(f"{PREFIX}scenarios.real_programs.node.{package}.{module}")
    workload: Workload = getattr(source, name)(params)
    return workload
