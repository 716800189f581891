"""Noise_XX_25519_ChaChaPoly_SHA256. Section numbers refer to revision 34 of the Noise Protocol Framework.

    -> e
    <- e, ee, s, es
    -> s, se

All state is bytes, so that checkpoints can store it.
"""

import hmac
from functools import lru_cache
from hashlib import sha256

from engine.protocols.primitives import primitives

PROTOCOL_NAME = b"Noise_XX_25519_ChaChaPoly_SHA256"
PATTERN = (("e",), ("e", "ee", "s", "es"), ("s", "se"))
DHLEN = 32
TAG_SIZE = 16
MAX_NONCE = (1 << 64) - 1  # reserved (section 5.1)


class NoiseError(Exception):
    """A message is malformed, or was not encrypted with the expected key."""


@lru_cache(maxsize=4_096)
def public_key(secret: bytes) -> bytes:
    """Return the X25519 public key for a 32-byte secret key."""
    return primitives().x25519_public_key(secret)


@lru_cache(maxsize=16_384)
def _diffie_hellman(secret: bytes, public: bytes) -> bytes:
    shared = primitives().x25519_exchange(secret, public)
    if shared is None:
        raise NoiseError("invalid public key")
    return shared


def _hkdf(chaining_key: bytes, material: bytes) -> tuple[bytes, bytes]:
    """Derive two keys (section 4.3)."""
    temp_key = hmac.digest(chaining_key, material, "sha256")
    first = hmac.digest(temp_key, b"\x01", "sha256")
    return first, hmac.digest(temp_key, first + b"\x02", "sha256")


def _encode_nonce(nonce: int) -> bytes:
    if not 0 <= nonce < MAX_NONCE:
        raise NoiseError("invalid nonce")
    return bytes(4) + nonce.to_bytes(8, "little")


class CipherState:
    """A key `k` and the next nonce `n` (section 5.1). Without a key, data passes unchanged."""

    def __init__(self, key: bytes = b"") -> None:
        self.k = key
        self.n = 0

    def encrypt_with_ad(self, ad: bytes, plaintext: bytes) -> bytes:
        """Encrypt `plaintext` with the next nonce, and authenticate it together with the associated data `ad`."""
        if not self.k:
            return plaintext
        ciphertext = primitives().chacha20_poly1305_encrypt(self.k, _encode_nonce(self.n), plaintext, ad)
        self.n += 1
        return ciphertext

    def decrypt_with_ad(self, ad: bytes, ciphertext: bytes) -> bytes:
        """Decrypt `ciphertext` with the next nonce. Raise NoiseError if it is not authentic."""
        if not self.k:
            return ciphertext
        plaintext = primitives().chacha20_poly1305_decrypt(self.k, _encode_nonce(self.n), ciphertext, ad)
        if plaintext is None:
            raise NoiseError("invalid authentication tag")
        self.n += 1
        return plaintext


class SymmetricState:
    """The chaining key `ck` and the handshake hash `h` (section 5.2)."""

    def __init__(self) -> None:
        self.ck = self.h = PROTOCOL_NAME  # it has exactly the length of a hash, so it is neither padded nor hashed
        self.cipher = CipherState()

    def mix_key(self, material: bytes) -> None:
        self.ck, key = _hkdf(self.ck, material)
        self.cipher = CipherState(key)

    def mix_hash(self, data: bytes) -> None:
        self.h = sha256(self.h + data).digest()

    def encrypt_and_hash(self, plaintext: bytes) -> bytes:
        ciphertext = self.cipher.encrypt_with_ad(self.h, plaintext)
        self.mix_hash(ciphertext)
        return ciphertext

    def decrypt_and_hash(self, ciphertext: bytes) -> bytes:
        plaintext = self.cipher.decrypt_with_ad(self.h, ciphertext)
        self.mix_hash(ciphertext)
        return plaintext


class HandshakeState:
    """A side of a handshake (section 5.3). `s` and `e` are its secret keys, `rs` and `re` the peer's public keys."""

    def __init__(self, static: bytes, ephemeral: bytes, *, initiator: bool, prologue: bytes = b"") -> None:
        self.initiator = initiator
        self.s, self.e = static, ephemeral
        self.rs = self.re = b""
        self.messages = 0  # written or read so far
        self.symmetric = SymmetricState()
        self.symmetric.mix_hash(prologue)

    def write_message(self, payload: bytes = b"") -> bytes:
        """Return the next handshake message."""
        message = b""
        for token in PATTERN[self.messages]:
            if token == "e":
                message += public_key(self.e)
                self.symmetric.mix_hash(message[-DHLEN:])
            elif token == "s":
                message += self.symmetric.encrypt_and_hash(public_key(self.s))
            else:
                self._mix_shared_secret(token)
        self.messages += 1
        return message + self.symmetric.encrypt_and_hash(payload)

    def read_message(self, message: bytes) -> bytes:
        """Return the payload of the next handshake message. Raise NoiseError if it is invalid."""
        for token in PATTERN[self.messages]:
            if token == "e":
                self.re, message = message[:DHLEN], message[DHLEN:]
                self.symmetric.mix_hash(self.re)
            elif token == "s":
                size = DHLEN + TAG_SIZE
                self.rs, message = self.symmetric.decrypt_and_hash(message[:size]), message[size:]
            else:
                self._mix_shared_secret(token)
        self.messages += 1
        return self.symmetric.decrypt_and_hash(message)

    def split(self) -> tuple[CipherState, CipherState]:
        """Return this side's ciphers for sending and for receiving, after the last handshake message."""
        first, second = map(CipherState, _hkdf(self.symmetric.ck, b""))
        return (first, second) if self.initiator else (second, first)

    def _mix_shared_secret(self, token: str) -> None:
        """Process a token such as `es`, whose first letter names the initiator's key and the second the responder's."""
        local, remote = (token[0], token[1]) if self.initiator else (token[1], token[0])
        secret, public = self.e if local == "e" else self.s, self.re if remote == "e" else self.rs
        self.symmetric.mix_key(_diffie_hellman(secret, public))
