"""Building blocks for protocols, exported as `swarmscope.protocols`. docs/reference/toolbox.md describes them.

The main classes are available directly (`protocols.Log`), and everything else through its module
(`from swarmscope.protocols.signing import sign`).
"""

from engine.base import bounded
from engine.base.bounded import Recent
from engine.protocols import (
    authentication,
    clocks,
    detectors,
    leases,
    ledger,
    links,
    log,
    mempool,
    merkle,
    quorums,
    signing,
    store,
    workload,
)
from engine.protocols.authentication import Authenticated
from engine.protocols.clocks import LamportClock, VectorClock
from engine.protocols.detectors import PhiAccrualDetector, TimeoutDetector
from engine.protocols.leases import Leases
from engine.protocols.ledger import Ledger, Transfer
from engine.protocols.links import Arrived, Links, Numbered
from engine.protocols.log import Log
from engine.protocols.mempool import Mempool
from engine.protocols.quorums import Claims, Votes
from engine.protocols.store import Store
from engine.protocols.workload import Load, LoadParams, ServiceParams, service_time

__all__ = [
    "Arrived",
    "Authenticated",
    "Claims",
    "LamportClock",
    "Leases",
    "Ledger",
    "Links",
    "Load",
    "LoadParams",
    "Log",
    "Mempool",
    "Numbered",
    "PhiAccrualDetector",
    "Recent",
    "ServiceParams",
    "Store",
    "TimeoutDetector",
    "Transfer",
    "VectorClock",
    "Votes",
    "authentication",
    "bounded",
    "clocks",
    "detectors",
    "leases",
    "ledger",
    "links",
    "log",
    "mempool",
    "merkle",
    "quorums",
    "service_time",
    "signing",
    "store",
    "workload",
]
