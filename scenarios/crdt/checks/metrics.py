"""The metrics of the CRDT scenario, the observers that feed them, and their theoretical values."""

from collections.abc import Mapping
from typing import Any

from msgspec import msgpack
from msgspec.structs import replace

from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric, sees
from engine.declarations.scenario import Scenario
from engine.declarations.theory import Theory
from engine.runtime.trace.trace import Noted
from scenarios.crdt.protocol import messages as m
from scenarios.crdt.protocol import notes
from scenarios.crdt.protocol.params import CrdtParams
from scenarios.crdt.queries import counters, observed
from scenarios.crdt.queries.cluster import divergent_replicas, reference_replica, replica_of, replicas_of
from scenarios.crdt.queries.conflicts import Update, can_be_lost, explain, is_cancelled, is_conflict, subject_of
from scenarios.crdt.queries.history import history_of
from scenarios.crdt.queries.run import CrdtRun

SHOWN_VALUE_LENGTH = 12  # in the Metrics pane

_encode = msgpack.Encoder().encode


class CrdtMetrics(Scenario):
    """The updates, their conflicts, and the cost of replication."""

    params: CrdtParams

    @hears(notes.Updated)
    def observe_update(self, sim: CrdtRun, noted: Noted[notes.Updated]) -> None:
        replica, history = replica_of(sim, noted.agent), history_of(sim)
        clock = replica.clock.copy()
        request, operation = noted.data.request, noted.data.operation
        update = Update(replica.id, clock[replica.id], clock, request, operation, subject_of(request, operation))
        history.record(update)
        counters.UPDATES.add(sim)
        if can_be_lost(update) and is_cancelled(update, replica.payload):  # an add after the element's removal
            sim.note(replica.id, observed.Lost(notes.describe(update.request), update.origin))
        elif history.register_conflicts(update):
            counters.CONFLICTS.add(sim)

    @hears(notes.Merged)
    def observe_merge(self, sim: CrdtRun, noted: Noted[notes.Merged]) -> None:
        replica, history = replica_of(sim, noted.agent), history_of(sim)
        for first, second in history.combined_pairs(noted.data.old_clock, replica.clock):
            if history.add_merge(first, second, noted, len(replicas_of(sim))) and is_conflict(first, second):
                updates = notes.describe(first.request), notes.describe(second.request)
                sim.note(replica.id, observed.Resolved(*updates, explain(first, second)))
        for update in history.take_lost(replica.clock, replica.payload):
            sim.note(replica.id, observed.Lost(notes.describe(update.request), update.origin))

    @sees(m.State, m.Delta)
    def observe_payload(self, sim: CrdtRun, sender: int, message: m.State | m.Delta) -> None:
        counters.BYTES_SENT.add(sim, len(_encode((message.clock, message.payload.stored()))))

    @sees(m.Operations)
    def observe_operations(self, sim: CrdtRun, sender: int, message: m.Operations) -> None:
        counters.BYTES_SENT.add(sim, len(_encode((message.clock, message.operations))))

    updates = counter(
        counters.UPDATES,
        "updates made at any replica, generated or by command",
        counts_operations=True,
        row=Row("updates", place=4),
    )
    conflicts = counter(
        counters.CONFLICTS,
        "updates that are concurrent with an earlier one, and do not commute with it",
        row=Row("conflicts", place=2),
    )
    lost_updates = counter(
        counters.LOST_UPDATES,
        "updates cancelled by one that had not observed them: writes to an lww-register, and adds to a 2p-set",
        theory="k − 1 of k concurrent writes to an lww-register",
        row=Row("lost updates", place=3),
    )

    @metric(unit="replicas", theory="0 once all updates are delivered", row=Row("out of sync", place=1))
    def divergent(self, sim: CrdtRun) -> int:
        """Replicas whose value differs from that of the first running one, including those that are down."""
        return len(divergent_replicas(sim))

    @metric(is_name=True, row=Row("value"))
    def value(self, sim: CrdtRun) -> str:
        """Value of the first running replica, as text."""
        return reference_replica(sim).value

    @metric(unit="B", row=Row("metadata", place=5))
    def metadata_bytes(self, sim: CrdtRun) -> int:
        """Size of the first replica's state and vector clock in MessagePack, minus the size of its value."""
        replica = replicas_of(sim)[0]
        return len(_encode((dict(replica.clock), replica.payload.stored()))) - len(_encode(replica.payload.values()))

    bytes_sent = counter(
        counters.BYTES_SENT,
        "size of all states, deltas and operations sent, in MessagePack",
        unit="B",
        row=Row("sent", place=6),
    )

    def metric_views(self, sim: CrdtRun) -> tuple[MetricView, ...]:
        """Shorten the value, which the main view shows in full."""
        return tuple(
            replace(row, value=f"{row.value[: SHOWN_VALUE_LENGTH - 1]}…")
            if row.name == "value" and len(row.value) > SHOWN_VALUE_LENGTH
            else row
            for row in super().metric_views(sim)
        )

    def theories(self, sim: CrdtRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
        first, *others = replicas_of(sim)
        is_delivered = all(replica.clock == first.clock for replica in others)
        return {
            "divergent": Theory(0) if is_delivered else Theory(withheld="some replicas lack updates", trend=0),
            "lost_updates": self._lost_updates_theory(sim),
        }

    def _lost_updates_theory(self, sim: CrdtRun) -> Theory:
        if self.params.type == "2p-set":
            return Theory(withheld="every add that no remove of its element has observed is lost")
        if self.params.type != "lww-register":
            return Theory(0)
        if not history_of(sim).is_in_rounds:
            return Theory(withheld="the writes do not form groups of k concurrent ones with different values")
        return Theory(counters.CONFLICTS.value(sim))  # a group of k writes has k − 1 conflicts
