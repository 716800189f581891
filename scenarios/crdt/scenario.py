"""The CRDT scenario: its setup and its end."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.panes import Column, MetricView
from engine.declarations.agent import Agent
from engine.declarations.commentary import Commentary
from engine.declarations.decorators import Role
from engine.runtime.events import IN_FLIGHT, KIND, SOURCE, TIME
from scenarios.crdt import screen
from scenarios.crdt.checks.faults import MISBEHAVIOURS
from scenarios.crdt.checks.invariants import CrdtInvariants
from scenarios.crdt.checks.metrics import CrdtMetrics
from scenarios.crdt.commentary import stories
from scenarios.crdt.commentary.guide import GUIDE, faults_to_try
from scenarios.crdt.commentary.tutorials import EXPERIMENTS
from scenarios.crdt.protocol.params import CrdtParams
from scenarios.crdt.protocol.replica import REPLICAS, Replica
from scenarios.crdt.protocol.spec import PROTOCOL
from scenarios.crdt.queries.commands import CrdtCommands
from scenarios.crdt.queries.run import CrdtRun

SETTLING_TIME_S = 1800.0  # a run that cannot converge stops this long after its last generated update
SETTLING_ROUNDS = 200  # or after this many anti-entropy rounds, if they take longer
SHOWN_VALUE_LENGTH = 12  # in the Metrics pane


class Crdt(CrdtMetrics, CrdtInvariants, CrdtCommands):
    """Replicas of a counter, a set, a register or a text accept updates without coordination, even while partitioned.
    The data type merges concurrent updates by a fixed rule, so replicas that have the same updates have the same
    value. They exchange whole states, deltas or operations."""

    name = "crdt"
    title = "CRDTs"
    family = "Shared state"
    question = "How do replicas agree on a value without coordinating their updates?"
    sources = (
        "M. Shapiro, N. Preguiça, C. Baquero and M. Zawirski, A Comprehensive Study of Convergent and Commutative "
        "Replicated Data Types, INRIA RR-7506, 2011",
        "P. Almeida, A. Shoker and C. Baquero, Delta State Replicated Data Types, JPDC 111, 2018",
        "K. Birman, A. Schiper and P. Stephenson, Lightweight Causal and Atomic Group Multicast, ACM TOCS 9(3), 1991",
    )
    Params = CrdtParams
    protocol_spec = PROTOCOL
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {"demo": {"duration": 0.0, "rate": 2.0, "interval": 1.5}}
    preview_at = 8.0
    roles = (Role("r{}", Replica, count="replicas", digits=0),)
    misbehaviours = MISBEHAVIOURS
    guide = GUIDE
    experiments = EXPERIMENTS
    commentary = Commentary(faults=faults_to_try, stories=stories.choose)
    hunt_params: ClassVar[Mapping[str, Any]] = {"rate": 6.0, "duration": 2.0}
    hunt_variations = ("type", "sync", "topology=mesh,star")
    columns = (
        Column("updates", "updates", align="right", width=7, help="updates that the replica has"),
        Column("lacks", "missing", align="right", width=5, help="updates that have not reached it", is_pinned=True),
    )
    message_kinds = (
        MessageKind("state", "■", "blue"),
        MessageKind("delta", "◆", "good"),
        MessageKind("operations", "●", "violet"),
        MessageKind("ack", "·", "dim", quiet=True),
    )
    key_event_labels: ClassVar[Mapping[str, str]] = {"resolved": "conflict resolved"}
    metric_labels: ClassVar[Mapping[str, str]] = {
        "divergent": "out of sync",
        "conflicts": "conflicts",
        "lost_updates": "lost updates",
        "updates": "updates",
        "metadata_bytes": "metadata",
        "bytes_sent": "sent",
        "value": "value",
    }

    def __init__(self, params: CrdtParams | None = None) -> None:
        super().__init__(params)
        self._load_end = round(self.params.duration * SECOND) if self.params.rate else 0
        if not self.is_endless:
            self.horizon = self._load_end / SECOND + max(SETTLING_TIME_S, SETTLING_ROUNDS * self.params.interval)

    def create(self, name: str, role: str) -> Agent:
        return REPLICAS[self.params.sync](self.params)

    @property
    def is_endless(self) -> bool:
        return bool(self.params.rate and not self.params.duration)

    def is_enough(self, sim: CrdtRun) -> bool:
        """Return whether the time for generated updates is over."""
        return sim.now >= self._load_end and not self.is_endless

    def finished(self, sim: CrdtRun) -> str:
        """End the run when no more updates are generated, and all running replicas have the same ones."""
        if not self.is_enough(sim) or self.eventual_delivery(sim):
            return ""
        latest = sim.trace.ring.at(sim.events) if sim.events else None
        if (0 if latest is None else latest[TIME]) < self._load_end:
            return ""  # end at an event, because the clock also stops between events, wherever a sample is taken
        is_alive = sim.lifecycle.is_alive
        if any(event[KIND] in IN_FLIGHT and not is_alive(event[SOURCE]) for event in sim.calendar):
            return ""  # the last message of a crashed replica may carry an update
        return "all running replicas have the same updates" if sim.alive() else ""

    def metric_views(self, sim: CrdtRun) -> tuple[MetricView, ...]:
        """Shorten the value, which the main view shows in full."""
        return tuple(
            replace(row, value=f"{row.value[: SHOWN_VALUE_LENGTH - 1]}…")
            if row.name == "value" and len(row.value) > SHOWN_VALUE_LENGTH
            else row
            for row in super().metric_views(sim)
        )

    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    item_event = staticmethod(screen.item_event)
    agent_row = staticmethod(screen.agent_row)
    headlines = staticmethod(screen.headlines)
