"""The three cryptographic primitives that the standard library lacks: Ed25519, X25519 and ChaCha20-Poly1305.

They come from the `cryptography` package, which is imported on first use. Where that package cannot run, as in a
browser, the application installs another library with `use_primitives`. All three are deterministic, so the choice does
not change a run.
"""

from typing import Protocol


class Primitives(Protocol):
    """A cryptographic library. Keys have 32 bytes, and nonces 12."""

    def ed25519_public_key(self, secret: bytes) -> bytes:
        """Return the public key for `secret` (RFC 8032, section 5.1.5)."""

    def ed25519_sign(self, secret: bytes, message: bytes) -> bytes:
        """Return the 64-byte signature of `message`."""

    def ed25519_verify(self, public: bytes, message: bytes, signature: bytes) -> bool:
        """Return whether the 64 bytes of `signature` are valid for `message`."""

    def x25519_public_key(self, secret: bytes) -> bytes:
        """Return the public key for `secret` (RFC 7748, section 6.1)."""

    def x25519_exchange(self, secret: bytes, public: bytes) -> bytes | None:
        """Return the shared secret, or None if `public` has the wrong size or a small order."""

    def chacha20_poly1305_encrypt(self, key: bytes, nonce: bytes, plaintext: bytes, associated: bytes) -> bytes:
        """Return the ciphertext, followed by its 16-byte tag (RFC 8439, section 2.8)."""

    def chacha20_poly1305_decrypt(self, key: bytes, nonce: bytes, ciphertext: bytes, associated: bytes) -> bytes | None:
        """Return the plaintext, or None if the tag is invalid."""


_library: Primitives | None = None


def primitives() -> Primitives:
    """Return the library that is in use."""
    global _library
    if _library is None:
        from engine.protocols.native_primitives import NativePrimitives

        _library = NativePrimitives()
    return _library


def use_primitives(library: Primitives) -> None:
    """Use `library` from now on."""
    global _library
    _library = library
