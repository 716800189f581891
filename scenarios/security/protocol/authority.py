"""The certificate authority, which revokes certificates."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.security.protocol import identity, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.decisions import Decision
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.principal import Principal

PUBLISH_INTERVAL_US = SECOND


class Authority(Principal):
    """The issuer of the revocation list. It publishes the list at each change and at intervals, in case of loss."""

    durable = (*Principal.durable, "reports")
    display = AgentDisplay(
        Field(
            "stolenKeys",
            "reported thefts that are not revoked yet",
            "reports",
            lambda value, formatter: formatter.text([owner for _, owner, _ in value], "agent"),
        ),
        Field("rootKey", "the public key that signs certificates", lambda agent: agent.root_key),
        *Principal.display.fields,
        timers={"tick": "revocation list interval"},
    )

    def __init__(self, params: SecurityParams) -> None:
        super().__init__(params)
        self.reports: list[tuple[int, int, int]] = []  # stolen keys: the time of discovery, the owner and the serial

    def on_start(self) -> None:
        self.ctx.set_timer("tick", PUBLISH_INTERVAL_US)

    def on_timer(self, name: Any) -> None:
        match name:
            case "tick":
                self.tick()
            case _:
                super().on_timer(name)

    def tick(self) -> None:
        """Revoke the keys whose theft has been discovered, and publish the list."""
        now = self.ctx.true_time  # the operator discovers a theft, so the authority's clock does not matter
        due = [report for report in self.reports if report[0] <= now]
        self.reports = [report for report in self.reports if report[0] > now]
        for _, subject, serial in due:
            if serial >= self.serials.get(subject, 0):
                self.revoke(subject)
        self.publish()
        self.ctx.set_timer("tick", PUBLISH_INTERVAL_US)

    def revoke(self, subject: int) -> None:
        """Add the current certificate of `subject` to the revocation list."""
        serial = self.serials.get(subject, 0)
        self.serials[subject] = serial + 1
        self.reports = [report for report in self.reports if report[1] != subject]
        self.record(Decision(self.ctx.now, subject, f"revoke certificate {serial}", "root key"))
        self.ctx.note(notes.Revoked(subject))

    def publish(self) -> None:
        """Send the revocation list to the clients, workers and parties, unless it is empty."""
        if not self.serials:
            return
        serials = tuple(self.serials.items())
        signature = identity.sign(identity.root_secret(self.ctx.seed), "revocations", serials)
        for agent in self.ctx.peers():
            if agent >= m.FIRST_MEMBER:
                self.ctx.send(agent, m.RevocationList(serials, signature))
