"""Planted bugs in the clients, the workers, the auditor and the parties, for `hunt` to find."""

from scenarios.security.protocol import identity
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.auditor import Auditor
from scenarios.security.protocol.client import Client
from scenarios.security.protocol.party import Party
from scenarios.security.protocol.worker import Worker
from tests.support.planted import without


class ForgetsNonces(Worker):
    """the replay cache does not survive a crash"""

    durable = without(Worker, "_replay_cache")


class ForgetsLog(Worker):
    """the audit log does not survive a crash"""

    durable = without(Worker, "_log")


class IgnoresRevocations(Worker):
    """a certificate is not checked against the revocation list"""

    def check_certificate(self, certificate, subject):
        identity.check_certificate(certificate, subject, self.root_key, {})


class TrustsAnyToken(Worker):
    """the caveats of a token are not checked"""

    def authorize(self, task, client):
        return "any token"


class TrustsAnyCertificate(Client):
    """a client does not check who has answered its handshake"""

    def check_certificate(self, certificate, subject):
        pass


class FallsBackToPlaintext(Client):
    """a request is sent unencrypted after a timeout"""

    def retry(self, peer):
        self.ctx.send(m.BROKER, m.Call(self.id, peer, 0, 0, self.payload_for(peer, self.calls[peer])))
        super().retry(peer)


class AcceptsLateReplies(Auditor):
    """a proof is checked against a newer tree head than the one that it was made for"""

    def on_audit_reply(self, sender, reply):
        super().on_audit_reply(sender, reply.but(old_size=self.head_of(sender).size))


class DealsAgain(Party):
    """a party deals new shares after a restart"""

    durable = without(Party, "dealt")


FAULTY = (
    ForgetsNonces,
    ForgetsLog,
    IgnoresRevocations,
    TrustsAnyToken,
    TrustsAnyCertificate,
    FallsBackToPlaintext,
    AcceptsLateReplies,
    DealsAgain,
)
