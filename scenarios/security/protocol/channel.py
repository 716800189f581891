"""End-to-end channels through the broker: Noise sessions, or plaintext without `encryption`.

The agent that sends requests is the initiator. Handshake messages 2 and 3 carry the sender's certificate. Packets can
be lost and reordered, so each transport message carries its nonce (Noise, section 11.4). That section also requires the
receiver to reject a nonce that it has already accepted. This channel omits that check, so that `replay_protection` is
the only defence against a replay; the manual and the tutorial say so. As in DTLS, the initiator retransmits the third
message of the handshake, and the responder answers each copy.

A responder that cannot decrypt a request in an established session sends a nack, which is encrypted in that session.
Without it, an altered request would look like a lost session: the initiator would back off and start a new handshake.
"""

from collections.abc import Callable

from msgspec import MsgspecError, msgpack

from engine.base.bounded import Recent
from engine.base.streams import Stream
from scenarios.security.protocol.crypto.noise import CipherState, HandshakeState, NoiseError
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.identity import Credentials, random_key
from scenarios.security.protocol.messages import Call, Certificate, Handshake, Nack, Packet, Response

CONFIRMATION = 4  # the number of the empty transport message with which the responder ends the handshake
MAX_UNANSWERED = 5  # packets after which the initiator assumes that the responder has lost the session
SESSIONS_PER_PEER = 3

CertificateCheck = Callable[[Certificate, int], None]
"""Raises DeniedError unless the certificate is valid for the given agent."""


class Session:
    """An agent's side of a Noise session. It has a `handshake` until the third message, and ciphers afterwards."""

    def __init__(self, number: int, credentials: Credentials, rng: Stream, *, initiator: bool) -> None:
        self.number = number
        self.handshake: HandshakeState | None = HandshakeState(
            credentials.static_secret, random_key(rng), initiator=initiator
        )
        self.expected = 2 if initiator else 1  # the number of the next handshake message; 0 once established
        self.sending = self.receiving = CipherState()
        self.pending = b""  # the payload that waits for the handshake
        self.last_sent: Handshake | None = None  # for retransmission
        self.unanswered = 0
        self.resent_after_nack: int | None = None  # the nonce of the request that the latest nack caused

    def decrypt(self, packet: Packet) -> bytes:
        """Return the payload of a transport message. Raise DeniedError if it is not authentic."""
        self.receiving.n = packet.counter
        try:
            return self.receiving.decrypt_with_ad(b"", packet.data)
        except NoiseError:
            raise DeniedError("encryption", "decryption failed") from None


