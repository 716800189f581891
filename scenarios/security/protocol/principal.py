"""The base class of agents that have a certificate: requests over secure channels, and an audit log.

Each loss costs a timeout, and a round trip crosses four links. After five timeouts in a row, the caller starts a new
handshake and backs off.
"""

from typing import Any, ClassVar

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.merkle import MerkleLog
from engine.protocols.signing import public_key
from scenarios.common.timers import unknown_timer
from scenarios.security.protocol import identity, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.channel import MAX_UNANSWERED, Endpoint
from scenarios.security.protocol.decisions import Decision, DeniedError
from scenarios.security.protocol.params import SecurityParams

MAX_BACKOFF = 8  # the longest timeout, as a multiple of the first
KEPT_ENTRIES = 64  # audited entries that a log keeps; of older ones, it keeps only a few hashes


class Principal(Agent):
    """An agent that sends requests with `call`, and answers them in `serve`. It has at most one call per peer."""

    durable: ClassVar[tuple[str, ...]] = ("_log", "serials")
    display = AgentDisplay(
        Field("pendingRequests", "its unanswered request to each peer", "calls", "agent: _"),
        Field("auditLog", "access decisions in its Merkle log", "_log.size"),
        Field(
            "revoked",
            "the certificates that it rejects",
            "serials",
            lambda value, formatter: m.format_serials(value.items(), formatter),
        ),
        timers={"retry": "request timeout for {agent}"},
        formats={"time": "expires written truly_written"},
    )

    def __init__(self, params: SecurityParams) -> None:
        self._params = params
        self._log = MerkleLog()
        self._endpoint: Endpoint | None = None
        self.serials: dict[int, int] = {}  # the revocation list: the lowest valid serial number, by agent
        self.calls: dict[int, m.Task | m.Share] = {}
        self.timeouts: dict[int, int] = {}  # consecutive ones without any reply, by peer

    def on_timer(self, name: Any) -> None:
        match name:
            case "retry", peer:
                self.retry(peer)
            case _:
                raise unknown_timer(self, name)

    @property
    def log(self) -> MerkleLog:
        """The audit log of the agent's decisions."""
        return self._log

    @property
    def endpoint(self) -> Endpoint:
        if self._endpoint is None:  # an agent has no id yet when it is created
            self._endpoint = Endpoint(self.id, encrypts=self._params.encryption)
        return self._endpoint

    @property
    def credentials(self) -> identity.Credentials:
        """The agent's keys. After a revocation, its operator installs new ones."""
        return identity.enrol(self.ctx.seed, self.id, self.serials.get(self.id, 0))

    @property
    def root_key(self) -> bytes:
        """The authority's public key."""
        return public_key(identity.root_secret(self.ctx.seed))

    # Sending requests

    def call(self, peer: int, body: m.Task | m.Share) -> None:
        """Send `body` to `peer` until it answers, and then call `answered`."""
        self.calls[peer] = body
        self.ctx.note(notes.Sent(peer, body))
        self.transmit(peer)

    def transmit(self, peer: int) -> None:
        payload = self.payload_for(peer, self.calls[peer])
        self.ctx.send(m.BROKER, self.endpoint.request(peer, payload, self.credentials, self.rng))
        self._restart_timeout(peer)

    def retry(self, peer: int) -> None:
        self.timeouts[peer] = self.timeouts.get(peer, 0) + 1
        if handshake := self.endpoint.retransmit_handshake(peer):
            self.ctx.send(m.BROKER, handshake)
            self._restart_timeout(peer)
        else:
            self.transmit(peer)

    def _restart_timeout(self, peer: int) -> None:
        """Set the retry timer. The first few timeouts are probably losses, so only later ones double it."""
        doublings = max(0, self.timeouts.get(peer, 0) - MAX_UNANSWERED)
        backoff = min(MAX_BACKOFF, 1 << min(MAX_BACKOFF, doublings))
        self.ctx.set_timer(("retry", peer), backoff * self._params.timeout_us)

    def on_response(self, sender: int, packet: m.Response) -> None:
        peer = packet.source
        if peer not in self.calls or (self._params.encryption and self.endpoint.session_of(packet) is None):
            return  # a late response
        try:
            result = self.unwrap(packet)
        except DeniedError as denial:
            self.deny(packet, denial)
            return
        if isinstance(result, m.Result) and result.nonce == self.calls[peer].nonce:
            del self.calls[peer]
            self.timeouts.pop(peer, None)
            self.ctx.cancel_timer(("retry", peer))
            self.answered(peer, result)

    def on_nack(self, sender: int, packet: m.Nack) -> None:
        peer = packet.source
        if peer not in self.calls:
            return  # a late nack
        try:
            should_resend = self.endpoint.accept_nack(packet)
        except DeniedError as denial:
            self.deny(packet, denial)
            return
        if should_resend:
            self.timeouts.pop(peer, None)
            self.transmit(peer)

    def answered(self, peer: int, result: m.Result) -> None:
        """Handle the end of the call to `peer`."""

    # Serving requests

    def on_call(self, sender: int, packet: m.Call) -> None:
        try:
            body = self.unwrap(packet)
        except DeniedError as denial:
            self.deny(packet, denial)  # without a result, because the claimed sender may not have sent it
            if denial.check == "encryption" and (nack := self.endpoint.nack(packet)):
                self.ctx.send(m.BROKER, nack)
            return
        result = self.serve(packet, body)
        if result and (response := self.endpoint.respond(packet, self.payload_for(packet.source, result))):
            self.ctx.send(m.BROKER, response)

    def serve(self, packet: m.Call, body: m.Body) -> m.Result | None:
        """Decide about an authenticated request, and return the answer; None if it is not meant for this role."""
        return None

    # Encryption and signatures

    def on_handshake(self, sender: int, packet: m.Handshake) -> None:
        is_reply = packet.counter % 2 == 0 and packet.source in self.calls
        if is_reply:  # even a forged one ends the backoff, or intercepting handshakes would lengthen each timeout
            self.timeouts.pop(packet.source, None)
        check = self.check_certificate if self._params.signatures else None
        try:
            answer = self.endpoint.continue_handshake(packet, self.credentials, self.rng, check)
        except DeniedError as denial:
            self.deny(packet, denial)
            return
        if answer is None:
            return
        self.ctx.send(m.BROKER, answer)
        if is_reply:
            self._restart_timeout(packet.source)
        if isinstance(answer, m.Call):
            self.ctx.note(notes.Connected(packet.source))

    def payload_for(self, peer: int, body: m.Body) -> bytes:
        """Encode `body`, with a signature if they are enabled."""
        return identity.encode_payload(body, peer, self.credentials if self._params.signatures else None)

    def unwrap(self, packet: m.Packet) -> m.Body:
        """Decrypt and authenticate a request or response. Raise DeniedError if either fails."""
        signed = identity.decode_payload(self.endpoint.open(packet))
        if self._params.signatures:
            self.check_signature(signed, packet.source)
        return signed.body

    def check_signature(self, signed: m.Signed, source: int) -> None:
        """Raise DeniedError unless `source` has signed the body for this agent."""
        certificate = signed.certificate
        if certificate is None:
            raise DeniedError("signatures", "no signature")
        self.check_certificate(certificate, source)
        if not identity.is_signed(certificate.signing_key, signed.signature, "body", self.id, signed.body):
            raise DeniedError("signatures", "bad signature")

    def check_certificate(self, certificate: m.Certificate, subject: int) -> None:
        identity.check_certificate(certificate, subject, self.root_key, self.serials)

    def on_revocation_list(self, sender: int, revocations: m.RevocationList) -> None:
        if not identity.is_signed(self.root_key, revocations.signature, "revocations", revocations.serials):
            return
        for subject, serial in revocations.serials:
            if serial > self.serials.get(subject, 0):  # an old list must not undo a revocation
                self.serials[subject] = serial
                if subject == self.id:
                    self.ctx.note(notes.Reenrolled())

    # The audit log

    def allow(self, packet: m.Call, body: m.Body, right: str) -> None:
        """Record that a request is accepted by this `right`."""
        self.record(Decision(self.ctx.now, packet.source, body.text, right), packet, body)
        self.ctx.note(notes.Allowed(packet.source, body.text))

    def deny(self, packet: m.Packet, denial: DeniedError, body: m.Body | None = None) -> None:
        """Record that a packet is refused."""
        action = f"a {type(packet).__name__.lower()}" if body is None else body.text
        self.record(Decision(self.ctx.now, packet.source, action, denial.reason, denial.check), packet, body)
        self.ctx.note(notes.Denied(packet.source, action, denial.reason))

    def record(self, decision: Decision, packet: m.Packet | None = None, body: m.Body | None = None) -> None:
        """Append `decision` to the audit log."""
        self._log.append(decision.encode())
        self.ctx.note(notes.Decided(decision, packet, body))

    def on_audit_request(self, sender: int, request: m.AuditRequest) -> None:
        log = self._log
        if request.size < log.first:
            return  # a late request
        log.prune(request.size - KEPT_ENTRIES)
        head = m.TreeHead(log.size, log.root())
        credentials = self.credentials
        signature = identity.sign(credentials.signing_secret, "tree head", head)
        consistency = log.consistency_proof(min(request.size, log.size))
        entries = tuple([(log.leaf(index), log.inclusion_proof(index)) for index in range(request.size, log.size)])
        self.ctx.send(
            sender, m.AuditReply(request.size, head, credentials.certificate, signature, consistency, entries)
        )
