"""A storage node: it serves reads and writes, and runs the background tasks."""

from __future__ import annotations

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.quorum.anti_entropy import AntiEntropy
from scenarios.quorum.messages import Read, ReadRepair, ReadReply, Write, WriteAck

MAINTENANCE_INTERVAL = SECOND


class Node(AntiEntropy):
    """A replica of the keys in its ranges of the ring, and a fallback for the replicas before it."""

    display = AgentDisplay(
        Field("keys", "the keys that it stores, with deleted ones", lambda agent: len(agent.data)),
        Field("data", "the value and writer of each version, by key"),
        Field(
            "siblings",
            "keys that have concurrent versions",
            lambda agent: [key for key, versions in agent.data.items() if len(versions) > 1],
        ),
        Field(
            "tombstones",
            "deleted keys that it still remembers",
            lambda agent: [key for key, versions in agent.data.items() if all(one.value is None for one in versions)],
        ),
        Field(
            "hints",
            "keys held for each unreachable replica",
            format=lambda value, formatter: formatter.text(
                {replica: list(keys) for replica, keys in value.items()}, "agent:"
            ),
        ),
        timers={"maintain": "hinted handoff interval", "synchronize": "anti-entropy round"},
    )

    def on_start(self) -> None:
        self.maintain()
        self.start_anti_entropy()

    def on_timer(self, name: Any) -> None:
        match name:
            case "maintain":
                self.maintain()
            case _:
                super().on_timer(name)

    def maintain(self) -> None:
        """Move the keys whose replicas have changed, deliver hints, and purge old tombstones."""
        self.ctx.set_timer("maintain", MAINTENANCE_INTERVAL)
        self.follow_membership()
        self.redirect_hints()
        self.hand_off()
        self.purge_tombstones()

    def on_read(self, sender: int, read: Read) -> None:
        self.ctx.send(sender, ReadReply(read.request, self.versions_of(read.key)))

    def on_write(self, sender: int, write: Write) -> None:
        if write.hint is None:
            self.store(write.key, write.versions, "write")
        else:
            self.store_hint(write.hint, write.key, write.versions)
        self.ctx.send(sender, WriteAck(write.request))

    def on_read_repair(self, sender: int, repair: ReadRepair) -> None:
        self.store(repair.key, repair.versions, "read repair")
        self.ctx.send(sender, WriteAck(repair.request))
