"""The `Primitives` of the `cryptography` package."""

from functools import lru_cache

from cryptography.exceptions import InvalidSignature, InvalidTag
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

# Creating a key object costs about as much as using it.
_cached = lru_cache(maxsize=4_096)
_signing_key = _cached(Ed25519PrivateKey.from_private_bytes)
_exchange_key = _cached(X25519PrivateKey.from_private_bytes)
_cipher = _cached(ChaCha20Poly1305)


class NativePrimitives:
    """See `engine.protocols.primitives.Primitives`."""

    def ed25519_public_key(self, secret: bytes) -> bytes:
        return _signing_key(secret).public_key().public_bytes_raw()

    def ed25519_sign(self, secret: bytes, message: bytes) -> bytes:
        return _signing_key(secret).sign(message)

    def ed25519_verify(self, public: bytes, message: bytes, signature: bytes) -> bool:
        try:
            Ed25519PublicKey.from_public_bytes(public).verify(signature, message)
        except InvalidSignature, ValueError:
            return False
        return True

    def x25519_public_key(self, secret: bytes) -> bytes:
        return _exchange_key(secret).public_key().public_bytes_raw()

    def x25519_exchange(self, secret: bytes, public: bytes) -> bytes | None:
        try:
            return _exchange_key(secret).exchange(X25519PublicKey.from_public_bytes(public))
        except ValueError:
            return None

    def chacha20_poly1305_encrypt(self, key: bytes, nonce: bytes, plaintext: bytes, associated: bytes) -> bytes:
        return _cipher(key).encrypt(nonce, plaintext, associated)

    def chacha20_poly1305_decrypt(self, key: bytes, nonce: bytes, ciphertext: bytes, associated: bytes) -> bytes | None:
        try:
            return _cipher(key).decrypt(nonce, ciphertext, associated)
        except InvalidTag:
            return None