class Endpoint:
    """The sessions of the agent `owner`. Its methods return packets, and the caller sends them."""

    def __init__(self, owner: int, *, encrypts: bool) -> None:
        self.owner = owner
        self.encrypts = encrypts
        self.outbound: dict[int, Session] = {}
        self.inbound: dict[int, Recent[int, Session]] = {}

    def session_of(self, packet: Packet) -> Session | None:
        """Return the session to which a received packet belongs, or None."""
        if isinstance(packet, Response | Nack) or (isinstance(packet, Handshake) and packet.counter % 2 == 0):
            session = self.outbound.get(packet.source)
            return session if session is not None and session.number == packet.session else None
        sessions = self.inbound.get(packet.source)
        return None if sessions is None else sessions.use(packet.session)

    def request(self, peer: int, payload: bytes, credentials: Credentials, rng: Stream) -> Packet:
        """Return the request for `payload`, or else the start of a handshake after which it is sent."""
        if not self.encrypts:
            return Call(self.owner, peer, 0, 0, payload)
        session = self.outbound.get(peer)
        if session is not None and not session.expected and session.unanswered < MAX_UNANSWERED:
            return self._encrypt_request(session, peer, payload)
        session = self.outbound[peer] = Session(1 + rng.word(), credentials, rng, initiator=True)
        session.pending = payload
        assert session.handshake is not None
        return Handshake(self.owner, peer, session.number, 1, session.handshake.write_message())

    def retransmit_handshake(self, peer: int) -> Handshake | None:
        """Return the third handshake message again if `peer` has not confirmed it, and may still have the session."""
        session = self.outbound.get(peer)
        if session is None or session.expected != CONFIRMATION or session.unanswered >= MAX_UNANSWERED:
            return None
        session.unanswered += 1
        return session.last_sent

    def _encrypt_request(self, session: Session, peer: int, payload: bytes) -> Call:
        session.unanswered += 1
        cipher = session.sending
        return Call(self.owner, peer, session.number, cipher.n, cipher.encrypt_with_ad(b"", payload))

    def respond(self, request: Call, payload: bytes) -> Response | None:
        """Return the response to `request`, which has been opened; None if its session no longer exists."""
        if not self.encrypts:
            return Response(self.owner, request.source, 0, 0, payload)
        if (session := self.session_of(request)) is None:
            return None
        cipher = session.sending
        return Response(self.owner, request.source, session.number, cipher.n, cipher.encrypt_with_ad(b"", payload))

    def nack(self, request: Call) -> Nack | None:
        """Return the nack for a `request` that could not be decrypted; None unless its session is established."""
        session = self.session_of(request)
        if session is None or session.expected:
            return None
        cipher, payload = session.sending, msgpack.encode(request.counter)
        return Nack(self.owner, request.source, session.number, cipher.n, cipher.encrypt_with_ad(b"", payload))

    def accept_nack(self, nack: Nack) -> bool:
        """Return whether to resend the latest request at once. Raise DeniedError if `nack` is not authentic.

        A nack for a request that was itself resent after a nack has no effect, so the two sides cannot loop.
        """
        session = self.session_of(nack)
        if session is None or session.expected:
            return False
        latest = session.sending.n - 1
        if session.decrypt(nack) != msgpack.encode(latest) or latest == session.resent_after_nack:
            return False
        session.unanswered = 0
        session.resent_after_nack = session.sending.n
        return True

    def open(self, packet: Packet) -> bytes:
        """Return the payload of a request or response. Raise DeniedError if it cannot be decrypted."""
        if not self.encrypts:
            return packet.data
        session = self.session_of(packet)
        if session is None or session.expected:
            raise DeniedError("encryption", "unknown session")
        payload = session.decrypt(packet)
        session.unanswered = 0
        return payload

    def continue_handshake(
        self, packet: Handshake, credentials: Credentials, rng: Stream, check: CertificateCheck | None
    ) -> Packet | None:
        """Return the next handshake message, the request that waited for the handshake, or None for a stale packet.

        Without `check`, any peer is accepted. Raise DeniedError if the handshake fails.
        """
        session = self.session_of(packet)
        if session is None and packet.counter == 1:
            session = Session(packet.session, credentials, rng, initiator=False)
            self.inbound.setdefault(packet.source, Recent(SESSIONS_PER_PEER)).put(packet.session, session)
        if session is not None and not session.expected and packet.counter == CONFIRMATION - 1:
            return session.last_sent
        if session is None or not 0 < session.expected == packet.counter:
            return None
        session.expected = -1  # no packet matches this, so a failure below ends the session
        try:
            return self._answer(session, packet, credentials.certificate, check)
        except NoiseError, MsgspecError:
            raise DeniedError("encryption", "handshake failed") from None

    def _answer(self, session: Session, packet: Handshake, own: Certificate, check: CertificateCheck | None) -> Packet:
        handshake = session.handshake
        if handshake is None:
            session.receiving.decrypt_with_ad(b"", packet.data)
            payload, session.pending, session.expected = session.pending, b"", 0
            session.unanswered = 0
            return self._encrypt_request(session, packet.source, payload)
        payload = handshake.read_message(packet.data)
        if check is not None and packet.counter > 1:
            certificate = msgpack.decode(payload, type=Certificate)
            check(certificate, packet.source)
            if certificate.static_key != handshake.rs:
                raise DeniedError("signatures", "bad certificate")
        number = packet.counter + 1
        data = handshake.write_message(msgpack.encode(own)) if number < CONFIRMATION else b""
        if number > 2:
            session.sending, session.receiving = handshake.split()
            session.handshake = None  # forgetting the ephemeral key gives forward secrecy
        if number == CONFIRMATION:
            data, session.expected = session.sending.encrypt_with_ad(b"", b""), 0
        else:
            session.expected = number + 1
        session.last_sent = Handshake(self.owner, packet.source, session.number, number, data)
        return session.last_sent
