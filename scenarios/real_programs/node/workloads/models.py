"""The consistency models for transactions. Their names and the anomalies that they forbid are Elle's."""

from typing import Literal, NamedTuple

from engine.base.commands.selection import suggest
from engine.base.errors import ParameterError, abbreviate

Order = Literal["process", "realtime"]


class ConsistencyModel(NamedTuple):
    """The anomalies that a model forbids, and the order that it respects besides the data dependencies."""

    forbidden: frozenset[str]
    order: Order | None = None

    @property
    def allows_dirty_reads(self) -> bool:
        return "G1a" not in self.forbidden

    @property
    def read_order(self) -> Order | None:
        """The order in which transactions must see ever newer versions of a key."""
        return self.order if "G-single" in self.forbidden else None


_UNCOMMITTED = frozenset({"garbage read", "duplicate element", "G0"})
_COMMITTED = _UNCOMMITTED | {"G1a", "G1b", "G1c", "incompatible order"}
_CURSOR_STABILITY = _COMMITTED | {"lost update"}
_CONSISTENT_VIEW = _CURSOR_STABILITY | {"G-single"}
_RUN_STATE = _CONSISTENT_VIEW | {"internal", "G-nonadjacent"}
_SERIALIZABLE = _RUN_STATE | {"G2"}

_NAMES = {
    ConsistencyModel(_UNCOMMITTED): "read-uncommitted PL-1",
    ConsistencyModel(_UNCOMMITTED, "process"): "strong-session-read-uncommitted strong-session-PL-1",
    ConsistencyModel(_UNCOMMITTED, "realtime"): "strong-read-uncommitted strong-PL-1",
    ConsistencyModel(_COMMITTED): (
        "read-committed PL-2 monotonic-atomic-view monotonic-view PL-2L monotonic-snapshot-read PL-MSR"
    ),
    ConsistencyModel(_COMMITTED, "process"): "strong-session-read-committed strong-session-PL-2",
    ConsistencyModel(_COMMITTED, "realtime"): "strong-read-committed strong-PL-2",
    ConsistencyModel(_COMMITTED | {"internal"}): "read-atomic causal-cerone prefix",
    ConsistencyModel(_CURSOR_STABILITY): "cursor-stability PL-CS",
    ConsistencyModel(_CURSOR_STABILITY | {"internal"}): "update-atomic parallel-snapshot-isolation",
    ConsistencyModel(_CONSISTENT_VIEW): (
        "consistent-view PL-2+ forward-consistent-view PL-FCV update-serializable PL-3U"
    ),
    ConsistencyModel(_RUN_STATE): "snapshot-isolation PL-SI",
    ConsistencyModel(_RUN_STATE, "process"): "strong-session-snapshot-isolation",
    ConsistencyModel(_RUN_STATE, "realtime"): "strong-snapshot-isolation",
    ConsistencyModel(_SERIALIZABLE - {"internal"}): "repeatable-read PL-2.99",
    ConsistencyModel(_SERIALIZABLE): "serializable conflict-serializable PL-3",
    ConsistencyModel(_SERIALIZABLE, "process"): "strong-session-serializable",
    ConsistencyModel(_SERIALIZABLE, "realtime"): "strict-serializable strong-serializable PL-SS",
    ConsistencyModel(frozenset()): (  # Elle knows these names, but defines no anomaly for them
        "linearizable sequential causal PRAM monotonic-reads monotonic-writes read-your-writes writes-follow-reads "
        "1SR session-serializable view-serializable"
    ),
}
MODELS = {name.lower(): model for model, names in _NAMES.items() for name in names.split()}
"""The models by their names in lower case."""


def read_models(text: str) -> dict[str, ConsistencyModel]:
    """Return the models that `text` lists, separated by commas, by name. Raise ParameterError for an unknown one."""
    names = [name.strip().lower() for name in text.split(",")]
    for name in names:
        if name not in MODELS:
            common = "; use one such as read-uncommitted, read-committed, snapshot-isolation or strict-serializable"
            raise ParameterError(f"there is no consistency model {abbreviate(name)!r}{suggest(name, MODELS) or common}")
    return {name: MODELS[name] for name in names}
