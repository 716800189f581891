"""The parameters of the CRDT scenario."""

from collections.abc import Mapping
from typing import Annotated, Literal

from engine.declarations.ignored_params import Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.crdt.protocol.datatypes.base import Payload
from scenarios.crdt.protocol.datatypes.counter import PnCounter
from scenarios.crdt.protocol.datatypes.lww_register import LwwRegister
from scenarios.crdt.protocol.datatypes.rga import Rga
from scenarios.crdt.protocol.datatypes.tagged import MultiValueRegister, ObservedRemoveSet
from scenarios.crdt.protocol.datatypes.two_phase_set import TwoPhaseSet

TypeName = Literal["pn-counter", "2p-set", "or-set", "lww-register", "mv-register", "rga"]

PAYLOADS: Mapping[TypeName, type[Payload]] = {
    "pn-counter": PnCounter,
    "2p-set": TwoPhaseSet,
    "or-set": ObservedRemoveSet,
    "lww-register": LwwRegister,
    "mv-register": MultiValueRegister,
    "rga": Rga,
}

_SYNC_HELP = "what replicas send. state: the whole state; delta: recent changes; op: operations, by causal broadcast"
_RATE_HELP = "generated updates of all replicas together; 0: none"
_DURATION_HELP = "time for which updates are generated; 0: no limit"
_INTERVAL_HELP = "time between a replica's anti-entropy rounds"


class CrdtParams(NetworkParams, frozen=True, kw_only=True):
    """The data type, its replication and the generated load."""

    type: Annotated[TypeName, param("the replicated data type; rga is a text")] = "or-set"
    sync: Annotated[Literal["state", "delta", "op"], param(_SYNC_HELP)] = "state"
    replicas: Annotated[int, param("number of replicas", low=2, high=100)] = 3
    rate: Annotated[float, param(_RATE_HELP, unit="/s", low=0.0, high=1000.0)] = 4.0
    duration: Annotated[float, param(_DURATION_HELP, unit="s", low=0.0, high=86_400.0)] = 20.0
    interval: Annotated[float, param(_INTERVAL_HELP, unit="s", low=0.01, high=3600.0)] = 0.5

    ignored_params = (Ignored("duration", when={"rate": 0}),)
