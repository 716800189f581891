"""Keys, certificates and signatures.

Enrolment happens out of band: `enrol` stands for an operator who installs an agent's keys and certificate. Each key
comes from its own named random stream, so an agent has the same keys after a restart.
"""

from collections.abc import Mapping
from functools import lru_cache

from msgspec import MsgspecError, Struct, msgpack
from msgspec.structs import replace

from engine.base.streams import Stream
from engine.protocols import signing
from scenarios.security.protocol.crypto import noise
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.messages import Body, Certificate, Signed

_encode = msgpack.Encoder().encode
_decode_signed = msgpack.Decoder(Signed).decode


class Credentials(Struct, frozen=True):
    """An agent's secret keys for Ed25519 and for Noise, and the certificate of their public keys."""

    signing_secret: bytes
    static_secret: bytes
    certificate: Certificate


def random_key(rng: Stream) -> bytes:
    """Draw a 32-byte key."""
    return b"".join([rng.word().to_bytes(4, "little")[:3] for _ in range(11)])[:32]


@lru_cache(maxsize=4_096)
def named_key(seed: int, name: str) -> bytes:
    """Return the secret key called `name` in a run with this seed."""
    return random_key(Stream(seed, f"key/{name}"))


def root_secret(seed: int) -> bytes:
    """Return the key with which the authority signs certificates and revocation lists."""
    return named_key(seed, "root")


@lru_cache(maxsize=4_096)
def enrol(seed: int, subject: int, serial: int = 0, issuer: str = "root") -> Credentials:
    """Return the credentials of the agent `subject`. Only those from the default `issuer` are trusted."""
    signing_secret = named_key(seed, f"{issuer}/{subject}/{serial}/signing")
    static_secret = named_key(seed, f"{issuer}/{subject}/{serial}/static")
    unsigned = Certificate(subject, serial, signing.public_key(signing_secret), noise.public_key(static_secret))
    signature = sign(named_key(seed, issuer), "certificate", unsigned)
    return Credentials(signing_secret, static_secret, replace(unsigned, signature=signature))


def sign(secret: bytes, purpose: str, *fields: object) -> bytes:
    """Sign `fields`. The `purpose` keeps a signature from being reused for another kind of statement."""
    return signing.sign(secret, _encode((purpose, fields)))


def is_signed(public: bytes, signature: bytes, purpose: str, *fields: object) -> bool:
    """Return whether `signature` is the result of `sign` with the secret key for `public`."""
    return signing.is_signed(public, _encode((purpose, fields)), signature)


@lru_cache(maxsize=4_096)
def is_issued_by(root_key: bytes, certificate: Certificate) -> bool:
    """Return whether `certificate` has the signature of the authority whose public key is `root_key`."""
    return is_signed(root_key, certificate.signature, "certificate", replace(certificate, signature=b""))


def check_certificate(certificate: Certificate, subject: int, root_key: bytes, serials: Mapping[int, int]) -> None:
    """Raise DeniedError unless `certificate` was issued to `subject`, and is not revoked in `serials`."""
    if certificate.subject != subject or not is_issued_by(root_key, certificate):
        raise DeniedError("signatures", "bad certificate")
    if certificate.serial < serials.get(subject, 0):
        raise DeniedError("signatures", "revoked certificate")


def encode_payload(body: Body, target: int, credentials: Credentials | None) -> bytes:
    """Return the payload for `body`. With `credentials`, it is signed together with its `target`."""
    if credentials is None:
        return _encode(Signed(body))
    return _encode(Signed(body, credentials.certificate, sign(credentials.signing_secret, "body", target, body)))


def decode_payload(payload: bytes) -> Signed:
    """Parse a payload without verifying it. Raise DeniedError if it is malformed."""
    try:
        return _decode_signed(payload)
    except MsgspecError, UnicodeDecodeError:
        raise DeniedError("encryption", "malformed payload") from None
