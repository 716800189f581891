"""The auditor, which checks that every audit log only grows (RFC 6962, sections 5.3 and 5.4).

Every second, it asks for the signed tree head, a consistency proof from the previous head, and an inclusion proof for
each new entry.
"""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.merkle import EMPTY, is_consistent, is_in_tree
from engine.protocols.signing import public_key
from scenarios.common.timers import unknown_timer
from scenarios.security.protocol import identity, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams

AUDIT_INTERVAL_US = SECOND
EMPTY_HEAD = m.TreeHead(0, EMPTY)


class Auditor(Agent):
    """A monitor that keeps one tree head for each log. That suffices to detect a change to any entry that it covers."""

    durable = ("heads",)
    display = AgentDisplay(
        Field(
            "treeHeads",
            "the size of each audit log at its last audit",
            "heads",
            lambda value, formatter: formatter.text({owner: head.size for owner, head in value.items()}, "agent: _"),
        ),
        Field(
            "auditedEntries",
            "audit log entries that it has verified",
            lambda agent: sum([head.size for head in agent.heads.values()]),
        ),
        timers={"audit": "audit interval"},
    )

    def __init__(self, params: SecurityParams) -> None:
        self.heads: dict[int, m.TreeHead] = {}

    def head_of(self, owner: int) -> m.TreeHead:
        """Return the latest tree head from the agent `owner`."""
        return self.heads.get(owner, EMPTY_HEAD)

    def on_start(self) -> None:
        self.ctx.set_timer("audit", AUDIT_INTERVAL_US)

    def on_timer(self, name: Any) -> None:
        match name:
            case "audit":
                self.audit()
            case _:
                raise unknown_timer(self, name)

    def audit(self) -> None:
        for owner in self.ctx.peers():
            if owner != m.BROKER:
                self.ctx.send(owner, m.AuditRequest(self.head_of(owner).size))
        self.ctx.set_timer("audit", AUDIT_INTERVAL_US)

    def on_audit_reply(self, sender: int, reply: m.AuditReply) -> None:
        old = self.head_of(sender)
        if reply.old_size != old.size or reply.head == old or not self._is_authentic(sender, reply):
            return
        self.heads[sender] = reply.head  # also after an alarm, so that each change is reported once
        if problem := self.find_problem(old, reply):
            self.ctx.note(notes.Alarm(sender, problem))
        else:
            self.ctx.note(notes.Audited(sender, reply.head.size))

    def _is_authentic(self, owner: int, reply: m.AuditReply) -> bool:
        certificate = reply.certificate
        return (
            certificate.subject == owner
            and identity.is_issued_by(public_key(identity.root_secret(self.ctx.seed)), certificate)
            and identity.is_signed(certificate.signing_key, reply.signature, "tree head", reply.head)
        )

    def find_problem(self, old: m.TreeHead, reply: m.AuditReply) -> str:
        """Verify the proofs in `reply`. Return what is wrong with the log, or an empty string."""
        new = reply.head
        if not is_consistent(old.root, old.size, new.root, new.size, reply.consistency):
            return "has changed since the last audit"
        if len(reply.entries) != new.size - old.size:
            return "has entries that were withheld"
        for index, (leaf, proof) in enumerate(reply.entries, old.size):
            if not is_in_tree(new.root, leaf, index, new.size, proof):
                return f"does not include entry {index}"
        return ""
