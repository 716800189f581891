"""Ed25519 signatures (RFC 8032) and keyed BLAKE2b message authentication codes (RFC 7693).

Keys are derived from the seed and an agent's name, so runs are reproducible. They are plain bytes, so checkpoints can
store them. Verification is a pure function and is cached.
"""

from functools import lru_cache
from hashlib import blake2b
from hmac import compare_digest

from engine.base.bounded import Recent
from engine.protocols.primitives import primitives

KEY_SIZE = 32  # bytes of a public key
SIGNATURE_SIZE = 64  # bytes
MAC_SIZE = 10  # bytes, like the truncated MD5 MACs of Castro & Liskov 1999, section 5.1
CACHED_SIGNATURES = 16_384  # more than a full mempool; a long run fills the caches, so larger ones only cost memory


def secret_key(seed: int, name: str) -> bytes:
    """Return the 32-byte secret key of the agent `name` in a run with this seed.

    secret = secret_key(self.ctx.seed, self.name)
    signature = sign(secret, b"commit")
    """
    return blake2b(f"{seed}/key/{name}".encode(), digest_size=32).digest()


@lru_cache(maxsize=16_384)
def public_key(secret: bytes) -> bytes:
    """Return the 32-byte public key for a secret key."""
    return primitives().ed25519_public_key(secret)


@lru_cache(maxsize=CACHED_SIGNATURES)
def sign(secret: bytes, message: bytes) -> bytes:
    """Return the 64-byte signature of `message` under the key `secret`."""
    signature = primitives().ed25519_sign(secret, message)
    _recently_signed.put((public_key(secret), message, signature), None)
    return signature


# Signatures made by `sign` are known to be valid, and verifying costs more than signing.
_recently_signed: Recent[tuple[bytes, bytes, bytes], None] = Recent(1_024)


def is_signed(public: bytes, message: bytes, signature: bytes) -> bool:
    """Return whether `signature` is valid for `message` under the key `public`.

    A key or signature of the wrong size is rejected before it can enter the cache.
    """
    return len(public) == KEY_SIZE and len(signature) == SIGNATURE_SIZE and _is_valid(public, message, signature)


@lru_cache(maxsize=CACHED_SIGNATURES)
def _is_valid(public: bytes, message: bytes, signature: bytes) -> bool:
    return (public, message, signature) in _recently_signed or primitives().ed25519_verify(public, message, signature)


def shared_key(seed: int, one: str, other: str) -> bytes:
    """Return the 32-byte key that two agents share in a run with this seed. The order of the names is irrelevant."""
    low, high = sorted((one, other))
    return blake2b(f"{seed}/shared/{low}/{high}".encode(), digest_size=32).digest()


def mac(key: bytes, message: bytes) -> bytes:
    """Return the message authentication code of `message` under the shared `key`."""
    return blake2b(message, key=key, digest_size=MAC_SIZE).digest()


def is_mac(key: bytes, message: bytes, authenticator: bytes) -> bool:
    """Return whether `authenticator` is the MAC of `message` under `key`."""
    return compare_digest(mac(key, message), authenticator)
